//! The child processes that decode Parquet, and their limits.

use std::io;
use std::path::PathBuf;
use std::process::Stdio;

use braid_checks::{ChildMemory, Outgrown};
use braid_memory_budget::{CacheKind, budget};
use braid_memory_cache::{Cache, CacheBuilder};
use braid_metadata::ObjectData;
use braid_preview::{FromDecoder, PARQUET_ARGUMENT, Table};
use braid_types::{Code, Error, Result};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};
use tokio::sync::Semaphore;

use super::preview::read;
use crate::fields::invalid;
use crate::format::size;

/// Number of processes at once.
const AT_ONCE: usize = 2;
/// The most memory of one, the most that it may read of a file, and the longest message that it may send.
const MEMORY_BYTES: u64 = 512 << 20;
const READ_BYTES: u64 = 128 << 20;
const MESSAGE_BYTES: u64 = 16 << 20;

pub(crate) struct Decoders {
    program: Option<PathBuf>,
    running: Semaphore,
    /// By the address and the checksum of the data.
    known: Cache<(String, String), Table>,
}

impl Decoders {
    pub(crate) fn new(program: Option<PathBuf>) -> Self {
        let weigh = |(address, _): &(String, String), table: &Table| {
            let cells = table.rows.iter().flatten().map(|cell| 32 + cell.as_ref().map_or(0, String::len));
            let columns = table
                .columns
                .iter()
                .map(|column| 160 + column.name.len() + column.min.len() + column.max.len());
            address.len() + cells.chain(columns).sum::<usize>()
        };
        Self {
            program,
            running: Semaphore::new(AT_ONCE),
            known: CacheBuilder::new(budget().cache_bytes(CacheKind::Previews)).weigher(weigh).build(),
        }
    }

    /// Returns the preview of a Parquet file. If only its rows cannot be read, a note says why.
    pub(crate) async fn table(&self, data: &ObjectData) -> Result<Table> {
        let key = (data.object.entry.address.clone(), data.object.entry.checksum.clone());
        if let Some(known) = self.known.get(&key) {
            return Ok(known);
        }
        let _running = self.running.acquire().await;
        let mut memory = ChildMemory::reserve().await?;
        let (mut child, mut schema) = (self.spawn()?, None);
        let outgrown = memory.outgrown(child.id().unwrap_or_default(), MEMORY_BYTES as usize);
        let ended = tokio::select! {
            ended = converse(&mut child, data, &mut schema) => ended?,
            cause = outgrown => match cause {
                Outgrown::Limit => Err(format!("it needs more than {} of memory", size(MEMORY_BYTES))),
                Outgrown::Budget(exhausted) => return Err(exhausted.into()),
            },
        };
        let table = match (ended, schema) {
            (Ok(table), _) => table,
            (Err(cause), Some(schema)) => {
                Table { notes: vec![format!("The rows cannot be shown: {cause}.")], ..schema }
            }
            (Err(cause), None) => {
                return Err(invalid(format!("the file cannot be shown as Parquet: {cause}")));
            }
        };
        self.known.insert(key, table.clone());
        Ok(table)
    }

    fn spawn(&self) -> Result<Child> {
        let unable = |cause: String| {
            Error::new(Code::Unavailable, "", format!("this server cannot decode Parquet: {cause}"))
        };
        let mut command = Command::new(
            self.program.as_ref().ok_or_else(|| unable("it cannot find its own binary".to_owned()))?,
        );
        command.arg(PARQUET_ARGUMENT).env_clear().current_dir("/").kill_on_drop(true);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        command.spawn().map_err(|error| unable(error.to_string()))
    }
}

/// Serves the reads of a child. The outer error is the store's, and the inner one is the file's.
async fn converse(
    child: &mut Child,
    data: &ObjectData,
    schema: &mut Option<Table>,
) -> Result<Result<Table, String>> {
    let (mut to, from) = child.stdin.take().zip(child.stdout.take()).expect("both are pipes");
    let (mut from, mut left, file_size) = (BufReader::new(from), READ_BYTES, data.object.entry.size);
    let mut reply = file_size.to_be_bytes().to_vec();
    loop {
        let exchange = async {
            let mut line = Vec::new();
            to.write_all(&std::mem::take(&mut reply)).await?;
            (&mut from).take(MESSAGE_BYTES).read_until(b'\n', &mut line).await?;
            io::Result::Ok(serde_json::from_slice(&line)?)
        };
        match exchange.await {
            Ok(FromDecoder::Read { length, .. }) if length > left => {
                return Ok(Err(format!("that takes more than {} of it", size(READ_BYTES))));
            }
            Ok(FromDecoder::Read { start, length }) if start.saturating_add(length) <= file_size => {
                (reply, left) = (read(data, start..start + length).await?, left - length);
            }
            Ok(FromDecoder::Schema(table)) => *schema = Some(table),
            Ok(FromDecoder::Done(table)) => return Ok(Ok(table)),
            Ok(FromDecoder::Failed(cause)) => return Ok(Err(cause)),
            Ok(FromDecoder::Read { .. }) | Err(_) => {
                return Ok(Err("it is damaged, or has a type that previews do not read".to_owned()));
            }
        }
    }
}
