//! The server at which several generators wait for each other.
//!
//! The protocol is lines of JSON over TCP. Once all generators have connected, each gets its [`Rank`]. After that, each
//! sends one line per step, and gets an array of all their lines. A run ends with the line [`DONE`]. If one connection
//! ends earlier, all are closed. `benches/scale/rendezvous.py` implements this side too.

use std::io::Write;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

/// Time for all processes of a run to start.
pub(crate) const JOIN_WAIT: Duration = Duration::from_secs(300);
/// The last line of a generator.
pub(crate) const DONE: &str = "\"done\"";
/// Maximum length of a line.
const LINE_BYTES: u64 = 256 << 20;

/// A generator's number, from 0, and the number of all generators.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Rank {
    pub(crate) number: usize,
    pub(crate) generators: usize,
}

/// A connection that carries lines.
pub(crate) struct Lines(BufReader<TcpStream>);

impl Lines {
    pub(crate) fn new(stream: TcpStream) -> anyhow::Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    pub(crate) async fn send(&mut self, line: &str) -> anyhow::Result<()> {
        self.0.write_all(line.as_bytes()).await?;
        Ok(self.0.write_all(b"\n").await?)
    }

    pub(crate) async fn receive(&mut self) -> anyhow::Result<String> {
        let mut line = String::new();
        (&mut self.0).take(LINE_BYTES).read_line(&mut line).await?;
        ensure!(line.pop() == Some('\n'), "the connection has ended");
        Ok(line)
    }
}

/// Serves one run. It prints its address first.
pub(crate) async fn serve(address: SocketAddr, generators: usize, out: &mut dyn Write) -> anyhow::Result<()> {
    let listener = TcpListener::bind(address).await.with_context(|| format!("cannot listen on {address}"))?;
    writeln!(out, "waiting for {generators} generators on {}", listener.local_addr()?)?;
    out.flush()?;
    relay(listener, generators).await
}

pub(crate) async fn relay(listener: TcpListener, generators: usize) -> anyhow::Result<()> {
    let mut members = accept(listener, generators).await?;
    loop {
        let lines = try_join_all(members.iter_mut().map(Lines::receive)).await;
        let lines = lines.context("a generator has failed: see its output")?;
        let all = format!("[{}]", lines.join(","));
        try_join_all(members.iter_mut().map(|member| member.send(&all))).await?;
        if lines.iter().all(|line| line == DONE) {
            return Ok(());
        }
    }
}

async fn accept(listener: TcpListener, generators: usize) -> anyhow::Result<Vec<Lines>> {
    let mut members = Vec::new();
    for joined in 0..generators {
        let accepted = timeout(JOIN_WAIT, listener.accept()).await;
        let (stream, _) =
            accepted.with_context(|| format!("only {joined} of {generators} generators joined"))??;
        members.push(Lines::new(stream)?);
    }
    for (number, member) in members.iter_mut().enumerate() {
        member.send(&serde_json::to_string(&Rank { number, generators })?).await?;
    }
    Ok(members)
}
