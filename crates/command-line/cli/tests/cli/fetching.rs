//! `get` and `cat`.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::sync::Arc;

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;
use tempfile::TempDir;

use super::lake::{Lake, Reply};
use super::running::{Ran, braid, ran};

/// Returns every file below `folder` with its text, including hidden ones.
fn files(folder: &Path) -> Vec<(String, String)> {
    let entries = walkdir::WalkDir::new(folder).sort_by_file_name().into_iter().map(Result::unwrap);
    let files = entries.filter(|entry| entry.file_type().is_file());
    files
        .map(|entry| {
            let name = entry.path().strip_prefix(folder).unwrap().to_str().unwrap().to_owned();
            (name, fs::read_to_string(entry.path()).unwrap())
        })
        .collect()
}

fn names(folder: &Path) -> Vec<String> {
    files(folder).into_iter().map(|(name, _)| name).collect()
}

fn target() -> (TempDir, String) {
    let outer = tempfile::tempdir().unwrap();
    let target = outer.path().join("in");
    fs::create_dir(&target).unwrap();
    let shown = target.to_str().unwrap().to_owned();
    (outer, shown)
}

async fn get(lake: &Lake, from: &str, to: &str) -> Ran {
    ran(lake, &["get", from, to]).await
}

#[tokio::test]
async fn a_directory_becomes_a_folder() {
    let lake =
        Lake::start().await.with(&[("data/a", "1"), ("data/b/c", "two"), ("data/b/d", ""), ("other", "x")]);
    let (outer, target) = target();
    let got = get(&lake, "braid://lake/main/data/", &target).await;
    assert_eq!(got.exit, Exit::Done, "{}", got.stderr);
    let expected = [("in/a", "1"), ("in/b/c", "two"), ("in/b/d", "")];
    assert_eq!(files(outer.path()), expected.map(|(name, text)| (name.to_owned(), text.to_owned())));
    assert!(got.stdout.ends_with("downloaded 3 files (4 B)\n"), "{}", got.stdout);
    assert!(got.lines().contains(&"data/b/c (3 B)"));
}

#[tokio::test]
async fn hostile_names_are_refused_by_name_and_the_rest_is_fetched() {
    let long = format!("p/{}", "x".repeat(256));
    let hostile = [
        "p/",
        "p/../up",
        "p/.",
        "p//etc/x",
        "p/a//b",
        "p/d/",
        "p/f/g",
        "p/n\0",
        "p/..",
        "p/s/../../../up",
        &long,
    ];
    let good = ["p/f", "p/ok", "p/z/..x", "p/\\..\\x"];
    let objects: Vec<(&str, &str)> = hostile.iter().chain(&good).map(|path| (*path, "data")).collect();
    let lake = Lake::start().await.with(&objects);
    let (outer, target) = target();
    let got = get(&lake, "braid://lake/main/p/", &target).await;
    assert_eq!(got.exit, Exit::Partial);
    assert_eq!(names(outer.path()), ["in/\\..\\x", "in/f", "in/ok", "in/z/..x"]);
    for path in hostile {
        let shown = path.replace('\0', "\\u{0}");
        assert!(got.stderr.contains(&format!("failed: {shown}: ")), "{shown} in {}", got.stderr);
    }
    assert!(got.stdout.contains(&format!("downloaded 4 files (16 B), failed {}", hostile.len())));
}

#[tokio::test]
async fn empty_objects_that_end_in_a_slash_become_folders() {
    let lake =
        Lake::start().await.with(&[("raw/", ""), ("raw/a.csv", "1"), ("raw/empty/", ""), ("raw/x/y/", "")]);
    let (outer, target) = target();
    let got = get(&lake, "braid://lake/main/raw/", &target).await;
    assert_eq!((got.exit, got.stderr.as_str()), (Exit::Done, ""));
    assert!(got.stdout.ends_with("downloaded 1 file (1 B), 3 folders\n"), "{}", got.stdout);
    assert_eq!(names(outer.path()), ["in/a.csv"]);
    assert!(Path::new(&target).join("empty").is_dir() && Path::new(&target).join("x/y").is_dir());
    let alone = get(&lake, "braid://lake/main/raw/empty/", &target).await;
    assert_eq!(alone.exit, Exit::Done, "{}", alone.stderr);
}

