//! Restoring one repository of a backup into an installation that is in use.
//!
//! The repository gets a new id and new staging tokens, because the clean-up may still be removing the old ones. Its change feed
//! starts anew, so what holds positions in the old feed is left behind: consumers, webhooks, and hooks that were due.

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    Attempt, CheckedRepository, Context, ErasedKey, Layer, PacksRecord, ReflogSpan, Row, check,
    load_all_branches, load_packs, load_repository, load_row, packs, record, refuse_overlap, refuse_taken,
    repeat_if_unknown, restored_ranges, retry, scan_all, staged, start_row, with_owner,
};
use braid_kv::{KeyRange, Mode, ScanOptions, Stripe};
use braid_types::{Incarnation, LayerId, RepositoryId, RepositoryName, Result, StagingToken};
use bytes::Bytes;

use super::hidden::UnpublishedRepository;

/// Limits of one transaction.
const BATCH_ROWS: usize = 1000;
const BATCH_BYTES: usize = 4 << 20;

/// A repository on its way from a backup's rows into the installation.
struct Transfer<'a> {
    source: &'a Context,
    original: &'a RepositoryRecord,
    hidden: UnpublishedRepository,
}

/// Refuses a name or a storage namespace that a repository of this installation has.
#[boxed]
pub async fn check_vacancy(context: &Context, name: &RepositoryName, namespace: &str) -> Result<()> {
    let snapshot = context.snapshot().await?;
    refuse_taken(&snapshot, name, namespace).await?;
    refuse_overlap(context, &snapshot, namespace).await.map(drop)
}

/// Copies the repository `original` from `source`, which has adopted a backup and is not in use. It
/// appears under `name` at once, or not at all.
#[boxed]
pub async fn restore_from_backup(
    context: &Context,
    source: &Context,
    original: &RepositoryRecord,
    name: RepositoryName,
) -> Result<()> {
    check_vacancy(context, &name, &original.storage_namespace).await?;
    context.parts.storage.claim(&original.storage_namespace).await?;
    let id = RepositoryId::random(context.random());
    let repository = RepositoryRecord { id, name, is_deleting_files: false, ..original.clone() };
    let transfer =
        Transfer { source, original, hidden: UnpublishedRepository { context: context.clone(), repository } };
    let restored = transfer.run().await;
    if restored.is_err() {
        // If this fails too, the clean-up finds the rows later.
        let _ = transfer.hidden.give_up().await;
    }
    restored
}

#[boxed]
impl Transfer<'_> {
    async fn run(&self) -> Result<()> {
        self.hidden.begin().await?;
        for range in restored_ranges(&self.original.id) {
            self.copy_rows(range, self.hidden.repository.id.as_bytes()).await?;
        }
        self.copy_known_copies().await?;
        self.copy_without_feed_offsets().await?;
        self.copy_branches().await?;
        self.start_reflog().await?;
        retry(&self.hidden.context, || self.try_publish()).await
    }

    /// Copies rows to another repository id or staging token.
    async fn copy_rows(&self, range: KeyRange, owner: &[u8; 16]) -> Result<()> {
        self.copy_rows_as(range, &|key| with_owner(key, owner)).await
    }

    /// Copies the record of the copies that Braid has made of data. An installation that was restored from an older backup lacks
    /// the newest rows, and an erasure would miss those copies. The rows name no repository, so all of them are taken.
    async fn copy_known_copies(&self) -> Result<()> {
        for kind in [ErasedKey::Copy, ErasedKey::Original] {
            self.copy_rows_as(kind.range(&[]), &Bytes::clone).await?;
        }
        Ok(())
    }

    /// Copies rows, each to the key that `rekey` makes of its own.
    async fn copy_rows_as(&self, range: KeyRange, rekey: &(dyn Fn(&Bytes) -> Bytes + Sync)) -> Result<()> {
        let mut rest = range;
        loop {
            let page = self.source.snapshot().await?.scan(&rest, ScanOptions::first(BATCH_ROWS)).await?;
            let (mut rows, mut bytes) = (Vec::new(), 0);
            for (key, value) in page {
                (rest, bytes) = (rest.after(&key), bytes + value.len());
                rows.push((rekey(&key), value));
                if bytes >= BATCH_BYTES {
                    break;
                }
            }
            if rows.is_empty() {
                return Ok(());
            }
            self.hidden.put(&rows).await?;
        }
    }

    /// Copies the records of packs and of checks, which also tell how far they have followed the feed.
    async fn copy_without_feed_offsets(&self) -> Result<()> {
        let (snapshot, RepositoryRecord { id, name, .. }) =
            (self.source.snapshot().await?, &self.hidden.repository);
        let manifest = load_packs(&snapshot, self.original).await?.manifest;
        let mut rows =
            vec![(packs::key(id), packs::encode(&PacksRecord { manifest, ..PacksRecord::default() }))];
        if let Some(CheckedRepository { runs_hooks, .. }) =
            load_row(&snapshot, &check::checked_key(&self.original.id)).await?
        {
            let checked =
                CheckedRepository { name: name.to_string(), runs_hooks, ..CheckedRepository::default() };
            rows.push((check::checked_key(id), checked.to_row()));
        }
        self.hidden.put(&rows).await
    }

    /// Makes the reflog begin when it did in the backup's installation.
    async fn start_reflog(&self) -> Result<()> {
        let start = match ReflogSpan::load(&self.source.snapshot().await?, self.original).await? {
            ReflogSpan::Since(start) => start,
            ReflogSpan::Whole => return Ok(()),
        };
        self.hidden.put(&[start_row(&self.hidden.repository.id, start)]).await
    }

    async fn copy_branches(&self) -> Result<()> {
        let random = self.hidden.context.random();
        let branches = load_all_branches(&self.source.snapshot().await?, &self.original.id).await?;
        for (name, mut branch) in branches {
            let old_tokens = branch.tokens();
            (branch.incarnation, branch.open.token) =
                (Incarnation::random(random), StagingToken::random(random));
            for sealed in &mut branch.sealed {
                sealed.id = LayerId::random(random);
                if let Layer::Staged(token) = &mut sealed.layer {
                    *token = StagingToken::random(random);
                }
            }
            // The branch comes first, since the clean-up finds the tokens of an interrupted restore through it.
            self.hidden
                .put(&[(record::branch::key(&self.hidden.repository.id, &name), branch.encode())])
                .await?;
            for (old, new) in old_tokens.into_iter().zip(branch.tokens()) {
                self.copy_fence(old, new).await?;
                self.copy_rows(staged::content_range(&old), new.as_bytes()).await?;
            }
        }
        Ok(())
    }

    /// Copies a token's stripes. The new feed watches none of their lanes.
    async fn copy_fence(&self, old: StagingToken, new: StagingToken) -> Result<()> {
        let unwatched = |key: &Bytes, row: &Bytes| {
            let stripe = Stripe { is_watched: false, ..Stripe::read(key, Some(row.clone()))? };
            Ok((with_owner(key, new.as_bytes()), stripe.encode()))
        };
        let stripes = scan_all(&self.source.snapshot().await?, staged::fence_range(&old), unwatched).await?;
        if stripes.is_empty() { Ok(()) } else { self.hidden.put(&stripes).await }
    }

    async fn try_publish(&self) -> Result<Attempt<()>> {
        let UnpublishedRepository { context, repository } = &self.hidden;
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        if load_repository(&txn, &repository.name).await.is_ok_and(|found| found.id == repository.id) {
            return Ok(Attempt::Done(()));
        }
        self.hidden.insert(&mut txn).await?;
        repeat_if_unknown(txn.finish(repository.name.as_str()).await)
    }
}
