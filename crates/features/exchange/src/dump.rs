//! Dumps of refs. The commits, branches and tags of one snapshot are written as files beside the trees,
//! followed by flat copies of paged trees, the [supplement](crate::supplement) and the manifest.
//!
//! A dump changes no ref, and an interrupted one leaves only unreferenced files. Staged changes are not dumped.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    BranchRecord, Context, is_clean, is_paged, load_packs, load_repository, note_restored_hook_files, record,
    record_dump, refs_dump, save_manifest,
};
use braid_catalog::{
    FileUsage, Folder, RefsManifest, RepositoryRecord, RequestContext, get_repository, guard_namespace,
    write_flat_copy,
};
use braid_feature_erasure::{adopt_erasures, get_erasure_runner, honour_erasures};
use braid_kv::{KeyRange, ScanOptions, Snapshot};
use braid_service::extend::{
    convert, format_canonical, manifest_uri, parse_storage_uri, respell_location, stream_items,
};
use braid_service::{Batches, Caller, Reply, Service, call};
use braid_tree::{LabelledReader, LabelledWriter, Labels, RangeStore, Record, TreeFormat};
use braid_types::{BranchName, Code, CommitId, Error, MetarangeId, RefsProgress, RepositoryName, Result};
use braid_wire as wire;
use bytes::Bytes;
use futures::Stream;

use crate::restore::{CreateOver, RestoreEvent, RestoreRequest, Restored, start_restore};
use crate::supplement::Supplement;

/// Number of records read between two progress reports.
const RECORDS_PER_REPORT: usize = 500;

/// Maximum number of branches with uncommitted changes that are reported by name.
const NAMED_BRANCHES: usize = 10;

/// The result of a dump.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dumped {
    /// The names of its trees.
    pub manifest: RefsManifest,
    /// The numbers of dumped records.
    pub counts: RefsProgress,
    /// Number of branches with uncommitted changes, which the dump omits.
    pub uncommitted: u64,
    /// Some of those branches.
    pub uncommitted_branches: Vec<BranchName>,
}

/// An event of a running dump.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DumpEvent {
    /// A progress report.
    Progress(RefsProgress),
    /// The result. Always the last event.
    Done(Dumped),
}

/// A dump in progress. It holds only the range being written in memory.
pub struct Dump {
    context: Context,
    repository: RepositoryRecord,
    snapshot: Arc<dyn Snapshot>,
    ranges: Arc<dyn RangeStore>,
    format: TreeFormat,
    /// `None` when all three trees are written.
    part: Option<DumpTreeWriter>,
    /// The trees that are finished, in the order of the parts.
    finished: Vec<MetarangeId>,
    counts: RefsProgress,
    uncommitted: u64,
    uncommitted_branches: Vec<BranchName>,
    supplement: Supplement,
    /// Whether all commits get flat copies of their trees, and not only those of branches and tags.
    all_commits: bool,
    /// The paged trees that still need a flat copy.
    paged: BTreeSet<MetarangeId>,
    is_done: bool,
}

/// One of the three trees while it is written.
struct DumpTreeWriter {
    kind: Kind,
    /// The key of the last record that was read.
    after: Option<Bytes>,
    writer: LabelledWriter,
}

#[derive(Clone, Copy)]
enum Kind {
    Commits,
    Branches,
    Tags,
}

impl Kind {
    fn labels(self) -> Labels {
        match self {
            Self::Commits => refs_dump::COMMITS,
            Self::Branches => refs_dump::BRANCHES,
            Self::Tags => refs_dump::TAGS,
        }
    }

    fn next(self) -> Option<Self> {
        match self {
            Self::Commits => Some(Self::Branches),
            Self::Branches => Some(Self::Tags),
            Self::Tags => None,
        }
    }
}

/// Starts a dump of a repository's current refs.
#[boxed]
pub async fn start_dump(context: &Context, repository: &RepositoryName) -> Result<Dump> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let mut dump = Dump {
        context: context.clone(),
        ranges: context.ranges(&repository).await?,
        format: context.tree_format(&repository)?,
        supplement: Supplement::of(&snapshot, &repository).await?,
        repository,
        snapshot,
        part: None,
        all_commits: false,
        paged: BTreeSet::new(),
        is_done: false,
        finished: Vec::new(),
        counts: RefsProgress::default(),
        uncommitted: 0,
        uncommitted_branches: Vec::new(),
    };
    dump.part = Some(dump.begin(Kind::Commits));
    Ok(dump)
}