#[tokio::test]
async fn patterns_choose_what_is_downloaded() {
    let lake =
        Lake::start().await.with(&[("d/a", "1"), ("d/a/b.csv", "2"), ("d/c.csv", "3"), ("d/c/d", "4")]);
    let (outer, target) = target();
    let words = ["get", "braid://lake/main/d/", &target, "--exclude", "*", "--include", "*.csv"];
    let got = ran(&lake, &words).await;
    assert_eq!(got.exit, Exit::Done, "{}", got.stderr);
    assert_eq!(names(outer.path()), ["in/a/b.csv", "in/c.csv"]);
    let nothing = ran(&lake, &["get", "braid://lake/main/d/", &target, "--exclude", "*"]).await;
    assert_eq!((nothing.exit, nothing.stdout.as_str()), (Exit::Done, "downloaded 0 files (0 B)\n"));
}

#[tokio::test]
async fn what_is_in_the_way_is_named_and_kept() {
    let lake =
        Lake::start().await.with(&[("folder", "new"), ("link", "new"), ("out/x", "new"), ("plain", "new")]);
    let (outer, target) = target();
    let inside = Path::new(&target);
    fs::create_dir(inside.join("folder")).unwrap();
    fs::write(outer.path().join("secret"), "old").unwrap();
    symlink(outer.path().join("secret"), inside.join("link")).unwrap();
    symlink(outer.path(), inside.join("out")).unwrap();
    fs::write(inside.join("plain"), "old").unwrap();
    let got = get(&lake, "braid://lake/main", &target).await;
    assert_eq!(got.exit, Exit::Partial);
    assert!(got.stderr.contains("failed: folder: a folder is in the way"), "{}", got.stderr);
    assert!(got.stderr.contains("failed: link: a symlink is in the way"));
    assert!(got.stderr.contains("failed: out/x: 'out' in its name is a symlink here"));
    let expected = [("in/plain", "new"), ("secret", "old")];
    assert_eq!(files(outer.path()), expected.map(|(name, text)| (name.to_owned(), text.to_owned())));
}

#[tokio::test]
async fn an_interrupt_leaves_no_half_file() {
    let large = "0123456789".repeat(20_000);
    let lake = Lake::start().await.with(&[("d/big", &large), ("d/old", &large), ("d/small", "0123456789")]);
    lake.stall("d/big");
    lake.stall("d/old");
    lake.stall("d/small");
    let (outer, target) = target();
    fs::write(Path::new(&target).join("old"), "kept").unwrap();
    let (told, begun) = (Arc::clone(&lake.half_sent), outer.path().to_owned());
    let interrupted = async move {
        told.acquire_many(3).await.unwrap().forget();
        assert_eq!(names(&begun).len(), 3, "the two large ones are being written beside the old one");
    };
    let got = braid(&lake, &["get", "braid://lake/main/d/", &target]).interrupted(interrupted);
    let got = Box::pin(got.run()).await;
    let advice = format!(
        "downloaded 0 files (0 B); to transfer the rest: braid get braid://lake/main/d/ {target} --changed"
    );
    let expected = format!("error: interrupted\nhint: {advice}\n");
    assert_eq!((got.exit, got.stderr), (Exit::Interrupted, expected));
    assert_eq!(files(outer.path()), [("in/old".to_owned(), "kept".to_owned())]);
}

#[tokio::test]
async fn wrong_data_gets_no_name() {
    let lake = Lake::start().await.with_md5().with(&[("d/bad", "data"), ("d/good", "data")]);
    lake.corrupt("d/bad");
    let (outer, target) = target();
    let got = get(&lake, "braid://lake/main/d/", &target).await;
    assert_eq!(got.exit, Exit::Partial);
    assert!(
        got.stderr.contains("failed: d/bad: the data of 'd/bad' does not match its entry"),
        "{}",
        got.stderr
    );
    assert_eq!(names(outer.path()), ["in/good"]);

    let alone = get(&lake, "braid://lake/main/d/bad", &target).await;
    assert_eq!(alone.exit, Exit::Refused);
    assert_eq!(names(outer.path()), ["in/good"]);
}

#[tokio::test]
async fn a_replaced_file_keeps_its_permissions_but_not_setuid() {
    let lake = Lake::start().await.with(&[("a", "new")]);
    let (_outer, target) = target();
    let file = format!("{target}/a");
    fs::write(&file, "old").unwrap();
    fs::set_permissions(&file, fs::Permissions::from_mode(0o4750)).unwrap();
    assert_eq!(get(&lake, "braid://lake/main/a", &file).await.exit, Exit::Done);
    assert_eq!(fs::read_to_string(&file).unwrap(), "new");
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o7777, 0o750);
}

