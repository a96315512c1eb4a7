//! Writes the files of tests.

use std::io::Write;
use std::sync::Arc;

use flate2::write::GzEncoder;
use parquet::basic::Compression;
use parquet::column::writer::{ColumnWriter, ColumnWriterImpl};
use parquet::data_type::DataType;
use parquet::file::properties::{WriterProperties, WriterVersion};
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;

/// The values of a leaf as text, its definition levels and its repetition levels.
#[derive(Clone)]
pub(super) struct Leaf(Vec<String>, Vec<i16>, Vec<i16>);

pub(super) fn nested(values: &[impl ToString], definitions: &[i16], repetitions: &[i16]) -> Leaf {
    Leaf(values.iter().map(ToString::to_string).collect(), definitions.to_vec(), repetitions.to_vec())
}

/// Returns a column that is not nested. The text `null` is null.
pub(super) fn flat(values: impl IntoIterator<Item = impl ToString>) -> Leaf {
    let mut values: Vec<_> = values.into_iter().map(|value| value.to_string()).collect();
    let definitions = values.iter().map(|value| i16::from(value != "null")).collect();
    values.retain(|value| value != "null");
    Leaf(values, definitions, Vec::new())
}

pub(super) fn parquet(fields: &str, leaves: &[Leaf]) -> Vec<u8> {
    parquet_with(fields, [leaves.to_vec()], WriterProperties::default())
}

pub(super) fn parquet_with(
    fields: &str,
    groups: impl IntoIterator<Item = Vec<Leaf>>,
    properties: WriterProperties,
) -> Vec<u8> {
    let schema = Arc::new(parse_message_type(&format!("message m {{ {fields} }}")).unwrap());
    let mut writer = SerializedFileWriter::new(Vec::new(), schema, Arc::new(properties)).unwrap();
    for leaves in groups {
        let mut group = writer.next_row_group().unwrap();
        for leaf in leaves {
            let mut column = group.next_column().unwrap().unwrap();
            match column.untyped() {
                ColumnWriter::BoolColumnWriter(to) => leaf.write(to, |text| text == "true"),
                ColumnWriter::Int32ColumnWriter(to) => leaf.write(to, |text| text.parse().unwrap()),
                ColumnWriter::Int64ColumnWriter(to) => leaf.write(to, |text| text.parse().unwrap()),
                ColumnWriter::Int96ColumnWriter(to) => {
                    leaf.write(to, |text| {
                        text.split(' ').map(|word| word.parse().unwrap()).collect::<Vec<u32>>().into()
                    });
                }
                ColumnWriter::FloatColumnWriter(to) => leaf.write(to, |text| text.parse().unwrap()),
                ColumnWriter::DoubleColumnWriter(to) => leaf.write(to, |text| text.parse().unwrap()),
                ColumnWriter::ByteArrayColumnWriter(to) => leaf.write(to, |text| text.into()),
                ColumnWriter::FixedLenByteArrayColumnWriter(to) => {
                    leaf.write(to, |text| hex::decode(text).unwrap().into());
                }
            }
            column.close().unwrap();
        }
        group.close().unwrap();
    }
    writer.into_inner().unwrap()
}

/// Returns the ways to write a file: one for each codec, which vary in their encodings. Pages are short.
pub(super) fn in_each_codec_and_encoding() -> impl Iterator<Item = WriterProperties> {
    let codecs = ["uncompressed", "snappy", "gzip(1)", "lz4", "lz4_raw", "zstd(1)", "brotli(1)"];
    codecs.into_iter().zip(0..).map(|(codec, index)| {
        WriterProperties::builder()
            .set_compression(codec.parse::<Compression>().unwrap())
            .set_writer_version([WriterVersion::PARQUET_1_0, WriterVersion::PARQUET_2_0][index % 2])
            .set_dictionary_enabled(index < 4)
            .set_write_batch_size(150)
            .set_data_page_row_count_limit(150)
            .build()
    })
}

impl Leaf {
    fn write<T: DataType>(&self, to: &mut ColumnWriterImpl<T>, parse: fn(&str) -> T::T) {
        let values: Vec<_> = self.0.iter().map(|text| parse(text)).collect();
        to.write_batch(&values, Some(&self.1), (!self.2.is_empty()).then_some(&self.2[..])).unwrap();
    }
}

pub(super) fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}
