//! The measurement loop. Targets take turns in every round, so that noise on the machine affects all of them.

use std::time::Duration;

use anyhow::{Context, ensure};

use crate::arguments::{Run, TargetOptions};
use crate::call::{Call, Expected, Request};
use crate::client_pool::{ClientPool, TurnResult};
use crate::filling::fill;
use crate::floor::syncs_per_s;
use crate::key::{Key, Variables, key_of};
use crate::lake::Lake;
use crate::process::{processor_time, resident_bytes, wait_until_idle};
use crate::results::{Kind, Latency, Measured, Round, Series};
use crate::target::{Api, Target};
use crate::workload::{TurnParams, Workload, Written};

/// Time spent measuring no-op calls in each turn.
const EMPTY: Duration = Duration::from_millis(300);

/// Number of clients that make the setup calls.
const PREPARING: usize = 32;

/// A target and its clients.
struct Side {
    target: Target,
    key: Key,
    processes: Vec<u32>,
}

/// Targets with their lakes.
pub(crate) struct Bench<'a> {
    arguments: &'a Run,
    repository: String,
    sides: Vec<Side>,
    run: String,
}

/// Returns the name of the repository.
pub(crate) fn repository(target_options: &TargetOptions) -> String {
    target_options.repository.clone().unwrap_or_else(|| format!("bench-{}", target_options.objects))
}

/// Fills the repositories of all targets that have no lake.
pub(crate) async fn load(target_options: &TargetOptions, variable: Variables<'_>) -> anyhow::Result<()> {
    let lake = Lake { objects: target_options.objects };
    for target in &target_options.targets {
        let key = key_of(target, &target_options.keys, variable)?;
        let mut client_pool = ClientPool::new(target, &key, &repository(target_options), PREPARING)?;
        let namespace = target_options.namespaces.iter().find(|(name, _)| *name == target.name);
        let namespace = namespace.map(|(_, namespace)| namespace.as_str());
        fill(&mut client_pool, &target.name, lake, namespace).await.with_context(|| target.name.clone())?;
    }
    Ok(())
}

/// Rejects ambiguous targets and workloads that cannot run.
pub(crate) fn check(arguments: &Run) -> anyhow::Result<()> {
    let names: Vec<&str> =
        arguments.target_options.targets.iter().map(|target| target.name.as_str()).collect();
    for (place, name) in names.iter().enumerate() {
        ensure!(
            !names[..place].contains(name),
            "two targets are named '{name}': give each a name, as in a=URL"
        );
    }
    let keys = arguments.target_options.keys.iter().map(|flag| flag.target.as_str());
    let processes = arguments.processes.iter().map(|flag| flag.target.as_str());
    let namespaces = arguments.target_options.namespaces.iter().map(|(name, _)| name.as_str());
    for name in keys.chain(processes).chain(namespaces) {
        ensure!(names.contains(&name), "there is no target '{name}', only {}", names.join(" and "));
    }
    let has_grpc = arguments.target_options.targets.iter().any(|target| target.api == Api::Grpc);
    ensure!(
        has_grpc || arguments.connections.is_none(),
        "--connections needs a grpc:// target: by REST and S3, each client has its own connection"
    );
    for workload in &arguments.workloads {
        for target in &arguments.target_options.targets {
            ensure!(
                workload.suits(target.api),
                "'{}' cannot be measured on {}: not supported by the S3 API",
                workload.name(),
                target.url()
            );
        }
        ensure!(
            *workload != Workload::Import || arguments.import_from.is_some(),
            "'import' needs --import-from, a folder in a bucket that all targets can read"
        );
    }
    Ok(())
}

impl<'a> Bench<'a> {
    /// `run` is a unique name for this run.
    pub(crate) fn new(arguments: &'a Run, variable: Variables<'_>, run: String) -> anyhow::Result<Self> {
        let side = |target: &Target| {
            let processes = arguments.processes.iter().filter(|flag| flag.target == target.name);
            let processes = processes.map(|flag| flag.id).collect();
            let key = key_of(target, &arguments.target_options.keys, variable)?;
            anyhow::Ok(Side { target: target.clone(), key, processes })
        };
        let sides = arguments.target_options.targets.iter().map(side).collect::<Result<_, _>>()?;
        Ok(Self { arguments, repository: repository(&arguments.target_options), sides, run })
    }

