//! Braid's own files are never data: link files, data folders, and the inside of another working copy.

use std::fs;
use std::path::Path;

use braid_cli::Exit;
use serde_json::Value;

use super::{User, files, pairs};
use crate::lake::{commit, create_branch, listing, write};

const FORMAT: &str = "braid data folder\nversion 1\n";

impl User {
    pub(super) async fn paths(&self, at: &str) -> Vec<String> {
        listing(&self.client, at).await.into_keys().collect()
    }

    /// Lays out a shared case, and returns the local path that its transfers are given.
    fn lay_out(&self, name: &str, case: &Value) -> std::path::PathBuf {
        let folder = self.folder(name, "");
        for (path, content) in case["files"].as_object().unwrap() {
            fs::create_dir_all(folder.join(path).parent().unwrap()).unwrap();
            let bytes = || hex::decode(content["hex"].as_str().unwrap()).unwrap();
            fs::write(folder.join(path), content.as_str().map_or_else(bytes, Vec::from)).unwrap();
        }
        for (path, target) in case["links"].as_object().into_iter().flatten() {
            std::os::unix::fs::symlink(target.as_str().unwrap(), folder.join(path)).unwrap();
        }
        case["root"].as_str().map_or(folder.clone(), |root| folder.join(root))
    }

    async fn check_sent(&self, name: &str, root: &Path, case: &Value) {
        let address = format!("braid://lake/main/{name}/up/");
        let put = self.run(&["put", "--follow", root.to_str().unwrap(), &address]).await;
        match case["refused"].as_str() {
            Some(cause) => assert!(put.exit != Exit::Done && put.stderr.contains(cause), "{put:?}"),
            None => drop(put.done()),
        }
        let (paths, prefix) = (self.paths("main").await, format!("{name}/up/"));
        let sent: Vec<&str> = paths.iter().filter_map(|path| path.strip_prefix(&prefix)).collect();
        assert_eq!(sent, texts(&case["sent"]));
    }
}

fn cases(kind: &str) -> impl Iterator<Item = (String, Value)> {
    let all: Value = serde_json::from_str(&braid_test_inputs::text("clients/shared-cases.json")).unwrap();
    all[kind].as_array().unwrap().clone().into_iter().enumerate().map(|(number, case)| {
        println!("{}", case["name"]);
        (number.to_string(), case)
    })
}

