//! Restores of refs from a dump, into an empty repository or a new one over the dump's namespace.
//!
//! All records are written in batches under an unreferenced repository id ([`hidden`]). Then the commits'
//! parents are checked ([`graph`]), those without trees are marked ([`expired`]), and [`unusable`] ones are left out. Finally, one small transaction points the repository's name at that id
//! ([`publish`]). A restore is therefore atomic, however many refs it has. An interrupted restore starts
//! over, and its leftovers are cleaned up.

mod empty;
mod expired;
pub(crate) mod from_backup;
pub(crate) mod from_lakefs;
mod graph;
pub(crate) mod hidden;
mod publish;
mod refs;
mod source;
pub(crate) mod unfinished_copies;
mod unusable;

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, HookMode, WriteRequest, build_repository_record, check_namespace, find_hook_files,
    load_all_branches, load_repository, load_writable, refuse_overlap, refuse_taken,
};
use braid_catalog::{Folder, Protection, RefsManifest, RepositoryRecord, RequestContext, shares_storage};
use braid_types::{
    BranchName, CommitId, IdentityHasher, RefsProgress, RepositoryId, RepositoryName, RepositoryOptions,
    Result,
};

use self::empty::refuse_content;
use self::hidden::UnpublishedRepository;
use self::source::DumpSource;
use self::unusable::Unusable;
use crate::supplement::Supplement;

/// A request to restore a dump.
#[derive(Debug, Clone)]
pub struct RestoreRequest {
    /// The repository. It must exist and be empty, unless `create` is set.
    pub repository: RepositoryName,
    /// The dump; `None` for the one that the manifest in the storage namespace names.
    pub manifest: Option<RefsManifest>,
    /// Options for creating the repository; `None` if it exists.
    pub create: Option<CreateOver>,
}

/// Options for creating a repository over a storage namespace that holds a dump.
#[derive(Debug, Clone)]
pub struct CreateOver {
    /// The namespace, with the trees and the dump.
    pub storage_namespace: String,
    /// One of the dump's branches; `None` for the dumped repository's default, else `main`, else the only branch.
    pub default_branch: Option<BranchName>,
    /// Take the namespace even if another installation of lakeFS or Braid holds it. Braid then refuses
    /// writes there; lakeFS must be kept from writing.
    pub take_over: bool,
}

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// The restored repository.
    pub repository: RepositoryRecord,
    /// The numbers of restored records. Commits are fewer than their total if unusable ones were left out.
    pub counts: RefsProgress,
    /// Whether the dump has nothing but commits and refs, as those of lakeFS.
    pub lacks_settings: bool,
    /// Whether the default branch was chosen among several, only for its name.
    pub has_guessed_default: bool,
}

/// An event of a running restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RestoreEvent {
    /// A progress report.
    Progress(RefsProgress),
    /// The result. Always the last event.
    Done(Box<Restored>),
}

/// A restore in progress. It holds the supplement, one other file of the dump and one batch of records in memory.
pub struct Restore {
    request: RestoreRequest,
    by: RequestContext,
    hidden: UnpublishedRepository,
    source: DumpSource,
    supplement: Supplement,
    /// The dump has no supplement.
    lacks_settings: bool,
    /// The commits that branches and tags point at.
    targets: HashSet<CommitId>,
    unusable: Unusable,
    /// The empty repository that the restored one replaces; `None` if there is none.
    replaces: Option<RepositoryRecord>,
    stage: Stage,
    progress: RefsProgress,
}

/// The next phase of a restore.
#[derive(Clone, Copy)]
enum Stage {
    Commits,
    Branches,
    Tags,
    /// Check the parents of the commits after this one.
    Graph(Option<CommitId>),
    Publish,
    /// Report the result.
    Done,
    Ended,
}

