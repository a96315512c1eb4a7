//! The numbers of pull requests. They count from 1 in each repository.
//!
//! A number is two rows of its own, one for each direction, so an earlier release that rewrites the pull request cannot drop it.
//! Both stay as long as the repository, so the highest row is the counter. A new pull request gets its number in the transaction that
//! creates it. Those of earlier releases get theirs by age, when one of them is shown or the next one is created.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    Attempt, CheckKey, Context, Reads, RequestTransaction, Row, load_repository, load_row, reload_repository,
    repeat_if_unknown, repository, retry, scan_all, value,
};
use braid_kv::{Mode, Prefetch, ScanOptions};
use braid_types::{PullId, RepositoryId, RepositoryName, Result};
use bytes::Bytes;
use futures::future::try_join;
use prost::Message;

use super::no_pull;
use super::record::{self, PullRecord};

/// Number of pull requests that one transaction numbers, and of keys in one scan.
const BATCH: usize = 500;

/// The value of both rows.
#[derive(Clone, PartialEq, Message)]
struct Numbering {
    #[prost(uint32, tag = "1")]
    number: u32,
    #[prost(bytes = "vec", tag = "2")]
    id: Vec<u8>,
}

impl Row for Numbering {
    const WHAT: &str = "number of a pull request";
}

impl Numbering {
    fn pull_id(&self) -> Result<PullId> {
        let bytes = self.id[..].try_into().map_err(|_| value::corrupt(Self::WHAT, "its id is malformed"))?;
        Ok(PullId::from_bytes(bytes))
    }
}

fn key_by_id(repository: &RepositoryId, id: PullId) -> Bytes {
    CheckKey::PullById.key(repository, &[id.as_bytes()])
}

fn key_by_number(repository: &RepositoryId, number: u32) -> Bytes {
    CheckKey::PullByNumber.key(repository, &[&number.to_be_bytes()])
}

/// Numbers the pull requests of earlier releases, if one of them is among `pulls`, and fills in the numbers. If the store takes no
/// writes now, they stay without, so that they can still be read.
#[boxed]
pub async fn complete_pull_numbers(context: &Context, name: &RepositoryName, pulls: &mut [PullRecord]) {
    if pulls.iter().all(|pull| pull.number.is_some()) {
        return;
    }
    let complete = async {
        let repository = load_repository(&context.snapshot().await?, name).await?;
        number_by_age(context, &repository).await?;
        load_numbers(&context.snapshot().await?, &repository.id, pulls).await
    };
    if let Err(error) = complete.await {
        tracing::warn!(%error, repository = %name, "cannot number the pull requests; the next read tries again");
    }
}

/// Numbers the pull requests of earlier releases.
#[boxed]
pub(super) async fn number_by_age(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let oldest_first = unnumbered(&context.snapshot().await?, &repository.id).await?;
    for batch in oldest_first.chunks(BATCH) {
        retry(context, || try_number(context, repository, batch)).await?;
    }
    Ok(())
}

async fn try_number(context: &Context, repository: &RepositoryRecord, ids: &[PullId]) -> Result<Attempt<()>> {
    let mut txn = context.begin_write(Mode::Optimistic).await?;
    reload_repository(&txn, repository).await?;
    // The rows must not outlive the repository.
    txn.lock(repository::key(&repository.name));
    let keys: Vec<_> = ids.iter().map(|id| key_by_id(&repository.id, *id)).collect();
    let rows = txn.get_many(&keys).await?;
    let mut number = highest(&txn, &repository.id).await?;
    // Another process may have numbered some meanwhile.
    for (id, _) in ids.iter().zip(rows).filter(|(_, row)| row.is_none()) {
        number = number.saturating_add(1);
        insert(&mut txn, &repository.id, *id, number);
    }
    repeat_if_unknown(txn.finish(repository.name.as_str()).await)
}

