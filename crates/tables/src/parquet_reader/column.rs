//! One column of a row group, read a page at a time. Each of its entries has levels, and a value unless it is null.

use std::io::Read;

use braid_types::{Error, Result};
use bytes::Bytes;
use flate2::bufread::MultiGzDecoder;
use serde_json::Value;

use super::budget::{Budget, VALUE_BYTES};
use super::encodings::{PLAIN, RLE, Runs, Values, damaged_page};
use super::input::{Input, Unread};
use super::malformed;
use super::schema::{Leaf, Levels};
use super::thrift::Struct;

// The fields of `ColumnChunk` and `ColumnMetaData`.
const METADATA: usize = 3;
const CODEC: usize = 4;
const CHUNK_ENTRIES: usize = 5;
const DATA_OFFSET: usize = 9;
const DICTIONARY_OFFSET: usize = 11;

// The fields of `PageHeader`, and of the three headers in it.
const PAGE_TYPE: usize = 1;
const UNCOMPRESSED_SIZE: usize = 2;
const COMPRESSED_SIZE: usize = 3;
const V1_HEADER: usize = 5;
const DICTIONARY_HEADER: usize = 7;
const V2_HEADER: usize = 8;
const ENTRIES: usize = 1;
const V1_ENCODING: usize = 2;
const V1_DEFINITION_ENCODING: usize = 3;
const V1_REPETITION_ENCODING: usize = 4;
const V2_ENCODING: usize = 4;
const V2_DEFINITION_SIZE: usize = 5;
const V2_REPETITION_SIZE: usize = 6;
const V2_IS_COMPRESSED: usize = 7;

// The values of `PageType` and `CompressionCodec`.
const V1_PAGE: usize = 0;
const DICTIONARY_PAGE: usize = 2;
const V2_PAGE: usize = 3;
const UNCOMPRESSED: usize = 0;
const SNAPPY: usize = 1;
const GZIP: usize = 2;
const ZSTD: usize = 6;

/// What starting a page counts for, apart from its bytes.
const PAGE_BYTES: usize = 4 << 10;

/// Maximum size of the header of a page, with its statistics, in a file that is not in memory.
const HEADER_BYTES: usize = 16 << 10;

#[derive(Default)]
struct Page {
    entries: usize,
    repetitions: Runs,
    definitions: Runs,
    values: Values,
}

pub(crate) struct Column {
    leaf: Leaf,
    codec: usize,
    dictionary: Vec<Value>,
    page: Page,
    /// What the page holds of the budget.
    held: usize,
    /// The pages after it, and the number of their entries.
    rest: Input,
    entries: usize,
    /// What follows `rest`, unless the whole file is in memory.
    unread: Option<Unread>,
}

pub(crate) fn misaligned() -> Error {
    malformed("has columns that disagree about its rows")
}

impl Column {
    pub(crate) fn open(file: &Bytes, chunk: &Struct, leaf: Leaf) -> Result<Self> {
        let mut rest = Input(file.clone());
        rest.take(first_page(chunk)?)?;
        Self::new(chunk, leaf, rest, None)
    }

    /// Opens a column whose pages are fetched when they are needed.
    pub(crate) fn open_unread(file: &Unread, chunk: &Struct, leaf: Leaf) -> Result<Self> {
        Self::new(chunk, leaf, Input::default(), Some(file.at(first_page(chunk)? as u64)))
    }

    fn new(chunk: &Struct, leaf: Leaf, rest: Input, unread: Option<Unread>) -> Result<Self> {
        let metadata = chunk.child(METADATA)?;
        let codec = metadata.number(CODEC)?;
        let entries = metadata.number(CHUNK_ENTRIES)?;
        Ok(Self {
            leaf,
            codec,
            dictionary: Vec::new(),
            page: Page::default(),
            held: 0,
            rest,
            entries,
            unread,
        })
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.page.entries == 0 && self.entries == 0
    }

    /// Returns the levels of the next entry, and how many entries in a row are known to have them.
    pub(crate) fn peek(&mut self, budget: &mut Budget) -> Result<(Levels, usize)> {
        while self.page.entries == 0 {
            if self.has_ended() {
                return Err(misaligned());
            }
            self.turn_page(budget)?;
        }
        let (repetition, repeated) = self.page.repetitions.peek()?;
        let (definition, defined) = self.page.definitions.peek()?;
        Ok((Levels { definition, repetition }, self.page.entries.min(repeated).min(defined)))
    }

    /// Passes entries, which must have these levels. A run of them takes one step.
    pub(crate) fn pass(&mut self, mut entries: usize, expected: Levels, budget: &mut Budget) -> Result<()> {
        while entries > 0 {
            budget.spend(size_of::<Levels>())?;
            let (levels, run) = self.peek(budget)?;
            if levels != expected {
                return Err(misaligned());
            }
            let step = run.min(entries);
            self.page.repetitions.advance(step);
            self.page.definitions.advance(step);
            self.page.entries -= step;
            entries -= step;
        }
        Ok(())
    }

    /// Reads an entry that must have a value, and this repetition level.
    pub(crate) fn value(&mut self, repetition: u32, budget: &mut Budget) -> Result<Value> {
        self.pass(1, Levels { repetition, ..self.leaf.levels }, budget)?;
        let value = self.page.values.next(&self.dictionary)?;
        budget.grow_action(value.as_str().map_or(0, str::len))?;
        Ok(value)
    }

