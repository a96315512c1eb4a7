//! Gzipped CSV, without a header. Keys are encoded as in a URL's query, so no row spans lines.

use std::io::{self, BufRead, BufReader, Read};

use braid_types::{Error, Result, Time};
use bytes::{Buf, Bytes};
use flate2::read::MultiGzDecoder;
use percent_encoding::percent_decode_str;

use super::VerifiedFile;
use super::row::{FIELD_BYTES, Name, Row, identify};
use crate::error::invalid;

/// Maximum length of a line. One with an access control list can have tens of KiB.
const LINE_BYTES: u64 = 1 << 20;
/// Maximum length of a schema. All fields of AWS together take about 400 bytes.
const SCHEMA_BYTES: usize = 1024;

pub(super) fn columns(schema: &str) -> Result<Vec<Option<Name>>> {
    if schema.len() > SCHEMA_BYTES {
        return Err(invalid(format_args!("its schema has more than {SCHEMA_BYTES} bytes")));
    }
    identify(&schema.split(',').map(str::trim).collect::<Vec<_>>())
}

/// Calls `each` with the rows of a file, in their order.
///
/// # Errors
/// If the file or a row is damaged, and any error of `each` or of reading.
pub fn read_csv(file: &VerifiedFile, schema: &str, each: &mut dyn FnMut(Row) -> Result<()>) -> Result<()> {
    let columns = columns(schema)?;
    let mut lines = BufReader::new(MultiGzDecoder::new(Sequential { file, offset: 0, block: Bytes::new() }));
    let mut line = String::new();
    let mut number = 0_u64;
    while lines.by_ref().take(LINE_BYTES).read_line(&mut line).map_err(read_error)? > 0 {
        number += 1;
        let row =
            parse(line.trim_end_matches(['\r', '\n']), &columns).filter(|_| (line.len() as u64) < LINE_BYTES);
        each(
            row.ok_or_else(|| invalid(format_args!("line {number} does not match the manifest's schema")))?,
        )?;
        line.clear();
    }
    Ok(())
}

fn read_error(error: io::Error) -> Error {
    error.downcast().unwrap_or_else(|error| invalid(format_args!("it is not gzipped text: {error}")))
}

fn parse(line: &str, columns: &[Option<Name>]) -> Option<Row> {
    let mut row = Row::default();
    let mut rest = Some(line);
    for column in columns {
        let (field, later) = split_field(rest?)?;
        rest = later;
        match column.filter(|_| !field.is_empty()) {
            None => {}
            Some(_) if field.len() > FIELD_BYTES => return None,
            Some(Name::Bucket) => row.bucket = Some(field.to_owned()),
            Some(Name::Key) => row.key = Some(decode_key(field)?),
            Some(Name::IsLatest) => row.is_latest = Some(field.parse().ok()?),
            Some(Name::IsDeleteMarker) => row.is_delete_marker = Some(field.parse().ok()?),
            Some(Name::Size) => row.size = Some(field.parse().ok()?),
            Some(Name::LastModifiedDate) => row.modified_seconds = Some(Time::parse_rfc3339(field)?.seconds),
            Some(Name::ETag) => row.etag = Some(field.to_owned()),
        }
    }
    rest.is_none().then_some(row)
}

fn decode_key(field: &str) -> Option<String> {
    if field.contains('"') {
        return None;
    }
    Some(percent_decode_str(&field.replace('+', " ")).decode_utf8().ok()?.into_owned())
}

/// Returns the first field without its outer quotes, and the later ones if there are any.
fn split_field(text: &str) -> Option<(&str, Option<&str>)> {
    let Some(quoted) = text.strip_prefix('"') else {
        return Some(text.split_once(',').map_or((text, None), |(field, rest)| (field, Some(rest))));
    };
    let mut end = quoted.find('"')?;
    while quoted[end + 1..].starts_with('"') {
        end += 2 + quoted[end + 2..].find('"')?;
    }
    match &quoted[end + 1..] {
        "" => Some((&quoted[..end], None)),
        rest => Some((&quoted[..end], Some(rest.strip_prefix(',')?))),
    }
}

struct Sequential<'a> {
    file: &'a VerifiedFile,
    /// The offset after `block`.
    offset: u64,
    block: Bytes,
}

impl Read for Sequential<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.block.is_empty() {
            self.block = self.file.read_from(self.offset).map_err(io::Error::other)?;
            self.offset += self.block.len() as u64;
        }
        (&mut self.block).reader().read(buffer)
    }
}
