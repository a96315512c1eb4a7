//! Encodes and compresses the merged text as the sides are, and sends it to the parent.

use std::io::{self, Write};
use std::mem::take;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use flate2::write::GzEncoder;

use super::SIDES;
use crate::decoder::{FromDecoder, Parent};
use crate::kind::Compression;
use crate::rows::{FileEnd, Result, TextForm, VerbatimRow};

/// Text is sent once there is this much.
const FLUSHED_BYTES: usize = 256 << 10;
const MAX_BATCH_BYTES: usize = 1 << 20;

pub(super) struct Output<'a> {
    /// It is `None` if the bytes are not wanted.
    sink: Option<Sink<'a>>,
    text: Vec<u8>,
    /// The line end of the last row. It waits for the next line, because the file may have to end without one.
    line_end: Vec<u8>,
    usual_line_end: &'static str,
}

struct Sink<'a> {
    parent: &'a dyn Parent,
    encoding: &'static Encoding,
    compressor: Option<Compressor>,
}

enum Compressor {
    Gzip(Box<GzEncoder<Vec<u8>>>),
    Zstandard(zstd::Encoder<'static, Vec<u8>>),
}

impl<'a> Output<'a> {
    pub(super) fn discarding() -> Self {
        Self { sink: None, text: Vec::new(), line_end: Vec::new(), usual_line_end: "" }
    }

    pub(super) fn new(parent: &'a dyn Parent, form: TextForm, ends: &[FileEnd; 3]) -> Result<Self> {
        let compressor = form.compression.map(Compressor::new).transpose().map_err(describe)?;
        let usual_line_end = SIDES.into_iter().find_map(|side| match ends[side].line_ends {
            "LF" => Some("\n"),
            "CRLF" => Some("\r\n"),
            "CR" => Some("\r"),
            _ => None,
        });
        Ok(Self {
            sink: Some(Sink { parent, encoding: form.encoding, compressor }),
            text: if form.has_bom { "\u{feff}".into() } else { Vec::new() },
            line_end: Vec::new(),
            usual_line_end: usual_line_end.unwrap_or("\n"),
        })
    }

    /// Sends nothing more.
    pub(super) fn discard(&mut self) {
        self.sink = None;
    }

    pub(super) fn begin_line(&mut self) {
        self.text.append(&mut self.line_end);
    }

    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.text.extend_from_slice(bytes);
    }

    pub(super) fn push_joined<'p>(&mut self, parts: impl Iterator<Item = &'p [u8]>, separator: &[u8]) {
        for (index, part) in parts.enumerate() {
            if index > 0 {
                self.push(separator);
            }
            self.push(part);
        }
    }

    pub(super) fn copy_row(&mut self, row: &VerbatimRow) -> Result<()> {
        let line_end = row.line_end();
        self.begin_line();
        self.push(&row.bytes[..row.bytes.len() - line_end.len()]);
        self.end_row(line_end)
    }

    pub(super) fn end_row(&mut self, line_end: &[u8]) -> Result<()> {
        self.line_end.extend(if line_end.is_empty() { self.usual_line_end.as_bytes() } else { line_end });
        if self.text.len() >= FLUSHED_BYTES { self.flush() } else { Ok(()) }
    }

    pub(super) fn finish(mut self) -> Result<()> {
        self.flush()?;
        if let Some(Sink { parent, compressor: Some(compressor), .. }) = self.sink {
            send(parent, &compressor.finish().map_err(describe)?);
        }
        Ok(())
    }

    fn flush(&mut self) -> Result<()> {
        if let Some(sink) = &mut self.sink {
            let encoded = (sink.encoding != UTF_8).then(|| encode(&self.text, sink.encoding));
            let bytes = encoded.as_ref().unwrap_or(&self.text);
            match &mut sink.compressor {
                Some(compressor) => send(sink.parent, &compressor.compress(bytes).map_err(describe)?),
                None => send(sink.parent, bytes),
            }
        }
        self.text.clear();
        Ok(())
    }
}

impl Compressor {
    fn new(compression: Compression) -> io::Result<Self> {
        match compression {
            Compression::Gzip => {
                Ok(Self::Gzip(GzEncoder::new(Vec::new(), flate2::Compression::default()).into()))
            }
            Compression::Zstandard => {
                let mut encoder = zstd::Encoder::new(Vec::new(), zstd::DEFAULT_COMPRESSION_LEVEL)?;
                encoder.include_checksum(true)?;
                Ok(Self::Zstandard(encoder))
            }
        }
    }

    /// Returns the compressed bytes that are ready.
    fn compress(&mut self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        match self {
            Self::Gzip(encoder) => encoder.write_all(bytes).map(|()| take(encoder.get_mut())),
            Self::Zstandard(encoder) => encoder.write_all(bytes).map(|()| take(encoder.get_mut())),
        }
    }

    fn finish(self) -> io::Result<Vec<u8>> {
        match self {
            Self::Gzip(encoder) => encoder.finish(),
            Self::Zstandard(encoder) => encoder.finish(),
        }
    }
}

/// Encodes whole characters that were decoded from this encoding, so that none is lost.
fn encode(text: &[u8], encoding: &'static Encoding) -> Vec<u8> {
    let text = str::from_utf8(text).expect("a decoder writes UTF-8");
    if encoding == UTF_16LE {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    } else if encoding == UTF_16BE {
        text.encode_utf16().flat_map(u16::to_be_bytes).collect()
    } else {
        encoding.encode(text).0.into_owned()
    }
}

fn send(parent: &dyn Parent, bytes: &[u8]) {
    for batch in bytes.chunks(MAX_BATCH_BYTES) {
        parent.tell(FromDecoder::Batch { length: batch.len(), bytes: batch.to_vec() });
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is given to `map_err`")]
fn describe(error: io::Error) -> String {
    format!("the merged file cannot be compressed ({error})")
}