    /// Reads an entry of a column that is not nested. It may be null.
    pub(crate) fn flat_value(&mut self, budget: &mut Budget) -> Result<Value> {
        if self.peek(budget)?.0 == self.leaf.levels {
            return self.value(0, budget);
        }
        self.pass(1, Levels::default(), budget).map(|()| Value::Null)
    }

    /// Returns the header and the stored bytes of the next page.
    fn take_page(&mut self, budget: &mut Budget) -> Result<(Struct, Bytes)> {
        if let Some(unread) = &mut self.unread {
            unread.fill(&mut self.rest, HEADER_BYTES)?;
        }
        let before = self.rest.0.len();
        let header = Struct::read(&mut self.rest)?;
        let header_size = before - self.rest.0.len();
        let size = header.number(COMPRESSED_SIZE)?;
        if let Some(unread) = &mut self.unread {
            budget.hold(size)?;
            unread.fill(&mut self.rest, size)?;
        }
        let stored = self.rest.take(size)?;
        budget.spend(PAGE_BYTES + header_size + size)?;
        Ok((header, stored))
    }

    fn turn_page(&mut self, budget: &mut Budget) -> Result<()> {
        self.page = Page::default();
        budget.release(std::mem::take(&mut self.held));
        let held = budget.held();
        let (header, stored) = self.take_page(budget)?;
        let size = header.number(UNCOMPRESSED_SIZE)?;
        budget.hold(size)?;
        self.page = match header.number(PAGE_TYPE)? {
            V1_PAGE => {
                self.page_v1(&header.child(V1_HEADER)?, decompress(self.codec, stored, size)?, budget)?
            }
            V2_PAGE => self.page_v2(&header.child(V2_HEADER)?, Input(stored), size, budget)?,
            DICTIONARY_PAGE => {
                let entries = header.child(DICTIONARY_HEADER)?.number(ENTRIES)?;
                return self.read_dictionary(entries, decompress(self.codec, stored, size)?, budget);
            }
            _ => return Err(damaged_page()),
        };
        self.held = budget.held() - held;
        self.entries = self.entries.checked_sub(self.page.entries).ok_or_else(damaged_page)?;
        Ok(())
    }

    fn read_dictionary(&mut self, entries: usize, content: Input, budget: &mut Budget) -> Result<()> {
        budget.hold(entries * VALUE_BYTES)?;
        let mut values = Values::new(content, PLAIN, self.leaf.physical_type, budget)?;
        self.dictionary = (0..entries).map(|_| values.next(&[])).collect::<Result<_>>()?;
        Ok(())
    }

    fn page_v1(&self, header: &Struct, mut content: Input, budget: &mut Budget) -> Result<Page> {
        let mut levels = |encoding, highest| match (highest, header.number(encoding)?) {
            (0, _) => Runs::of_levels(Bytes::new(), 0),
            (_, RLE) => Runs::of_levels(content.length_prefixed()?, highest),
            _ => Err(malformed("has levels in an unsupported encoding")),
        };
        let repetitions = levels(V1_REPETITION_ENCODING, self.leaf.levels.repetition)?;
        let definitions = levels(V1_DEFINITION_ENCODING, self.leaf.levels.definition)?;
        let values = Values::new(content, header.number(V1_ENCODING)?, self.leaf.physical_type, budget)?;
        Ok(Page { entries: header.number(ENTRIES)?, repetitions, definitions, values })
    }

    fn page_v2(&self, header: &Struct, mut stored: Input, size: usize, budget: &mut Budget) -> Result<Page> {
        let repetitions = stored.take(header.number(V2_REPETITION_SIZE)?)?;
        let definitions = stored.take(header.number(V2_DEFINITION_SIZE)?)?;
        let size = size.checked_sub(repetitions.len() + definitions.len()).ok_or_else(damaged_page)?;
        let codec = if header.is_false(V2_IS_COMPRESSED) { UNCOMPRESSED } else { self.codec };
        let content = decompress(codec, stored.0, size)?;
        Ok(Page {
            entries: header.number(ENTRIES)?,
            repetitions: Runs::of_levels(repetitions, self.leaf.levels.repetition)?,
            definitions: Runs::of_levels(definitions, self.leaf.levels.definition)?,
            values: Values::new(content, header.number(V2_ENCODING)?, self.leaf.physical_type, budget)?,
        })
    }
}

/// Returns the offset of a column's first page.
fn first_page(chunk: &Struct) -> Result<usize> {
    let metadata = chunk.child(METADATA)?;
    let dictionary = metadata.optional_number(DICTIONARY_OFFSET)?.filter(|offset| *offset > 0);
    Ok(dictionary.unwrap_or(metadata.number(DATA_OFFSET)?))
}

/// Returns exactly `size` bytes.
fn decompress(codec: usize, stored: Bytes, size: usize) -> Result<Input> {
    if size == 0 || (codec == UNCOMPRESSED && stored.len() == size) {
        return Input(stored).take(size).map(Input);
    }
    let mut content = vec![0; size];
    let written = match codec {
        UNCOMPRESSED => None,
        SNAPPY => snap::raw::Decoder::new().decompress(&stored, &mut content).ok(),
        GZIP => MultiGzDecoder::new(&*stored).read_exact(&mut content).ok().map(|()| size),
        ZSTD => zstd::bulk::decompress_to_buffer(&stored, &mut content).ok(),
        _ => return Err(malformed("has an unsupported compression: use Snappy, gzip or Zstandard")),
    };
    (written == Some(size)).then(|| Input(content.into())).ok_or_else(damaged_page)
}
