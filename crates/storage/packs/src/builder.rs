//! A builder that adds commits to packs.

use std::collections::HashMap;
use std::mem::take;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Code, Commit, CommitId, Error, Random, Result};
use bytes::Bytes;

use crate::collected::Remaining;
use crate::commit_row::CommitRow;
use crate::expansion::Expansion;
use crate::path_row::PathRow;
use crate::relocation_row::RelocationRow;
use crate::route::Route;
use crate::run::{Output, Row};
use crate::touched::{Touched, path_after};
use crate::{
    DataVersion, Graph, Leg, Link, Manifest, Packs, PathChange, Position, PrefixChange, PrefixRow, Sizes,
    Trees, Witness,
};

/// A file among the path packs that is no Parquet. A query over all of them then fails with its name, instead of missing changes.
const NOTICE_NAME: &str = "incomplete-without-prefix-packs.parquet";
const NOTICE: &str = "\
The changes of large directories are not in this folder, but have one row each in ../prefixes/.
Query paths/*[0-9].parquet together with prefixes/*.parquet.
To get a row for every path, run `braid repo options REPOSITORY --packs paths` and `braid pack REPOSITORY`.
";

/// Writes new files beside existing packs. Nothing changes for readers until the new manifest is published.
pub struct Builder {
    output: Output,
    manifest: Manifest,
    packed: Arc<Graph>,
    added: HashMap<CommitId, Position>,
    commits: Vec<CommitRow>,
    changes: Vec<PathRow>,
    relocations: Vec<RelocationRow>,
    buffered: usize,
    /// The packed rows in their order, and then the new ones.
    prefixes: Vec<PrefixRow>,
    are_prefixes_changed: bool,
}

impl Builder {
    /// Creates a builder that extends `packs`.
    pub fn new(packs: &Packs, sizes: Sizes, random: &dyn Random) -> Self {
        let version = packs.manifest.version + 1;
        let builder = u128::from_be_bytes(random.bytes());
        Self {
            output: Output { store: Arc::clone(&packs.store), sizes, version, builder, files: 0 },
            manifest: Manifest { version, ..packs.manifest.clone() },
            packed: Arc::clone(packs.graph()),
            added: HashMap::new(),
            commits: Vec::new(),
            changes: Vec::new(),
            relocations: Vec::new(),
            buffered: 0,
            prefixes: packs.prefixes().to_vec(),
            are_prefixes_changed: false,
        }
    }

    /// Adds a commit that is not packed yet, and returns its position.
    ///
    /// # Errors
    /// [`Code::CommitNotFound`] if one of its parents was not added before.
    pub fn add_commit(&mut self, id: CommitId, commit: &Commit) -> Result<Position> {
        let find = |parent| self.added.get(parent).copied().or_else(|| self.packed.position(parent));
        let parents: Vec<Position> =
            commit.parents.iter().map(find).collect::<Option<_>>().ok_or_else(|| {
                Error::new(
                    Code::CommitNotFound,
                    id.to_hex(),
                    format!("commit '{id}' cannot be packed before its parents"),
                )
            })?;
        let position = self.packed.positions().end + self.commits.len() as Position;
        self.added.insert(id, position);
        self.commits.push(CommitRow::new(position, id, commit, &parents));
        Ok(position)
    }

    /// Adds a change of the commit at `position`.
    #[boxed]
    pub async fn add_change(&mut self, position: Position, change: PathChange) -> Result<()> {
        let row = PathRow::new(position, change);
        self.buffered += row.weight();
        self.changes.push(row);
        self.write_if_full().await
    }

    /// Declares that the relocations of all commits from this position on are added, now or earlier.
    pub fn record_relocations_from(&mut self, position: Position) {
        self.manifest.relocations_from =
            Some(position.min(self.manifest.relocations_from.unwrap_or(position)));
    }

    /// Adds a change by which the commit at `position` has the same content at another address.
    #[boxed]
    pub async fn add_relocation(&mut self, position: Position, change: PathChange) -> Result<()> {
        for entry in [change.old, change.new].into_iter().flatten() {
            let row = RelocationRow { position, version: DataVersion::new(&change.path, entry) };
            self.buffered += row.weight();
            self.relocations.push(row);
        }
        self.write_if_full().await
    }

    async fn write_if_full(&mut self) -> Result<()> {
        if self.buffered >= self.output.sizes.buffer {
            self.write_changes().await?;
        }
        Ok(())
    }

    /// Adds a change of a whole directory by the commit that was added last. The first witness is that commit, or its first parent if
    /// the directory was removed.
    pub fn add_prefix(&mut self, change: PrefixChange) {
        let commit = self.commits.last().expect("a commit is added before its changes");
        let origin = commit.first_parent().filter(|_| !change.is_added).unwrap_or(commit.position);
        self.prefixes.push(PrefixRow { position: commit.position, change, route: Route::at(origin) });
        self.are_prefixes_changed = true;
    }

    /// Replaces the witness of the prefix row with this index in `packs`, which are those that the builder extends. The paths that
    /// were changed on the way get rows of their own. Without a new witness, all do.
    #[boxed]
    pub async fn replace_witness(
        &mut self,
        packs: &Packs,
        trees: &dyn Trees,
        index: usize,
        witness: Option<Witness>,
    ) -> Result<()> {
        let mut row = packs.prefixes()[index].clone();
        match witness {
            Some(Witness { legs, tree }) => {
                let written = self.expand_changed(packs, trees, &row, &legs).await?;
                row.change.paths = row.change.paths.saturating_sub(written);
                row.change.tree = tree;
                row.route.extend(&legs);
            }
            None => {
                self.expand_all(packs, trees, &row).await?;
                row.change.paths = 0;
            }
        }
        self.prefixes[index] = row;
        self.are_prefixes_changed = true;
        Ok(())
    }

    async fn expand_all(&mut self, packs: &Packs, trees: &dyn Trees, row: &PrefixRow) -> Result<()> {
        let mut expansion = Expansion::open(packs, trees, row, &row.span()).await?;
        while let Some(change) = expansion.next().await? {
            self.add_change(row.position, change).await?;
        }
        Ok(())
    }

    /// Returns the number of new rows. The row's paths and the changes of `legs` skip ahead to each other, so the work grows with
    /// the fewer of them.
    async fn expand_changed(
        &mut self,
        packs: &Packs,
        trees: &dyn Trees,
        row: &PrefixRow,
        legs: &[Leg],
    ) -> Result<u64> {
        let span = row.span();
        let mut touched = Touched::open(packs, legs, &span).await?;
        let mut expansion = Expansion::open(packs, trees, row, &span).await?;
        let mut from = span.start.clone();
        let mut written = 0;
        while let Some(next) = touched.first_from(&from).await?
            && span.reaches(&next.start)
        {
            if next.start > from {
                expansion.skip_to(&next.start).await?;
            }
            let Some(change) = expansion.next().await? else { break };
            from = path_after(&change.path);
            if touched.first_from(&change.path).await?.is_some_and(|changed| changed.contains(&change.path)) {
                self.add_change(row.position, change).await?;
                written += 1;
            }
        }
        Ok(written)
    }

    /// Rewrites the packed changes without the entries that only collected commits have.
    pub async fn forget_collected(&mut self, is_collected: impl Fn(&CommitId) -> bool) -> Result<()> {
        let remaining = Remaining::new(&self.packed, &self.prefixes, is_collected);
        self.output.rewrite(&mut self.manifest.paths, |rows| remaining.clear_entries(rows)).await
    }

    /// Rewrites the packed commits, so that those at these positions have these links, which must be all that they lack.
    #[boxed]
    pub async fn add_links(&mut self, links: &HashMap<Position, Link>) -> Result<()> {
        self.manifest.has_rollbacks = true;
        if links.is_empty() {
            return Ok(());
        }
        let add = |rows: &mut [CommitRow]| {
            for row in rows {
                row.link = links.get(&row.position).copied().or(row.link);
            }
        };
        self.output.rewrite(&mut self.manifest.graph, add).await
    }

    /// Writes the remaining rows, and returns the manifest of the old and the new commits.
    #[boxed]
    pub async fn finish(mut self) -> Result<Manifest> {
        self.write_changes().await?;
        if self.are_prefixes_changed {
            self.write_prefixes().await?;
        }
        self.output.append(&mut self.manifest.graph, self.commits).await?;
        Ok(self.manifest)
    }

    async fn write_prefixes(&mut self) -> Result<()> {
        let mut rows = take(&mut self.prefixes);
        rows.retain(|row| row.change.paths > 0);
        rows.sort_unstable_by(|one, other| one.key().cmp(&other.key()));
        if rows.is_empty() {
            self.manifest.notice = None;
        } else if self.manifest.notice.is_none() {
            let Output { store, version, builder, .. } = &self.output;
            let name = format!("{}/{version}-{builder:032x}-{NOTICE_NAME}", PathRow::FOLDER);
            store.write(&name, Bytes::from_static(NOTICE.as_bytes())).await?;
            self.manifest.notice = Some(name);
        }
        self.manifest.prefix_paths = rows.iter().map(|row| row.change.paths).sum();
        self.manifest.prefixes.clear();
        self.output.append(&mut self.manifest.prefixes, rows).await
    }

    async fn write_changes(&mut self) -> Result<()> {
        self.buffered = 0;
        self.relocations.sort_unstable_by(|one, other| one.key().cmp(&other.key()));
        self.output.append(&mut self.manifest.relocations, take(&mut self.relocations)).await?;
        self.changes.sort_unstable_by(|one, other| one.key().cmp(&other.key()));
        self.output.append(&mut self.manifest.paths, take(&mut self.changes)).await
    }
}
