//! What happens to a copy from lakeFS between the passes of a migration: its verification, and a rehearsal.
//!
//! In a rehearsal, the copy takes writes while the storage namespace is still lakeFS's. Writes only add files with new names, or with
//! names that determine their content. All else needs a permit, which the deletion guard refuses for an
//! unfinished copy. Hooks could write anywhere, so they are turned off.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, CheckState, Context, HookMode, Row, Setting, load_repository, load_row, record,
    repeat_if_unknown, retry, setting,
};
use braid_catalog::{Migration, Rehearsal, RepositoryRecord, RepositoryState, VerifiedCopy};
use braid_kv::Mode;
use braid_types::{RepositoryName, Result};

use super::from_lakefs::not_a_copy;

/// Fails unless this installation can add a file to a storage namespace. It leaves none there.
#[boxed]
pub async fn probe_namespace(context: &Context, namespace: &str) -> Result<()> {
    context.parts.storage.now(namespace, context.random()).await.map(drop)
}

/// Records that the unfinished copy with this digest was compared with lakeFS.
#[boxed]
pub async fn record_verification(
    context: &Context,
    name: &RepositoryName,
    digest: &[u8],
    verified: &VerifiedCopy,
) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let key = setting::key(&load_repository(&txn, name).await?.id, Setting::Migration);
        let migration = load_row::<Migration>(&txn, &key).await?;
        let migration = migration.filter(|found| !found.is_finished && found.digest == digest);
        let migration = migration.ok_or_else(|| not_a_copy(name))?;
        txn.put(key, Migration { verified: Some(verified.clone()), ..migration }.to_row());
        repeat_if_unknown(txn.finish(name.as_str()).await)
    })
    .await
}

/// Opens the unfinished copy with this digest for writes. It loses its digest and its stamp, so no pass can finish it.
#[boxed]
pub async fn begin_rehearsal(
    context: &Context,
    name: &RepositoryName,
    digest: &[u8],
    changes: &BTreeMap<String, Vec<u8>>,
    settings: &BTreeMap<String, Vec<u8>>,
) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let repository = load_repository(&txn, name).await?;
        let key = setting::key(&repository.id, Setting::Migration);
        let mut migration = match load_row::<Migration>(&txn, &key).await? {
            Some(found) if found.rehearsal.is_some() => return Ok(Attempt::Done(())),
            Some(found) if !found.is_finished && found.digest == digest => found,
            _ => return Err(not_a_copy(name)),
        };
        migration.digest.clear();
        migration.verified.iter_mut().for_each(|verified| verified.stamp.clear());
        migration.rehearsal = Some(Rehearsal {
            time: context.now().seconds,
            changes: changes.clone(),
            settings: settings.clone(),
        });
        txn.put(key, migration.to_row());
        let revision = if repository.checks.revision == 0 {
            0
        } else {
            repository.checks.revision.wrapping_add(1).max(1)
        };
        let opened = RepositoryRecord {
            state: RepositoryState::Active,
            checks: CheckState { revision, hooks: HookMode::Off },
            // Otherwise each write would find lakeFS's marker, and take that for a take-over.
            has_dump: false,
            ..repository
        };
        txn.put(record::repository::key(name), opened.encode());
        repeat_if_unknown(txn.finish(name.as_str()).await)
    })
    .await
}
