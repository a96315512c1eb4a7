//! S3 Inventory: a table of the objects in a bucket, as a manifest and files of gzipped CSV or of Parquet.
//!
//! A decoder process reads the [`Row`]s of Parquet files. All files are read in blocks, so memory does not depend on their size. What is wrong with one is [`Code::InvalidArgument`](braid_types::Code::InvalidArgument).

mod csv;
mod manifest;
mod row;
mod verified;

#[cfg(test)]
mod tests;

pub use self::csv::read_csv;
pub use self::manifest::{Manifest, ManifestFile};
pub use self::row::{FIELD_BYTES, Name, Object, Row, identify};
pub use self::verified::{ReadSpan, VerifiedFile};
