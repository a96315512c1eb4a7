//! `put`.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::os::unix::net::UnixListener;
use std::path::Path;

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;
use rustix::fs::{CWD, Mode, mkfifoat};
use tempfile::TempDir;

use super::lake::{Lake, Reply};
use super::running::{Ran, braid, ran};

fn folder(files: &[&str]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for file in files {
        let path = folder.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, file).unwrap();
    }
    folder
}

async fn put(lake: &Lake, from: &Path, to: &str, more: &[&str]) -> Ran {
    ran(lake, &[&["put", from.to_str().unwrap(), to], more].concat()).await
}

#[tokio::test]
async fn a_folder_becomes_a_directory() {
    let lake = Lake::start().await;
    let folder = folder(&["a", "b/c", "b/d/é f"]);
    let sent = put(&lake, folder.path(), "braid://lake/main/data", &[]).await;
    assert_eq!(sent.exit, Exit::Done, "{}", sent.stderr);
    let expected = [("data/a", "a"), ("data/b/c", "b/c"), ("data/b/d/é f", "b/d/é f")];
    assert_eq!(lake.objects(), expected.map(|(path, text)| (path.to_owned(), text.to_owned())));
    assert!(sent.stdout.ends_with("uploaded 3 files (12 B)\n"), "{}", sent.stdout);
}

#[tokio::test]
async fn what_cannot_be_sent_is_named_and_the_rest_is_sent() {
    let lake = Lake::start().await;
    let folder = folder(&["good", "deep/good"]);
    let at = |name: &str| folder.path().join(name);
    mkfifoat(CWD, at("fifo"), Mode::RUSR | Mode::WUSR).unwrap();
    let _socket = UnixListener::bind(at("socket")).unwrap();
    fs::write(folder.path().join(OsStr::from_bytes(b"latin\xe9")), "").unwrap();
    symlink("nowhere", at("dangling")).unwrap();
    let long = ["x".repeat(255), "y".repeat(255), "z".repeat(255), "w".repeat(255)].join("/");
    fs::create_dir_all(at(&long)).unwrap();
    fs::write(at(&format!("{long}/long")), "").unwrap();
    let sent = put(&lake, folder.path(), "braid://lake/main/", &["--follow"]).await;
    assert_eq!(sent.exit, Exit::Partial);
    assert_eq!(lake.paths(), ["deep/good", "good"]);
    for named in [
        "fifo: it is a named pipe",
        "socket: it is a socket",
        "latin\u{fffd}: its name is not UTF-8",
        "dangling: it cannot be read",
        "/long: path 'xxx",
    ] {
        assert!(sent.stderr.contains(named), "{named} in {}", sent.stderr);
    }
    assert!(sent.stdout.contains("uploaded 2 files (13 B), failed 5"), "{}", sent.stdout);
}

#[tokio::test]
async fn patterns_and_ignore_files_choose_what_is_uploaded() {
    let lake = Lake::start().await;
    let folder = folder(&["a.csv", "b/c.csv", "b/c.log", "d"]);
    let chosen = ["--exclude", "*", "--include", "*.csv", "--exclude", "b"];
    put(&lake, folder.path(), "braid://lake/main/", &chosen).await;
    assert_eq!(lake.paths(), ["a.csv"]);
    fs::write(folder.path().join(".braidignore"), "*.log\nd\n").unwrap();
    put(&lake, folder.path(), "braid://lake/main/", &[]).await;
    assert_eq!(lake.paths(), [".braidignore", "a.csv", "b/c.csv"]);
    let file = folder.path().join("a.csv");
    let refused = put(&lake, &file, "braid://lake/main/", &["--exclude", "d"]).await;
    assert_eq!(refused.exit, Exit::Usage);
    assert!(refused.stderr.contains("--exclude and --include are for folders"), "{}", refused.stderr);
}

