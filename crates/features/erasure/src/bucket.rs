//! The files of a plan in their buckets.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{FileUsage, Folder, guard_namespace};
use braid_objects::{Leftover, ObjectError, ObjectStore};
use braid_service::Service;
use braid_service::extend::{erase_files, split_address, store_error};
use braid_types::{Code, Error, Result};

use crate::documents::Plan;
use crate::remnants::Remnant;

/// Number of files in one call of a store. The local store rewrites its index for each call.
const BATCH_FILES: usize = 250;
const LOCAL_BATCH_FILES: usize = 5_000;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StoredFile {
    /// The storage namespace that it belongs to; empty if it is not Braid's.
    pub(super) namespace: String,
    pub(super) address: String,
}

/// Files of one namespace in one bucket.
pub(super) struct Batch<'a> {
    service: &'a Service,
    namespace: &'a str,
    bucket: &'a str,
    pub(super) keys: Vec<String>,
}

impl Plan {
    /// Returns the files that the erasure deletes, in order.
    pub(super) fn uploads(&self) -> Vec<StoredFile> {
        let files = self.objects.iter().filter_map(|object| {
            let namespace = self.namespace_of(object.owner.as_ref()?).to_owned();
            Some(StoredFile { namespace, address: object.address.clone() })
        });
        files.collect::<BTreeSet<_>>().into_iter().collect()
    }
}

/// Divides sorted files.
pub(super) fn batches<'a>(service: &'a Service, files: &'a [StoredFile]) -> Result<Vec<Batch<'a>>> {
    let mut batches: Vec<Batch<'a>> = Vec::new();
    let mut most = 0;
    for StoredFile { namespace, address } in files {
        let (bucket, key) = split_address(address)?;
        match batches.last_mut() {
            Some(last) if last.namespace == namespace && last.bucket == bucket && last.keys.len() < most => {
                last.keys.push(key.into_owned());
            }
            _ => {
                most = if service.namespaces.is_local(bucket)? { LOCAL_BATCH_FILES } else { BATCH_FILES };
                batches.push(Batch { service, namespace, bucket, keys: vec![key.into_owned()] });
            }
        }
    }
    Ok(batches)
}

impl Batch<'_> {
    /// Deletes the files, and returns what is left of them. It adds an error to `failed` for each that the store has kept.
    pub(super) async fn erase(&self, failed: &mut Vec<Error>) -> Result<Vec<Remnant>> {
        let permit = guard_namespace(&self.service.catalog, self.namespace).permit(FileUsage::Erased).await?;
        let leftovers = erase_files(&permit, &*self.store()?, &self.keys).await;
        for left in leftovers.iter().flatten().filter(|left| left.is_certain) {
            let code = if left.may_pass { Code::Unavailable } else { Code::PreconditionFailed };
            failed.push(Error::new(code, self.address_of(&left.key), left.what.clone()));
        }
        self.described(leftovers)
    }

    /// Returns what is left of the files.
    pub(super) async fn look(&self) -> Result<Vec<Remnant>> {
        self.described(self.store()?.leftovers(&self.keys).await)
    }

    fn store(&self) -> Result<Arc<dyn ObjectStore>> {
        self.service.namespaces.bucket(self.bucket)
    }

    fn address_of(&self, key: &str) -> String {
        braid_objects::join_address(self.bucket, key)
    }

    fn described(&self, leftovers: Result<Vec<Leftover>, ObjectError>) -> Result<Vec<Remnant>> {
        let leftovers = leftovers.map_err(|error| store_error(&error, self.bucket))?;
        Ok(leftovers
            .iter()
            .map(|leftover| Remnant::leftover(&self.address_of(&leftover.key), leftover))
            .collect())
    }
}

/// Returns the copies that were made of a plan's erased inline objects for presigned URLs, in order.
#[boxed]
pub(super) async fn find_inline_copies(service: &Service, plan: &Plan) -> Result<Vec<StoredFile>> {
    let erased = service.namespaces.erased();
    let mut files = Vec::new();
    for (repository, namespace) in &plan.namespaces {
        let objects = plan
            .objects
            .iter()
            .filter(|object| object.repository == *repository && object.inline_copy.is_some());
        let objects = objects.filter(|object| erased.get(plan.id_of(object)).is_some());
        let names: HashSet<&str> = objects.filter_map(|object| object.inline_copy.as_deref()).collect();
        if names.is_empty() {
            continue;
        }
        let keys = service.namespaces.open(namespace)?.store.keys_with_versions(Folder::Inline.key()).await;
        let mut keys = keys.map_err(|error| store_error(&error, namespace))?;
        keys.retain(|key| key.rsplit_once('/').is_some_and(|(_, name)| names.contains(name)));
        // A store that may not list versions hides deleted copies, and says so only when it is asked about some key.
        if keys.is_empty() {
            keys.extend(names.iter().min().map(|name| format!("{}{name}", Folder::Inline.key())));
        }
        files.extend(
            keys.iter().map(|key| StoredFile {
                namespace: namespace.clone(),
                address: format!("{namespace}/{key}"),
            }),
        );
    }
    files.sort_unstable();
    Ok(files)
}

/// Drops the remnants whose files are certainly gone, for example an imported original that its owner has deleted.
#[boxed]
pub(super) async fn drop_vanished(service: &Service, remnants: &mut Vec<Remnant>) {
    let addresses = remnants.iter().filter_map(Remnant::file);
    let mut files: Vec<_> = addresses
        .map(|address| StoredFile { namespace: String::new(), address: address.to_owned() })
        .collect();
    files.sort_unstable();
    files.dedup();
    let mut gone = HashSet::new();
    for batch in batches(service, &files).unwrap_or_default() {
        let Ok(left) = batch.look().await else { continue };
        gone.extend(batch.keys.iter().map(|key| batch.address_of(key)));
        for remnant in left {
            gone.remove(&remnant.subject);
        }
    }
    remnants.retain(|remnant| remnant.file().is_none_or(|address| !gone.contains(address)));
}
