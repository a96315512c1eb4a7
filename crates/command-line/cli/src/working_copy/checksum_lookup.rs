//! Finding the objects that have the data of a file. The work for a file does not grow with the number of objects that have its size.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::path::Path;

use braid_client::Body;
use braid_types::integrity::looks_like_etag;

/// The paths of objects that have the same size.
#[derive(Debug, Default)]
pub(super) struct ChecksumLookup<'a> {
    paths: HashMap<&'a str, Vec<&'a str>>,
    /// One checksum for each number of parts. A file is read once for each of them.
    examples: BTreeMap<Option<&'a str>, &'a str>,
}

impl<'a> ChecksumLookup<'a> {
    pub(super) fn add(&mut self, path: &'a str, checksum: &'a str) {
        self.paths.entry(checksum).or_default().push(path);
        if looks_like_etag(checksum) {
            self.examples.insert(checksum.split_once('-').map(|(_, count)| count), checksum);
        }
    }

    /// Returns whether it has an object at any other path.
    pub(super) fn has_other_than(&self, path: &str) -> bool {
        self.paths.values().flatten().any(|other| *other != path)
    }

    /// Returns the checksums that `file` shares with objects, each with their paths. A plain MD5 comes first.
    pub(super) async fn find_alike(&self, file: &Path) -> io::Result<Vec<(String, &[&'a str])>> {
        let (body, mut alike) = (Body::open(file).await?, Vec::new());
        for example in self.examples.values() {
            for checksum in body.compute_checksums_like(example).await? {
                if let Some(paths) = self.paths.get(checksum.as_str()) {
                    alike.push((checksum, paths.as_slice()));
                }
            }
        }
        Ok(alike)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use md5::{Digest, Md5};

    use super::*;

    pub(in crate::working_copy) const ABC: &str = "900150983cd24fb0d6963f7d28e17f72";

    /// Returns a file with the text `abc`, and its checksum after an upload in one part.
    pub(in crate::working_copy) fn write_abc() -> (tempfile::NamedTempFile, String) {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "abc").unwrap();
        (file, format!("{}-1", hex::encode(Md5::digest(Md5::digest("abc")))))
    }

    #[tokio::test]
    async fn a_file_is_read_once_for_whole_checksums_and_once_for_those_of_parts() {
        let ((file, of_parts), no_hash) = (write_abc(), "x".repeat(32));
        let others: Vec<String> =
            (0..1_000).flat_map(|number| [format!("{number:032}"), format!("{number:032}-1")]).collect();
        let mut lookup = ChecksumLookup::default();
        lookup.add("parts", &of_parts);
        lookup.add("whole", ABC);
        for checksum in &others {
            lookup.add("other", checksum);
        }
        lookup.add("encrypted", &no_hash);
        assert_eq!(lookup.examples.len(), 2);
        let alike = lookup.find_alike(file.path()).await.unwrap();
        assert!(alike.iter().map(|(_, paths)| paths.join(" ")).eq(["whole", "parts"]), "{alike:?}");
    }
}
