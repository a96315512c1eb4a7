//! Asking each place what it keeps of a plan's data. The plan does it for a forecast, and the job again for the receipt.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::{RepositoryRecord, list_all_repositories};
use braid_objects::split_address;
use braid_packs::DataVersion;
use braid_service::extend::store_error;
use braid_types::{Error, Result, ShellWord, inline};

use crate::caches::find_remnants_on_workers;
use crate::check_logs::CheckLogs;
use crate::documents::{Plan, Relation, Storage};
use crate::places::ContentLocation;
use crate::planning::Planner;
use crate::remnants::{Remnant, shorten_remnants};
use crate::selection::Selected;
use crate::sharing::Sharing;

/// Number of runs of checks that a remnant names.
const NAMED_RUNS: usize = 5;

pub(super) struct Survey<'a> {
    pub(super) planner: &'a Planner<'a>,
    pub(super) plan: &'a Plan,
    /// What the plan's selection stands for now.
    pub(super) search: Result<(&'a Selected, &'a Sharing), &'a Error>,
    /// Whether the job has deleted the files.
    pub(super) is_final: bool,
}

fn subject_of(version: &DataVersion) -> &str {
    if version.address == inline::PREFIX { "" } else { &version.address }
}

#[boxed]
impl Survey<'_> {
    /// Returns the names of the places that have answered, and the remnants.
    pub(super) async fn run(&self) -> Result<(BTreeSet<String>, Vec<Remnant>)> {
        let (mut searched, mut remnants) = (BTreeSet::new(), Vec::new());
        for (place, name) in ContentLocation::ALL {
            match self.ask(place).await {
                Ok(found) => {
                    searched.insert(name.to_owned());
                    remnants.extend(found);
                }
                Err(error) if error.is_retryable() => return Err(error),
                Err(error) => {
                    let what = format!("The {} could not be searched: {error}", name.replace('_', " "));
                    remnants.push(Remnant::unknown("unchecked", "", &what));
                }
            }
        }
        let metadata = "Paths, sizes, checksums, attributes and the messages of commits stay in trees, packs, the logs of tables, the change feed, the audit log, backups and this receipt.";
        let clients = "Downloads, working copies, the caches of mounts, and whatever clients or hooks have written elsewhere are out of reach. \
                       A separate upload of the same bytes is noticed only in this repository, and only if it has the same checksum.";
        remnants
            .extend([Remnant::note("metadata", "", metadata), Remnant::note("client_caches", "", clients)]);
        Ok((searched, remnants))
    }

    async fn ask(&self, place: ContentLocation) -> Result<Vec<Remnant>> {
        let search = || self.search.map_err(Error::clone);
        match place {
            ContentLocation::Uploads => self.of_uploads(search()?).await,
            ContentLocation::Replicas => self.of_replicas().await,
            ContentLocation::Imports => Ok(self.of_imports()),
            ContentLocation::Entries => Ok(self.of_entries()),
            ContentLocation::Copies => self.of_copies(search()?.1).await,
            ContentLocation::FormerPaths => {
                self.planner.former_paths(&self.plan.selection, search()?).await.map(shorten_remnants)
            }
            ContentLocation::Tables => self.of_tables(search()?).await.map(shorten_remnants),
            ContentLocation::CheckLogs => self.of_check_logs().await,
            ContentLocation::Workers => {
                find_remnants_on_workers(self.planner.service, self.plan.uploaded_since(), self.is_final)
                    .await
            }
        }
    }

    /// What the deletion leaves of the planned files is known only to the job.
    async fn of_uploads(&self, (selected, sharing): (&Selected, &Sharing)) -> Result<Vec<Remnant>> {
        let what = "GC has collected versions of this path, and forgotten their addresses. They remain at any path to which they \
                    were moved or copied, and in the noncurrent versions of a versioned bucket.";
        let mut remnants: Vec<_> =
            selected.collected.iter().map(|path| Remnant::unknown("collected", path, what)).collect();
        let (erased, mut seen) = (self.planner.service.namespaces.erased(), HashSet::new());
        for affected in sharing.repositories.iter().filter(|_| self.is_final) {
            for version in &affected.objects {
                let id = version.data(&affected.repository.storage_namespace).id();
                if erased.get(id).is_none() && seen.insert(id) {
                    let what = "This version or copy was made after the plan. Erase again to remove it.";
                    remnants.push(Remnant::content("unplanned", subject_of(version), what));
                }
            }
        }
        let what = "Uploads that were never staged are not found, nor uncommitted ones that are older than the change feed. \
                    `braid gc run` deletes them, but a versioned bucket keeps them until you expire its noncurrent versions.";
        remnants.push(Remnant::note("unreferenced_uploads", "", what));
        Ok(remnants)
    }

    async fn of_replicas(&self) -> Result<Vec<Remnant>> {
        let namespaces = &self.planner.service.namespaces;
        // The keys with the data, or the folders that have it in entries.
        let mut keys: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for object in &self.plan.objects {
            let address = match object.storage {
                Storage::Upload => object.address.clone(),
                Storage::Inline => format!("{}/", self.plan.namespace_of(&object.repository)),
                Storage::Imported => continue,
            };
            if let Some((bucket, key)) = split_address(&address) {
                keys.entry(bucket.to_owned()).or_default().insert(key.into_owned());
            }
        }
        let mut remnants = BTreeSet::new();
        for (bucket, keys) in &keys {
            let store = namespaces.bucket(bucket)?;
            let retention = store.retention().await.map_err(|error| store_error(&error, bucket))?;
            let Some(replicas) = retention.replicas else {
                let advice = store.abilities().replica_advice;
                let what = format!(
                    "Braid may not read whether this bucket is replicated. {advice}, and erase again."
                );
                remnants.insert(Remnant::unknown("replica", bucket, &what));
                continue;
            };
            for replica in replicas {
                if keys.iter().any(|key| key.starts_with(&replica.prefix) || replica.prefix.starts_with(key))
                {
                    let what = format!(
                        "It is a replica of '{bucket}'. Delete the same keys there, with their versions."
                    );
                    remnants.insert(Remnant::content("replica", &replica.destination, &what));
                }
            }
        }
        for namespace in self.plan.namespaces.values() {
            if namespaces.storage_map().restored_at(&format!("{namespace}/")).is_some() {
                let what = "A restore has replaced this storage by a replica. If the original still exists, delete the same keys there.";
                remnants.insert(Remnant::unknown("replica", namespace, what));
            }
        }
        Ok(remnants.into_iter().collect())
    }

    fn of_imports(&self) -> Vec<Remnant> {
        let imported = "This file is no upload of a repository. Delete it yourself, with its versions.";
        let orphaned = "This is a copy in the storage of a repository that was deleted. Delete it yourself, with its versions.";
        let (mut files, mut listed) = (self.plan.files(), HashSet::new());
        files.retain(|file| file.storage == Storage::Imported && listed.insert(&file.address));
        let what = |relation| if relation == Relation::Copy { orphaned } else { imported };
        files.iter().map(|file| Remnant::content("imported", &file.address, what(file.relation))).collect()
    }

    fn of_entries(&self) -> Vec<Remnant> {
        let what = "Its bytes are part of its entry, so they stay in trees and their caches, packs, the change feed, the key-value store, backups and exports.";
        let files = self.plan.files().into_iter().filter(|file| file.storage == Storage::Inline);
        files
            .map(|file| Remnant::content("inline", &format!("{}/{}", file.repository, file.path), what))
            .collect()
    }

    /// Returns the data outside of the plan that has the same bytes.
    async fn of_copies(&self, sharing: &Sharing) -> Result<Vec<Remnant>> {
        let Planner { service, home, .. } = self.planner;
        let erased = service.namespaces.erased();
        let mut remnants = Vec::new();
        for version in &sharing.duplicates {
            if erased.find(version.data(&home.storage_namespace)).is_none() {
                let DataVersion { path, checksum, .. } = version;
                let what = format!(
                    "'{path}' has had the same content, stored apart. Select the checksum {checksum} to erase it too."
                );
                remnants.push(Remnant::content("duplicate", subject_of(version), &what));
            }
        }
        if sharing.originals.is_empty() {
            return Ok(remnants);
        }
        let repositories = list_all_repositories(&service.catalog).await?;
        for (kind, relatives, relation) in [
            ("original", &sharing.originals, "Selected data was copied from this object"),
            ("sibling", &sharing.siblings, "This object was copied from the same original as selected data"),
        ] {
            for (_, (namespace, version)) in relatives.iter().filter(|(id, _)| erased.get(**id).is_none()) {
                let holder =
                    repositories.iter().find(|repository| *repository.storage_namespace == **namespace);
                let way_out = match holder {
                    Some(RepositoryRecord { name, .. }) => {
                        format!(
                            "Erase its path, or run: braid erase {name} --checksum {}",
                            ShellWord(&version.checksum)
                        )
                    }
                    None => {
                        "Its repository was deleted, so delete it yourself, with its versions.".to_owned()
                    }
                };
                remnants.push(Remnant::content(
                    kind,
                    subject_of(version),
                    &format!("{relation}, in '{namespace}'. {way_out}"),
                ));
            }
        }
        Ok(remnants)
    }

    async fn of_tables(&self, (selected, sharing): (&Selected, &Sharing)) -> Result<Vec<Remnant>> {
        let mut remnants = selected.kept.clone();
        for affected in &sharing.repositories {
            remnants.extend(
                self.planner.tables(&affected.repository).remnants_in_metadata(&affected.objects).await?,
            );
        }
        Ok(remnants)
    }

    async fn of_check_logs(&self) -> Result<Vec<Remnant>> {
        let mut remnants = Vec::new();
        for CheckLogs { repository, runs, erased } in self.planner.check_logs(self.plan).await? {
            let (name, will_erase) =
                (repository.name.as_str(), self.plan.selection.check_logs && !self.is_final);
            let erased = erased + if will_erase { runs.len() } else { 0 };
            if erased > 0 {
                let what = format!(
                    "Runs of hooks and checks whose output {} deleted: {erased}. Earlier backups may have it, and so may the files of \
                     the key-value store until it reuses their space.",
                    if will_erase { "will be" } else { "was" }
                );
                remnants.push(Remnant::unknown("check_log", name, &what));
            }
            if !runs.is_empty() && !will_erase {
                let what = format!(
                    "Runs of hooks and checks that could read the data, and have output: {}, such as {}. Read it with `braid check show`, \
                     or erase again with --check-logs to delete it.",
                    runs.len(),
                    runs[..runs.len().min(NAMED_RUNS)].join(", ")
                );
                remnants.push(Remnant::unknown("check_log", name, &what));
            }
        }
        Ok(remnants)
    }
}
