//! Backups of `ROWS` generated rows in the TiKV mock, each by a new node, into a local S3 without latency. The floor is a full backup.
//!
//! With `SERIES`, that many more follow, each after scattered changes. 75 span the merging of deltas and the rewriting of parts.

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use braid_dev_s3::Settings;
use braid_kv::{Mode, Outcome};
use braid_types::{Random, SeededRandom};
use bytes::Bytes;

use super::stores::Cluster;
use crate::figures::Figures;
use crate::service::environment::variable;
use crate::service::processes::Process;

const DEFAULT_ROWS: usize = 1_000_000;

struct Subject {
    cluster: Cluster,
    random: Box<dyn Random>,
}

/// What one backup has cost.
struct Cost {
    written: f64,
    requests: u64,
    time: Duration,
    cpu: Duration,
    peak_bytes: u64,
}

pub(in crate::service) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let rows = variable("ROWS")?.unwrap_or(DEFAULT_ROWS);
    let folder = tempfile::Builder::new().prefix("braid-benches-").tempdir()?;
    let cluster = Cluster::start_in(Some(folder.path())).await?;
    cluster.s3.set(Settings::instant())?;
    let subject = Subject { cluster, random: Box::new(SeededRandom::new(1)) };
    subject.put((0..rows).collect()).await?;
    print(figures, "full", &subject.back_up(true).await?)?;
    let first = subject.back_up(false).await?;
    print(figures, "first", &first)?;
    let clustered = (rows / 2..).take(rows / 100).collect();
    for (name, changed) in [("scattered", subject.scattered(rows)), ("clustered", clustered)] {
        subject.put(changed).await?;
        let cost = subject.back_up(false).await?;
        print(figures, name, &cost)?;
        figures.per(&format!("backup_{name}_of_first"), 100.0 * cost.written, first.written, "%")?;
    }
    let Some(length) = variable("SERIES")? else { return Ok(()) };
    let mut series = Vec::new();
    for _ in 0..length {
        subject.put(subject.scattered(rows)).await?;
        series.push(100.0 * subject.back_up(false).await?.written);
    }
    figures.per("backup_series_mean_of_first", series.iter().sum(), first.written * length as f64, "%")?;
    figures.per("backup_series_most_of_first", series.into_iter().fold(0.0, f64::max), first.written, "%")?;
    Ok(())
}

fn print(figures: &mut Figures, name: &str, cost: &Cost) -> anyhow::Result<()> {
    figures.kib(&format!("backup_{name}_written"), cost.written)?;
    figures.count(&format!("backup_{name}_requests"), cost.requests, "requests")?;
    figures.time(&format!("backup_{name}_ms"), cost.time)?;
    figures.time(&format!("backup_{name}_cpu_ms"), cost.cpu)?;
    figures.mib(&format!("backup_{name}_peak"), cost.peak_bytes)?;
    Ok(())
}

impl Subject {
    /// Chooses one row of each hundred.
    fn scattered(&self, rows: usize) -> Vec<usize> {
        (0..rows / 100).map(|group| group * 100 + usize::from_be_bytes(self.random.bytes()) % 100).collect()
    }

    /// Writes rows that resemble staged entries: a path, and a random address and checksum.
    async fn put(&self, numbers: Vec<usize>) -> anyhow::Result<()> {
        for batch in numbers.chunks(10_000) {
            let mut txn = self.cluster.parts.kv.begin(Mode::Optimistic).await?;
            for number in batch {
                let value =
                    [b"application/octet-stream data/".as_slice(), &self.random.bytes::<64>()].concat();
                txn.put(format!("staged/tables/events/part-{number:012}.parquet").into(), Bytes::from(value));
            }
            ensure!(matches!(txn.commit().await, Outcome::Committed(_)), "the rows were not written");
        }
        Ok(())
    }

    async fn back_up(&self, is_full: bool) -> anyhow::Result<Cost> {
        let mut environment = self.cluster.environment.clone();
        environment.push(("BRAID_BACKUP_FULL", is_full.to_string()));
        let node = Process::start("metadata", &environment).await?;
        let client = self.cluster.client_of(&node)?;
        self.cluster.s3.reset_counts();
        let before = node.computed()?;
        let begun = Instant::now();
        let mut backup = client.start_backup().await?;
        while backup.state == "running" {
            tokio::time::sleep(Duration::from_millis(100)).await;
            let listed = client.list_backups().await?.backups;
            backup = listed.into_iter().find(|one| one.name == backup.name).context("the backup is gone")?;
        }
        ensure!(backup.state == "finished", "{backup:?}");
        let counts = self.cluster.s3.counts().operations;
        Ok(Cost {
            written: counts.iter().map(|count| count.bytes_in).sum::<u64>() as f64,
            requests: counts.iter().map(|count| count.requests).sum(),
            time: begun.elapsed(),
            cpu: node.computed()? - before,
            peak_bytes: node.peak_bytes()?,
        })
    }
}