fn texts(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().map(|text| text.as_str().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn own_files_are_those_of_all_clients() {
    let user = User::with(&[]).await;
    for (name, case) in cases("own_files") {
        let root = user.lay_out(&name, &case);
        user.check_sent(&name, &root, &case).await;
        let (written, spared) = (texts(&case["written"]), texts(&case["spared"]));
        for path in [&["one"][..], &written, &spared].concat() {
            write(&user.client, "main", &format!("{name}/down/{path}"), "object").await;
        }
        let source = format!("braid://lake/main/{name}/down/{}", if root.is_file() { "one" } else { "" });
        let get = user.run(&["get", &source, root.to_str().unwrap()]).await;
        if let Some(cause) = case["refused"].as_str() {
            get.refused(cause);
        }
        let has_object = |path: &&str| fs::read(root.join(path)).is_ok_and(|data| data == b"object");
        assert!(written.iter().all(has_object) && !spared.iter().any(has_object), "{get:?}");
        assert!(spared.iter().all(|path| get.stderr.contains(path)), "{get:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_are_held_back_as_in_all_clients() {
    let user = User::with(&[]).await;
    for (name, case) in cases("held_back") {
        let root = user.lay_out(&name, &case);
        for (path, text) in case["downloaded"].as_object().into_iter().flatten() {
            write(&user.client, "main", &format!("{name}/down/{path}"), text.as_str().unwrap()).await;
            user.run(&["get", &format!("braid://lake/main/{name}/down/"), root.to_str().unwrap()])
                .await
                .done();
        }
        for (list, paths) in case["held"].as_object().into_iter().flatten() {
            let text = fs::read_to_string(root.join(list)).unwrap();
            let lines = text.lines().filter(|line| !line.starts_with('#'));
            assert_eq!(Value::from_iter(lines.map(|line| line.parse::<Value>().unwrap())), *paths);
        }
        user.check_sent(&name, &root, &case).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_data_folder_is_neither_committed_nor_touched_by_a_commit_that_has_its_files() {
    let user = User::with(&[("a", "1")]).await;
    for (branch, path) in [("key", "braid-data/master.key"), ("file", "braid-data")] {
        create_branch(&user.client, branch, "main").await;
        write(&user.client, branch, path, "old").await;
        commit(&user.client, branch).await.unwrap();
    }
    let folder = user.cloned("project").await;
    user.folder("project", "braid-data/master.key=live b=1");
    fs::write(folder.join("braid-data/FORMAT"), FORMAT).unwrap();
    user.typed(&folder, "commit -m x").await.said("left out: braid-data: it is the data folder");
    assert_eq!(user.paths("main").await, ["a", "b"]);

    user.typed(&folder, "checkout key --force").await.said("left out: braid-data/master.key");
    user.folder("project", "c=1");
    user.typed(&folder, "commit -m x").await.done();
    assert_eq!(user.paths("key").await, ["a", "braid-data/master.key", "c"]);
    user.typed(&folder, "reset . --from key").await.done();
    user.typed(&folder, "checkout file --force").await.refused("No option deletes a data folder");
    user.typed(&folder, "checkout main --force").await.done();
    for line in [
        "reset braid-data/master.key --from key",
        "commit -m x -- braid-data",
        "diff braid-data",
        "init braid://other braid-data",
        "clone braid://lake braid-data/new",
        "put a braid-data/master.key braid://lake/main/",
        "get braid://lake/key/braid-data/master.key braid-data",
    ] {
        user.typed(&folder, line).await.refused("the data folder of a Braid server");
    }
    let put = r#"{"op": "put", "address": "braid://lake/main/key", "file": "braid-data/master.key"}"#;
    fs::write(user.files.path().join("steps"), put).unwrap();
    user.typed(&folder, "apply ../steps").await.refused("the data folder of a Braid server");
    user.typed(&folder, "get braid://lake/main/ . --delete").await.said("skipped: braid-data");
    assert_eq!(user.typed(&folder, "get braid://lake/key/ .").await.exit, Exit::Partial);
    assert_eq!(fs::read_to_string(folder.join("braid-data/master.key")).unwrap(), "live");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_data_folder_that_the_index_has_rows_for_is_not_deleted_on_either_side() {
    let user = User::with(&[("a", "1")]).await;
    create_branch(&user.client, "old", "main").await;
    user.publish(&[("lake/FORMAT", FORMAT), ("lake/kv.redb", "1"), ("lake/master.key", "key")]).await;
    let folder = user.cloned("project").await;
    fs::remove_file(folder.join("lake/kv.redb")).unwrap();
    fs::write(folder.join("lake/master.key"), "live").unwrap();
    assert_eq!(user.status(&folder, &[]).await, [""; 0]);
    user.typed(&folder, "put . braid://lake/main/ --changed --delete").await.done();
    assert!(user.paths("main").await.contains(&"lake/kv.redb".to_owned()));
    user.typed(&folder, "checkout old --force").await.done();
    assert_eq!(
        files(&folder.join("lake")),
        [("FORMAT".into(), FORMAT.into()), ("master.key".into(), "live".into())]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_download_does_not_link_a_working_copy_to_another_repository() {
    let user = User::with(&[("x/.lakefs_ref.yaml", "src: lakefs://other/main/"), ("x/a", "1")]).await;
    let folder = user.cloned("folder").await;
    let link = fs::read(folder.join(".lakefs_ref.yaml")).unwrap();
    user.typed(&folder, "get braid://lake/main/x/ .").await.said("skipped: x/.lakefs_ref.yaml");
    user.typed(&folder, "get braid://lake/main/x/.lakefs_ref.yaml").await.refused("link file");
    user.typed(&folder, "get braid://lake/main/x/.lakefs_ref.yaml x/link").await.done();
    assert_eq!(fs::read(folder.join(".lakefs_ref.yaml")).unwrap(), link);
    assert_eq!(user.status(&folder, &[]).await, ["+ a", "+ x/link"]);
    user.typed(&folder, "put x braid://lake/main/x/ --delete").await.done();
    assert_eq!(user.paths("main").await, ["x/.lakefs_ref.yaml", "x/a", "x/link"]);

    let empty = user.folder("empty", ".lakefs_ref.yaml=");
    user.typed(&empty, "put . braid://lake/main/ --delete").await.refused("has no files");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_outer_working_copy_leaves_an_inner_one_alone_until_it_is_moved_away() {
    let user = User::with(&[("a", "1")]).await;
    create_branch(&user.client, "old", "main").await;
    let (inner, outer) = (user.cloned("project/in").await, user.folder("project", "b=1"));
    user.publish(&[("in/a", "2")]).await;
    user.typed(&outer, "init braid://lake").await.said("left out: in: it is another working copy");
    user.typed(&outer, "commit -m x").await.done();
    assert_eq!(user.paths("main").await, ["a", "b", "in/a"]);
    for line in ["checkout old --force", "get braid://lake/old/ . --delete", "checkout main --force"] {
        user.typed(&outer, line).await.done();
        assert_eq!(files(&inner), pairs("a=1"));
    }
    fs::rename(inner, user.files.path().join("moved")).unwrap();
    assert_eq!(user.status(&outer, &[]).await, [""; 0]);
    user.typed(&outer, "pull").await.done();
    assert_eq!(files(&outer), pairs("a=1 b=1 in/a=2"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_index_of_a_working_copy_around_the_cache_is_no_change() {
    let mut user = User::with(&[("a", "1")]).await;
    let home = user.folder("home", "");
    user.environment.push(("XDG_CACHE_HOME".into(), home.join(".cache").display().to_string()));
    user.typed(&home, "init braid://lake").await.done();
    assert_eq!(files(&home.join(".cache")).len(), 1);
    assert_eq!(user.status(&home, &[]).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_symlink_of_lakectl_does_not_become_an_empty_file() {
    let user = User::with(&[("empty", ""), ("latest", "1")]).await;
    let folder = user.cloned("folder").await;
    user.typed(&folder, "put empty braid://lake/main/latest --meta ::lakefs::symlink-target=v1").await.done();
    commit(&user.client, "main").await.unwrap();
    let top = user.files.path();
    for (line, name) in [("pull folder", "folder"), ("clone braid://lake second", "second")] {
        user.typed(top, line).await.said("left out: latest: it stands for a symlink");
        assert_eq!(files(&top.join(name)), pairs("empty="));
    }
    let get = user.typed(top, "get braid://lake/main/ got").await;
    assert!(get.exit == Exit::Partial && get.stderr.contains("latest: it stands for a symlink"), "{get:?}");
    user.typed(top, "get braid://lake/main/latest got").await.refused("symlink");
    assert_eq!(files(&top.join("got")), pairs("empty="));
    user.folder("folder", "new=1");
    user.typed(&folder, "commit -m x").await.done();
    assert_eq!(user.paths("main").await, ["empty", "latest", "new"]);
}
