//! Packing the commits of a repository.
//!
//! Files are written first, then the manifest is swapped, then unused files are retired, so a crash at any
//! step leaves valid packs. Of two builders, the first to swap wins, and the other continues from its result.
//! The lease only avoids duplicate work.

pub(crate) mod completion;
mod rows;
pub(crate) mod witnesses;

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::mem::take;
use std::pin::pin;

use braid_boxed::boxed;
use braid_files::is_damage;
use braid_kv::ScanOptions;
use braid_packs::{Builder, Link, Manifest, Packs, Position, Rank};
use braid_types::{CommitId, PackProgress, RepositoryId, RepositoryName, Result, Time};
use futures::{Stream, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;

use self::rows::{CommitRow, CommitRows};
use self::witnesses::Witnesses;
use super::changes::unpacked_commits;
use crate::context::Context;
use crate::guards::deletion::retired::{delete_retired_files, record_first_use, retire_files};
use crate::guards::ownership::find_foreign_owner;
use crate::guards::packed::{drop_all_packs, give_up_packs, load_packs, publish_packs};
use crate::jobs::lease::Lease;
use crate::jobs::shared_tasks::{RepositoryJob, share_jobs};
use crate::jobs::tasks::BackgroundTask;
use crate::jobs::visits::{Visit, end_visit, find_visits, mark_changed};
use crate::model::pack_rows::allows_prefix_rows;
use crate::model::progress::run_with_ticks;
use crate::ports::storage::Folder;
use crate::record::packs::PacksRecord;
use crate::record::{self, RepositoryRecord};
use crate::transaction::attempt::{Attempt, repeat_if_unknown, retry};
use crate::transaction::load::{load_feed_head, load_metadata, load_writable};

/// Number of commits whose trees are read concurrently.
const READ_AHEAD: usize = 8;

/// Packs all commits that are not packed yet, or with `rebuild` all of them. Reports progress; the last report is the result.
/// Dropping the stream stops the work, and keeps the batches that are finished.
pub fn pack_commits(
    context: &Context,
    name: RepositoryName,
    rebuild: bool,
) -> impl Stream<Item = Result<PackProgress>> + Send + use<> {
    pack_before_expiry(context, name, rebuild, HashSet::new())
}

/// Like [`pack_commits`]. Afterwards the packs need no tree of these commits, nor of any in quarantine.
pub fn pack_before_expiry(
    context: &Context,
    name: RepositoryName,
    rebuild: bool,
    expiring: HashSet<CommitId>,
) -> impl Stream<Item = Result<PackProgress>> + Send + use<> {
    let context = context.clone();
    async_stream::try_stream! {
        let repository = load_writable(&context, &context.snapshot().await?, &name).await?;
        let packer = Packer { context, repository, expiring, progress: Mutex::default() };
        for await tick in run_with_ticks(packer.run(rebuild)) {
            tick?;
            let progress = *packer.progress.lock();
            yield progress;
        }
    }
}

/// Packs each repository that has changed enough. Returns `false` if another run has some of them.
///
/// # Errors
/// One failure. The other repositories are still packed.
#[boxed]
pub async fn pack_due(context: &Context) -> Result<bool> {
    mark_changed(context).await?;
    let jobs: Vec<_> = find_visits(context, BackgroundTask::Packs).await?.into_iter().map(PackJob).collect();
    share_jobs(context, BackgroundTask::Packs, &jobs).await
}

/// Rewrites the packs without the entries that only these collected commits have. Returns `false` if another
/// builder came first.
pub async fn shrink_packs(
    context: &Context,
    repository: &RepositoryRecord,
    collected: &HashSet<CommitId>,
) -> Result<bool> {
    let (found, store) = (
        load_packs(&context.snapshot().await?, repository).await?,
        context.files(repository, Folder::Packs)?,
    );
    let packs = context.packs.open(store, found.manifest.clone()).await?;
    let mut builder = Builder::new(&packs, context.settings.pack_sizes, context.random());
    builder.forget_collected(|id| collected.contains(id)).await?;
    let record = PacksRecord { manifest: builder.finish().await?, ..found };
    let now = context.now();
    let is_done = publish_packs(context, repository, &record).await?.is_done();
    retire_packs(context, repository, &record.manifest, now).await.map(|()| is_done)
}

/// Retires the files that the newest manifest does not use. `built` was published, if at all, after the time `since`.
async fn retire_packs(
    context: &Context,
    repository: &RepositoryRecord,
    built: &Manifest,
    since: Time,
) -> Result<()> {
    if find_foreign_owner(context, &repository.storage_namespace).await?.is_some() {
        return Ok(());
    }
    let listed = context.files(repository, Folder::Packs)?.list().await?;
    record_first_use(context, repository, Folder::Packs, &built.added(&listed), since).await?;
    let unused = load_packs(&context.snapshot().await?, repository).await?.manifest.unused(listed);
    retire_files(context, repository, Folder::Packs, unused).await
}

/// Returns whether refs have changed often `enough` since all commits were packed.
async fn is_due(context: &Context, repository: &RepositoryRecord, enough: usize) -> Result<bool> {
    let snapshot = context.snapshot().await?;
    let id = &repository.id;
    let packs = load_packs(&snapshot, repository).await?;
    let (in_feed, others) = match packs.complete_at {
        Some(stamp) => {
            let head = load_feed_head(&snapshot, id).await?;
            (
                head.ref_changes.saturating_sub(packs.ref_changes),
                record::ref_change::since(id, stamp.max(head.floor).into()),
            )
        }
        None => (0, record::commit::range(id)),
    };
    Ok(in_feed as usize + snapshot.scan(&others, ScanOptions::first(enough).keys_only()).await?.len()
        >= enough)
}

struct PackJob(Visit);

#[boxed]
impl RepositoryJob for PackJob {
    fn repository(&self) -> RepositoryId {
        self.0.repository.id
    }

    async fn prepare(&self, context: &Context) -> Result<bool> {
        if is_due(context, &self.0.repository, context.settings.pack_after).await? {
            return Ok(true);
        }
        end_visit(context, BackgroundTask::Packs, &self.0, None).await?;
        delete_retired_files(context, &self.0.repository).await.map(|()| false)
    }

    async fn run(&self, context: &Context, lease: &Lease) -> Result<()> {
        let pack = async {
            let mut packing = pin!(pack_commits(context, self.0.repository.name.clone(), false));
            while packing.try_next().await?.is_some() {
                lease.keep(context).await?;
            }
            end_visit(context, BackgroundTask::Packs, &self.0, None).await
        };
        pack.await.and(delete_retired_files(context, &self.0.repository).await)
    }
}

struct Packer {
    context: Context,
    repository: RepositoryRecord,
    expiring: HashSet<CommitId>,
    progress: Mutex<PackProgress>,
}

impl Packer {
    async fn run(&self, rebuild: bool) -> Result<()> {
        if rebuild {
            self.context.role_lease.check().await?;
            drop_all_packs(&self.context, &self.repository).await?;
        }
        retry(&self.context, || async { repeat_if_unknown(self.attempt().await) }).await
    }

    async fn attempt(&self) -> Result<Attempt<()>> {
        let mut manifest = load_packs(&self.context.snapshot().await?, &self.repository).await?.manifest;
        match Box::pin(self.extend(&mut manifest)).await {
            Err(error) if is_damage(&error) => {
                // The file may be gone because another builder merged it.
                if load_packs(&self.context.snapshot().await?, &self.repository).await?.manifest == manifest {
                    give_up_packs(&self.context, &self.repository, &manifest, &error).await?;
                }
                Ok(Attempt::LostRace(error))
            }
            ended => ended,
        }
    }

    /// Packs batch after batch; `manifest` is always the last one that was published.
    async fn extend(&self, manifest: &mut Manifest) -> Result<Attempt<()>> {
        let Self { context, repository, .. } = self;
        let (snapshot, store) = (context.snapshot().await?, context.files(repository, Folder::Packs)?);
        let mut packs = context.packs.open(store.clone(), manifest.clone()).await?;
        packs.check().await?;
        // Releases up to 0.4 pack commits without their links, and 0.5 without those of rollbacks.
        let mut lacking = HashMap::new();
        let unpacked = unpacked_commits(&snapshot, repository, Some(packs.graph()), |position, id, row| {
            if packs.graph().link(position).is_none() {
                lacking.extend(Link::of(&record::commit::decode(id, row)?).map(|link| (position, link)));
            }
            Ok(())
        })
        .await?;
        let stamp = u64::from(snapshot.timestamp());
        let ref_changes = load_feed_head(&snapshot, &repository.id).await?.ref_changes;
        // A wrong value, which an earlier release has let through, must not stop GC.
        let wants_prefixes = allows_prefix_rows(&load_metadata(&snapshot, repository).await?).unwrap_or(true);
        drop(snapshot);
        let mut rest = &unpacked[..];
        self.report(packs.manifest(), rest);
        loop {
            let batch;
            (batch, rest) = rest.split_at(rest.len().min(context.settings.pack_batch));
            let record = PacksRecord {
                manifest: self.build(&packs, batch, take(&mut lacking), wants_prefixes).await?,
                complete_at: rest.is_empty().then_some(stamp),
                ref_changes,
            };
            if let lost @ Attempt::LostRace(_) = self.publish(&record, manifest, rest).await? {
                return Ok(lost);
            }
            if rest.is_empty() {
                return match self.replace_witnesses(manifest, wants_prefixes).await? {
                    Some(next) => {
                        self.publish(&PacksRecord { manifest: next, ..record }, manifest, rest).await
                    }
                    None => Ok(Attempt::Done(())),
                };
            }
            packs = context.packs.open(store.clone(), manifest.clone()).await?;
        }
    }

    #[boxed]
    async fn publish(
        &self,
        record: &PacksRecord,
        published: &mut Manifest,
        rest: &[Rank],
    ) -> Result<Attempt<()>> {
        let Self { context, repository, .. } = self;
        let now = context.now();
        let attempt = publish_packs(context, repository, record).await?;
        if attempt.is_done() {
            published.clone_from(&record.manifest);
            self.report(published, rest);
            retire_packs(context, repository, published, now).await?;
        }
        Ok(attempt)
    }

    /// Returns the next manifest, if any prefix row must change.
    async fn replace_witnesses(&self, manifest: &Manifest, wants_prefixes: bool) -> Result<Option<Manifest>> {
        let Self { context, repository, expiring, .. } = self;
        // GC begins the first epoch before it packs for an expiry.
        if !manifest.has_prefixes() || wants_prefixes && repository.gc_epoch == 0 {
            return Ok(None);
        }
        let packs = context.packs.open(context.files(repository, Folder::Packs)?, manifest.clone()).await?;
        let witnesses = Witnesses { context, repository, packs: &packs, expiring };
        if wants_prefixes { witnesses.replace_leaving().await } else { witnesses.expand_all().await }
    }

    async fn build(
        &self,
        packs: &Packs,
        batch: &[Rank],
        links: HashMap<Position, Link>,
        wants_prefixes: bool,
    ) -> Result<Manifest> {
        let mut builder = Builder::new(packs, self.context.settings.pack_sizes, self.context.random());
        builder.add_links(&links).await?;
        builder.record_relocations_from(packs.graph().positions().end);
        let ids: Vec<CommitId> = batch.iter().map(|(_, _, Reverse(id))| *id).collect();
        let mut commits = stream::iter(ids).map(|id| self.begin(id, wants_prefixes)).buffered(READ_AHEAD);
        while let Some((mut next, mut rows)) = commits.try_next().await? {
            let position = builder.add_commit(rows.directories.id, &rows.directories.commit)?;
            while let Some(row) = next {
                match row {
                    CommitRow::Path(change) => {
                        self.progress.lock().changes += 1;
                        builder.add_change(position, change).await?;
                    }
                    CommitRow::Relocation(change) => builder.add_relocation(position, change).await?,
                    CommitRow::Prefix(change) => {
                        self.progress.lock().changes += change.paths;
                        builder.add_prefix(change);
                    }
                }
                next = rows.next().await?;
            }
            self.progress.lock().commits += 1;
        }
        builder.finish().await
    }

    /// Reads the first row of a commit, which accounts for most of a small commit's latency.
    async fn begin(&self, id: CommitId, wants_prefixes: bool) -> Result<(Option<CommitRow>, CommitRows<'_>)> {
        let mut rows = CommitRows::open(&self.context, &self.repository, id, wants_prefixes).await?;
        Ok((rows.next().await?, rows))
    }

    fn report(&self, manifest: &Manifest, rest: &[Rank]) {
        let (commits, changes, bytes) = (manifest.commits(), manifest.changes(), manifest.bytes());
        *self.progress.lock() =
            PackProgress { commits, commits_total: commits + rest.len() as u64, changes, bytes };
    }
}
