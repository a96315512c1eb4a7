//! Timestamps from one stream to PD's leader. One request is in flight at a time; callers that arrive
//! meanwhile share the next.
//!
//! A request is sent after all its callers arrived, so each gets a timestamp greater than any issued before
//! its call.

use std::sync::Arc;
use std::time::Duration;

use futures::channel::mpsc as stream;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tonic::Streaming;
use tracing::{Instrument, debug_span};

use super::members::{Leader, Members};
use crate::failure::Failure;
use crate::net::reason;
use crate::proto::pdpb::pd_client::PdClient;
use crate::proto::pdpb::{TsoRequest, TsoResponse};
use crate::retry::{Backoff, Pause, RetryBudget};
use crate::{Error, Timestamp, meters};

/// Maximum number of callers per request. PD's counter within a millisecond has 18 bits.
const BATCH: usize = 4096;

/// Callers have their own deadlines.
const FOREVER: Duration = Duration::from_secs(1 << 32);

type TimestampSender = (Sharing, oneshot::Sender<Timestamp>);

/// Whether a caller needs a timestamp of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sharing {
    Own,
    /// All such callers of one request get the same.
    Shared,
}

/// Hands out timestamps.
#[derive(Debug)]
pub(crate) struct Timestamps {
    askers: mpsc::Sender<TimestampSender>,
    /// The error of the last request, if it failed.
    trouble: Arc<Mutex<String>>,
}

impl Timestamps {
    /// Starts the task that requests timestamps from PD. It ends when this value is dropped.
    pub(crate) fn start(members: Arc<Members>, backoff: Backoff, timeout: Duration) -> Self {
        let (askers, asked) = mpsc::channel(BATCH);
        let trouble = Arc::new(Mutex::new(String::from("PD has not answered")));
        let source = Source { members, timeout, open: None, last: Timestamp::default() };
        tokio::spawn(serve(asked, source, backoff, Arc::clone(&trouble)));
        Self { askers, trouble }
    }

    /// Returns a timestamp greater than all issued before this call.
    ///
    /// # Errors
    /// [`Error::Deadline`] if PD returned none in time.
    pub(crate) async fn next(&self, sharing: Sharing, budget: &RetryBudget) -> Result<Timestamp, Error> {
        let (asker, answer) = oneshot::channel();
        let asking = async {
            self.askers.send((sharing, asker)).await.ok()?;
            answer.await.ok()
        };
        let asking = asking.instrument(debug_span!("tikv.timestamp", otel.kind = "client"));
        match tokio::time::timeout(budget.left(), asking).await {
            Ok(Some(timestamp)) => Ok(timestamp),
            Ok(None) => Err(Error::Closed),
            Err(_) => Err(budget.exhausted(&format!("no timestamp: {}", self.trouble.lock()))),
        }
    }
}

async fn serve(
    mut asked: mpsc::Receiver<TimestampSender>,
    mut source: Source,
    backoff: Backoff,
    trouble: Arc<Mutex<String>>,
) {
    let mut batch = Vec::new();
    while asked.recv_many(&mut batch, BATCH).await > 0 {
        // Tasks that are ready to run join this request, and need not wait for the next.
        tokio::task::yield_now().await;
        let room = BATCH - batch.len();
        batch.extend(std::iter::from_fn(|| asked.try_recv().ok()).take(room));
        let mut budget = backoff.budget("timestamp", FOREVER);
        loop {
            batch.retain(|(_, asker): &TimestampSender| !asker.is_closed());
            if batch.is_empty() {
                break;
            }
            match source.fetch(batch.len()).await {
                Ok(first) => hand_out(&mut batch, first),
                Err(cause) => {
                    trouble.lock().clone_from(&cause);
                    let _forever = budget.pause(Pause::Growing, &cause).await;
                }
            }
        }
    }
}

fn hand_out(batch: &mut Vec<TimestampSender>, first: Timestamp) {
    let mut next = first;
    let mut shared = None;
    for (sharing, asker) in batch.drain(..) {
        let _asker_left = asker.send(match sharing {
            Sharing::Own => next,
            Sharing::Shared => *shared.get_or_insert(next),
        });
        next = next.next();
    }
}

/// The source of timestamps.
struct Source {
    members: Arc<Members>,
    timeout: Duration,
    open: Option<Open>,
    /// The last timestamp fetched.
    last: Timestamp,
}

/// A stream to a leader.
struct Open {
    leader: Arc<Leader>,
    requests: stream::Sender<TsoRequest>,
    answers: Option<Streaming<TsoResponse>>,
    first: Option<stream::Receiver<TsoRequest>>,
}

