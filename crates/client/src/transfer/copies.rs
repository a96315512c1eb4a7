//! Data whose ETag is not the recorded one. Only the server knows whether it was linked with another checksum, or its storage is a
//! copy, in which that is no damage.

use std::collections::HashSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use braid_types::integrity::{ObservedObject, Recorded, StorageHistory, Verdict};
use braid_types::{ChecksumSource, Error, RefExpression, RepositoryName};
use braid_wire::{Download, GetDownloadUrl, Object, rpc};

use super::download::mismatch;
use crate::client::Client;

/// The number of accepted copies after which a client forgets them.
const REMEMBERED: usize = 4096;

/// An address, its recorded checksum, and the ETag that was found there.
type Version = [String; 3];

/// The copies that a client has accepted, so that it asks once for all ranges of one.
#[derive(Debug, Default)]
pub(crate) struct AcceptedCopies(Mutex<HashSet<Version>>);

impl AcceptedCopies {
    fn lock(&self) -> MutexGuard<'_, HashSet<Version>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn insert(&self, version: Version) {
        let mut accepted = self.lock();
        if accepted.len() >= REMEMBERED {
            accepted.clear();
        }
        accepted.insert(version);
    }
}

/// Judges a response, and with `md5` all its data. An import must have the recorded ETag whenever it was written, so its time is
/// taken out of `found`.
pub(super) fn judge_as_client(recorded: &Recorded, found: &mut ObservedObject, md5: Option<&str>) -> Verdict {
    found.modified = found.modified.filter(|_| recorded.is_own || recorded.copied_until.is_some());
    md5.map_or_else(|| recorded.judge(found), |md5| recorded.judge_whole(found, md5))
}

impl Client {
    /// Accepts or refuses data with another ETag than the recorded one. `md5` is that of a whole read.
    pub(super) async fn settle(
        &self,
        (repository, reference): (&RepositoryName, &RefExpression),
        object: &Object,
        mut found: ObservedObject,
        md5: Option<&str>,
    ) -> Result<Verdict, Error> {
        let version = [object.entry.address.clone(), object.entry.checksum.clone(), found.etag.clone()];
        if found.etag.is_empty() || (md5.is_none() && self.accepted_copies().lock().contains(&version)) {
            return Ok(Verdict::Unproven);
        }
        let recorded = match self.recorded_by_server(repository, reference, object).await? {
            Some(recorded) => recorded,
            None => self.recorded_by_repository(repository, object).await?,
        };
        match judge_as_client(&recorded, &mut found, md5) {
            verdict @ (Verdict::Same | Verdict::Unproven) => {
                self.accepted_copies().insert(version);
                Ok(verdict)
            }
            Verdict::NeedsMd5 | Verdict::Other => Err(mismatch(object, &found, recorded.advice(&found))),
        }
    }

    /// Returns `None` if the object is no longer at its path.
    async fn recorded_by_server(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        object: &Object,
    ) -> Result<Option<Recorded>, Error> {
        let (repository, reference) = (repository.clone(), reference.clone());
        let request = GetDownloadUrl { repository, reference, path: object.path.clone(), with_origin: true };
        let download: Download = match self.call(rpc::GET_DOWNLOAD_URL, request).await {
            Ok(download) => download,
            Err(error) if error.is_retryable() => return Err(error),
            Err(_) => return Ok(None),
        };
        let (now, entry) = (&download.object.entry, &object.entry);
        let is_same = now.address == entry.address;
        // The file may have been replaced and linked again.
        let is_same_link = (&now.checksum, now.mtime) == (&entry.checksum, entry.mtime);
        Ok(download.origin.filter(|_| is_same).map(|origin| Recorded {
            checksum_source: match is_same_link {
                true => ChecksumSource::of(&entry.checksum, origin.store_etag),
                false => ChecksumSource::Unknown,
            },
            is_own: origin.is_own,
            copied_until: origin.copied_until.map(|time| time.seconds),
            ..Recorded::of(entry, "")
        }))
    }

    /// A repository knows of all copies except replicas.
    async fn recorded_by_repository(
        &self,
        repository: &RepositoryName,
        object: &Object,
    ) -> Result<Recorded, Error> {
        let record = self.get_repository(repository).await?;
        let history =
            StorageHistory::new(record.created_at, &self.get_repository_metadata(repository).await?);
        Ok(history.recorded(&object.entry, &record.storage_namespace, |_| None))
    }
}
