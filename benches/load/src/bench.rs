//! The measurement loop. Targets take turns in every round, so that noise on the machine affects all of them.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};

use crate::arguments::{Run, TargetOptions};
use crate::call::{Answer, Call, Expected, Request};
use crate::client_pool::{ClientPool, TurnResult};
use crate::filling::fill;
use crate::floor::syncs_per_s;
use crate::group::{Group, Step};
use crate::key::{Variables, key_of};
use crate::lake::Lake;
use crate::process::{processor_time, resident_bytes, wait_until_idle};
use crate::results::{Kind, Latency, Measured, Round, Series};
use crate::service::Endpoint;
use crate::target::{Api, Target};
use crate::trust::Trust;
use crate::workload::{MAIN, ReadAt, TurnParams, Workload, Written};

/// Time spent measuring no-op calls in each turn.
const EMPTY: Duration = Duration::from_millis(300);

/// Number of clients that make the setup calls.
const PREPARING: usize = 32;

/// A target and its clients during one workload.
struct Side<'a> {
    endpoint: &'a Endpoint,
    client_pool: ClientPool,
    /// Prefix of its branches and name of its tag. Two targets may be the same server, so each has its own.
    run: String,
    /// The ref at which it reads the lake.
    at: String,
}

/// Targets with their lakes.
pub(crate) struct Bench<'a> {
    pub(crate) arguments: &'a Run,
    pub(crate) endpoints: &'a [Endpoint],
    pub(crate) group: &'a Group,
    /// A unique name for this run.
    pub(crate) run: String,
}

/// Finds the keys and authorities of all targets.
pub(crate) fn endpoints(options: &TargetOptions, variable: Variables<'_>) -> anyhow::Result<Vec<Endpoint>> {
    let trust = Arc::new(Trust::load(options.ca_file.as_deref())?);
    let repository = options.repository.clone().unwrap_or_else(|| format!("bench-{}", options.objects));
    let endpoint = |target: &Target| {
        let key = key_of(target, &options.keys, variable)?;
        Ok(Endpoint {
            target: target.clone(),
            key,
            trust: Arc::clone(&trust),
            repository: repository.clone(),
        })
    };
    options.targets.iter().map(endpoint).collect()
}

/// Fills the repositories of all targets that have no lake.
pub(crate) async fn load(options: &TargetOptions, endpoints: &[Endpoint]) -> anyhow::Result<()> {
    let lake = Lake { objects: options.objects };
    for endpoint in endpoints {
        let (target, mut client_pool) = (&endpoint.target, ClientPool::new(endpoint, PREPARING)?);
        let namespace = options.namespaces.iter().find(|(name, _)| *name == target.name);
        let namespace = namespace.map(|(_, namespace)| namespace.as_str());
        fill(&mut client_pool, &target.name, lake, namespace).await.with_context(|| target.name.clone())?;
    }
    Ok(())
}

