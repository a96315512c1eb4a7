//! Servers that run from the binary that ships, and their CPU time.
//!
//! With `CAP_MIB`, that is the memory budget of each, and the kernel kills one that exceeds it.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use braid_client::Credentials;

use super::environment::variable;
use super::limits::Limits;
use crate::child::Child;
use crate::machine::ThreadTimes;

/// A server on free ports, killed on drop.
pub(super) struct Process {
    pub(super) limits: Limits,
    child: Child,
    /// The gRPC address.
    pub(super) grpc: String,
    pub(super) http: SocketAddr,
}

impl Process {
    /// Starts `braid ROLE` with these variables.
    pub(super) async fn start(role: &str, environment: &[(&str, String)]) -> anyhow::Result<Self> {
        Self::serving(spawn(&[role], environment)?).await
    }

    /// Starts `braid up` in a new folder. Also returns the administrator's key.
    pub(super) async fn up(data: &Path) -> anyhow::Result<(Self, Credentials)> {
        let data = data.to_str().context("the path of the data folder is not UTF-8")?;
        let mut server = Self::serving(spawn(&["up", "--data", data], &[])?).await?;
        let id = server.child.printed_after("BRAID_ACCESS_KEY_ID=").await?;
        let secret = server.child.printed_after("BRAID_SECRET_ACCESS_KEY=").await?;
        Ok((server, Credentials::new(id, &secret)?))
    }

    async fn serving(mut child: Child) -> anyhow::Result<Self> {
        let mut limits = Limits::of(child.id()?);
        variable("CAP_MIB")?.map(|cap| limits.memory((cap as u64) << 20)).transpose()?;
        let url = child.printed_after("gRPC ").await?;
        let grpc = url.trim_start_matches("https://").trim_start_matches("http://").to_owned();
        let http = child.printed_after("HTTP ").await?.trim_start_matches("http://").parse()?;
        Ok(Self { limits, child, grpc, http })
    }

    /// Returns the CPU time used so far.
    pub(super) fn computed(&self) -> anyhow::Result<Duration> {
        braid_bench::processor_time(self.child.id()?)
    }

    pub(super) fn thread_times(&self) -> anyhow::Result<ThreadTimes> {
        ThreadTimes::of(self.child.id()?)
    }

    pub(super) fn forget_peak(&self) -> anyhow::Result<()> {
        crate::machine::forget_peak_of(&self.child.id()?.to_string())
    }

    pub(super) fn peak_bytes(&self) -> anyhow::Result<u64> {
        crate::machine::peak_bytes_of(self.child.id()?)
    }
}

fn spawn(arguments: &[&str], environment: &[(&str, String)]) -> anyhow::Result<Child> {
    let fixed = [("BRAID_GRPC", "127.0.0.1:0"), ("BRAID_HTTP", "127.0.0.1:0"), ("BRAID_LOG", "warn")];
    let fixed = fixed.map(|(name, value)| (name, value.to_owned()));
    let budget = variable("CAP_MIB")?.map(|cap| ("BRAID_MEMORY_BUDGET", format!("{cap}MiB")));
    Child::start("BRAID", arguments, &[environment, &fixed, budget.as_slice()].concat())
}
