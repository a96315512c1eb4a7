//! Resuming a transfer: existing files are neither uploaded nor downloaded again.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;
use tempfile::TempDir;

use super::lake::{Lake, Reply};
use super::running::{Ran, braid, ran};

fn folder(files: &[(&str, &str)]) -> (TempDir, String) {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    let shown = folder.path().to_str().unwrap().to_owned();
    (folder, shown)
}

fn many(count: usize) -> (TempDir, String) {
    let names: Vec<String> = (0..count).map(|number| format!("{number:04}")).collect();
    folder(&names.iter().map(|name| (name.as_str(), name.as_str())).collect::<Vec<_>>())
}

async fn put(lake: &Lake, folder: &str, option: &str) -> Ran {
    ran(lake, &["put", folder, "braid://lake/main/d/", option]).await
}

fn asked_for(lake: &Lake) -> Vec<String> {
    let uploads: Vec<proto::CreateUploadsRequest> = lake.asked("ObjectService/CreateUploads");
    let mut paths: Vec<_> =
        uploads.into_iter().flat_map(|asked| asked.targets).map(|target| target.path).collect();
    paths.sort();
    paths
}

#[tokio::test]
async fn changed_files_alone_are_uploaded_again() {
    let there = [("d/same", "1"), ("d/shorter", "12"), ("d/other", "a"), ("d/elsewhere", "x")];
    let lake = Lake::start().await.with_md5().with(&there);
    let (_folder, files) = folder(&[("same", "1"), ("shorter", "1"), ("other", "b"), ("new", "")]);
    let sent = put(&lake, &files, "--changed").await;
    assert_eq!(sent.exit, Exit::Done, "{}", sent.stderr);
    assert_eq!(asked_for(&lake), ["d/new", "d/other", "d/shorter"]);
    assert!(sent.stdout.ends_with("uploaded 3 files (2 B), skipped 1\n"), "{}", sent.stdout);
    let again = ran(&lake, &["put", &files, "braid://lake/main/d/", "--changed", "-o", "json"]).await;
    let skipped = again.json().into_iter().filter(|line| line["outcome"] == "skipped");
    assert!(skipped.clone().all(|line| line["reason"] == "unchanged"));
    assert_eq!((skipped.count(), again.json()[4]["summary"]["skipped"].as_u64()), (4, Some(4)));
}

#[tokio::test]
async fn what_is_there_is_found_by_one_call_for_a_thousand_files() {
    for option in ["--changed", "--if-absent"] {
        let lake = Lake::start().await.with_md5();
        let (_folder, files) = many(1_001);
        assert_eq!(put(&lake, &files, option).await.exit, Exit::Done);
        let before = lake.calls();
        let again = put(&lake, &files, option).await;
        assert_eq!((again.exit, again.stderr.as_str()), (Exit::Done, ""));
        assert_eq!(again.stdout, "uploaded 0 files (0 B), skipped 1001\n");
        assert_eq!(lake.calls() - before, 2, "{option}");
    }
}

#[tokio::test]
async fn objects_that_come_meanwhile_cost_few_calls_and_are_skipped() {
    let lake = Lake::start().await;
    let (_folder, files) = many(300);
    put(&lake, &files, "--if-absent").await;
    let nothing = vec![proto::ObjectSummary::default(); 300];
    lake.on(
        "ObjectService/StatObjects",
        Reply::ok(&proto::StatObjectsResponse { objects: nothing, results: Vec::new() }),
    );
    let before = lake.calls();
    let again = put(&lake, &files, "--if-absent").await;
    assert_eq!((again.exit, again.stderr.as_str()), (Exit::Done, ""));
    assert_eq!(again.stdout, "uploaded 0 files (0 B), skipped 300\n");
    assert!(lake.calls() - before <= 10, "{} calls", lake.calls() - before);
}

