//! The files that a commit brings into a table.
//!
//! Whoever may read a table reads all that it names, so a writer may name only what is in its own [`Reach`]. The manifests that a
//! commit carries over from the current snapshot are not read.

use std::collections::{BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_service::{Caller, Service};
use braid_tables::iceberg::{self, TableMetadata};
use braid_types::{Code, Error, Result};
use futures::future::try_join_all;

use crate::added_files::AddedFiles;
use crate::named_files::{MAX_MANIFESTS, READ_AT_ONCE, too_many_files, unless_unreadable};
use crate::reach::{Reach, SearchDepth};

/// Reads the URIs in a manifest or a manifest list.
type Parser = fn(&[u8]) -> Result<Vec<String>>;

/// Returns the URIs that only `new` has.
fn only_in<'a>(new: impl Iterator<Item = &'a str>, old: impl Iterator<Item = &'a str>) -> Vec<String> {
    let (new, old): (BTreeSet<_>, BTreeSet<_>) = (new.collect(), old.collect());
    new.difference(&old).map(|uri| (*uri).to_owned()).collect()
}

/// Checks the files that `next` names and `current` does not. Those that are objects of the repository are replaced with copies.
#[boxed]
pub(crate) async fn admit_table_files(
    service: &Service,
    caller: &Caller,
    reach: &Reach,
    current: &TableMetadata,
    next: &mut TableMetadata,
) -> Result<()> {
    let statistics = only_in(next.statistics_files(), current.statistics_files());
    reach.require(statistics).await?;
    let lists = only_in(next.manifest_lists(), current.manifest_lists());
    if !lists.is_empty() {
        let added = reach.check_lists(&lists, current, next).await?;
        added.copy_into(next, &lists, service, caller).await?;
    }
    let expired = only_in(current.manifest_lists(), next.manifest_lists());
    if expired.is_empty() { Ok(()) } else { reach.note_expiry().await }
}

#[boxed]
impl Reach {
    /// Checks new manifest lists down to their data files. Returns the objects of the repository among those.
    async fn check_lists<'a>(
        &'a self,
        lists: &[String],
        current: &TableMetadata,
        next: &TableMetadata,
    ) -> Result<AddedFiles<'a>> {
        self.require(lists.to_vec()).await?;
        let (mut checked, mut added) = (HashSet::new(), AddedFiles::new(self));
        if let Some(list) = current.current_manifest_list() {
            let carried = self.files.manifests_in(self.namespace(), current, list).await?;
            checked.extend(carried.into_iter().map(|(uri, _)| uri));
        }
        for list in lists {
            let mut manifests = self.uris_in(next, list, iceberg::manifests).await?;
            manifests.retain(|manifest| checked.insert(manifest.clone()));
            if checked.len() > MAX_MANIFESTS {
                return Err(too_many_files(&self.path));
            }
            self.require(manifests.clone()).await?;
            for group in manifests.chunks(READ_AT_ONCE) {
                let reads: Vec<_> =
                    group.iter().map(|uri| self.uris_in(next, uri, iceberg::data_files)).collect();
                for (mut files, manifest) in try_join_all(reads).await?.into_iter().zip(group) {
                    added.take_from(&mut files, manifest, next).await?;
                    self.require(files).await?;
                }
            }
        }
        Ok(added)
    }

    /// Returns the URIs in a file of the table. Only a limited writer's files must be readable; another's may be encrypted.
    pub(super) async fn uris_in(
        &self,
        table: &TableMetadata,
        uri: &str,
        parse: Parser,
    ) -> Result<Vec<String>> {
        if !table.owns(uri) {
            return Ok(Vec::new());
        }
        match self.files.read(self.namespace(), uri).await.and_then(|file| parse(&file)) {
            Err(error) if self.is_limited && !error.is_retryable() => Err(Error::new(
                Code::InvalidArgument,
                uri,
                format!("the commit names '{uri}', which cannot be read: {error}"),
            )),
            read => Ok(unless_unreadable(read)?.unwrap_or_default()),
        }
    }

    async fn require(&self, uris: Vec<String>) -> Result<()> {
        let Some(uri) = self.beyond(uris, SearchDepth::Full).await?.into_iter().next() else { return Ok(()) };
        let message = format!(
            "the commit names '{uri}', which is neither a file of '{}' at '{}' nor a new one that you wrote with its credentials",
            self.path, self.reference
        );
        Err(Error::new(Code::PermissionDenied, uri, message))
    }
}
