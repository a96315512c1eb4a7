//! A fence with all lanes busy, for the tests of stores that share one.

use crate::{Fence, FenceError, HeldFence};
use crate::{Kv, Mode, Outcome, Transaction};
use bytes::Bytes;
use futures::future::join_all;
use std::{sync::Arc, time::Duration};
use tokio::{sync::watch, task::JoinHandle};

const LANES: u16 = 64;

/// Writers that pass through the lanes of a fence, one in each, until it is sealed.
pub struct Busy {
    nodes: [Arc<dyn Kv>; 2],
    writers: Vec<JoinHandle<()>>,
    passes: Vec<watch::Receiver<u64>>,
}

fn fence() -> Fence {
    Fence::new(Bytes::from_static(b"fence/"), LANES)
}

/// Starts 64 writers on two nodes that share a store, and waits until each has passed more than once.
pub async fn busy_lanes(nodes: [Arc<dyn Kv>; 2]) -> Busy {
    let (mut writers, mut passes) = (Vec::new(), Vec::new());
    for lane in 0..LANES {
        let (passed, seen) = watch::channel(0);
        writers.push(tokio::spawn(keep_busy(Arc::clone(&nodes[usize::from(lane) % 2]), lane, passed)));
        passes.push(seen);
    }
    let mut busy = Busy { nodes, writers, passes };
    busy.go_on().await;
    busy
}

async fn keep_busy(store: Arc<dyn Kv>, lane: u16, passed: watch::Sender<u64>) {
    loop {
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        match fence().shared(&mut *txn, lane).await {
            Ok(_) => {}
            Err(FenceError::Sealed) => return,
            Err(other) => panic!("{other}"),
        }
        match txn.commit().await {
            Outcome::Committed(_) => passed.send_modify(|passed| *passed += 1),
            // The sealer holds the stripe.
            Outcome::Conflict(_) => tokio::task::yield_now().await,
            other => panic!("{other:?}"),
        }
    }
}

impl Busy {
    /// Waits until every writer has passed twice more.
    pub async fn go_on(&mut self) {
        for passes in &mut self.passes {
            let before = *passes.borrow();
            passes.wait_for(|&now| now >= before + 2).await.unwrap();
        }
    }

    /// Takes the fence while all lanes are busy. The first transaction that tries must succeed.
    pub async fn held(&self) -> (Box<dyn Transaction>, HeldFence) {
        let mut txn = self.nodes[0].begin(Mode::Pessimistic).await.unwrap();
        let held = fence().exclusive(&mut *txn, Duration::from_secs(60)).await.unwrap();
        (txn, held)
    }

    /// Seals the fence. The transaction must not conflict, and every writer must end.
    pub async fn seal(self, (mut txn, held): (Box<dyn Transaction>, HeldFence)) {
        let given = held.numbers_given();
        held.seal(&mut *txn);
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        join_all(self.writers).await.into_iter().for_each(|ended| ended.unwrap());
        let passed: u64 = self.passes.iter().map(|passes| *passes.borrow()).sum();
        assert_eq!(passed, given, "the sealer has seen every writer that passed");
    }
}