impl Dump {
    /// Sets whether lakeFS must be able to read the paged trees of all commits, and not only those of branches and tags.
    #[must_use]
    pub fn of_all_commits(self, all_commits: bool) -> Self {
        Self { all_commits, ..self }
    }

    /// Returns the storage namespace that the dump is written to.
    pub fn storage_namespace(&self) -> &Arc<str> {
        &self.repository.storage_namespace
    }

    /// Advances the dump and returns the next event; `None` after the last one.
    ///
    /// # Errors
    /// [`braid_types::Code::SnapshotExpired`] if the dump outlives its snapshot,
    /// [`braid_types::Code::Corrupt`] for a damaged record, and store errors. Do not call again after an
    /// error.
    pub async fn next(&mut self) -> Result<Option<DumpEvent>> {
        if self.is_done {
            return Ok(None);
        }
        if let Some(part) = self.part.take() {
            self.part = self.step(part).await?;
        } else if let Some(tree) = self.paged.pop_first() {
            write_flat_copy(&self.context, &self.repository, tree).await?;
        }
        self.is_done = self.part.is_none() && self.paged.is_empty();
        if !self.is_done {
            return Ok(Some(DumpEvent::Progress(self.counts)));
        }
        let manifest = self.manifest();
        if self.counts.commits <= 1 {
            self.keep_fuller_dump().await?;
        }
        let (context, repository) = (&self.context, &self.repository);
        let permit =
            guard_namespace(context, &repository.storage_namespace).permit(FileUsage::Unreferenced).await?;
        record_dump(context, repository).await?;
        self.supplement.write(&*context.files(repository, Folder::Dumps)?, &manifest).await?;
        if repository.gc_epoch > 0 {
            let packs = load_packs(&context.snapshot().await?, repository).await?;
            save_manifest(context, repository, &packs.manifest).await?;
        }
        permit.replace_dump(&manifest).await?;
        Ok(Some(DumpEvent::Done(Dumped {
            manifest,
            counts: self.counts,
            uncommitted: self.uncommitted,
            uncommitted_branches: std::mem::take(&mut self.uncommitted_branches),
        })))
    }

    /// Refuses to replace a dump that has history with that of an empty repository, such as one recreated
    /// after data loss and not yet restored.
    async fn keep_fuller_dump(&self) -> Result<()> {
        let RepositoryRecord { name, storage_namespace, .. } = &self.repository;
        let Some(found) = self.context.parts.storage.refs_manifest(storage_namespace).await? else {
            return Ok(());
        };
        let (ranges, pool) = (Arc::clone(&self.ranges), self.context.pool().clone());
        let entity = refs_dump::COMMITS.entity;
        match LabelledReader::open(ranges, pool, found.commits, entity).await {
            Ok(commits) if commits.count() > 1 => {
                let message = format!(
                    "repository '{name}' is empty, and its storage namespace has a dump of {} commits, which is kept: `braid restore {name}` restores it",
                    commits.count()
                );
                Err(Error::new(Code::DestinationExists, name.as_str(), message))
            }
            // An unreadable dump may be replaced.
            _ => Ok(()),
        }
    }

    fn begin(&self, kind: Kind) -> DumpTreeWriter {
        let writer = LabelledWriter::new(Arc::clone(&self.ranges), self.format, kind.labels());
        DumpTreeWriter { kind, after: None, writer }
    }

    fn manifest(&self) -> RefsManifest {
        match self.finished[..] {
            [commits, branches, tags] => RefsManifest { commits, branches, tags },
            _ => unreachable!("a dump ends after its third part"),
        }
    }

    /// Writes a batch of a part's records, and returns the part to continue with.
    async fn step(&mut self, mut part: DumpTreeWriter) -> Result<Option<DumpTreeWriter>> {
        let rows = self.snapshot.scan(&self.rows(&part), ScanOptions::first(RECORDS_PER_REPORT)).await?;
        for (key, value) in &rows {
            let record = self.record(part.kind, key, value).await?;
            part.writer.add(&record).await?;
        }
        if rows.len() == RECORDS_PER_REPORT {
            part.after = rows.into_iter().last().map(|(key, _)| key);
            return Ok(Some(part));
        }
        self.finished.push(part.writer.finish().await?);
        Ok(part.kind.next().map(|kind| self.begin(kind)))
    }

