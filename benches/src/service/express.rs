//! A repository of 1,000 ranges (`ENTRIES` makes it smaller) in S3 Standard and in S3 Express, used by nodes that have
//! nothing of it in memory.
//!
//! A node's client for the store stays, with its connections and what it learnt of the store's latency. The stores are
//! local ones in this process, with the latencies of AWS's: 30 ms and 5 ms in the median. The floor is the same without
//! latency: what is left there is computing and copying. A worker that has the trees of S3 Standard in memory is
//! measured beside them.

mod installation;
mod lake;
mod operations;
mod storage;

use std::time::Duration;

use braid_dev_s3::Settings;

use crate::figures::Figures;
pub(super) use installation::Installation;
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
        // What is not waiting for the store takes equally long on both.
        let latency = latencies.latency_ms - latencies.directory_latency_ms;
        let waits = format!("express_{}_waits", operation.name);
        figures.per(&waits, standard - express, latency, "latencies")?;
    }
    Ok(())
}

/// The median times of the [`OPERATIONS`] on a storage, of which everything is printed.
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
