//! What an address tells about a file of an Iceberg table. Writers choose the URIs in manifests, so none is trusted.

use braid_catalog::Folder;
use braid_feature_tables::TableFolder;
use braid_packs::DataVersion;
use braid_service::extend::{has_dot_segment, resolve_upload_address};
use braid_tables::ENTRIES;
use braid_tables::iceberg::canonical_uri;

/// The length of each of the two parts that follow `data/` in the address of an upload.
const UPLOAD_PART_BYTES: usize = 20;

/// Returns the folder of this repository's table that an address is in.
pub(super) fn folder_of(namespace: &str, address: &str) -> Option<TableFolder> {
    TableFolder::of_key(address.strip_prefix(&resolve_upload_address(namespace, ""))?)
}

/// Returns whether a version is a file of an Iceberg table, whose path is that of the table.
pub(crate) fn is_table_file(version: &DataVersion) -> bool {
    version.path.starts_with(ENTRIES) && version.checksum.is_empty()
}

pub(super) fn is_in_metadata_directory(address: &str) -> bool {
    address.split_once(Folder::Tables.key()).is_some_and(|(_, key)| key.split('/').nth(1) == Some("metadata"))
}

/// Returns whether GC and merges follow a file. Of a table's files, only the metadata file has an entry with a checksum.
pub(super) fn is_metadata(namespace: &str, version: &DataVersion) -> bool {
    let is_entry = !version.path.is_empty() && !version.checksum.is_empty();
    folder_of(namespace, &version.address).is_some()
        && (is_entry || is_in_metadata_directory(&version.address))
}

/// Returns whether an address can be that of a file which another catalog wrote.
pub(super) fn is_foreign(namespace: &str, address: &str) -> bool {
    let is_part =
        |part: &str| part.len() == UPLOAD_PART_BYTES && part.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let mut parts = address.rsplit('/');
    let is_upload = parts.by_ref().take(2).all(is_part) && parts.next() == Some("data");
    let is_internal = address.split('/').any(|part| part == "_braid" || part == "_lakefs");
    braid_objects::split_source(address).is_some()
        && !(is_upload || is_internal || address.starts_with(&resolve_upload_address(namespace, "")))
}

/// Where one table may have files: in its folder, and where it was registered from.
pub(super) struct TableLocations<'a> {
    pub(super) namespace: &'a str,
    pub(super) folder: &'a TableFolder,
    pub(super) origins: Vec<&'a str>,
}

impl TableLocations<'_> {
    pub(super) fn has(&self, uri: &str) -> bool {
        let address = canonical_uri(uri);
        let is_under = |origin: &&str| address.starts_with(&format!("{}/", canonical_uri(origin)));
        let is_inside = match folder_of(self.namespace, &address) {
            Some(folder) => folder == *self.folder,
            None => self.origins.iter().any(is_under) && is_foreign(self.namespace, &address),
        };
        is_inside && !has_dot_segment(&address)
    }

    pub(super) fn has_data_file(&self, uri: &str) -> bool {
        self.has(uri) && !is_in_metadata_directory(uri)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UPLOAD: &str = "data/9m4e2mr0ui3e8a215n4g/9m4e2mr0ui3e8a215n50";

    #[test]
    fn a_manifest_cannot_make_another_file_a_data_file() {
        let folder = TableFolder::of_key("_braid/tables/01/").unwrap();
        let places = TableLocations {
            namespace: "s3://b/r",
            folder: &folder,
            origins: vec!["s3a://b/old", "s3://b/r"],
        };
        for uri in ["s3://b/r/_braid/tables/01/data/a", "s3a://b/r/_braid/tables/01/a", "s3n://b/old/data/a"]
        {
            assert!(places.has_data_file(uri), "{uri}");
        }
        for key in [
            "r/_braid/tables/02/data/a",
            "r/_braid/tables/01/metadata/a.avro",
            "r/_braid/tables/01/./metadata/a.avro",
            "r/_braid/tables/01/../02/data/a",
            "r/a",
            "older/a",
            "old/../a",
            "old/other/_braid/tables/01/data/a",
            "old/other/_lakefs/range",
            &format!("old/other/{UPLOAD}"),
        ] {
            assert!(!places.has_data_file(&format!("s3://b/{key}")), "{key}");
        }
    }

    #[test]
    fn entries_and_manifests_are_metadata_but_copies_and_plain_files_are_not() {
        for (path, key, checksum, expected) in [
            ("moved", "_braid/tables/01/data/registered.json", "c", true),
            ("", "_braid/tables/01/metadata/a.avro", "", true),
            ("", "_braid/tables/01/data/braid-1/a.parquet", "c", false),
            ("_tables/db/t", "_braid/tables/01/data/metadata/a.parquet", "", false),
            ("_tables/notes.txt", UPLOAD, "c", false),
        ] {
            let address = format!("s3://b/r/{key}");
            let version =
                DataVersion { path: path.to_owned(), address, size: 1, checksum: checksum.to_owned() };
            assert_eq!(is_metadata("s3://b/r", &version), expected, "{key}");
        }
    }
}
