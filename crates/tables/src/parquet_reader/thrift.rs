//! The Thrift structs of the footer and the page headers. Fields are decoded on demand, and nothing is allocated.

use braid_encoding::thrift::{BINARY, FALSE, I32, I64, LIST, STRUCT};
use braid_types::Result;
use bytes::Bytes;

use super::input::{Input, count};
use super::malformed;

/// The fields that a reader needs have ids below this.
const FIELDS: usize = 12;

/// The type and the start of each field, by id.
#[derive(Default)]
pub(crate) struct Struct([Option<(u8, Input)>; FIELDS]);

impl Struct {
    pub(crate) fn read(input: &mut Input) -> Result<Self> {
        let mut parsed = Self::default();
        let mut id = 0;
        while let Some(kind) = input.thrift(|reader| reader.field(&mut id))? {
            if let Some(field) = usize::try_from(id).ok().and_then(|id| parsed.0.get_mut(id)) {
                *field = Some((kind, input.clone()));
            }
            input.thrift(|reader| reader.skip(kind))?;
        }
        Ok(parsed)
    }

    pub(crate) fn has(&self, id: usize) -> bool {
        self.0[id].is_some()
    }

    pub(crate) fn is_false(&self, id: usize) -> bool {
        matches!(self.0[id], Some((FALSE, _)))
    }

    fn field(&self, id: usize, kinds: &[u8]) -> Result<Input> {
        match &self.0[id] {
            Some((kind, input)) if kinds.contains(kind) => Ok(input.clone()),
            _ => Err(malformed("lacks a field of Parquet's metadata")),
        }
    }

    pub(crate) fn number(&self, id: usize) -> Result<usize> {
        count(self.field(id, &[I32, I64])?.zigzag()?)
    }

    pub(crate) fn optional_number(&self, id: usize) -> Result<Option<usize>> {
        self.has(id).then(|| self.number(id)).transpose()
    }

    pub(crate) fn binary(&self, id: usize) -> Result<Bytes> {
        let field = self.field(id, &[BINARY])?;
        field.clone().thrift(|reader| Ok(field.0.slice_ref(reader.binary()?)))
    }

    pub(crate) fn child(&self, id: usize) -> Result<Self> {
        Self::read(&mut self.field(id, &[STRUCT])?)
    }

    /// Returns a list of structs. The caller stops at the first error.
    pub(crate) fn children(&self, id: usize) -> Result<impl ExactSizeIterator<Item = Result<Self>> + use<>> {
        let mut input = self.field(id, &[LIST])?;
        let length = input.thrift(|reader| Ok(reader.list()?.length))?;
        Ok((0..length).map(move |_| Self::read(&mut input)))
    }
}
