//! The floors. They are measured between a benchmark's rounds, because a shared machine's speed varies from
//! minute to minute.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::fleet::Fleet;
use crate::figures::Figures;
use crate::timing::{ROUNDS, middle};

const ECHOES: usize = 5000;
/// Syncs per round.
pub(super) const SYNCS: usize = 100;
const PAGE: [u8; 4096] = [0x5a; 4096];

/// Measures a benchmark together with its floors.
pub(super) struct Floors<'a> {
    fleet: &'a Fleet,
    folder: PathBuf,
    echoes: Vec<Duration>,
    syncs: Vec<Duration>,
}

/// A measurement and the floors taken alongside it.
pub(super) struct Beside {
    /// The median time of a round.
    pub(super) time: Duration,
    /// No-op calls per second, using all clients.
    pub(super) echoes_per_s: f64,
    /// Pages appended and synced per second, sequentially.
    pub(super) syncs_per_s: f64,
}

impl<'a> Floors<'a> {
    /// Creates the floors for these clients' server and this folder's disk.
    pub(super) fn new(fleet: &'a Fleet, folder: &Path) -> Self {
        Self { fleet, folder: folder.to_owned(), echoes: Vec::new(), syncs: Vec::new() }
    }

    /// Runs each round of `work` after a round of each floor. `work` returns the duration of its measured
    /// part.
    pub(super) async fn beside(
        &mut self,
        mut work: impl AsyncFnMut() -> anyhow::Result<Duration>,
    ) -> anyhow::Result<Beside> {
        let mut times = Vec::with_capacity(ROUNDS);
        for _ in 0..ROUNDS {
            self.echoes.push(self.echo().await?);
            self.syncs.push(sync(&self.folder)?);
            times.push(work().await?);
        }
        let last = |floors: &[Duration]| middle(floors[floors.len() - ROUNDS..].to_vec()).as_secs_f64();
        Ok(Beside {
            time: middle(times),
            echoes_per_s: ECHOES as f64 / last(&self.echoes),
            syncs_per_s: SYNCS as f64 / last(&self.syncs),
        })
    }

    /// Prints the medians of all rounds.
    pub(super) fn print(self, figures: &mut Figures) -> anyhow::Result<()> {
        figures.rate("grpc_echo_per_s", ECHOES, middle(self.echoes), "calls/s")?;
        figures.rate("fdatasync_per_s", SYNCS, middle(self.syncs), "syncs/s").map(drop)
    }

    async fn echo(&self) -> anyhow::Result<Duration> {
        let echo =
            |client: braid_client::Client, ()| async move { Ok(client.server_info().await.map(drop)?) };
        self.fleet.each(vec![(); ECHOES], echo).await
    }
}

/// Appends pages to a file in this folder, syncing after each.
pub(super) fn sync(folder: &Path) -> anyhow::Result<Duration> {
    let path = folder.join("syncs");
    let mut file = File::create_new(&path)?;
    let started = Instant::now();
    for _ in 0..SYNCS {
        file.write_all(&PAGE)?;
        file.sync_data()?;
    }
    let took = started.elapsed();
    std::fs::remove_file(&path)?;
    Ok(took)
}
