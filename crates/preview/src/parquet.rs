//! Parquet. Sizes and nesting are claims of the file, and a failed allocation or a stack overflow ends a process. So a child
//! process decodes it, which can open nothing and asks the server for ranges of the file.

mod columns;
mod describe;
mod remote_file;
mod values;

use std::io::{self, Write, stdin, stdout};

use rustix::process::{Resource, Rlimit, setrlimit};
use serde::{Deserialize, Serialize};

use self::remote_file::RemoteFile;
use crate::table::Table;

/// The only argument of the child process.
pub const PARQUET_ARGUMENT: &str = "--serve-parquet";

/// The most processor time of the child process.
const CPU_SECONDS: u64 = 20;

/// A message of the child process: one line of JSON on its standard output.
#[derive(Debug, Serialize, Deserialize)]
pub enum FromDecoder {
    /// Asks for a range of the file on standard input.
    Read {
        /// The first byte.
        start: u64,
        /// The number of bytes.
        length: u64,
    },
    /// The columns, without rows.
    Schema(Table),
    /// The whole preview.
    Done(Table),
    /// Why it cannot go on.
    Failed(String),
}

/// Decodes the file whose size the server sends to standard input, as 8 bytes in big-endian order.
pub fn serve_parquet() -> io::Result<()> {
    let mut size = [0; 8];
    io::Read::read_exact(&mut stdin(), &mut size)?;
    for (resource, limit) in
        [(Resource::Nofile, 0), (Resource::Fsize, 0), (Resource::Core, 0), (Resource::Cpu, CPU_SECONDS)]
    {
        setrlimit(resource, Rlimit { current: Some(limit), maximum: Some(limit) })?;
    }
    let described = describe::open(RemoteFile::new(u64::from_be_bytes(size))).and_then(|file| {
        let schema = describe::schema(&file);
        send(&FromDecoder::Schema(schema.clone())).map_err(|error| error.to_string())?;
        describe::with_rows(&file, schema)
    });
    send(&described.map_or_else(FromDecoder::Failed, FromDecoder::Done))
}

fn send(message: &FromDecoder) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    stdout().write_all(&line)?;
    stdout().flush()
}