#[tokio::test]
async fn a_folder_that_brings_its_git_repository_is_said_to() {
    let lake = Lake::start().await;
    let folder = folder(&[".git/HEAD", "a"]);
    let sent = put(&lake, folder.path(), "braid://lake/main/", &[]).await;
    let note = format!("'{}' includes .git/ (9 B); --exclude .git leaves it out\n", folder.path().display());
    assert_eq!((sent.stderr, lake.paths()), (note, vec![".git/HEAD".to_owned(), "a".to_owned()]));
    let without = put(&lake, folder.path(), "braid://lake/main/", &["--exclude", ".git"]).await;
    assert_eq!(without.stderr, "");
}

#[tokio::test]
async fn a_symlink_fails_unless_it_is_left_out_or_followed() {
    let lake = Lake::start().await;
    let folder = folder(&["a"]);
    symlink("a", folder.path().join("link")).unwrap();
    let sent = put(&lake, folder.path(), "braid://lake/main/", &[]).await;
    assert_eq!((sent.exit, lake.paths()), (Exit::Partial, vec!["a".to_owned()]));
    assert!(sent.stderr.contains("failed: link: it is a symlink: add --follow"), "{}", sent.stderr);
    for options in [&["--exclude", "link"][..], &["--follow"]] {
        assert_eq!(put(&lake, folder.path(), "braid://lake/main/", options).await.exit, Exit::Done);
    }
    assert_eq!(lake.paths(), ["a", "link"]);
    fs::write(folder.path().join(".braidignore"), "link\n").unwrap();
    assert_eq!(put(&lake, folder.path(), "braid://lake/main/", &[]).await.exit, Exit::Done);
}

#[tokio::test]
async fn each_group_is_one_transaction() {
    let lake = Lake::start().await;
    let names: Vec<String> = (0..1_500).map(|number| format!("{number:04}")).collect();
    let folder = folder(&names.iter().map(String::as_str).collect::<Vec<_>>());
    lake.load.gather(0, 3);
    let sent = put(&lake, folder.path(), "braid://lake/main/", &["-q", "--parallel", "3"]).await;
    assert_eq!((sent.exit, sent.stdout.as_str(), sent.stderr.as_str()), (Exit::Done, "", ""));
    assert_eq!(lake.paths(), names);
    let linked: Vec<proto::LinkUploadsRequest> = lake.asked("ObjectService/LinkUploads");
    let mut sizes: Vec<usize> = linked.iter().map(|asked| asked.links.len()).collect();
    sizes.sort_unstable();
    assert_eq!(sizes, [&[104, 116][..], &[128; 10]].concat());
    assert_eq!(lake.load.most(), 3, "over all groups");
}

#[tokio::test]
async fn files_that_the_server_refuses_are_named_and_the_rest_is_sent() {
    let lake = Lake::start().await.with(&[("there", "old")]);
    lake.refuse("huge");
    let folder = folder(&["a", "huge", "there"]);
    let sent = put(&lake, folder.path(), "braid://lake/main/", &["--no-overwrite"]).await;
    assert_eq!(sent.exit, Exit::Partial);
    assert_eq!(lake.paths(), ["a", "there"]);
    assert!(sent.stderr.contains("failed: huge: 'huge' is too large"), "{}", sent.stderr);
    assert!(sent.stdout.ends_with("uploaded 1 file (1 B), skipped 1, failed 1\n"), "{}", sent.stdout);
}

#[tokio::test]
async fn a_refusal_that_names_no_file_ends_it() {
    let lake = Lake::start().await;
    let missing = Error::new(Code::BranchNotFound, "main", "there is no branch 'main'");
    lake.on("ObjectService/CreateUploads", Reply::error(missing));
    let sent = put(&lake, folder(&["a"]).path(), "braid://lake/main/", &[]).await;
    assert_eq!((sent.exit, sent.stderr.as_str()), (Exit::Refused, "error: there is no branch 'main'\n"));
}

