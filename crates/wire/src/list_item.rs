//! The items of a listing: decoded, encoded, and read in place.

use braid_types::{Code, Error, PathPrefix};
use bytes::{Bytes, BytesMut};

use crate::field::{Field, conversions, in_field};
use crate::page::page;
use crate::proto::list_item::Item;
use crate::{Object, ObjectView, proto};

/// Size of the allocations that encoded objects share.
const CHUNK_BYTES: usize = 32 << 10;

/// One item of a listing with a delimiter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListItem {
    /// An object.
    Object(Object),
    /// A prefix shared by several paths, up to and including the delimiter.
    CommonPrefix(PathPrefix),
}

/// A [`ListItem`] as it is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EncodedListItem(Item);

/// A [`ListItem`] that borrows its strings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListItemView<'a> {
    /// An object.
    Object(ObjectView<'a>),
    /// A prefix shared by several paths, up to and including the delimiter.
    CommonPrefix(&'a str),
}

impl<'a> ListItemView<'a> {
    /// Returns the object's path, or the common prefix.
    pub fn name(&self) -> &'a str {
        match self {
            Self::Object(object) => object.path,
            Self::CommonPrefix(prefix) => prefix,
        }
    }
}

impl EncodedListItem {
    /// Encodes a common prefix.
    pub fn common_prefix(prefix: String) -> Self {
        Self(Item::CommonPrefix(prefix))
    }

    /// Returns the size of its content in bytes.
    pub fn bytes(&self) -> usize {
        match &self.0 {
            Item::Object(object) => object.len(),
            Item::CommonPrefix(prefix) => prefix.len(),
        }
    }

    /// Reads the item in place.
    ///
    /// # Errors
    /// `invalid_argument` if it is malformed.
    pub fn view(&self) -> Result<ListItemView<'_>, Error> {
        match &self.0 {
            Item::Object(object) => in_field("object", ObjectView::decode(object)).map(ListItemView::Object),
            Item::CommonPrefix(prefix) => Ok(ListItemView::CommonPrefix(prefix)),
        }
    }
}

/// Encodes the objects of a listing into shared memory.
#[derive(Debug, Default)]
pub struct ListItemEncoder {
    scratch: Vec<u8>,
    chunk: BytesMut,
}

impl ListItemEncoder {
    /// Encodes an object.
    pub fn object(&mut self, object: &ObjectView<'_>) -> EncodedListItem {
        self.scratch.clear();
        object.encode(&mut self.scratch);
        EncodedListItem(Item::Object(copy_to_chunk(&mut self.chunk, &self.scratch)))
    }
}

/// Copies bytes into a shared allocation, which is replaced when it is full.
pub(crate) fn copy_to_chunk(chunk: &mut BytesMut, bytes: &[u8]) -> Bytes {
    if chunk.capacity() < bytes.len() {
        *chunk = BytesMut::with_capacity(bytes.len().max(CHUNK_BYTES));
    }
    chunk.extend_from_slice(bytes);
    chunk.split().freeze()
}

page!(ListItem = ListObjectsResponse.items);
conversions!(ListItem = ListItem);
page!(EncodedListItem = ListObjectsResponse.items);

impl Field for EncodedListItem {
    type Wire = proto::ListItem;

    #[inline]
    fn read(wire: proto::ListItem) -> Result<Self, Error> {
        let missing = || {
            Error::new(
                Code::InvalidArgument,
                "item",
                "item: one of 'object' and 'common_prefix' must be given",
            )
        };
        wire.item.map(Self).ok_or_else(missing)
    }

    fn write(self) -> proto::ListItem {
        proto::ListItem { item: Some(self.0) }
    }
}

impl Field for ListItem {
    type Wire = proto::ListItem;

    fn read(wire: proto::ListItem) -> Result<Self, Error> {
        match EncodedListItem::read(wire)?.view()? {
            ListItemView::Object(object) => in_field("object", object.to_object()).map(Self::Object),
            ListItemView::CommonPrefix(prefix) => {
                in_field("common_prefix", PathPrefix::new(prefix)).map(Self::CommonPrefix)
            }
        }
    }

    fn write(self) -> proto::ListItem {
        let item = match self {
            Self::Object(object) => {
                let mut encoded = Vec::new();
                ObjectView::of(&object).encode(&mut encoded);
                Item::Object(encoded.into())
            }
            Self::CommonPrefix(prefix) => Item::CommonPrefix(prefix.write()),
        };
        proto::ListItem { item: Some(item) }
    }
}
