//! Durations and time zones, which Parquet's types lack. Arrow's writers keep them in a schema of their own, as a flatbuffer.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use parquet::file::metadata::FileMetaData;

use super::shape::MAX_DEPTH;
use super::values::{MICROS, MILLIS, NANOS, SECONDS, Unit};

/// Slots in Arrow's tables.
const MESSAGE_HEADER: usize = 2;
const SCHEMA_FIELDS: usize = 1;
const FIELD_TYPE_TAG: usize = 2;
const FIELD_TYPE: usize = 3;
const FIELD_CHILDREN: usize = 5;
const DURATION_UNIT: usize = 0;
const TIMESTAMP_ZONE: usize = 1;
/// Tags of Arrow's types.
const TIMESTAMP: u8 = 10;
const DURATION: u8 = 18;
const MAX_ZONE_BYTES: usize = 128;

#[derive(Clone)]
pub(super) enum Hint {
    None,
    Duration(Unit),
    Zone(String),
}

/// Returns a hint for each leaf. A schema that is damaged or does not fit the file gives none.
pub(super) fn hints(file: &FileMetaData) -> Vec<Hint> {
    let leaves = file.schema_descr().num_columns();
    read(file, leaves).filter(|hints| hints.len() == leaves).unwrap_or_else(|| vec![Hint::None; leaves])
}

fn read(file: &FileMetaData, leaves: usize) -> Option<Vec<Hint>> {
    let pair = file.key_value_metadata()?.iter().find(|pair| pair.key == "ARROW:schema")?;
    let framed = STANDARD.decode(pair.value.as_ref()?).ok()?;
    let buffer = Flatbuffer(framed.strip_prefix(&[0xff; 4]).unwrap_or(&framed).get(4..)?);
    let schema = buffer.child(buffer.follow(0)?, MESSAGE_HEADER)?;
    let mut hints = Vec::new();
    collect(&buffer, buffer.child(schema, SCHEMA_FIELDS)?, 0, leaves, &mut hints)?;
    Some(hints)
}

fn collect(
    buffer: &Flatbuffer,
    fields: usize,
    depth: usize,
    leaves: usize,
    hints: &mut Vec<Hint>,
) -> Option<()> {
    for index in 1..=buffer.number(fields)? {
        if depth > MAX_DEPTH || hints.len() == leaves {
            return None;
        }
        let field = buffer.follow(fields + 4 * index)?;
        match buffer.child(field, FIELD_CHILDREN).filter(|children| buffer.number(*children) != Some(0)) {
            Some(children) => collect(buffer, children, depth + 1, leaves, hints)?,
            None => hints.push(hint(buffer, field).unwrap_or(Hint::None)),
        }
    }
    Some(())
}

fn hint(buffer: &Flatbuffer, field: usize) -> Option<Hint> {
    let kind = buffer.child(field, FIELD_TYPE)?;
    match buffer.bytes(buffer.slot(field, FIELD_TYPE_TAG)?)? {
        [DURATION] => {
            let unit = buffer.slot(kind, DURATION_UNIT).map_or(Some(1), |at| buffer.short(at))?;
            [SECONDS, MILLIS, MICROS, NANOS].get(unit).copied().map(Hint::Duration)
        }
        [TIMESTAMP] => {
            let zone = buffer.child(kind, TIMESTAMP_ZONE)?;
            let name = buffer.0.get(zone + 4..)?.get(..buffer.number(zone)?.min(MAX_ZONE_BYTES))?;
            Some(Hint::Zone(String::from_utf8_lossy(name).into_owned()))
        }
        _ => None,
    }
}

struct Flatbuffer<'a>(&'a [u8]);

impl Flatbuffer<'_> {
    fn bytes<const N: usize>(&self, at: usize) -> Option<[u8; N]> {
        self.0.get(at..)?.first_chunk().copied()
    }

    fn short(&self, at: usize) -> Option<usize> {
        Some(u16::from_le_bytes(self.bytes(at)?).into())
    }

    fn number(&self, at: usize) -> Option<usize> {
        Some(u32::from_le_bytes(self.bytes(at)?) as usize)
    }

    fn follow(&self, at: usize) -> Option<usize> {
        at.checked_add(self.number(at)?)
    }

    /// Returns where the value of a table's slot is; `None` if it has its default.
    fn slot(&self, table: usize, slot: usize) -> Option<usize> {
        let vtable = table.checked_add_signed(-(i32::from_le_bytes(self.bytes(table)?) as isize))?;
        let entry = 4 + 2 * slot;
        let offset = if entry < self.short(vtable)? { self.short(vtable + entry)? } else { 0 };
        (offset > 0).then_some(table + offset)
    }

    fn child(&self, table: usize, slot: usize) -> Option<usize> {
        self.follow(self.slot(table, slot)?)
    }
}
