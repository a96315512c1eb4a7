//! Commits of trees that are already in the repository's storage, for tools that write trees themselves.

use braid_boxed::boxed;
use braid_tree::{Metarange, MetarangeKind, TreeError};
use braid_types::{BranchName, Code, CommitId, Error, IdentityHasher, MetarangeId, RepositoryName, Result};

use super::head_update::HeadUpdate;
use super::plan::{Plan, ReaderView, StepContext};
use crate::guards::gc::refuse_deleted_places;
use crate::model::commit_text::CommitText;
use crate::model::protection::DirectChange;
use crate::ports::checker::ChangeKind;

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

#[boxed]
impl HeadUpdate for CommitTree {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.branch)
    }

    fn check(&self) -> Result<()> {
        self.text.check()
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let names = ["commit tree", repository.as_str(), self.branch.as_str()];
        let CommitText { committer, message, metadata, .. } = &self.text;
        let texts = [&self.tree.to_hex(), committer, message];
        self.text.identify_time(IdentityHasher::new().strings(&names).strings(&texts).map(metadata))
    }

    /// Commits a tree onto a clean branch.
    async fn plan(&self, plan: &mut Plan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let repository = step.repository;
        repository.protection.check(&repository.name, &self.branch, DirectChange::Commit)?;
        let branch = plan.clean_branch(repository, &self.branch).await?;
        // The tree's references are unknown: they may point to garbage, or to another repository's data.
        refuse_deleted_places(&plan.draft, &[&format!("{}/", repository.storage_namespace)]).await?;
        plan.context.note_borrowed(repository, &[""]).await?;
        let (ranges, tree) = (plan.ranges(repository).await?, self.tree);
        // It may be cached from another repository.
        let count = match ranges.file(self.tree.into()).await {
            Ok(file) if MetarangeKind::of(&tree).is_tree() => {
                plan.context.pool().run(move || Metarange::decode(&tree, file)).await?.count()
            }
            Ok(_) | Err(TreeError::Missing { .. }) => return Err(no_metarange(&repository.name, self.tree)),
            Err(error) => return Err(error.into()),
        };
        let head = plan.context.load_commit(&plan.draft, repository, &branch.head).await?;
        if count == 0 && braid_tree::open_tree(&*ranges, head.metarange).await?.count() > 0 {
            return Err(no_objects(self));
        }
        plan.context.note_pages(repository, &[tree]).await?;
        let parents = [(branch.head, head.generation)];
        let writers = plan.writers_of_tree(repository, branch.head, tree).await?;
        let made = self.text.clone().commit(plan.context.now(), &parents, Some(self.tree), writers);
        plan.advance(step, &self.branch, made, ReaderView::Changed).await
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Commit
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.text)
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
