//! Grafts, which replace a prefix of a branch with the same prefix of a tree.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_tree::{TreeId, Value};
use braid_types::{BranchName, MetarangeId, ObjectPath, PathPrefix, RepositoryName, Result};
use bytes::Bytes;

use super::change::{BranchSnapshot, StructuralChange, StructuralDecision};
use super::draft::effects;
use super::move_objects::check_directory;
use super::small_directory::Contents;
use crate::context::Context;
use crate::model::request_context::RequestContext;
use crate::operation::read::digest::check_expected_changes;
use crate::operation::structure::restructure::restructure;
use crate::record::Layer;
use crate::scope::Scope;
use crate::transaction::branch_state::is_clean;
use crate::transaction::write::WriteRequest;
use crate::view::View;

/// Replaces a prefix with a tree's content under it.
struct Graft<'a> {
    prefix: &'a PathPrefix,
    tree: TreeId,
}

/// Gives directories and objects the content of the branch's head. None of them is in another.
pub(crate) struct Restoration<'a> {
    pub scope: &'a dyn Scope,
    branch: &'a BranchName,
    prefixes: &'a [PathPrefix],
    objects: &'a [ObjectPath],
}

/// Replaces the directory `prefix` of a branch with the entries that `tree` has under the same prefix, in
/// one transaction whose cost does not depend on their number. The tree must be stored in the
/// repository's namespace, and stay there. Existing entries under the prefix are hidden, and the rest of
/// the tree is ignored.
///
/// # Errors
/// [`Code::InvalidPath`](braid_types::Code::InvalidPath) if the prefix does not end in `/`;
/// [`Code::Busy`](braid_types::Code::Busy) if the branch has too many layers already.
#[boxed]
pub async fn graft_tree(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
    prefix: &PathPrefix,
    tree: MetarangeId,
    by: &RequestContext,
) -> Result<()> {
    check_directory(prefix)?;
    let of = tree.to_hex();
    let request = by.of("graft", &[repository.as_str(), branch.as_str(), prefix.as_str(), &of]);
    let graft = Graft { prefix, tree: Some(tree) };
    restructure(context, repository, branch, &request, &graft).await.map(|_| ())
}

/// Drops the uncommitted changes under prefixes and of objects, which restores the head's content there. None of them may be
/// in another.
pub(crate) async fn reset_prefixes(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    branch: &BranchName,
    prefixes: &[PathPrefix],
    objects: &[ObjectPath],
    request: &WriteRequest<'_>,
) -> Result<bool> {
    restructure(context, repository, branch, request, &Restoration { scope, branch, prefixes, objects }).await
}

#[boxed]
impl StructuralChange for Restoration<'_> {
    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<StructuralDecision> {
        let mut names = self.prefixes.to_vec();
        for path in self.objects {
            names.push(PathPrefix::new(path.as_str())?);
        }
        check_expected_changes(scene.context, self.scope, &scene.repository.name, self.branch, &names)
            .await?;
        // A clean branch stays clean.
        if is_clean(&scene.snapshot, &scene.branch).await? {
            return Ok(StructuralDecision::Nothing);
        }
        let (tree, mut entries, mut layers) = (scene.branch.base, Vec::new(), Vec::new());
        for prefix in self.prefixes {
            let graft = Graft { prefix, tree };
            let (rewritten, pushed) = effects(graft.decide(scene).await?);
            entries.extend(rewritten);
            layers.extend(pushed);
        }
        let committed = View::committed(tree, scene.view.ranges.clone());
        for path in self.objects {
            let key = Bytes::copy_from_slice(path.as_bytes());
            let value = committed.get(&scene.snapshot, &key).await?.map(|record| record.value);
            entries.push((key, value));
        }
        Ok(if entries.is_empty() && layers.is_empty() {
            StructuralDecision::Nothing
        } else {
            StructuralDecision::Stack(entries, layers)
        })
    }
}

#[boxed]
impl StructuralChange for Graft<'_> {
    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<StructuralDecision> {
        let given = View::committed(self.tree, scene.view.ranges.clone());
        let seen = scene.contents(self.prefix.as_bytes()).await?;
        let given = scene.contents_of(&given, self.prefix.as_bytes()).await?;
        Ok(match (seen, given) {
            (Contents::Few(seen), Contents::Few(given)) => {
                let mut entries: BTreeMap<Bytes, Option<Value>> = BTreeMap::new();
                entries.extend(seen.iter().map(|entry| (entry.key.clone(), None)));
                entries.extend(given.iter().map(|entry| (entry.key.clone(), Some(entry.value.clone()))));
                for same in seen.iter().filter(|entry| given.contains(entry)) {
                    entries.remove(&same.key);
                }
                match entries.is_empty() {
                    true => StructuralDecision::Nothing,
                    false => StructuralDecision::Rewrite(entries.into_iter().collect()),
                }
            }
            _ => StructuralDecision::Push(build_graft_layer(self.prefix, self.tree)),
        })
    }
}

/// Returns the layer for a graft. Grafting the empty tree empties the prefix.
pub fn build_graft_layer(prefix: &PathPrefix, tree: TreeId) -> Layer {
    match tree {
        Some(tree) => Layer::Grafted { prefix: prefix.clone(), tree },
        None => Layer::Erased(prefix.clone()),
    }
}
