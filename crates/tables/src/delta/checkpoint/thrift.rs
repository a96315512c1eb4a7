//! Thrift's compact protocol, which encodes the footer and the page headers. Fields are decoded on demand, and nothing is allocated.

use braid_types::Result;
use bytes::Bytes;

use super::input::{Input, count};
use super::malformed;

const TRUE: u8 = 1;
const FALSE: u8 = 2;
const BYTE: u8 = 3;
const I16: u8 = 4;
const I32: u8 = 5;
const I64: u8 = 6;
const DOUBLE: u8 = 7;
const BINARY: u8 = 8;
const LIST: u8 = 9;
const STRUCT: u8 = 12;

/// Maximum nesting of structs and lists.
const DEPTH: usize = 16;

/// The fields that a reader needs have ids below this.
const FIELDS: usize = 12;

/// The type and the start of each field, by id.
#[derive(Default)]
pub(super) struct Struct([Option<(u8, Input)>; FIELDS]);

impl Struct {
    pub(super) fn read(input: &mut Input) -> Result<Self> {
        let (mut parsed, mut id) = (Self::default(), 0);
        while let Some(kind) = field_header(input, &mut id)? {
            if let Some(field) = parsed.0.get_mut(id) {
                *field = Some((kind, input.clone()));
            }
            skip(input, kind, 0)?;
        }
        Ok(parsed)
    }

    pub(super) fn has(&self, id: usize) -> bool {
        self.0[id].is_some()
    }

    pub(super) fn is_false(&self, id: usize) -> bool {
        matches!(self.0[id], Some((FALSE, _)))
    }

    fn field(&self, id: usize, kinds: &[u8]) -> Result<Input> {
        match &self.0[id] {
            Some((kind, input)) if kinds.contains(kind) => Ok(input.clone()),
            _ => Err(malformed("lacks a field of Parquet's metadata")),
        }
    }

    pub(super) fn number(&self, id: usize) -> Result<usize> {
        count(self.field(id, &[I32, I64])?.zigzag()?)
    }

    pub(super) fn optional_number(&self, id: usize) -> Result<Option<usize>> {
        self.has(id).then(|| self.number(id)).transpose()
    }

    pub(super) fn binary(&self, id: usize) -> Result<Bytes> {
        binary(&mut self.field(id, &[BINARY])?)
    }

    pub(super) fn child(&self, id: usize) -> Result<Self> {
        Self::read(&mut self.field(id, &[STRUCT])?)
    }

    /// Returns a list of structs. The caller stops at the first error.
    pub(super) fn children(&self, id: usize) -> Result<impl ExactSizeIterator<Item = Result<Self>> + use<>> {
        let mut input = self.field(id, &[LIST])?;
        let (_, length) = list_header(&mut input)?;
        Ok((0..length).map(move |_| Self::read(&mut input)))
    }
}

/// Moves `id` to the next field and returns its type, unless the struct ends.
fn field_header(input: &mut Input, id: &mut usize) -> Result<Option<u8>> {
    let header = input.byte()?;
    *id = match header {
        0 => return Ok(None),
        1..0x10 => count(input.zigzag()?)?,
        _ => *id + usize::from(header >> 4),
    };
    Ok(Some(header & 0xf))
}

fn list_header(input: &mut Input) -> Result<(u8, usize)> {
    let header = input.byte()?;
    let length = if header >> 4 == 0xf { count(input.varint()?)? } else { usize::from(header >> 4) };
    Ok((header & 0xf, length))
}

fn binary(input: &mut Input) -> Result<Bytes> {
    let length = count(input.varint()?)?;
    input.take(length)
}

fn skip(input: &mut Input, kind: u8, depth: usize) -> Result<()> {
    match kind {
        _ if depth == DEPTH => Err(malformed("has metadata that is nested too deeply")),
        TRUE | FALSE => Ok(()),
        BYTE => input.byte().map(drop),
        I16 | I32 | I64 => input.varint().map(drop),
        DOUBLE => input.fixed(8).map(drop),
        BINARY => binary(input).map(drop),
        LIST => match list_header(input)? {
            (TRUE | FALSE, length) => input.take(length).map(drop),
            (kind, length) => (0..length).try_for_each(|_| skip(input, kind, depth + 1)),
        },
        STRUCT => {
            while let Some(kind) = field_header(input, &mut 0)? {
                skip(input, kind, depth + 1)?;
            }
            Ok(())
        }
        _ => Err(malformed("has damaged metadata")),
    }
}
