//! Comparing the data of files with versions.
//!
//! A checksum that matches is proof. One that does not may be no hash of the data at all, as with KMS
//! encryption, in directory buckets, and for parts of an unusual size. If such a file has the size and the time
//! of its object, the object is downloaded and compared, up to the first byte that differs.

use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_client::{Body, Client, Download, TransferError};
use braid_types::{Code, ObjectPath, RefExpression};
use futures::{StreamExt, TryStreamExt, stream};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::failure::Failure;
use crate::transfer::Meter;
use crate::working_copy::link::Source;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;

/// Number of files read concurrently.
pub(super) const READ_AT_A_TIME: usize = 8;

/// Number of bytes of a file and an object that are compared at a time.
const CHUNK_BYTES: usize = 256 << 10;

/// Result of comparing a file with a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Likeness {
    Same,
    Other,
    /// Only the object can tell, and it cannot be read.
    Unknown,
    /// The file no longer exists.
    Gone,
}

/// A file, and the version to compare it with.
#[derive(Debug, Clone)]
pub(crate) struct Pair {
    pub(crate) path: String,
    pub(crate) stamp: Stamp,
    pub(crate) version: Version,
}

/// The place of the objects whose versions are compared.
pub(crate) struct Objects<'a> {
    pub(crate) client: &'a Client,
    pub(crate) source: &'a Source,
    /// The refs that may have a version.
    pub(crate) references: Vec<RefExpression>,
}

/// Compares the files of a folder with versions.
pub(crate) struct Comparer<'a> {
    folder: &'a Path,
    objects: Option<Objects<'a>>,
    /// Whether the server could not be reached, so that it is not asked for each file.
    is_offline: AtomicBool,
}

impl<'a> Comparer<'a> {
    pub(crate) fn new(folder: &'a Path, objects: Option<Objects<'a>>) -> Self {
        Self { folder, objects, is_offline: AtomicBool::new(false) }
    }

    /// Compares files and passes each result to `take`. `meter` starts a progress bar for a number of bytes.
    ///
    /// # Errors
    /// [`Failure::Local`] if a file cannot be read.
    pub(crate) async fn compare_all(
        &self,
        pairs: Vec<Pair>,
        meter: impl FnOnce(u64) -> Meter,
        mut take: impl FnMut(Pair, Likeness),
    ) -> Result<(), Failure> {
        if pairs.is_empty() {
            return Ok(());
        }
        let meter = meter(pairs.iter().map(|pair| pair.stamp.size).sum());
        let compared = stream::iter(pairs).map(|pair| async move {
            let likeness = Box::pin(self.compare(&pair)).await;
            let likeness = likeness.map_err(Failure::local(format!("read '{}'", pair.path)))?;
            Ok::<_, Failure>((pair, likeness))
        });
        let mut compared = compared.buffer_unordered(READ_AT_A_TIME);
        while let Some((pair, likeness)) = compared.try_next().await? {
            meter.advance(pair.stamp.size);
            take(pair, likeness);
        }
        meter.finish();
        Ok(())
    }

    async fn compare(&self, pair: &Pair) -> io::Result<Likeness> {
        let Pair { path, stamp, version } = pair;
        if stamp.size != version.size {
            return Ok(Likeness::Other);
        }
        let body = match Body::open(self.folder.join(path)).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Likeness::Gone),
            body => body?,
        };
        if body.has_checksum(&version.checksum).await? {
            return Ok(Likeness::Same);
        }
        let has_time = stamp.modified_seconds() == version.modified;
        if has_time && (stamp.is_whole_second() || !version.has_md5()) {
            return self.compare_with_object(pair).await;
        }
        Ok(Likeness::Other)
    }

    async fn compare_with_object(&self, pair: &Pair) -> io::Result<Likeness> {
        let Some(objects) = &self.objects else { return Ok(Likeness::Unknown) };
        let Some((reference, download)) = self.find(objects, pair).await else {
            return Ok(Likeness::Unknown);
        };
        let file = tokio::fs::File::open(self.folder.join(&pair.path)).await?;
        let (mut writer, reader) = tokio::io::duplex(CHUNK_BYTES);
        let fetched = async move {
            Box::pin(objects.client.get(&objects.source.repository, reference, download, &mut writer, None))
                .await
        };
        let (fetched, is_same) = tokio::join!(fetched, is_same_data(reader, file));
        Ok(match (fetched, is_same?) {
            (Ok(()), true) => Likeness::Same,
            // The comparison stops reading at the first difference.
            (Ok(()) | Err(TransferError::Sink { .. }), _) => Likeness::Other,
            (Err(_), _) => Likeness::Unknown,
        })
    }

    /// Returns the download of the pair's version.
    async fn find<'b>(&self, objects: &'b Objects<'_>, pair: &Pair) -> Option<(&'b RefExpression, Download)> {
        let Source { repository, prefix, .. } = objects.source;
        let path = ObjectPath::existing(format!("{prefix}{}", pair.path)).ok()?;
        for reference in &objects.references {
            if self.is_offline.load(Ordering::Relaxed) {
                break;
            }
            match objects.client.get_download_url(repository, reference, &path).await {
                Ok(download) if Version::of(&download.object.entry).is_same_data(&pair.version) => {
                    return Some((reference, download));
                }
                Err(error) if error.is_retryable() || error.code() == Code::Unauthenticated => {
                    self.is_offline.store(true, Ordering::Relaxed);
                }
                _ => {}
            }
        }
        None
    }
}

async fn is_same_data(
    mut one: impl AsyncRead + Unpin,
    mut other: impl AsyncRead + Unpin,
) -> io::Result<bool> {
    let (mut chunk, mut other_chunk) = (vec![0; CHUNK_BYTES], vec![0; CHUNK_BYTES]);
    loop {
        let read = one.read(&mut chunk).await?;
        if read == 0 {
            return Ok(other.read(&mut other_chunk).await? == 0);
        }
        match other.read_exact(&mut other_chunk[..read]).await {
            Ok(_) if chunk[..read] == other_chunk[..read] => {}
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => return Err(error),
            _ => return Ok(false),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn data_is_compared_to_its_end() {
        let long = vec![7; CHUNK_BYTES + 1];
        let other = [&long[1..], &[8]].concat();
        assert!(is_same_data(&long[..], &long[..]).await.unwrap());
        for (one, other) in [(&long[..], &other[..]), (&long[..], &long[1..]), (&long[1..], &long[..])] {
            assert!(!is_same_data(one, other).await.unwrap());
        }
    }
}