impl Bench<'_> {
    /// Measures one workload on all targets.
    pub(crate) async fn measure(&self, workload: Workload) -> anyhow::Result<Measured> {
        let mut measured = self.conditions(workload);
        let mut sides = Vec::new();
        for number in 0..self.endpoints.len() {
            sides.push(self.side(number, &measured).await?);
        }
        let rounds = if workload.once() { 1..=1 } else { 0..=self.arguments.rounds };
        for round in rounds {
            for (number, side) in sides.iter_mut().enumerate() {
                let params = self.params(&measured, side, round);
                let turn = self.turn(workload, &params, side).await;
                let turn =
                    turn.with_context(|| format!("{} on {}", measured.workload, side.endpoint.target.name))?;
                if round > 0 {
                    measured.targets[number].rounds.push(turn);
                }
            }
            if round > 0 {
                measured.syncs_per_s.push(self.syncs().await?);
            }
        }
        self.group.once(Box::pin(clear(sides, measured.at))).await?;
        Ok(measured)
    }

    /// Returns results without rounds, which have the options that apply to the workload.
    fn conditions(&self, workload: Workload) -> Measured {
        let (arguments, generators) = (self.arguments, self.group.generators());
        let clients = arguments.clients.unwrap_or(workload.clients());
        let connections = arguments.connections.map(usize::from).filter(|shared| *shared < clients);
        let series =
            |target: &Target| Series { name: target.name.clone(), url: target.url(), rounds: Vec::new() };
        Measured {
            workload: workload.name(),
            clients: clients * generators,
            connections: connections.map(|connections| connections * generators),
            rate: arguments.rate.map(|rate| rate * generators as f64),
            generators: (generators > 1).then_some(generators),
            at: arguments.at.filter(|at| workload.uses_at() && *at != ReadAt::Branch),
            branches: arguments
                .branches
                .map(usize::from)
                .filter(|count| workload.uses_branches() && *count > 1),
            calls_per_client: arguments.calls.map(usize::from).filter(|_| workload.uses_calls()),
            syncs_per_s: Vec::new(),
            targets: arguments.target_options.targets.iter().map(series).collect(),
        }
    }

    async fn side(&self, number: usize, measured: &Measured) -> anyhow::Result<Side<'_>> {
        let (endpoint, run) = (&self.endpoints[number], format!("{}-{number}", self.run));
        let clients = measured.clients / self.group.generators();
        let connections = self.arguments.connections.map_or(clients, usize::from);
        let mut client_pool = ClientPool::sharing(endpoint, clients, connections)?;
        let at = self.group.once(Box::pin(lake_ref(&mut client_pool, measured.at, &run))).await?;
        Ok(Side { endpoint, client_pool, run, at })
    }

    fn params(&self, measured: &Measured, side: &Side<'_>, round: u32) -> TurnParams {
        let arguments = self.arguments;
        TurnParams {
            lake: Lake { objects: arguments.target_options.objects },
            run: side.run.clone(),
            round,
            clients: measured.clients,
            at: side.at.clone(),
            branches: measured.branches.unwrap_or(1),
            calls: measured.calls_per_client.map(|calls| if round == 0 { calls.div_ceil(4) } else { calls }),
            seed: arguments.seed,
            changes: arguments.changes,
            bytes: arguments.bytes,
            import_from: arguments.import_from.clone().unwrap_or_default(),
        }
    }

    /// Makes this generator's share of the setup calls, and waits for the background work that they cause.
    async fn prepare(&self, endpoint: &Endpoint, steps: Vec<Vec<Call>>) -> anyhow::Result<()> {
        if !steps.is_empty() {
            let mut preparing = ClientPool::new(endpoint, PREPARING)?;
            for step in steps {
                preparing.each(self.group.share(step)).await?;
                self.group.exchange(Step::Ready, ()).await?;
            }
        }
        let processes: Vec<u32> = self.arguments.processes.iter().map(|flag| flag.id).collect();
        if !processes.is_empty() {
            wait_until_idle(|| computed(&processes)).await?;
        }
        Ok(())
    }

    async fn turn(
        &self,
        workload: Workload,
        params: &TurnParams,
        side: &mut Side<'_>,
    ) -> anyhow::Result<Round> {
        let (plan, target, client_pool) =
            (workload.plan(params), &side.endpoint.target, &mut side.client_pool);
        self.prepare(side.endpoint, plan.before).await?;
        let has_baseline = target.api != Api::S3 && !workload.once() && self.arguments.join.is_none();
        let empty_per_s = if has_baseline { empty(params, client_pool).await? } else { None };
        let longest = if params.round == 0 { self.arguments.warm_up } else { self.arguments.seconds };
        let processes = self.arguments.processes.iter().filter(|flag| flag.target == target.name);
        let processes: Vec<u32> = processes.map(|flag| flag.id).collect();
        let streams = self.group.share(plan.streams);

        self.group.exchange(Step::Begin, params.round).await?;
        let before = computed(&processes)?;
        let own = client_pool.measure(streams, self.arguments.rate, longest).await?;
        let server_time = computed(&processes)?.saturating_sub(before);
        let all = self.group.exchange(Step::End, own).await?;
        let measured_turn = all.into_iter().fold(TurnResult::default(), TurnResult::merge);

        let known = !processes.is_empty();
        let memory = processes.iter().map(|id| resident_bytes(*id)).sum::<anyhow::Result<u64>>()?;
        self.group.once(check_written(client_pool, plan.written, &measured_turn)).await?;
        ensure!(
            measured_turn.tally.count() > 0,
            "no call succeeded: {}",
            measured_turn.tally.errors.keys().next().map_or("none was made", String::as_str)
        );
        Ok(Round {
            empty_per_s,
            server_seconds: known.then_some(server_time.as_secs_f64()),
            server_bytes: known.then_some(memory),
            ..round(&measured_turn)
        })
    }

    /// Measures the disk's sync rate on a blocking thread.
    async fn syncs(&self) -> anyhow::Result<f64> {
        let folder = self.arguments.disk.clone().unwrap_or_else(std::env::temp_dir);
        tokio::task::spawn_blocking(move || syncs_per_s(&folder)).await?
    }
}

