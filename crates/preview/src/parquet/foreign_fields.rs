//! Dremio puts a list into field 15 of a column's metadata, which Parquet later gave to a number. Thrift skips a field of an
//! unexpected type, but the Parquet library does not.

use std::ops::Range;

/// The ids of the fields that lead to it: row groups, columns, their metadata.
const FOREIGN_FIELD: [u64; 4] = [4, 1, 3, 15];
const MAX_DEPTH: usize = 32;

/// Types of Thrift's compact protocol.
const TRUE: u8 = 1;
const FALSE: u8 = 2;
const BYTE: u8 = 3;
const I16: u8 = 4;
const I64: u8 = 6;
const DOUBLE: u8 = 7;
const BINARY: u8 = 8;
const LIST: u8 = 9;
const STRUCT: u8 = 12;

/// Returns the footer without such fields and the optional ones after them; `None` if it is damaged.
pub(super) fn remove(footer: &[u8]) -> Option<Vec<u8>> {
    let mut walk = Walk { footer, at: 0, path: Vec::new(), foreign: Vec::new() };
    walk.value(STRUCT, 0)?;
    let (mut kept, mut start) = (Vec::new(), 0);
    for range in walk.foreign {
        kept.extend_from_slice(&footer[start..range.start]);
        start = range.end;
    }
    kept.extend_from_slice(&footer[start..]);
    Some(kept)
}

struct Walk<'a> {
    footer: &'a [u8],
    at: usize,
    path: Vec<u64>,
    foreign: Vec<Range<usize>>,
}

impl Walk<'_> {
    fn value(&mut self, kind: u8, depth: usize) -> Option<()> {
        match kind {
            _ if depth > MAX_DEPTH => None,
            TRUE | FALSE | BYTE => self.skip(1),
            I16..=I64 => self.varint().map(drop),
            DOUBLE => self.skip(8),
            BINARY => self.varint().and_then(|length| self.skip(length)),
            LIST => {
                let header = self.byte()?;
                let length = if header >> 4 == 15 { self.varint()? } else { (header >> 4).into() };
                (0..length).try_for_each(|_| self.value(header & 15, depth + 1))
            }
            STRUCT => self.fields(depth),
            _ => None,
        }
    }

    fn fields(&mut self, depth: usize) -> Option<()> {
        let (mut id, mut first_foreign) = (0, None);
        loop {
            let (start, header) = (self.at, self.byte()?);
            if header == 0 {
                self.foreign.extend(first_foreign.map(|first| first..start));
                return Some(());
            }
            id = if header >> 4 == 0 { self.varint()? / 2 } else { id + u64::from(header >> 4) };
            self.path.push(id);
            if self.path == FOREIGN_FIELD && header & 15 == LIST {
                first_foreign.get_or_insert(start);
            }
            if !matches!(header & 15, TRUE | FALSE) {
                self.value(header & 15, depth + 1)?;
            }
            self.path.pop();
        }
    }

    fn skip(&mut self, length: u64) -> Option<()> {
        (length <= (self.footer.len() - self.at) as u64).then(|| self.at += length as usize)
    }

    fn byte(&mut self) -> Option<u8> {
        self.skip(1).map(|()| self.footer[self.at - 1])
    }

    fn varint(&mut self) -> Option<u64> {
        let mut number = 0;
        for shift in (0..64).step_by(7) {
            let byte = self.byte()?;
            number |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some(number);
            }
        }
        None
    }
}
