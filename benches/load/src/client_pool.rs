//! The clients of one target, used for both setup and measurement.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::Context;
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};

use crate::call::{Answer, Call, Failure};
use crate::pace::Pace;
use crate::process::processor_time;
use crate::service::{Caller, Endpoint};
use crate::tally::Tally;
use crate::workload::Stream;

/// Clients whose connections stay open between turns.
pub(crate) struct ClientPool {
    callers: Vec<Caller>,
}

/// The clients' results for one measured interval.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct TurnResult {
    pub(crate) tally: Tally,
    /// Time until the last response.
    pub(crate) time: Duration,
    /// CPU time of the generator.
    pub(crate) cpu: Duration,
}

impl TurnResult {
    /// Adds the result of another generator, which began at the same moment.
    pub(crate) fn merge(mut self, other: Self) -> Self {
        self.tally.add(other.tally);
        Self { tally: self.tally, time: self.time.max(other.time), cpu: self.cpu + other.cpu }
    }
}

impl ClientPool {
    /// Creates clients with one connection each.
    pub(crate) fn new(endpoint: &Endpoint, clients: usize) -> anyhow::Result<Self> {
        Self::sharing(endpoint, clients, clients)
    }

    /// Creates clients that are spread over a number of connections, if their API can share one.
    pub(crate) fn sharing(endpoint: &Endpoint, clients: usize, connections: usize) -> anyhow::Result<Self> {
        let mut callers: Vec<Caller> = Vec::with_capacity(clients);
        for number in 0..clients {
            let shared = number.checked_sub(connections).and_then(|earlier| callers[earlier].share());
            callers.push(shared.map_or_else(|| Caller::new(endpoint), Ok)?);
        }
        Ok(Self { callers })
    }

    /// Returns the first client.
    pub(crate) fn first(&mut self) -> &mut Caller {
        &mut self.callers[0]
    }

    /// Makes every call once, spread over all clients, and returns the responses in any order. Stops at the
    /// first failure.
    pub(crate) async fn each(&mut self, calls: Vec<Call>) -> anyhow::Result<Vec<Answer>> {
        let calls = Arc::new(Mutex::new(VecDeque::from(calls)));
        let tasks = self.callers.drain(..).map(|caller| tokio::spawn(work_off(caller, Arc::clone(&calls))));
        let mut all = Vec::new();
        for ended in try_join_all(tasks.collect::<Vec<_>>()).await? {
            let (caller, answers) = ended?;
            self.callers.push(caller);
            all.extend(answers);
        }
        Ok(all)
    }

    /// Runs each client's stream until it ends or `longest` has elapsed.
    ///
    /// # Errors
    /// The first wrong response.
    pub(crate) async fn measure(
        &mut self,
        streams: Vec<Stream>,
        per_second: Option<f64>,
        longest: Duration,
    ) -> anyhow::Result<TurnResult> {
        let cpu_before = processor_time(std::process::id())?;
        let pace = Pace::begin(per_second);
        let started = Instant::now();
        let until = started + longest;
        let clients = self.callers.drain(..).zip(streams);
        let tasks = clients.map(|(caller, stream)| tokio::spawn(drive(caller, stream, pace.clone(), until)));
        let ended = try_join_all(tasks.collect::<Vec<_>>()).await;
        pace.end();
        let time = started.elapsed();
        let mut tally = Tally::default();
        for ended in ended? {
            let (caller, own) = ended?;
            self.callers.push(caller);
            tally.add(own);
        }
        Ok(TurnResult { tally, time, cpu: processor_time(std::process::id())?.saturating_sub(cpu_before) })
    }
}

/// Makes unclaimed calls until none is left.
async fn work_off(
    mut caller: Caller,
    calls: Arc<Mutex<VecDeque<Call>>>,
) -> anyhow::Result<(Caller, Vec<Answer>)> {
    let mut answers = Vec::new();
    loop {
        let next = calls.lock().expect("nobody panics with the lock").pop_front();
        let Some(call) = next else { return Ok((caller, answers)) };
        let answer = caller.call(&call).await;
        answers.push(answer.with_context(|| format!("in preparation: {}", short(&call)))?);
    }
}

/// Returns a short description of a call.
fn short(call: &Call) -> String {
    let text = format!("{:?}", call.request);
    text.chars().take(200).collect()
}

async fn drive(
    mut caller: Caller,
    stream: Stream,
    pace: Pace,
    until: Instant,
) -> Result<(Caller, Tally), Failure> {
    let mut tally = Tally::default();
    for (number, call) in stream.enumerate() {
        let due = pace.next().await;
        // On a busy machine, a short turn may be over before a client gets to run.
        if due >= until && number > 0 {
            break;
        }
        match caller.call(&call).await {
            Ok(answer) => tally.succeeded(call.kind, due.elapsed(), answer.items),
            Err(wrong @ Failure::Wrong(_)) => return Err(wrong),
            Err(failure) => tally.failed(&failure),
        }
    }
    Ok((caller, tally))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a turn of equally slow calls, as another generator receives it.
    fn received(calls: u32, millis: u64) -> TurnResult {
        let latency = Duration::from_millis(millis);
        let mut turn = TurnResult { tally: Tally::default(), time: latency * calls, cpu: latency };
        (0..calls).for_each(|_| turn.tally.succeeded("stat", latency, 1));
        turn.tally.failed(&Failure::error("busy"));
        serde_json::from_str(&serde_json::to_string(&turn).unwrap()).unwrap()
    }

    #[test]
    fn merged_quantiles_are_those_of_all_calls() {
        let TurnResult { tally, time, cpu } = received(90, 1).merge(received(10, 20));
        assert_eq!((tally.count(), tally.failed, time.as_millis(), cpu.as_millis()), (100, 2, 200, 21));
        let millis = |quantile| tally.all().value_at_quantile(quantile) / 1_000_000;
        assert_eq!([0.5, 0.89, 0.91].map(millis), [1, 1, 20]);
    }
}
