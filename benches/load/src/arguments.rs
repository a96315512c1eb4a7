//! The command line.

use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};

use crate::count;
use crate::key::KeyFlag;
use crate::process::ProcessFlag;
use crate::target::{Target, is_address};
use crate::workload::{ReadAt, Workload};

/// Load-tests and compares servers of versioned data
#[derive(Debug, Parser)]
#[command(name = "braid-bench", version, about, max_term_width = 110)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Measure workloads on each target in turn
    Run(Box<Run>),
    /// Fill a repository with a lake, without transferring data unless the target is S3. `run` also does this if there is no lake
    Load(TargetOptions),
    /// Connect several generators for one run. Start each of them with `run --join`
    Rendezvous {
        /// Number of generators
        #[arg(long, value_parser = clap::value_parser!(u16).range(1..=256))]
        generators: u16,
        /// Address to listen on. The port has no authentication, and carries only options and results
        #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:8010")]
        listen: SocketAddr,
    },
    /// Compare two runs saved with --json
    Compare {
        /// The earlier run
        #[arg(value_name = "BEFORE.json")]
        before: PathBuf,
        /// The later run
        #[arg(value_name = "AFTER.json")]
        after: PathBuf,
    },
    /// Show how throughput scales with nodes and estimate a cluster's capacity, from runs against one or more
    /// nodes
    Scale {
        /// Files written by `run --json`, with --process for every node and worker. A target with several
        /// nodes is grpc://HOST:PORT,HOST:PORT
        #[arg(value_name = "RESULTS.json", required = true)]
        results: Vec<PathBuf>,
        /// Cores per node in the estimated cluster
        #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=1024))]
        cores: u32,
    },
    /// Print an HTML report with plots for a run saved with --json
    Report {
        #[arg(value_name = "RESULTS.json")]
        results: PathBuf,
    },
}

/// Options that select the servers and the repository.
#[derive(Debug, Args)]
pub(crate) struct TargetOptions {
    /// A server: grpc://HOST:PORT, lakefs+http://HOST:PORT or s3+http://HOST:PORT/BUCKET[/PREFIX]. With TLS, they begin with
    /// grpcs://, lakefs+https:// and s3+https://. Several
    /// are measured in turn and compared with the first. S3 takes only stat, put, cold and the lists
    #[arg(long = "target", value_name = "[NAME=]URL", required = true)]
    pub(crate) targets: Vec<Target>,
    /// A target's access key. Visible to other users of this machine: prefer NAME_ACCESS_KEY_ID and
    /// NAME_SECRET_ACCESS_KEY
    #[arg(long = "key", value_name = "NAME=ID:SECRET")]
    pub(crate) keys: Vec<KeyFlag>,
    /// Certificate authorities of targets and object stores, as PEM, in addition to the system's
    #[arg(long, value_name = "FILE")]
    pub(crate) ca_file: Option<PathBuf>,
    /// Number of objects in the lake
    #[arg(long, default_value = "10k", value_parser = count::parse)]
    pub(crate) objects: u64,
    /// The repository, created if it does not exist [default: bench-OBJECTS]
    #[arg(long)]
    pub(crate) repository: Option<String>,
    /// Storage namespace for a target's new repository, instead of the default one
    #[arg(long = "namespace", value_name = "NAME=URI", value_parser = named)]
    pub(crate) namespaces: Vec<(String, String)>,
}

#[derive(Debug, Args)]
pub(crate) struct Run {
    /// Workloads to measure, in order
    #[arg(required = true, value_delimiter = ',')]
    pub(crate) workloads: Vec<Workload>,
    #[command(flatten)]
    pub(crate) target_options: TargetOptions,
    /// Number of clients, each with one call in flight [default: 1 to 32, depending on the workload]
    #[arg(long, value_parser = clients)]
    pub(crate) clients: Option<usize>,
    /// Number of connections to each node of a gRPC target, which its clients share as the tasks of one program do
    /// [default: one for each client]
    #[arg(long)]
    pub(crate) connections: Option<NonZeroUsize>,
    /// Fixed total rate in calls per second, independent of responses. Latency counts from each call's
    /// scheduled time
    #[arg(long, value_parser = rate)]
    pub(crate) rate: Option<f64>,
    /// The kind of ref at which stat, cold and the lists read [default: branch]
    #[arg(long)]
    pub(crate) at: Option<ReadAt>,
    /// Number of branches among which the clients of the puts, rename, merge-train and the mixes are divided [default: 1]
    #[arg(long)]
    pub(crate) branches: Option<NonZeroUsize>,
    /// Maximum calls of a client in a turn of branch, commit, merge or merge-train; the warm-up makes a quarter of them
    /// [default: 32, 5, 400 and 50]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) calls: Option<u16>,
    /// Run together with the other generators of this rendezvous. --clients, --connections and --rate count for each
    /// generator, and each reports the results of all
    #[arg(long, value_name = "HOST:PORT", value_parser = address, conflicts_with = "processes")]
    pub(crate) join: Option<String>,
    /// Number of rounds; each target has one turn per round
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=1000))]
    pub(crate) rounds: u32,
    /// Duration of a turn, in seconds. Turns of branch, commit, merge and merge-train end earlier, after a fixed number of calls
    #[arg(long, default_value = "5", value_parser = seconds)]
    pub(crate) seconds: Duration,
    /// Duration of the unmeasured turn before the first round, in seconds
    #[arg(long, default_value = "2", value_parser = seconds)]
    pub(crate) warm_up: Duration,
    /// Number of changed objects in a commit, merge or diff
    #[arg(long, default_value = "2000", value_parser = count::parse)]
    pub(crate) changes: u64,
    /// Size of an upload, in bytes
    #[arg(long, default_value = "1024")]
    pub(crate) bytes: usize,
    /// Source folder of the `import` workload
    #[arg(long, value_name = "s3://BUCKET/FOLDER/")]
    pub(crate) import_from: Option<String>,
    /// A target's local process, whose CPU time and memory are reported; a target may have several. Each turn waits up to 5
    /// seconds for all of them to be idle
    #[arg(long = "process", value_name = "NAME=PID")]
    pub(crate) processes: Vec<ProcessFlag>,
    /// Random seed; the same seed produces the same calls
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// A folder on the disk whose sync rate is measured as a baseline [default: the temporary folder]
    #[arg(long, value_name = "FOLDER")]
    pub(crate) disk: Option<PathBuf>,
    /// Write the results to a file
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    /// Write an HTML report with plots
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
}

