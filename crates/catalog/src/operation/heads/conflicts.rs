//! The conflicts of merges, cherry-picks and reverts.

use std::sync::Arc;

use braid_tree::{Conflicts, Record, Strategy};
use braid_types::{BranchName, Code, Error, ObjectPath, RefExpression, RepositoryName, Result};

use super::head_update::HeadUpdate;
use super::merge::{MergeRequest, Sides};
use super::pick::{Direction, PickRequest, sides};
use crate::choices::Choices;
use crate::context::Context;
use crate::load::{load_branch, load_repository};
use crate::record::RepositoryRecord;
use crate::resolve::resolve;
use crate::view::Object;

/// Maximum number of conflicting paths named in an error.
const NAMED_CONFLICTS: usize = 5;

/// A path that both sides changed differently.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergeConflict {
    /// The path.
    pub path: ObjectPath,
    /// The object in the merge base.
    pub base: Option<Object>,
    /// The object in the source.
    pub source: Option<Object>,
    /// The object in the destination.
    pub destination: Option<Object>,
}

/// The conflicts that a request would fail with, in order of paths.
pub struct MergeConflicts {
    /// `None` if a strategy resolves all of them.
    conflicts: Option<Conflicts>,
    choices: Choices,
    namespace: Arc<str>,
}

impl MergeConflicts {
    /// Returns the next conflict.
    pub async fn next(&mut self) -> Result<Option<MergeConflict>> {
        let Some(conflicts) = &mut self.conflicts else { return Ok(None) };
        let object = |record: Option<Record>| {
            record.map(|record| Object::from_record(&record, &self.namespace)).transpose()
        };
        while let Some(conflict) = conflicts.next().await? {
            let path = ObjectPath::from_key(&conflict.key)?;
            if self.choices.side(path.as_str()).is_none() {
                return Ok(Some(MergeConflict {
                    path,
                    base: object(conflict.base)?,
                    source: object(conflict.source)?,
                    destination: object(conflict.dest)?,
                }));
            }
        }
        Ok(None)
    }
}

impl Context {
    /// Lists the conflicts of merging `source` into `destination`.
    pub async fn ref_conflicts(
        &self,
        repository: &RepositoryName,
        source: &RefExpression,
        destination: &RefExpression,
    ) -> Result<MergeConflicts> {
        self.conflicts_of_refs(repository, [destination, source], Strategy::Refuse, &Choices::default()).await
    }

    /// Lists the paths for which [`Catalog::merge`](crate::Catalog::merge) would fail with
    /// [`Code::MergeConflict`].
    pub async fn merge_conflicts(
        &self,
        repository: &RepositoryName,
        merge: &MergeRequest,
    ) -> Result<MergeConflicts> {
        merge.check()?;
        let destination = RefExpression::parse(merge.destination.as_str())?;
        let refs = [&destination, &merge.source];
        self.conflicts_of_refs(repository, refs, merge.strategy, &merge.choices).await
    }

    /// Lists the conflicts of [`Catalog::cherry_pick`](crate::Catalog::cherry_pick).
    pub async fn cherry_pick_conflicts(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
    ) -> Result<MergeConflicts> {
        self.pick_conflicts(repository, pick, Direction::CherryPick).await
    }

    /// Lists the conflicts of [`Catalog::revert`](crate::Catalog::revert).
    pub async fn revert_conflicts(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
    ) -> Result<MergeConflicts> {
        self.pick_conflicts(repository, pick, Direction::Revert).await
    }

    async fn conflicts_of_refs(
        &self,
        repository: &RepositoryName,
        refs: [&RefExpression; 2],
        strategy: Strategy,
        choices: &Choices,
    ) -> Result<MergeConflicts> {
        let snapshot = self.snapshot().await?;
        let repository = load_repository(&snapshot, repository).await?;
        let mut commits = Vec::new();
        for side in refs {
            commits.push(resolve(self, &snapshot, &repository, side).await?.committed(side)?.commit);
        }
        let base = self.base_tree(&snapshot, &repository, commits[0], commits[1]).await?;
        let destination = self.live_tree(&snapshot, &repository, &commits[0]).await?;
        let source = self.live_tree(&snapshot, &repository, &commits[1]).await?;
        self.conflicts(repository, Sides { base, destination, source }, strategy, choices).await
    }

    async fn pick_conflicts(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
        direction: Direction,
    ) -> Result<MergeConflicts> {
        pick.choices.check()?;
        let snapshot = self.snapshot().await?;
        let repository = load_repository(&snapshot, repository).await?;
        let branch = load_branch(&snapshot, &repository, &pick.branch).await?;
        let picked = resolve(self, &snapshot, &repository, &pick.commit).await?.committed(&pick.commit)?;
        let destination = self.live_tree(&snapshot, &repository, &branch.head).await?;
        let sides = sides(self, &snapshot, &repository, pick, picked.commit, destination, direction).await?;
        self.conflicts(repository, sides, pick.strategy, &pick.choices).await
    }

    async fn conflicts(
        &self,
        repository: RepositoryRecord,
        sides: Sides,
        strategy: Strategy,
        choices: &Choices,
    ) -> Result<MergeConflicts> {
        let ranges = self.ranges(&repository).await?;
        let Sides { base, destination, source } = sides;
        let conflicts = (strategy == Strategy::Refuse)
            .then(|| Conflicts::new(ranges, self.pool(), base, destination, source));
        Ok(MergeConflicts { conflicts, choices: choices.clone(), namespace: repository.storage_namespace })
    }
}

/// Returns the error for a merge that conflicts on these paths.
pub(crate) fn conflict_error(branch: &BranchName, paths: &[String]) -> Error {
    let named: Vec<String> = paths.iter().take(NAMED_CONFLICTS).map(|path| format!("'{path}'")).collect();
    let more = match paths.len().saturating_sub(NAMED_CONFLICTS) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    let count = match paths.len() {
        1 => "1 path conflicts".to_owned(),
        count => format!("{count} paths conflict"),
    };
    let message = format!("{count} on branch '{branch}': {}{more}", named.join(", "));
    Error::new(Code::MergeConflict, paths.first().cloned().unwrap_or_default(), message)
}
