//! Turns among the processes that check changes of one branch. Without them, one could outdate all plans of another.
//!
//! A process whose plan was outdated puts itself on a list, and so does any that finds a list. The first plans one round,
//! and goes to the end when that is done. Correctness does not rest on this.

use std::time::Duration;

use braid_types::Result;
use bytes::Bytes;
use tokio::time::Instant;

use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::record::Row;
use crate::record::check::{CheckKey, CheckTurns, Waiter};
use crate::transaction::attempt::{finish, repeat_if_unknown};
use crate::transaction::clock::is_waiting;
use crate::transaction::load::{load_repository, load_row};

/// Time after which a place on the list ends unless it is renewed, in seconds.
const LIFETIME: i64 = 4;
/// Time after which a turn ends although checks run, unless they have passed before.
const LONGEST_TURN: Duration = Duration::from_secs(1);

pub(super) struct Turns<'a> {
    context: &'a Context,
    at: Option<BranchAddress>,
    key: Option<Bytes>,
    id: u64,
    pub(super) has_lost: bool,
    is_listed: bool,
    /// When it last planned in its present turn.
    planned: Option<Instant>,
}

impl<'a> Turns<'a> {
    pub(super) fn new(context: &'a Context, at: Option<BranchAddress>) -> Self {
        let id = u64::from_be_bytes(context.random().bytes());
        Self { context, at, key: None, id, has_lost: false, is_listed: false, planned: None }
    }

    /// Keeps its place, and returns whether it has work that it may plan now.
    pub(super) async fn may_plan(
        &mut self,
        has_work: bool,
        is_checking: bool,
        is_patient: bool,
    ) -> Result<bool> {
        let Some(at) = self.at.as_ref().filter(|_| has_work || self.is_listed) else { return Ok(has_work) };
        let mut txn = self.context.begin().await?;
        let key = match &self.key {
            Some(key) => key.clone(),
            None => CheckKey::Turns
                .key(&load_repository(&txn, &at.repository).await?.id, &[at.branch.as_str().as_bytes()]),
        };
        self.key = Some(key.clone());
        let (stored, now) =
            (load_row::<CheckTurns>(&txn, &key).await?.unwrap_or_default(), self.context.now().seconds);
        let lifetime = Duration::from_secs(LIFETIME.unsigned_abs());
        let mut waiters: Vec<_> = stored
            .waiters
            .iter()
            .filter(|waiter| is_waiting(waiter.expires, now, lifetime))
            .cloned()
            .collect();
        if waiters.is_empty() && !self.has_lost {
            self.is_listed = false;
            return Ok(has_work);
        }
        let is_over =
            self.planned.is_some_and(|at| !is_checking || (at.elapsed() > LONGEST_TURN && !is_patient));
        if (is_over && waiters.len() > 1) || !(has_work || is_checking) {
            waiters.retain(|waiter| waiter.id != self.id);
            self.planned = None;
        }
        match waiters.iter_mut().find(|waiter| waiter.id == self.id) {
            Some(own) => own.expires = own.expires.max(now + LIFETIME),
            None if has_work => waiters.push(Waiter { id: self.id, expires: now + LIFETIME }),
            None => {}
        }
        let is_first = waiters.first().is_some_and(|first| first.id == self.id);
        let may_plan = has_work && is_first && (waiters.len() == 1 || self.planned.is_none());
        self.is_listed |= waiters.iter().any(|waiter| waiter.id == self.id);
        if waiters != stored.waiters {
            txn.put(key, CheckTurns { waiters }.to_row());
            if !repeat_if_unknown(finish(txn, at.branch.as_str()).await)?.is_done() {
                return Ok(false);
            }
        }
        if may_plan {
            self.planned = Some(Instant::now());
        }
        Ok(may_plan)
    }

    /// Gives up its place. If that fails, the place expires.
    pub(super) async fn leave(self) {
        let Some(key) = self.key.as_ref().filter(|_| self.is_listed) else { return };
        let leave = || async {
            let mut txn = self.context.begin().await?;
            let mut turns = load_row::<CheckTurns>(&txn, key).await?.unwrap_or_default();
            turns.waiters.retain(|waiter| waiter.id != self.id);
            match turns.waiters.is_empty() {
                true => txn.delete(key.clone()),
                false => txn.put(key.clone(), turns.to_row()),
            }
            repeat_if_unknown(finish(txn, "turns").await)
        };
        if let Err(error) = crate::transaction::attempt::retry(self.context, leave).await {
            tracing::debug!(%error, "leaving a turn for checks to expire");
        }
    }
}
