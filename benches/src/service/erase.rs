//! Reads in a repository with `ERASED` erased objects, beside an equal installation that has erased nothing.
//!
//! Each installation is a `braid up`. Their rounds alternate, and so does which goes first.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use braid_client::{
    Client, ErasureReport, ErasureSelection, ErasureSummary, GetErasure, ListObjects, PlanErasure,
    StartErasure,
};
use braid_types::erasure::Tombstone;
use braid_types::{ObjectPath, PathPrefix, RepositoryName};
use futures::TryStreamExt;

use super::environment::variable;
use super::fleet::Fleet;
use super::gateway::presign;
use super::http::Callers;
use super::pool::Pool;
use super::processes::Process;
use super::{CLIENTS, OBJECTS, commit};
use crate::figures::Figures;
use crate::timing::middle;

const ERASED: usize = 100_000;
const ERASED_PREFIX: &str = "people/";
const ROUNDS: usize = 21;
/// Objects in a page of a listing, and in a batch of uploads.
const PAGE: usize = 1000;
const PAGES: usize = 300;

/// A kind of read. Only the last meets erased objects.
#[derive(Clone, Copy)]
enum Read {
    Stat,
    DownloadUrl,
    S3Get,
    Page,
    PageOfErased,
}

/// Each read with its name, and its calls in a round.
const READS: [(Read, &str, usize); 5] = [
    (Read::Stat, "stat", 2 * OBJECTS),
    (Read::DownloadUrl, "download_url", 2 * OBJECTS),
    (Read::S3Get, "s3_get", OBJECTS),
    (Read::Page, "page", PAGES),
    (Read::PageOfErased, "page_of_erased", PAGES),
];

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let count = variable("ERASED")?.unwrap_or(ERASED);
    ensure!(count >= PAGE, "ERASED {count} is below {PAGE}");
    let folder = tempfile::Builder::new().prefix("braid-benches-").tempdir()?;
    let sides = [
        Side::fill(&folder.path().join("without"), count).await?,
        Side::fill(&folder.path().join("with"), count).await?,
    ];
    sides[1].erase(figures, count).await?;
    for (read, name, calls) in READS {
        let mut times = [Vec::new(), Vec::new()];
        for side in (0..ROUNDS).flat_map(|round| [round % 2, 1 - round % 2]) {
            times[side].push(sides[side].round(read, calls).await?);
        }
        let times = times.map(middle);
        let without = figures.rate(&format!("erase_{name}_per_s_without"), calls, times[0], "calls/s")?;
        let with = figures.rate(&format!("erase_{name}_per_s_with"), calls, times[1], "calls/s")?;
        figures.ratio(&format!("erase_{name}_with_of_without"), with, without)?;
    }
    Ok(())
}

/// Plans an erasure, and returns its totals.
pub(super) async fn plan(
    client: &Client,
    repository: &RepositoryName,
    selection: ErasureSelection,
) -> anyhow::Result<ErasureSummary> {
    let request = PlanErasure::new(repository.clone(), selection);
    let mut reports: Vec<ErasureReport> = client.plan_erasure(request).try_collect().await?;
    reports.pop().and_then(|report| report.summary).context("a plan ends with its summary")
}

/// An installation and its clients.
struct Side {
    server: Process,
    fleet: Fleet,
    /// The objects that are not erased.
    kept: Pool,
    /// A presigned S3 request for each of them.
    targets: Vec<String>,
}

impl Side {
    /// Starts it with the objects that stay, and `count` more under [`ERASED_PREFIX`].
    async fn fill(data: &Path, count: usize) -> anyhow::Result<Self> {
        let (server, key) = Process::up(data).await?;
        let fleet = Fleet::with_key(&server.grpc, key, CLIENTS).await?;
        let kept = Pool::upload(&fleet, OBJECTS).await?;
        for links in kept.links.chunks(PAGE) {
            fleet.first().link_uploads(&kept.repository, &kept.branch, links.to_vec()).await?;
        }
        let paths = (0..count).map(|index| ObjectPath::new(format!("{ERASED_PREFIX}{index:06}.json")));
        for batch in paths.collect::<Result<Vec<_>, _>>()?.chunks(PAGE) {
            let uploaded = Pool::upload_to(&fleet, &kept.repository, &kept.branch, batch).await?;
            fleet.first().link_uploads(&kept.repository, &kept.branch, uploaded.links).await?;
        }
        commit(&fleet, &kept).await?;
        let paths: Vec<_> = kept.links.iter().map(|link| link.path.clone()).collect();
        let targets = presign(&server, fleet.first(), &kept, &paths).await?;
        Ok(Self { server, fleet, kept, targets })
    }

