//! Batching of a program's concurrent links into one call, in which each succeeds or fails independently.
//!
//! A link is sent at once while few calls are in flight. Otherwise it waits briefly for one of them to
//! finish, and is then sent with all other waiting links. So a program that links one object at a time has no
//! added latency, and one that links many makes few calls.

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::time::Duration;

use braid_types::{Code, Error, limits};
use braid_wire::rpc::object_service;
use braid_wire::{LinkAnswer, Object, encoded_link_bytes, proto};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tracing::{Instrument, Span};

use crate::call::{as_many, done};
use crate::client::Client;

/// Maximum number of calls in flight, unless one of them is slow.
const LANES: usize = 2;
/// Maximum time that a link waits for a call in flight to finish.
const MAX_WAIT: Duration = Duration::from_millis(5);
/// Maximum size in bytes of a call with several links.
const CALL_BYTES: usize = 1 << 20;

/// The queue of links to batch.
#[derive(Debug, Default)]
pub(crate) struct Gather {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    under_way: usize,
    waiting: VecDeque<Waiting>,
    /// Total number of links that have left the queue.
    gone: u64,
}

/// A queued link and the channel for its result.
#[derive(Debug)]
struct Waiting {
    call: proto::LinkUploadRequest,
    answer: oneshot::Sender<Result<Object, Error>>,
    /// The caller's span.
    span: Span,
}

/// A permit for one call in flight.
struct Lane(Client);

impl Client {
    /// Stages an uploaded object in one attempt, possibly batched with others.
    pub(crate) async fn link_together(&self, call: &proto::LinkUploadRequest) -> Result<Object, Error> {
        let (number, mut answer) = self.line_up(call.clone());
        let ended = match tokio::time::timeout(MAX_WAIT, &mut answer).await {
            Ok(ended) => ended,
            Err(_) => {
                self.hurry(number);
                answer.await
            }
        };
        ended.unwrap_or_else(|_| {
            let message = "outcome unknown for the link of an object: its task stopped unexpectedly";
            Err(Error::new(Code::OutcomeUnknown, "link", message))
        })
    }

    /// Enqueues a link. Returns its sequence number and the receiver of its result.
    fn line_up(&self, call: proto::LinkUploadRequest) -> (u64, oneshot::Receiver<Result<Object, Error>>) {
        let (answer, answered) = oneshot::channel();
        let mut state = self.gather().state.lock();
        let number = state.gone + state.waiting.len() as u64;
        state.waiting.push_back(Waiting { call, answer, span: Span::current() });
        if state.under_way < LANES {
            state.under_way += 1;
            tokio::spawn(run(Lane(self.clone())));
        }
        (number, answered)
    }

    /// If the link with this number is still queued, sends the queue in an extra call.
    fn hurry(&self, number: u64) {
        let mut state = self.gather().state.lock();
        if number >= state.gone {
            state.under_way += 1;
            tokio::spawn(run(Lane(self.clone())));
        }
    }

    /// Stages an uploaded object in a call of its own.
    pub(crate) async fn link_alone(&self, call: &proto::LinkUploadRequest) -> Result<Object, Error> {
        done(self.once(call.clone(), object_service::LINK_UPLOAD).await?)
    }

    /// Sends independent links in one call. Returns one result per link.
    async fn link_all(&self, calls: Vec<proto::LinkUploadRequest>) -> Vec<Result<Object, Error>> {
        if let [only] = &calls[..] {
            return vec![self.link_alone(only).await];
        }
        let asked = calls.len();
        let message = proto::LinkEachRequest { calls };
        let answered = self.once(message, object_service::LINK_EACH).await;
        let answers = answered.and_then(done::<_, Vec<LinkAnswer>>);
        let answers =
            answers.and_then(|answers| as_many(asked, answers).map_err(Error::that_may_have_happened));
        match answers {
            Ok(answers) => answers.into_iter().map(|LinkAnswer(ended)| ended).collect(),
            Err(error) => vec![Err(error); asked],
        }
    }
}

impl State {
    /// Takes the next batch, or `None` if the queue is empty. Links whose callers are gone are dropped.
    fn batch(&mut self) -> Option<Vec<Waiting>> {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while let Some(next) = self.waiting.front() {
            bytes += encoded_link_bytes(&next.call);
            if !batch.is_empty() && (batch.len() == limits::LINK_EACH_CALLS || bytes > CALL_BYTES) {
                break;
            }
            self.gone += 1;
            batch.extend(self.waiting.pop_front().filter(|waiting| !waiting.answer.is_closed()));
        }
        (!batch.is_empty()).then_some(batch)
    }
}

impl Drop for Lane {
    fn drop(&mut self) {
        let mut state = self.0.gather().state.lock();
        state.under_way -= 1;
        if state.waiting.is_empty() || state.under_way >= LANES {
            return;
        }
        // Without a runtime, no caller is waiting for a response any more.
        if let Ok(runtime) = Handle::try_current() {
            state.under_way += 1;
            drop(state);
            runtime.spawn(run(Self(self.0.clone())));
        }
    }
}

/// Sends batches until the queue is empty. A lane beyond the limit ends after its call.
async fn run(lane: Lane) {
    let client = &lane.0;
    loop {
        // Callers of one batch wake together: yield so that all of them can enqueue before the next call.
        tokio::task::yield_now().await;
        let next = client.gather().state.lock().batch();
        let Some(batch) = next else { return };
        send(client, batch).await;
        if client.gather().state.lock().under_way > LANES {
            return;
        }
    }
}

/// Sends links in one call, and passes each caller its result. The call is cancelled if all callers are gone.
async fn send(client: &Client, batch: Vec<Waiting>) {
    let span = batch[0].span.clone();
    let (calls, mut callers): (Vec<_>, Vec<_>) =
        batch.into_iter().map(|waiting| (waiting.call, waiting.answer)).unzip();
    let all_gone = async {
        for caller in &mut callers {
            caller.closed().await;
        }
    };
    let ended = tokio::select! {
        biased;
        ended = client.link_all(calls).instrument(span) => ended,
        () = all_gone => return,
    };
    for (caller, ended) in callers.into_iter().zip(ended) {
        // The caller may be gone.
        let _ = caller.send(ended);
    }
}