/// Starts a restore of refs.
///
/// # Errors
/// [`Code::RepositoryNotEmpty`](braid_types::Code::RepositoryNotEmpty);
/// [`Code::DumpNotFound`](braid_types::Code::DumpNotFound);
/// [`Code::InvalidDump`](braid_types::Code::InvalidDump) for a dump without the default branch; the
/// errors of creating a repository, if one is created.
#[boxed]
pub async fn start_restore(
    context: &Context,
    request: RestoreRequest,
    by: &RequestContext,
) -> Result<Restore> {
    let txn = context.begin().await?;
    if asked(&request, by).replay(context, &txn).await?.is_some() {
        return find_completed_restore(context, request, by).await;
    }
    let replaces = match &request.create {
        None => Some(load_empty_repository(context, &request.repository).await?),
        Some(create) => {
            check_namespace(&create.storage_namespace)?;
            refuse_taken(&txn, &request.repository, &create.storage_namespace).await?;
            refuse_overlap(context, &txn, &create.storage_namespace).await?;
            None
        }
    };
    let namespace = request.namespace(replaces.as_ref());
    let source = DumpSource::open(context, &namespace, request.manifest).await?;
    let mut supplement =
        Supplement::read(&*context.parts.storage.files(&namespace, Folder::Dumps)?, &source.manifest).await?;
    let lacks_settings = supplement.default_branch.is_none();
    if let Some(empty) = &replaces {
        supplement.prefer(Supplement::of(&context.snapshot().await?, empty).await?);
    }
    let repository =
        build_restored_repository(context, &request, replaces.as_ref(), &source, &supplement).await?;
    if request.create.as_ref().is_some_and(|create| !create.take_over) {
        context.parts.storage.claim(&namespace).await?;
    }
    let hidden = UnpublishedRepository { context: context.clone(), repository };
    hidden.begin().await?;
    Ok(Restore { replaces, lacks_settings, ..Restore::new(request, by, hidden, source, supplement) })
}

/// Returns the restore that already completed under this request id.
async fn find_completed_restore(
    context: &Context,
    request: RestoreRequest,
    by: &RequestContext,
) -> Result<Restore> {
    let repository = load_repository(&context.snapshot().await?, &request.repository).await?;
    let source = DumpSource::open(context, &repository.storage_namespace, request.manifest).await?;
    let progress = source.counts();
    let hidden = UnpublishedRepository { context: context.clone(), repository };
    let files = context.parts.storage.files(&hidden.repository.storage_namespace, Folder::Dumps)?;
    let supplement = Supplement::read(&*files, &source.manifest).await?;
    Ok(Restore { stage: Stage::Done, progress, ..Restore::new(request, by, hidden, source, supplement) })
}

async fn load_empty_repository(context: &Context, name: &RepositoryName) -> Result<RepositoryRecord> {
    let snapshot = context.snapshot().await?;
    let repository = load_writable(context, &snapshot, name).await?;
    refuse_content(&snapshot, &repository).await?;
    Ok(repository)
}

/// Builds the record of the restored repository, with a new id.
async fn build_restored_repository(
    context: &Context,
    request: &RestoreRequest,
    replaces: Option<&RepositoryRecord>,
    source: &DumpSource,
    supplement: &Supplement,
) -> Result<RepositoryRecord> {
    let asked = request.create.as_ref().and_then(|create| create.default_branch.clone());
    let wanted = asked.or(supplement.default_branch.clone().map(BranchName::new).transpose()?);
    let default_branch = source.default_branch(&request.repository, wanted.as_ref()).await?;
    let id = RepositoryId::random(context.random());
    let protection = Protection::stored(supplement.protected.clone());
    let options = RepositoryOptions {
        inline_limit: supplement.inline_limit,
        event_retention_days: supplement.event_retention_days,
    };
    let record = match replaces {
        Some(empty) => empty.clone(),
        None => build_repository_record(
            context,
            id,
            request.repository.clone(),
            request.namespace(None),
            default_branch,
        ),
    };
    let has_dump = shares_storage(context);
    Ok(RepositoryRecord { id, has_dump, options, protection, checks: supplement.checks(), ..record })
}

impl Restore {
    fn new(
        request: RestoreRequest,
        by: &RequestContext,
        hidden: UnpublishedRepository,
        source: DumpSource,
        supplement: Supplement,
    ) -> Self {
        Self {
            progress: RefsProgress { commits_total: source.commits.count(), ..RefsProgress::default() },
            lacks_settings: supplement.default_branch.is_none(),
            request,
            by: by.clone(),
            hidden,
            source,
            supplement,
            targets: HashSet::new(),
            unusable: Unusable::new(),
            replaces: None,
            stage: Stage::Commits,
        }
    }

    /// Returns the storage namespace of the repository.
    pub fn storage_namespace(&self) -> &str {
        &self.hidden.repository.storage_namespace
    }

