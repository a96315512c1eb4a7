//! Forwarding of what must take turns on a branch to one process, so that it shares that process's batches.
//!
//! | word | meaning |
//! |---|---|
//! | owner | the first process that lost a race on a busy branch; the others [find it](election) in the store |
//! | term | one ownership, from its election until the owner is idle or replaced |
//! | origin | the process that has a request's caller. It checks permissions, admits the request, logs it and holds its deadline |
//! | turn | a pause in the owner's queue of head updates, for an update that only its origin can make |
//!
//! Correctness does not rest on the choice of an owner: transactions keep a branch right, and a request's stored result makes it
//! happen once, whoever runs it. An owner never forwards what it has received.
//!
//! The transaction of a forwarded request depends on its term. An origin that gets no answer ends that term. From then on the owner
//! cannot make the request, however late it is, so the origin's own answer is certain.

pub(crate) mod election;
pub(crate) mod message;
pub(crate) mod sent_commits;
pub(crate) mod turn;

use std::time::Duration;

use braid_stopwatch::Part;
use braid_types::{Code, Error, Result};
use prost::Message;
use tokio::time::timeout;

use self::message::{ForwardedCall, Outcome, Reply, Work};
use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::operation::forwarding::election::elect_owner;
use crate::operation::forwarding::sent_commits::cache_sent_commits;
use crate::record::branch_owner::{OwnerRecord, Term};
use crate::record::request;

/// Longest wait for an owner that lives.
const PATIENCE: Duration = Duration::from_secs(20);
/// Number of times that a request may change its place. After that it stays at its origin.
const HOPS: usize = 4;

/// The subjects of two errors that never leave the catalog. No name or path of a request is like them.
const ELSEWHERE: &str = "\0elsewhere";
const DECLINED: &str = "\0declined";

/// Where a queued request may run.
#[derive(Debug, Clone)]
pub(crate) enum Route {
    /// Only in this process, which is its origin.
    Here,
    /// In this process, unless the branch has another owner. Then it leaves the queue with the error [`build_other_owner_error`].
    Anywhere,
    /// In this process, while it is the owner. After that it leaves the queue with the error [`build_other_owner_error`].
    Forwarded(Term),
}

impl Route {
    pub(crate) fn may_leave(&self) -> bool {
        matches!(self, Self::Anywhere)
    }

    pub(crate) fn term(&self) -> Option<&Term> {
        match self {
            Self::Forwarded(term) => Some(term),
            Self::Here | Self::Anywhere => None,
        }
    }
}

/// Returns the error for a request that belongs to another owner.
pub(crate) fn build_other_owner_error() -> Error {
    Error::new(Code::Conflict, ELSEWHERE, "the branch has another owner")
}

/// Returns the error for a forwarded request that only its origin can make.
pub(crate) fn build_declined_error() -> Error {
    Error::new(Code::Unimplemented, DECLINED, "the request cannot be forwarded")
}

fn is_elsewhere(error: &Error) -> bool {
    error.code() == Code::Conflict && error.subject() == ELSEWHERE
}

fn is_declined(error: &Error) -> bool {
    error.code() == Code::Unimplemented && error.subject() == DECLINED
}

/// The result of a call to an owner.
enum Forwarded<T> {
    Answered(Result<T>),
    /// The owner has not made the request, and will not.
    Declined,
    /// It may have made the request, or may still make it.
    Lost,
}

/// Returns whether branches can have owners.
pub(crate) fn has_peers(context: &Context) -> bool {
    context.parts.peers.is_some() && context.parts.kv.is_remote()
}

/// Runs a request at the owner of its branch, or else `here`. `work` describes it to an owner, unless it must stay here.
pub(crate) async fn run_at_owner<T: Outcome, F: Future<Output = Result<T>>>(
    context: &Context,
    at: &BranchAddress,
    by: &RequestContext,
    work: impl Fn() -> Option<Work>,
    here: impl Fn(Route) -> F,
) -> Result<T> {
    let mut hops = if has_peers(context) { HOPS } else { 0 };
    let mut was_made = false;
    let result = loop {
        let route = if hops == 0 { Route::Here } else { Route::Anywhere };
        hops = hops.saturating_sub(1);
        let Some(owner) = route.may_leave().then(|| context.owners.other(at)).flatten() else {
            match here(route).await {
                Err(error) if is_elsewhere(&error) => continue,
                result => break result,
            }
        };
        let forwarded = match work() {
            Some(work) => Box::pin(forward_to_owner(context, at, &owner, Some(by), work)).await,
            None => Forwarded::Declined,
        };
        match forwarded {
            Forwarded::Answered(result) => break result,
            Forwarded::Declined => hops = 0,
            Forwarded::Lost => {
                let taken_back = Box::pin(take_back(context, at, &owner, by)).await;
                was_made |= taken_back.map_err(Error::that_may_have_happened)?;
            }
        }
    };
    result.map_err(|error| if was_made { error.that_may_have_happened() } else { error })
}

async fn forward_to_owner<T: Outcome>(
    context: &Context,
    at: &BranchAddress,
    owner: &OwnerRecord,
    by: Option<&RequestContext>,
    work: Work,
) -> Forwarded<T> {
    let Some(peers) = &context.parts.peers else { return Forwarded::Declined };
    let _activity = Part::Queue.begin();
    let call = ForwardedCall::new(at, owner.term, by, work).encode_to_vec();
    let forwarded = match timeout(PATIENCE, peers.call(&owner.address, call.into())).await {
        Ok(Ok(reply)) => {
            let (forwarded, commits) = Reply::read(reply);
            cache_sent_commits(context, &commits);
            forwarded
        }
        Ok(Err(error)) => {
            if !context.owners.is_unreachable(&owner.address) {
                let address = &owner.address;
                tracing::warn!(branch = %at.branch, address, %error, "the owner of a busy branch cannot be reached");
            }
            context.owners.note_failure(&owner.address);
            Forwarded::Lost
        }
        Err(_) => Forwarded::Lost,
    };
    context.owners.of(at).note_use();
    let result = match forwarded {
        Forwarded::Answered(_) => "answered",
        Forwarded::Declined => "declined",
        Forwarded::Lost => "lost",
    };
    metrics::counter!("braid_forwarded_calls_total", "result" => result).increment(1);
    forwarded
}

/// Keeps an owner from making a request. Returns whether the request has a stored result by then.
async fn take_back(
    context: &Context,
    at: &BranchAddress,
    owner: &OwnerRecord,
    by: &RequestContext,
) -> Result<bool> {
    elect_owner(context, at, Some(owner.term)).await?;
    Ok(context.snapshot().await?.get(&request::key(&by.principal, &by.request)).await?.is_some())
}