#[tokio::test]
async fn one_object_goes_to_a_file_a_folder_or_standard_output() {
    let lake = Lake::start().await.with(&[("d/a", "data")]);
    let (outer, target) = target();
    let file = format!("{target}/b");
    for to in [&target, &file] {
        assert_eq!(get(&lake, "braid://lake/main/d/a", to).await.exit, Exit::Done);
    }
    assert_eq!(names(outer.path()), ["in/a", "in/b"]);
    for words in [["get", "braid://lake/main/d/a", "-"], ["cat", "braid://lake/main/d/a", "--quiet"]] {
        assert_eq!(ran(&lake, &words).await.stdout, "data");
    }
    let missing = get(&lake, "braid://lake/main/d/a", &format!("{target}/no/b")).await;
    assert_eq!(missing.exit, Exit::Refused);
    assert!(missing.stderr.contains("cannot open folder"), "{}", missing.stderr);
}

#[tokio::test]
async fn one_object_has_no_name_that_leads_elsewhere() {
    let lake = Lake::start().await.with(&[("d/..", "data")]);
    let (outer, target) = target();
    let got = get(&lake, "braid://lake/main/d/..", &target).await;
    assert_eq!(got.exit, Exit::Refused);
    assert!(got.stderr.contains("'..' is not allowed as a path component"), "{}", got.stderr);
    assert_eq!(get(&lake, "braid://lake/main/d/..", &format!("{target}/named")).await.exit, Exit::Done);
    assert_eq!(names(outer.path()), ["in/named"]);
}

#[tokio::test]
async fn what_was_not_asked_for_is_not_written() {
    let lake = Lake::start().await.with(&[("d/a", "1")]);
    let (outer, target) = target();
    let unasked = first_download(&lake);
    lake.on("ObjectService/StreamDownloads", unasked);
    let got = get(&lake, "braid://lake/main/x/", &target).await;
    assert_eq!(got.exit, Exit::Partial);
    assert!(
        got.stderr.contains("failed: d/a: the server sent a path outside the requested prefix"),
        "{}",
        got.stderr
    );
    assert!(names(outer.path()).is_empty());
}

#[tokio::test]
async fn a_path_without_object_is_a_directory_or_missing() {
    let lake = Lake::start().await.with(&[("d/a", "data")]);
    let (outer, target) = target();
    assert_eq!(get(&lake, "braid://lake/main/d", &target).await.exit, Exit::Done);
    assert_eq!(names(outer.path()), ["in/a"]);
    let missing = get(&lake, "braid://lake/main/x", &target).await;
    assert_eq!((missing.exit, missing.stderr.as_str()), (Exit::Refused, "error: there is no object 'x'\n"));
    let empty = get(&lake, "braid://lake/main/x/", &target).await;
    assert!(empty.stderr.contains("there is nothing under 'braid://lake/main/x/'"), "{}", empty.stderr);
}

#[tokio::test]
async fn a_download_goes_on_at_its_commit_when_its_snapshot_expires() {
    let lake = Lake::start().await.with(&[("d/a", "1"), ("d/b", "2")]);
    let (outer, target) = target();
    let first = Lake::start().await.with(&[("d/a", "1")]);
    let downloads = first_download(&first);
    lake.on(
        "ObjectService/StreamDownloads",
        downloads.then(Error::new(Code::SnapshotExpired, "", "too old")),
    );
    let got = get(&lake, "braid://lake/main/d/", &target).await;
    assert_eq!(got.exit, Exit::Done, "{}", got.stderr);
    assert_eq!(names(outer.path()), ["in/a", "in/b"]);
    let asked: Vec<proto::StreamDownloadsRequest> = lake.asked("ObjectService/StreamDownloads");
    assert_eq!(asked.iter().map(|asked| asked.after.as_str()).collect::<Vec<_>>(), ["", "d/a"]);
}

fn first_download(lake: &Lake) -> Reply {
    let object = proto::Object {
        path: "d/a".into(),
        physical_address: "mem://lake/k1".into(),
        size: 1,
        checksum: "tag-k1".into(),
        mtime: Some(prost_types::Timestamp::default()),
        ..proto::Object::default()
    };
    let expires_at = Some(prost_types::Timestamp { seconds: 4_000_000_000, nanos: 0 });
    let url = format!("{}/data/k1", lake.endpoint());
    let downloads = vec![proto::Download { object: Some(object), url, expires_at, origin: None }];
    Reply::ok(&proto::StreamDownloadsResponse { downloads })
}