    /// Measures one workload on all targets.
    pub(crate) async fn measure(&self, workload: Workload) -> anyhow::Result<Measured> {
        let clients = self.arguments.clients.unwrap_or(workload.clients());
        let connections = self.arguments.connections.map(usize::from).filter(|shared| *shared < clients);
        let client_pool = |side: &Side| {
            ClientPool::sharing(
                &side.target,
                &side.key,
                &self.repository,
                clients,
                connections.unwrap_or(clients),
            )
        };
        let mut client_pools = self.sides.iter().map(client_pool).collect::<Result<Vec<_>, _>>()?;
        let (name, rate) = (workload.name(), self.arguments.rate);
        let series = |side: &Side| Series {
            name: side.target.name.clone(),
            url: side.target.url(),
            rounds: Vec::new(),
        };
        let targets = self.sides.iter().map(series).collect();
        let mut measured =
            Measured { workload: name, clients, connections, rate, syncs_per_s: Vec::new(), targets };
        let rounds = if workload.once() { 1..=1 } else { 0..=self.arguments.rounds };
        for round in rounds {
            let sides = self.sides.iter().zip(&mut client_pools).zip(&mut measured.targets);
            for (number, ((side, client_pool), series)) in sides.enumerate() {
                let params = self.params(number, round, clients);
                let turn = self.turn(workload, &params, side, client_pool).await;
                let turn = turn.with_context(|| format!("{} on {}", measured.workload, side.target.name))?;
                if round > 0 {
                    series.rounds.push(turn);
                }
            }
            if round > 0 {
                measured.syncs_per_s.push(self.syncs().await?);
            }
        }
        self.clear(&mut client_pools).await?;
        Ok(measured)
    }

    /// Two targets may be the same server, so each gets its own branches.
    fn params(&self, target: usize, round: u32, clients: usize) -> TurnParams {
        let arguments = self.arguments;
        TurnParams {
            lake: Lake { objects: arguments.target_options.objects },
            run: format!("{}-{target}", self.run),
            round,
            clients,
            seed: arguments.seed,
            changes: arguments.changes,
            bytes: arguments.bytes,
            import_from: arguments.import_from.clone().unwrap_or_default(),
        }
    }

    async fn turn(
        &self,
        workload: Workload,
        params: &TurnParams,
        side: &Side,
        client_pool: &mut ClientPool,
    ) -> anyhow::Result<Round> {
        let plan = workload.plan(params);
        if !plan.before.is_empty() {
            let mut preparing = ClientPool::new(&side.target, &side.key, &self.repository, PREPARING)?;
            for step in plan.before {
                preparing.each(step).await?;
            }
        }
        let processes: Vec<u32> = self.sides.iter().flat_map(|side| &side.processes).copied().collect();
        if !processes.is_empty() {
            wait_until_idle(|| computed(&processes)).await?;
        }
        let empty_per_s = match side.target.api {
            Api::S3 => None,
            _ if workload.once() => None,
            _ => empty(params, client_pool).await?,
        };
        let longest = if params.round == 0 { self.arguments.warm_up } else { self.arguments.seconds };
        let own = [std::process::id()];
        let before = (computed(&side.processes)?, computed(&own)?);
        let measured_turn = client_pool.measure(plan.streams, self.arguments.rate, longest).await?;
        let after = (computed(&side.processes)?, computed(&own)?);
        let known = !side.processes.is_empty();
        let memory = side.processes.iter().map(|id| resident_bytes(*id)).sum::<anyhow::Result<u64>>()?;
        if let Some(written) = plan.written {
            check_written(client_pool, written, &measured_turn).await?;
        }
        ensure!(
            measured_turn.tally.count() > 0,
            "no call succeeded: {}",
            measured_turn.tally.errors.keys().next().map_or("none was made", String::as_str)
        );
        Ok(Round {
            empty_per_s,
            server_seconds: known.then(|| after.0.saturating_sub(before.0).as_secs_f64()),
            client_seconds: after.1.saturating_sub(before.1).as_secs_f64(),
            server_bytes: known.then_some(memory),
            ..round(&measured_turn)
        })
    }

    /// Measures the disk's sync rate on a blocking thread.
    async fn syncs(&self) -> anyhow::Result<f64> {
        let folder = self.arguments.disk.clone().unwrap_or_else(std::env::temp_dir);
        tokio::task::spawn_blocking(move || syncs_per_s(&folder)).await?
    }

    /// Deletes the branches of this run.
    async fn clear(&self, client_pools: &mut [ClientPool]) -> anyhow::Result<()> {
        for client_pool in client_pools {
            client_pool.first().ask(&Request::DeleteBranches { prefix: format!("{}-", self.run) }).await?;
        }
        Ok(())
    }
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
    written: Written,
    measured_turn: &TurnResult,
) -> anyhow::Result<()> {
    let succeeded = measured_turn.tally.count();
    let expected = Expected::Items(succeeded..=succeeded + measured_turn.tally.failed);
    let request = Request::ListAll { at: written.branch, prefix: written.prefix };
    client_pool.first().call(&Call::new("check", request, expected)).await.context("after the writes")?;
    Ok(())
}