impl Run {
    /// Describes the options that must be the same for all generators. Addresses, keys and files may differ.
    pub(crate) fn common_options(&self) -> String {
        let options = &self.target_options;
        let targets: Vec<_> =
            options.targets.iter().map(|target| (&target.name, target.api, &target.place)).collect();
        let workloads: Vec<_> = self.workloads.iter().map(|workload| workload.name()).collect();
        let common = serde_json::json!({
            "version": env!("CARGO_PKG_VERSION"),
            "workloads": workloads,
            "targets": format!("{targets:?}"),
            "objects": options.objects,
            "repository": options.repository,
            "clients": self.clients,
            "connections": self.connections,
            "rate": self.rate,
            "at": self.at,
            "branches": self.branches,
            "calls": self.calls,
            "rounds": self.rounds,
            "seconds": self.seconds.as_secs_f64(),
            "warm-up": self.warm_up.as_secs_f64(),
            "changes": self.changes,
            "bytes": self.bytes,
            "import-from": self.import_from,
            "seed": self.seed,
        });
        common.to_string()
    }
}

fn address(text: &str) -> Result<String, &'static str> {
    is_address(text).then(|| text.to_owned()).ok_or("expected HOST:PORT")
}

fn named(text: &str) -> Result<(String, String), &'static str> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() && !value.is_empty() => {
            Ok((name.to_owned(), value.to_owned()))
        }
        _ => Err("expected NAME=URI, where NAME is the target's name"),
    }
}

fn clients(text: &str) -> Result<usize, &'static str> {
    let clients = text.parse().ok().filter(|clients| (1..=10_000).contains(clients));
    clients.ok_or("the number of clients must be 1 to 10,000")
}

fn rate(text: &str) -> Result<f64, &'static str> {
    let rate = text.parse().ok().filter(|rate: &f64| rate.is_finite() && (0.01..=1e7).contains(rate));
    rate.ok_or("the rate must be 0.01 to 10,000,000 calls per second")
}

fn seconds(text: &str) -> Result<Duration, &'static str> {
    let seconds = text.parse().ok().filter(|seconds| (0.01..=86_400.0).contains(seconds));
    seconds.map(Duration::from_secs_f64).ok_or("the duration must be 0.01 to 86,400 seconds")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn refused(arguments: &[&str]) -> String {
        let usual = ["braid-bench", "run", "stat", "--target", "grpc://a:1"];
        Arguments::try_parse_from(usual.iter().chain(arguments)).unwrap_err().to_string()
    }

    #[test]
    fn the_command_line_is_sound() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn what_cannot_be_done_is_refused_with_the_reason() {
        for (arguments, reason) in [
            (["--rate", "0"], "0.01 to"),
            (["--rate", "NaN"], "0.01 to"),
            (["--clients", "0"], "clients must be 1 to 10,000"),
            (["--connections", "0"], "zero"),
            (["--seconds", "-1"], "unexpected argument"),
            (["--seconds", "inf"], "0.01 to"),
            (["--rounds", "0"], "not in 1"),
            (["--objects", "1G"], "not a positive count"),
            (["--process", "braid"], "NAME=PID"),
            (["--key", "braid=id"], "NAME=ID:SECRET"),
            (["--namespace", "braid"], "NAME=URI"),
            (["--target", "a:1"], "grpc://HOST:PORT"),
            (["--branches", "0"], "zero"),
            (["--calls", "0"], "not in 1"),
            (["--join", "a"], "expected HOST:PORT"),
            (["--join=a:1", "--process=braid=1"], "cannot be used with"),
            (["--seed", "x"], "invalid digit"),
        ] {
            let said = refused(&arguments);
            assert!(said.contains(reason), "{arguments:?}: {said}");
        }
    }
}
