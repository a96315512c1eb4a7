//! Which objects a clone takes for identical.

use std::fs;

use braid_cli::Exit;

use super::lake::Lake;
use super::running::ran;

/// Clones these objects, and checks the files. Returns the number of requests to the store.
async fn count_downloads(lake: Lake, objects: &[(&str, &str)]) -> usize {
    let (lake, folder) = (lake.with(objects), tempfile::tempdir().unwrap());
    let cloned = ran(&lake, &["clone", "braid://lake/main/", folder.path().to_str().unwrap()]).await;
    assert_eq!(cloned.exit, Exit::Done, "{cloned:?}");
    for (path, text) in objects {
        assert_eq!(fs::read_to_string(folder.path().join(path)).unwrap(), *text);
    }
    lake.take_ranges().len()
}

#[tokio::test]
async fn separate_uploads_with_one_md5_are_downloaded_once() {
    let objects = [("a", "1"), ("b", "2"), ("c", "1"), ("d/e", "1")];
    assert_eq!(count_downloads(Lake::start().await.with_md5(), &objects).await, 2);
}

#[tokio::test]
async fn a_checksum_that_is_no_hash_of_the_data_proves_nothing() {
    for tag in ["claimed", "0123456789abcdef0123456789abcdef-2"] {
        let lake = Lake::start().await.with_one_tag(tag);
        assert_eq!(count_downloads(lake, &[("a", "1"), ("b", "2"), ("c", "3")]).await, 3, "{tag}");
    }
}