    fn rows(&self, part: &DumpTreeWriter) -> KeyRange {
        let repository = &self.repository.id;
        let all = match part.kind {
            Kind::Commits => record::commit::range(repository),
            Kind::Branches => record::branch::range(repository, ""),
            Kind::Tags => record::tag::range(repository, ""),
        };
        match &part.after {
            Some(after) => all.after(after),
            None => all,
        }
    }

    async fn record(&mut self, kind: Kind, key: &[u8], value: &[u8]) -> Result<Record> {
        let repository = &self.repository.id;
        match kind {
            Kind::Commits => {
                let id = record::commit::parse_key(repository, key)?;
                self.counts.commits += 1;
                self.supplement
                    .made_at
                    .extend(record::commit::made_at(value)?.map(|time| (id.to_hex(), time)));
                let commit = record::commit::decode(&id, value)?;
                if self.all_commits && !self.supplement.collected.contains_key(&id.to_hex()) {
                    self.paged.extend(commit.metarange.filter(is_paged));
                }
                refs_dump::encode_commit_record(&id, &commit)
            }
            Kind::Branches => {
                let name = record::branch::parse_key(repository, key)?;
                let branch = BranchRecord::decode(value)?;
                let record = refs_dump::encode_branch_record(&name, &branch.head);
                self.counts.branches += 1;
                self.supplement.hidden_branches.extend(branch.hidden.then(|| name.to_string()));
                self.note_target(&branch.head).await?;
                self.look_for_changes(name, &branch).await?;
                Ok(record)
            }
            Kind::Tags => {
                let name = record::tag::parse_key(repository, key)?;
                self.counts.tags += 1;
                let commit = record::tag::decode(value)?;
                self.note_target(&commit).await?;
                Ok(refs_dump::encode_tag_record(&name, &commit))
            }
        }
    }

    /// Notes that the tree of a ref needs a flat copy, if it is paged.
    async fn note_target(&mut self, commit: &CommitId) -> Result<()> {
        if self.repository.has_pages {
            let commit = self.context.load_commit(&self.snapshot, &self.repository, commit).await?;
            self.paged.extend(commit.metarange.filter(is_paged));
        }
        Ok(())
    }

    async fn look_for_changes(&mut self, name: BranchName, branch: &BranchRecord) -> Result<()> {
        let head = self.snapshot.get(&record::commit::key(&self.repository.id, &branch.head)).await?;
        let head = head.map(|row| record::commit::decode(&branch.head, &row)).transpose()?;
        // New addresses in the base are uncommitted too.
        if head.is_some_and(|head| head.metarange == branch.base) && is_clean(&self.snapshot, branch).await? {
            return Ok(());
        }
        self.uncommitted += 1;
        if self.uncommitted_branches.len() < NAMED_BRANCHES {
            self.uncommitted_branches.push(name);
        }
        Ok(())
    }
}

// The handlers of the requests that dump and restore a repository's refs.

/// Validates and converts a restore request.
///
/// # Errors
/// [`Code::InvalidArgument`].
fn restore_request(asked: wire::RestoreRefs) -> Result<RestoreRequest> {
    let create = match asked.storage_namespace {
        Some(namespace) => Some(CreateOver {
            storage_namespace: format_canonical(&parse_storage_uri(&namespace)?),
            default_branch: asked.default_branch,
            take_over: asked.take_over,
        }),
        None if asked.default_branch.is_some() || asked.take_over => {
            let message = "default_branch and take_over apply only to a new repository: \
                           storage_namespace must be given";
            return Err(Error::new(Code::InvalidArgument, "storage_namespace", message));
        }
        None => None,
    };
    let manifest = asked.manifest.map(|manifest| RefsManifest {
        commits: manifest.commits_meta_range_id,
        branches: manifest.branches_meta_range_id,
        tags: manifest.tags_meta_range_id,
    });
    Ok(RestoreRequest { repository: asked.repository, manifest, create })
}

