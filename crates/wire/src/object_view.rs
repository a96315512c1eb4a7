//! The message `Object`, read and written in place. Listings have so many that copying their strings takes longer than
//! all the rest.

use std::collections::BTreeMap;

use braid_types::{AddressType, Code, Entry, Error, ObjectPath, Time};
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use prost_types::Timestamp;

use crate::Object;
use crate::field::{in_field, required};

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
            put_message(out, METADATA, |out| {
                put_text(out, 1, key);
                put_text(out, 2, value);
            });
        }
        put_message(out, MTIME, |out| {
            put_number(out, 1, self.mtime.seconds.cast_unsigned());
            put_number(out, 2, self.mtime.nanos.into());
        });
        put_number(out, GENERATION, self.generation);
    }
}

/// The value of a field.
#[derive(Clone, Copy)]
enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
    Other,
}

impl<'a> Value<'a> {
    fn number(self) -> Option<u64> {
        if let Self::Number(number) = self { Some(number) } else { None }
    }

    fn bytes(self) -> Option<&'a [u8]> {
        if let Self::Bytes(bytes) = self { Some(bytes) } else { None }
    }

    fn text(self) -> Option<&'a str> {
        str::from_utf8(self.bytes()?).ok()
    }
}

fn read_fields<'a>(mut message: &'a [u8], mut take: impl FnMut(u32, Value<'a>) -> Option<()>) -> Option<()> {
    while !message.is_empty() {
        let (number, wire_type) = decode_key(&mut message).ok()?;
        let value = match wire_type {
            WireType::Varint => Value::Number(decode_varint(&mut message).ok()?),
            WireType::LengthDelimited => {
                let length = usize::try_from(decode_varint(&mut message).ok()?).ok()?;
                Value::Bytes(message.split_off(..length)?)
            }
            _ => skip_field(wire_type, number, &mut message, DecodeContext::default())
                .ok()
                .map(|()| Value::Other)?,
        };
        take(number, value)?;
    }
    Some(())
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

fn put_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn put_key(out: &mut Vec<u8>, field: u32, wire_type: WireType) {
    put_varint(out, u64::from(field) << 3 | wire_type as u64);
}

fn put_number(out: &mut Vec<u8>, field: u32, number: u64) {
    if number != 0 {
        put_key(out, field, WireType::Varint);
        put_varint(out, number);
    }
}

fn put_text(out: &mut Vec<u8>, field: u32, text: &str) {
    if !text.is_empty() {
        put_key(out, field, WireType::LengthDelimited);
        put_varint(out, text.len() as u64);
        out.extend_from_slice(text.as_bytes());
    }
}

fn put_message(out: &mut Vec<u8>, field: u32, write: impl FnOnce(&mut Vec<u8>)) {
    put_key(out, field, WireType::LengthDelimited);
    let start = out.len();
    write(out);
    // The length is known only now, and belongs in front.
    let end = out.len();
    put_varint(out, (end - start) as u64);
    let length_bytes = out.len() - end;
    out[start..].rotate_right(length_bytes);
}
