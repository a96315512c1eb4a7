use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::os::unix::net::UnixListener;

use rustix::fs::{CWD, Mode, mkfifoat};
use tempfile::TempDir;

use super::*;
use crate::transfer::Action::{Exclude, Include};

fn all(folder: &TempDir, follow: bool) -> Vec<String> {
    selected(folder, &Selection { follow, ignore_files: true, ..Selection::default() })
}

fn selected(folder: &TempDir, selection: &Selection) -> Vec<String> {
    let mut lines: Vec<String> = walk(folder.path(), selection)
        .map(|found| match found {
            WalkedEntry::File(relative, file) => format!("{relative} {}", file.size),
            WalkedEntry::Skipped { path, reason } => format!("{path} skipped: {reason}"),
            WalkedEntry::Unfit { path, reason } => format!("{path} unfit: {reason}"),
        })
        .collect();
    lines.sort();
    lines
}

#[test]
fn files_are_found_by_their_path_from_the_folder_on() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir_all(folder.path().join("a/b")).unwrap();
    fs::create_dir(folder.path().join("empty")).unwrap();
    fs::write(folder.path().join("a/b/c"), "123").unwrap();
    fs::write(folder.path().join("x\n é\\"), "").unwrap();
    assert_eq!(all(&folder, false), ["a/b/c 3", "x\n é\\ 0"]);
}

#[test]
fn what_is_no_file_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    mkfifoat(CWD, at("fifo"), Mode::RUSR | Mode::WUSR).unwrap();
    let _socket = UnixListener::bind(at("socket")).unwrap();
    fs::write(folder.path().join(OsStr::from_bytes(b"latin\xe9")), "").unwrap();
    fs::write(at("file"), "1").unwrap();
    symlink("file", at("link")).unwrap();
    symlink("nowhere", at("dangling")).unwrap();
    symlink(".", at("loop")).unwrap();
    let skipped = |name: &str| format!("{name} skipped: it is a symlink");
    let expected = [
        skipped("dangling"),
        "fifo unfit: it is a named pipe".into(),
        "file 1".into(),
        "latin\u{fffd} unfit: its name is not UTF-8".into(),
        skipped("link"),
        skipped("loop"),
        "socket unfit: it is a socket".into(),
    ];
    assert_eq!(all(&folder, false), expected);
    let followed = all(&folder, true);
    assert!(followed.contains(&"link 1".into()));
    assert!(followed.contains(&"loop unfit: it links back to a parent folder".into()));
    assert!(followed.iter().any(|line| line.starts_with("dangling unfit: it cannot be read: No such file")));
}

fn folder(files: &[(&str, &str)]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    folder
}

#[test]
fn hidden_files_and_those_that_git_ignores_are_found() {
    let files = [(".gitignore", "a\n*\n"), (".ignore", "a"), (".hidden/x", ""), (".git/HEAD", ""), ("a", "")];
    let folder = folder(&files);
    assert_eq!(all(&folder, false), [".git/HEAD 0", ".gitignore 4", ".hidden/x 0", ".ignore 1", "a 0"]);
}

#[test]
fn ignore_files_have_the_syntax_of_git() {
    let folder = folder(&[
        (".braidignore", "# builds\n/build/\n*.log\n!keep.log\n"),
        ("build/x", ""),
        ("a/build/x", ""),
        ("a/b.log", ""),
        ("a/keep.log", ""),
        ("a/.braidignore", "x\n"),
        ("x", ""),
    ]);
    assert_eq!(all(&folder, false), [".braidignore 33", "a/.braidignore 2", "a/keep.log 0", "x 0"]);
    assert_eq!(selected(&folder, &Selection::default()).len(), 7, "nothing is ignored unasked");
    let alone = TempDir::new_in(folder.path()).unwrap();
    fs::write(alone.path().join("b.log"), "").unwrap();
    assert_eq!(all(&alone, false), ["b.log 0"], "an ignore file above the folder does not count");
}