/// Gives a new pull request the next number. Returns `None` if the newest one is of an earlier release: those must get theirs first.
pub(super) async fn assign_pull_number(
    txn: &mut RequestTransaction,
    repository: &RepositoryId,
    id: PullId,
) -> Result<Option<u32>> {
    let (is_ready, highest) =
        try_join(is_newest_numbered(&*txn, repository), highest(&*txn, repository)).await?;
    let number = is_ready.then_some(highest.saturating_add(1));
    if let Some(number) = number {
        insert(txn, repository, id, number);
    }
    Ok(number)
}

async fn is_newest_numbered(reads: &dyn Reads, repository: &RepositoryId) -> Result<bool> {
    let newest = reads.scan(&record::range(repository, ""), ScanOptions::first(1).keys_only()).await?;
    let Some((key, _)) = newest.first() else { return Ok(true) };
    Ok(load_number(reads, repository, record::parse_key(repository, key)?).await?.is_some())
}

/// Returns the first rows that loading a pull request reads, whether it is named by its id or by its number.
pub(super) fn rows_of(repository: &RepositoryId, named: PullId) -> Prefetch {
    match named.number() {
        Some(number) => Prefetch::keys([key_by_number(repository, number)]),
        None => Prefetch::keys([record::key(repository, named), key_by_id(repository, named)]),
    }
}

fn insert(txn: &mut RequestTransaction, repository: &RepositoryId, id: PullId, number: u32) {
    let row = Numbering { number, id: id.as_bytes().to_vec() }.to_row();
    txn.insert(key_by_number(repository, number), row.clone());
    txn.insert(key_by_id(repository, id), row);
}

/// Returns the id under which a pull request is stored, whether it is named by that id or by its number.
pub(super) async fn stored_id(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    named: PullId,
) -> Result<PullId> {
    let Some(number) = named.number() else { return Ok(named) };
    let found: Option<Numbering> = load_row(reads, &key_by_number(&repository.id, number)).await?;
    found.ok_or_else(|| no_pull(repository, named))?.pull_id()
}

pub(super) async fn load_number(
    reads: &dyn Reads,
    repository: &RepositoryId,
    id: PullId,
) -> Result<Option<u32>> {
    let found: Option<Numbering> = load_row(reads, &key_by_id(repository, id)).await?;
    Ok(found.map(|row| row.number))
}

/// Fills in the numbers of those that have one.
pub(super) async fn load_numbers(
    reads: &dyn Reads,
    repository: &RepositoryId,
    pulls: &mut [PullRecord],
) -> Result<()> {
    let keys: Vec<_> = pulls.iter().map(|pull| key_by_id(repository, pull.id)).collect();
    for (pull, row) in pulls.iter_mut().zip(reads.get_many(&keys).await?) {
        pull.number = row.map(|row| Numbering::from_row(&row)).transpose()?.map(|row| row.number);
    }
    Ok(())
}

/// Returns the highest number that was given, or 0.
async fn highest(reads: &dyn Reads, repository: &RepositoryId) -> Result<u32> {
    let last = reads.scan(&CheckKey::PullByNumber.range(repository, &[]), ScanOptions::last(1)).await?;
    last.first().map_or(Ok(0), |(_, row)| Ok(Numbering::from_row(row)?.number))
}

/// Returns the pull requests without a number, oldest first.
async fn unnumbered(reads: &dyn Reads, repository: &RepositoryId) -> Result<Vec<PullId>> {
    let rows = CheckKey::PullById.range(repository, &[]);
    let numbered = scan_all(reads, rows, |_, row| Numbering::from_row(row)?.pull_id()).await?;
    let numbered: HashSet<_> = numbered.into_iter().collect();
    let mut rest = record::range(repository, "");
    let mut ids = Vec::new();
    loop {
        let page = reads.scan(&rest, ScanOptions::first(BATCH).keys_only()).await?;
        let Some((last, _)) = page.last() else { break };
        rest = rest.after(last);
        for (key, _) in &page {
            ids.push(record::parse_key(repository, key)?);
        }
    }
    Ok(ids.into_iter().rev().filter(|id| !numbered.contains(id)).collect())
}
