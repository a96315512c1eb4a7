//! The server's side of a script: its process, its limits and its calls.

use std::io;
use std::process::Stdio;
use std::time::Duration;

use futures::TryStreamExt;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::io::{BufReader, BufWriter};
use tokio::process::{ChildStdin, ChildStdout, Command};

use super::SCRIPT_ARGUMENT;
use super::calls::{Body, call, no_body};
use super::frames::{FromScript, Reply, SENT_BYTES, Start, receive, send_chunk};
use super::lint::reads_schemas;
use super::runtime::{Dialect, Settings, out_of_memory};
use crate::child_memory::{ChildMemory, Outgrown};
use crate::runner::Job;

/// What the process may take beyond twice the script's memory: a value is held twice while it is converted.
const PROCESS_BYTES: usize = 128 << 20;

pub(crate) async fn run(
    job: &mut Job<'_>,
    script: &[u8],
    dialect: Dialect,
    mut arguments: Value,
    time: Duration,
    is_nested: bool,
) -> Result<(), String> {
    job.variables.expand_all(&mut arguments);
    let (memory, program) =
        (job.settings.memory, job.settings.program.as_ref().ok_or("this server runs no scripts")?);
    let reserve = async { if is_nested { ChildMemory::reserve_now() } else { ChildMemory::reserve().await } };
    let reserved = job.event.tenant().scope(reserve).await;
    let mut reserved = reserved.map_err(|exhausted| exhausted.to_string())?;
    let mut command = Command::new(program);
    command.arg(SCRIPT_ARGUMENT).env_clear().current_dir("/").kill_on_drop(true);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child =
        command.spawn().map_err(|error| format!("cannot start a process for the script: {error}"))?;
    let pipes = child.stdin.take().zip(child.stdout.take()).expect("both are pipes");
    let globals =
        json!({"args": arguments, "username": job.event.user, "action": job.event.table(job.names)});
    let settings = Settings { dialect, memory, reads_schemas: reads_schemas(script) };
    let start = Start { globals: globals.to_string(), settings, seconds: time.as_secs() + 2 };
    tokio::select! {
        ended = converse(job, pipes, &start, script) => ended,
        cause = reserved.outgrown(child.id().unwrap_or_default(), 2 * memory + PROCESS_BYTES) => Err(match cause {
            Outgrown::Limit => out_of_memory(memory),
            Outgrown::Budget(exhausted) => exhausted.to_string(),
        }),
    }
}

async fn converse(
    job: &mut Job<'_>,
    pipes: (ChildStdin, ChildStdout),
    start: &Start,
    script: &[u8],
) -> Result<(), String> {
    let (mut to, mut from) = (BufWriter::new(pipes.0), BufReader::new(pipes.1));
    send(&mut to, start, Box::pin(futures::stream::iter([Ok(script.to_vec().into())]))).await?;
    loop {
        match receive(&mut from).await.map_err(broken)? {
            (FromScript::End(failure), _) => return failure.map_or(Ok(()), Err),
            (FromScript::Print, _) if job.log.written > SENT_BYTES => {
                return Err(format!("it has printed more than {} MiB", SENT_BYTES >> 20));
            }
            (FromScript::Print, line) => job.log.line(String::from_utf8_lossy(&line)),
            (FromScript::Call { function, arguments }, body) => {
                let (reply, body): (Reply, _) =
                    match call(job, start.settings.dialect, &function, &arguments, body).await {
                        Ok((results, body)) => (Ok(results), body),
                        Err(error) => (Err(format!("{function}: {error}")), no_body()),
                    };
                let is_any_size = start.settings.takes_footer_from(&function);
                let body = if is_any_size { body } else { limited(body, start.settings.memory) };
                send(&mut to, &reply, body).await?;
            }
        }
    }
}

/// Fails a body that the script could not hold.
fn limited(body: Body, memory: usize) -> Body {
    let mut length = 0;
    Box::pin(body.and_then(move |chunk| {
        length += chunk.len();
        std::future::ready(if length > memory { Err(out_of_memory(memory)) } else { Ok(chunk) })
    }))
}

async fn send(
    to: &mut BufWriter<ChildStdin>,
    message: &impl Serialize,
    mut body: Body,
) -> Result<(), String> {
    send_chunk(to, &serde_json::to_vec(message).expect("a message is JSON")).await.map_err(broken)?;
    while let Some(chunk) = body.try_next().await? {
        if !chunk.is_empty() {
            send_chunk(to, &chunk).await.map_err(broken)?;
        }
    }
    send_chunk(to, &[]).await.map_err(broken)
}

#[expect(clippy::needless_pass_by_value, reason = "it is given to `map_err`")]
fn broken(error: io::Error) -> String {
    match error.kind() {
        io::ErrorKind::Other => error.to_string(),
        _ => "the script's process ended without a verdict".to_owned(),
    }
}
