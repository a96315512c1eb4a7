//! Converting the catalog's rows from an older data format.
//!
//! No server uses the store meanwhile, except for others that do the same. Each step can be repeated, also by a process that comes
//! late and finds the store in use again, because it writes only what it has read unconverted in the same transaction.

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_types::{Result, Time};

use crate::context::Context;
use crate::guards::ownership::load_ownership;
use crate::record::reflog::{self, ReflogStart};
use crate::record::{self, RepositoryRecord, Row, ownership};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::view::Reads;

const SUBJECT: &str = "upgrade";
/// Number of repositories that one transaction converts.
const REPOSITORIES_AT_ONCE: usize = 200;

/// Refuses, without a change, if a step would fail for a reason that this process knows beforehand.
///
/// # Errors
/// [`Code::PreconditionFailed`](braid_types::Code::PreconditionFailed) if the reflog would begin by a wrong clock.
#[boxed]
pub async fn check_upgrade(context: &Context) -> Result<()> {
    choose_reflog_start(context, &context.snapshot().await?).await.map(drop)
}

/// Writes the row of the installation's role in the newest format, even if it has only the defaults.
///
/// A server reads it to renew the lease under which it acknowledges writes and deletes files. So an old one that has missed
/// the upgrade does neither, also for a write that it had begun before.
#[boxed]
pub async fn convert_role(context: &Context) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        let converted = load_ownership(&txn).await?.to_row();
        if txn.get(&ownership::key()).await?.as_ref() != Some(&converted) {
            txn.put(ownership::key(), converted);
        }
        repeat_if_unknown(finish(txn, SUBJECT).await)
    })
    .await
}

/// Rewrites the rows of all repositories, and returns their number.
///
/// Every write, job and collection reads its repository's row. So an old server that has missed the upgrade can do none of them.
#[boxed]
pub async fn convert_repositories(context: &Context) -> Result<usize> {
    let (mut rest, mut count) = (record::repository::range(""), 0);
    loop {
        let page = ScanOptions::first(REPOSITORIES_AT_ONCE).keys_only();
        let rows = context.snapshot().await?.scan(&rest, page).await?;
        let Some((last, _)) = rows.last() else { return Ok(count) };
        (rest, count) = (rest.after(last), count + rows.len());
        let keys: Vec<_> = rows.into_iter().map(|(key, _)| key).collect();
        retry(context, || async {
            let mut txn = context.begin().await?;
            for (key, row) in keys.iter().zip(txn.get_many(&keys).await?) {
                let Some(row) = row else { continue };
                let name = record::repository::parse_key(key);
                match name.and_then(|name| RepositoryRecord::decode(name, &row)).map(|found| found.encode()) {
                    Ok(converted) if converted == row => {}
                    Ok(converted) => txn.put(key.clone(), converted),
                    // No release reads this row, and it must not keep the other repositories from being served.
                    Err(error) => tracing::warn!(?key, %error, "a damaged repository stays as it is"),
                }
            }
            repeat_if_unknown(finish(txn, SUBJECT).await)
        })
        .await?;
    }
}

/// Notes that every move of a ref is in the reflog from now on, unless it has begun before. Releases before data format 5
/// recorded none. Call it only for a store that had an older format: in all others, the reflog is complete.
#[boxed]
pub async fn begin_reflog(context: &Context) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        if let Some(start) = choose_reflog_start(context, &txn).await? {
            txn.put(reflog::store_start_key(), ReflogStart::at(start).to_row());
        }
        repeat_if_unknown(finish(txn, SUBJECT).await)
    })
    .await
}

/// Returns `None` if the reflog has begun.
#[boxed]
async fn choose_reflog_start(context: &Context, reads: &dyn Reads) -> Result<Option<Time>> {
    if reads.get(&reflog::store_start_key()).await?.is_some() {
        return Ok(None);
    }
    let repositories = reads.scan(&record::repository::range(""), ScanOptions::first(1)).await?;
    // Without a repository, no move can have been missed.
    if repositories.is_empty() { Ok(Some(Time::default())) } else { context.checked_now().await.map(Some) }
}
