//! The repository, and branches that differ from `main`.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context;
use braid_client::{Client, CommitTree, CreateBranch, CreateRepository};
use braid_tree::{Pool, RangeStore, Record, TreeError, TreeFormat, TreeId, build, fold, open_tree};
use braid_types::{BranchName, RefExpression, RepositoryName};
use futures::stream;

use super::installation::Installation;
use crate::data::{self, Addresses};

/// Entries of a tree of 1,000 ranges.
const DEFAULT_ENTRIES: usize = 7_080_000;

/// Entries per set of changes.
pub(in crate::service) const CHANGES: usize = 10_000;

/// Number of directories changed, unless changes are spread everywhere.
const DIRECTORIES: usize = 10;

/// The distribution of changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::service) enum Where {
    /// In a few directories.
    Few,
    /// Across all ranges.
    All,
}

/// A side of a merge. For the same distribution, the two sides change different paths in the same ranges.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::service) enum Side {
    Ours,
    Theirs,
}

/// The repository.
pub(in crate::service) struct Lake {
    pub(in crate::service) repository: RepositoryName,
    pub(in crate::service) entries: usize,
    /// The stored size of the tree of `main`.
    pub(in crate::service) bytes: u64,
    trees: Arc<dyn RangeStore>,
    pool: Pool,
    format: TreeFormat,
    /// The tree of `main`.
    pub(in crate::service) base: TreeId,
}

impl Where {
    /// Returns the branch that holds the other side's commit.
    pub(in crate::service) fn theirs(self) -> &'static str {
        match self {
            Self::Few => "theirs-few",
            Self::All => "theirs-all",
        }
    }

    /// Returns the indexes of the paths that a side changes.
    pub(in crate::service) fn changed(self, entries: usize, side: Side) -> Vec<usize> {
        let (parts, step) = (CHANGES / DIRECTORIES, entries / CHANGES);
        let parts_of = |first: usize| data::in_directories(DIRECTORIES, entries, first..first + parts);
        match (self, side) {
            (Self::Few, Side::Ours) => parts_of(0).collect(),
            (Self::Few, Side::Theirs) => parts_of(parts).collect(),
            (Self::All, Side::Ours) => (0..CHANGES).map(|number| number * step).collect(),
            (Self::All, Side::Theirs) => (0..CHANGES).map(|number| number * step + step / 2).collect(),
        }
    }
}

impl Lake {
    /// Creates the repository and the other side's branches.
    pub(in crate::service) async fn make(installation: &Installation) -> anyhow::Result<Self> {
        let client = installation.unmeasured_node()?;
        let mut lake = Self::build(&client, &installation.namespace, installation.trees()?, Ok).await?;
        lake.bytes = installation.take_counts().operations.iter().map(|count| count.bytes_in).sum();
        lake.commit(&client, BranchName::new("main")?, lake.base).await?;
        for place in [Where::Few, Where::All] {
            lake.change(&client, place.theirs(), place, Side::Theirs, 2).await?;
        }
        Ok(lake)
    }

    /// Creates the repository and its first tree, without committing it. `adapt` may change each record.
    pub(in crate::service) async fn build(
        client: &Client,
        namespace: &str,
        trees: Arc<dyn RangeStore>,
        adapt: fn(Record) -> Result<Record, TreeError>,
    ) -> anyhow::Result<Self> {
        let create = CreateRepository {
            name: RepositoryName::new("lake")?,
            storage_namespace: Some(namespace.to_owned()),
            default_branch: Some(BranchName::new("main")?),
        };
        let (repository, entries, pool) =
            (client.create_repository(create).await?.name, entries()?, Pool::new(2));
        let format = TreeFormat::version(TreeFormat::LATEST).context("the latest version is one")?;
        let base = build(
            &trees,
            &pool,
            &format,
            stream::iter(data::records(1, entries, Addresses::Batched).map(adapt)),
        )
        .await?
        .tree;
        Ok(Self { repository, entries, bytes: 0, trees, pool, format, base })
    }

    /// Returns the number of ranges of `main`.
    pub(in crate::service) async fn ranges(&self) -> anyhow::Result<usize> {
        Ok(open_tree(&*self.trees, self.base).await?.range_count())
    }

    /// Creates a branch from `main`.
    pub(in crate::service) async fn branch(&self, client: &Client, name: &str) -> anyhow::Result<BranchName> {
        let (repository, name) = (self.repository.clone(), BranchName::new(name)?);
        let source = RefExpression::parse("main")?;
        client.create_branch(CreateBranch { repository, name: name.clone(), source, hidden: false }).await?;
        Ok(name)
    }

    /// Creates a branch with a commit of a side's changes. Each seed produces different content.
    pub(in crate::service) async fn change(
        &self,
        client: &Client,
        name: &str,
        place: Where,
        side: Side,
        seed: u64,
    ) -> anyhow::Result<BranchName> {
        let tree = self.rewritten(seed, place.changed(self.entries, side)).await?;
        let branch = self.branch(client, name).await?;
        self.commit(client, branch.clone(), tree).await?;
        Ok(branch)
    }

    /// Creates a copy of the first tree of `main` with new content at the paths with these indexes.
    pub(in crate::service) async fn rewritten(&self, seed: u64, paths: Vec<usize>) -> anyhow::Result<TreeId> {
        let changes = stream::iter(data::rewritten(seed, paths).into_iter().map(Ok));
        Ok(fold(&self.trees, &self.pool, &self.format, self.base, changes).await?.tree)
    }

    pub(in crate::service) async fn commit(
        &self,
        client: &Client,
        branch: BranchName,
        tree: TreeId,
    ) -> anyhow::Result<()> {
        let commit = CommitTree {
            repository: self.repository.clone(),
            branch,
            metarange_id: tree.context("the tree has entries")?,
            message: "a tree".to_owned(),
            metadata: BTreeMap::new(),
            date: None,
        };
        client.commit_tree(commit).await?;
        Ok(())
    }
}

fn entries() -> anyhow::Result<usize> {
    let entries = match std::env::var("ENTRIES") {
        Ok(entries) => entries.parse().with_context(|| format!("ENTRIES is '{entries}', not a number"))?,
        Err(_) => DEFAULT_ENTRIES,
    };
    let least = DIRECTORIES * data::PARTS_A_DAY;
    anyhow::ensure!(entries >= least, "ENTRIES {entries} is below {least}");
    Ok(entries)
}