/// Converts an event of a dump into this namespace.
fn dump_event(event: DumpEvent, namespace: &str) -> wire::DumpEvent {
    match event {
        DumpEvent::Progress(counts) => wire::DumpEvent::Progress(counts),
        DumpEvent::Done(dumped) => wire::DumpEvent::Done(wire::DumpedRefs {
            manifest: wire::RefsManifest {
                commits_meta_range_id: dumped.manifest.commits,
                branches_meta_range_id: dumped.manifest.branches,
                tags_meta_range_id: dumped.manifest.tags,
            },
            manifest_uri: manifest_uri(namespace),
            commits: dumped.counts.commits,
            branches: dumped.counts.branches,
            tags: dumped.counts.tags,
            uncommitted: dumped.uncommitted,
            uncommitted_branches: dumped.uncommitted_branches,
        }),
    }
}

/// Converts an event of a restore.
fn restore_event(event: RestoreEvent) -> wire::RestoreEvent {
    match event {
        RestoreEvent::Progress(counts) => wire::RestoreEvent::Progress(counts),
        RestoreEvent::Done(restored) => wire::RestoreEvent::Done(wire::RestoredRefs {
            repository: convert::repository(restored.repository),
            commits: restored.counts.commits,
            branches: restored.counts.branches,
            tags: restored.counts.tags,
        }),
    }
}

/// Returns a warning for what a restore could not know.
fn left_behind(restored: &Restored) -> impl Iterator<Item = String> {
    let lacking = "this dump has only commits, branches and tags: uncommitted changes, hidden flags, protection and GC rules, metadata, \
                   pull requests and users stay behind; `braid migrate` moves all of these from lakeFS";
    let guessed = format!(
        "the dump names no default branch, so '{}' was guessed: choose one with --default-branch, or change it with `braid repo set-default-branch`",
        restored.repository.default_branch
    );
    let unusable = restored.counts.commits_total - restored.counts.commits;
    let left_out = format!(
        "{unusable} of the dump's commits cannot be restored, and no branch or tag reaches them: the server's log names them"
    );
    [
        restored.lacks_settings.then(|| lacking.to_owned()),
        restored.has_guessed_default.then_some(guessed),
        (unusable > 0).then_some(left_out),
    ]
    .into_iter()
    .flatten()
}

/// Returns a storage namespace in the form that is stored, and whether another installation of Braid holds it. Writes nothing.
///
/// # Errors
/// If this installation cannot read there.
#[braid_boxed::boxed]
pub async fn inspect_namespace(service: &Service, namespace: &str) -> Result<(String, bool)> {
    let namespace = format_canonical(&parse_storage_uri(namespace)?);
    let holder = service.namespaces.holder(&namespace).await?;
    Ok((namespace, holder.is_some_and(|holder| holder != service.keys.installation())))
}

/// Writes a repository's refs and commits to its storage.
pub(crate) async fn dump_refs(
    service: &Service,
    caller: &Caller,
    request: wire::DumpRefs,
) -> Result<impl Stream<Item = Result<wire::DumpEvent>> + Send + use<>> {
    let dump = start_dump(&service.catalog, &request.repository).await?.of_all_commits(request.all_commits);
    if get_repository(&service.catalog, &request.repository).await?.options.inline_limit.is_some() {
        caller.warnings.add(
                    "this repository may have inline objects: lakeFS fails to read those, and to list their directories",
                );
    }
    Ok(stream_items(dump, async |mut dump| {
        let event = dump.next().await?;
        Ok(event.map(|event| (dump_event(event, dump.storage_namespace()), dump)))
    }))
}

/// Restores a repository from a dump.
pub(crate) fn restore_refs<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::RestoreRefs,
) -> Reply<'a, Batches<wire::RestoreEvent>> {
    request.storage_namespace.iter_mut().for_each(|namespace| respell_location(service, namespace));
    let call = call!(RESTORE_REFS, request.repository);
    let open = move |request: wire::RestoreRefs, by: RequestContext| async move {
        let restore = start_restore(&service.catalog, restore_request(request)?, &by).await?;
        honour_erasures(service, restore.storage_namespace()).await?;
        let state = (restore, get_erasure_runner(service).service()?, caller.detach());
        Ok(stream_items(state, async |(mut restore, service, caller)| {
            let event = restore.next().await?;
            if let Some(RestoreEvent::Done(done)) = &event {
                left_behind(done).for_each(|warning| caller.warnings.add(&warning));
                adopt_erasures(&service, &done.repository.storage_namespace).await?;
                note_restored_hook_files(&service.catalog, &caller, &done.repository).await;
            }
            Ok(event.map(|event| (restore_event(event), (restore, service, caller))))
        }))
    };
    service.write_with_progress(caller, call, request, open)
}
