//! The repository, and branches that differ from its main one.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context;
use braid_client::{Client, CommitTree, CreateBranch, CreateRepository};
use braid_tree::{Pool, RangeStore, Record, TreeError, TreeFormat, TreeId, build, fold, open_tree};
use braid_types::{BranchName, RefExpression, RepositoryName, Time};
use futures::stream;

use super::installation::Installation;
use crate::data::{self, Addresses};

/// Entries of a tree of 1,000 ranges.
const DEFAULT_ENTRIES: usize = 7_080_000;

/// Entries that are changed at a time.
pub(in crate::service) const CHANGES: usize = 10_000;

/// In so many directories, if not everywhere.
const DIRECTORIES: usize = 10;

/// Where changes lie.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::service) enum Where {
    /// In a few directories.
    Few,
    /// All over the ranges.
    All,
}

/// Of the same place, two sides change other paths in the same ranges.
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
    /// What the branch `main` has.
    pub(in crate::service) base: TreeId,
    /// The date of commits; now if there is none.
    pub(in crate::service) date: Option<Time>,
}

impl Where {
    /// The branch that theirs are committed on.
    pub(in crate::service) fn theirs(self) -> &'static str {
        match self {
            Self::Few => "theirs-few",
            Self::All => "theirs-all",
        }
    }

    /// The numbers of the paths that a side changes.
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
    /// Makes the repository, with the branches of the other side.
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

    /// Makes the repository and its first tree, which is not committed. `adapt` may change each record.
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
        Ok(Self { repository, entries, bytes: 0, trees, pool, format, base, date: None })
    }

    /// How many ranges the branch `main` has.
    pub(in crate::service) async fn ranges(&self) -> anyhow::Result<usize> {
        Ok(open_tree(&*self.trees, self.base).await?.ranges().len())
    }

    /// Makes a branch at `main`.
    pub(in crate::service) async fn branch(&self, client: &Client, name: &str) -> anyhow::Result<BranchName> {
        let (repository, name) = (self.repository.clone(), BranchName::new(name)?);
        let source = RefExpression::parse("main")?;
        client.create_branch(CreateBranch { repository, name: name.clone(), source, hidden: false }).await?;
        Ok(name)
    }

    /// Makes a branch with a commit of a side's changes. Each seed gives other content.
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

    /// Makes the first tree of `main` with other content at the paths of these numbers.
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
            date: self.date,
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
