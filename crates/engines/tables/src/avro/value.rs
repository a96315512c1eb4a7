//! Values and their binary encoding.

use braid_types::Result;
use braid_types::encoding::varint;

use super::{Schema, malformed};

/// Maximum number of values in one record, which bounds its memory.
const RECORD_VALUES: usize = 1 << 20;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Value<'a> {
    Null,
    Long(i64),
    /// Of a string, or of any type with a fixed size.
    Bytes(&'a [u8]),
    List(Vec<Value<'a>>),
    Record(Vec<Value<'a>>),
}

impl<'a> Value<'a> {
    pub(crate) fn long(&self) -> Option<i64> {
        if let Self::Long(number) = self { Some(*number) } else { None }
    }

    pub(crate) fn bytes(&self) -> Option<&'a [u8]> {
        if let Self::Bytes(bytes) = self { Some(bytes) } else { None }
    }

    pub(crate) fn text(&self) -> Option<&'a str> {
        str::from_utf8(self.bytes()?).ok()
    }

    pub(super) fn write(&self, schema: &Schema, out: &mut Vec<u8>) -> Result<()> {
        match (schema, self) {
            (Schema::Optional(null, _), Self::Null) => write_long(*null, out),
            (Schema::Optional(null, inner), _) => {
                write_long(1 - null, out);
                self.write(inner, out)?;
            }
            (Schema::Long, Self::Long(number)) => write_long(*number, out),
            (Schema::Fixed(size), Self::Bytes(bytes)) if bytes.len() == *size => out.extend(*bytes),
            (Schema::Bytes, Self::Bytes(bytes)) => write_bytes(bytes, out),
            (Schema::List(inner), Self::List(items)) => {
                if !items.is_empty() {
                    write_long(items.len() as i64, out);
                }
                items.iter().try_for_each(|item| item.write(inner, out))?;
                out.push(0);
            }
            (Schema::Record(schemas), Self::Record(fields)) if schemas.len() == fields.len() => {
                fields.iter().zip(schemas).try_for_each(|(field, (_, schema))| field.write(schema, out))?;
            }
            _ => return Err(malformed("has a field of another type than Iceberg gives it")),
        }
        Ok(())
    }
}

pub(super) fn write_long(number: i64, out: &mut Vec<u8>) {
    let mut rest = ((number << 1) ^ (number >> 63)).cast_unsigned();
    while rest >= 0x80 {
        out.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    out.push(rest as u8);
}

pub(super) fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    write_long(bytes.len() as i64, out);
    out.extend(bytes);
}

/// Reads values from bytes.
pub(super) struct Reader<'a> {
    pub(super) rest: &'a [u8],
    /// The values that may still be read, in all and in this record. Some take no bytes, so the input alone is no bound.
    budget: usize,
    in_record: usize,
}

impl<'a> Reader<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes, budget: 4 * bytes.len() + 1024, in_record: 0 }
    }

    pub(super) fn take(&mut self, count: usize) -> Result<&'a [u8]> {
        self.rest.split_off(..count).ok_or_else(|| malformed("ends too early"))
    }

    pub(super) fn long(&mut self) -> Result<i64> {
        varint::take_signed(&mut self.rest).map_err(|error| malformed(error.clause()))
    }

    pub(super) fn bytes(&mut self) -> Result<&'a [u8]> {
        let length = self.long()?;
        self.take(length.try_into().unwrap_or(usize::MAX))
    }

    pub(super) fn record(&mut self, schema: &Schema) -> Result<Value<'a>> {
        self.in_record = RECORD_VALUES;
        self.value(schema)
    }

    fn value(&mut self, schema: &Schema) -> Result<Value<'a>> {
        let left = self.budget.checked_sub(1).zip(self.in_record.checked_sub(1));
        (self.budget, self.in_record) = left.ok_or_else(|| malformed("has too many values"))?;
        Ok(match schema {
            Schema::Long => Value::Long(self.long()?),
            Schema::Fixed(size) => Value::Bytes(self.take(*size)?),
            Schema::Bytes => Value::Bytes(self.bytes()?),
            Schema::List(inner) => Value::List(self.items(inner)?),
            Schema::Optional(null, inner) => match self.long()? {
                index if index == *null => Value::Null,
                0 | 1 => self.value(inner)?,
                _ => return Err(malformed("names a type that its union lacks")),
            },
            Schema::Record(fields) => {
                Value::Record(fields.iter().map(|(_, field)| self.value(field)).collect::<Result<_>>()?)
            }
        })
    }

    fn items(&mut self, schema: &Schema) -> Result<Vec<Value<'a>>> {
        let mut items = Vec::new();
        loop {
            let count = self.long()?;
            match count {
                0 => return Ok(items),
                // The size of the block follows.
                ..0 => drop(self.long()?),
                _ => {}
            }
            for _ in 0..count.unsigned_abs() {
                items.push(self.value(schema)?);
            }
        }
    }
}
