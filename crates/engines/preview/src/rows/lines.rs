//! The lines of a text file of any size, decompressed and decoded.

use std::io::{self, Read};

use encoding_rs::{Encoding, UTF_8};
use flate2::read::MultiGzDecoder;

use super::survey::Findings;
use super::{Result, Survey};
use crate::blobs::Blobs;
use crate::dialect::DIALECT_SAMPLE_BYTES;
use crate::job::Blob;
use crate::kind::Compression;
use crate::text::{ENCODING_OPTIONS, Transcoder};

/// The most bytes of one row.
pub(super) const MAX_ROW_BYTES: usize = 16 << 20;
/// A segment of a text ends when it has this many bytes or rows.
pub(super) const SEGMENT_BYTES: usize = 256 << 10;
pub(super) const SEGMENT_ROWS: usize = 4096;

/// The bytes of a text, one chunk at a time. The first chunk is the sample that tells how to read it.
pub(super) struct Chunks {
    input: Box<dyn Read>,
    compression: Option<Compression>,
    pub(super) chunk: Vec<u8>,
    pub(super) has_more: bool,
}

impl Chunks {
    pub(super) fn open(blobs: &Blobs, blob: &Blob) -> Result<Self> {
        let file = blobs.open(blob);
        let compression =
            Compression::of(&file.range(0, blob.size.min(4)).map_err(|error| error.to_string())?);
        let input: Box<dyn Read> = match compression {
            None => Box::new(file),
            Some(Compression::Gzip) => Box::new(MultiGzDecoder::new(file)),
            Some(Compression::Zstandard) => {
                Box::new(zstd::Decoder::new(file).map_err(|error| error.to_string())?)
            }
        };
        let mut chunks = Self { input, compression, chunk: Vec::new(), has_more: true };
        chunks.advance()?;
        Ok(chunks)
    }

    fn advance(&mut self) -> Result<()> {
        self.chunk.clear();
        let cause = |error: io::Error| match self.compression {
            Some(compression) => format!("its {} data is damaged or cut off ({error})", compression.name()),
            None => error.to_string(),
        };
        let length = self
            .input
            .by_ref()
            .take(DIALECT_SAMPLE_BYTES as u64)
            .read_to_end(&mut self.chunk)
            .map_err(cause)?;
        self.has_more = length == DIALECT_SAMPLE_BYTES;
        Ok(())
    }
}

pub(super) struct Lines {
    chunks: Chunks,
    /// `None` for UTF-8, whose bytes are kept even if they are malformed.
    transcoder: Option<Transcoder>,
    /// The lines that are not UTF-8.
    pub(super) malformed: Findings,
    /// The number of lines that are UTF-8, and not only ASCII.
    pub(super) multibyte_lines: u64,
    /// If it is set, each line is appended to it with its end.
    pub(super) copy: Option<Vec<u8>>,
    text: Vec<u8>,
    offset: usize,
    /// The number of the last line that was read, and the bytes up to its end.
    pub(super) number: u64,
    pub(super) bytes: u64,
    /// The end of that line. It is empty if the file ends without one.
    pub(super) end: &'static str,
    /// The name of the line ends between rows.
    pub(super) row_ends: &'static str,
}

impl Lines {
    pub(super) fn new(chunks: Chunks, encoding: &'static Encoding) -> Self {
        let mark = Encoding::for_bom(&chunks.chunk).filter(|(marked, _)| *marked == UTF_8);
        let mut lines = Self {
            chunks,
            transcoder: (encoding != UTF_8).then(|| Transcoder::new(encoding)),
            malformed: Findings::default(),
            multibyte_lines: 0,
            copy: None,
            text: Vec::new(),
            offset: 0,
            number: 0,
            bytes: 0,
            end: "",
            row_ends: "",
        };
        lines.decode();
        lines.offset = mark.map_or(0, |(_, length)| length);
        lines
    }

