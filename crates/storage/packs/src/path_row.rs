//! The rows of path packs.

use braid_files::{Group, GroupWriter};
use braid_types::{Entry, Result};
use parquet::data_type::{BoolType, ByteArray, ByteArrayType, Int64Type};
use parquet::errors::ParquetError;

use crate::data_versions::text;
use crate::run::Row;
use crate::{DataVersion, Position};

/// Number of leading columns from which a [`Touch`] is built.
pub(crate) const TOUCH_COLUMNS: usize = 4;

pub(crate) const POSITION_COLUMN: usize = 1;

/// The difference between a commit and its first parent at one path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathChange {
    /// The path.
    pub path: Vec<u8>,
    /// The entry in the first parent.
    pub old: Option<Entry>,
    /// The entry in the commit.
    pub new: Option<Entry>,
    /// Whether another parent has the same entry as the commit, so that a merge only carried the change over.
    pub is_merged: bool,
}

/// The identity of an object's data, regardless of where it is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fingerprint {
    /// Its size in bytes.
    pub size: u64,
    /// Its checksum, in the form used by entries.
    pub checksum: String,
}

impl PathChange {
    /// Returns the change in the number of paths with this content: -1, 0 or 1.
    pub fn copies_added(&self, content: &Fingerprint) -> i64 {
        let has = |entry: &Entry| entry.size == content.size && entry.checksum == content.checksum;
        i64::from(self.new.as_ref().is_some_and(has)) - i64::from(self.old.as_ref().is_some_and(has))
    }
}

/// Returns a number that is equal for entries that a diff treats as equal.
pub fn version_of(entry: &Entry) -> i64 {
    i64::from_be_bytes(*entry.identity().first_chunk().expect("an identity has 32 bytes"))
}

/// A packed change, without its entries.
#[derive(Debug, Clone, PartialEq)]
pub struct Touch {
    path: ByteArray,
    /// The commit.
    pub position: Position,
    /// The [version](version_of) that the commit has; `None` if it deleted the path.
    pub version: Option<i64>,
    /// See [`PathChange::is_merged`].
    pub is_merged: bool,
}

impl Touch {
    pub(crate) fn new(position: Position, path: Vec<u8>, new: Option<&Entry>, is_merged: bool) -> Self {
        Self { path: path.into(), position, version: new.map(version_of), is_merged }
    }

    /// Returns the path.
    pub fn path(&self) -> &[u8] {
        self.path.data()
    }

    pub(crate) fn read(group: &mut Group) -> Result<Vec<Self>> {
        let (paths, positions) = (group.required::<ByteArrayType>()?, group.required::<Int64Type>()?);
        let (versions, merged) = (group.optional::<Int64Type>()?, group.required::<BoolType>()?);
        let touch = |(row, path): (usize, _)| Self {
            path,
            position: positions[row] as Position,
            version: versions[row],
            is_merged: merged[row],
        };
        Ok(paths.into_iter().enumerate().map(touch).collect())
    }
}

/// A packed change.
pub(crate) struct PathRow {
    pub(crate) touch: Touch,
    new: Side,
    old: Side,
}

/// An entry; all fields are absent if there is none.
#[derive(Default)]
struct Side {
    size: Option<i64>,
    checksum: Option<ByteArray>,
    address: Option<ByteArray>,
    metadata: Option<ByteArray>,
}

impl PathRow {
    pub(crate) fn new(position: Position, change: PathChange) -> Self {
        let PathChange { path, old, new, is_merged } = change;
        let touch = Touch::new(position, path, new.as_ref(), is_merged);
        Self { touch, new: new.map(Side::of).unwrap_or_default(), old: old.map(Side::of).unwrap_or_default() }
    }

    /// Drops the entry that appeared, the one that vanished, or both. The version stays.
    pub(crate) fn clear(&mut self, new: bool, old: bool) {
        for (side, is_dropped) in [(&mut self.new, new), (&mut self.old, old)] {
            if is_dropped {
                *side = Side::default();
            }
        }
    }

