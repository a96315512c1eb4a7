//! Publishing of an import: as a commit through the branch's queue, or as uncommitted layers. Either way the
//! transaction also ends the import, so that it takes effect once, and never after it was cancelled.
//!
//! The import is first [compared](crate::import::compare) with the branch, while nothing waits for it. If the branch has changed by the time of
//! publishing, it is compared again. An uncommitted import fails if that keeps happening.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    BranchQueues, BranchRecord, BranchSnapshot, ChangeKind, Context, HeadUpdate, PlannedRow, PublishPlan,
    ReaderView, StepContext, StructuralChange, StructuralDecision, View, create_sealed_layer, finish,
    fold_layers, is_clean, is_paged, note_pages, note_uncommitted_trees, read_newest_branch, restructure,
    retry,
};
use braid_catalog::{CommitText, RepositoryRecord, RequestContext, Scope};
use braid_kv::{Snapshot, Transaction};
use braid_tree::{Change, TreeId, insert_tree};
use braid_types::{BranchName, Code, CommitId, Error, IdentityHasher, RepositoryName, Result};
use bytes::Bytes;
use futures::stream;

use super::compare::ComparedImport;
use super::gathered::ImportContent;
use super::run::ImportClaim;
use crate::import::compare::compare_import;
use crate::import::record::{ImportRecord, ImportState};

/// Maximum number of attempts to publish.
const ATTEMPTS: usize = 3;

/// Maximum number of objects in an import that is compared again while the branch's writers wait.
const COMPARED_UNDER_LOCK: u64 = 100_000;

/// The publishing of one import.
pub(super) struct Publisher<'a> {
    pub(super) context: &'a Context,
    pub(super) queues: &'a BranchQueues,
    pub scope: &'a dyn Scope,
    pub(super) repository: &'a RepositoryName,
    pub(super) record: &'a ImportRecord,
    pub(super) claim: &'a ImportClaim,
    pub(super) listed: ImportContent,
}

/// An import that becomes a commit.
#[derive(Debug)]
struct ImportStep {
    branch: BranchName,
    claim: ImportClaim,
    listed: ImportContent,
    compared: ComparedImport,
    /// The tree that it was compared with.
    base: TreeId,
    text: CommitText,
    allow_unchanged: bool,
}

/// An import that stays uncommitted.
struct Uncommitted<'a> {
    branch: &'a BranchName,
    claim: &'a ImportClaim,
    compared: &'a ComparedImport,
    /// The state that it was compared with.
    seen: DestinationState,
}

/// If two of these are equal, so is the content of an import's destinations.
#[derive(PartialEq, Eq)]
struct DestinationState {
    branch: BranchRecord,
    open_rows: [u8; 32],
}

impl DestinationState {
    async fn of(scene: &BranchSnapshot<'_>, import: &ImportContent) -> Result<Self> {
        let open_rows = import.digest_staged(&scene.snapshot, &scene.branch.open.token).await?;
        Ok(Self { branch: scene.branch.clone(), open_rows })
    }
}

