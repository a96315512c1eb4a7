//! What the server and a script's process say to each other.
//!
//! A message is a chunk of JSON, then the chunks of its body, then an empty chunk. A chunk begins with its length.

use std::io::{self, Read, Write};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use super::runtime::Settings;

/// Maximum size of the JSON and of the body that a script sends.
pub(super) const SENT_BYTES: usize = 16 << 20;

/// The server's first message. Its body is the script.
#[derive(Serialize, Deserialize)]
pub(super) struct Start {
    /// A JSON object, as text so that its floats arrive exactly.
    pub(super) globals: String,
    pub(super) settings: Settings,
    pub(super) seconds: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) enum FromScript {
    /// The body is a line of the log.
    Print,
    /// It waits for a [`Reply`].
    Call { function: String, arguments: Vec<Value> },
    /// With the reason if it has failed.
    End(Option<String>),
}

/// The results of a call, or its error.
pub(super) type Reply = Result<Vec<Returned>, String>;

#[derive(Serialize, Deserialize)]
pub(super) enum Returned {
    Value(Value),
    /// The message's body as a string.
    Body,
    /// The same as a table.
    JsonBody,
}

pub(super) fn write(to: &mut impl Write, message: &impl Serialize, body: &[u8]) -> io::Result<()> {
    for chunk in [&serde_json::to_vec(message)?[..], body]
        .into_iter()
        .filter(|chunk| !chunk.is_empty())
        .chain([&[][..]])
    {
        to.write_all(&(chunk.len() as u64).to_be_bytes())?;
        to.write_all(chunk)?;
    }
    to.flush()
}

/// Reads a message of the server, and writes its body to `body`.
pub(super) fn read<M: DeserializeOwned>(from: &mut impl Read, body: &mut dyn Write) -> io::Result<M> {
    let mut chunk = |into: &mut dyn Write| {
        let mut length = [0; 8];
        from.read_exact(&mut length)?;
        io::copy(&mut from.by_ref().take(u64::from_be_bytes(length)), into)
    };
    let mut message = Vec::new();
    chunk(&mut message)?;
    while chunk(body)? > 0 {}
    Ok(serde_json::from_slice(&message)?)
}

pub(super) async fn send_chunk(to: &mut (impl AsyncWrite + Unpin), chunk: &[u8]) -> io::Result<()> {
    to.write_u64(chunk.len() as u64).await?;
    to.write_all(chunk).await?;
    if chunk.is_empty() { to.flush().await } else { Ok(()) }
}

/// Reads a message of a script, which is not trusted.
pub(super) async fn receive(from: &mut (impl AsyncRead + Unpin)) -> io::Result<(FromScript, Vec<u8>)> {
    let mut chunks = Vec::new();
    loop {
        let length = from.read_u64().await?;
        if length == 0 {
            let mut chunks = chunks.into_iter();
            let message: Vec<u8> = chunks.next().unwrap_or_default();
            return Ok((serde_json::from_slice(&message)?, chunks.next().unwrap_or_default()));
        }
        if length > SENT_BYTES as u64 || chunks.len() == 2 {
            return Err(io::Error::other(format!("it has sent more than {} MiB at once", SENT_BYTES >> 20)));
        }
        let mut chunk = vec![0; length as usize];
        from.read_exact(&mut chunk).await?;
        chunks.push(chunk);
    }
}
