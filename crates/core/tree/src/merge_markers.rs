//! The merge of a directory's marker: an empty object whose path ends in `/`.
//!
//! Programs make markers unasked. Their ETags, content types, modes and times differ by store and program, and never conflict.

use std::collections::BTreeMap;

use braid_types::{Entry, check_metadata, merge_attributes};

use crate::Value;

type Attributes = BTreeMap<String, String>;

/// Returns whether an attribute is a mode, an owner or a time, as WebHDFS, s3fs and rclone store them.
fn is_file_property(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    key.starts_with("hdfs.")
        || matches!(
            key.strip_prefix("x-amz-meta-"),
            Some("mode" | "uid" | "gid" | "atime" | "btime" | "ctime" | "mtime")
        )
}

fn marker(key: &[u8], value: &Value) -> Option<Entry> {
    key.ends_with(b"/").then(|| value.entry().ok())?.filter(|entry| entry.size == 0)
}

/// Returns the file properties, and the attributes that users set.
fn split(attributes: Attributes) -> (Attributes, Attributes) {
    attributes.into_iter().partition(|(key, _)| is_file_property(key))
}

/// Returns the destination's marker with the attributes of both sides, if both are markers and no attribute of users conflicts.
pub(crate) fn merge_markers(key: &[u8], base: Option<&Value>, dest: &Value, source: &Value) -> Option<Value> {
    let (entry, other) = (marker(key, dest)?, marker(key, source)?);
    let base = base.map(Value::entry).transpose().ok()?.map(|base| base.metadata).unwrap_or_default();
    let [base, ours, theirs] = [base, entry.metadata.clone(), other.metadata].map(split);
    let mut metadata = merge_attributes(&base.1, &ours.1, &theirs.1)?;
    metadata.extend(merge_attributes(&base.0, &ours.0, &theirs.0).unwrap_or(ours.0));
    check_metadata("", &metadata).ok()?;
    Some(Value::with_checksums(&Entry { metadata, ..entry }, dest.checksums()))
}

/// Returns whether one side deleted a marker that the other has only made again. The deletion then wins.
pub(crate) fn drops_marker(key: &[u8], sides: [Option<&Value>; 3]) -> bool {
    let ([Some(base), Some(kept), None] | [Some(base), None, Some(kept)]) = sides else { return false };
    let both = marker(key, base).zip(marker(key, kept));
    both.is_some_and(|(base, kept)| split(base.metadata).1 == split(kept.metadata).1)
}

/// Returns whether a merge resolves a path that both sides changed, because it is a directory's marker. The values are those of the
/// base, the destination and the source.
pub fn is_resolved_marker(key: &[u8], sides: [Option<&Value>; 3]) -> bool {
    match sides {
        [base, Some(dest), Some(source)] => merge_markers(key, base, dest, source).is_some(),
        _ => drops_marker(key, sides),
    }
}
