//! Comparing local data with the checksum of an object.
//!
//! A checksum is the entity tag that the object store assigned. For a single upload it is the MD5 of the
//! data. For a multipart upload it is the MD5 of the parts' MD5s, a dash and the number of parts, and so
//! depends on the part size. The part size is not recorded, so every common size that yields this number of
//! parts is tried.

use std::io;

use braid_types::integrity::looks_like_md5;
use md5::{Digest, Md5};

use super::body::Body;
use super::parts::part_bytes;

/// Part sizes of common S3 clients, in MiB. Some double them for large files.
const USUAL_PARTS: [u64; 17] = [5, 8, 10, 15, 16, 20, 25, 32, 50, 64, 100, 128, 200, 256, 500, 512, 1024];

impl Body {
    /// Returns whether an object with this `checksum` has the same data.
    ///
    /// `true` is certain. `false` may also mean that the checksum cannot be compared: it is not an MD5, as
    /// with KMS encryption, or its upload had an unusual part size. The data is read once, and not held in
    /// memory.
    ///
    /// # Errors
    /// Those of reading the data.
    pub async fn has_checksum(&self, checksum: &str) -> io::Result<bool> {
        Ok(self.compute_checksums_like(checksum).await?.contains(&checksum.to_ascii_lowercase()))
    }

    /// Returns the checksums that the data may have if it is uploaded in as many parts as the object with the checksum
    /// `example`. So one read compares it with any number of such objects.
    ///
    /// # Errors
    /// Those of reading the data.
    pub async fn compute_checksums_like(&self, example: &str) -> io::Result<Vec<String>> {
        let mut hashes = hashes(self.size(), example);
        if hashes.is_empty() {
            return Ok(Vec::new());
        }
        let body = self.clone();
        let compute = move || {
            body.read_chunks(|chunk| hashes.iter_mut().for_each(|hash| hash.update(chunk)))?;
            Ok(hashes.into_iter().map(Hash::finish).collect())
        };
        tokio::task::spawn_blocking(compute).await.map_err(io::Error::other)?
    }
}

/// Returns the hashes of `size` bytes that may yield `checksum`; empty if it is not an MD5 of data or parts.
fn hashes(size: u64, checksum: &str) -> Vec<Hash> {
    if looks_like_md5(checksum) {
        return vec![Hash::Whole(Md5::new())];
    }
    let parts = checksum.split_once('-').filter(|(md5, _)| looks_like_md5(md5));
    let Some(count) = parts.and_then(|(_, count)| count.parse().ok()) else { return Vec::new() };
    part_sizes(size, count).into_iter().map(|size| Hash::Parts(Parts::of(size))).collect()
}

/// Returns the part sizes with which `total` bytes may have been uploaded in `count` parts.
fn part_sizes(total: u64, count: u64) -> Vec<u64> {
    // The last one is how the SDK for Go enlarges parts.
    let enlarged = [part_bytes(total), total / 10_000 + 1];
    let sizes = USUAL_PARTS.into_iter().map(|size| size << 20).chain(enlarged);
    let mut fitting: Vec<u64> = sizes
        .map(|size| size.min(total.max(1)))
        .filter(|&size| total.div_ceil(size).max(1) == count)
        .collect();
    fitting.sort_unstable();
    fitting.dedup();
    fitting
}

enum Hash {
    Whole(Md5),
    Parts(Parts),
}

impl Hash {
    fn update(&mut self, chunk: &[u8]) {
        match self {
            Self::Whole(md5) => md5.update(chunk),
            Self::Parts(parts) => parts.update(chunk),
        }
    }

    fn finish(self) -> String {
        match self {
            Self::Whole(md5) => hex::encode(md5.finalize()),
            Self::Parts(parts) => parts.finish(),
        }
    }
}

/// The entity tag of a multipart upload whose parts have `size` bytes.
struct Parts {
    size: u64,
    /// Bytes that are still missing in the current part.
    missing: u64,
    current: Md5,
    all: Md5,
    count: u64,
}

