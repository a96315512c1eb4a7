//! What an object's attributes become in the mount: its mode and its extended attributes.

use std::collections::BTreeMap;

use braid_types::S3_METADATA_PREFIX;

/// The attribute in which WebHDFS keeps a mode, in octal.
const MODE: &str = "hdfs.permission";
/// The longest name of an extended attribute.
const XATTR_NAME_BYTES: usize = 255;

/// Returns the mode of a file. A stored mode only says whether it is a program: roles decide who may read.
pub(crate) fn file_mode(attributes: &BTreeMap<String, String>) -> u16 {
    let stored = attributes.get(MODE).and_then(|mode| u16::from_str_radix(mode, 8).ok());
    if stored.is_some_and(|mode| mode & 0o111 != 0) { 0o555 } else { 0o444 }
}

/// Returns the extended attributes, with one of the mount's `own`. User metadata of S3 also gets the name by which a search finds it.
pub(crate) fn extended(
    given: &BTreeMap<String, String>,
    own: Option<(&str, String)>,
) -> BTreeMap<String, String> {
    let of_s3 = given.iter().filter_map(|(key, value)| {
        let (prefix, name) = key.split_at_checked(S3_METADATA_PREFIX.len())?;
        prefix.eq_ignore_ascii_case(S3_METADATA_PREFIX).then(|| (name.to_ascii_lowercase(), value.clone()))
    });
    // Of two with one name, the later is kept.
    let all = of_s3.chain(given.clone()).chain(own.map(|(name, value)| (format!("braid.{name}"), value)));
    let named = all.filter(|(name, _)| !name.is_empty()).map(|(name, value)| (format!("user.{name}"), value));
    named.filter(|(name, _)| name.len() <= XATTR_NAME_BYTES && !name.contains('\0')).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn a_stored_mode_only_makes_a_file_executable() {
        let modes = ["700", "6777", "600", "rwx"].map(|mode| file_mode(&map(&[(MODE, mode)])));
        assert_eq!(modes, [0o555, 0o555, 0o444, 0o444]);
    }

    #[test]
    fn the_short_name_of_s3_metadata_replaces_no_other_attribute() {
        let given =
            map(&[("X-Amz-Meta-A", "1"), ("x-amz-meta-b", "2"), ("b", "3"), ("X-Amz-Meta-braid.c", "4")]);
        let all = extended(&given, Some(("c", "5".to_owned())));
        assert_eq!(
            ["user.a", "user.X-Amz-Meta-A", "user.b", "user.braid.c"].map(|name| &*all[name]),
            ["1", "1", "3", "5"]
        );
    }
}
