//! Dumping the references of a repository with many commits, and restoring them.
//!
//! The memory of client and server is added up. Both read and write in small
//! chunks: memory use must not grow with the number of commits.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::Context;
use braid_client::{
    Client, CommitBranch, CreateRepository, DeleteRepository, DumpEvent, DumpRefs, Entries, RefsProgress,
    RestoreEvent, RestoreRefs,
};
use braid_types::{BranchName, RepositoryName};
use futures::TryStreamExt;

use super::fleet::Fleet;
use super::processes::Process;
use crate::figures::Figures;
use crate::machine::{forget_peak, peak_bytes, resident_bytes};

/// Number of commits, in a linear history.
const COMMITS: usize = 100_000;
/// Commits in flight per client. They queue up and are published in batches.
const DEEP: usize = 8;

pub(super) async fn measure(figures: &mut Figures, server: &Process, fleet: &Fleet) -> anyhow::Result<()> {
    let (client, repository) = (fleet.first(), RepositoryName::new("references")?);
    let namespace = make(fleet, &repository).await?;
    let dump = watch(server, client.dump_refs(DumpRefs::new(repository.clone())), |event| match event {
        DumpEvent::Progress(progress) => Ok(progress),
        DumpEvent::Done(done) => Err(done.commits),
    });
    dump.await?.print(figures, "dump")?;
    client.delete_repository(DeleteRepository::new(repository.clone())).await?;
    let request = RestoreRefs {
        repository,
        manifest: None,
        storage_namespace: Some(namespace),
        default_branch: None,
        take_over: false,
    };
    let restore = watch(server, client.restore_refs(request), |event| match event {
        RestoreEvent::Progress(progress) => Ok(progress),
        RestoreEvent::Done(done) => Err(done.commits),
    });
    restore.await?.print(figures, "restore")
}

/// Creates the repository with its initial commit, then the remaining commits. Returns its storage namespace.
async fn make(fleet: &Fleet, repository: &RepositoryName) -> anyhow::Result<String> {
    let branch = BranchName::new("main")?;
    let (storage_namespace, default_branch) = (None, Some(branch.clone()));
    let create = CreateRepository { name: repository.clone(), storage_namespace, default_branch };
    let made = fleet.first().create_repository(create).await?;
    let commit = move |client: Client, request: CommitBranch| async move {
        Ok(client.commit(request).await.map(drop)?)
    };
    let request = |number: usize| CommitBranch {
        repository: repository.clone(),
        branch: branch.clone(),
        message: format!("commit {number}"),
        metadata: BTreeMap::new(),
        allow_empty: true,
        date: None,
    };
    fleet.deep(DEEP).each((1..COMMITS).map(request).collect(), commit).await?;
    Ok(made.storage_namespace)
}

/// The cost of a dump or a restore.
struct Watched {
    time: Duration,
    /// Additional memory used, in bytes.
    memory: u64,
    words: u64,
}

/// Follows a dump or a restore to its final event, which reports the number of commits.
async fn watch<Event>(
    server: &Process,
    mut events: Entries<Event>,
    read: impl Fn(Event) -> Result<RefsProgress, u64>,
) -> anyhow::Result<Watched> {
    forget_peak()?;
    server.forget_peak()?;
    let before = resident_bytes()? + server.peak_bytes()?;
    let (started, mut words) = (Instant::now(), 0);
    while let Some(event) = events.try_next().await? {
        match read(event) {
            Ok(_) => words += 1,
            Err(commits) => {
                anyhow::ensure!(commits == COMMITS as u64, "it was {commits} commits, not {COMMITS}");
                let memory = (peak_bytes()? + server.peak_bytes()?).saturating_sub(before);
                return Ok(Watched { time: started.elapsed(), memory, words });
            }
        }
    }
    None.context("it broke off")
}

impl Watched {
    fn print(&self, figures: &mut Figures, what: &str) -> anyhow::Result<()> {
        figures.time(&format!("{what}_100k_commits_ms"), self.time)?;
        figures.count(&format!("{what}_100k_commits_kib"), self.memory / 1024, "KiB")?;
        figures.count(&format!("{what}_100k_commits_words"), self.words, "words of progress")
    }
}
