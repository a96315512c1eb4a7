//! A cluster with one large repository, and the calls that the benchmark makes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use braid_cache::{CacheOptions, RangeCache, RangeMemory};
use braid_client::{
    Client, CommitBranch, CommitTree, CopyObject, CreateBranch, CreateRepository, DeletePrefix, Diff,
    DiffMode, GetGcStatus, Merge, MergeStrategy, Pack, Retention, StartGc,
};
use braid_dev_s3::Settings;
use braid_objects::{Buckets, S3Buckets, StoreSet};
use braid_tree::TreeId;
use braid_types::{
    BranchName, GcOptions, GcState, ObjectPath, PathPrefix, RefExpression, RepositoryName, SystemClock,
    SystemRandom,
};
use futures::TryStreamExt;
use tempfile::TempDir;

use super::layout::Layout;
use super::thin_ranges::{GeneratingBucket, ThinRanges};
use super::trees::{Kind, TreeWriter};
use crate::service::cluster::stores::Cluster;
use crate::service::express::stores;
use crate::service::processes::Process;

const LARGE: &str = "large";
/// A repository of one object. A new node reads it to open its connections.
const TINY: &str = "tiny";

/// The large repository, whose branch `main` has the tree.
pub(super) struct Repository {
    pub(super) cluster: Cluster,
    pub(super) layout: Layout,
    pub(super) ranges: u64,
    _bucket: TempDir,
}

impl Repository {
    /// Makes the repository without a tree.
    pub(super) async fn empty(layout: Layout) -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new().prefix("braid-benches-").tempdir()?;
        let mut cluster = Cluster::start_in(Some(folder.path())).await?;
        cluster.s3.set(Settings::instant())?;
        cluster.environment.push(("BRAID_MEMORY_BUDGET", "1GiB".to_owned()));
        let client = cluster.local_node(stores(&cluster.s3))?;
        let (tiny, large) = (Calls::new(&client, TINY)?, Calls::new(&client, LARGE)?);
        tiny.commit_tree(tiny.create(&cluster, layout).await?.real(0..1).await?.0).await?;
        large.create(&cluster, layout).await?;
        Ok(Self { cluster, layout, ranges: 0, _bucket: folder })
    }

    /// Makes the repository. A thinned one is also collected and packed, by a node in this process that can read all its ranges.
    pub(super) async fn make(layout: Layout, kind: Kind) -> anyhow::Result<Self> {
        let Self { cluster, _bucket: folder, .. } = Box::pin(Self::empty(layout)).await?;
        let large = Calls::new(&cluster.local_node(stores(&cluster.s3))?, LARGE)?;
        let writer = large.tree_writer(&cluster, layout)?;
        let mut thin = ThinRanges::new(layout);
        thin.has_uploads = kind == Kind::Uploaded;
        let (tree, ranges) = match kind {
            Kind::Real => writer.real(0..layout.objects).await?,
            Kind::Thinned | Kind::Uploaded => writer.thinned(&mut thin).await?,
        };
        large.commit_tree(tree).await?;
        if kind != Kind::Real {
            let s3 = S3Buckets::new(&cluster.s3.config(), Arc::new(SystemClock), Arc::new(SystemRandom));
            let bucket = GeneratingBucket { stored: s3.bucket("lake"), thin: Arc::new(thin) };
            let client = cluster.local_node(Arc::new(StoreSet::new(None, Some(Arc::new(bucket)))))?;
            let large = Calls::new(&client, LARGE)?;
            client
                .set_retention(&large.repository, Retention { default_days: 30, branches: Vec::new() })
                .await?;
            futures::try_join!(large.collect(), large.pack())?;
        }
        Ok(Self { cluster, layout, ranges, _bucket: folder })
    }

    /// Starts a node that has nothing of the repository in memory.
    pub(super) async fn new_node(&self) -> anyhow::Result<(Process, Calls)> {
        let node = Process::start("metadata", &self.cluster.environment).await?;
        let client = self.cluster.client_of(&node)?;
        Calls::new(&client, TINY)?.stat("main", self.layout.path(0)).await?;
        Ok((node, Calls::new(&client, LARGE)?))
    }
}

/// Calls about one repository.
pub(super) struct Calls {
    client: Client,
    repository: RepositoryName,
}

impl Calls {
    fn new(client: &Client, repository: &str) -> anyhow::Result<Self> {
        Ok(Self { client: client.clone(), repository: RepositoryName::new(repository)? })
    }

    async fn create(&self, cluster: &Cluster, layout: Layout) -> anyhow::Result<TreeWriter> {
        let (name, namespace) = (self.repository.clone(), self.namespace());
        let create = CreateRepository { name, storage_namespace: Some(namespace), default_branch: None };
        self.client.create_repository(create).await?;
        self.tree_writer(cluster, layout)
    }

    fn namespace(&self) -> String {
        format!("s3://lake/{}", self.repository)
    }