/// Returns a ref of this kind for the lake. A tag is created first.
async fn lake_ref(client_pool: &mut ClientPool, at: Option<ReadAt>, tag: &str) -> anyhow::Result<String> {
    Ok(match at {
        None | Some(ReadAt::Branch) => MAIN.to_owned(),
        Some(ReadAt::Commit) => client_pool.first().head(MAIN).await?,
        Some(ReadAt::Tag) => {
            client_pool
                .first()
                .ask(&Request::CreateTag { name: tag.to_owned(), source: MAIN.to_owned() })
                .await?;
            tag.to_owned()
        }
    })
}

/// Deletes the branches and tags of a workload.
async fn clear(sides: Vec<Side<'_>>, at: Option<ReadAt>) -> anyhow::Result<()> {
    for Side { mut client_pool, run, .. } in sides {
        client_pool.first().ask(&Request::DeleteBranches { prefix: format!("{run}-") }).await?;
        if at == Some(ReadAt::Tag) {
            client_pool.first().ask(&Request::DeleteTag { name: run }).await?;
        }
    }
    Ok(())
}

/// Returns the results of a turn.
fn round(measured_turn: &TurnResult) -> Round {
    let kinds: Vec<_> = measured_turn.tally.kinds().collect();
    let kind = |times| Kind { calls: hdrhistogram::Histogram::len(times), latency: Latency::of(times) };
    let kinds = match kinds.len() {
        1 => std::collections::BTreeMap::new(),
        _ => kinds.into_iter().map(|(name, times)| (name.to_owned(), kind(times))).collect(),
    };
    Round {
        seconds: measured_turn.time.as_secs_f64(),
        calls: measured_turn.tally.count(),
        items: measured_turn.tally.items,
        failed: measured_turn.tally.failed,
        errors: measured_turn.tally.errors.clone(),
        latency: Latency::of(&measured_turn.tally.all()),
        kinds,
        client_seconds: measured_turn.cpu.as_secs_f64(),
        ..Round::default()
    }
}

/// Measures no-op calls per second, if the API has such a call.
async fn empty(params: &TurnParams, client_pool: &mut ClientPool) -> anyhow::Result<Option<f64>> {
    let call = || Call::new("empty", Request::Empty, Expected::Success);
    let streams = (0..params.clients).map(|_| Box::new(std::iter::repeat_with(call)) as _).collect();
    let measured_turn = client_pool.measure(streams, None, EMPTY).await?;
    Ok(Some(measured_turn.tally.count() as f64 / measured_turn.time.as_secs_f64()).filter(|rate| *rate > 0.0))
}

fn computed(processes: &[u32]) -> anyhow::Result<Duration> {
    processes.iter().map(|id| processor_time(*id)).sum()
}

/// Checks that every successful write is present. A failed write may also have been applied.
async fn check_written(
    client_pool: &mut ClientPool,
    written: Option<Written>,
    measured_turn: &TurnResult,
) -> anyhow::Result<()> {
    let Some(Written { branches, prefix }) = written else { return Ok(()) };
    let succeeded = measured_turn.tally.count();
    let expected = Expected::Items(succeeded..=succeeded + measured_turn.tally.failed);
    let list = |at| Call::new("check", Request::ListAll { at, prefix: prefix.clone() }, Expected::Success);
    let lists =
        client_pool.each(branches.into_iter().map(list).collect()).await.context("after the writes")?;
    expected
        .check(&lists.into_iter().fold(Answer::default(), Answer::followed_by))
        .context("after the writes")
}
