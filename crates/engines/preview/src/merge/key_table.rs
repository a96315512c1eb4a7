//! The keys of one pass, in the order in which they first occur.

use std::hint::black_box;

const BLOCK_ENTRIES: usize = 1 << 12;
/// A slot has the place of an entry, counted from 1, in this many bits. The others have more bits of the key's hash.
const PLACE_BITS: u32 = 24;
const PLACE_MASK: u32 = (1 << PLACE_BITS) - 1;
const FIRST_SLOTS: usize = 16;

/// Seeded hashes of a row: 96 bits of its key, and 64 bits of its bytes.
#[derive(Clone, Copy)]
pub(super) struct RowHashes {
    key: [u32; 3],
    bytes: [u32; 2],
}

impl RowHashes {
    pub(super) fn new(key: u128, bytes: u64) -> Self {
        Self {
            key: [key as u32, (key >> 32) as u32, (key >> 64) as u32],
            bytes: [bytes as u32, (bytes >> 32) as u32],
        }
    }

    /// Returns the slot at which the search for its key begins.
    fn home(&self, slots: &[u32]) -> usize {
        self.key[0] as usize & (slots.len() - 1)
    }

    fn tag(&self) -> u32 {
        self.key[1] & !PLACE_MASK
    }
}

/// A hash table with open addressing. Its entries stay in order, so a version in the order of the base is matched without a search.
pub(super) struct KeyTable {
    /// They are in blocks, because a growing vector would need their memory twice.
    entries: Vec<Vec<RowHashes>>,
    slots: Vec<u32>,
    pub(super) len: u32,
    memory: usize,
    /// The place after the last one that was found.
    expected: u32,
    /// Once it has refused a key it refuses all, so that no key is added after one of its rows was passed over.
    is_full: bool,
}

impl KeyTable {
    pub(super) fn new(memory: usize) -> Self {
        Self { entries: Vec::new(), slots: vec![0; FIRST_SLOTS], len: 0, memory, expected: 0, is_full: false }
    }

    /// Returns the place of a row's key, and whether the first row with that key has the same bytes. A new key is added, unless the
    /// table would outgrow its memory.
    pub(super) fn find_or_add(&mut self, row: &RowHashes) -> Option<(u32, bool)> {
        let place = match if self.is_expected(row) { Ok(self.expected) } else { self.search(row) } {
            Ok(place) => place,
            Err(slot) => self.add(slot, row)?,
        };
        self.expected = place + 1;
        Some((place, self.entry(place).bytes == row.bytes))
    }

    /// Brings into the processor's cache what the next rows will need, unless they seem to be in order.
    pub(super) fn prefetch(&self, rows: &[RowHashes]) {
        if rows.first().is_some_and(|first| !self.is_expected(first)) {
            touch_slots(&self.slots, rows);
            let slots = rows.iter().map(|row| (self.slots[row.home(&self.slots)], row.tag()));
            let likely = slots.filter(|(slot, tag)| *slot != 0 && slot & !PLACE_MASK == *tag);
            black_box(likely.fold(0, |all, (slot, _)| all ^ self.entry((slot & PLACE_MASK) - 1).key[0]));
        }
    }

    fn is_expected(&self, row: &RowHashes) -> bool {
        self.expected < self.len && self.entry(self.expected).key == row.key
    }

    fn entry(&self, place: u32) -> &RowHashes {
        &self.entries[place as usize / BLOCK_ENTRIES][place as usize % BLOCK_ENTRIES]
    }

    /// Returns the place of a key, or else the free slot for it.
    fn search(&self, row: &RowHashes) -> Result<u32, usize> {
        let mask = self.slots.len() - 1;
        let mut slot = row.home(&self.slots);
        while self.slots[slot] != 0 {
            let place = (self.slots[slot] & PLACE_MASK) - 1;
            if self.slots[slot] & !PLACE_MASK == row.tag() && self.entry(place).key == row.key {
                return Ok(place);
            }
            slot = (slot + 1) & mask;
        }
        Err(slot)
    }

    fn add(&mut self, slot: usize, row: &RowHashes) -> Option<u32> {
        let (place, count) = (self.len, self.len as usize + 1);
        let slots = if count * 4 > self.slots.len() * 3 { self.slots.len() * 2 } else { self.slots.len() };
        let needed = count * size_of::<RowHashes>() + slots * size_of::<u32>();
        self.is_full |= needed > self.memory || slots > 1 << PLACE_BITS;
        if self.is_full {
            return None;
        }
        match self.entries.last_mut().filter(|block| block.len() < BLOCK_ENTRIES) {
            Some(block) => block.push(*row),
            None => self.entries.push(vec![*row]),
        }
        self.len += 1;
        self.slots[slot] = row.tag() | self.len;
        if slots > self.slots.len() {
            self.rebuild(slots);
        }
        Some(place)
    }

    fn rebuild(&mut self, slots: usize) {
        // The old slots are freed first.
        self.slots = Vec::new();
        self.slots.resize(slots, 0);
        let mut numbers = 1..;
        for block in &self.entries {
            touch_slots(&self.slots, block);
            for (entry, number) in block.iter().zip(&mut numbers) {
                let mut slot = entry.home(&self.slots);
                while self.slots[slot] != 0 {
                    slot = (slot + 1) & (slots - 1);
                }
                self.slots[slot] = entry.tag() | number;
            }
        }
    }
}

/// In a loop without branches, the processor waits for many slots at once. A search would wait for each in turn.
fn touch_slots(slots: &[u32], rows: &[RowHashes]) {
    black_box(rows.iter().fold(0, |all, row| all ^ slots[row.home(slots)]));
}