    pub(super) fn tree_writer(&self, cluster: &Cluster, layout: Layout) -> anyhow::Result<TreeWriter> {
        let namespace = self.namespace();
        let objects = stores(&cluster.s3).open(&namespace.parse()?)?;
        let memory = Arc::new(RangeMemory::new(CacheOptions::none()));
        TreeWriter::new(Arc::new(RangeCache::new(memory, namespace, objects)), layout)
    }

    pub(super) async fn commit_tree(&self, tree: TreeId) -> anyhow::Result<()> {
        let commit = CommitTree {
            repository: self.repository.clone(),
            branch: BranchName::new("main")?,
            metarange_id: tree.context("the tree has entries")?,
            message: "a tree".to_owned(),
            metadata: BTreeMap::new(),
            date: None,
        };
        self.client.commit_tree(commit).await.map(drop).context("commit of the tree")
    }

    pub(super) async fn branch(&self, name: &str) -> anyhow::Result<()> {
        let (repository, name, source) =
            (self.repository.clone(), BranchName::new(name)?, RefExpression::parse("main")?);
        self.client
            .create_branch(CreateBranch { repository, name, source, hidden: false })
            .await
            .map(drop)
            .context("branch")
    }

    pub(super) async fn copy(&self, branch: &str, source: String, path: String) -> anyhow::Result<()> {
        let copy = CopyObject {
            repository: self.repository.clone(),
            reference: RefExpression::parse(branch)?,
            source: ObjectPath::new(source)?,
            branch: BranchName::new(branch)?,
            path: ObjectPath::new(path)?,
            metadata: None,
            if_absent: false,
            if_etag: None,
            if_generation: None,
        };
        self.client.copy_object(copy).await.map(drop).context("copy")
    }

    pub(super) async fn delete(&self, branch: &str, prefix: &str) -> anyhow::Result<()> {
        let (repository, branch) = (self.repository.clone(), BranchName::new(branch)?);
        let delete = DeletePrefix { repository, branch, prefix: PathPrefix::new(prefix)? };
        self.client.delete_prefix(delete).await.map(drop).context("delete")
    }

    pub(super) async fn commit(&self, branch: &str) -> anyhow::Result<()> {
        let commit = CommitBranch {
            repository: self.repository.clone(),
            branch: BranchName::new(branch)?,
            message: "a change".to_owned(),
            metadata: BTreeMap::new(),
            allow_empty: false,
            date: None,
        };
        self.client.commit(commit).await.map(drop).context("commit")
    }

    pub(super) async fn merge(&self, source: &str) -> anyhow::Result<()> {
        let merge = Merge {
            repository: self.repository.clone(),
            source: RefExpression::parse(source)?,
            destination: BranchName::new("main")?,
            strategy: MergeStrategy::Refuse,
            message: None,
            metadata: BTreeMap::new(),
            squash: false,
            allow_empty: false,
            choices: Vec::new(),
        };
        self.client.merge(merge).await.map(drop).context("merge")
    }

    /// Compares `main` with a branch that differs in one path.
    pub(super) async fn diff(&self, branch: &str) -> anyhow::Result<()> {
        let diff = Diff {
            repository: self.repository.clone(),
            left: RefExpression::parse("main")?,
            right: RefExpression::parse(branch)?,
            mode: DiffMode::TwoDot,
            prefix: PathPrefix::default(),
            delimiter: None,
            after: None,
        };
        let found = self.client.diff(diff).try_collect::<Vec<_>>().await.context("diff")?.len();
        anyhow::ensure!(found == 1, "{found} paths differ, not one");
        Ok(())
    }

    pub(super) async fn stat(&self, branch: &str, path: String) -> anyhow::Result<()> {
        let (reference, path) = (RefExpression::parse(branch)?, ObjectPath::new(path)?);
        self.client.stat_object(&self.repository, &reference, &path).await.map(drop).context("stat")
    }

    pub(super) async fn collect(&self) -> anyhow::Result<()> {
        let start = StartGc { repository: self.repository.clone(), options: GcOptions::default() };
        let mut status = self.client.start_gc(start).await?;
        while matches!(status.state, GcState::Marking | GcState::Deleting) {
            // A run that fails for a while keeps its state, and says so in a note.
            anyhow::ensure!(status.note.is_none(), "{status:?}");
            tokio::time::sleep(Duration::from_millis(200)).await;
            status = self.client.get_gc_status(GetGcStatus { repository: self.repository.clone() }).await?;
        }
        anyhow::ensure!(status.state == GcState::Finished, "{status:?}");
        Ok(())
    }

    pub(super) async fn pack(&self) -> anyhow::Result<()> {
        let pack = Pack { repository: self.repository.clone(), rebuild: false };
        self.client.pack(pack).try_collect::<Vec<_>>().await.map(drop).context("pack")
    }
}
