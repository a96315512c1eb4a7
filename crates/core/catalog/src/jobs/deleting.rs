//! The leases of the jobs that delete in a bucket: a garbage collection, and the deletion of all of a repository's data.

use std::time::Duration;

use braid_kv::ScanOptions;
use braid_types::{Code, Error, RepositoryName, Result, Time};

use super::lease::{JobRow, build_taken_over_error};
use crate::context::{Context, Settings};
use crate::jobs::lease::is_deleting_here;
use crate::record::RepositoryRecord;
use crate::record::erasure::ErasedKey;
use crate::record::gc_run::{self, GcRun};
use crate::record::lease::LeaseHolder;
use crate::transaction::load::load_row;
use crate::view::Reads;

/// Lifetime of the lease of a deletion of all data. Someone usually waits for it.
const DELETION_LIFETIME: Duration = Duration::from_secs(60);

impl JobRow for GcRun {
    const DELETES: bool = true;

    fn lifetime(key: &[u8], settings: &Settings) -> Duration {
        if gc_run::is_deletion_key(key) { DELETION_LIFETIME } else { settings.lease_lifetime }
    }

    fn fence(&self) -> u64 {
        self.holder
    }

    fn begin_run(&mut self, _: LeaseHolder, unique: u64) {
        self.holder = unique;
        self.runs += 1;
        self.note = None;
        self.waits_for = None;
    }

    fn runs_since_progress(&self) -> u64 {
        self.runs.saturating_sub(self.runs_before_progress)
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(if self.deletes_all() { self.deleting_until } else { self.leased_until })
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        let field = if self.deletes_all() { &mut self.deleting_until } else { &mut self.leased_until };
        *field = until.seconds;
    }

    fn lost(key: &[u8]) -> Error {
        build_taken_over_error(if gc_run::is_deletion_key(key) { "deletion" } else { "garbage collection" })
    }
}

/// Keeps a repository, and so its storage namespace, while a run may delete its data. That run would otherwise delete what
/// the next repository writes there.
pub async fn refuse_running_deletion(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
) -> Result<()> {
    let key = gc_run::deletion_key(&repository.id);
    match load_row::<GcRun>(reads, &key).await? {
        Some(run) if !run.is_free(&key, context) || is_deleting_here(context, repository.id) => {
            Err(being_deleted(&repository.name))
        }
        _ => Ok(()),
    }
}

/// Keeps a repository while an erasure runs that has its plan there.
pub async fn refuse_running_erasure(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<()> {
    let running = ErasedKey::Running.range(repository.id.as_bytes());
    if reads.scan(&running, ScanOptions::first(1)).await?.is_empty() {
        return Ok(());
    }
    let name = repository.name.as_str();
    let message = format!(
        "an erasure is running in repository '{name}': wait until `braid erase list {name}` shows its end"
    );
    Err(Error::new(Code::PreconditionFailed, name, message))
}

fn being_deleted(name: &RepositoryName) -> Error {
    let message = format!(
        "the data of repository '{name}' is being deleted: see `braid job show delete:{name}`, and repeat this once that has ended"
    );
    Error::new(Code::Busy, name.as_str(), message)
}