    async fn erase(&self, figures: &mut Figures, count: usize) -> anyhow::Result<()> {
        let client = self.fleet.first();
        let repository = &self.kept.repository;
        let mut selection = ErasureSelection::default();
        selection.prefixes.push(PathPrefix::new(ERASED_PREFIX)?);
        self.server.forget_peak()?;
        let begun = Instant::now();
        let planned = plan(client, repository, selection.clone()).await?;
        figures.time("erase_plan_ms", begun.elapsed())?;
        ensure!(planned.files == count as u64, "the plan has {} files", planned.files);

        let begun = Instant::now();
        let start =
            StartErasure::new(repository.clone(), selection, planned.plan_digest, "benchmark".to_owned());
        let mut reports: Vec<ErasureReport> = client.start_erasure(start).try_collect().await?;
        let mut erasure =
            reports.pop().and_then(|report| report.erasure).context("a start ends with the erasure")?;
        while erasure.state == "running" && erasure.error.is_none() {
            tokio::time::sleep(Duration::from_millis(100)).await;
            erasure = client.get_erasure(GetErasure::new(repository.clone(), erasure.id)).await?;
        }
        ensure!(
            erasure.state == "finished" && !erasure.content_remains,
            "the erasure is incomplete: {erasure:?}"
        );
        figures.time("erase_job_ms", begun.elapsed())?;
        figures.count("erase_files", erasure.files, "files")?;
        figures.mib("erase_peak_mib", self.server.peak_bytes()?)?;

        let path = ObjectPath::new(format!("{ERASED_PREFIX}000000.json"))?;
        let object = client.stat_object(repository, &self.kept.reference, &path).await?;
        ensure!(Tombstone::of_address(&object.entry.address).is_some(), "'{path}' is not shown as erased");
        Ok(())
    }

    async fn round(&self, read: Read, calls: usize) -> anyhow::Result<Duration> {
        let kept = &self.kept;
        let paths = kept.links.iter().cycle().take(calls).map(|link| link.path.clone());
        let objects = paths.map(|path| (kept.repository.clone(), kept.reference.clone(), path));
        match read {
            Read::Stat => {
                let stat = |client: Client, (repository, reference, path): (_, _, _)| async move {
                    Ok(client.stat_object(&repository, &reference, &path).await.map(drop)?)
                };
                self.fleet.each(objects.collect(), stat).await
            }
            Read::DownloadUrl => {
                let url = |client: Client, (repository, reference, path): (_, _, _)| async move {
                    Ok(client.get_download_url(&repository, &reference, &path).await.map(drop)?)
                };
                self.fleet.each(objects.collect(), url).await
            }
            Read::S3Get => {
                Callers::connect(self.server.http, CLIENTS).await?.each(&self.targets[..calls]).await
            }
            Read::Page => self.pages("lake/", calls).await,
            Read::PageOfErased => self.pages(ERASED_PREFIX, calls).await,
        }
    }

    async fn pages(&self, prefix: &str, calls: usize) -> anyhow::Result<Duration> {
        let request = ListObjects {
            repository: self.kept.repository.clone(),
            reference: self.kept.reference.clone(),
            prefix: PathPrefix::new(prefix)?,
            delimiter: None,
            after: None,
            page_size: Some(PAGE.try_into()?),
            page_token: None,
        };
        let list = |client: Client, request| async move {
            ensure!(client.list_objects(request).await?.items.len() == PAGE, "a page is short");
            Ok(())
        };
        self.fleet.each(vec![request; calls], list).await
    }
}
