//! Claims on the files of Iceberg tables. A claim says that a name is taken, and by which writer.
//!
//! It outlasts the loss of its file, so nobody can put other content under that name. GC adds the claims that are missing, and
//! removes those of the files that it has deleted.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{Context, GcKey, Row, TableClaim, load_row, repeat_if_unknown, retry};
use braid_kv::Mode;
use braid_types::{RepositoryId, Result, Time};

/// Maximum length of a claimed key, in bytes. No object has a longer one.
pub const KEY_BYTES: usize = 1024;
/// Number of claims that are read at once.
const BATCH: usize = 1000;
/// Minimum time for which a file counts as its writer's.
const SHORTEST_WRITE: Duration = Duration::from_secs(3600);

/// Claims a key of the storage namespace for a writer, unless it is claimed already.
#[boxed]
pub(crate) async fn claim_table_file(
    context: &Context,
    repository: &RepositoryId,
    key: &str,
    writer: &[u8],
) -> Result<()> {
    let row_key = GcKey::TableClaim.key(repository, key.as_bytes());
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        if txn.get(&row_key).await?.is_none() {
            txn.put(
                row_key.clone(),
                TableClaim { time: context.now().seconds, writer: writer.to_vec() }.to_row(),
            );
        }
        repeat_if_unknown(txn.finish(key).await)
    })
    .await
}

/// Returns whether anyone has claimed a key.
#[boxed]
pub(crate) async fn is_table_file_claimed(
    context: &Context,
    repository: &RepositoryId,
    key: &str,
) -> Result<bool> {
    let key = GcKey::TableClaim.key(repository, key.as_bytes());
    Ok(load_row::<TableClaim>(&context.snapshot().await?, &key).await?.is_some())
}

/// Returns those of the keys that a writer has claimed and may still commit.
#[boxed]
pub(crate) async fn find_claimed_table_files(
    context: &Context,
    repository: &RepositoryId,
    mut keys: Vec<String>,
    writer: &[u8],
) -> Result<Vec<String>> {
    keys.retain(|key| key.len() <= KEY_BYTES);
    let (now, mut own) = (context.now(), Vec::new());
    for keys in keys.chunks(BATCH) {
        let row_keys: Vec<_> =
            keys.iter().map(|key| GcKey::TableClaim.key(repository, key.as_bytes())).collect();
        let rows = context.snapshot().await?.get_many(&row_keys).await?;
        for (key, row) in keys.iter().zip(rows) {
            let claim = row.map(|row| TableClaim::from_row(&row)).transpose()?;
            if claim.is_some_and(|claim| claim.writer == writer && is_recent_claim(context, &claim, now)) {
                own.push(key.clone());
            }
        }
    }
    Ok(own)
}

/// Returns whether a claim is still within the grace time in which its writer may commit the file.
pub fn is_recent_claim(context: &Context, claim: &TableClaim, now: Time) -> bool {
    now < Time::from_seconds(claim.time).plus(context.settings.table_grace.max(SHORTEST_WRITE))
}
