//! A commit of many staged entries, on a node with zero, one, two and four workers.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::Context;
use braid_catalog::{
    Condition, CreateRepository, RequestContext, StagedOperation, SystemScope, create_repository,
};
use braid_client::CommitBranch;
use braid_types::{BranchName, ObjectPath, RepositoryName, RequestId};
use futures::{StreamExt, TryStreamExt, stream};

use super::stores::Cluster;
use crate::data::{self, Addresses};
use crate::figures::Figures;
use crate::service::processes::Process;

/// Number of staged entries, unless `STAGED` overrides it.
const STAGED: usize = 500_000;
/// Entries per staging transaction, and the number of such transactions in flight.
const BATCH: usize = 5000;
const AT_ONCE: usize = 4;
const WORKERS: [usize; 4] = [0, 1, 2, 4];

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let staged = std::env::var("STAGED").map_or(Ok(STAGED), |staged| staged.parse());
    let staged = staged.context("STAGED is not a number")?;
    let cluster = Cluster::start().await?;
    let mut alone = None;
    for workers in WORKERS {
        let name = format!("cluster_commit_{workers}_workers");
        let repository = cluster.stage(&format!("lake-{workers}"), staged).await?;
        let cost = cluster.commit(repository, workers).await?;
        figures.time(&format!("{name}_ms"), cost.time)?;
        figures.time(&format!("{name}_node_cpu_ms"), cost.node)?;
        figures.time(&format!("{name}_stores_cpu_ms"), cost.stores)?;
        figures.mib(&format!("{name}_store"), cost.store_bytes)?;
        let all: Duration = cost.workers.iter().sum();
        let most = cost.workers.iter().max().copied().unwrap_or_default();
        if workers > 0 {
            figures.time(&format!("{name}_workers_cpu_ms"), all)?;
        }
        // On separate single-core machines, the node would wait for the busiest worker.
        let apart = cost.node + most;
        let alone = *alone.get_or_insert(apart);
        figures.ratio(&format!("{name}_computed_speedup"), alone.as_secs_f64(), apart.as_secs_f64())?;
    }
    Ok(())
}

/// The cost of a commit.
struct Cost {
    time: Duration,
    node: Duration,
    workers: Vec<Duration>,
    /// The key-value store and the object store.
    stores: Duration,
    store_bytes: u64,
}

impl Cluster {
    /// Creates a repository and stages entries on its branch `main`.
    async fn stage(&self, name: &str, staged: usize) -> anyhow::Result<RepositoryName> {
        let (repository, main) = (RepositoryName::new(name)?, BranchName::new("main")?);
        let by = |id: String| {
            anyhow::Ok(RequestContext {
                principal: name.to_owned(),
                request: RequestId::new(&id)?,
                user_id: None,
                id_use: None,
            })
        };
        let create = CreateRepository {
            name: repository.clone(),
            storage_namespace: format!("s3://lake/{name}"),
            default_branch: main.clone(),
        };
        let catalog = self.metadata.catalog();
        create_repository(catalog, create, &by("create".to_owned())?).await?;
        let records: Vec<_> = data::records(1, staged, Addresses::Batched).collect();
        let batches = stream::iter(records.chunks(BATCH).enumerate()).map(async |(number, records)| {
            let puts = records.iter().map(|record| {
                let path = ObjectPath::from_key(&record.key);
                Ok(StagedOperation::Put { path, entry: record.entry()?, condition: Condition::Always })
            });
            let puts = puts.collect::<anyhow::Result<Vec<_>>>()?;
            catalog.stage(&SystemScope, &repository, &main, &puts, &by(format!("stage-{number}"))?).await?;
            anyhow::Ok(())
        });
        batches.buffer_unordered(AT_ONCE).try_collect::<Vec<()>>().await?;
        Ok(repository)
    }

    /// Commits on a new node with `workers` new workers.
    async fn commit(&self, repository: RepositoryName, workers: usize) -> anyhow::Result<Cost> {
        let mut started = Vec::new();
        for _ in 0..workers {
            started.push(Process::start("worker", &self.environment).await?);
        }
        let list: Vec<String> = started.iter().map(|worker| worker.grpc.clone()).collect();
        let mut environment = self.environment.clone();
        if workers > 0 {
            environment.push(("BRAID_WORKERS", list.join(",")));
        }
        let node = Process::start("metadata", &environment).await?;
        let client = self.client_of(&node)?;
        client.get_repository(&repository).await?;
        // Workers open the key-value store after they start serving.
        tokio::time::sleep(Duration::from_secs(2)).await;

        let computed = || started.iter().map(Process::computed).collect::<anyhow::Result<Vec<_>>>();
        let (workers_before, node_before, stores_before) = (computed()?, node.computed()?, self.computed()?);
        self.s3.reset_counts();
        let begun = Instant::now();
        let commit = CommitBranch {
            repository,
            branch: BranchName::new("main")?,
            message: "many".to_owned(),
            metadata: BTreeMap::new(),
            allow_empty: false,
            date: None,
        };
        client.commit(commit).await?;
        let time = begun.elapsed();
        let counts = self.s3.counts();
        Ok(Cost {
            time,
            node: node.computed()? - node_before,
            workers: computed()?.iter().zip(workers_before).map(|(after, before)| *after - before).collect(),
            stores: self.computed()? - stores_before,
            store_bytes: counts.operations.iter().map(|count| count.bytes_in + count.bytes_out).sum(),
        })
    }
}
