//! The binaries that benchmarks start.

use std::process::Stdio;

use anyhow::Context;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{ChildStdout, Command};

/// A server that is killed on drop.
pub(crate) struct Child {
    process: tokio::process::Child,
    /// Kept open because the server continues to print.
    lines: Lines<BufReader<ChildStdout>>,
}

impl Child {
    /// Starts the binary whose path is in `variable`.
    pub(crate) fn start(
        variable: &str,
        arguments: &[&str],
        environment: &[(&str, String)],
    ) -> anyhow::Result<Self> {
        let binary = std::env::var(variable).with_context(|| {
            format!("{variable} names no binary: 'make bench PARTS=SUITE' builds it and sets it")
        })?;
        let mut process = Command::new(&binary)
            .args(arguments)
            .envs(environment.iter().cloned())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("cannot start '{binary}'"))?;
        let lines = BufReader::new(process.stdout.take().context("the output is piped")?).lines();
        Ok(Self { process, lines })
    }

    /// Starts the TiKV mock with three stores. Also returns the address of its PD.
    pub(crate) async fn tikv_mock(options: &[&str]) -> anyhow::Result<(Self, String)> {
        let arguments = [&["--listen", "127.0.0.1:0", "--stores", "3"], options].concat();
        let mut mock = Self::start("TIKV_TEST_SERVER", &arguments, &[])?;
        let address = mock.printed_after("PD:").await?;
        Ok((mock, address))
    }

    pub(crate) fn id(&self) -> anyhow::Result<u32> {
        self.process.id().context("the process runs")
    }

    /// Waits for a line with `label`, and returns the rest of it.
    pub(crate) async fn printed_after(&mut self, label: &str) -> anyhow::Result<String> {
        while let Some(line) = self.lines.next_line().await? {
            if let Some((_, rest)) = line.split_once(label) {
                return Ok(rest.trim().to_owned());
            }
        }
        anyhow::bail!("a server ended with {} before it printed '{label}'", self.process.wait().await?)
    }
}