#[boxed]
impl Publisher<'_> {
    /// Publishes the imported objects to the branch, unless it has them already.
    pub(super) async fn publish(&self) -> Result<()> {
        for _ in 1..ATTEMPTS {
            match self.attempt(false).await {
                Err(error) if error == outdated(self.claim) => {}
                // GC may have deleted the state of the branch with which the import was being compared.
                Err(error) if error.code() == Code::Corrupt => {}
                ended => return ended,
            }
        }
        self.attempt(true).await
    }

    async fn attempt(&self, is_last: bool) -> Result<()> {
        let scene = read_newest_branch(self.context, self.repository, &self.record.branch).await?;
        self.claim.check_repository(&scene.repository)?;
        match &self.record.commit {
            Some(text) => self.commit(&scene, text, is_last).await,
            None => self.stage(&scene).await,
        }
    }

    async fn commit(&self, scene: &BranchSnapshot<'_>, text: &CommitText, is_last: bool) -> Result<()> {
        let base = scene.branch.base;
        let is_clean = is_clean(&scene.snapshot, &scene.branch).await?;
        let compared = self.compare(scene, &View::committed(base, Arc::clone(&scene.view.ranges))).await?;
        if compared.is_unchanged() && is_clean && !self.record.allow_empty {
            return self.end_unchanged(&compared, Some(scene.branch.head)).await;
        }
        let step = ImportStep {
            branch: self.record.branch.clone(),
            claim: self.claim.clone(),
            listed: self.listed.clone(),
            compared,
            base,
            text: text.clone(),
            allow_unchanged: self.record.allow_empty || is_last,
        };
        self.queues.update(self.scope, self.repository, Box::new(step), &self.by()).await.map(drop)
    }

    async fn stage(&self, scene: &BranchSnapshot<'_>) -> Result<()> {
        let seen = DestinationState::of(scene, &self.listed).await?;
        let compared = self.compare(scene, &scene.view).await?;
        if compared.is_unchanged() {
            return self.end_unchanged(&compared, None).await;
        }
        let branch = &self.record.branch;
        compared.gathered.refuse_lost_uploads(scene, branch).await?;
        let change = Uncommitted { branch, claim: self.claim, compared: &compared, seen };
        let by = self.by();
        let request = by.with(self.claim.identity());
        restructure(self.context, self.repository, branch, &request, &change).await.map(drop)
    }

    async fn compare(&self, scene: &BranchSnapshot<'_>, view: &View) -> Result<ComparedImport> {
        let BranchSnapshot { context, repository, snapshot, .. } = scene;
        let compared = compare_import(context, repository, &self.listed, view, snapshot).await?;
        if let Some(tree) = compared.gathered.tree.filter(is_paged) {
            note_pages(context, repository, &[tree]).await?;
        }
        if compared.gathered.tree != self.listed.tree {
            self.leave_listed_tree_to_gc(repository).await?;
        }
        Ok(compared)
    }

    /// Lets GC find the files of the listed tree, which nothing will refer to.
    async fn leave_listed_tree_to_gc(&self, repository: &RepositoryRecord) -> Result<()> {
        retry(self.context, || async {
            let mut txn = self.context.begin().await?;
            note_uncommitted_trees(&mut *txn, &repository.id, self.listed.tree.as_slice());
            finish(txn, &self.claim.subject()).await
        })
        .await
    }

    /// Ends the import without touching the branch. Clients expect a commit if they asked for one, so they get the `head`.
    async fn end_unchanged(&self, compared: &ComparedImport, head: Option<CommitId>) -> Result<()> {
        let Self { context, claim, .. } = self;
        retry(context, || async {
            let mut txn = context.begin().await?;
            let record = claim.check(txn.get(claim.key()).await?)?;
            txn.put(claim.key().clone(), claim.ended(context, record, finished(compared, head, false)));
            finish(txn, &claim.subject()).await
        })
        .await
    }

    /// Returns a request of its own: the one that started the import has already completed.
    fn by(&self) -> RequestContext {
        RequestContext { request: self.claim.request(), ..self.record.by.clone() }
    }
}

fn finished(compared: &ComparedImport, commit: Option<CommitId>, is_published: bool) -> ImportState {
    let changes = Some(compared.changes(is_published));
    ImportState::Finished { tree: compared.gathered.tree, commit, replaced: Some(compared.replaced), changes }
}

/// Returns the error of an attempt that came too late. Users see it only if the last attempt of an uncommitted import does.
fn outdated(claim: &ImportClaim) -> Error {
    let message = "the branch kept changing while the import was compared with it, so attributes could have been lost and nothing \
                   was imported: start it again while the branch is quiet, or import into a new branch and merge that";
    Error::new(Code::PreconditionFailed, claim.subject(), message)
}

