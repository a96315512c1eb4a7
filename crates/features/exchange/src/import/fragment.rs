//! Fragments: trees with some of an import's objects. Disjoint ones are spliced, and overlapping ones are merged.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_catalog::extend::{Row, value};
use braid_tree::{Bounds, Cursor, RangeStore, Record, TreeCursor, Value, key_after, open_tree};
use braid_types::{MetarangeId, Result};
use bytes::Bytes;
use futures::StreamExt;
use prost::Message;

use super::gather::Records;
use super::path_interval::PathInterval;

/// Maximum number of fragments in one merge. Each has up to two ranges in memory.
const FAN_IN: usize = 32;

#[derive(Clone, PartialEq, Eq, Message)]
pub(super) struct Fragment {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) id: Vec<u8>,
    #[prost(string, tag = "2")]
    pub(super) first: String,
    #[prost(string, tag = "3")]
    pub(super) last: String,
    #[prost(uint64, tag = "4")]
    pub(super) objects: u64,
}

impl Row for Fragment {
    const WHAT: &str = "fragment of an import";
}

impl Fragment {
    pub(super) fn tree(&self) -> Result<MetarangeId> {
        MetarangeId::from_slice(&self.id).ok_or_else(|| value::corrupt(Self::WHAT, "it names no tree"))
    }

    pub(super) fn bounds(&self) -> Bounds {
        Bounds { from: Some(self.first.clone().into()), until: Some(key_after(self.last.as_bytes())) }
    }
}

/// Removes and returns the fragments to merge next: the smallest of some that overlap. `None` if all are disjoint. The choice
/// depends only on the set of fragments, so a later run makes the same.
pub(super) fn take_overlapping(fragments: &mut Vec<Fragment>) -> Option<Vec<Fragment>> {
    fragments.sort_by(|left, right| (&left.first, &left.id).cmp(&(&right.first, &right.id)));
    fragments.dedup();
    let start = fragments.windows(2).position(|pair| pair[1].first <= pair[0].last)?;
    let mut end = start + 1;
    let mut last = &fragments[start].last;
    while let Some(next) = fragments.get(end).filter(|next| next.first <= *last) {
        last = last.max(&next.last);
        end += 1;
    }
    fragments[start..end].sort_by_key(|fragment| fragment.objects);
    Some(fragments.drain(start..end.min(start + FAN_IN)).collect())
}

/// Chooses between two entries of one path. An inventory can have both if the object was replaced while that was taken.
pub(super) fn choose_newer_entry(left: Value, right: Value) -> Value {
    let rank = |value: &Value| (value.entry().ok().map(|entry| entry.mtime), value.as_bytes().clone());
    std::cmp::max_by_key(left, right, rank)
}

/// Returns the records that these fragments have in an interval, with one for each path.
pub(super) fn merge_fragment_records(
    ranges: Arc<dyn RangeStore>,
    fragments: Vec<Fragment>,
    interval: PathInterval,
) -> Records {
    async_stream::try_stream! {
        let from = key_after(interval.after.as_bytes());
        let mut cursors = Vec::new();
        // The next record of each cursor.
        let mut heads: BTreeMap<(Bytes, usize), Value> = BTreeMap::new();
        for (index, fragment) in fragments.iter().enumerate() {
            let mut cursor = TreeCursor::new(Arc::clone(&ranges), Some(fragment.tree()?));
            cursor.seek(&from).await?;
            if let Some(record) = cursor.next().await? {
                heads.insert((record.key, index), record.value);
            }
            cursors.push(cursor);
        }
        while let Some(((key, index), value)) = heads.pop_first() {
            if interval.until.as_ref().is_some_and(|until| key > until.as_bytes()) {
                break;
            }
            if let Some(record) = cursors[index].next().await? {
                heads.insert((record.key, index), record.value);
            }
            match heads.iter_mut().next() {
                Some(((next, _), other)) if *next == key => *other = choose_newer_entry(value, other.clone()),
                _ => yield Record { key, value },
            }
        }
    }
    .boxed()
}

/// Returns ascending paths that cut a merge within an interval into at most `parts`, of about `least` objects or more.
pub(super) async fn merge_cuts(
    ranges: &dyn RangeStore,
    fragments: &[Fragment],
    interval: &PathInterval,
    parts: usize,
    least: u64,
) -> Result<Vec<String>> {
    let mut samples = Vec::new();
    for fragment in fragments {
        let top = open_tree(ranges, Some(fragment.tree()?)).await?;
        let objects = fragment.objects / top.files().count().max(1) as u64;
        samples.extend(top.files().map(|(_, first)| (String::from_utf8_lossy(first).into_owned(), objects)));
    }
    samples.retain(|(path, _)| interval.contains(path));
    samples.sort();
    let all: u64 = samples.iter().map(|(_, objects)| objects).sum();
    let size = all.div_ceil(parts as u64).max(least);
    let mut cuts = Vec::new();
    let mut before = 0;
    for (path, objects) in samples {
        if before >= size * (cuts.len() as u64 + 1) {
            cuts.push(path);
        }
        before += objects;
    }
    Ok(cuts)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fragment(first: &str, last: &str, objects: u8) -> Fragment {
        Fragment { id: vec![objects], first: first.into(), last: last.into(), objects: objects.into() }
    }

    #[test]
    fn only_fragments_that_overlap_are_merged_and_the_smallest_first() {
        let disjoint = vec![fragment("a", "b", 1), fragment("x", "y", 2)];
        let mut fragments = disjoint.clone();
        assert_eq!(take_overlapping(&mut fragments), None);
        let chain = vec![fragment("f", "g", 3), fragment("d", "e", 4), fragment("c", "f", 5)];
        fragments.extend(chain.clone());
        assert_eq!(take_overlapping(&mut fragments), Some(chain));
        assert_eq!(fragments, disjoint);

        let mut many: Vec<_> = (0..=FAN_IN as u8).rev().map(|objects| fragment("a", "z", objects)).collect();
        assert_eq!(take_overlapping(&mut many).unwrap().len(), FAN_IN);
        assert_eq!(many, [fragment("a", "z", FAN_IN as u8)]);
    }
}
