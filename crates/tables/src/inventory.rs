//! S3 Inventory: a table of the objects in a bucket, as a manifest and files of gzipped CSV or of Parquet.
//!
//! Files are read in blocks, so memory does not depend on their size. What is wrong with one is [`Code::InvalidArgument`](braid_types::Code::InvalidArgument).

mod csv;
mod manifest;
mod parquet;
mod row;
mod verified;

#[cfg(test)]
mod tests;

use braid_types::Result;

pub use self::manifest::{Manifest, ManifestFile};
pub use self::row::Object;
pub use self::verified::{ReadSpan, VerifiedFile};

/// Calls `each` with the current version of each object in a file, in the file's order. Without `csv_schema`, the file is Parquet.
///
/// # Errors
/// If the file or a row is damaged, and any error of `each` or of reading.
pub fn read_objects(
    file: VerifiedFile,
    csv_schema: Option<&str>,
    each: &mut dyn FnMut(Object) -> Result<()>,
) -> Result<()> {
    let mut each_row = |row: row::Row| row.into_current()?.map_or(Ok(()), &mut *each);
    match csv_schema {
        Some(schema) => csv::read(&file, schema, &mut each_row),
        None => parquet::read(file, &mut each_row),
    }
}
