//! The items of a streamed diff, written and read in place. With the generated types, that takes three times as long as finding the
//! differences.

use braid_types::{Code, Error, ObjectPath, PrefixChanges, limits};
use bytes::{Bytes, BytesMut};
use prost::Message;

use crate::field::{Field, in_field};
use crate::list_item::copy_to_chunk;
use crate::protobuf::{field_len, number_len, put_header, put_number, put_text, read_fields, text_len};
use crate::{DiffEntry, DiffItem, DiffKind, Object, ObjectView, proto};

/// The field of `DiffItem` for a path.
const ENTRY: u32 = 1;
/// The fields of `DiffEntry`.
const PATH: u32 = 1;
const KIND: u32 = 2;
const LEFT: u32 = 3;
const RIGHT: u32 = 4;
const CONFLICT: u32 = 5;

/// One message of a streamed diff, the same on the wire as `DiffResponse`.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct DiffBatch {
    /// The encoded items.
    #[prost(bytes = "bytes", repeated, tag = "1")]
    pub items: Vec<Bytes>,
}

/// A [`DiffItem`] as it is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EncodedDiffItem(Bytes);

impl EncodedDiffItem {
    /// Encodes the counts of a common prefix.
    pub fn common_prefix(changes: PrefixChanges) -> Self {
        Self(DiffItem::CommonPrefix(changes).write().encode_to_vec().into())
    }

    /// Returns its size in bytes.
    pub fn bytes(&self) -> usize {
        self.0.len()
    }

    /// Decodes the item.
    ///
    /// # Errors
    /// `invalid_argument` if it is malformed.
    pub fn decode(&self) -> Result<DiffItem, Error> {
        read_item(&self.0)
    }
}

/// Encodes the paths of a diff into shared memory.
#[derive(Debug, Default)]
pub struct DiffItemEncoder {
    scratch: Vec<u8>,
    chunk: BytesMut,
}

impl DiffItemEncoder {
    /// Encodes a [`DiffEntry`] with its left and right objects, byte for byte as the generated code does.
    pub fn entry(
        &mut self,
        path: &str,
        kind: DiffKind,
        sides: &[Option<ObjectView<'_>>; 2],
        conflict: bool,
    ) -> EncodedDiffItem {
        let (out, kind) = (&mut self.scratch, u64::from(kind.write().cast_unsigned()));
        let sides = sides.each_ref().map(|side| side.as_ref().map(|object| (object, object.encoded_len())));
        let objects: usize = sides.iter().flatten().map(|(_, length)| field_len(*length)).sum();
        out.clear();
        put_header(out, ENTRY, text_len(path) + number_len(kind) + objects + number_len(conflict.into()));
        put_text(out, PATH, path);
        put_number(out, KIND, kind);
        for (field, side) in [LEFT, RIGHT].into_iter().zip(sides) {
            if let Some((object, length)) = side {
                put_header(out, field, length);
                object.encode(out);
            }
        }
        put_number(out, CONFLICT, conflict.into());
        EncodedDiffItem(copy_to_chunk(&mut self.chunk, out))
    }
}

/// Reads a valid path in place, and leaves all else to the generated code.
fn read_item(item: &[u8]) -> Result<DiffItem, Error> {
    if let Some(entry) = only_entry(item).and_then(read_entry) {
        return Ok(DiffItem::Entry(entry));
    }
    let malformed = |_| Error::new(Code::InvalidArgument, "", "they are not well-formed messages");
    DiffItem::read(proto::DiffItem::decode(item).map_err(malformed)?)
}

fn only_entry(item: &[u8]) -> Option<&[u8]> {
    let mut entry = None;
    read_fields(item, |number, value| {
        (number == ENTRY && entry.replace(value.bytes()?).is_none()).then_some(())
    })?;
    entry
}

#[inline]
fn read_entry(message: &[u8]) -> Option<DiffEntry> {
    let (mut path, mut kind, mut left, mut right, mut conflict) = ("", 0, None, None, false);
    read_fields(message, |number, value| {
        match number {
            PATH => path = value.text()?,
            KIND => kind = value.number()? as i32,
            LEFT if left.is_none() => left = Some(read_object(value.bytes()?)?),
            RIGHT if right.is_none() => right = Some(read_object(value.bytes()?)?),
            CONFLICT => conflict = value.number()? != 0,
            _ => return None,
        }
        Some(())
    })?;
    Some(DiffEntry {
        path: ObjectPath::existing(path).ok()?,
        kind: DiffKind::read(kind).ok()?,
        left,
        right,
        conflict,
    })
}

#[inline]
fn read_object(message: &[u8]) -> Option<Object> {
    ObjectView::decode(message).as_ref().ok()?.to_object().ok()
}

impl From<Vec<EncodedDiffItem>> for DiffBatch {
    fn from(items: Vec<EncodedDiffItem>) -> Self {
        Self { items: items.into_iter().map(|item| item.0).collect() }
    }
}

impl TryFrom<DiffBatch> for Vec<DiffItem> {
    type Error = Error;

    fn try_from(batch: DiffBatch) -> Result<Self, Error> {
        let mut items = Self::with_capacity(batch.items.len().min(limits::PAGE_ITEMS));
        for item in &batch.items {
            match read_item(item) {
                Ok(item) => items.push(item),
                Err(error) => return in_field("items", Err(error)),
            }
        }
        Ok(items)
    }
}
