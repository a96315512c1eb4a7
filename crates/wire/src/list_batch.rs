//! The message `StreamObjectsResponse`, kept as its bytes. The generated type takes longer to handle each item than the item takes to
//! read from a tree.

use braid_types::{Code, Error};
use bytes::{Buf, BufMut, Bytes};
use prost::encoding::{DecodeContext, WireType, skip_field};
use prost::{DecodeError, Message};

use crate::field::{Field, in_field};
use crate::proto::list_item::Item;
use crate::protobuf::{Value, field_len, put_bytes, put_header, read_fields};
use crate::{EncodedListItem, ListItem, ListItemView, ListItems, proto};

/// The field of `StreamObjectsResponse`.
const ITEMS: u32 = 1;
/// The fields of `ListItem`.
const OBJECT: u32 = 1;
const COMMON_PREFIX: u32 = 2;

/// Size of a usual item in bytes, for the first allocation.
const USUAL_BYTES: usize = 256;

/// Bytes copied at once. For more, glibc uses `rep movsb`, which is 20 times as slow on AMD's Zen 3 if the target lies a few bytes
/// further into its page than the source. After gRPC's header of 5 bytes, it does.
const COPY_BYTES: usize = 2048;

/// One message of a streamed listing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListBatch(Bytes);

impl ListBatch {
    /// Encodes items into batches, none of which is empty. A batch takes no more items once it has `full_bytes`.
    ///
    /// # Errors
    /// Those of [`ListItems::visit`].
    pub fn encode_all(items: &dyn ListItems, full_bytes: usize) -> Result<Vec<Self>, Error> {
        let (mut batches, mut message) = (Vec::new(), Vec::with_capacity(items.count() * USUAL_BYTES));
        items.visit(0..items.count(), &mut |item| {
            put_item(&mut message, item);
            if message.len() >= full_bytes {
                batches.push(Self(std::mem::take(&mut message).into()));
            }
        })?;
        if !message.is_empty() {
            batches.push(Self(message.into()));
        }
        Ok(batches)
    }

    /// Splits the message into its items, whose objects share its memory.
    fn items(&self) -> Option<Vec<proto::ListItem>> {
        let mut items = Vec::with_capacity(self.0.len() / USUAL_BYTES);
        read_fields(&self.0, |number, value| {
            if number == ITEMS {
                items.push(self.item(value)?);
            }
            Some(())
        })?;
        Some(items)
    }

    fn item(&self, value: Value<'_>) -> Option<proto::ListItem> {
        let mut item = None;
        read_fields(value.bytes()?, |number, value| {
            match number {
                OBJECT => item = Some(Item::Object(self.0.slice_ref(value.bytes()?))),
                COMMON_PREFIX => item = Some(Item::CommonPrefix(value.text()?.to_owned())),
                _ => {}
            }
            Some(())
        })?;
        Some(proto::ListItem { item })
    }

    fn read<T: Field<Wire = proto::ListItem>>(&self) -> Result<Vec<T>, Error> {
        let malformed = || Error::new(Code::InvalidArgument, "", "they are not well-formed messages");
        in_field("items", self.items().ok_or_else(malformed).and_then(Field::read))
    }

    fn append(&mut self, fields: Bytes) {
        self.0 = if self.0.is_empty() { fields } else { [&self.0[..], &fields].concat().into() };
    }
}

fn put_item(out: &mut Vec<u8>, item: &ListItemView<'_>) {
    match item {
        ListItemView::Object(object) => {
            let length = object.encoded_len();
            put_header(out, ITEMS, field_len(length));
            put_header(out, OBJECT, length);
            object.encode(out);
        }
        ListItemView::CommonPrefix(prefix) => {
            put_header(out, ITEMS, field_len(prefix.len()));
            put_bytes(out, COMMON_PREFIX, prefix.as_bytes());
        }
    }
}

impl TryFrom<ListBatch> for Vec<EncodedListItem> {
    type Error = Error;

    fn try_from(batch: ListBatch) -> Result<Self, Error> {
        batch.read()
    }
}

impl TryFrom<ListBatch> for Vec<ListItem> {
    type Error = Error;

    fn try_from(batch: ListBatch) -> Result<Self, Error> {
        batch.read()
    }
}

/// The bytes are checked when the items are read, not when the message is decoded.
impl Message for ListBatch {
    fn encode_raw(&self, buffer: &mut impl BufMut) {
        self.0.chunks(COPY_BYTES).for_each(|chunk| buffer.put_slice(chunk));
    }

    fn merge(&mut self, mut buffer: impl Buf) -> Result<(), DecodeError> {
        self.append(buffer.copy_to_bytes(buffer.remaining()));
        Ok(())
    }

    fn merge_field(
        &mut self,
        number: u32,
        wire_type: WireType,
        buffer: &mut impl Buf,
        context: DecodeContext,
    ) -> Result<(), DecodeError> {
        if number != ITEMS {
            return skip_field(wire_type, number, buffer, context);
        }
        let mut one = proto::StreamObjectsResponse::default();
        one.merge_field(number, wire_type, buffer, context)?;
        self.append(one.encode_to_vec().into());
        Ok(())
    }

    fn encoded_len(&self) -> usize {
        self.0.len()
    }

    fn clear(&mut self) {
        self.0.clear();
    }
}
