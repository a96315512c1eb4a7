//! Listing the reflog of a ref or of a repository.

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions};
use braid_types::{Code, Error, RepositoryName, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::context::Context;
use crate::record::RepositoryRecord;
use crate::record::reflog::{self, ReflogEntry, ReflogRecord, ReflogShard};
use crate::transaction::load::load_repository;
use crate::transaction::page::{Page, PageRequest, PageStart, page_of};
use crate::transaction::reflog::load_newest_entry;
use crate::transaction::resolve::resolve_name;
use crate::view::Reads;

/// Minimum number of rows in a scan that follows one whose rows the filter has thinned out.
const LATER_SCAN_ROWS: usize = 500;

/// Which entries of the reflog to list.
#[derive(Clone, Copy)]
pub struct ReflogFilter<'a> {
    /// Only those of the branch or tag with this name, which may have been deleted.
    pub name: Option<&'a str>,
    /// Only those for which this holds.
    pub accepts: &'a (dyn Fn(&ReflogEntry) -> bool + Sync),
}

/// Lists the creations, moves and deletions of refs, newest first.
///
/// # Errors
/// [`Code::RefNotFound`] for a name that has neither a ref nor an entry.
#[boxed]
pub async fn list_reflog(
    context: &Context,
    repository: &RepositoryName,
    filter: ReflogFilter<'_>,
    page: &PageRequest,
) -> Result<Page<ReflogEntry>> {
    let scope = ["reflog", repository.as_str(), filter.name.unwrap_or_default()];
    let start = PageStart::open(context, page, &scope).await?;
    let repository = load_repository(&start.snapshot, repository).await?;
    let rows = accepted_rows(&start, &repository, filter, page.limit() + 1).await?;
    if let Some(name) = filter.name.filter(|_| rows.is_empty()) {
        refuse_unknown_name(&start.snapshot, &repository, name).await?;
    }
    page_of(&start, rows, page.limit(), |_, row| Ok(ReflogRecord::decode(row)?.entry))
}

/// Returns the first rows of a page that the filter accepts: `wanted` or more, unless the reflog ends.
async fn accepted_rows(
    start: &PageStart,
    repository: &RepositoryRecord,
    filter: ReflogFilter<'_>,
    wanted: usize,
) -> Result<Vec<(Bytes, Bytes)>> {
    let mut after = start.after.clone().map(Bytes::from);
    let mut accepted = Vec::new();
    let mut limit = wanted;
    loop {
        let rows = match filter.name {
            Some(name) => {
                let all = reflog::ref_range(&repository.id, name);
                let rest = after.as_ref().map_or_else(|| all.clone(), |key| all.after(key));
                start.snapshot.scan(&rest, ScanOptions::first(limit)).await?
            }
            None => scan_shards(&start.snapshot, repository, after.as_ref(), limit).await?,
        };
        after = rows.get(limit - 1).map(|(key, _)| key.clone());
        for (key, row) in rows {
            if (filter.accepts)(&ReflogRecord::decode(&row)?.entry) {
                accepted.push((key, row));
            }
        }
        if after.is_none() || accepted.len() >= wanted {
            return Ok(accepted);
        }
        limit = wanted.max(LATER_SCAN_ROWS);
    }
}

/// Returns the first `limit` entries of a repository that follow the one with the key `after`.
async fn scan_shards(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    after: Option<&Bytes>,
    limit: usize,
) -> Result<Vec<(Bytes, Bytes)>> {
    let rest = |shard: &ReflogShard| after.map_or_else(|| shard.range(), |key| shard.following(key));
    let ranges: Vec<KeyRange> = ReflogShard::all(&repository.id).iter().map(rest).collect();
    let scans: Vec<_> = ranges.iter().map(|range| reads.scan(range, ScanOptions::first(limit))).collect();
    let mut rows = try_join_all(scans).await?.concat();
    rows.sort_by(|(left, _), (right, _)| {
        reflog::order_in_repository(left).cmp(reflog::order_in_repository(right))
    });
    rows.truncate(limit);
    Ok(rows)
}

async fn refuse_unknown_name(reads: &dyn Reads, repository: &RepositoryRecord, name: &str) -> Result<()> {
    if load_newest_entry(reads, &repository.id, name).await?.is_some()
        || resolve_name(reads, repository, name).await?.is_some()
    {
        return Ok(());
    }
    let message =
        format!("repository '{}' has no branch or tag '{name}', and its reflog has none", repository.name);
    Err(Error::new(Code::RefNotFound, name, message))
}
