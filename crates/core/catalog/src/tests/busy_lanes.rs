//! Sealing while every lane of a branch is busy.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use futures::future::join_all;
use tokio::sync::Notify;

use super::conditions::operation;
use crate::catalog::Catalog;
use crate::operation::staging::apply::ApplyRequest;
use crate::scope::SystemScope;
use crate::testing::lake::*;

const WRITERS: usize = 64;

/// The writers' progress.
struct Writers {
    stop: AtomicBool,
    written: Vec<AtomicU64>,
    /// Notified after each write.
    wrote: Notify,
}

impl Writers {
    fn each(&self) -> impl Iterator<Item = u64> {
        self.written.iter().map(|written| written.load(Ordering::SeqCst))
    }

    /// Waits until each writer has made `more` writes since `before`.
    async fn go_on(&self, before: &[u64], more: u64) {
        loop {
            let wrote = self.wrote.notified();
            if self.each().zip(before).all(|(now, before)| now >= before + more) {
                return;
            }
            wrote.await;
        }
    }

    /// Writes until stopped. A transaction on two branches shares no lane with another of its node, so one
    /// node's transactions use all lanes.
    async fn write(self: Arc<Self>, node: Catalog, lake: Arc<Lake>, writer: usize) {
        let written = &self.written[writer];
        while !self.stop.load(Ordering::SeqCst) {
            let at = format!("{writer}/{}", written.load(Ordering::SeqCst));
            let operations = ["main", "side"].map(|on| operation(on, put(&at, "1"))).to_vec();
            let request = ApplyRequest { preconditions: vec![], operations };
            node.apply(&SystemScope, &request, &lake.by()).await.unwrap();
            written.fetch_add(1, Ordering::SeqCst);
            self.wrote.notify_waiters();
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sealer_gets_its_turn_at_once_among_64_busy_writers_of_two_nodes() {
    let lake = Arc::new(Lake::new().await);
    lake.branch("side", "main").await;
    let lanes = u64::from(lake.record_of("main").await.open.lanes);
    // The fence does not grow, so that only the sealer takes locks.
    let nodes = [(); 2].map(|()| lake.restarted_with(|settings| settings.most_lanes = 1).catalog);
    let written = (0..WRITERS).map(|_| AtomicU64::new(0)).collect();
    let writers = Arc::new(Writers { stop: AtomicBool::new(false), written, wrote: Notify::new() });
    let busy: Vec<_> = (0..WRITERS)
        .map(|writer| {
            let node = nodes[writer % 2].clone();
            tokio::spawn(Arc::clone(&writers).write(node, Arc::clone(&lake), writer))
        })
        .collect();
    writers.go_on(&[0; WRITERS], 2).await;

    let counters = &lake.world.counters;
    let counted = || (counters.exclusive.load(Ordering::SeqCst), counters.holds.load(Ordering::SeqCst));
    for round in 0..3 {
        let (transactions, holds) = counted();
        lake.seal("main").await;
        // No writer forces the seal to restart or to take a lock twice: it locks the record, then each
        // stripe.
        assert_eq!(counted(), (transactions + 1, holds + 1 + lanes), "{round}");
        assert_eq!(lake.record_of("main").await.sealed.len(), round + 1);
        let before: Vec<u64> = writers.each().collect();
        writers.go_on(&before, 1).await;
    }
    writers.stop.store(true, Ordering::SeqCst);
    for ended in join_all(busy).await {
        ended.unwrap();
    }
    let all: u64 = writers.each().sum();
    assert_eq!(lake.content("main").await.len() as u64, all);
    assert_eq!(lake.content("side").await.len() as u64, all);
}
