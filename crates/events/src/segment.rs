//! Segments: sealed events in Parquet. The encoding is deterministic.

use braid_files::{FileStore, FileWriter, Footer, Group, Part, damaged};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use parquet::data_type::{ByteArrayType, Int64Type};
use parquet::errors::ParquetError;

use crate::batch::Batch;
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

/// Returns the content of the segment file `name`, and its footer.
pub fn encode_segment(name: &str, events: Batch) -> Result<(Bytes, Part)> {
    encode(events)
        .and_then(|file| file.finish(name))
        .map_err(|error| Error::new(Code::Internal, name, format!("'{name}' cannot be encoded: {error}")))
}

fn encode(events: Batch) -> Result<FileWriter, ParquetError> {
    let texts = TEXT_COLUMNS.map(|(name, _)| format!("optional binary {name} (STRING);")).concat();
    let numbers = "required int64 seq; required int64 time (TIMESTAMP(NANOS,true)); optional int64 layer;";
    let mut file = FileWriter::new(&format!("message event {{ {numbers} {texts} }}"))?;
    for mut batch in Batch::of_size(GROUP_BYTES, events.first, events.rows.into_iter()) {
        file.add_group(|group| {
            group.required::<Int64Type>((batch.first..batch.end()).map(u64::cast_signed))?;
            group.required::<Int64Type>(batch.rows.iter().map(|row| row.nanos))?;
            group.optional::<Int64Type>(batch.rows.iter().map(|row| row.layer.map(u64::cast_signed)))?;
            for (_, field) in TEXT_COLUMNS {
                let texts = batch.rows.iter_mut().map(|row| std::mem::take(field(row)).into_bytes());
                group.optional::<ByteArrayType>(texts.map(|text| (!text.is_empty()).then_some(text)))?;
            }
            Ok(())
        })?;
    }
    Ok(file)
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
    use braid_types::{Event, EventKind, Time};

    use super::*;

    #[tokio::test]
    async fn each_event_is_found_in_its_row_group_and_damage_is_told() {
        let event = |number: u32| Event {
            message: number.to_string().repeat(GROUP_BYTES / 2),
            ..Event::new(EventKind::BranchCommitted, Time { seconds: 7, nanos: number })
        };
        let (store, rows) = (MemoryFiles::default(), (0..5).map(|number| event(number).into()).collect());
        let (content, footer) = encode_segment("a.parquet", Batch { first: 100, rows }).unwrap();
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
