//! What an erasure does not remove, in words for the reader of its receipt.

use std::collections::{BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::{DataVersion, Sharing};
use braid_objects::{Leftover, split_address};
use braid_types::{Error, Result, inline};
use serde::{Deserialize, Serialize};

use super::documents::{Plan, Relation, Storage};
use super::planning::Planner;
use super::selection::Selected;
use crate::storage::store_error::store_error;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Remnant {
    pub(super) kind: String,
    pub(super) subject: String,
    pub(super) what: String,
    pub(super) has_content: bool,
}

impl Remnant {
    fn content(kind: &str, subject: &str, what: &str) -> Self {
        Self { kind: kind.to_owned(), subject: subject.to_owned(), what: what.to_owned(), has_content: true }
    }

    fn note(kind: &str, subject: &str, what: &str) -> Self {
        Self { has_content: false, ..Self::content(kind, subject, what) }
    }

    pub(super) fn table_statistics() -> Self {
        let what = "The table's log or manifests keep each file's partition values, and the smallest and largest value of its columns.";
        Self::note("table_statistics", "", what)
    }

    pub(super) fn leftover(address: &str, leftover: &Leftover) -> Self {
        Self::content(if leftover.is_certain { "locked" } else { "unchecked" }, address, &leftover.what)
    }

    pub(super) fn elsewhere(files: usize) -> Self {
        Self::content(
            "unchecked",
            "",
            &format!("Files in the storage of another installation were not checked: {files}."),
        )
    }

    pub(super) fn unknown_etags(files: usize, first_error: &Error) -> Self {
        let what = format!(
            "Imported files whose ETags could not be read: {files}. An import or a link under another checksum can still serve them. \
             Delete them, or let Braid read them and erase again. The first error was: {first_error}"
        );
        Self::content("unchecked", "", &what)
    }

    pub(super) fn worker(name: &str) -> Self {
        Self::content(
            "worker",
            name,
            "This worker did not confirm. It removes its cached data when it is back, before it serves any.",
        )
    }

    /// Returns whether its subject is a file that someone else may delete.
    pub(super) fn is_foreign_file(&self) -> bool {
        matches!(&*self.kind, "imported" | "original" | "duplicate" | "unplanned")
            && split_address(&self.subject).is_some()
    }

    /// Returns whether its subject is an upload that the erasure has tried to delete.
    pub(super) fn is_leftover(&self) -> bool {
        matches!(&*self.kind, "locked" | "unchecked") && !self.subject.is_empty()
    }

    pub(super) fn is_worker(&self) -> bool {
        self.kind == "worker"
    }
}

fn subject_of(version: &DataVersion) -> &str {
    if version.address == inline::PREFIX { "" } else { &version.address }
}

#[boxed]
impl Planner<'_> {
    /// Returns what is known to remain before anything is deleted.
    pub(super) async fn expected_remnants(
        &self,
        plan: &Plan,
        selected: &Selected,
        sharing: &Sharing,
    ) -> Result<Vec<Remnant>> {
        let mut remnants = of_objects(plan);
        remnants.extend(self.of_other_data(sharing));
        let keeps_versions = self.add_replicas(plan, &mut remnants).await?;
        for path in &selected.collected {
            let what = "GC has collected versions of this path, and forgotten their addresses. They remain at any path to which they \
                        were moved or copied, and in the noncurrent versions of a versioned bucket.";
            remnants.push(Remnant::content("collected", path, what));
        }
        for (table, branch) in &selected.other_branches {
            let what = format!(
                "This branch needs files of table '{table}' that the default branch does not, so they stay. If it still has the deleted \
                 rows, delete them there, and erase again."
            );
            remnants.push(Remnant::note("table_branch", branch.as_str(), &what));
        }
        let what = format!(
            "Uploads that were never staged are not found, nor uncommitted ones that are older than the change feed. \
             `braid gc run` deletes them{}.",
            if keeps_versions {
                ", but a versioned bucket keeps them until you expire its noncurrent versions"
            } else {
                ""
            }
        );
        remnants.push(Remnant::note("unreferenced_uploads", "", &what));
        if self.service.cluster.is_some() {
            let what = "A worker that is not in the cluster removes its cached data when it joins again. Wipe the disk of one that never does.";
            remnants.push(Remnant::note("worker_disks", "", what));
        }
        let metadata = "Paths, sizes, checksums and attributes stay in trees, packs, the change feed, the audit log, backups and this receipt.";
        let clients = "Downloads, working copies, the caches of mounts, and whatever clients or hooks have written elsewhere are out of reach. \
                       A separate upload of the same bytes is noticed only in this repository, and only if it has the same checksum.";
        remnants
            .extend([Remnant::note("metadata", "", metadata), Remnant::note("client_caches", "", clients)]);
        Ok(remnants)
    }

    /// Adds the replicas of the buckets with uploads. Returns whether any of those buckets may keep noncurrent versions.
    async fn add_replicas(&self, plan: &Plan, remnants: &mut Vec<Remnant>) -> Result<bool> {
        let uploads = plan.objects.iter().filter(|object| object.storage == Storage::Upload);
        let home = format!("{}/", self.home.storage_namespace);
        let addresses = uploads.map(|object| &object.address).chain([&home]);
        let buckets: BTreeSet<&str> =
            addresses.filter_map(|address| Some(split_address(address)?.0)).collect();
        let mut keeps_versions = false;
        for bucket in buckets {
            let retention = self.service.namespaces.bucket(bucket)?.retention().await;
            let retention = retention.map_err(|error| store_error(&error, bucket))?;
            keeps_versions |= retention.keeps_versions != Some(false);
            if retention.replicas.is_none() {
                remnants.push(Remnant::note(
                    "replica",
                    bucket,
                    "Braid may not read whether this bucket is replicated. A replica keeps its copies.",
                ));
            }
            for replica in retention.replicas.unwrap_or_default() {
                remnants.push(Remnant::content(
                    "replica",
                    &replica,
                    &format!(
                        "It is a replica of '{bucket}'. Delete the same keys there, with their versions."
                    ),
                ));
            }
        }
        for namespace in plan.namespaces.values() {
            if self.service.namespaces.storage_map().restored_at(&format!("{namespace}/")).is_some() {
                let what = "A restore has replaced this storage by a replica. If the original still exists, delete the same keys there.";
                remnants.push(Remnant::content("replica", namespace, what));
            }
        }
        Ok(keeps_versions)
    }

    /// Searches again after the deletion, and returns the versions and copies that came too late for the plan.
    pub(super) async fn late_remnants(&self, plan: &Plan) -> Result<Vec<Remnant>> {
        let search = async { self.sharing(&self.select(&plan.selection).await?.versions).await };
        let sharing = match search.await {
            Err(error) if !error.is_retryable() => {
                let what = format!(
                    "Versions and copies that were made after the plan could not be searched: {error}"
                );
                return Ok(vec![Remnant::content("unchecked", "", &what)]);
            }
            sharing => sharing?,
        };
        let erased = self.service.namespaces.erased();
        let mut remnants = self.of_other_data(&sharing);
        remnants.retain(|remnant| !plan.remnants.contains(remnant));
        let mut seen = HashSet::new();
        for affected in &sharing.repositories {
            for version in &affected.objects {
                let id = version.data(&affected.repository.storage_namespace).id();
                if erased.get(id).is_none() && seen.insert(id) {
                    let what = "This version or copy was made after the plan. Erase again to remove it.";
                    remnants.push(Remnant::content("unplanned", subject_of(version), what));
                }
            }
        }
        Ok(remnants)
    }
}

