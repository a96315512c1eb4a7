//! Large downloads that go on where an earlier command has stopped.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use braid_cli::Exit;
use braid_client::ResumableFile;

use super::lake::Lake;
use super::running::{braid, ran};

const SIZE: usize = ResumableFile::MIN_BYTES as usize;
const SECOND_HALF: &str = "bytes=4194304-8388607";

fn locate_unfinished(folder: &Path) -> PathBuf {
    folder.join(ResumableFile::derive_name("large".as_ref()))
}

/// Runs a command until it has recorded the first half of `d/large`, which is four blocks, in `folder`.
async fn interrupt(lake: &Lake, words: &[&str], folder: &Path) {
    lake.stall("d/large");
    let unfinished = locate_unfinished(folder);
    let has_half = move || {
        fs::read(&unfinished)
            .is_ok_and(|data| data.get(SIZE + 12..SIZE + 16).is_some_and(|crc| crc != [0; 4]))
    };
    let interrupted = async move {
        while !has_half() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    assert_eq!(Box::pin(braid(lake, words).interrupted(interrupted).run()).await.exit, Exit::Interrupted);
    assert!(!folder.join("large").exists());
    // The last write may still have the lock.
    fs::File::open(locate_unfinished(folder)).unwrap().lock().unwrap();
    lake.end_stalls();
    assert_eq!(lake.take_ranges(), [""]);
}

/// Returns whether the command says that it has kept the first half.
async fn finish(lake: &Lake, words: &[&str], folder: &Path, data: &str) -> bool {
    let finished = ran(lake, words).await;
    assert_eq!(finished.exit, Exit::Done, "{finished:?}");
    assert!(fs::read(folder.join("large")).unwrap() == data.as_bytes());
    finished.stderr.contains("resumed an interrupted download, which already had 4.0 MiB")
}

#[tokio::test]
async fn get_and_clone_fetch_only_the_rest() {
    let data = "0123456\n".repeat(SIZE / 8);
    let lake = Lake::start().await.with(&[("d/large", &data)]);
    for (command, source, below) in [
        ("get", "braid://lake/main/d/large", ""),
        ("get", "braid://lake/main/", "d"),
        ("clone", "braid://lake/main/", "d"),
    ] {
        let target = tempfile::tempdir().unwrap();
        let (words, folder) = ([command, source, target.path().to_str().unwrap()], target.path().join(below));
        interrupt(&lake, &words, &folder).await;
        assert!(finish(&lake, &words, &folder, &data).await, "{words:?}");
        assert_eq!(lake.take_ranges(), ["", SECOND_HALF], "{words:?}");
        assert!(!locate_unfinished(&folder).exists());
    }
}

#[tokio::test]
async fn a_download_that_only_an_md5_verifies_goes_on_unless_its_object_has_changed() {
    let (old, new) = ("1".repeat(SIZE), "2".repeat(SIZE));
    for (data, ranges) in [(&old, ["", SECOND_HALF]), (&new, ["", ""])] {
        let (lake, target) =
            (Lake::start().await.with_md5().with(&[("d/large", &old)]), tempfile::tempdir().unwrap());
        let words = ["get", "braid://lake/main/d/", target.path().to_str().unwrap()];
        interrupt(&lake, &words, target.path()).await;
        let lake = if *data == old { lake } else { lake.with(&[("d/large", data)]) };
        assert_eq!(finish(&lake, &words, target.path(), data).await, *data == old);
        assert_eq!(lake.take_ranges(), ranges);
        assert_eq!(fs::read_dir(target.path()).unwrap().count(), 1);
    }
}

#[tokio::test]
async fn a_download_leaves_the_file_of_another_one_alone() {
    let (data, target) = ("1".repeat(SIZE), tempfile::tempdir().unwrap());
    let lake = Lake::start().await.with(&[("d/large", &data)]);
    let _other = ResumableFile::open(fs::File::open(target.path()).unwrap(), "large".as_ref()).unwrap();
    finish(&lake, &["get", "braid://lake/main/d/", target.path().to_str().unwrap()], target.path(), &data)
        .await;
    assert_eq!(fs::metadata(locate_unfinished(target.path())).unwrap().len(), 0);
}
