//! The measured operations. Each of 100 branches replaces another file.

use super::cost::{Cost, Report};
use super::layout::{A_TENTH, SITES};
use super::repository::{Calls, Repository};
use super::trees::Kind;

const BRANCHES: usize = 100;
/// Rounds of the operations that each need a new node.
const COLD_ROUNDS: usize = 9;
/// Rounds over all branches.
const WARM_ROUNDS: usize = 11;

pub(super) async fn measure(
    report: &mut Report<'_>,
    repository: &Repository,
    kind: Kind,
) -> anyhow::Result<()> {
    if kind == Kind::Uploaded {
        return gc_of_uploads(report, repository).await;
    }
    commits(report, repository).await?;
    warm_reads(report, repository).await?;
    cold_reads(report, repository).await?;
    match kind {
        Kind::Real => change_main(repository, 0).await?,
        Kind::Thinned | Kind::Uploaded => upkeep(report, repository).await?,
    }
    merges(report, repository).await?;
    cold(repository, async |calls| calls.delete("main", A_TENTH).await).await?;
    report.add("commit_after_rm", &[cold(repository, async |calls| calls.commit("main").await).await?], 1)
}

fn branch(number: usize) -> String {
    format!("branch-{number}")
}

/// Measures work on a new node.
async fn cold(
    repository: &Repository,
    work: impl AsyncFnOnce(&Calls) -> anyhow::Result<()>,
) -> anyhow::Result<Cost> {
    let (node, calls) = repository.new_node().await?;
    Cost::of(&node, &repository.cluster.s3, Box::pin(work(&calls))).await
}

async fn commits(report: &mut Report<'_>, repository: &Repository) -> anyhow::Result<()> {
    let ((node, calls), layout, mut costs) = (repository.new_node().await?, repository.layout, Vec::new());
    for number in 0..BRANCHES {
        let branch = branch(number);
        calls.branch(&branch).await?;
        calls.copy(&branch, layout.path(0), layout.changed(number)).await?;
        costs.push(Cost::of(&node, &repository.cluster.s3, calls.commit(&branch)).await?);
    }
    report.add("commit", &costs, 1)
}

/// The first round fills the caches.
async fn warm_reads(report: &mut Report<'_>, repository: &Repository) -> anyhow::Result<()> {
    let ((node, calls), s3) = (repository.new_node().await?, &repository.cluster.s3);
    let (mut stats, mut diffs) = (Vec::new(), Vec::new());
    for _ in 0..=WARM_ROUNDS {
        let round = async {
            for number in 0..BRANCHES {
                calls.stat(&branch(number), repository.layout.changed(number)).await?;
            }
            Ok(())
        };
        stats.push(Cost::of(&node, s3, round).await?);
    }
    report.add("warm_stat", &stats[1..], BRANCHES)?;
    for branch in (0..SITES).map(branch) {
        calls.diff(&branch).await?;
        diffs.push(Cost::of(&node, s3, calls.diff(&branch)).await?);
    }
    report.add("warm_diff", &diffs, 1)
}

async fn cold_reads(report: &mut Report<'_>, repository: &Repository) -> anyhow::Result<()> {
    let (mut stats, mut diffs) = (Vec::new(), Vec::new());
    for number in 0..COLD_ROUNDS {
        stats.push(
            cold(repository, async |calls| calls.stat("main", repository.layout.changed(number)).await)
                .await?,
        );
        diffs.push(cold(repository, async |calls| calls.diff(&branch(number)).await).await?);
    }
    report.add("cold_stat", &stats, 1)?;
    report.add("cold_diff", &diffs, 1)
}

/// Collects and packs after the commits of all branches, and again after one commit. The difference is free of the fixed cost of a run.
async fn upkeep(report: &mut Report<'_>, repository: &Repository) -> anyhow::Result<()> {
    let collect = || cold(repository, async |calls| calls.collect().await);
    let pack = || cold(repository, async |calls| calls.pack().await);
    let (gc_of_all, pack_of_all) = (collect().await?, pack().await?);
    change_main(repository, 0).await?;
    let (gc_of_one, pack_of_one) = (collect().await?, pack().await?);
    report.add("gc_of_one_commit", &[gc_of_one], 1)?;
    report.add("gc_per_further_commit", &[gc_of_all.less(gc_of_one)], BRANCHES - 1)?;
    report.add("pack_of_one_commit", &[pack_of_one], 1)?;
    report.add("pack_per_further_commit", &[pack_of_all.less(pack_of_one)], BRANCHES - 1)
}

async fn gc_of_uploads(report: &mut Report<'_>, repository: &Repository) -> anyhow::Result<()> {
    let mut costs = Vec::new();
    for round in 0..COLD_ROUNDS {
        change_main(repository, round).await?;
        costs.push(cold(repository, async |calls| calls.collect().await).await?);
    }
    report.add("gc_of_one_commit_among_uploads", &costs, 1)
}

/// After this, both sides of every merge have changes.
async fn change_main(repository: &Repository, round: usize) -> anyhow::Result<()> {
    let (_node, calls) = repository.new_node().await?;
    calls.copy("main", repository.layout.path(0), repository.layout.changed(BRANCHES + round)).await?;
    calls.commit("main").await
}

/// The first merge at each site takes a range as it is, and later ones rewrite it.
async fn merges(report: &mut Report<'_>, repository: &Repository) -> anyhow::Result<()> {
    let ((node, calls), mut costs) = (repository.new_node().await?, Vec::new());
    for branch in (0..2 * SITES).map(branch) {
        costs.push(Cost::of(&node, &repository.cluster.s3, calls.merge(&branch)).await?);
    }
    report.add("merge", &costs[..SITES], 1)?;
    report.add("merge_in_changed_range", &costs[SITES..], 1)
}
