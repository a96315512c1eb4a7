//! Directories in merges: their markers, and files of their names.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_types::{AddressType, ChecksumSource, Entry, Time};
use bytes::Bytes;
use futures::executor::block_on;
use proptest::collection::btree_set;
use proptest::prelude::*;

use super::support::{Stored, formats, small_format};
use crate::{
    Merge, MergeLookup, MergeResult, NameClashes, Pool, RangeStore, Record, TreeFormat, TreeId,
    hides_directory, merge,
};

/// Parses `TAG KEY=VALUE…`. The tag is the ETag and the content type. Only `full` has data, and `-` is no object.
fn object(path: &str, text: &str) -> Option<Record> {
    let tag = text.split(' ').next().filter(|tag| *tag != "-")?;
    let attributes = text.split(' ').filter_map(|pair| pair.split_once('='));
    let entry = Entry {
        address: tag.to_owned(),
        address_type: AddressType::Relative,
        size: u64::from(tag == "full"),
        checksum: tag.to_owned(),
        checksum_source: ChecksumSource::Unknown,
        content_type: tag.to_owned(),
        metadata: attributes.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
        mtime: Time::from_seconds(1),
    };
    Some(Record::new(Bytes::from(path.to_owned()), &entry))
}

fn tree_of(stored: &Stored, format: &TreeFormat, paths: &BTreeSet<String>) -> TreeId {
    stored.build_records(format, paths.iter().filter_map(|path| object(path, "full")).collect())
}

fn clashes(
    store: &Arc<dyn RangeStore>,
    tree: TreeId,
    paths: impl IntoIterator<Item = String>,
) -> BTreeSet<Bytes> {
    let mut clashes = NameClashes::new(store, &Pool::inline(), tree);
    paths.into_iter().for_each(|path| block_on(clashes.add(path.into())).unwrap());
    block_on(clashes.finish()).unwrap()
}

#[test]
fn markers_conflict_only_in_data_and_in_attributes_of_users() {
    for (path, sides, expected) in [
        ("d/", ["-", "a", "b"], Some("a")),
        ("d/", ["a", "b x=1", "c y=2"], Some("b x=1 y=2")),
        ("d/", ["-", "a hdfs.permission=700", "b hdfs.permission=777"], Some("a hdfs.permission=700")),
        ("d/", ["-", "a X-Amz-Meta-mtime=1", "a X-Amz-Meta-mtime=2"], Some("a X-Amz-Meta-mtime=1")),
        ("d/", ["a", "-", "b"], Some("-")),
        ("d/", ["a", "b hdfs.mtime=1", "-"], Some("-")),
        ("d/", ["a", "-", "a x=1"], None),
        ("d/", ["-", "a x=1", "b x=2"], None),
        ("d/", ["-", "a", "full"], None),
        ("d/", ["a", "full", "-"], None),
        ("d", ["-", "a", "b"], None),
    ] {
        let (stored, format) = (Stored::new(), small_format());
        let tree = |text| stored.build_records(&format, object(path, text).into_iter().collect());
        let [base, dest, source] = sides.map(tree);
        let asked = Merge { base, dest, source, ..Merge::default() };
        let merged = match block_on(merge(&stored.store, &Pool::inline(), &format, &asked)).unwrap() {
            MergeResult::Merged(folded) => Some(folded.tree),
            MergeResult::Conflicts(_) => None,
        };
        assert_eq!(merged, expected.map(tree), "{sides:?}");
        let listed = block_on(stored.conflicts(base, dest, source).next()).unwrap();
        let mut lookup = MergeLookup::new(&stored.store, base, dest);
        let shown = block_on(lookup.difference(&path.into(), object(path, sides[2]))).unwrap();
        assert_eq!(
            [listed.is_some(), shown.is_some_and(|shown| shown.conflict)],
            [expected.is_none(); 2],
            "{sides:?}"
        );
    }
}

#[test]
fn a_new_path_opens_only_its_own_range_whatever_the_size_of_the_tree() {
    for count in [200, 5000] {
        let stored = Stored::new();
        let paths = (0..count).map(|at| format!("data/year/{at:05}")).chain(["a".to_owned()]).collect();
        let tree = tree_of(&stored, &small_format(), &paths);
        for path in ["data/year/00150-new/file", "data/year/last"] {
            stored.counting.take();
            assert_eq!(clashes(&stored.store, tree, [path.to_owned()]), BTreeSet::new());
            let counts = stored.counting.take();
            assert!(
                counts.ranges_read <= u64::from(path.ends_with("file")) && counts.indexes_read == 0,
                "{counts:?}"
            );
        }
    }
}

const PATHS: &str = "[ab][-.c]?(/[ab][-.c]?){0,2}/?";

proptest! {
    #[test]
    fn every_new_clash_of_names_is_found(format in formats(), old in btree_set(PATHS, 0..30), new in btree_set(PATHS, 0..12)) {
        let stored = Stored::new();
        let tree = tree_of(&stored, &format, &old);
        let hidden = |files: &BTreeSet<String>, others: &BTreeSet<String>| -> BTreeSet<Bytes> {
            let hides = |file: &&String| others.iter().any(|other| other.starts_with(&format!("{file}/")));
            files.iter().filter(hides).cloned().map(Bytes::from).collect()
        };
        let (before, expected) = (hidden(&old, &old), &hidden(&old, &new) | &hidden(&new, &old));
        prop_assert_eq!(&clashes(&stored.store, tree, new.clone()) - &before, &expected - &before);
        for name in old.union(&new).map(String::as_bytes) {
            prop_assert_eq!(block_on(hides_directory(&stored.store, tree, name)).unwrap(), before.contains(name));
        }
    }
}
