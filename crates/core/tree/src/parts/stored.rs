//! Serialization of parts for other processes.

use braid_types::{Code, Error};
use bytes::Bytes;
use prost::Message;

use crate::descriptor::Child;
use crate::fold::{Cost, Effect, Part, Piece, Reused, Segment};
use crate::range_builder::RangeBuilder;
use crate::run::Bounds;
use crate::{Conflict, RangeDescriptor, Record, TreeError, TreeFormat, open_range};

/// The layout version that is written, and the only one accepted.
const VERSION: u32 = 1;

#[derive(Clone, PartialEq, Message)]
struct StoredPart {
    #[prost(uint32, tag = "1")]
    version: u32,
    #[prost(message, repeated, tag = "2")]
    segments: Vec<StoredSegment>,
    #[prost(uint64, tag = "3")]
    ranges_read: u64,
    #[prost(uint64, tag = "4")]
    ranges_written: u64,
    #[prost(uint64, tag = "5")]
    bytes_written: u64,
}

#[derive(Clone, PartialEq, Message)]
struct StoredSegment {
    #[prost(uint64, tag = "1")]
    base_start: u64,
    #[prost(uint64, tag = "2")]
    base_end: u64,
    #[prost(message, repeated, tag = "3")]
    pieces: Vec<StoredPiece>,
    #[prost(uint64, tag = "4")]
    added: u64,
    #[prost(uint64, tag = "5")]
    changed: u64,
    #[prost(uint64, tag = "6")]
    removed: u64,
    #[prost(message, repeated, tag = "7")]
    conflicts: Vec<StoredConflict>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredPiece {
    #[prost(oneof = "Kind", tags = "1, 2, 3, 4")]
    kind: Option<Kind>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum Kind {
    #[prost(message, tag = "1")]
    Reused(StoredReused),
    #[prost(message, tag = "2")]
    Stored(StoredRange),
    #[prost(message, tag = "3")]
    End(()),
    /// The file of an unfinished range.
    #[prost(message, tag = "4")]
    Open(StoredOpen),
}

#[derive(Clone, PartialEq, Message)]
struct StoredOpen {
    #[prost(message, optional, tag = "1")]
    range: Option<StoredRange>,
    #[prost(bytes = "bytes", tag = "2")]
    file: Bytes,
}

#[derive(Clone, PartialEq, Message)]
struct StoredReused {
    #[prost(message, optional, tag = "1")]
    range: Option<StoredRange>,
    #[prost(bool, tag = "2")]
    is_last: bool,
    #[prost(bool, tag = "3")]
    is_taken: bool,
    #[prost(bytes = "bytes", optional, tag = "4")]
    from: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "5")]
    until: Option<Bytes>,
}

/// A range's descriptor, as in a metarange.
#[derive(Clone, PartialEq, Message)]
struct StoredRange {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

#[derive(Clone, PartialEq, Message)]
struct StoredConflict {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", optional, tag = "2")]
    base: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "3")]
    dest: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "4")]
    source: Option<Bytes>,
}

impl Part {
    /// Encodes the part as bytes.
    ///
    /// # Errors
    /// [`TreeError::Unwritable`] if one of its records cannot be written.
    pub fn encode(self) -> Result<Bytes, TreeError> {
        let Cost { ranges_read, ranges_written, bytes_written } = self.cost;
        let segments = self.segments.into_iter().map(encode_segment).collect::<Result<_, _>>()?;
        let part = StoredPart { version: VERSION, segments, ranges_read, ranges_written, bytes_written };
        Ok(part.encode_to_vec().into())
    }

    /// Decodes the output of [`encode`](Self::encode). `format` is the tree's format.
    ///
    /// # Errors
    /// [`Code::UnsupportedFormat`] if another version of Braid wrote it, [`Code::Corrupt`] if the bytes are
    /// invalid.
    pub fn decode(bytes: Bytes, format: &TreeFormat) -> Result<Self, TreeError> {
        let stored = StoredPart::decode(bytes).map_err(|error| damaged(&error.to_string()))?;
        if stored.version != VERSION {
            let message = format!(
                "a part of a tree has version {}; this version of Braid reads {VERSION}",
                stored.version
            );
            return Err(Error::new(Code::UnsupportedFormat, "part", message).into());
        }
        let StoredPart { segments, ranges_read, ranges_written, bytes_written, .. } = stored;
        let segments =
            segments.into_iter().map(|segment| decode_segment(segment, format)).collect::<Result<_, _>>()?;
        Ok(Self { segments, cost: Cost { ranges_read, ranges_written, bytes_written } })
    }
}

