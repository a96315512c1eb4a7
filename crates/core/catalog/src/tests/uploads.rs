use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_policy::PathFilter;
use braid_types::{Code, Time};

use crate::operation::refs::uploads::{
    ListUploads, UploadName, find_upload_with_notes, get_upload, list_uploads, note_parts, put_upload,
    remove_upload,
};
use crate::record::upload::{CompletedUpload, UploadRecord};
use crate::testing::lake::*;
use crate::testing::uploads::{begin, id, record};

async fn listed(lake: &Lake, prefix: &str, after: Option<(&str, Option<&str>)>, limit: usize) -> Vec<String> {
    let after = after.map(|(path, id)| (path.to_owned(), id.map(str::to_owned)));
    let (repository, prefix) = (id(lake).await, prefix.to_owned());
    let list = ListUploads { repository, branch: branch("main"), prefix, after, limit };
    let found = list_uploads(&lake.catalog, &PathFilter::ALL, &list).await.unwrap();
    found.into_iter().map(|(place, _)| format!("{}:{}", place.path, place.upload)).collect()
}

#[tokio::test]
async fn uploads_are_listed_by_path_and_id_from_anywhere() {
    let lake = Lake::new().await;
    lake.branch("dev", "main").await;
    for (on, at, upload) in [
        ("main", "b/1", "2"),
        ("main", "b/1", "1"),
        ("main", "a", "3"),
        ("main", "b/11", "0"),
        ("dev", "b/1", "9"),
    ] {
        begin(&lake, on, at, upload).await;
    }
    assert_eq!(listed(&lake, "", None, 10).await, ["a:3", "b/1:1", "b/1:2", "b/11:0"]);
    assert_eq!(listed(&lake, "b/", None, 2).await, ["b/1:1", "b/1:2"]);
    assert_eq!(listed(&lake, "", Some(("b/1", None)), 10).await, ["b/11:0"]);
    assert_eq!(listed(&lake, "", Some(("b/1", Some("1"))), 10).await, ["b/1:2", "b/11:0"]);
    assert_eq!(listed(&lake, "b/", Some(("a", None)), 10).await, ["b/1:1", "b/1:2", "b/11:0"]);
}

#[tokio::test]
async fn a_completed_upload_is_found_but_not_listed() {
    let lake = Lake::new().await;
    let place = begin(&lake, "main", "a", "1").await;
    let completed =
        CompletedUpload { etag: "e-1".to_owned(), size: 5, mtime: Time::from_seconds(3), parts: None };
    let record = UploadRecord { completed: Some(completed), ..record(lake.catalog.now()) };
    put_upload(&lake.catalog, &place, &record).await.unwrap();
    assert_eq!(get_upload(&lake.catalog, &place).await.unwrap(), record);
    assert!(listed(&lake, "", None, 10).await.is_empty());
    remove_upload(&lake.catalog, &place).await.unwrap();
    assert_eq!(get_upload(&lake.catalog, &place).await.unwrap_err().code(), Code::UploadNotFound);
}

#[tokio::test]
async fn a_known_upload_is_read_together_with_the_notes_on_its_parts() {
    let (lake, repository, lifetime) = (Lake::new().await, repo(), Duration::from_secs(60));
    let place = begin(&lake, "main", "a", "1").await;
    let name = UploadName { repository: &repository, branch: &place.branch, path: &place.path, id: "1" };
    note_parts(&lake.catalog, name, lifetime, &[((1, "tag"), &b"note"[..])]).await.unwrap();
    let (gets, parts) = (&lake.world.counters.gets, [(1, "tag"), (2, "other")]);
    gets.store(0, Ordering::Relaxed);
    let (_, notes) = find_upload_with_notes(&lake.catalog, name, lifetime, &parts).await.unwrap();
    assert_eq!(gets.load(Ordering::Relaxed), 1);
    assert_eq!(notes, ["note", ""]);

    let other = lake.restarted();
    assert_eq!(find_upload_with_notes(&other.catalog, name, lifetime, &parts).await.unwrap().1, notes);
    remove_upload(&other.catalog, &place).await.unwrap();
    let refused = find_upload_with_notes(&lake.catalog, name, lifetime, &parts).await.unwrap_err();
    assert_eq!(refused.code(), Code::UploadNotFound);
}
