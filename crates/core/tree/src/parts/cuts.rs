//! Split points for a merge.

use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;

use crate::intervals::{ChangedIntervals, Gaps};
use crate::limits::Limits;
use crate::run::Bounds;
use crate::three_way::{keeps_dest, takes_source};
use crate::{Merge, Pool, RangeStore, TreeError};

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
