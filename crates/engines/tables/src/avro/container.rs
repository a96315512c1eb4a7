//! Container files: a header, and compressed blocks of records.

use std::collections::BTreeMap;
use std::io::{Read, Write};

use braid_types::Result;
use flate2::Compression;
use flate2::bufread::DeflateDecoder;
use flate2::write::DeflateEncoder;

use super::value::{Reader, write_bytes, write_long};
use super::{Schema, Value, malformed};

const MAGIC: &[u8] = b"Obj\x01";
const SCHEMA: &str = "avro.schema";
const CODEC: &str = "avro.codec";

/// Maximum size of the records of a file after decompression.
pub(super) const CONTENT_BYTES: usize = 128 << 20;

/// The schema and the other metadata of a file.
#[derive(Debug, Clone)]
pub(crate) struct Header {
    pub(crate) schema: Schema,
    metadata: BTreeMap<String, Vec<u8>>,
}

/// A file that was decompressed.
#[derive(Debug)]
pub(crate) struct Container {
    pub(crate) header: Header,
    count: u64,
    content: Vec<u8>,
}

impl Header {
    pub(crate) fn new(schema: &serde_json::Value, metadata: &[(&str, String)]) -> Result<Self> {
        let schema = (SCHEMA, schema.to_string());
        Self::of(
            metadata
                .iter()
                .chain([&schema])
                .map(|(key, value)| ((*key).to_owned(), value.clone().into()))
                .collect(),
        )
    }

    fn of(metadata: BTreeMap<String, Vec<u8>>) -> Result<Self> {
        Ok(Self { schema: Schema::parse(metadata.get(SCHEMA).map_or(&[], Vec::as_slice))?, metadata })
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self> {
        if reader.take(MAGIC.len()).ok() != Some(MAGIC) {
            return Err(malformed("does not begin as one"));
        }
        let pair = Schema::Record(vec![(Some(0), Schema::Bytes), (Some(1), Schema::Bytes)]);
        let Value::List(pairs) = reader.record(&Schema::List(Box::new(pair.clone())))? else {
            return Err(malformed("has no header"));
        };
        let read =
            |item| Some((pair.get(item, &[0]).text()?.to_owned(), pair.get(item, &[1]).bytes()?.to_vec()));
        Self::of(pairs.iter().filter_map(read).collect())
    }

    /// Returns a file with these records. `marker` is any random bytes.
    pub(crate) fn write<'a>(
        &self,
        records: impl Iterator<Item = Result<Value<'a>>>,
        marker: [u8; 16],
    ) -> Result<Vec<u8>> {
        let (mut content, mut count) = (Vec::new(), 0);
        for record in records {
            record?.write(&self.schema, &mut content)?;
            count += 1;
        }
        let mut metadata = self.metadata.clone();
        metadata.insert(CODEC.to_owned(), b"deflate".to_vec());
        let mut file = MAGIC.to_vec();
        write_long(metadata.len() as i64, &mut file);
        for (key, value) in &metadata {
            write_bytes(key.as_bytes(), &mut file);
            write_bytes(value, &mut file);
        }
        file.push(0);
        file.extend(marker);
        if count > 0 {
            let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
            let block = encoder
                .write_all(&content)
                .and_then(|()| encoder.finish())
                .expect("memory takes every write");
            write_long(count, &mut file);
            write_bytes(&block, &mut file);
            file.extend(marker);
        }
        Ok(file)
    }
}

impl Container {
    pub(crate) fn read(file: &[u8]) -> Result<Self> {
        let mut reader = Reader::new(file);
        let header = Header::read(&mut reader)?;
        let codec = header.metadata.get(CODEC).map_or(&b"null"[..], Vec::as_slice);
        let (marker, mut count, mut content) = (reader.take(16)?, 0_u64, Vec::new());
        while !reader.rest.is_empty() {
            count = count.saturating_add(reader.long()?.cast_unsigned());
            decompress(codec, reader.bytes()?, &mut content)?;
            if reader.take(16)? != marker {
                return Err(malformed("has a damaged block"));
            }
        }
        Ok(Self { header, count, content })
    }

    /// Returns the size of its records in bytes.
    pub(crate) fn size(&self) -> usize {
        self.content.len()
    }

    /// Decodes the records one by one. The caller stops at the first error.
    pub(crate) fn records(&self) -> impl Iterator<Item = Result<Value<'_>>> {
        let (mut reader, mut left) = (Reader::new(&self.content), self.count);
        std::iter::from_fn(move || {
            if left == 0 {
                return (!reader.rest.is_empty()).then(|| Err(malformed("has more records than it says")));
            }
            left -= 1;
            Some(reader.record(&self.header.schema))
        })
    }
}

fn decompress(codec: &[u8], block: &[u8], content: &mut Vec<u8>) -> Result<()> {
    let room = CONTENT_BYTES - content.len();
    let too_large = || malformed(&format!("has more than {CONTENT_BYTES} bytes of records"));
    let mut append = |reader: &mut dyn Read| reader.take(room as u64 + 1).read_to_end(content).ok();
    let appended = match codec {
        b"null" => append(&mut &*block),
        b"deflate" => append(&mut DeflateDecoder::new(block)),
        b"zstandard" => zstd::Decoder::with_buffer(block).ok().and_then(|mut decoder| append(&mut decoder)),
        b"snappy" => {
            let (block, checksum) = block.split_last_chunk().ok_or_else(|| malformed("ends too early"))?;
            if snap::raw::decompress_len(block).is_ok_and(|length| length > room) {
                return Err(too_large());
            }
            let data = snap::raw::Decoder::new().decompress_vec(block).ok();
            data.filter(|data| crc32(data) == u32::from_be_bytes(*checksum))
                .and_then(|data| append(&mut &*data))
        }
        other => {
            return Err(malformed(&format!(
                "has the unknown codec '{:.32}'",
                String::from_utf8_lossy(other)
            )));
        }
    };
    match appended {
        None => Err(malformed("has a damaged block")),
        Some(length) if length > room => Err(too_large()),
        Some(_) => Ok(()),
    }
}

pub(super) fn crc32(data: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(data);
    crc.sum()
}
