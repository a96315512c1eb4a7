//! Folds and merges split into independent parts, which other processes can compute.
//!
//! [`fold_part`] and [`merge_part`] compute the keys within given bounds and write their ranges. [`assemble`]
//! joins the parts into the same tree that [`fold()`](crate::fold()) or [`merge()`](crate::merge()) would
//! produce from all keys. The result does not depend on where the keys were split, or on how often a part was
//! computed. There is one exception: a range of another format that directly follows new keys is kept or rewritten depending on
//! the split. The records are the same either way.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Code, Error};
use bytes::Bytes;
use futures::{FutureExt, Stream, StreamExt, stream};
use prost::Message;

use crate::descriptor::Child;
use crate::fold::{Assembly, Cost, Effect, FoldJobs, Part, PartJob, Piece, Reused, Segment};
use crate::intervals::{ChangedIntervals, Gaps};
use crate::limits::Limits;
use crate::merge::MergeJobs;
use crate::range_builder::RangeBuilder;
use crate::run::Bounds;
use crate::three_way::{keeps_dest, takes_source};
use crate::window::Window;
use crate::{
    Change, Conflict, LISTED_CONFLICTS, Merge, MergeResult, Pool, RangeDescriptor, RangeStore, Record,
    TreeError, TreeFormat, TreeId, open_range, open_tree,
};

/// Applies changes to the part of a tree within `bounds`. The changes must be within `bounds` and in strictly
/// ascending key order.
///
/// # Errors
/// As [`fold()`](crate::fold()).
pub async fn fold_part(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    (base, bounds): (TreeId, Bounds),
    changes: impl Stream<Item = Result<Change, TreeError>> + Send + Unpin,
) -> Result<Part, TreeError> {
    fold_part_within(Limits::of_fold(pool), store, pool, format, (base, bounds), changes).await
}

/// As [`fold_part`], with other limits.
pub(crate) async fn fold_part_within(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    (base, bounds): (TreeId, Bounds),
    changes: impl Stream<Item = Result<Change, TreeError>> + Send + Unpin,
) -> Result<Part, TreeError> {
    let base = open_tree(&**store, base).await?;
    let mut jobs = FoldJobs::new(store, pool, format, (&base, bounds), limits, changes).await?;
    let mut part = compute(limits, store, &mut jobs).await?;
    part.cost.ranges_read += jobs.opened();
    Ok(part)
}

/// Merges the keys within `bounds`.
///
/// # Errors
/// As [`merge()`](crate::merge()).
#[boxed]
pub async fn merge_part(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    merge: &Merge,
    bounds: Bounds,
) -> Result<Part, TreeError> {
    merge_part_within(Limits::of_fold(pool), store, pool, format, (merge, bounds)).await
}

/// As [`merge_part`], with other limits.
pub(crate) async fn merge_part_within(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    (merge, bounds): (&Merge, Bounds),
) -> Result<Part, TreeError> {
    let trees = merge.open(&**store).await?;
    let mut jobs = MergeJobs::new(store, pool, format, (trees, bounds), limits, merge);
    let mut part = compute(limits, store, &mut jobs).await?;
    part.cost.ranges_read += jobs.opened();
    Ok(part)
}

/// Joins parts into a tree that replaces `base`, which for a merge is the destination. The parts must be in
/// key order and together cover all keys. They are awaited concurrently.
///
/// # Errors
/// Errors of the parts and of the store.
#[boxed]
pub async fn assemble(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    base: TreeId,
    parts: Vec<PartJob>,
) -> Result<MergeResult, TreeError> {
    let metarange = open_tree(&**store, base).await?;
    let limits = Limits { units: parts.len().max(1), ..Limits::of_fold(pool) };
    let mut assembly = Assembly::new(store, pool, format, (base, metarange), limits);
    assembly.add_all(stream::iter(parts.into_iter().map(Ok))).await?;
    assembly.finish(0).await.map(MergeResult::from)
}

/// Computes a part and writes its ranges.
async fn compute(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    mut jobs: impl Stream<Item = Result<PartJob, TreeError>> + Send + Unpin,
) -> Result<Part, TreeError> {
    let (mut all, mut are_more) = (Part::default(), true);
    let mut window = Window::new(limits.units);
    let mut conflicts = 0;
    while (are_more || !window.is_empty()) && conflicts < LISTED_CONFLICTS {
        if are_more && window.has_room() {
            match window.alongside(jobs.next()).await {
                Some(job) => window.begin(write(Arc::clone(store), job?)),
                None => are_more = false,
            }
        } else if let Some(part) = window.next().await {
            let part = part?;
            conflicts += part.segments.iter().map(|segment| segment.conflicts.len()).sum::<usize>();
            all.extend(part);
        }
    }
    Ok(all)
}

fn write(store: Arc<dyn RangeStore>, job: PartJob) -> PartJob {
    async move {
        let mut part = job.await?;
        part.write(&*store).await?;
        Ok(part)
    }
    .boxed()
}

// Split points for a merge.

/// Returns keys that split a merge into at most `parts` parts of about equal cost. Uses fewer parts if each
/// would compare less than `least_bytes` of records.
///
/// # Errors
/// Errors of the store.
#[boxed]
pub async fn merge_cuts(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    merge: &Merge,
    parts: usize,
    least_bytes: u64,
) -> Result<Vec<Bytes>, TreeError> {
    if merge.known_result().is_some() {
        return Ok(Vec::new());
    }
    let trees = merge.open(&**store).await?;
    let mut intervals =
        ChangedIntervals::new(trees, Bounds::default(), Limits::of_fold(pool).ramp(), Gaps::OfContested);
    // The start of each interval to compare, and its size in bytes of records.
    let mut work: Vec<(Bytes, u64)> = Vec::new();
    while let Some(interval) = intervals.next(&**store).await? {
        if !keeps_dest(&interval) && !takes_source(&interval) {
            work.push((interval.first_key(), interval.size()));
        }
    }
    Ok(cut(&work, parts, least_bytes))
}

/// Returns keys that split the work into about equal shares.
fn cut(work: &[(Bytes, u64)], parts: usize, least_bytes: u64) -> Vec<Bytes> {
    let all: u64 = work.iter().map(|(_, bytes)| bytes).sum();
    let parts = (parts as u64).min(all / least_bytes.max(1)).max(1);
    let (mut cuts, mut behind) = (Vec::new(), 0);
    for (first, bytes) in work {
        let begun = cuts.len() as u64 + 1;
        if begun < parts && behind >= all / parts * begun {
            cuts.push(first.clone());
        }
        behind += bytes;
    }
    cuts
}

// Serialization of parts for other processes.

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

#[cfg(test)]
mod tests {
    use super::*;

    fn cuts(sizes: &[u64], parts: usize, least_bytes: u64) -> Vec<u8> {
        let work: Vec<_> = (0_u8..).zip(sizes).map(|(at, size)| (Bytes::from(vec![at]), *size)).collect();
        cut(&work, parts, least_bytes).iter().map(|key| key[0]).collect()
    }

    #[test]
    fn shares_are_about_equal_and_not_too_small() {
        assert_eq!(cuts(&[10; 8], 4, 1), [2, 4, 6]);
        assert_eq!(cuts(&[10; 8], 4, 40), [4]);
        assert_eq!(cuts(&[10; 8], 4, 100), [0; 0]);
        assert_eq!(cuts(&[70, 10, 10, 10], 4, 1), [1, 2, 3]);
        assert_eq!(cuts(&[], 4, 1), [0; 0]);
    }
}