#[test]
fn invalid_patterns_of_ignore_files_are_named() {
    let folder = folder(&[(".braidignore", "a\n{b\n"), ("a", ""), ("b", "")]);
    let found = all(&folder, false);
    assert_eq!(found.len(), 3, "{found:?}");
    assert!(found[1].starts_with(".braidignore unfit: it has an invalid pattern: line 2: "), "{}", found[1]);
}

#[test]
fn patterns_leave_out_also_what_cannot_be_sent() {
    let folder = folder(&[("a.csv", ""), ("b/c.csv", ""), ("b/d", "")]);
    mkfifoat(CWD, folder.path().join("fifo"), Mode::RUSR).unwrap();
    symlink("a.csv", folder.path().join("link")).unwrap();
    let selected = |rules: &[_]| {
        let filter = Filter::new(rules.iter().copied()).unwrap();
        selected(&folder, &Selection { follow: false, ignore_files: true, filter })
    };
    assert_eq!(selected(&[(Exclude, "*"), (Include, "*.csv")]), ["a.csv 0", "b/c.csv 0"]);
    assert_eq!(selected(&[(Exclude, "fifo"), (Exclude, "link"), (Exclude, "b")]), ["a.csv 0"]);
}

#[test]
fn the_size_of_a_git_folder_is_that_of_what_is_sent_of_it() {
    let files = [(".git/HEAD", "1234"), (".git/objects/x", "567"), ("a/.git/HEAD", "8"), ("b", "9")];
    let folder = folder(&files);
    let bytes = |patterns: &[&str]| {
        let filter = Filter::new(patterns.iter().map(|pattern| (Exclude, *pattern))).unwrap();
        git_bytes(folder.path(), &Selection { follow: false, ignore_files: true, filter })
    };
    assert_eq!(bytes(&[]), Some(7));
    assert_eq!(bytes(&[".git/HEAD"]), Some(3));
    assert_eq!(bytes(&[".git"]), None);
    fs::write(folder.path().join(".braidignore"), ".git\n").unwrap();
    assert_eq!(bytes(&[]), None);
}

#[test]
fn ignore_files_may_be_utf_16_or_have_a_byte_order_mark() {
    for text in [&b"\xff\xfe.\0e\0n\0v\0\r\0\n\0"[..], b"\xfe\xff\0.\0e\0n\0v", b"\xef\xbb\xbf.env\r\n"] {
        let folder = folder(&[(".env", "secret"), ("a", "")]);
        fs::write(folder.path().join(".braidignore"), text).unwrap();
        assert_eq!(all(&folder, false), [format!(".braidignore {}", text.len()), "a 0".into()]);
    }
}

#[test]
fn a_folder_whose_ignore_file_cannot_be_read_is_left_out() {
    let folder = folder(&[("a.csv", ""), ("b/priv\u{e9}.csv", ""), ("b/c/d.csv", "")]);
    fs::write(folder.path().join("b/.braidignore"), b"x\npriv\xe9.csv\n").unwrap();
    let expected =
        ["a.csv 0", "b/.braidignore unfit: it is not UTF-8 text: see line 2; its folder is left out"];
    assert_eq!(all(&folder, false), expected);
    let selected = |rules: &[_]| {
        let filter = Filter::new(rules.iter().copied()).unwrap();
        selected(&folder, &Selection { follow: false, ignore_files: true, filter })
    };
    assert_eq!(selected(&[(Exclude, "*"), (Include, "*.csv")]), expected, "patterns do not hide the report");
    assert_eq!(selected(&[(Exclude, "b")]), ["a.csv 0"]);
}

#[test]
fn unfinished_downloads_are_not_data() {
    let folder = folder(&[("a/.braid-0123456789abcdef.part", ""), (".braid-mine.part", "")]);
    let skipped = "a/.braid-0123456789abcdef.part skipped: it is an unfinished download";
    assert_eq!(all(&folder, false), [".braid-mine.part 0", skipped]);
}