fn encode_segment(segment: Segment) -> Result<StoredSegment, TreeError> {
    let Segment { base, pieces, effect: Effect { added, changed, removed }, conflicts } = segment;
    Ok(StoredSegment {
        base_start: base.start as u64,
        base_end: base.end as u64,
        pieces: pieces.into_iter().map(encode_piece).collect::<Result<_, _>>()?,
        added,
        changed,
        removed,
        conflicts: conflicts.into_iter().map(encode_conflict).collect(),
    })
}

fn decode_segment(stored: StoredSegment, format: &TreeFormat) -> Result<Segment, TreeError> {
    let index = |index: u64| usize::try_from(index).map_err(|_| damaged("it has an invalid range number"));
    let pieces = stored.pieces.into_iter().map(|piece| decode_piece(piece, format));
    Ok(Segment {
        base: index(stored.base_start)?..index(stored.base_end)?,
        pieces: pieces.collect::<Result<_, _>>()?,
        effect: Effect { added: stored.added, changed: stored.changed, removed: stored.removed },
        conflicts: stored.conflicts.into_iter().map(decode_conflict).collect::<Result<_, _>>()?,
    })
}

fn encode_piece(piece: Piece) -> Result<StoredPiece, TreeError> {
    let kind = match piece {
        Piece::Reused(Reused { range, is_last, is_taken, part: Bounds { from, until } }) => {
            Kind::Reused(StoredReused { range: Some(encode_range(&range)), is_last, is_taken, from, until })
        }
        Piece::Stored(range) => Kind::Stored(encode_range(&range)),
        Piece::Written(_) => unreachable!("a part's ranges are written before it is encoded"),
        Piece::End => Kind::End(()),
        Piece::Open(open) => {
            let (range, file) = open.finish()?;
            Kind::Open(StoredOpen { range: Some(encode_range(&range)), file })
        }
    };
    Ok(StoredPiece { kind: Some(kind) })
}

fn decode_piece(piece: StoredPiece, format: &TreeFormat) -> Result<Piece, TreeError> {
    Ok(match piece.kind.ok_or_else(|| damaged("it has a piece of an unknown kind"))? {
        Kind::Reused(StoredReused { range, is_last, is_taken, from, until }) => {
            let range = decode_range(range)?;
            Piece::Reused(Reused { range, is_last, is_taken, part: Bounds { from, until } })
        }
        Kind::Stored(range) => Piece::Stored(decode_range(Some(range))?),
        Kind::End(()) => Piece::End,
        Kind::Open(StoredOpen { range, file }) => reopen(&decode_range(range)?, file, format)?,
    })
}

/// Reopens an unfinished range from its file.
fn reopen(range: &RangeDescriptor, file: Bytes, format: &TreeFormat) -> Result<Piece, TreeError> {
    let table = open_range(&range.id, file)?;
    let mut open = RangeBuilder::new(*format, &range.min_key);
    let mut cursor = table.cursor();
    while let Some((key, value)) =
        cursor.next().map_err(|corruption| TreeError::corruption(range.id, &corruption))?
    {
        if open.add(key, value)? {
            return Err(damaged("a range extends past its end"));
        }
    }
    Ok(Piece::Open(Box::new(open)))
}

fn encode_range(range: &RangeDescriptor) -> StoredRange {
    StoredRange { key: range.max_key.clone(), value: Child::Range(range.clone()).encode().as_bytes().clone() }
}

fn decode_range(stored: Option<StoredRange>) -> Result<RangeDescriptor, TreeError> {
    let StoredRange { key, value } = stored.ok_or_else(|| damaged("it lacks a range"))?;
    let child = Child::decode(0, &key, &value).map_err(|what| damaged(&what))?;
    Ok(child.range().expect("level 0 has ranges").clone())
}

fn encode_conflict(conflict: Conflict) -> StoredConflict {
    let value = |record: Option<Record>| record.map(|record| record.value.as_bytes().clone());
    let Conflict { key, base, dest, source } = conflict;
    StoredConflict { key, base: value(base), dest: value(dest), source: value(source) }
}

fn decode_conflict(stored: StoredConflict) -> Result<Conflict, TreeError> {
    let StoredConflict { key, base, dest, source } = stored;
    let record =
        |value: Option<Bytes>| value.map(|value| Record::from_stored(key.clone(), value)).transpose();
    let (base, dest, source) = (record(base)?, record(dest)?, record(source)?);
    Ok(Conflict { key, base, dest, source })
}

fn damaged(what: &str) -> TreeError {
    Error::new(Code::Corrupt, "part", format!("a part of a tree is damaged: {what}")).into()
}