#[tokio::test]
async fn a_file_and_standard_input_become_objects() {
    let lake = Lake::start().await;
    let folder = folder(&["a"]);
    let file = folder.path().join("a");
    put(&lake, &file, "braid://lake/main/d/", &[]).await;
    put(&lake, &file, "braid://lake/main/b", &["--content-type", "text/plain", "--meta", "k=v"]).await;
    let piped = Box::pin(braid(&lake, &["put", "-", "braid://lake/main/c"]).stdin("piped").run()).await;
    assert_eq!(piped.exit, Exit::Done, "{}", piped.stderr);
    let expected = [("b", "a"), ("c", "piped"), ("d/a", "a")];
    assert_eq!(lake.objects(), expected.map(|(path, text)| (path.to_owned(), text.to_owned())));
    let linked: Vec<proto::LinkUploadRequest> = lake.asked("ObjectService/LinkUpload");
    let link = linked[1].link.clone().unwrap();
    assert_eq!((link.content_type.as_str(), link.metadata["k"].as_str()), ("text/plain", "v"));
}

#[tokio::test]
async fn pipes_and_missing_files_are_refused_before_anything_is_asked() {
    let lake = Lake::start().await;
    let folder = folder(&[]);
    mkfifoat(CWD, folder.path().join("fifo"), Mode::RUSR).unwrap();
    let fifo = put(&lake, &folder.path().join("fifo"), "braid://lake/main/a", &[]).await;
    assert_eq!(fifo.exit, Exit::Refused);
    assert!(fifo.stderr.contains("neither a file nor a folder"), "{}", fifo.stderr);
    let gone = put(&lake, &folder.path().join("gone"), "braid://lake/main/a", &[]).await;
    assert!(gone.stderr.contains("No such file"), "{}", gone.stderr);
    assert_eq!(lake.calls(), 0);
}

#[tokio::test]
async fn objects_without_a_file_are_deleted_unless_they_are_left_out() {
    let paths =
        ["d/a", "d/build/x", "d/gone", "d/link/x", "d/old/", "d/spared.csv", "d/sub/", "d2", "d/sub/x.log"];
    let lake = Lake::start().await.with(&paths.map(|path| (path, "")));
    let folder = folder(&["a", "sub/b"]);
    fs::write(folder.path().join(".braidignore"), "*.log\nbuild/\n").unwrap();
    symlink("nowhere", folder.path().join("link")).unwrap();
    let (before, options) =
        (lake.objects(), ["--delete", "--exclude", "*.csv", "--exclude", "link", "--dry-run"]);
    let branch = proto::Branch { name: "main".into(), commit_id: "c".repeat(64), ..Default::default() };
    lake.on("RefService/GetBranch", Reply::ok(&branch));
    let shown = put(&lake, folder.path(), "braid://lake/main/d/", &options).await;
    let end = "would delete: d/gone\nwould delete: d/old/\nwould upload 3 files (19 B), would delete 2\n";
    assert!(shown.stdout.ends_with(end) && shown.stdout.contains("would upload: d/a (1 B)\n"), "{shown:?}");
    assert_eq!(lake.objects(), before);
    let sent = put(&lake, folder.path(), "braid://lake/main/d/", &options[..5]).await;
    assert!(sent.stdout.ends_with("uploaded 3 files (19 B), deleted 2\n"), "{sent:?}");
    let left = ".braidignore a build/x link/x spared.csv sub/ sub/b sub/x.log".split(' ');
    assert_eq!(lake.paths(), left.map(|path| format!("d/{path}")).chain(["d2".into()]).collect::<Vec<_>>());
}

#[tokio::test]
async fn nothing_is_deleted_after_a_failure_or_for_a_single_file() {
    let lake = Lake::start().await.with(&[("old", "")]);
    let folder = folder(&["new"]);
    lake.refuse("new");
    let sent = put(&lake, folder.path(), "braid://lake/main/", &["--delete"]).await;
    assert!(sent.exit == Exit::Partial && sent.stderr.contains("nothing is deleted"), "{sent:?}");
    let single = put(&lake, &folder.path().join("new"), "braid://lake/main/", &["--delete"]).await;
    assert_eq!((single.exit, lake.paths()), (Exit::Usage, vec!["old".to_owned()]));
}