#[boxed]
impl HeadUpdate for ImportStep {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.branch)
    }

    fn identity(&self, _: &RepositoryName) -> IdentityHasher {
        self.claim.identity()
    }

    /// Commits the imported objects to a clean branch, and ends the import.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let (context, repository) = (plan.context, step.repository);
        self.claim.check_repository(repository)?;
        self.claim.check(plan.draft.snapshot().get(self.claim.key()).await?)?;
        let branch = plan.require_clean_branch(repository, &self.branch).await?;
        let head = context.load_commit(&plan.draft, repository, &branch.head).await?;
        let parent = (branch.head, head.generation);
        let before = View::committed(branch.base, plan.ranges(repository).await?);
        let compared = self.compared_with(context, repository, &before, plan.draft.snapshot()).await?;
        if compared.is_unchanged() && !self.allow_unchanged {
            return Err(outdated(&self.claim));
        }
        let mut inserted = None;
        if compared.replaced == 0 {
            let format = context.tree_format(repository)?;
            inserted =
                insert_tree(&before.ranges, context.pool(), &format, branch.base, compared.gathered.tree)
                    .await?;
        }
        let tree = match inserted {
            Some(inserted) => inserted.tree,
            None => compared.gathered.fold_into(plan, repository, &self.branch, branch).await?,
        };
        // No user of this repository is known to have written what comes from a bucket.
        let made = self.text.clone().commit(context.now(), &[parent], tree, [].into());
        let commit = plan.advance(step, &self.branch, made, ReaderView::Changed).await?;
        let state = finished(&compared, Some(commit), true);
        let (claim, context) = (self.claim.clone(), context.clone());
        let end = move |found: Option<&Bytes>| {
            let record = claim.check(found.cloned()).ok()?;
            Some(claim.ended(&context, record, state.clone()))
        };
        plan.rows.insert(self.claim.key().clone(), PlannedRow::new(self.claim.subject(), end));
        Ok(commit)
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Import
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.text)
    }
}

impl ImportStep {
    /// Returns the comparison with the tree that the commit builds on.
    async fn compared_with(
        &self,
        context: &Context,
        repository: &RepositoryRecord,
        before: &View,
        snapshot: &Arc<dyn Snapshot>,
    ) -> Result<ComparedImport> {
        match self.listed.differs_in(&before.ranges, context.pool(), [self.base, before.stack.base]).await? {
            true => compare_import(context, repository, &self.listed, before, snapshot).await,
            false => Ok(self.compared.clone()),
        }
    }
}

impl ImportContent {
    /// Returns the tree of a clean branch with the import applied.
    async fn fold_into(
        &self,
        plan: &PublishPlan<'_>,
        repository: &RepositoryRecord,
        name: &BranchName,
        branch: BranchRecord,
    ) -> Result<TreeId> {
        let (context, ranges) = (plan.context, plan.ranges(repository).await?);
        let layers = self.layers().into_iter().map(|layer| create_sealed_layer(context, layer));
        let branch = BranchRecord { sealed: layers.collect(), ..branch };
        let folded = fold_layers(context, &ranges, repository, name, &branch, plan.draft.snapshot()).await?;
        let puts = self.beside.iter().cloned().map(|(key, value)| Ok(Change { key, value: Some(value) }));
        let (format, puts) = (context.tree_format(repository)?, stream::iter(puts.collect::<Vec<_>>()));
        Ok(braid_tree::fold(&ranges, context.pool(), &format, folded.tree, puts).await?.tree)
    }
}

impl Uncommitted<'_> {
    /// Returns whether the import is known to keep the entries of all unchanged objects in this state of the branch.
    /// Fails if an upload has arrived that it would discard.
    #[boxed]
    async fn is_current(&self, scene: &BranchSnapshot<'_>) -> Result<bool> {
        let gathered = &self.compared.gathered;
        if self.seen == DestinationState::of(scene, gathered).await?
            || gathered.count_replaced(&scene.view, &scene.snapshot).await? == 0
        {
            return Ok(true);
        }
        if gathered.objects > COMPARED_UNDER_LOCK {
            return Ok(false);
        }
        gathered.refuse_lost_uploads(scene, self.branch).await?;
        self.compared.keeps_entries_of(&scene.view, &scene.snapshot).await
    }
}

#[boxed]
impl StructuralChange for Uncommitted<'_> {
    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<StructuralDecision> {
        self.claim.check_repository(&scene.repository)?;
        if !self.is_current(scene).await? {
            return Err(outdated(self.claim));
        }
        let gathered = &self.compared.gathered;
        let beside = gathered.beside.iter().cloned().map(|(path, value)| (path, Some(value))).collect();
        let layers = gathered.layers();
        Ok(match layers.is_empty() {
            true => StructuralDecision::Rewrite(beside),
            false => StructuralDecision::Stack(beside, layers),
        })
    }

    async fn write_alongside(&self, context: &Context, txn: &mut dyn Transaction) -> Result<()> {
        let found = txn.lock_for_update(self.claim.key(), context.settings.lock_wait).await?;
        let record = self.claim.check(found)?;
        txn.put(
            self.claim.key().clone(),
            self.claim.ended(context, record, finished(self.compared, None, true)),
        );
        Ok(())
    }
}