#[tokio::test]
async fn a_ref_is_pinned_to_its_commit_where_that_has_the_same_objects() {
    let lake = Lake::start().await.with(&[("d/a", "1")]);
    let (_outer, target) = target();
    let read_as = async |reference: &str| {
        assert_eq!(get(&lake, &format!("braid://lake/{reference}/d/"), &target).await.exit, Exit::Done);
        lake.asked::<proto::StreamDownloadsRequest>("ObjectService/StreamDownloads").pop().unwrap().reference
    };
    assert_eq!(read_as("main").await, "c".repeat(64));
    let asked: Vec<proto::ResolveRefRequest> = lake.asked("RefService/ResolveRef");
    assert_eq!(asked[0].pin_prefix.as_deref(), Some("d/"));
    lake.change_without_commit();
    assert_eq!(read_as("main").await, "main");
    lake.on("RefService/ResolveRef", Reply::error(Error::new(Code::PermissionDenied, "fs:ReadCommit", "no")));
    assert_eq!(read_as("main").await, "main");
}

#[tokio::test]
async fn a_mirror_of_uncommitted_changes_fails_if_it_may_have_kept_a_deleted_object() {
    let lake = Lake::start().await.with(&[("d/a", "1")]);
    let (_outer, target) = target();
    lake.change_without_commit();
    lake.on("ObjectService/StreamObjects", Lake::start().await.with(&[("d/a", "1"), ("d/b", "2")]).listing());
    let got = ran(&lake, &["get", "braid://lake/main/d/", &target, "--delete"]).await;
    assert!(got.exit == Exit::Refused && got.stderr.contains("'b' was deleted"), "{}", got.stderr);
}

#[tokio::test]
async fn files_without_an_object_are_deleted_unless_they_are_left_out() {
    let lake = Lake::start().await.with(&[("d/a", "1"), ("d/b/c", "2")]);
    let folder = tempfile::tempdir().unwrap();
    let (root, to) = (folder.path(), folder.path().to_str().unwrap());
    let spared = [".braidignore", ".git/HEAD", "spared.csv", "x.log"];
    for file in spared.into_iter().chain(["a/old", "b", "old/deep/x"]) {
        fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
        fs::write(root.join(file), "*.log").unwrap();
    }
    let get = async |from: &str, more: &[&str]| {
        ran(&lake, &[&["get", from, to, "--delete", "--exclude", "*.csv"], more].concat()).await
    };
    assert!(get("braid://lake/main/typo/", &[]).await.stderr.contains("there is nothing under"));
    assert_eq!(get("braid://lake/main/d/a", &[]).await.exit, Exit::Usage);
    let shown = get("braid://lake/main/d/", &["--dry-run"]).await;
    assert!(shown.stdout.ends_with("would download 2 files (2 B), would delete 3\n"), "{shown:?}");
    assert!(root.join("a/old").exists() && root.join("old/deep/x").exists());
    let got = get("braid://lake/main/d/", &[]).await;
    assert!(got.stdout.ends_with("downloaded 2 files (2 B), deleted 3\n"), "{got:?}");
    assert!(
        spared.iter().chain(&["a", "b/c"]).all(|file| root.join(file).is_file())
            && !root.join("old").exists()
    );
    let unnamed =
        <braid_cli::Cli as clap::Parser>::try_parse_from(["braid", "get", "braid://lake/main/", "--delete"]);
    assert!(unnamed.is_err(), "the current folder is not emptied by default");
}

#[tokio::test]
async fn a_dry_run_creates_nothing() {
    let lake = Lake::start().await.with(&[("d/a", "1")]);
    let folder = tempfile::tempdir().unwrap();
    let to = folder.path().join("new");
    for from in ["braid://lake/main/d/", "braid://lake/main/d/a"] {
        let shown = ran(&lake, &["get", from, to.to_str().unwrap(), "--dry-run", "-o", "json"]).await;
        let step = serde_json::json!({"outcome": "planned", "action": "download", "path": "d/a", "size": 1});
        assert_eq!((&shown.json()[0], to.exists()), (&step, false));
    }
}
