//! The bytes and times of backups of `ROWS` generated rows, from an embedded store into memory. The floor is a full backup.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::ensure;
use braid_backup::{IncrementalWriter, Origin, Plan, Writer};
use braid_kv::{Kv, Mode, Outcome};
use braid_objects::{Counted, MemoryStore};
use braid_types::{Random, SeededRandom, SystemClock};
use bytes::Bytes;

use super::backend::Backend;
use crate::figures::Figures;

const DEFAULT_ROWS: usize = 1_000_000;
const LANES: usize = 8;
/// Number of backups in a row, each after scattered changes. It spans the merging of deltas and the rewriting of parts.
const SERIES: usize = 75;

struct Subject {
    kv: Arc<dyn Kv>,
    place: Arc<Counted>,
    random: Box<dyn Random>,
    backups: usize,
}

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let rows = std::env::var("ROWS").map_or(Ok(DEFAULT_ROWS), |rows| rows.parse())?;
    let folder = tempfile::tempdir()?;
    let mut subject = Subject {
        kv: Backend::Embedded.bare_store(folder.path()).await?,
        place: Arc::new(Counted::new(Arc::new(MemoryStore::new(Arc::new(SystemClock))))),
        random: Box::new(SeededRandom::new(1)),
        backups: 0,
    };
    subject.put((0..rows).collect()).await?;
    print(figures, "full", subject.back_up_fully().await?)?;
    let first = print(figures, "first", subject.back_up().await?)?;
    let clustered = (rows / 2..).take(rows / 100).collect();
    for (name, changed) in [("scattered", subject.scattered(rows)), ("clustered", clustered)] {
        subject.put(changed).await?;
        let written = print(figures, name, subject.back_up().await?)?;
        figures.per(&format!("backup_{name}_of_first"), 100.0 * written, first, "%")?;
    }
    let mut series = Vec::new();
    for _ in 0..SERIES {
        subject.put(subject.scattered(rows)).await?;
        series.push(100.0 * subject.back_up().await?.0 as f64);
    }
    figures.per("backup_series_mean_of_first", series.iter().sum(), first * SERIES as f64, "%")?;
    figures.per("backup_series_most_of_first", series.into_iter().fold(0.0, f64::max), first, "%")?;
    subject.kv.close().await;
    Ok(())
}

fn print(figures: &mut Figures, name: &str, (written, time): (u64, Duration)) -> anyhow::Result<f64> {
    figures.kib(&format!("backup_{name}_written"), written as f64)?;
    figures.time(&format!("backup_{name}"), time)?;
    Ok(written as f64)
}

impl Subject {
    /// Chooses one row of each hundred.
    fn scattered(&self, rows: usize) -> Vec<usize> {
        (0..rows / 100).map(|group| group * 100 + usize::from_be_bytes(self.random.bytes()) % 100).collect()
    }

    /// Writes rows that resemble staged entries: a path, and a random address and checksum.
    async fn put(&self, numbers: Vec<usize>) -> anyhow::Result<()> {
        for batch in numbers.chunks(10_000) {
            let mut txn = self.kv.begin(Mode::Optimistic).await?;
            for number in batch {
                let value =
                    [b"application/octet-stream data/".as_slice(), &self.random.bytes::<64>()].concat();
                txn.put(format!("tables/events/part-{number:012}.parquet").into(), Bytes::from(value));
            }
            ensure!(matches!(txn.commit().await, Outcome::Committed(_)), "the rows were not written");
        }
        Ok(())
    }

    async fn back_up_fully(&self) -> anyhow::Result<(u64, Duration)> {
        let before = self.written();
        let begun = Instant::now();
        let mut writer =
            Writer::new(self.kv.held_snapshot().await?, self.place.clone(), "full", Origin::default());
        while writer.write_part().await?.is_some() {}
        writer.finish().await?;
        Ok((self.written() - before, begun.elapsed()))
    }

    async fn back_up(&mut self) -> anyhow::Result<(u64, Duration)> {
        let name = |number: usize| format!("20260101T000000Z-{number:04x}");
        let before = self.written();
        let begun = Instant::now();
        let plan = Plan {
            snapshot: self.kv.held_snapshot().await?,
            omitted: Vec::new(),
            place: self.place.clone(),
            name: name(self.backups),
            origin: Origin::default(),
            base: self.backups.checked_sub(1).map(name),
            lanes: LANES,
        };
        let mut writer = IncrementalWriter::open(plan).await?;
        while writer.write_part().await?.is_some() {}
        writer.finish().await?;
        self.backups += 1;
        Ok((self.written() - before, begun.elapsed()))
    }

    fn written(&self) -> u64 {
        self.place.counters().counts().written
    }
}