    /// Advances the restore and returns the next event; `None` after the last one.
    ///
    /// # Errors
    /// [`Code::Corrupt`](braid_types::Code::Corrupt) and
    /// [`Code::InvalidDump`](braid_types::Code::InvalidDump) name the file and the record;
    /// [`Code::RepositoryNotEmpty`](braid_types::Code::RepositoryNotEmpty) if the repository was written to
    /// meanwhile. Do not call again after an error. A failed restore has no visible effect, unless the error
    /// reports an unknown outcome.
    pub async fn next(&mut self) -> Result<Option<RestoreEvent>> {
        let stage = std::mem::replace(&mut self.stage, Stage::Ended);
        match self.step(stage).await {
            Ok(stage) => self.stage = stage,
            Err(error) => {
                // If this fails too, the clean-up finds it eventually.
                let _ = self.hidden.give_up().await;
                return Err(error);
            }
        }
        Ok(match stage {
            Stage::Ended => None,
            Stage::Done => {
                let is_unnamed =
                    self.request.create.as_ref().is_some_and(|create| create.default_branch.is_none());
                Some(RestoreEvent::Done(Box::new(Restored {
                    repository: self.hidden.repository.clone(),
                    counts: self.progress,
                    lacks_settings: self.lacks_settings,
                    has_guessed_default: self.lacks_settings && is_unnamed && self.progress.branches > 1,
                })))
            }
            _ => Some(RestoreEvent::Progress(self.progress)),
        })
    }

    /// Runs one step and returns the next phase.
    async fn step(&mut self, stage: Stage) -> Result<Stage> {
        Ok(match stage {
            Stage::Commits => match self.restore_commits().await? {
                0 => Stage::Branches,
                _ => Stage::Commits,
            },
            Stage::Branches => match self.restore_branches().await? {
                0 => Stage::Tags,
                _ => Stage::Branches,
            },
            Stage::Tags => match self.restore_tags().await? {
                0 => Stage::Graph(None),
                _ => Stage::Tags,
            },
            Stage::Graph(after) => match self.check_parents(after).await? {
                Some(last) => Stage::Graph(Some(last)),
                None => self.leave_out_unusable().await.map(|()| Stage::Publish)?,
            },
            Stage::Publish => {
                self.keep_hooks_running().await?;
                self.restore_settings().await?;
                self.adopt_packs().await?;
                self.publish().await?;
                Stage::Done
            }
            Stage::Done | Stage::Ended => Stage::Ended,
        })
    }

    /// Turns on the hooks of a dump that has no settings, since lakeFS runs all that it finds.
    #[boxed]
    async fn keep_hooks_running(&mut self) -> Result<()> {
        let UnpublishedRepository { context, repository } = &self.hidden;
        if !self.lacks_settings || repository.checks.hooks != HookMode::Auto {
            return Ok(());
        }
        let branches = load_all_branches(&self.hidden.snapshot().await?, &repository.id).await?;
        let trees = branches.iter().map(|(_, branch)| branch.base).collect();
        // A tree that cannot be read now may have hooks.
        if find_hook_files(context, repository, trees).await.unwrap_or(true) {
            self.supplement.turn_hooks_on(u64::from_be_bytes(context.random().bytes()));
            self.hidden.repository.checks = self.supplement.checks();
        }
        Ok(())
    }

    fn asked(&self) -> WriteRequest<'_> {
        asked(&self.request, &self.by)
    }
}

impl RestoreRequest {
    fn namespace(&self, replaces: Option<&RepositoryRecord>) -> Arc<str> {
        match (replaces, &self.create) {
            (Some(empty), _) => Arc::clone(&empty.storage_namespace),
            (None, Some(create)) => create.storage_namespace.as_str().into(),
            (None, None) => unreachable!("a repository is replaced or made"),
        }
    }
}

fn asked<'a>(request: &RestoreRequest, by: &'a RequestContext) -> WriteRequest<'a> {
    let manifest =
        request.manifest.map(|dump| [dump.commits, dump.branches, dump.tags].map(|id| id.to_hex()));
    let mut hasher = IdentityHasher::new()
        .string("restore")
        .string(request.repository.as_str())
        .strings(manifest.as_ref().map_or(&[][..], |ids| &ids[..]));
    if let Some(create) = &request.create {
        let default = create.default_branch.as_ref().map_or("", |name| name.as_str());
        hasher = hasher.string(&create.storage_namespace).string(default).int64(i64::from(create.take_over));
    }
    by.with(hasher)
}