    /// Replaces `line` with the next one, without its end. Returns `false` at the end of the file.
    pub(super) fn read(&mut self, line: &mut Vec<u8>) -> Result<bool> {
        line.clear();
        let mut end = "";
        while end.is_empty() && self.fill()? {
            let rest = &self.text[self.offset..];
            let length = memchr::memchr2(b'\n', b'\r', rest).unwrap_or(rest.len());
            line.extend_from_slice(&rest[..length]);
            if line.len() > MAX_ROW_BYTES {
                return Err(format!("line {} is longer than {} MiB", self.number + 1, MAX_ROW_BYTES >> 20));
            }
            end = rest.get(length).map_or("", |byte| if *byte == b'\n' { "\n" } else { "\r" });
            self.offset += length + end.len();
        }
        if end == "\r" && self.fill()? && self.text[self.offset] == b'\n' {
            (end, self.offset) = ("\r\n", self.offset + 1);
        }
        let length = (line.len() + end.len()) as u64;
        if length > 0 {
            (self.end, self.number, self.bytes) = (end, self.number + 1, self.bytes + length);
        }
        if !line.is_ascii() {
            match str::from_utf8(line) {
                Ok(_) => self.multibyte_lines += 1,
                Err(_) => self.malformed.add(self.number),
            }
        }
        if let Some(copy) = &mut self.copy {
            if copy.len() > 2 * MAX_ROW_BYTES {
                let limit = MAX_ROW_BYTES >> 20;
                return Err(format!(
                    "a row or the blank lines before line {} exceed {limit} MiB",
                    self.number
                ));
            }
            copy.extend_from_slice(line);
            copy.extend_from_slice(end.as_bytes());
        }
        Ok(length > 0)
    }

    /// Returns the offset in the copy of the last line that was read.
    pub(super) fn offset_in_copy(&self, line: &[u8]) -> Option<usize> {
        Some(self.copy.as_ref()?.len() - self.end.len() - line.len())
    }

    /// Returns the encoding of a text that is not UTF-8, if some of its bytes were invalid.
    pub(super) fn violated_encoding(&self) -> Option<&'static Encoding> {
        self.transcoder.as_ref().filter(|transcoder| transcoder.is_malformed).map(Transcoder::encoding)
    }

    pub(super) fn compression(&self) -> Option<Compression> {
        self.chunks.compression
    }

    /// Notes that a row ends with the last line.
    pub(super) fn end_row(&mut self) {
        let name = match self.end {
            "\n" => "LF",
            "\r\n" => "CRLF",
            "\r" => "CR",
            _ => return,
        };
        self.row_ends = if self.row_ends.is_empty() || self.row_ends == name { name } else { "mixed" };
    }

    pub(super) fn report(&self, file: &str, survey: &mut Survey) {
        survey.stored("compression", self.chunks.compression.map_or("none", Compression::name));
        survey.stored("line end after the last row", if self.end.is_empty() { "absent" } else { "present" });
        let way_out = format!("Give the encoding {ENCODING_OPTIONS}.");
        let effect = format!("They are taken as they are, and shown like \\xe9. {way_out}");
        self.malformed.report(file, "bytes that are not UTF-8", &effect, &mut survey.warnings);
        // In these encodings, an invalid byte cannot be told from the text that stands for it.
        if let Some(encoding) = self.violated_encoding().map(Encoding::name) {
            survey.gaps.add(&format!(
                "'{file}' has bytes that are not {encoding}, which are read as texts like \\xe9. {way_out}"
            ));
        }
    }

    /// Returns whether there is more text.
    fn fill(&mut self) -> Result<bool> {
        while self.offset == self.text.len() && self.chunks.has_more {
            self.chunks.advance()?;
            self.decode();
        }
        Ok(self.offset < self.text.len())
    }

    fn decode(&mut self) {
        self.offset = 0;
        let Chunks { chunk, has_more, .. } = &mut self.chunks;
        let Some(transcoder) = &mut self.transcoder else { return std::mem::swap(&mut self.text, chunk) };
        self.text.clear();
        transcoder.feed(chunk, !*has_more, &mut self.text);
    }
}
