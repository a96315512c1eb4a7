//! Requests for the conflicts of merges, cherry-picks and reverts.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_tree::Strategy;
use braid_types::{RefExpression, RepositoryName, Result};

use super::head_update::HeadUpdate;
use super::merge::MergeRequest;
use super::pick::{PickRequest, sides};
use crate::context::Context;
use crate::guards::gc::load_live_tree;
use crate::guards::resolution::resolve;
use crate::model::choices::Choices;
use crate::operation::history::merge_base::{MergeBase, create_base_builder};
use crate::operation::merge::Merger;
use crate::operation::merge::conflicts::MergeConflicts;
use crate::operation::merge::rows::RowRequest;
use crate::operation::merge::sides::{Direction, MergeRules};
use crate::scope::Scope;
use crate::transaction::load::{load_branch, load_repository};

/// Lists the conflicts of merging `source` into `destination`.
#[boxed]
pub async fn list_ref_conflicts(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    source: &RefExpression,
    destination: &RefExpression,
) -> Result<MergeConflicts> {
    let rules = MergeRules {
        strategy: Strategy::Refuse,
        choices: &Choices::default(),
        combines: None,
        follows_moves: false,
    };
    find_conflicts_of_refs(context, scope, repository, [destination, source], rules, None).await
}

/// Lists the paths for which [`Catalog::merge`](crate::Catalog::merge) would fail with
/// [`Code::MergeConflict`](braid_types::Code::MergeConflict).
#[boxed]
pub async fn list_merge_conflicts(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    merge: &MergeRequest,
) -> Result<MergeConflicts> {
    merge.check()?;
    let destination = RefExpression::parse(merge.destination.as_str())?;
    let refs = [&destination, &merge.source];
    find_conflicts_of_refs(context, scope, repository, refs, merge.rules()?, Some(&merge.text.metadata)).await
}

/// Lists the conflicts of [`Catalog::cherry_pick`](crate::Catalog::cherry_pick).
#[boxed]
pub async fn list_cherry_pick_conflicts(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    pick: &PickRequest,
) -> Result<MergeConflicts> {
    find_pick_conflicts(context, scope, repository, pick, Direction::CherryPick).await
}

/// Lists the conflicts of [`Catalog::revert`](crate::Catalog::revert).
#[boxed]
pub async fn list_revert_conflicts(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    pick: &PickRequest,
) -> Result<MergeConflicts> {
    find_pick_conflicts(context, scope, repository, pick, Direction::Revert).await
}

/// `metadata` is that of the merge, if a whole request is asked about.
async fn find_conflicts_of_refs(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    refs: [&RefExpression; 2],
    rules: MergeRules<'_>,
    metadata: Option<&BTreeMap<String, String>>,
) -> Result<MergeConflicts> {
    let snapshot = context.stream_snapshot(scope).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let mut commits = Vec::new();
    for side in refs {
        commits.push(resolve(context, scope, &snapshot, &repository, side).await?.committed(side)?.commit);
    }
    let names = refs.map(RefExpression::base);
    let rows = RowRequest::new(metadata.unwrap_or(&BTreeMap::new()), scope.guard(), &repository.name, names)?;
    let mut merger =
        Merger::new(create_base_builder(context, &snapshot, &repository).await?, true).with_rows(rows);
    if let Some(metadata) = metadata {
        merger = merger.with_metadata(metadata);
    }
    let (sides, base) = merger.sides_of([commits[0], commits[1]], None).await?;
    merger.conflicts(sides, &base, rules).await
}

async fn find_pick_conflicts(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    pick: &PickRequest,
    direction: Direction,
) -> Result<MergeConflicts> {
    pick.choices.check()?;
    let snapshot = context.stream_snapshot(scope).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let branch = load_branch(&snapshot, &repository, &pick.branch).await?;
    let picked =
        resolve(context, scope, &snapshot, &repository, &pick.commit).await?.committed(&pick.commit)?;
    let destination = load_live_tree(context, &snapshot, &repository, &branch.head).await?;
    let sides =
        sides(context, &snapshot, &repository, pick, picked.commit, (branch.head, destination), direction)
            .await?;
    let rows = pick.ask_for_rows(scope.guard(), &repository.name)?;
    let merger =
        Merger::new(create_base_builder(context, &snapshot, &repository).await?, true).with_rows(rows);
    merger.conflicts(sides, &MergeBase::default(), pick.rules()?).await
}