impl Source {
    /// Fetches `count` consecutive timestamps and returns the first. After an error, the next call goes to
    /// the current leader.
    async fn fetch(&mut self, count: usize) -> Result<Timestamp, String> {
        metrics::histogram!(meters::TIMESTAMP_BATCH).record(u32::try_from(count).unwrap_or(u32::MAX));
        let count = u32::try_from(count).expect("a batch is small");
        let mut open = match self.open.take() {
            Some(open) => open,
            None => self.open().await?,
        };
        let fetched = tokio::time::timeout(self.timeout, open.exchange(count)).await;
        let fetched = fetched.unwrap_or_else(|_| Err(format!("no answer in {:?}", self.timeout)));
        match fetched.and_then(|last| self.accept(last, count)) {
            Ok(first) => {
                self.open = Some(open);
                Ok(first)
            }
            Err(cause) => {
                self.members.doubt(&open.leader);
                Err(format!("PD at '{}': {cause}", open.leader.address()))
            }
        }
    }

    async fn open(&self) -> Result<Open, String> {
        let leader = self.members.leader().await.map_err(|failure| match failure {
            Failure::Transient(error) => error.cause,
            Failure::Permanent(error) => error.to_string(),
        })?;
        let (requests, first) = stream::channel(1);
        Ok(Open { leader, requests, answers: None, first: Some(first) })
    }

    /// Rejects timestamps that go backwards, even from a new leader.
    fn accept(&mut self, last: Timestamp, count: u32) -> Result<Timestamp, String> {
        let first = last.back(u64::from(count) - 1);
        if first.physical() != last.physical() || first <= self.last {
            return Err(format!("the {count} timestamps up to {last} do not come after {}", self.last));
        }
        self.last = last;
        Ok(first)
    }
}

impl Open {
    /// Requests `count` timestamps and returns the last.
    async fn exchange(&mut self, count: u32) -> Result<Timestamp, String> {
        let header = Some(self.leader.header());
        let request = TsoRequest { header, count, dc_location: String::new() };
        self.requests.try_send(request).map_err(|_| String::from("the stream ended"))?;
        let answer = self.answers().await?.message().await.map_err(|status| reason(&status))?;
        let answer = answer.ok_or_else(|| String::from("the stream ended"))?;
        if let Some(error) = answer.header.and_then(|header| header.error) {
            return Err(error.message);
        }
        if answer.count != count {
            return Err(format!("received {} timestamps, expected {count}", answer.count));
        }
        let timestamp = answer.timestamp.unwrap_or_default();
        if timestamp.suffix_bits != 0 {
            return Err("PD keeps time by data centre (enable-local-tso), which is not supported".into());
        }
        Timestamp::from_parts(timestamp.physical, timestamp.logical)
            .ok_or_else(|| format!("{timestamp:?} is not a valid timestamp"))
    }

    /// Returns the response stream. It is opened with the first request already queued, because PD sends
    /// nothing before that.
    async fn answers(&mut self) -> Result<&mut Streaming<TsoResponse>, String> {
        if let Some(first) = self.first.take() {
            let opened = PdClient::new(self.leader.channel()).tso(first).await;
            self.answers = Some(opened.map_err(|status| reason(&status))?.into_inner());
        }
        self.answers.as_mut().ok_or_else(|| String::from("the stream was not opened"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Settings;
    use crate::net::Channels;

    fn source() -> Source {
        let channels = Arc::new(Channels::new(&Settings::default()));
        let members = Arc::new(Members::new(channels, Vec::new(), Duration::from_secs(1)));
        Source { members, timeout: Duration::from_secs(1), open: None, last: Timestamp::default() }
    }

    #[test]
    fn time_never_goes_back() {
        let mut source = source();
        let at = |physical, logical| Timestamp::from_parts(physical, logical).unwrap();
        assert_eq!(source.accept(at(5, 9), 10), Ok(at(5, 0)));
        assert!(source.accept(at(5, 9), 1).is_err());
        assert!(source.accept(at(5, 12), 4).is_err(), "the first of the four was given before");
        assert_eq!(source.accept(at(5, 12), 3), Ok(at(5, 10)));
        assert!(
            source.accept(at(6, 1), 3).is_err(),
            "three timestamps do not fit before the second of a millisecond"
        );
        assert!(source.accept(at(4, 100), 1).is_err());
        assert_eq!(source.accept(at(6, 1), 2), Ok(at(6, 0)));
    }
}
