//! Tables that keep their decoded blocks.

use super::support::*;
use crate::{Compression, Table, WriterOptions};

fn first_value(table: &Table) -> bytes::Bytes {
    let mut cursor = table.cursor();
    cursor.next().unwrap();
    cursor.value().unwrap()
}

#[test]
fn a_block_is_decoded_once_and_its_size_is_known_beforehand() {
    let records: Records =
        (0..2000).map(|number| (format!("{number:08}").into_bytes(), vec![b'v'; 100])).collect();
    for compression in [Compression::Snappy, Compression::Zstd { level: 1 }] {
        let table = open(write(&records, WriterOptions { compression, ..WriterOptions::default() })).unwrap();
        let keeping = table.keeping_blocks();
        for _ in 0..2 {
            assert_eq!(scan(&keeping), scan(&table));
            check_lookups(&keeping, &records);
        }
        let [kept, again, plain] = [&keeping, &keeping.clone(), &table].map(first_value);
        assert_eq!(kept.as_ptr(), again.as_ptr());
        assert_ne!(kept.as_ptr(), plain.as_ptr());

        let blocks = (0..table.index().blocks()).map(|block| table.data_block(block).unwrap());
        let bytes: usize = blocks.map(|block| block.memory_bytes()).sum();
        assert!((bytes..bytes + bytes / 20).contains(&table.decoded_bytes()), "{bytes}");
    }
}

#[test]
fn a_damaged_block_is_refused_every_time() {
    let mut file = write(&numbered(500), WriterOptions::default());
    file[3] ^= 1;
    let keeping = open(file).unwrap().keeping_blocks();
    assert!(scan(&keeping).is_err() && scan(&keeping).is_err());
}
