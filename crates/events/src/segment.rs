//! Segments: sealed events in Parquet. The encoding is deterministic.

use braid_files::{FileStore, FileWriter, Footer, Group, Part, damaged};
use braid_types::{Code, Error, Result, Time};
use bytes::Bytes;
use parquet::data_type::{ByteArrayType, Int64Type};
use parquet::errors::ParquetError;

use crate::batch::{Batch, Batcher};
use crate::stored_event::StoredEvent;

/// Uncompressed size of a row group. Each row group is read in one request.
const GROUP_BYTES: usize = 2 << 20;

type TextColumn = (&'static str, fn(&mut StoredEvent) -> &mut String);

const TEXT_COLUMNS: [TextColumn; 13] = [
    ("kind", |row| &mut row.kind),
    ("user", |row| &mut row.user),
    ("request_id", |row| &mut row.request_id),
    ("ref", |row| &mut row.reference),
    ("path", |row| &mut row.path),
    ("source", |row| &mut row.source),
    ("old", |row| &mut row.old),
    ("new", |row| &mut row.new),
    ("old_commit", |row| &mut row.old_commit),
    ("commit", |row| &mut row.commit),
    ("message", |row| &mut row.message),
    ("tree", |row| &mut row.tree),
    ("attributes", |row| &mut row.attributes),
];

/// An encoded segment.
#[derive(Debug, PartialEq)]
pub struct Segment {
    /// The content of its file.
    pub content: Bytes,
    /// The location of the file's footer.
    pub footer: Part,
    /// The offset after its last event.
    pub end: u64,
    /// The time of its newest event.
    pub time: Time,
}

/// Encodes consecutive batches as the file `name`. Only one batch and one row group are in memory at a time. The content does not
/// depend on how the events are split into batches.
pub fn encode_segment(
    name: &str,
    first: Batch,
    later: impl Iterator<Item = Result<Batch>>,
) -> Result<Segment> {
    let failed = |error| Error::new(Code::Internal, name, format!("'{name}' cannot be encoded: {error}"));
    let mut file = FileWriter::new(&schema()).map_err(failed)?;
    let (mut groups, mut time) = (Batcher::new(GROUP_BYTES, first.first), first.time());
    for batch in std::iter::once(Ok(first)).chain(later) {
        let batch = batch?;
        assert_eq!(groups.end(), batch.first, "a feed has no gaps");
        time = time.max(batch.time());
        for full in batch.rows.into_iter().filter_map(|row| groups.push(row)) {
            add_group(&mut file, full).map_err(failed)?;
        }
    }
    let end = groups.end();
    if let Some(last) = groups.finish() {
        add_group(&mut file, last).map_err(failed)?;
    }
    let (content, footer) = file.finish(name).map_err(failed)?;
    Ok(Segment { content, footer, end, time })
}

fn schema() -> String {
    let texts = TEXT_COLUMNS.map(|(name, _)| format!("optional binary {name} (STRING);")).concat();
    let numbers = "required int64 seq; required int64 time (TIMESTAMP(NANOS,true)); optional int64 layer;";
    format!("message event {{ {numbers} {texts} }}")
}

fn add_group(file: &mut FileWriter, mut batch: Batch) -> Result<(), ParquetError> {
    file.add_group(|group| {
        group.required::<Int64Type>((batch.first..batch.end()).map(u64::cast_signed))?;
        group.required::<Int64Type>(batch.rows.iter().map(|row| row.nanos))?;
        group.optional::<Int64Type>(batch.rows.iter().map(|row| row.layer.map(u64::cast_signed)))?;
        for (_, field) in TEXT_COLUMNS {
            let texts = batch.rows.iter_mut().map(|row| std::mem::take(field(row)).into_bytes());
            group.optional::<ByteArrayType>(texts.map(|text| (!text.is_empty()).then_some(text)))?;
        }
        Ok(())
    })
}

/// Reads the row group that holds row `index` of a segment, in two requests.
pub async fn read_segment(store: &dyn FileStore, footer: &Part, index: u64) -> Result<Batch> {
    let (footer, mut end) = (Footer::read(store, footer).await?, 0);
    for number in footer.groups() {
        end += footer.metadata.row_group(number).num_rows().cast_unsigned();
        if index < end {
            return decode(footer.group(store, number, usize::MAX).await?);
        }
    }
    Err(damaged(&footer.name, format!("it has no row {index}")))
}

fn decode(mut group: Group) -> Result<Batch> {
    let first = group.required::<Int64Type>()?[0].cast_unsigned();
    let numbers = group.required::<Int64Type>()?.into_iter().zip(group.optional::<Int64Type>()?);
    let mut rows: Vec<_> = numbers
        .map(|(nanos, layer)| StoredEvent {
            nanos,
            layer: layer.map(i64::cast_unsigned),
            ..StoredEvent::default()
        })
        .collect();
    for (_, field) in TEXT_COLUMNS {
        for (row, text) in rows.iter_mut().zip(group.optional::<ByteArrayType>()?) {
            if let Some(text) = text {
                field(row).push_str(text.as_utf8().map_err(|error| group.damaged(error))?);
            }
        }
    }
    Ok(Batch { first, rows })
}

#[cfg(test)]
mod tests {
    use braid_files::testing::MemoryFiles;
    use braid_types::{Event, EventKind};

    use super::*;

    /// Returns an event that fills half of a row group.
    fn event(number: u32) -> Event {
        Event {
            message: number.to_string().repeat(GROUP_BYTES / 2),
            ..Event::new(EventKind::BranchCommitted, Time { seconds: 7, nanos: number % 4 })
        }
    }

    /// Encodes five events from offset 100 on, in batches of this length.
    fn segment(length: usize) -> Segment {
        let rows: Vec<StoredEvent> = (0..5).map(|number| event(number).into()).collect();
        let batches = (100..).step_by(length).zip(rows.chunks(length));
        let mut batches = batches.map(|(first, rows)| Batch { first, rows: rows.to_vec() });
        encode_segment("a.parquet", batches.next().unwrap(), batches.map(Ok)).unwrap()
    }

    #[test]
    fn a_segment_does_not_depend_on_its_batches() {
        let whole = segment(5);
        assert_eq!((whole.end, whole.time), (105, Time { seconds: 7, nanos: 3 }));
        assert!((1..5).all(|length| segment(length) == whole));
    }

    #[tokio::test]
    async fn each_event_is_found_in_its_row_group_and_damage_is_told() {
        let (store, Segment { content, footer, .. }) = (MemoryFiles::default(), segment(5));
        store.write("a.parquet", content).await.unwrap();
        for (index, left) in (0..).zip([2, 1, 2, 1, 1]) {
            let found = read_segment(&store, &footer, index).await.unwrap().events_from(100 + index).unwrap();
            assert!(found[0] == event(index as u32));
            assert_eq!((found.len(), store.take_reads()), (left, 2));
        }
        store.files.lock().clear();
        assert_eq!(read_segment(&store, &footer, 0).await.unwrap_err().code(), Code::Corrupt);
    }
}
