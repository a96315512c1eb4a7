//! The rows of relocation packs.

use braid_files::{Group, GroupWriter};
use braid_types::Result;
use parquet::data_type::{ByteArrayType, Int64Type};
use parquet::errors::ParquetError;

use crate::data_versions::text;
use crate::run::Row;
use crate::{DataVersion, Position};

/// The old or the new address of content that a commit has stored again.
pub(crate) struct RelocationRow {
    pub(crate) position: Position,
    pub(crate) version: DataVersion,
}

impl Row for RelocationRow {
    const FOLDER: &str = "relocations";
    const SCHEMA: &str = "message relocation {
        required binary path (STRING);
        required int64 position;
        required int64 size;
        required binary checksum (STRING);
        required binary address (STRING);
    }";

    fn key(&self) -> (&[u8], Position) {
        (self.version.path.as_bytes(), self.position)
    }

    fn weight(&self) -> usize {
        size_of::<Self>() + self.version.path.len() + self.version.checksum.len() + self.version.address.len()
    }

    fn write(rows: &[Self], group: &mut GroupWriter<'_>) -> Result<(), ParquetError> {
        group.required::<ByteArrayType>(rows.iter().map(|row| row.version.path.as_str()))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.position))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.version.size.cast_signed()))?;
        group.required::<ByteArrayType>(rows.iter().map(|row| row.version.checksum.as_str()))?;
        group.required::<ByteArrayType>(rows.iter().map(|row| row.version.address.as_str()))
    }

    fn read(mut group: Group) -> Result<Vec<Self>> {
        let paths = group.required::<ByteArrayType>()?;
        let positions = group.required::<Int64Type>()?;
        let sizes = group.required::<Int64Type>()?;
        let checksums = group.required::<ByteArrayType>()?;
        let addresses = group.required::<ByteArrayType>()?;
        let row = |row: usize| Self {
            position: positions[row] as Position,
            version: DataVersion {
                path: text(&paths[row]),
                address: text(&addresses[row]),
                size: sizes[row].cast_unsigned(),
                checksum: text(&checksums[row]),
            },
        };
        Ok((0..paths.len()).map(row).collect())
    }
}
