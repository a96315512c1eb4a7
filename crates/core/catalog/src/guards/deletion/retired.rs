//! Packs and feed segments that the repository no longer uses, but that a backup may name.
//!
//! Such a file is *retired*: a row records when it was in use. It is deleted once no backup of that period is left.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_kv::KeyRange;
use braid_types::{Result, Time};
use bytes::Bytes;

use super::{BackupHold, FileUsage};
use crate::context::Context;
use crate::guards::backup_list::load_backups;
use crate::guards::deletion::guard_namespace;
use crate::guards::ownership::find_foreign_owner;
use crate::ports::storage::Folder;
use crate::record::gc::{GcKey, UsePeriod};
use crate::record::{RepositoryRecord, Row};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::transaction::load::reload_repository;
use crate::view::scan_all;

/// Maximum number of files that share a permit or a transaction.
const BATCH: usize = 500;

fn key(repository: &RepositoryRecord, folder: Folder, name: &str) -> Bytes {
    GcKey::UsePeriod.key(&repository.id, [folder.key(), name].concat().as_bytes())
}

/// Returns the row that retires a file. Write it in the transaction that stops naming the file.
pub fn build_retirement_row(
    repository: &RepositoryRecord,
    folder: Folder,
    name: &str,
    now: Time,
) -> (Bytes, Bytes) {
    (key(repository, folder, name), UsePeriod { from: None, until: Some(now.seconds) }.to_row())
}

fn usage(used: UsePeriod) -> FileUsage {
    FileUsage::named_between(used.from.unwrap_or(i64::MIN), used.until.unwrap_or(i64::MAX))
}

/// Records that no row named these files before `time`, so that older backups do not keep them.
#[boxed]
pub(crate) async fn record_first_use(
    context: &Context,
    repository: &RepositoryRecord,
    folder: Folder,
    names: &[String],
    time: Time,
) -> Result<()> {
    if names.is_empty() || load_backups(&context.snapshot().await?).await?.is_empty() {
        return Ok(());
    }
    context.check_time(time).await?;
    let used = UsePeriod { from: Some(time.seconds), until: None };
    let rows = names.iter().map(|name| (key(repository, folder, name), Some(used))).collect();
    write_use_periods(context, repository, rows).await
}

/// Retires the files `unused`, and deletes all retired files of the folder that no backup needs.
#[boxed]
pub async fn retire_files(
    context: &Context,
    repository: &RepositoryRecord,
    folder: Folder,
    unused: Vec<String>,
) -> Result<()> {
    let mut files = load_use_periods(context, repository, folder).await?;
    let (now, mut rows) = (context.now(), Vec::new());
    for name in unused {
        let row_key = key(repository, folder, &name);
        let used = files.entry(name).or_default();
        if used.until.is_none() {
            used.until = Some(now.seconds);
            rows.push((row_key, Some(*used)));
        }
    }
    if !rows.is_empty() {
        context.check_time(now).await?;
        write_use_periods(context, repository, rows).await?;
    }
    files.retain(|_, used| used.until.is_some());
    if files.is_empty() {
        return Ok(());
    }
    // Most calls end here, without a request to the object store.
    for backup in load_backups(&context.snapshot().await?).await? {
        if backup.is_finished {
            let hold = BackupHold::new(backup, i64::MIN, now);
            files.retain(|_, used| !hold.keeps(usage(*used)));
        }
    }
    if files.is_empty() || find_foreign_owner(context, &repository.storage_namespace).await?.is_some() {
        return Ok(());
    }
    delete_unless_needed(context, repository, folder, files).await
}

/// Deletes the retired files whose last backup has gone.
pub async fn delete_retired_files(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    retire_files(context, repository, Folder::Packs, Vec::new()).await?;
    retire_files(context, repository, Folder::Events, Vec::new()).await
}

async fn delete_unless_needed(
    context: &Context,
    repository: &RepositoryRecord,
    folder: Folder,
    files: BTreeMap<String, UsePeriod>,
) -> Result<()> {
    let mut by_period: BTreeMap<UsePeriod, Vec<String>> = BTreeMap::new();
    for (name, used) in files {
        by_period.entry(used).or_default().push(name);
    }
    let guard = guard_namespace(context, &repository.storage_namespace);
    for (used, names) in by_period {
        if !guard.backups_needing(usage(used)).await?.is_empty() {
            continue;
        }
        for names in names.chunks(BATCH) {
            guard.permit(usage(used)).await?.delete_files(folder, names).await?;
            let rows = names.iter().map(|name| (key(repository, folder, name), None)).collect();
            write_use_periods(context, repository, rows).await?;
        }
    }
    Ok(())
}

async fn load_use_periods(
    context: &Context,
    repository: &RepositoryRecord,
    folder: Folder,
) -> Result<BTreeMap<String, UsePeriod>> {
    let (snapshot, prefix) = (context.snapshot().await?, key(repository, folder, ""));
    let rows = scan_all(&snapshot, KeyRange::prefix(&prefix), |key, row| {
        Ok((String::from_utf8_lossy(&key[prefix.len()..]).into_owned(), UsePeriod::from_row(row)?))
    });
    Ok(rows.await?.into_iter().collect())
}

/// Writes rows, or deletes those without a value.
async fn write_use_periods(
    context: &Context,
    repository: &RepositoryRecord,
    rows: Vec<(Bytes, Option<UsePeriod>)>,
) -> Result<()> {
    for rows in rows.chunks(BATCH) {
        let write = || async {
            let mut txn = context.begin().await?;
            reload_repository(&txn, repository).await?;
            for (key, used) in rows {
                match used {
                    Some(used) => txn.put(key.clone(), used.to_row()),
                    None => txn.delete(key.clone()),
                }
            }
            repeat_if_unknown(finish(txn, repository.name.as_str()).await)
        };
        retry(context, write).await?;
    }
    Ok(())
}
