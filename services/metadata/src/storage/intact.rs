//! Finding damage in bytes on their way from the object store.

use std::ops::Range;

use braid_types::second_read;
use bytes::Bytes;
use futures::future::try_join_all;
use md5::{Digest, Md5};

/// Returns whether the first bytes of an object have this checksum, or else are read alike again. Not every entity tag is an MD5.
pub(crate) async fn is_intact<E, F: Future<Output = Result<Bytes, E>>>(
    bytes: &[u8],
    checksum: &str,
    read: impl Fn(Range<u64>) -> F,
) -> Result<bool, E> {
    if hex::encode(Md5::digest(bytes)) == checksum {
        return Ok(true);
    }
    let length = bytes.len() as u64;
    let halves: Vec<_> = second_read::ranges(&(0..length), length).into_iter().map(read).collect();
    Ok(try_join_all(halves).await?.concat() == bytes)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::ready;

    use futures::FutureExt;

    use super::*;

    /// Returns the verdict, and the number of further reads. A store that is faulty flips the middle of each response.
    fn check(stored: &[u8], checksum: &str, is_faulty: bool) -> (bool, u32) {
        let reads = Cell::new(0);
        let send = |range: Range<u64>| {
            let mut sent = stored[range.start as usize..range.end as usize].to_vec();
            if is_faulty {
                sent[(range.end - range.start) as usize / 2] ^= 1;
            }
            Bytes::from(sent)
        };
        let read = |range: Range<u64>| {
            assert!(!range.is_empty());
            reads.set(reads.get() + 1);
            ready(Ok::<_, ()>(send(range)))
        };
        let first = send(0..stored.len() as u64);
        (is_intact(&first, checksum, read).now_or_never().unwrap().unwrap(), reads.get())
    }

    #[test]
    fn only_bytes_without_their_md5_are_read_again() {
        assert_eq!(check(b"rows", &hex::encode(Md5::digest(b"rows")), false), (true, 0));
        assert_eq!(
            [&b""[..], b"r", b"rows"].map(|stored| check(stored, "tag-2", false)),
            [(true, 0), (true, 1), (true, 2)]
        );
    }

    #[test]
    fn the_same_damage_in_each_response_is_found() {
        assert!((2..100).all(|length| !check(&vec![7; length], "tag-2", true).0));
    }
}
