//! The transfers that the mock store has in flight. It can hold them back, and refuse them.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::timeout;

/// A client that never sends enough requests at once fails its test after this time, and does not hang.
const PATIENCE: Duration = Duration::from_secs(30);

#[derive(Default)]
struct Counts {
    arrived: usize,
    in_flight: usize,
    most: usize,
    /// The number of the first request that is counted, and held back until `awaited` are in flight.
    first: usize,
    awaited: usize,
    /// The numbers of the requests to refuse.
    throttled: BTreeSet<usize>,
}

#[derive(Clone, Default)]
pub(crate) struct Load(watch::Sender<Counts>);

impl Load {
    /// Counts anew. After `first` requests, none is answered until `awaited` have been in flight together.
    pub(crate) fn gather(&self, first: usize, awaited: usize) {
        self.0.send_replace(Counts { first, awaited, ..Counts::default() });
    }

    /// Refuses the requests with these numbers.
    pub(crate) fn throttle(&self, numbers: impl Iterator<Item = usize>) {
        self.0.send_modify(|counts| counts.throttled = numbers.collect());
    }

    /// Returns the peak number of concurrent transfers.
    pub(crate) fn most(&self) -> usize {
        self.0.borrow().most
    }

    /// Counts a request while it waits. Returns whether it is to be served.
    pub(crate) async fn serve(&self) -> bool {
        let (mut is_served, mut is_counted) = (true, true);
        self.0.send_modify(|counts| {
            is_served = !counts.throttled.contains(&counts.arrived);
            is_counted = counts.arrived >= counts.first;
            counts.arrived += 1;
            counts.in_flight += usize::from(is_counted);
            counts.most = counts.most.max(counts.in_flight);
        });
        if is_counted {
            let mut changes = self.0.subscribe();
            if timeout(PATIENCE, changes.wait_for(|counts| counts.most >= counts.awaited)).await.is_err() {
                self.0.send_modify(|counts| counts.awaited = 0);
            }
            // Let other transfers start meanwhile.
            for _ in 0..20 {
                tokio::task::yield_now().await;
            }
            self.0.send_modify(|counts| counts.in_flight -= 1);
        }
        is_served
    }
}
