//! Lag: how much longer than usual a trivial read takes. It grows when work queues for the processor or in the key-value
//! store, and not while scans wait for the object store.

use std::sync::Arc;
use std::time::Duration;

use braid_kv::{Kv, Prefetch};
use futures::future::BoxFuture;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Lag up to this is no sign of overload, and neither is lag up to the usual time.
const TOLERATED: Duration = Duration::from_millis(2);
/// Time after which the usual time is measured anew, since a store can move.
const MEMORY: Duration = Duration::from_secs(300);
/// Number of probes that then count as lag, so that the usual time is one under a low limit.
const CALIBRATION: u32 = 16;

/// After the calibration, a probe waits for this many scans, or for this time. It costs the store as much as the read of several.
const SCANS_PER_PROBE: u32 = 64;
const LONGEST_REST: Duration = Duration::from_millis(20);

/// Makes the trivial read.
pub(crate) type Probe = Box<dyn Fn() -> BoxFuture<'static, ()> + Send + Sync>;

/// Returns the probe of a store. A read that fails counts by its time.
pub fn build_probe(kv: Arc<dyn Kv>) -> Probe {
    Box::new(move || {
        let kv = Arc::clone(&kv);
        Box::pin(async move {
            tokio::task::yield_now().await;
            // Near the rows of repositories, and no valid name.
            if let Ok(snapshot) = kv.snapshot_expecting(&Prefetch::keys(["r".into()])).await {
                let _ = snapshot.get(b"r").await;
            }
        })
    })
}

pub(super) struct LagMeter {
    probe: Probe,
    /// Held during a probe.
    usual: Mutex<Option<Usual>>,
}

/// The shortest time of the probes since some moment.
struct Usual {
    time: Duration,
    since: Instant,
    probes: u32,
    /// The end of the last probe, and the number of scans since.
    probed: Instant,
    scans: u32,
}

impl Usual {
    /// Counts a scan, and returns whether it must probe.
    fn count_scan(&mut self) -> bool {
        self.scans += 1;
        self.probes < CALIBRATION || self.scans >= SCANS_PER_PROBE || self.probed.elapsed() >= LONGEST_REST
    }
}

impl LagMeter {
    pub(super) fn new(probe: Probe) -> Self {
        Self { probe, usual: Mutex::new(None) }
    }

    /// Returns whether there is too much lag; `None` if another task is measuring, or has just done so.
    pub(super) async fn is_lagging(&self) -> Option<bool> {
        let (mut usual, begun) = (self.usual.try_lock().ok()?, Instant::now());
        if !usual.as_mut().is_none_or(Usual::count_scan) {
            return None;
        }
        (self.probe)().await;
        let took = begun.elapsed();
        usual.take_if(|usual| usual.since.elapsed() > MEMORY);
        let usual =
            usual.get_or_insert(Usual { time: took, since: begun, probes: 0, probed: begun, scans: 0 });
        (usual.probed, usual.scans) = (Instant::now(), 0);
        (usual.time, usual.probes) = (usual.time.min(took), usual.probes.saturating_add(1));
        Some(usual.probes <= CALIBRATION || took > usual.time + usual.time.max(TOLERATED))
    }
}
