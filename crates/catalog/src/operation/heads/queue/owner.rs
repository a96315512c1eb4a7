//! The owner of a busy branch, which keeps several processes from wasting each other's work.
//!
//! A process whose plan became obsolete owns the branch while others use it. Those others then write a
//! [ticket](super::ticket) for each batch. The owner puts its merges into its own queue, so that the merges of all processes share
//! batches. For anything else, and for merges that failed, it gives the other process a turn: a slot in its queue.
//!
//! Correctness does not rest on this. A request's stored result makes it happen once, whoever runs it.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_kv::KeyRange;
use braid_types::Result;
use bytes::Bytes;
use futures::future::join_all;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::BranchQueues;
use super::branch_queue::BranchQueue;
use super::ticket::{POLL, SILENCE, read_merge};
use crate::attempt::finish;
use crate::branch_address::BranchAddress;
use crate::load::load_row;
use crate::record::Row;
use crate::record::turn::{self, OwnerRecord, Ticket};
use crate::view::scan_all;

/// Time without tickets after which the owner gives the branch up.
const IDLE: Duration = Duration::from_secs(1);
/// Longest time that the owner waits for a process that has the turn.
const TURN: Duration = Duration::from_secs(5);

impl BranchQueues {
    /// Becomes the owner of a branch, unless it has another one than `silent`.
    pub(super) async fn claim(&self, at: &BranchAddress, silent: Option<&OwnerRecord>) -> Result<()> {
        let (queue, key, mut txn) = (self.of(at), turn::owner_key(at), self.context.begin().await?);
        if load_row::<OwnerRecord>(&txn, &key).await?.is_some_and(|owner| Some(&owner) != silent) {
            return Ok(());
        }
        let term = u64::from_be_bytes(self.context.random().bytes()).max(1);
        txn.put(key, OwnerRecord { term, heartbeats: 0 }.to_row());
        if finish(txn, at.branch.as_str()).await?.is_done() {
            queue.term.store(term, Ordering::Relaxed);
            self.spawn_owner(queue, at.clone(), term);
        }
        Ok(())
    }

    fn spawn_owner(&self, queue: Arc<BranchQueue>, at: BranchAddress, term: u64) {
        let queues = Self { guard: None, ..self.clone() };
        tokio::spawn(async move {
            if let Err(error) = queues.own(&at, term).await {
                tracing::debug!(branch = %at.branch, %error, "no longer the owner");
            }
            let _ = queue.term.compare_exchange(term, 0, Ordering::Relaxed, Ordering::Relaxed);
        });
    }

    async fn own(&self, at: &BranchAddress, term: u64) -> Result<()> {
        let (key, mut serving, mut seen) = (turn::owner_key(at), JoinSet::new(), HashMap::new());
        let (mut active, mut beaten) = (Instant::now(), Instant::now());
        loop {
            sleep(POLL.max(active.elapsed() / 16)).await;
            let mut txn = self.context.begin().await?;
            let rows =
                scan_all(&txn, KeyRange::prefix(&key), |key, row| Ok((key.clone(), row.clone()))).await?;
            let owner = rows
                .first()
                .filter(|(first, _)| *first == key)
                .map(|(_, row)| OwnerRecord::from_row(row))
                .transpose()?;
            let Some(owner) = owner.filter(|owner| owner.term == term) else { return Ok(()) };
            for (key, row) in &rows[1..] {
                let ticket = Ticket::from_row(row)?;
                if ticket.term == term && seen.insert(key.clone(), ticket.id) != Some(ticket.id) {
                    serving.spawn(self.clone().serve(at.clone(), key.clone(), ticket));
                }
            }
            while serving.try_join_next().is_some() {}
            if !serving.is_empty() {
                active = Instant::now();
            }
            if active.elapsed() > IDLE {
                rows.into_iter().for_each(|(key, _)| txn.delete(key));
            } else if beaten.elapsed() > SILENCE / 4 {
                txn.put(key.clone(), OwnerRecord { heartbeats: owner.heartbeats + 1, ..owner }.to_row());
                beaten = Instant::now();
            }
            // The next pass sees what won a race.
            let _ = finish(txn, at.branch.as_str()).await?;
        }
    }

    /// Makes the merges of a ticket, and gives its process a turn for what is left. After an error that process goes on by itself.
    async fn serve(self, at: BranchAddress, key: Bytes, ticket: Ticket) -> Result<()> {
        let run = async |stored| {
            let (merge, by) = read_merge(stored, &at.branch)?;
            self.update(&at.repository, merge, &by).await
        };
        let results = join_all(ticket.merges.iter().map(run)).await;
        if !results.is_empty() && results.iter().all(Result::is_ok) {
            return Ok(());
        }
        let is_in_doubt =
            results.iter().any(|result| result.as_ref().is_err_and(braid_types::Error::may_have_happened));
        let granted = Ticket { merges: Vec::new(), has_turn: true, is_in_doubt, ..ticket }.to_row();
        let (_slot, begun) = (self.reserve([&at]).await?, Instant::now());
        while begun.elapsed() < TURN {
            let mut txn = self.context.begin().await?;
            let Some(found) = load_row::<Ticket>(&txn, &key).await?.filter(|found| found.id == ticket.id)
            else {
                break;
            };
            if !found.has_turn {
                txn.put(key.clone(), granted.clone());
                let _ = finish(txn, at.branch.as_str()).await?;
            }
            sleep(POLL.max(begun.elapsed() / 16)).await;
        }
        Ok(())
    }
}
