//! Making manifests, manifest lists and snapshots name copies of their files.

use std::collections::HashMap;

use braid_types::Result;

use super::table::TableMetadata;
use crate::avro::{Container, Value};
use crate::error::invalid;
use crate::stamp::Stamp;

/// The ids of the fields with a file's URI and its size.
type Fields = [&'static [i64]; 2];
const OF_DATA_FILE: Fields = [&[2, 100], &[2, 104]];
const OF_MANIFEST: Fields = [&[500], &[501]];

/// The URI and the size of each copy, by the URI of its original.
pub type Copies = HashMap<String, (String, u64)>;

/// Returns a manifest that names the copies of its data files.
///
/// # Errors
/// If a copy has another size than the manifest records, so that its statistics are of another file.
pub fn relocate_data_files(manifest: &[u8], copies: &Copies, stamp: &Stamp) -> Result<Vec<u8>> {
    relocate(manifest, OF_DATA_FILE, copies, stamp)
}

/// Returns a manifest list that names the copies of its manifests, with their sizes.
pub fn relocate_manifests(list: &[u8], copies: &Copies, stamp: &Stamp) -> Result<Vec<u8>> {
    relocate(list, OF_MANIFEST, copies, stamp)
}

fn relocate(file: &[u8], fields: Fields, copies: &Copies, stamp: &Stamp) -> Result<Vec<u8>> {
    let container = Container::read(file)?;
    let (schema, [uri_field, size_field]) = (&container.header.schema, fields);
    let records = container.records().map(|record| {
        let mut record = record?;
        let found = schema.get(&record, uri_field).text().and_then(|uri| copies.get_key_value(uri));
        if let Some((original, (copy, size))) = found {
            if fields == OF_DATA_FILE && schema.get(&record, size_field).long() != Some(size.cast_signed()) {
                return Err(invalid(format_args!(
                    "'{original}' has {size} bytes, but its manifest gives another size: add the file again"
                )));
            }
            schema.set(&mut record, uri_field, Value::Bytes(copy.as_bytes()));
            schema.set(&mut record, size_field, Value::Long(size.cast_signed()));
        }
        Ok(record)
    });
    container.header.write(records, stamp.id)
}

impl TableMetadata {
    /// Makes its snapshots name the copies of their manifest lists.
    ///
    /// # Errors
    /// If one of those snapshots adds delete files, whose rows may name the original data files.
    pub fn relocate_manifest_lists(&mut self, copies: &Copies) -> Result<()> {
        for snapshot in &mut self.snapshots {
            let Some((copy, _)) = copies.get(&snapshot.manifest_list) else { continue };
            if snapshot.count("added-delete-files").is_some_and(|count| count > 0) {
                return Err(invalid(
                    "a commit cannot add both files of the repository and delete files: make two commits",
                ));
            }
            snapshot.manifest_list.clone_from(copy);
        }
        self.relocate_journal(copies);
        Ok(())
    }
}
