//! Dremio puts a list into field 15 of a column's metadata, which Parquet later gave to a number. Thrift skips a field of an
//! unexpected type, but the Parquet library does not.

use std::ops::Range;

use braid_types::encoding::DecodeError;
use braid_types::encoding::thrift::{LIST, Reader, STRUCT};

/// The ids of the fields that lead to it: row groups, columns, their metadata.
const FOREIGN_FIELD: [i16; 4] = [4, 1, 3, 15];

/// Returns the footer without such fields and the optional ones after them; `None` if it is damaged.
pub(super) fn remove(footer: &[u8]) -> Option<Vec<u8>> {
    let mut walk = Walk { footer, reader: Reader::new(footer), foreign: Vec::new() };
    walk.fields(&FOREIGN_FIELD).ok()?;
    let mut kept = Vec::new();
    let mut start = 0;
    for range in walk.foreign {
        kept.extend_from_slice(&footer[start..range.start]);
        start = range.end;
    }
    kept.extend_from_slice(&footer[start..]);
    Some(kept)
}

struct Walk<'a> {
    footer: &'a [u8],
    reader: Reader<'a>,
    foreign: Vec<Range<usize>>,
}

impl Walk<'_> {
    /// Reads a struct, from which the ids in `path` lead to the foreign field.
    fn fields(&mut self, path: &[i16]) -> Result<(), DecodeError> {
        let mut id = 0;
        let mut first_foreign = None;
        loop {
            let start = self.footer.len() - self.reader.rest().len();
            let Some(kind) = self.reader.field(&mut id)? else {
                self.foreign.extend(first_foreign.map(|first| first..start));
                return Ok(());
            };
            match (path.strip_prefix(&[id]), kind) {
                (Some([]), LIST) => {
                    first_foreign.get_or_insert(start);
                    self.reader.skip(kind)?;
                }
                (Some(inner), STRUCT) => self.fields(inner)?,
                (Some(inner), LIST) if self.reader.clone().list()?.kind == STRUCT => {
                    (0..self.reader.list()?.length).try_for_each(|_| self.fields(inner))?;
                }
                _ => self.reader.skip(kind)?,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a footer with one row group of two columns, whose metadata has these fields.
    fn footer(fields: &[u8]) -> Vec<u8> {
        let column = [b"\x3c", fields, b"\x00\x00"].concat();
        [b"\x49\x1c\x19\x2c", &column[..], &column, b"\x00\x00"].concat()
    }

    #[test]
    fn field_15_is_removed_only_if_it_is_a_list() {
        let with_list = footer(b"\x15\x02\xe9\x15\x02\x15\x02");
        assert_eq!(remove(&with_list), Some(footer(b"\x15\x02")));
        assert_eq!(remove(&with_list[..with_list.len() - 1]), None);
        let with_number = footer(b"\x15\x02\xe5\x02");
        assert_eq!(remove(&with_number), Some(with_number));
    }
}