impl Planner<'_> {
    /// Returns the data outside of the plan that has the same bytes.
    fn of_other_data(&self, sharing: &Sharing) -> Vec<Remnant> {
        let erased = self.service.namespaces.erased();
        let mut remnants = Vec::new();
        for version in &sharing.duplicates {
            if erased.find(version.data(&self.home.storage_namespace)).is_none() {
                let DataVersion { path, checksum, .. } = version;
                let what = format!(
                    "'{path}' has had the same content, stored apart. Select the checksum {checksum} to erase it too."
                );
                remnants.push(Remnant::content("duplicate", subject_of(version), &what));
            }
        }
        for (id, (namespace, version)) in &sharing.originals {
            if erased.get(*id).is_none() {
                let what = format!(
                    "Selected data was copied from an object in '{namespace}' with the checksum {}.",
                    version.checksum
                );
                remnants.push(Remnant::content("original", subject_of(version), &what));
            }
        }
        remnants
    }
}

fn of_objects(plan: &Plan) -> Vec<Remnant> {
    let inline = "Its bytes are part of its entry, so they stay in trees and their caches, packs, the change feed, the key-value store, backups and exports.";
    let imported = "This file is no upload of a repository. Delete it yourself, with its versions.";
    let orphaned = "This is a copy in the storage of a repository that was deleted. Delete it yourself, with its versions.";
    let mut listed = HashSet::new();
    let remnants = plan.files().into_iter().filter_map(|object| match object.storage {
        Storage::Upload => None,
        Storage::Inline => {
            Some(Remnant::content("inline", &format!("{}/{}", object.repository, object.path), inline))
        }
        Storage::Imported if !listed.insert(&object.address) => None,
        Storage::Imported if object.relation == Relation::Copy => {
            Some(Remnant::content("imported", &object.address, orphaned))
        }
        Storage::Imported => Some(Remnant::content("imported", &object.address, imported)),
    });
    remnants.collect()
}
