//! Which backups exist.
//!
//! The bucket decides. A restored installation has no records of later backups, and still has those of backups that were
//! deleted since. Records add the backups that are running or have failed, and tell which folders to look in.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, Error, Result, Time};

use crate::context::{Context, Settings};
use crate::jobs::lease::JobRow;
use crate::jobs::standing_clock::has_outwaited;
use crate::record::Row;
use crate::record::backup::{self, BackupRecord};
use crate::record::lease::LeaseHolder;
use crate::view::{Reads, scan_all};

/// Loads the records of backups, the oldest first.
pub async fn load_backups(reads: &dyn Reads) -> Result<Vec<BackupRecord>> {
    scan_all(reads, backup::range(), |_, row| BackupRecord::from_row(row)).await
}

/// What a search of some folders found.
#[derive(Default)]
struct Search {
    stored: Vec<BackupRecord>,
    /// The folders that could not be listed, each with the error. A bucket that does not exist has none.
    unlisted: BTreeMap<String, Option<Error>>,
}

/// Returns the records of backups, the oldest first, without asking the bucket.
#[boxed]
pub async fn load_backup_records(context: &Context) -> Result<Vec<BackupRecord>> {
    load_backups(&context.snapshot().await?).await
}

/// Returns all backups, the oldest first. A finished one has a failure if it is damaged or unreachable.
#[boxed]
pub async fn list_backups(context: &Context) -> Result<Vec<BackupRecord>> {
    Ok(find_backups(context, &load_backup_records(context).await?, &[]).await.0)
}

/// Returns the backups whose data must be kept, the oldest first: those that are running, and all that were finished.
///
/// # Errors
/// If a folder of backups cannot be listed, since it may hold unknown ones.
pub(crate) async fn list_kept_backups(context: &Context) -> Result<Vec<BackupRecord>> {
    let now = context.now();
    let (mut backups, failure) = find_backups(context, &load_backup_records(context).await?, &[]).await;
    backups.retain(|backup| backup.is_finished || backup.is_running(now));
    failure.map_or(Ok(backups), Err)
}

/// Compares `records` with their folders, the configured one, and `more_places`. Also returns the error of a folder that
/// could not be listed.
#[boxed]
pub async fn find_backups(
    context: &Context,
    records: &[BackupRecord],
    more_places: &[String],
) -> (Vec<BackupRecord>, Option<Error>) {
    let mut places: BTreeSet<String> = records.iter().map(|record| record.place().to_owned()).collect();
    places.extend(context.settings.backup_place.iter().chain(more_places).cloned());
    let mut search = Search::default();
    for place in places {
        match context.parts.storage.backups(&place).await {
            Ok(Some(stored)) => search.stored.extend(stored),
            unlisted => {
                search.unlisted.insert(place, unlisted.err());
            }
        }
    }
    let now = context.now();
    let mut backups: Vec<_> = records
        .iter()
        .filter_map(
            |record| if record.is_running(now) { Some(record.clone()) } else { search.compare(record) },
        )
        .collect();
    for stored in search.stored.iter().filter(|stored| stored.is_finished) {
        if backups.iter().all(|known| known.name != stored.name) {
            backups.push(stored.clone());
        }
    }
    backups.sort_by_key(|backup| backup.started);
    (backups, search.failure())
}

impl Search {
    /// Returns the present state of a recorded backup; `None` if it has been deleted.
    fn compare(&self, record: &BackupRecord) -> Option<BackupRecord> {
        let copies = self.stored.iter().filter(|stored| stored.name == record.name);
        let best = copies.max_by_key(|copy| (copy.is_restorable(), copy.location == record.location));
        let failure = match best {
            Some(stored) if stored.is_finished => return Some(found_as(record, stored)),
            _ if !record.is_finished => record.failure.clone(),
            Some(stored) => stored.failure.clone(),
            None => Some(match self.unlisted.get(record.place())? {
                Some(error) => format!("{} cannot be read: {error}", record.location),
                None => format!("the bucket of {} does not exist", record.location),
            }),
        };
        Some(BackupRecord { failure, ..record.clone() })
    }

    fn failure(&self) -> Option<Error> {
        let (place, error) =
            self.unlisted.iter().find_map(|(place, error)| Some((place, error.as_ref()?)))?;
        let message = format!(
            "cannot tell which backups exist in '{place}': {error}; if that storage is gone for good, stop using it as \
             --backup-storage, and remove its backups with `braid backup delete`"
        );
        Some(Error::new(error.code(), place, message))
    }
}

/// Adds what only the record knows to a backup that was found in the bucket.
fn found_as(record: &BackupRecord, stored: &BackupRecord) -> BackupRecord {
    BackupRecord {
        // The dates differ if a wrong clock wrote the record.
        pin: if stored.started == record.started { record.pin } else { record.pin.min(stored.pin) },
        is_scheduled: if stored.location == record.location {
            record.is_scheduled
        } else {
            stored.is_scheduled
        },
        key_check: record.key_check.clone(),
        runs: record.runs,
        timestamp: record.timestamp,
        ..stored.clone()
    }
}

/// The subject of errors about backups.
pub const BACKUP_SUBJECT: &str = "backup";

/// Seconds without a heartbeat after which the process of a backup counts as lost.
const SILENCE: i64 = 30;

impl JobRow for BackupRecord {
    fn lifetime(_: &[u8], settings: &Settings) -> Duration {
        settings.lease_lifetime
    }

    fn is_open(&self) -> bool {
        self.is_finished || self.failure.is_none()
    }

    fn fence(&self) -> u64 {
        self.runs
    }

    fn begin_run(&mut self, holder: LeaseHolder, _: u64) {
        self.writer = holder.0.to_vec();
        self.runs += 1;
    }

    fn runs_since_progress(&self) -> u64 {
        self.runs.saturating_sub(self.runs_before_progress)
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(self.leased_until)
    }

    fn set_leased_until(&mut self, until: Time, now: Time) {
        self.leased_until = until.seconds;
        self.heartbeat = Some(now.seconds);
    }

    fn is_free(&self, _: &[u8], context: &Context) -> bool {
        can_resume_backup(context, self) && is_backup_silent(context, self) && is_safely_leased(context, self)
    }

    fn lost(_: &[u8]) -> Error {
        Error::new(
            Code::PreconditionFailed,
            BACKUP_SUBJECT,
            "the backup was cancelled or deleted, or has paused for too long",
        )
    }
}

/// Returns whether another process can go on with a backup. An embedded store keeps no old state over a restart.
pub fn can_resume_backup(context: &Context, backup: &BackupRecord) -> bool {
    backup.timestamp.is_some() && context.parts.kv.is_remote()
}

/// Nothing is kept for a backup whose lease has ended, so that must not be about to happen.
pub fn is_safely_leased(context: &Context, backup: &BackupRecord) -> bool {
    backup.is_running(context.now().plus(context.settings.lease_lifetime / 4))
}

/// Returns whether the process of a backup counts as lost: its heartbeat is too old, or its run is known to be over.
pub fn is_backup_silent(context: &Context, backup: &BackupRecord) -> bool {
    let silence = Duration::from_secs(SILENCE.unsigned_abs());
    backup.heartbeat.is_some_and(|heartbeat| {
        context.now().seconds >= heartbeat + SILENCE
            || backup.is_abandoned(&backup::key(&backup.name), context)
            || has_outwaited(context, &backup::key(&backup.name), backup.runs, backup.leased_until(), silence)
    })
}
