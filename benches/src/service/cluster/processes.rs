//! Servers run as child processes of this program, and their CPU time.

use std::process::Stdio;
use std::time::Duration;

use anyhow::Context;
use braid::Braid;
use clap::Parser;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

use crate::suite::ROLE;

/// A server on a free port, killed on drop.
pub(super) struct Process {
    child: Child,
    /// The gRPC address.
    pub(super) grpc: String,
    /// Kept open because the server continues to print.
    _lines: Lines<BufReader<ChildStdout>>,
}

impl Process {
    /// Starts `braid ROLE` with these variables.
    pub(super) async fn start(role: &str, environment: &[(&str, String)]) -> anyhow::Result<Self> {
        let mut child = Command::new(std::env::current_exe()?)
            .args([ROLE, role])
            .envs(environment.iter().map(|(name, value)| (name, value)))
            .envs([("BRAID_GRPC", "127.0.0.1:0"), ("BRAID_HTTP", "127.0.0.1:0"), ("BRAID_LOG", "warn")])
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let mut lines = BufReader::new(child.stdout.take().context("the output is piped")?).lines();
        while let Some(line) = lines.next_line().await? {
            if let Some((_, url)) = line.split_once("gRPC ") {
                let grpc = url.trim().trim_start_matches("http://").to_owned();
                return Ok(Self { child, grpc, _lines: lines });
            }
        }
        anyhow::bail!("'braid {role}' ended before it served")
    }

    /// Returns the CPU time used so far.
    pub(super) fn computed(&self) -> anyhow::Result<Duration> {
        braid_bench::processor_time(self.child.id().context("the process runs")?)
    }

    pub(super) fn peak_bytes(&self) -> anyhow::Result<u64> {
        crate::machine::peak_bytes_of(self.child.id().context("the process runs")?)
    }
}

/// Runs this process as `braid ROLE`.
pub(crate) fn run_role(role: &str) -> anyhow::Result<()> {
    let braid = Braid::try_parse_from(["braid", role])?;
    braid::run(braid);
    Ok(())
}
