//! Checks against the cluster's journal that an unknown outcome was justified.

use std::time::Duration;

use tokio::time::Instant;

use crate::testing::{EndingCall, ResponseKind, Role, TestCluster};
use crate::{Settings, Timestamp};

/// Maximum latency of a response to the client.
const LATENCY: Duration = Duration::from_millis(2);

/// A commit whose outcome its client does not know.
#[derive(Clone, Copy, Debug)]
pub(super) struct UnknownCommit {
    /// The transaction.
    pub(super) start: Timestamp,
    /// A time at or before the start of the commit.
    pub(super) began: Instant,
    /// Time at which the client reported the unknown outcome.
    pub(super) told: Instant,
}

/// Numbers of unknown outcomes and of justified ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Unknowns {
    pub(super) unknown: u64,
    pub(super) justified: u64,
}

impl Unknowns {
    /// Counts an unknown outcome; returns a description if it is unjustified.
    pub(super) fn judge(
        &mut self,
        cluster: &TestCluster,
        doubted: UnknownCommit,
        settings: &Settings,
    ) -> Result<(), String> {
        self.unknown += 1;
        check(cluster, doubted, settings)?;
        self.justified += 1;
        Ok(())
    }

    pub(super) fn add(&mut self, others: Self) {
        self.unknown += others.unknown;
        self.justified += others.justified;
    }
}

/// A client may report an unknown outcome only if the reply to a deciding call was lost, no later status
/// check was answered, and it kept checking until its deadline.
fn check(cluster: &TestCluster, doubted: UnknownCommit, settings: &Settings) -> Result<(), String> {
    let UnknownCommit { start, began, told } = doubted;
    let calls = cluster.ending_calls(start.into());
    let fail = |what: &str| Err(format!("{what}: {calls:?}, told {told:?}"));
    // A call on a stream cannot be cancelled, so it may be answered after the commit's deadline.
    let listened_until = |call: &EndingCall| match call.role {
        Role::Decides => told.min(began + settings.commit_deadline),
        Role::Settles => told,
    };
    if calls.iter().any(|call| was_heard(call, listened_until(call), settings)) {
        return fail("the client was told how the transaction ended");
    }
    let Some(doubt) = calls.iter().rfind(|call| leaves_in_doubt(call, began + settings.commit_deadline))
    else {
        return fail("no reply was lost to a call that decides");
    };
    if told < doubt.came + time_to_settle(settings) {
        return fail("the client gave up before its time was over");
    }
    let asked = calls.iter().any(|call| call.role == Role::Settles && call.came >= doubt.came);
    if !asked && cluster.lost_look_ups_since(doubt.came) == 0 {
        return fail("the client asked nobody");
    }
    Ok(())
}

/// Returns whether the client received the response. One sent at the call's timeout or the client's deadline
/// may be too late.
fn was_heard(call: &EndingCall, until: Instant, settings: &Settings) -> bool {
    match call.answered {
        Some((when, ResponseKind::TheEnd)) => when < until && when < call.came + settings.call_timeout,
        _ => false,
    }
}

/// A response after `deadline` counts as not received.
fn leaves_in_doubt(call: &EndingCall, deadline: Instant) -> bool {
    let unclear = match call.answered {
        None | Some((_, ResponseKind::TheEnd)) => true,
        Some((when, ResponseKind::Other { in_doubt })) => in_doubt || when + LATENCY >= deadline,
    };
    call.role == Role::Decides && unclear
}

/// Returns the minimum time for which a client checks the status. It stops when a retry delay would pass its
/// deadline.
fn time_to_settle(settings: &Settings) -> Duration {
    settings.call_timeout * 2 - settings.backoff_cap
}