    /// Returns the data that appeared and the data that vanished. A version whose entry was cleared has only its path.
    pub(crate) fn data_versions(&self) -> impl Iterator<Item = DataVersion> {
        let new = self.touch.version.map(|_| &self.new);
        let old = self.old.size.map(|_| &self.old);
        new.into_iter().chain(old).map(|side| DataVersion {
            path: text(&self.touch.path),
            address: side.address.as_ref().map(text).unwrap_or_default(),
            size: side.size.unwrap_or_default().cast_unsigned(),
            checksum: side.checksum.as_ref().map(text).unwrap_or_default(),
        })
    }

    /// As [`PathChange::copies_added`].
    pub(crate) fn copies_added(&self, content: &Fingerprint) -> i64 {
        i64::from(self.new.has(content)) - i64::from(self.old.has(content))
    }
}

impl Side {
    fn of(entry: Entry) -> Self {
        let json = || serde_json::to_vec(&entry.metadata).expect("a map of strings is JSON").into();
        Self {
            metadata: (!entry.metadata.is_empty()).then(json),
            size: Some(entry.size.cast_signed()),
            checksum: Some(entry.checksum.into_bytes().into()),
            address: Some(entry.address.into_bytes().into()),
        }
    }

    fn has(&self, content: &Fingerprint) -> bool {
        self.size == Some(content.size.cast_signed())
            && self.checksum.as_ref().is_some_and(|checksum| checksum.data() == content.checksum.as_bytes())
    }

    fn weight(&self) -> usize {
        [&self.checksum, &self.address, &self.metadata].into_iter().flatten().map(ByteArray::len).sum()
    }

    fn write<'a>(
        sides: impl Iterator<Item = &'a Self> + Clone,
        group: &mut GroupWriter<'_>,
    ) -> Result<(), ParquetError> {
        group.optional::<Int64Type>(sides.clone().map(|side| side.size))?;
        group.optional::<ByteArrayType>(sides.clone().map(|side| side.checksum.clone()))?;
        group.optional::<ByteArrayType>(sides.clone().map(|side| side.address.clone()))?;
        group.optional::<ByteArrayType>(sides.map(|side| side.metadata.clone()))
    }

    fn read(group: &mut Group) -> Result<impl Iterator<Item = Self> + use<>> {
        let (sizes, checksums) = (group.optional::<Int64Type>()?, group.optional::<ByteArrayType>()?);
        let (addresses, metadata) = (group.optional::<ByteArrayType>()?, group.optional::<ByteArrayType>()?);
        let rows = sizes.into_iter().zip(checksums).zip(addresses).zip(metadata);
        Ok(rows.map(|(((size, checksum), address), metadata)| Self { size, checksum, address, metadata }))
    }
}

impl Row for PathRow {
    const FOLDER: &str = "paths";
    const SCHEMA: &str = "message change {
        required binary path (STRING);
        required int64 position;
        optional int64 version;
        required boolean merged;
        optional int64 size;
        optional binary checksum (STRING);
        optional binary address (STRING);
        optional binary metadata (STRING);
        optional int64 old_size;
        optional binary old_checksum (STRING);
        optional binary old_address (STRING);
        optional binary old_metadata (STRING);
    }";

    fn key(&self) -> (&[u8], Position) {
        (self.touch.path(), self.touch.position)
    }

    fn weight(&self) -> usize {
        size_of::<Self>() + self.touch.path.len() + self.new.weight() + self.old.weight()
    }

    fn write(rows: &[Self], group: &mut GroupWriter<'_>) -> Result<(), ParquetError> {
        group.required::<ByteArrayType>(rows.iter().map(|row| row.touch.path.clone()))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.touch.position))?;
        group.optional::<Int64Type>(rows.iter().map(|row| row.touch.version))?;
        group.required::<BoolType>(rows.iter().map(|row| row.touch.is_merged))?;
        Side::write(rows.iter().map(|row| &row.new), group)?;
        Side::write(rows.iter().map(|row| &row.old), group)
    }

    fn read(mut group: Group) -> Result<Vec<Self>> {
        let (touches, new, old) =
            (Touch::read(&mut group)?, Side::read(&mut group)?, Side::read(&mut group)?);
        Ok(touches
            .into_iter()
            .zip(new)
            .zip(old)
            .map(|((touch, new), old)| Self { touch, new, old })
            .collect())
    }
}
