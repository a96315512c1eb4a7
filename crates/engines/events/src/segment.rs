//! Segments: sealed events in Parquet. The encoding is deterministic.

use braid_boxed::boxed;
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

/// The layouts of a segment, with their numbers. Readers take columns by position, and the first 16 are the same in both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum SegmentFormat {
    /// `time` is a timestamp in nanoseconds, which Spark refuses. Written only to finish a file that was begun so.
    Nanos = 1,
    /// The nanoseconds are the integer `time_nanos`, and `time` is a further column in microseconds.
    Micros = 3,
}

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
    format: SegmentFormat,
    first: Batch,
    later: impl Iterator<Item = Result<Batch>>,
) -> Result<Segment> {
    let failed = |error| Error::new(Code::Internal, name, format!("'{name}' cannot be encoded: {error}"));
    let mut file = FileWriter::new(&schema(format)).map_err(failed)?;
    let (mut groups, mut time) = (Batcher::new(GROUP_BYTES, first.first), first.time());
    for batch in std::iter::once(Ok(first)).chain(later) {
        let batch = batch?;
        assert_eq!(groups.end(), batch.first, "a feed has no gaps");
        time = time.max(batch.time());
        for full in batch.rows.into_iter().filter_map(|row| groups.push(row)) {
            add_group(&mut file, format, full).map_err(failed)?;
        }
    }
    let end = groups.end();
    if let Some(last) = groups.finish() {
        add_group(&mut file, format, last).map_err(failed)?;
    }
    let (content, footer) = file.finish(name).map_err(failed)?;
    Ok(Segment { content, footer, end, time })
}

fn schema(format: SegmentFormat) -> String {
    let texts = TEXT_COLUMNS.map(|(name, _)| format!("optional binary {name} (STRING);")).concat();
    let (nanos, micros) = match format {
        SegmentFormat::Nanos => ("time (TIMESTAMP(NANOS,true))", ""),
        SegmentFormat::Micros => ("time_nanos", "required int64 time (TIMESTAMP(MICROS,true));"),
    };
    format!(
        "message event {{ required int64 seq; required int64 {nanos}; optional int64 layer; {texts} {micros} }}"
    )
}

fn add_group(file: &mut FileWriter, format: SegmentFormat, mut batch: Batch) -> Result<(), ParquetError> {
    file.add_group(|group| {
        group.required::<Int64Type>((batch.first..batch.end()).map(u64::cast_signed))?;
        group.required::<Int64Type>(batch.rows.iter().map(|row| row.nanos))?;
        group.optional::<Int64Type>(batch.rows.iter().map(|row| row.layer.map(u64::cast_signed)))?;
        for (_, field) in TEXT_COLUMNS {
            let texts = batch.rows.iter_mut().map(|row| std::mem::take(field(row)).into_bytes());
            group.optional::<ByteArrayType>(texts.map(|text| (!text.is_empty()).then_some(text)))?;
        }
        if format == SegmentFormat::Micros {
            group.required::<Int64Type>(batch.rows.iter().map(|row| row.nanos.div_euclid(1000)))?;
        }
        Ok(())
    })
}

/// Reads the row group that holds row `index` of a segment, in two requests.
#[boxed]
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
    use parquet::file::reader::{FileReader, SerializedFileReader};
    use parquet::record::Field;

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
        encode_segment("a.parquet", SegmentFormat::Micros, batches.next().unwrap(), batches.map(Ok)).unwrap()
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

    #[test]
    fn other_readers_find_the_time_in_microseconds_and_no_timestamp_in_nanoseconds() {
        let event = Event::new(EventKind::BranchCommitted, Time { seconds: 7, nanos: 123_456_789 });
        let batch = Batch { first: 0, rows: vec![event.into()] };
        let segment = encode_segment("a.parquet", SegmentFormat::Micros, batch, std::iter::empty()).unwrap();
        let file = SerializedFileReader::new(segment.content).unwrap();
        assert!(!format!("{:?}", file.metadata().file_metadata().schema()).contains("NANOS"));
        let row = file.get_row_iter(None).unwrap().next().unwrap().unwrap().into_columns();
        assert_eq!(row[1], ("time_nanos".to_owned(), Field::Long(7_123_456_789)));
        assert_eq!(row[16], ("time".to_owned(), Field::TimestampMicros(7_123_456)));
    }

    /// The file is from a server of the last version that wrote this format.
    #[tokio::test]
    async fn a_segment_of_format_1_is_read_whole_and_written_again_with_the_same_bytes() {
        let (store, content) =
            (MemoryFiles::default(), Bytes::from_static(include_bytes!("format_1.parquet")));
        let footer = Part {
            name: "a.parquet".to_owned(),
            start: 2540,
            end: content.len() as u64,
            checksum: 0x8081_cee5_b986_cdbc,
        };
        store.write(&footer.name, content.clone()).await.unwrap();
        let batch = read_segment(&store, &footer, 0).await.unwrap();
        let events = batch.clone().events_from(0).unwrap();
        let kinds: Vec<_> = events.iter().map(|event| event.kind.name()).collect();
        assert_eq!(kinds, ["repository.created", "object.created", "branch.committed", "object.deleted"]);
        assert_eq!(events[1].time.to_string(), "2026-12-27T12:42:12.447573998Z");
        assert_eq!((&*events[1].path, events[1].new.as_ref().unwrap().size), ("a.txt", 6));
        let again = encode_segment(&footer.name, SegmentFormat::Nanos, batch, std::iter::empty()).unwrap();
        assert!(again.content == content && again.footer == footer);
    }
}
