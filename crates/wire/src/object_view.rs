//! The message `Object`, read and written in place. Listings have so many that copying their strings takes longer than
//! all the rest.

use std::collections::BTreeMap;

use braid_types::{AddressType, ChecksumSource, Code, Entry, Error, ObjectPath, Time};
use prost_types::Timestamp;

use crate::Object;
use crate::field::{in_field, required};
use crate::protobuf::{field_len, number_len, put_header, put_number, put_text, read_fields, text_len};

const PATH: u32 = 1;
const PHYSICAL_ADDRESS: u32 = 2;
const SIZE: u32 = 3;
const CHECKSUM: u32 = 4;
const CONTENT_TYPE: u32 = 5;
const METADATA: u32 = 6;
const MTIME: u32 = 7;
const GENERATION: u32 = 8;

/// An [`Object`] that borrows its strings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ObjectView<'a> {
    /// The path in the repository.
    pub path: &'a str,
    /// The full URI of the data.
    pub physical_address: &'a str,
    /// Size of the data in bytes.
    pub size: u64,
    /// As [`Entry::checksum`].
    pub checksum: &'a str,
    /// MIME type; may be empty.
    pub content_type: &'a str,
    /// User metadata.
    pub metadata: BTreeMap<&'a str, &'a str>,
    /// Time at which the data was written.
    pub mtime: Time,
    /// As [`Object::generation`].
    pub generation: u64,
}

impl<'a> ObjectView<'a> {
    /// Borrows an object.
    pub fn of(object: &'a Object) -> Self {
        let entry = &object.entry;
        Self {
            path: object.path.as_str(),
            physical_address: &entry.address,
            size: entry.size,
            checksum: &entry.checksum,
            content_type: &entry.content_type,
            metadata: entry.metadata.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect(),
            mtime: entry.mtime,
            generation: object.generation,
        }
    }

    /// Copies the object.
    ///
    /// # Errors
    /// `invalid_path`.
    pub fn to_object(&self) -> Result<Object, Error> {
        let mut metadata = BTreeMap::new();
        for (key, value) in &self.metadata {
            metadata.insert((*key).to_owned(), (*value).to_owned());
        }
        let entry = Entry {
            address: self.physical_address.to_owned(),
            address_type: AddressType::Full,
            size: self.size,
            checksum: self.checksum.to_owned(),
            checksum_source: ChecksumSource::Unknown,
            content_type: self.content_type.to_owned(),
            metadata,
            mtime: self.mtime,
        };
        Ok(Object {
            path: in_field("path", ObjectPath::existing(self.path))?,
            entry,
            generation: self.generation,
        })
    }

    /// Reads a message. Unknown fields are skipped.
    #[inline]
    pub(crate) fn decode(message: &'a [u8]) -> Result<Self, Error> {
        let (mut object, mut mtime) = (Self::default(), None);
        let malformed = || Error::new(Code::InvalidArgument, "", "it is not a well-formed message");
        object.read(message, &mut mtime).ok_or_else(malformed)?;
        object.mtime = in_field("mtime", required(mtime))?;
        Ok(object)
    }

    fn read(&mut self, message: &'a [u8], mtime: &mut Option<Timestamp>) -> Option<()> {
        read_fields(message, |number, value| {
            match number {
                PATH => self.path = value.text()?,
                PHYSICAL_ADDRESS => self.physical_address = value.text()?,
                SIZE => self.size = value.number()?,
                CHECKSUM => self.checksum = value.text()?,
                CONTENT_TYPE => self.content_type = value.text()?,
                METADATA => self.metadata.extend([read_pair(value.bytes()?)?]),
                MTIME => read_time(value.bytes()?, mtime.get_or_insert_default())?,
                GENERATION => self.generation = value.number()?,
                _ => {}
            }
            Some(())
        })
    }

    /// Appends the message, byte for byte as the generated code writes it.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        put_text(out, PATH, self.path);
        put_text(out, PHYSICAL_ADDRESS, self.physical_address);
        put_number(out, SIZE, self.size);
        put_text(out, CHECKSUM, self.checksum);
        put_text(out, CONTENT_TYPE, self.content_type);
        for (key, value) in &self.metadata {
            put_header(out, METADATA, pair_len(key, value));
            put_text(out, 1, key);
            put_text(out, 2, value);
        }
        put_header(out, MTIME, time_len(self.mtime));
        put_number(out, 1, self.mtime.seconds.cast_unsigned());
        put_number(out, 2, self.mtime.nanos.into());
        put_number(out, GENERATION, self.generation);
    }

    /// Returns the number of bytes that [`encode`](Self::encode) appends.
    pub(crate) fn encoded_len(&self) -> usize {
        let texts = [self.path, self.physical_address, self.checksum, self.content_type].map(text_len);
        let pairs = self.metadata.iter().map(|(key, value)| field_len(pair_len(key, value)));
        let numbers = number_len(self.size) + number_len(self.generation);
        texts.iter().sum::<usize>() + pairs.sum::<usize>() + numbers + field_len(time_len(self.mtime))
    }
}

fn read_pair(message: &[u8]) -> Option<(&str, &str)> {
    let mut pair = ("", "");
    read_fields(message, |number, value| {
        match number {
            1 => pair.0 = value.text()?,
            2 => pair.1 = value.text()?,
            _ => {}
        }
        Some(())
    })?;
    Some(pair)
}

fn read_time(message: &[u8], time: &mut Timestamp) -> Option<()> {
    read_fields(message, |number, value| {
        match number {
            1 => time.seconds = value.number()?.cast_signed(),
            2 => time.nanos = value.number()? as i32,
            _ => {}
        }
        Some(())
    })
}

fn pair_len(key: &str, value: &str) -> usize {
    text_len(key) + text_len(value)
}

fn time_len(time: Time) -> usize {
    number_len(time.seconds.cast_unsigned()) + number_len(time.nanos.into())
}
