//! Deleting everything under a prefix.

use braid_boxed::boxed;
use braid_types::{BranchName, PathPrefix, RepositoryName, Result};

use super::restructure::{BranchSnapshot, Decision, StructuralChange};
use super::small_directory::Contents;
use crate::context::Context;
use crate::record::Layer;
use crate::request_context::RequestContext;

/// Deletes everything under a prefix.
pub(super) struct Erase<'a>(pub(super) &'a PathPrefix);

impl Context {
    /// Deletes all objects whose paths begin with `prefix`, which may be empty, in one transaction whose cost
    /// does not depend on their number. Returns whether there were any.
    ///
    /// # Errors
    /// [`Code::Busy`](braid_types::Code::Busy) if the branch has too many layers already.
    #[boxed]
    pub async fn delete_prefix(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        prefix: &PathPrefix,
        by: &RequestContext,
    ) -> Result<bool> {
        let arguments = [repository.as_str(), branch.as_str(), prefix.as_str()];
        let request = by.of("delete prefix", &arguments);
        self.restructure(repository, branch, &request, &Erase(prefix)).await
    }
}

#[boxed]
impl StructuralChange for Erase<'_> {
    fn directories(&self) -> Option<Vec<&[u8]>> {
        Some(vec![self.0.as_bytes()])
    }

    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<Decision> {
        Ok(match scene.contents(self.0.as_bytes()).await? {
            Contents::Few(entries) if entries.is_empty() => Decision::Nothing,
            Contents::Few(entries) => {
                Decision::Rewrite(entries.into_iter().map(|entry| (entry.key, None)).collect())
            }
            Contents::Many(_) => Decision::Push(Layer::Erased(self.0.clone())),
        })
    }
}
