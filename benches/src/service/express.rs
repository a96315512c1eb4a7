//! A repository of 1,000 ranges (`ENTRIES` makes it smaller) in S3 Standard and in S3 Express, accessed by
//! nodes with cold caches.
//!
//! The store client is reused across nodes, along with its connections and latency estimates. The stores run
//! in this process with AWS's median latencies of 30 ms and 5 ms. The floor is the same setup without
//! latency, which leaves only computing and copying. A worker that has cached the trees from S3 Standard is
//! measured too.

mod installation;
mod lake;
mod operations;
mod storage;

use std::time::Duration;

use braid_dev_s3::Settings;

use crate::figures::Figures;
pub(super) use installation::{Installation, local_client};
pub(super) use lake::Lake;
use operations::OPERATIONS;
pub(super) use storage::{EXPRESS, FLOOR, STANDARD, stores};
use storage::{Storage, WORKER};

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let express = medians(figures, &EXPRESS).await?;
    let standard = medians(figures, &STANDARD).await?;
    medians(figures, &WORKER).await?;
    medians(figures, &FLOOR).await?;
    let latencies = Settings::default();
    for ((operation, standard), express) in OPERATIONS.iter().zip(standard).zip(express) {
        let [standard, express] = [standard, express].map(|time| time.as_secs_f64() * 1e3);
        figures.ratio(&format!("express_{}_speedup", operation.name), standard, express)?;
        // Time not spent waiting for the store is the same on both.
        let latency = latencies.latency_ms - latencies.directory_latency_ms;
        let waits = format!("express_{}_waits", operation.name);
        figures.per(&waits, standard - express, latency, "latencies")?;
    }
    Ok(())
}

/// Measures the [`OPERATIONS`] on a storage, prints all figures and returns the median times.
async fn medians(figures: &mut Figures, storage: &Storage) -> anyhow::Result<Vec<Duration>> {
    let installation = Installation::over(storage).await?;
    let lake = Lake::make(&installation).await?;
    eprintln!("{}: {} entries in {} ranges", storage.name, lake.entries, lake.ranges().await?);
    installation.warm_up().await?;
    let mut medians = Vec::with_capacity(OPERATIONS.len());
    for operation in &OPERATIONS {
        let cost = operation.measure(&installation, &lake).await?;
        cost.print(figures, &format!("express_{}_{}", operation.name, storage.name))?;
        medians.push(cost.median());
    }
    Ok(medians)
}
