//! Plans: what is to become of branches, worked out step by step on one state of the store and published in one transaction.
//!
//! | word | meaning |
//! |---|---|
//! | step | one [`HeadUpdate`](super::head_update::HeadUpdate): each sees what the steps before it left |
//! | course | what is to become of one branch: from the record that was found to the one that is planned |
//! | foreign | of a course: readers of the branch see something else after it, so it needs the fence and a clean branch |
//!
//! A step that fails leaves nothing in the plan. Trees are written while they are planned ([`Uploads`]), so that publishing
//! writes nothing but records.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{RangeStore, TreeId};
use braid_types::{BranchName, Commit, CommitId, RepositoryId, RepositoryName, Result, TagName};
use bytes::Bytes;

use super::tree_files::Uploads;
use crate::branch_state::dirty;
use crate::branch_state::is_clean;
use crate::commits::RepositoryCommits;
use crate::context::Context;
use crate::graph::{Commits, KnownAncestors};
use crate::load::{load_branch, load_writable};
use crate::operation::layers::seal_all::Cut;
use crate::record::pending_copy::PendingCopy;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::request_context::RequestContext;
use crate::snapshot_overlay::SnapshotOverlay;

/// A merge base is looked for in packs if it is at least so many short walks away.
const FAR_WALKS: u32 = 16;

/// What is to be published together.
pub(crate) struct Plan<'a> {
    pub(crate) context: &'a Context,
    pub(crate) draft: SnapshotOverlay,
    /// What of the branches' own layers is to be seen.
    cut: Cut,
    uploads: &'a Uploads,
    /// By the keys of the branches: in this order they are locked.
    pub(crate) courses: BTreeMap<Bytes, BranchUpdate>,
    /// Commits that the steps made, by their keys.
    pub(crate) commits: Vec<(Bytes, Bytes)>,
    pub(crate) tags: Vec<PlannedTag>,
    /// What was known before of the ancestors of a branch's head.
    known: Option<KnownAncestors>,
    /// Rows of other records that change with the plan, by their keys: in this order they are locked.
    pub(crate) rows: BTreeMap<Bytes, PlannedRow>,
    /// What the change log is to say, in order.
    pub(crate) log: Vec<PlannedMove>,
}

/// The planned update of one branch.
pub(crate) struct BranchUpdate {
    pub(crate) repository: RepositoryRecord,
    pub(crate) name: BranchName,
    /// As it was found.
    pub(crate) found: BranchRecord,
    /// As it is to be.
    pub(crate) planned: BranchRecord,
    /// How many of the sealed layers that were found are in the planned base.
    pub(crate) folded: usize,
    pub(crate) foreign: bool,
    /// The commits that the steps made for it, with their trees.
    pub(crate) made: Vec<(CommitId, TreeId)>,
    /// That it was seen to be clean but for the layers that a step has folded.
    clean: bool,
    reached: Option<KnownAncestors>,
}

/// A tag that is to be made.
pub(crate) struct PlannedTag {
    pub(crate) repository: RepositoryRecord,
    pub(crate) name: TagName,
    pub(crate) commit: CommitId,
}

/// A row that changes in the transaction that publishes a plan, such as that of an import which ends with it.
pub(crate) struct PlannedRow {
    /// What errors name.
    pub(crate) subject: String,
    change: Box<RowChange>,
}

/// Returns the new row for the one that is there; `None` if that is not what the plan began from.
type RowChange = dyn Fn(Option<&Bytes>) -> Option<Bytes> + Send + Sync;

impl PlannedRow {
    pub(crate) fn new(
        subject: String,
        change: impl Fn(Option<&Bytes>) -> Option<Bytes> + Send + Sync + 'static,
    ) -> Self {
        Self { subject, change: Box::new(change) }
    }

    pub(crate) fn changed(&self, found: Option<&Bytes>) -> Option<Bytes> {
        (self.change)(found)
    }
}

/// A row of the change log.
pub(crate) struct PlannedMove {
    pub(crate) repository: RepositoryId,
    pub(crate) by: RequestContext,
    pub(crate) what: RefMove,
}

/// Whose step it is, and in which repository.
#[derive(Clone, Copy)]
pub(crate) struct StepContext<'a> {
    pub(crate) repository: &'a RepositoryRecord,
    pub(crate) by: &'a RequestContext,
}

