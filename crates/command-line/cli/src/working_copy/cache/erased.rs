//! Taking erased data out of the file cache.
//!
//! The server has a tag that changes with each erasure. A batch notes the tag at which the server last confirmed its files, so nothing
//! more is asked until the next erasure.

use braid_client::{Client, ObjectSummary};
use braid_types::{Code, CommitId, Error, ObjectPath, RepositoryName, Time, limits};
use futures::{StreamExt, stream};
use serde::{Deserialize, Serialize};

use super::FileCache;
use super::batch::{CacheBatch, CachedFile, hash_repository};
use crate::working_copy::link::Source;
use crate::working_copy::remote::named;
use crate::working_copy::version::ContentKey;

const CHECKED_NOTE: &str = "checked";

/// The time after which all nodes of a cluster know of an erasure that one of them has shown.
const SPREAD_SECONDS: i64 = 60;

/// Number of batches that are checked concurrently.
const CHECKED_AT_A_TIME: usize = 8;

/// The checks of a batch at one tag. Times are Unix seconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct ErasureChecks {
    tag: u64,
    first: i64,
    last: i64,
}

/// Returns what a batch notes after a check at `now`, or `None` if it needs none.
fn plan_check(noted: Option<ErasureChecks>, tag: u64, now: i64) -> Option<ErasureChecks> {
    match noted.filter(|noted| noted.tag == tag) {
        _ if tag == 0 => None,
        None => Some(ErasureChecks { tag, first: now, last: now }),
        Some(noted) if noted.last.saturating_sub(noted.first) >= SPREAD_SECONDS => None,
        Some(noted) => Some(ErasureChecks { last: now, ..noted }),
    }
}

impl FileCache {
    /// Deletes the erased files of a repository, if there may be any. What cannot be found out now is left to the next command.
    pub(crate) async fn obey_erasures(&self, client: &Client, source: &Source, now: Time) {
        let batches = self.list_batches_of(&source.repository);
        if batches.is_empty() {
            return;
        }
        let Ok(resolved) = client.resolve_ref(&source.repository, &source.reference).await else { return };
        let tag = resolved.erasure_tag;
        let check = |batch: CacheBatch| async move {
            let Some(checks) = plan_check(batch.read_note(CHECKED_NOTE), tag, now.seconds) else { return };
            if !batch.is_being_filled()
                && remove_unconfirmed(&batch, client, &source.repository).await.is_ok()
            {
                let _ = batch.write_note(CHECKED_NOTE, &checks);
            }
        };
        stream::iter(batches).for_each_concurrent(CHECKED_AT_A_TIME, check).await;
    }

    /// Deletes the erased files of a repository, after an erasure that this command has seen.
    pub(crate) async fn remove_erased(
        &self,
        client: &Client,
        repository: &RepositoryName,
    ) -> Result<(), Error> {
        for batch in self.list_batches_of(repository) {
            remove_unconfirmed(&batch, client, repository).await?;
        }
        Ok(())
    }

    fn list_batches_of(&self, repository: &RepositoryName) -> Vec<CacheBatch> {
        let (mut batches, hash) =
            (self.list_batches().unwrap_or_default(), hash_repository(&self.server, repository));
        batches.retain(|batch| batch.owner.repository == hash);
        batches
    }
}

/// Deletes each file of a batch unless the server shows that its object is not erased. Fails if the server cannot be asked.
async fn remove_unconfirmed(
    batch: &CacheBatch,
    client: &Client,
    repository: &RepositoryName,
) -> Result<(), Error> {
    let (files, origins) = (batch.list_files(), batch.read_origins());
    for files in files.chunks(limits::PAGE_ITEMS) {
        let found = match &origins {
            Some((commit, paths)) => stat_origins(files, (commit, paths), client, repository).await?,
            None => Vec::new(),
        };
        for (index, file) in files.iter().enumerate() {
            let is_confirmed = found.get(index).and_then(Option::as_ref).is_some_and(|object| {
                object.tombstone().is_none() && ContentKey::new(object.size, &object.checksum) == file.key
            });
            if !is_confirmed {
                batch.remove_file(file);
            }
        }
    }
    Ok(())
}

/// Returns the objects of `files`, or none if their commit has expired or the user may no longer read them.
async fn stat_origins(
    files: &[CachedFile],
    (commit, paths): (&CommitId, &Vec<String>),
    client: &Client,
    repository: &RepositoryName,
) -> Result<Vec<Option<ObjectSummary>>, Error> {
    let name = |file: &CachedFile| ObjectPath::existing(paths.get(file.number)?.as_str()).ok();
    let Some(paths) = files.iter().map(name).collect::<Option<Vec<_>>>() else { return Ok(Vec::new()) };
    match client.stat_objects(repository, &named(commit)?, paths).await {
        Err(error) if error.is_retryable() || error.code() == Code::Unauthenticated => Err(error),
        found => Ok(found.unwrap_or_default()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_is_checked_after_each_erasure_until_all_nodes_know_of_it() {
        let mut noted = None;
        let commands = [(0, 0), (7, 100), (7, 159), (7, 160), (7, 161), (8, 162), (8, 900), (8, 901)];
        let checked = commands.map(|(tag, now)| {
            let planned = plan_check(noted, tag, now);
            noted = planned.or(noted);
            planned.is_some()
        });
        assert_eq!(checked, [false, true, true, true, false, true, true, false]);
    }
}
