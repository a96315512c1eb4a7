//! The columns that are encrypted in a file whose footer is plain. The Parquet library takes their pages for damage.

use std::collections::BTreeSet;

use braid_types::encoding::DecodeError;
use braid_types::encoding::thrift::{LIST, Reader, STRUCT};

/// The ids of the row groups in a footer, of the columns in a row group, and of the keys of a column.
const ROW_GROUPS: i16 = 4;
const COLUMNS: i16 = 1;
const CRYPTO_METADATA: i16 = 8;

type Read = Result<(), DecodeError>;

/// Returns the indexes of the encrypted leaves, as far as the footer can be read.
pub(super) fn encrypted_leaves(footer: &[u8]) -> BTreeSet<usize> {
    let mut leaves = BTreeSet::new();
    // Damage is reported by whoever decodes the whole footer.
    let _ = each_item(&mut Reader::new(footer), ROW_GROUPS, &mut |group, _| {
        each_item(group, COLUMNS, &mut |column, leaf| {
            let mut id = 0;
            while let Some(kind) = column.field(&mut id)? {
                leaves.extend((id == CRYPTO_METADATA && kind == STRUCT).then_some(leaf));
                column.skip(kind)?;
            }
            Ok(())
        })
    });
    leaves
}

/// Reads a struct, and has `read_item` read each item of the list in its field `list`.
fn each_item(reader: &mut Reader, list: i16, read_item: &mut dyn FnMut(&mut Reader, usize) -> Read) -> Read {
    let mut id = 0;
    while let Some(kind) = reader.field(&mut id)? {
        if id == list && kind == LIST {
            (0..reader.list()?.length).try_for_each(|index| read_item(reader, index))?;
        } else {
            reader.skip(kind)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_column_with_keys_is_encrypted() {
        let plain = b"\x3c\x15\x02\x00\x00";
        let encrypted = b"\x3c\x15\x02\x00\x5c\x1c\x00\x00\x00";
        let footer = [&b"\x49\x1c\x19\x3c"[..], plain, encrypted, plain, b"\x00\x00"].concat();
        assert_eq!(Vec::from_iter(encrypted_leaves(&footer)), [1]);
    }
}
