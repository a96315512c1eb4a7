//! The texts of many cells in one buffer.

use super::{Origin, Written};

#[derive(Clone, Copy)]
struct Entry {
    start: u32,
    length: u8,
    origin: Origin,
}

pub(crate) struct Texts {
    entries: Vec<Entry>,
    buffer: String,
}

impl Texts {
    /// The memory of a cell beside that of its text.
    pub(crate) const ENTRY_BYTES: usize = size_of::<Entry>();

    /// Returns so many empty strings.
    pub(crate) fn new(cells: usize) -> Self {
        Self {
            entries: vec![Entry { start: 0, length: 0, origin: Origin::String }; cells],
            buffer: String::new(),
        }
    }

    pub(crate) fn set(&mut self, index: usize, Written { text, origin }: &Written) {
        self.entries[index] =
            Entry { start: self.buffer.len() as u32, length: text.len() as u8, origin: *origin };
        self.buffer.push_str(text);
    }

    pub(crate) fn get(&self, index: usize) -> Written<'_> {
        let Entry { start, length, origin } = self.entries[index];
        Written { text: self.buffer[start as usize..][..length.into()].into(), origin }
    }
}
