//! Gaps: the places between two neighbouring keys of a range.
//!
//! A descriptor has only the first and the last key. So a range with keys on both sides of a directory that another tree has seems to
//! overlap all ranges of that directory. Once it is read, those are known to lie in one of its gaps, and need no comparison with it.
//!
//! Only a gap that holds two consecutive ranges of another tree counts. A single one would mostly be rebuilt with its neighbours.

use braid_boxed::boxed;
use bytes::Bytes;

use crate::range_file::open_described;
use crate::run::{Bounds, Opened, Run};
use crate::{Pool, RangeDescriptor, RangeStore, TreeError};

/// The first and the last key of a range, of a part of one, or of several.
pub type Span = (Bytes, Bytes);

/// A range that may fall into parts, because it has gaps or reaches into one.
#[derive(Debug)]
pub struct Spanning {
    range: RangeDescriptor,
    /// In order. A part begins with the first key that is not before such a span, if that key is after the span.
    cuts: Vec<Span>,
}

impl Spanning {
    /// Returns `None` if the range can have no gap. Each list has ranges of one tree, in key order.
    pub fn of(range: &RangeDescriptor, others: &[&[RangeDescriptor]]) -> Option<Self> {
        let mut enclosed = Vec::new();
        for ranges in others {
            let after = &ranges[ranges.partition_point(|other| other.min_key <= range.min_key)..];
            let inside = &after[..after.partition_point(|other| other.max_key < range.max_key)];
            enclosed.extend(inside.windows(2).map(|two| (two[0].min_key.clone(), two[1].max_key.clone())));
        }
        enclosed.sort();
        (!enclosed.is_empty()).then(|| Self { range: range.clone(), cuts: enclosed })
    }

    /// Returns a range whose parts begin at those of the ascending `starts` that it spans; `None` if it spans none.
    pub fn at(range: &RangeDescriptor, starts: &[Bytes]) -> Option<Self> {
        let after = &starts[starts.partition_point(|start| *start <= range.min_key)..];
        let inside = after.iter().take_while(|start| **start <= range.max_key);
        let cuts: Vec<_> = inside.map(|start| (start.clone(), Bytes::new())).collect();
        (!cuts.is_empty()).then(|| Self { range: range.clone(), cuts })
    }

    /// Returns the range.
    pub fn range(&self) -> &RangeDescriptor {
        &self.range
    }

    /// Reads the range, and returns the spans of its parts, in order.
    ///
    /// # Errors
    /// Errors of the store.
    #[boxed]
    pub async fn split(self, store: &dyn RangeStore, pool: &Pool) -> Result<Vec<Span>, TreeError> {
        let opened = Opened { table: open_described(store, &self.range).await?, range: self.range };
        pool.run(move || split(opened, &self.cuts)).await
    }
}

fn split(opened: Opened, mut cuts: &[Span]) -> Result<Vec<Span>, TreeError> {
    let (mut first, last) = (opened.range.min_key.clone(), opened.range.max_key.clone());
    let mut run = Run::new(vec![opened], Bounds::default());
    let (mut parts, mut previous) = (Vec::new(), Vec::new());
    while !cuts.is_empty()
        && run.advance()?
        && let Some(key) = run.key()
    {
        let begun;
        (begun, cuts) = cuts.split_at(cuts.iter().take_while(|span| &span.0[..] <= key).count());
        if begun.iter().any(|span| &span.1[..] < key) {
            let start = std::mem::replace(&mut first, Bytes::copy_from_slice(key));
            parts.push((start, Bytes::copy_from_slice(&previous)));
        }
        key.clone_into(&mut previous);
    }
    parts.push((first, last));
    Ok(parts)
}

/// Returns the key with which a range goes on after a span, if that lies in one of its gaps.
pub(crate) fn key_after_gap(opened: &Opened, (first, last): &Span) -> Result<Option<Bytes>, TreeError> {
    let mut run = Run::new(vec![opened.clone()], Bounds { from: Some(first.clone()), until: None });
    run.advance()?;
    Ok(run.key().filter(|key| *key > &last[..]).map(Bytes::copy_from_slice))
}
