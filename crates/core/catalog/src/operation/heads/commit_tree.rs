//! Commits of trees that are already in the repository's storage, for tools that write trees themselves.

use braid_boxed::boxed;
use braid_tree::{Metarange, MetarangeKind, TreeError};
use braid_types::{
    BranchName, Code, CommitId, Error, IdentityHasher, MetarangeId, RepositoryId, RepositoryName, Result,
};
use futures::TryStreamExt;

use super::head_update::HeadUpdate;
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::context::Context;
use crate::guards::gc::{note_borrowed, refuse_deleted_places};
use crate::guards::paged_trees::note_pages;
use crate::model::commit_text::CommitText;
use crate::model::protection::DirectChange;
use crate::model::writers::Writers;
use crate::ports::checker::ChangeKind;
use crate::record::{self, RepositoryRecord};
use crate::transaction::load::load_repository;
use crate::view::{Reads, scan_rows};

/// A request to commit an existing tree.
#[derive(Debug, Clone)]
pub struct CommitTree {
    /// The branch, which must have no uncommitted changes.
    pub branch: BranchName,
    /// The branch's complete new tree.
    pub tree: MetarangeId,
    /// The commit's text.
    pub text: CommitText,
}

/// A [`CommitTree`] in the queue of its branch.
#[derive(Debug)]
pub struct TreeUpdate {
    request: CommitTree,
    /// The commits that have the tree, if they were searched before the request was queued, and their repository.
    origins: Option<(RepositoryId, Vec<CommitId>)>,
}

impl TreeUpdate {
    /// Searches the tree's origins now, because the branch's queue would wait for that. After an error, planning searches again.
    #[boxed]
    pub async fn prepare(context: &Context, repository: &RepositoryName, request: &CommitTree) -> Self {
        let search = async {
            let snapshot = context.snapshot().await.ok()?;
            let repository = load_repository(&snapshot, repository).await.ok().filter(needs_writers)?;
            Some((repository.id, commits_with_tree(&snapshot, &repository, request.tree).await.ok()?))
        };
        Self { request: request.clone(), origins: search.await }
    }

    /// Returns the writers of what a branch with this `head` gets from the commits that have the tree.
    async fn writers(
        &self,
        plan: &PublishPlan<'_>,
        repository: &RepositoryRecord,
        head: CommitId,
    ) -> Result<Writers> {
        let origins = match &self.origins {
            _ if !needs_writers(repository) => Vec::new(),
            Some((searched, origins)) if *searched == repository.id => origins.clone(),
            _ => commits_with_tree(&plan.context.snapshot().await?, repository, self.request.tree).await?,
        };
        let mut writers = Writers::new();
        for origin in origins {
            writers.extend(plan.writers_beyond(repository, head, origin).await?);
        }
        Ok(writers)
    }
}

/// No index leads from a tree to its commits, so they are searched only where checks can ask for approvals.
fn needs_writers(repository: &RepositoryRecord) -> bool {
    repository.checks.revision > 0
}

async fn commits_with_tree(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    tree: MetarangeId,
) -> Result<Vec<CommitId>> {
    let (mut rows, mut found) = (scan_rows(reads, record::commit::range(&repository.id)), Vec::new());
    while let Some((key, row)) = rows.try_next().await? {
        let id = record::commit::parse_key(&repository.id, &key)?;
        if record::commit::decode(&id, &row)?.metarange == Some(tree) {
            found.push(id);
        }
    }
    Ok(found)
}

#[boxed]
impl HeadUpdate for TreeUpdate {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.request.branch)
    }

    fn check(&self) -> Result<()> {
        self.request.text.check()
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let names = ["commit tree", repository.as_str(), self.request.branch.as_str()];
        let CommitText { committer, message, metadata, .. } = &self.request.text;
        let texts = [&self.request.tree.to_hex(), committer, message];
        self.request.text.identify_time(IdentityHasher::new().strings(&names).strings(&texts).map(metadata))
    }

    /// Commits a tree onto a clean branch.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let repository = step.repository;
        repository.protection.check(&repository.name, &self.request.branch, DirectChange::Commit)?;
        let branch = plan.require_clean_branch(repository, &self.request.branch).await?;
        // The tree's references are unknown: they may point to garbage, or to another repository's data.
        refuse_deleted_places(&plan.draft, &[&format!("{}/", repository.storage_namespace)]).await?;
        note_borrowed(plan.context, repository, &[""]).await?;
        let (ranges, tree) = (plan.ranges(repository).await?, self.request.tree);
        // It may be cached from another repository.
        let count = match ranges.file(self.request.tree.into()).await {
            Ok(file) if MetarangeKind::of(&tree).is_tree() => {
                plan.context.pool().run(move || Metarange::decode(&tree, file)).await?.count()
            }
            Ok(_) | Err(TreeError::Missing { .. }) => {
                return Err(no_metarange(&repository.name, self.request.tree));
            }
            Err(error) => return Err(error.into()),
        };
        let head = plan.context.load_commit(&plan.draft, repository, &branch.head).await?;
        if count == 0 && braid_tree::open_tree(&*ranges, head.metarange).await?.count() > 0 {
            return Err(no_objects(&self.request));
        }
        note_pages(plan.context, repository, &[tree]).await?;
        let parents = [(branch.head, head.generation)];
        let writers = self.writers(plan, repository, branch.head).await?;
        let made =
            self.request.text.clone().commit(plan.context.now(), &parents, Some(self.request.tree), writers);
        plan.advance(step, &self.request.branch, made, ReaderView::Changed).await
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Commit
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.request.text)
    }
}

/// Returns the error for an empty tree, which is usually a mistake of the tool that wrote it.
fn no_objects(commit: &CommitTree) -> Error {
    let CommitTree { tree, branch, .. } = commit;
    let message = format!(
        "metarange '{tree}' has no objects and would empty branch '{branch}': delete the objects instead"
    );
    Error::new(Code::InvalidArgument, tree.to_hex(), message)
}

fn no_metarange(repository: &RepositoryName, tree: MetarangeId) -> Error {
    let message = format!("the storage of repository '{repository}' has no metarange '{tree}'");
    Error::new(Code::MetarangeNotFound, tree.to_hex(), message)
}