/// What a step changes for readers of a branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReaderView {
    /// The branch's own layers go into its base: readers see the same.
    Unchanged,
    /// Readers see something else.
    Changed,
}

impl<'a> Plan<'a> {
    /// An empty plan on this state.
    pub(crate) fn new(context: &'a Context, snapshot: Arc<dyn Snapshot>, uploads: &'a Uploads) -> Self {
        let draft = SnapshotOverlay::new(snapshot);
        let (courses, commits) = (BTreeMap::new(), Vec::new());
        Self {
            context,
            draft,
            cut: Cut::default(),
            uploads,
            courses,
            commits,
            tags: Vec::new(),
            known: None,
            rows: BTreeMap::new(),
            log: Vec::new(),
        }
    }

    /// The same for branches that were divided at one moment, on a state in which the cut is whole: their later layers are no part
    /// of it.
    pub(crate) fn cut_at(self, cut: Cut) -> Self {
        Self { cut, ..self }
    }

    /// A repository that is to be changed.
    pub(crate) async fn repository(&self, name: &RepositoryName) -> Result<RepositoryRecord> {
        load_writable(&self.draft, name).await
    }

    /// A branch as the steps so far leave it.
    pub(crate) async fn branch(
        &mut self,
        repository: &RepositoryRecord,
        name: &BranchName,
    ) -> Result<BranchRecord> {
        let key = record::branch::key(&repository.id, name);
        if let Some(course) = self.courses.get(&key) {
            return Ok(course.planned.clone());
        }
        let mut found = load_branch(&self.draft, repository, name).await?;
        self.context.hints().note(repository, name, &found);
        self.cut.apply(&key, &mut found);
        let course = BranchUpdate {
            repository: repository.clone(),
            name: name.clone(),
            planned: found.clone(),
            found: found.clone(),
            folded: 0,
            foreign: false,
            made: Vec::new(),
            clean: false,
            reached: None,
        };
        self.courses.insert(key, course);
        Ok(found)
    }

    /// The same, without uncommitted changes. This finds a dirty branch before work is done in vain; what counts is looked
    /// at again under the fence.
    ///
    /// # Errors
    /// [`Code::DirtyBranch`](braid_types::Code::DirtyBranch).
    pub(crate) async fn clean_branch(
        &mut self,
        repository: &RepositoryRecord,
        name: &BranchName,
    ) -> Result<BranchRecord> {
        let branch = self.branch(repository, name).await?;
        let key = record::branch::key(&repository.id, name);
        let course = self.courses.get_mut(&key).expect("its course was begun");
        if !course.clean {
            if !is_clean(&self.draft, &branch).await? {
                return Err(dirty(name));
            }
            course.clean = true;
        }
        Ok(branch)
    }

