//! Downloads that go on in a later run, in blocks of three bytes.

use std::fs;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Mutex};

use braid_types::Code;
use bytes::Bytes;
use tempfile::NamedTempFile;

use super::file::{DATA, IN_PARTS, ranges, store};
use super::store::{Act, Store, md5, path, reference, repository};
use crate::transfer::blocks::BlockRecord;
use crate::transfer::resume::DownloadSizes;
use crate::transfer::writer::FileWriter;
use crate::{ResumableFile, TransferError};

const SIZES: DownloadSizes = DownloadSizes { block: 3, smallest_range: 100 };

/// Downloads into `file`. Returns the progress that was reported.
async fn download(store: &Store, file: &NamedTempFile) -> Result<Vec<u64>, TransferError> {
    let (client, told) = (store.client(), Arc::new(Mutex::new(Vec::new())));
    let telling = Arc::clone(&told);
    let progress = Arc::new(move |moved| telling.lock().unwrap().push(moved));
    let download = client.get_download_url(&repository(), &reference(), &path()).await.unwrap();
    let at = (&repository(), &reference());
    Box::pin(client.get_in_blocks(at, download, file.as_file(), Some(progress), SIZES)).await?;
    Ok(std::mem::take(&mut *told.lock().unwrap()))
}

/// Starts a store that sends the beginning of an object of `length` bytes, and then is unavailable.
async fn start_failing(data: &'static [u8], length: usize, tag: &str) -> Store {
    let data = Bytes::from_static(data);
    let first = Act::GiveAndBreak { status: 200, length: length as u64, data, tag: tag.to_owned() };
    Store::start(std::iter::once(first).chain((0..20).map(|_| Act::Status(503))).collect()).await
}

/// Returns the file of a download from `place` that has received seven bytes.
async fn interrupt(place: &str) -> NamedTempFile {
    let (store, file) =
        (start_failing(b"1234567", DATA.len(), IN_PARTS).await, NamedTempFile::new().unwrap());
    store.offer_download_at("one", place, DATA, IN_PARTS, 60);
    download(&store, &file).await.unwrap_err();
    file
}

/// Returns the file of a download that has recorded `data` as the beginning of an object with this checksum and ETag.
async fn record(data: &'static [u8], checksum: &str, etag: &str) -> NamedTempFile {
    let (store, file) = (Store::start(Vec::new()).await, NamedTempFile::new().unwrap());
    store.offer_download("one", DATA, checksum, 60);
    let download = store.client().get_download_url(&repository(), &reference(), &path()).await.unwrap();
    let opened = Arc::new(file.reopen().unwrap());
    let record = BlockRecord::new(&opened, &download.object.entry, etag, SIZES.block);
    record.reset().unwrap();
    FileWriter::new(opened, Some(record)).spawn_write(Bytes::from_static(data)).await.unwrap().unwrap();
    file
}

/// Finishes a download from a sound store. Returns the ranges that were asked for.
async fn finish(file: &NamedTempFile, etag: &str, has_crc: bool) -> Vec<String> {
    let store = store(etag, move |_, answer| answer.crc = answer.crc.filter(|_| has_crc)).await;
    download(&store, file).await.unwrap();
    assert_eq!(fs::read(file.path()).unwrap(), DATA);
    ranges(&store)
}

#[tokio::test]
async fn a_later_run_asks_only_for_the_missing_blocks() {
    let (file, store) = (interrupt("x").await, store(IN_PARTS, |_, _| {}).await);
    let told = download(&store, &file).await.unwrap();
    assert_eq!((told.first(), told.last()), (Some(&6), Some(&9)));
    assert_eq!(fs::read(file.path()).unwrap(), DATA);
    assert_eq!(ranges(&store), ["", "bytes=6-8"]);
}

#[tokio::test]
async fn a_block_that_the_disk_has_lost_comes_again_also_without_a_checksum() {
    let file = interrupt("x").await;
    file.as_file().write_all_at(&[0], 1).unwrap();
    assert_eq!(finish(&file, IN_PARTS, false).await, ["", "bytes=0-2", "bytes=6-8"]);
}

#[tokio::test]
async fn blocks_of_another_address_or_etag_are_not_used() {
    assert_eq!(finish(&interrupt("y").await, IN_PARTS, false).await, ["", ""]);
    let of_other_etag = record(b"abcdef", IN_PARTS, &IN_PARTS.replace("-2", "-3")).await;
    assert_eq!(finish(&of_other_etag, IN_PARTS, false).await, ["", ""]);
}

#[tokio::test]
async fn a_file_that_fails_its_crc_or_md5_starts_again() {
    let whole = md5(DATA);
    for (etag, has_crc) in [(IN_PARTS, true), (whole.as_str(), false)] {
        assert_eq!(finish(&record(b"123456", etag, etag).await, etag, has_crc).await, ["", "bytes=6-8"]);
        assert_eq!(finish(&record(b"123450", etag, etag).await, etag, has_crc).await, ["", "", "bytes=6-8"]);
    }
}

#[tokio::test]
async fn damage_in_the_store_fails_a_resumed_download() {
    let (file, store) = (interrupt("x").await, store(IN_PARTS, |_, answer| answer.data[0] ^= 1).await);
    let failed = download(&store, &file).await.unwrap_err();
    assert!(matches!(&failed, TransferError::Service(error) if error.code() == Code::Corrupt), "{failed}");
}

#[tokio::test]
async fn a_destination_is_replaced_by_a_success_and_only_what_can_be_resumed_stays_beside_it() {
    let folder = tempfile::tempdir().unwrap();
    let destination = folder.path().join("a");
    let run = async |store: Store, data: &[u8]| {
        store.offer_download("one", data, IN_PARTS, 60);
        let (client, at) = (store.client(), (repository(), reference(), path()));
        let ended = Box::pin(client.download_file(&at.0, &at.1, &at.2, &destination, None)).await;
        (ended.is_ok(), fs::read_dir(folder.path()).unwrap().count(), fs::read(&destination).unwrap())
    };
    fs::write(&destination, "old").unwrap();
    let (large, old) = (vec![0; ResumableFile::MIN_BYTES as usize], b"old".to_vec());
    assert_eq!(run(start_failing(b"1", DATA.len(), IN_PARTS).await, DATA).await, (false, 1, old.clone()));
    assert_eq!(run(start_failing(b"1", large.len(), IN_PARTS).await, &large).await, (false, 2, old.clone()));
    assert_eq!(run(Store::start(vec![Act::Status(404)]).await, &large).await, (false, 1, old.clone()));
    assert_eq!(run(start_failing(b"1", large.len(), IN_PARTS).await, &large).await, (false, 2, old));
    let sound = Store::start(vec![Act::Give(200, Bytes::from_static(DATA), IN_PARTS.to_owned())]).await;
    assert_eq!(run(sound, DATA).await, (true, 1, DATA.to_vec()));
}