#[tokio::test]
async fn files_refused_before_they_are_sent_are_named() {
    let lake = Lake::start().await;
    let (_folder, files) = many(100);
    for number in (0..100).step_by(10) {
        lake.refuse(&format!("d/{number:04}"));
    }
    let sent = put(&lake, &files, "--quiet").await;
    assert_eq!((sent.exit, lake.paths().len()), (Exit::Partial, 90));
    assert_eq!(sent.stderr.lines().count(), 10, "{}", sent.stderr);
}

#[tokio::test]
async fn a_single_file_is_compared_or_refused_before_it_is_sent() {
    let lake = Lake::start().await.with_md5().with(&[("a", "1")]);
    let (_folder, files) = folder(&[("a", "1"), ("b", "2")]);
    let put = async |name: &str, option: &str| {
        ran(&lake, &["put", &format!("{files}/{name}"), "braid://lake/main/a", option]).await
    };
    let same = put("a", "--changed").await;
    assert_eq!((same.exit, same.stdout.as_str()), (Exit::Done, "skipped: a: unchanged\n"));
    let refused = put("b", "--if-absent").await;
    assert_eq!(
        (refused.exit, refused.stderr.as_str()),
        (Exit::Refused, "error: an object already exists at 'a'\n")
    );
    assert!(lake.asked::<proto::CreateUploadRequest>("ObjectService/CreateUpload").is_empty());
    assert_eq!(put("b", "--changed").await.exit, Exit::Done);
    assert_eq!(lake.objects()[0].1, "2");
}

#[tokio::test]
async fn an_interrupted_upload_keeps_what_was_sent_and_tells_how_to_go_on() {
    let lake = Lake::start().await;
    let (_folder, files) = folder(&[("a", "1"), ("b", "2"), ("c", "3")]);
    lake.stall_uploads_after(2);
    let told = Arc::clone(&lake.half_sent);
    let interrupted = async move { told.acquire().await.unwrap().forget() };
    // One at a time, so that the third file does not start before the others are recorded.
    let words = ["put", &files, "braid://lake/main/d/", "--parallel", "1"];
    let sent = Box::pin(braid(&lake, &words).interrupted(interrupted).run()).await;
    assert_eq!((sent.exit, lake.paths().len()), (Exit::Interrupted, 2));
    let command = format!("braid put {files} braid://lake/main/d/ --parallel 1 --changed");
    let expected =
        format!("error: interrupted\nhint: uploaded 2 files (2 B); to transfer the rest: {command}\n");
    assert_eq!(sent.stderr, expected);
}

#[tokio::test]
async fn files_that_are_there_are_not_downloaded_again() {
    let lake = Lake::start().await.with_md5().with(&[("d/same", "1"), ("d/other", "2"), ("d/new", "3")]);
    let (_folder, target) = folder(&[("same", "1"), ("other", "x")]);
    let got = ran(&lake, &["get", "braid://lake/main/d/", &target, "--changed"]).await;
    assert_eq!(got.exit, Exit::Done, "{}", got.stderr);
    assert!(got.stdout.ends_with("downloaded 2 files (2 B), skipped 1\n"), "{}", got.stdout);
    assert_eq!(fs::read_to_string(Path::new(&target).join("other")).unwrap(), "2");
    let single = ran(&lake, &["get", "braid://lake/main/d/same", &target, "--changed"]).await;
    assert_eq!(single.stdout, "skipped: d/same: unchanged\n");
}

#[tokio::test]
async fn a_refusal_of_all_files_ends_the_upload() {
    let lake = Lake::start().await;
    let missing = Error::new(Code::BranchNotFound, "main", "there is no branch 'main'");
    lake.on("ObjectService/StatObjects", Reply::error(missing));
    let (_folder, files) = folder(&[("a", "1")]);
    let sent = put(&lake, &files, "--changed").await;
    assert_eq!((sent.exit, sent.stderr.as_str()), (Exit::Refused, "error: there is no branch 'main'\n"));
}
