//! Replacing the witnesses of prefix rows before their trees go.
//!
//! GC packs before it puts commits into quarantine, and again before it deletes their trees. No builder chooses a witness that has
//! expired, and one that chose it earlier loses the race for the manifest against that second packing. Only a witness that has lost a
//! file cannot be replaced, and GC keeps the rest of its tree.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_packs::{Builder, Crossing, Fate, Leg, Manifest, Packs, Position, PrefixRow, Successors, Witness};
use braid_tree::TreeId;
use braid_types::{CommitId, MetarangeId, Result};

use crate::context::Context;
use crate::graph::Ancestry;
use crate::guards::packed::load_packs;
use crate::operation::history::pack::rows::is_same_under;
use crate::operation::history::witness_trees::load_witness_trees;
use crate::ports::storage::Folder;
use crate::record::gc::{CommitExpiry, GcKey};
use crate::record::{self, RepositoryRecord, Row};
use crate::transaction::commits::RepositoryCommits;
use crate::transaction::load::load_branch;

/// Number of commits whose fates are read together.
const COMMITS_AT_ONCE: usize = 512;
/// Number of merges that are tried for a directory whose line ends.
const CROSSINGS: usize = 4;

/// The witnesses of one manifest.
pub(super) struct Witnesses<'a> {
    pub(super) context: &'a Context,
    pub(super) repository: &'a RepositoryRecord,
    pub(super) packs: &'a Packs,
    /// The commits that GC is about to put into quarantine.
    pub(super) expiring: &'a HashSet<CommitId>,
}

/// Returns the trees that the packs need of commits with such a fate.
#[boxed]
pub async fn find_trees_of_witnesses(
    context: &Context,
    repository: &RepositoryRecord,
    is_wanted: fn(Fate) -> bool,
) -> Result<HashSet<MetarangeId>> {
    let manifest = load_packs(&context.snapshot().await?, repository).await?.manifest;
    if !manifest.has_prefixes() {
        return Ok(HashSet::new());
    }
    let packs = context.packs.open(context.files(repository, Folder::Packs)?, manifest).await?;
    let witnesses = Witnesses { context, repository, packs: &packs, expiring: &HashSet::new() };
    let rows = witnesses.rows_where(is_wanted).await?;
    Ok(rows.into_iter().map(|index| packs.prefixes()[index].change.tree).collect())
}

#[boxed]
impl Witnesses<'_> {
    /// Returns the next manifest, in which no witness is leaving; `None` if that is so already.
    pub(super) async fn replace_leaving(&self) -> Result<Option<Manifest>> {
        let due = self.rows_where(Fate::is_leaving).await?;
        if due.is_empty() {
            return Ok(None);
        }
        let graph = self.packs.graph();
        let fates = self.fates(graph.positions().collect()).await?;
        let successors = Successors::new(graph, &fates, &self.default_head().await?);
        self.replace(due, Some(&successors)).await.map(Some)
    }

    /// Returns the next manifest, which has path rows in place of prefix rows; `None` if there are none whose witness is left.
    pub(super) async fn expand_all(&self) -> Result<Option<Manifest>> {
        let due = self.rows_where(|fate| fate != Fate::Collected).await?;
        if due.is_empty() { Ok(None) } else { self.replace(due, None).await.map(Some) }
    }

    async fn replace(&self, rows: Vec<usize>, successors: Option<&Successors<'_>>) -> Result<Manifest> {
        let Self { context, repository, packs, .. } = *self;
        let trees = load_witness_trees(context, repository).await?;
        let mut builder = Builder::new(packs, context.settings.pack_sizes, context.random());
        for index in rows {
            let witness = match successors {
                Some(successors) => self.successor(&packs.prefixes()[index], successors).await?,
                None => None,
            };
            builder.replace_witness(packs, &trees, index, witness).await?;
        }
        builder.finish().await
    }

    async fn successor(&self, row: &PrefixRow, successors: &Successors<'_>) -> Result<Option<Witness>> {
        if let Some(leg) = successors.descendant(row.witness()) {
            return self.witness_after(vec![leg]).await;
        }
        for Crossing { before, after } in successors.crossings(row.witness(), CROSSINGS) {
            let trees = [self.tree(before.to).await?, self.tree(after.from).await?];
            if is_same_under(self.context, self.repository, trees, &row.change.prefix).await? {
                return self.witness_after(vec![before, after]).await;
            }
        }
        Ok(None)
    }

    async fn witness_after(&self, legs: Vec<Leg>) -> Result<Option<Witness>> {
        let tree = self.tree(legs[legs.len() - 1].to).await?;
        Ok(tree.map(|tree| Witness { legs, tree }))
    }

    async fn tree(&self, position: Position) -> Result<TreeId> {
        let snapshot = self.context.snapshot().await?;
        Ok(self
            .context
            .load_commit(&snapshot, self.repository, &self.packs.graph().id(position))
            .await?
            .metarange)
    }

    async fn default_head(&self) -> Result<Vec<Position>> {
        let Self { context, repository, packs, .. } = *self;
        let snapshot = context.snapshot().await?;
        let head = load_branch(&snapshot, repository, &repository.default_branch).await?.head;
        let commits = RepositoryCommits::new(context, &snapshot, repository);
        Ok(Ancestry::of(&commits, packs.graph(), head, true).await?.frontier)
    }

    /// Returns the indices of the prefix rows whose witnesses have such a fate.
    async fn rows_where(&self, is_due: fn(Fate) -> bool) -> Result<Vec<usize>> {
        let witnesses = self.packs.prefixes().iter().map(PrefixRow::witness).collect();
        let fates = self.fates(witnesses).await?;
        Ok((0..fates.len()).filter(|index| is_due(fates[*index])).collect())
    }

    async fn fates(&self, positions: Vec<Position>) -> Result<Vec<Fate>> {
        let repository = &self.repository.id;
        let mut fates = Vec::with_capacity(positions.len());
        for positions in positions.chunks(COMMITS_AT_ONCE) {
            let ids: Vec<_> = positions.iter().map(|position| self.packs.graph().id(*position)).collect();
            let keys_of = |id: &CommitId| {
                [record::commit::key(repository, id), GcKey::Expiry.key(repository, id.as_bytes())]
            };
            let keys: Vec<_> = ids.iter().flat_map(keys_of).collect();
            let rows = self.context.snapshot().await?.get_many(&keys).await?;
            for (id, [commit, expiry]) in ids.iter().zip(rows.as_chunks::<2>().0) {
                fates.push(match expiry.as_deref().map(CommitExpiry::from_row).transpose()? {
                    Some(expiry) if expiry.is_final => Fate::Collected,
                    None if commit.is_none() => Fate::Foreign,
                    None if !self.expiring.contains(id) => Fate::Kept,
                    _ => Fate::Expiring,
                });
            }
        }
        Ok(fates)
    }
}