    /// Commits of a repository, those of this plan among them.
    pub(crate) fn commits_of(&self, repository: &RepositoryRecord) -> RepositoryCommits<'_> {
        RepositoryCommits::new(self.context, &self.draft, repository.id)
    }

    /// Whether the branch's head is, or has among its ancestors, `commit`; and the tree of their merge base, `None` inside if
    /// they have no history in common.
    pub(crate) async fn reach(
        &mut self,
        repository: &RepositoryRecord,
        name: &BranchName,
        commit: CommitId,
    ) -> Result<(bool, Option<TreeId>)> {
        let key = record::branch::key(&repository.id, name);
        let course = self.courses.get_mut(&key).expect("its course was begun");
        let commits = RepositoryCommits::new(self.context, &self.draft, repository.id);
        let reached = match &mut course.reached {
            Some(reached) => reached,
            None => {
                let known = self.known.take().filter(|known| known.head() == course.planned.head);
                let begun = match known {
                    Some(known) => known,
                    None => KnownAncestors::new(&commits, course.planned.head).await?,
                };
                course.reached.insert(begun)
            }
        };
        let mut base = None;
        // A walk serves the next merges too, so packs pay only for one merge from far back.
        let distance = reached.distance_to(commits.commit(&commit).await?.generation);
        if self.log.is_empty() && distance > FAR_WALKS * self.context.settings.short_walk {
            base = self.context.packed_merge_base(&self.draft, repository, reached.head(), commit).await?;
        }
        if base.is_none() {
            base = reached.base(&commits, commit).await?;
        }
        let has = base == Some(commit);
        let base = match base {
            Some(base) => Some(self.context.live_tree(&self.draft, repository, &base).await?),
            None => None,
        };
        Ok((has, base))
    }

    /// Lets the plan use what is known already of the ancestors of a head.
    pub(crate) fn set_known_ancestors(&mut self, known: Option<KnownAncestors>) {
        self.known = known;
    }

    /// What is known of the ancestors of the first branch's new head.
    pub(crate) fn take_known_ancestors(&mut self) -> Option<KnownAncestors> {
        self.courses.values_mut().next()?.reached.take()
    }

    /// The ranges of a repository, those that this plan writes among them.
    pub(crate) async fn ranges(&self, repository: &RepositoryRecord) -> Result<Arc<dyn RangeStore>> {
        self.uploads.ranges(self.context, repository).await
    }

    /// Moves a branch to a commit that was made for it, whose first parent is its head.
    pub(crate) async fn advance(
        &mut self,
        step: StepContext<'_>,
        name: &BranchName,
        commit: Commit,
        view: ReaderView,
    ) -> Result<CommitId> {
        let id = commit.id();
        let key = record::commit::key(&step.repository.id, &id);
        let row = record::commit::encode(&commit);
        self.draft.put(key.clone(), row.clone());
        let course = self.courses.get_mut(&record::branch::key(&step.repository.id, name));
        let course = course.expect("its course was begun");
        course.made.push((id, commit.metarange));
        if let Some(reached) = &mut course.reached {
            let commits = RepositoryCommits::new(self.context, &self.draft, step.repository.id);
            reached.advance(&commits, id).await?;
        }
        self.commits.push((key, row));
        self.set_head(step, name, id, commit.metarange, view);
        Ok(id)
    }

    /// Moves a branch to a commit that was there before.
    pub(crate) fn jump(&mut self, step: StepContext<'_>, name: &BranchName, head: CommitId, tree: TreeId) {
        self.set_head(step, name, head, tree, ReaderView::Changed);
        let key = record::branch::key(&step.repository.id, name);
        self.courses.get_mut(&key).expect("its course was begun").reached = None;
    }

    fn set_head(
        &mut self,
        step: StepContext<'_>,
        name: &BranchName,
        head: CommitId,
        tree: TreeId,
        view: ReaderView,
    ) {
        let key = record::branch::key(&step.repository.id, name);
        let course = self.courses.get_mut(&key).expect("its course was begun");
        let before = course.planned.head;
        (course.planned.head, course.planned.base) = (head, tree);
        match view {
            ReaderView::Unchanged => course.folded += std::mem::take(&mut course.planned.sealed).len(),
            ReaderView::Changed => course.foreign = true,
        }
        self.draft.put(key, course.planned.encode());
        let layer_number = (view == ReaderView::Unchanged).then_some(course.planned.last_layer);
        let what = RefMove {
            layer_number,
            ..RefMove::new(RefEvent::BranchMoved, name.as_str(), Some(before), Some(head))
        };
        self.log.push(PlannedMove { repository: step.repository.id, by: step.by.clone(), what });
    }

    /// Makes a tag.
    pub(crate) fn add_tag(&mut self, step: StepContext<'_>, name: &TagName, commit: CommitId) {
        let (repository, name) = (step.repository.clone(), name.clone());
        self.draft.put(record::tag::key(&repository.id, &name), record::tag::encode(&commit));
        let what = RefMove::new(RefEvent::TagCreated, name.as_str(), None, Some(commit));
        self.log.push(PlannedMove { repository: repository.id, by: step.by.clone(), what });
        self.tags.push(PlannedTag { repository, name, commit });
    }

    /// Waits until every tree of the plan is durable, or known to be [pending](Self::pending_copies).
    pub(crate) async fn finish_uploads(&self) -> Result<()> {
        self.uploads.finish(self.context).await
    }

    /// Files of the plan that are to be made durable once it is published, with the commits that need them.
    pub(crate) fn pending_copies(&self) -> Vec<(RepositoryId, PendingCopy)> {
        let pending = self.uploads.pending().into_iter().map(|(repository, namespace, files)| {
            let commit = |(key, _): &(Bytes, Bytes)| record::commit::parse_key(&repository, key).ok();
            let commits = self.commits.iter().filter_map(commit).collect();
            let published = self.context.now();
            (repository, PendingCopy { namespace: namespace.to_string(), published, commits, files })
        });
        pending.collect()
    }
}
