//! As much of Thrift's compact protocol as a schema needs. `None` means damage.

pub(super) const I32: u8 = 5;
pub(super) const BINARY: u8 = 8;
pub(super) const LIST: u8 = 9;
pub(super) const STRUCT: u8 = 12;

/// Maximum depth of what is skipped.
const DEPTH: usize = 16;

/// The bytes that are left.
pub(super) struct Reader<'a>(pub(super) &'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, length: u64) -> Option<&'a [u8]> {
        self.0.split_off(..usize::try_from(length).ok()?)
    }

    fn varint(&mut self) -> Option<u64> {
        let mut value = 0;
        for shift in (0..64).step_by(7) {
            let byte = self.take(1)?[0];
            value |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some(value);
            }
        }
        None
    }

    pub(super) fn integer(&mut self) -> Option<i64> {
        self.varint().map(|zigzag| (zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
    }

    pub(super) fn index(&mut self) -> Option<usize> {
        self.integer()?.try_into().ok()
    }

    pub(super) fn binary(&mut self) -> Option<&'a [u8]> {
        let length = self.varint()?;
        self.take(length)
    }

    /// Advances `field` to the next of a struct, and returns its type; `Some(None)` at the struct's end.
    pub(super) fn field(&mut self, field: &mut i64) -> Option<Option<u8>> {
        let header = self.take(1)?[0];
        match header >> 4 {
            _ if header == 0 => return Some(None),
            0 => *field = self.integer()?,
            delta => *field = field.checked_add(delta.into())?,
        }
        Some(Some(header & 15))
    }

    /// Returns the number of a list's items, and their type.
    pub(super) fn list(&mut self) -> Option<(u64, u8)> {
        let header = self.take(1)?[0];
        Some((if header >> 4 == 15 { self.varint()? } else { (header >> 4).into() }, header & 15))
    }

    pub(super) fn skip(&mut self, kind: u8, depth: usize) -> Option<()> {
        match kind {
            _ if depth > DEPTH => None,
            1 | 2 => Some(()),
            3 => self.take(1).map(drop),
            4..=6 => self.varint().map(drop),
            7 => self.take(8).map(drop),
            BINARY => self.binary().map(drop),
            LIST | 10 => {
                // In a list, a boolean takes a byte.
                let (count, kind) = self.list()?;
                (0..count)
                    .try_for_each(|_| self.skip(if matches!(kind, 1 | 2) { 3 } else { kind }, depth + 1))
            }
            STRUCT => {
                let mut field = 0;
                while let Some(kind) = self.field(&mut field)? {
                    self.skip(kind, depth + 1)?;
                }
                Some(())
            }
            _ => None,
        }
    }
}
