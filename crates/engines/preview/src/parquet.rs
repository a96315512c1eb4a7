//! Parquet files: what their footers tell, and their rows.

mod arrow_schema;
mod assembly;
mod checkpoint;
mod columns;
mod elements;
mod encryption;
mod foreign_fields;
mod inventory;
mod leaf;
mod records;
mod scan;
mod shape;
mod spark_schema;
mod values;
mod variant;

use std::collections::BTreeSet;
use std::fmt::Display;

use bytes::Bytes;
use parquet::basic::Compression;
use parquet::file::metadata::{FooterTail, ParquetMetaData, ParquetMetaDataReader, RowGroupMetaData};
use xxhash_rust::xxh3::xxh3_64;

use self::arrow_schema::Hint;
pub use self::elements::{Element, Repetition, schema_elements};
pub(crate) use self::records::send_records;
use self::shape::Member;
use self::values::Meaning;
use crate::blobs::{Blobs, Reader};
use crate::job::Blob;
use crate::rows::{Result, Survey};
use crate::table::{Column, cell};

/// Maximum size of the footer.
const FOOTER_BYTES: u64 = 16 << 20;
/// Size of what follows a footer: its length and the magic number.
pub const FOOTER_END_BYTES: u64 = 8;

pub(crate) struct ParquetFile {
    reader: Reader,
    metadata: ParquetMetaData,
    /// For each leaf of the schema.
    hints: Vec<Hint>,
    members: Vec<Member>,
    encrypted_leaves: BTreeSet<usize>,
}

impl ParquetFile {
    pub(crate) fn open(blobs: &Blobs, blob: &Blob) -> Result<Self> {
        let reader = blobs.open(blob);
        let footer = footer(&reader)?;
        let encrypted_leaves = encryption::encrypted_leaves(&footer);
        let metadata = decode_footer(&footer).map_err(|cause| {
            if encrypted_leaves.is_empty() { cause } else { "it has encrypted columns".to_owned() }
        })?;
        let hints = arrow_schema::hints(metadata.file_metadata());
        let mut members = shape::members(metadata.file_metadata().schema())?;
        spark_schema::mark_variants(metadata.file_metadata(), &mut members);
        Ok(Self { reader, metadata, hints, members, encrypted_leaves })
    }

    /// Returns the number of rows.
    pub(crate) fn survey(&self, survey: &mut Survey) -> Result<u64> {
        let file = self.metadata.file_metadata();
        let kind = |leaf| columns::kind(&file.schema_descr().column(leaf), self.meaning(leaf));
        for Member { name, shape, .. } in &self.members {
            survey.column(name, &shape.kind(&kind));
            survey.stored(
                &format!("column '{name}'"),
                if shape.is_optional() { "optional" } else { "required" },
            );
        }
        for (hint, column) in self.hints.iter().zip(file.schema_descr().columns()) {
            if let Hint::Zone(zone) = hint {
                survey.stored(&format!("time zone of '{}'", column.path().string()), zone);
            }
        }
        for pair in file.key_value_metadata().into_iter().flatten() {
            let hash = xxh3_64(pair.value.as_deref().unwrap_or_default().as_bytes());
            survey.metadata.entry(cell(&pair.key)).or_default().insert(hash);
        }
        survey.stored("format", "Parquet");
        survey.stored("writer", file.created_by().unwrap_or("unknown"));
        self.codecs().into_iter().for_each(|codec| survey.stored("compression", codec));
        survey.count("row groups", self.metadata.num_row_groups() as u64);
        let mut groups = self.metadata.row_groups().iter();
        let rows = groups.try_fold(0_u64, |sum, group| sum.checked_add(group.num_rows().try_into().ok()?));
        // Some old writers leave the file's own count at 0.
        rows.filter(|rows| [0, *rows].contains(&(file.num_rows() as u64)))
            .ok_or_else(|| damaged("its numbers of rows disagree"))
    }

    /// Describes each leaf of the schema, with the statistics of the footer.
    pub(crate) fn leaves(&self) -> impl ExactSizeIterator<Item = Column> {
        (0..self.hints.len()).map(|leaf| columns::describe(&self.metadata, leaf, self.meaning(leaf)))
    }

    fn meaning(&self, leaf: usize) -> Meaning {
        Meaning::of(self.metadata.file_metadata().schema_descr().column(leaf).self_type(), &self.hints[leaf])
    }

    fn refuse_unknown_codecs(&self) -> Result<()> {
        if self.codecs().contains("LZO") {
            return Err("it is compressed with LZO, which Braid does not read".to_owned());
        }
        Ok(())
    }

    fn codecs(&self) -> BTreeSet<&'static str> {
        let chunks = self.metadata.row_groups().iter().flat_map(RowGroupMetaData::columns);
        let names = chunks.map(|chunk| match chunk.compression() {
            Compression::UNCOMPRESSED => "none",
            Compression::SNAPPY => "Snappy",
            Compression::GZIP(_) => "gzip",
            Compression::LZ4 | Compression::LZ4_RAW => "LZ4",
            Compression::ZSTD(_) => "Zstandard",
            Compression::BROTLI(_) => "Brotli",
            Compression::LZO => "LZO",
        });
        names.collect()
    }
}

/// Returns the length of the footer of a file of this size that ends with `tail`.
pub fn footer_bytes(tail: &[u8], size: u64) -> std::result::Result<u64, String> {
    let end = tail.last_chunk().ok_or("it is not a Parquet file, because it is too short")?;
    let end = FooterTail::try_new(end).map_err(|_| "it is not a Parquet file, or it was cut off")?;
    match end.metadata_length() as u64 {
        _ if end.is_encrypted_footer() => Err("it is encrypted".to_owned()),
        length if length + FOOTER_END_BYTES > size => Err(damaged("its footer is larger than the file")),
        length => Ok(length),
    }
}

fn footer(file: &Reader) -> Result<Bytes> {
    file.prefetch_end().map_err(|error| error.to_string())?;
    let end = file.size.saturating_sub(FOOTER_END_BYTES);
    let length = footer_bytes(&file.range(end, file.size - end).map_err(damaged)?, file.size)?;
    if length > FOOTER_BYTES {
        return Err(format!("its footer is larger than {} MiB", FOOTER_BYTES >> 20));
    }
    file.range(end - length, length).map_err(damaged)
}

fn decode_footer(bytes: &[u8]) -> Result<ParquetMetaData> {
    let decode = ParquetMetaDataReader::decode_metadata;
    decode(bytes).or_else(|error| decode(&foreign_fields::remove(bytes).ok_or(error)?)).map_err(damaged)
}

fn damaged(cause: impl Display) -> String {
    format!("it is damaged ({cause})")
}