impl Parts {
    fn of(size: u64) -> Self {
        Self { size, missing: size, current: Md5::new(), all: Md5::new(), count: 0 }
    }

    fn update(&mut self, mut chunk: &[u8]) {
        while !chunk.is_empty() {
            let taken = chunk.len().min(usize::try_from(self.missing).unwrap_or(usize::MAX));
            let (now, later) = chunk.split_at(taken);
            self.current.update(now);
            self.missing -= taken as u64;
            chunk = later;
            if self.missing == 0 {
                self.end_part();
            }
        }
    }

    fn end_part(&mut self) {
        self.all.update(std::mem::take(&mut self.current).finalize());
        self.missing = self.size;
        self.count += 1;
    }

    fn finish(mut self) -> String {
        if self.missing < self.size || self.count == 0 {
            self.end_part();
        }
        format!("{}-{}", hex::encode(self.all.finalize()), self.count)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use bytes::Bytes;

    use super::*;

    const MIB: usize = 1 << 20;

    /// Returns the entity tag that S3 assigns when `data` is uploaded in parts of `size` bytes.
    fn multipart_tag(data: &[u8], size: usize) -> String {
        let parts: Vec<_> = data.chunks(size).map(Md5::digest).collect();
        format!("{}-{}", hex::encode(Md5::digest(parts.concat())), parts.len())
    }

    async fn has(data: &[u8], checksum: &str) -> bool {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(data).unwrap();
        let in_memory = Body::from(Bytes::copy_from_slice(data)).has_checksum(checksum).await.unwrap();
        assert_eq!(Body::from_file(file).unwrap().has_checksum(checksum).await.unwrap(), in_memory);
        in_memory
    }

    #[tokio::test]
    async fn single_uploads_are_compared_by_md5() {
        assert!(has(b"abc", "900150983cd24fb0d6963f7d28e17f72").await);
        assert!(has(b"abc", "900150983CD24FB0D6963F7D28E17F72").await);
        assert!(has(b"", "d41d8cd98f00b204e9800998ecf8427e").await);
        assert!(!has(b"abd", "900150983cd24fb0d6963f7d28e17f72").await);
    }

    #[test]
    fn tags_of_parts_do_not_depend_on_how_the_data_is_read() {
        let data: Vec<u8> = (0..100).collect();
        for (size, read) in [(7, 3), (10, 25), (25, 10), (100, 100), (200, 60)] {
            let mut parts = Parts::of(size as u64);
            data.chunks(read).for_each(|chunk| parts.update(chunk));
            assert_eq!(parts.finish(), multipart_tag(&data, size), "parts of {size}, read by {read}");
        }
    }

    #[tokio::test]
    async fn multipart_uploads_are_compared_by_a_usual_part_size() {
        let mut data = vec![7; 5 * MIB + 1];
        let tag = multipart_tag(&data, 5 * MIB);
        assert!(Body::from(Bytes::from(data.clone())).has_checksum(&tag).await.unwrap());
        data[1] ^= 1;
        assert!(!Body::from(Bytes::from(data)).has_checksum(&tag).await.unwrap());
        assert!(has(b"", &format!("{}-1", hex::encode(Md5::digest(Md5::digest(b""))))).await);
        assert!(!has(b"abc", &multipart_tag(b"abc", 2)).await, "an unusual size: not equal, but sent again");
    }

    #[tokio::test]
    async fn other_checksums_are_never_equal() {
        for checksum in
            ["", "tag", "-", "900150983cd24fb0d6963f7d28e17f7", "900150983cd24fb0d6963f7d28e17f72-x"]
        {
            assert!(!has(b"abc", checksum).await, "{checksum}");
        }
    }

    #[test]
    fn files_of_any_size_have_few_part_sizes_to_try() {
        assert_eq!(part_sizes(100 << 20, 7), [15 << 20, 16 << 20]);
        assert_eq!(part_sizes(3, 1), [3]);
        assert!(part_sizes(3, 2).is_empty());
        assert_eq!(part_sizes(1 << 40, 10_000), [(1 << 40) / 10_000 + 1]);
    }
}
