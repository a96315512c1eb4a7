//! Data folders and backups that released versions wrote, in `tests/compatibility/releases`.

mod features;
mod postgres;
mod teams;
mod upgrade;

use std::path::{Path, PathBuf};
use std::process::Command;

use braid::StoreServer;
use reqwest::Method;
use serde_json::Value;
use tempfile::TempDir;

use super::binary::{self, Ended};
use super::server::{Key, Server};

/// Lets GC delete the files of tables however recently the archive was written.
const NO_GRACE: [&str; 2] = ["--table-grace", "0s"];

/// A server on a release's records, and the folder with the keys and answers that `write.sh` kept.
struct Upgraded {
    server: Server,
    folder: PathBuf,
}

impl Upgraded {
    async fn open(folder: &Path) -> Self {
        Self::open_with(folder, &[]).await
    }

    async fn open_with(folder: &Path, options: &[&str]) -> Self {
        let server = Server::start_with(&folder.join("data"), &[&NO_GRACE, options].concat(), &[]).await;
        Self { server, folder: folder.to_owned() }
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.folder.join(name)).unwrap()
    }

    fn key(&self, file: &str) -> Key {
        let text = self.read(file);
        let (id, secret) = text.trim().split_once(' ').unwrap();
        Key { id: id.into(), secret: secret.into() }
    }

    fn run_with_key(&self, file: &str, line: &str) -> Ended {
        self.key(file).run(&self.server, &line.split(' ').collect::<Vec<_>>())
    }

    fn run(&self, line: &str) -> Ended {
        self.run_with_key("key", line)
    }

    /// Asserts that an HTTP request succeeds, and returns the body of the response.
    async fn request(&self, method: Method, path: &str) -> String {
        let (key, url) = (self.key("key"), format!("http://{}{path}", self.server.http));
        let request = crate::http::client().request(method, url).basic_auth(key.id, Some(key.secret));
        let response = request.send().await.unwrap();
        let status = response.status();
        let body = String::from_utf8(response.bytes().await.unwrap().to_vec()).unwrap();
        assert!(status.is_success(), "{path}: {status} {body}");
        body
    }
}

/// Returns whether `found` has all that `old` has. Objects may have gained fields, also within lists.
fn includes(found: &Value, old: &Value) -> bool {
    match (found, old) {
        (Value::Object(found), Value::Object(old)) => {
            old.iter().all(|(name, old)| found.get(name).is_some_and(|found| includes(found, old)))
        }
        (Value::Array(found), Value::Array(old)) => {
            found.len() == old.len() && found.iter().zip(old).all(|(found, old)| includes(found, old))
        }
        _ => found == old,
    }
}

fn unpack(name: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let archive = braid_test_inputs::file(&format!("tests/compatibility/releases/{name}.tar.gz"));
    let unpacked =
        Command::new("tar").args(["--no-same-owner", "-xzf"]).arg(archive).current_dir(&folder).status();
    assert!(unpacked.unwrap().success());
    folder
}

async fn answers_as_before(upgraded: &Upgraded) {
    let answers = format!("\n{}", upgraded.read("answers"));
    let answers: Vec<_> =
        answers.split("\n$ ").skip(1).map(|answer| answer.split_once('\n').unwrap()).collect();
    assert!(answers.len() >= 16);
    for (line, old) in answers {
        let found = match line.strip_prefix("GET ") {
            Some(path) => upgraded.request(Method::GET, path).await,
            None => upgraded.run(line).ok(),
        };
        // The receipt of release 0.5 has a further note, which has a test of its own, and proves less than it said.
        let old = match found.contains("it did not search") {
            true => old.replace("and no content remains", "and lists no content that remains"),
            false => old.to_owned(),
        };
        // The upgrade turns full access by default into the role admin.
        let old = old.replace(r#""unrestricted":false,"#, "");
        let is_new_role = |found: &str| {
            line.starts_with("grants")
                && found.contains(r#""role":"admin""#)
                && !old.contains(found.trim_end())
        };
        let found: String = found
            .split_inclusive('\n')
            .filter(|line| !line.contains("it did not search") && !is_new_role(line))
            .collect();
        assert_eq!(found.lines().count(), old.lines().count(), "{line}: {found}");
        for (found, old) in found.lines().zip(old.lines()) {
            let parse = |text: &str| serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
            assert!(includes(&parse(found), &parse(old)), "{line}: {found} instead of {old}");
        }
    }
}

fn commits_collects_and_restores_a_dump(upgraded: &Upgraded) {
    let run = |line: &str| upgraded.run(line);
    let listed = run("ls -r -o json braid://lake/main/").json();
    for line in [
        "fsck braid://lake --history",
        "commit braid://lake/main -m upgraded",
        "gc rules lake --days 0",
        "gc run lake --quarantine 0 --full --yes",
    ] {
        run(line).ok();
    }
    assert_eq!(run("ls -r -o json braid://lake/main@/").json(), listed);
    let copy = upgraded.folder.join("copy");
    run(&format!("get braid://lake/main@/ {}", copy.display())).ok();
    assert_eq!(upgraded.read("copy/moved/7.txt"), "file 7\n");

    let repositories = run("repo list -o json").json();
    let lake = repositories.iter().find(|repository| repository["name"] == "lake").unwrap();
    let namespace = lake["storage_namespace"].as_str().unwrap();
    run("repo delete lake --yes").ok();
    run(&format!("restore lake --storage-namespace {namespace}")).ok();
    run("fsck braid://lake --history").ok();
    assert_eq!(run("cat braid://lake/main/b.txt").ok(), "side\n");
}

/// Uses all that a release of this data format has stored.
async fn all_works(upgraded: &Upgraded, format: u32) {
    if format >= 5 {
        keeps_and_restores_former_heads(upgraded);
    }
    commits_collects_and_restores_a_dump(upgraded);
    if format >= 4 {
        teams::all_work(upgraded);
    }
    if format >= 3 {
        features::all_work(upgraded).await;
    }
}

async fn opens_whole_after_kills(folder: &Path, format: u32, options: &[&str]) {
    upgrade::kill_at_each_step(folder, options);
    let upgraded = Upgraded::open_with(folder, options).await;
    answers_as_before(&upgraded).await;
    all_works(&upgraded, format).await;
    upgrade::assert_upgraded_once(upgraded).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_of_format_1_opens_whole() {
    opens_whole_after_kills(unpack("format-1").path(), 1, &[]).await;
}

/// Restores the backup in `folder`, into the store `kv` or else into a data folder, and starts a server on it.
async fn restored(folder: PathBuf, has_master_key: bool, kv: Option<&str>) -> (Upgraded, StoreServer) {
    let store = StoreServer::start(&folder.join("store"), "127.0.0.1:0".parse().unwrap()).await.unwrap();
    let (endpoint, store_key) = (format!("http://{}", store.address()), store.key());
    let (data, master_key) = (folder.join("data"), folder.join("master.key"));
    let environment = [
        ("AWS_ACCESS_KEY_ID", &*store_key.access_key_id),
        ("AWS_SECRET_ACCESS_KEY", &*store_key.secret),
        ("BRAID_S3_ENDPOINT", endpoint.as_str()),
        ("BRAID_STORAGE", "s3://braid.local/braid"),
        ("BRAID_MASTER_KEY_FILE", master_key.to_str().unwrap()),
    ];
    let location = std::fs::read_to_string(folder.join("location")).unwrap();
    let (option, target) = kv.map_or(("--data", data.to_str().unwrap()), |url| ("--kv", url));
    let restore = ["backup", "restore", location.trim(), option, target];
    if has_master_key {
        binary::run(&restore, &environment).ok();
    } else {
        std::fs::write(&master_key, "7".repeat(64)).unwrap();
        binary::run(&[&restore[..], &["--without-secrets"]].concat(), &environment).ok();
        let printed = binary::run(&["key", "create", "--data", data.to_str().unwrap()], &environment).ok();
        let key: Vec<_> = printed.lines().filter_map(|line| Some(line.split_once('=')?.1)).collect();
        std::fs::write(folder.join("key"), key.join(" ")).unwrap();
    }
    let options = [&NO_GRACE[..], &kv.map_or(Vec::new(), |url| vec!["--kv", url])].concat();
    let server = Server::start_with(&data, &options, &environment).await;
    (Upgraded { server, folder }, store)
}

async fn restores_whole(name: &str, format: u32, kv: Option<&str>) {
    let unpacked = unpack(name);
    let (upgraded, _store) = restored(unpacked.path().join("backup"), true, kv).await;
    answers_as_before(&upgraded).await;
    upgraded.run("backup take-over --yes").ok();
    all_works(&upgraded, format).await;
}

/// Uses the reflog that `write.sh` stores from format 5 on.
fn keeps_and_restores_former_heads(upgraded: &Upgraded) {
    upgraded.run("gc run undo --quarantine 0 --full --yes").ok();
    let time = upgraded.read("before-mistakes");
    assert_eq!(upgraded.run(&format!("cat braid://undo/main@..{}/a", time.trim())).ok(), "on main\n");
    upgraded.run("branch restore braid://undo/gone").ok();
    assert_eq!(upgraded.run("cat braid://undo/gone/a").ok(), "on gone\n");
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_folder_of_format_2_opens_whole() {
        opens_whole_after_kills(unpack("format-2").path(), 2, &[]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_packs_of_earlier_releases_are_extended_with_prefix_rows() {
        for name in ["format-2", "format-3", "format-4"] {
            let folder = unpack(name);
            let server =
                Server::start_with(&folder.path().join("data"), &NO_GRACE, &[("BRAID_TEST_TINY_TREES", "1")])
                    .await;
            let upgraded = Upgraded { server, folder: folder.path().to_owned() };
            let run = |line: &str| upgraded.run(line);
            run("commit braid://lake/main -m upgraded").ok();
            run("mv braid://lake/main/moved/ braid://lake/main/again/").ok();
            run("commit braid://lake/main -m again").ok();
            run("rm braid://lake/main/again/7.txt").ok();
            run("commit braid://lake/main -m less").ok();
            let log = |path: &str| -> Vec<Value> {
                let commits = run(&format!("log -o json braid://lake/main -- {path}")).json();
                commits.iter().map(|commit| commit["message"].clone()).collect()
            };
            for line in [
                "pack lake",
                "gc run lake --quarantine 0 --yes",
                "repo options lake --packs paths",
                "pack lake",
            ] {
                run(line).ok();
                assert_eq!(log("a.txt").last().unwrap(), "first", "{name}: {line}");
                assert_eq!(log("moved/8.txt"), ["again", "upgraded"], "{name}: {line}");
                assert_eq!(log("again/7.txt"), ["less", "again"], "{name}: {line}");
                assert_eq!(log("again/8.txt"), ["again"], "{name}: {line}");
            }
            assert_eq!(run("repo options lake -o json").json()[0]["packs"], "paths");
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_folder_of_format_3_opens_whole() {
        opens_whole_after_kills(unpack("format-3").path(), 3, &[]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_backup_of_format_3_restores_whole() {
        restores_whole("format-3", 3, None).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_folder_of_format_4_opens_whole() {
        opens_whole_after_kills(unpack("format-4").path(), 4, &[]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_backup_of_format_4_restores_whole() {
        restores_whole("format-4", 4, None).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_backup_of_format_3_keeps_its_namespaces_without_its_master_key() {
        let unpacked = unpack("format-3");
        let (upgraded, _store) = restored(unpacked.path().join("backup"), false, None).await;
        upgraded.run("backup take-over --yes").ok();
        commits_collects_and_restores_a_dump(&upgraded);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn what_earlier_releases_stored_can_be_erased_after_the_upgrade() {
        for name in ["format-1", "format-4"] {
            let unpacked = unpack(name);
            let erase = "erase lake many/7.txt --reason Asked --yes";
            let upgraded = Upgraded::open(unpacked.path()).await;
            assert!(upgraded.run(erase).ok().contains("moved/7.txt"));
            upgraded.run("cat braid://lake/main/moved/7.txt").refused(1, &["was erased"]);
            assert_eq!(upgraded.run("cat braid://lake/v1/many/8.txt").ok(), "file 8\n");
            upgraded.run("fsck lake --history --data").ok();
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_receipt_of_release_0_5_verifies_with_a_note_and_without_a_verdict() {
        let unpacked = unpack("format-5");
        let upgraded = Upgraded::open(unpacked.path()).await;
        let list = upgraded.run("erase list erasures").ok();
        let finished = list.lines().find(|line| line.contains("finished")).unwrap();
        let said = upgraded.run(&format!("erase verify erasures {}", &finished[..32])).ok();
        assert!(
            said.contains("it did not search")
                && said.contains("is valid")
                && !said.contains("verdict: complete"),
            "{said}"
        );
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_folder_of_format_5_opens_whole() {
        opens_whole_after_kills(unpack("format-5").path(), 5, &[]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_backup_of_format_5_restores_whole() {
        restores_whole("format-5", 5, None).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_folder_of_release_0_6_opens_whole() {
        opens_whole_after_kills(unpack("release-0.6").path(), 5, &[]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_backups_of_release_0_6_restore_whole() {
        for name in ["release-0.6", "release-0.6-postgres"] {
            restores_whole(name, 5, None).await;
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_folder_and_a_backup_of_format_6_open_whole() {
        let unpacked = unpack("format-6");
        let current = Upgraded::open(unpacked.path()).await;
        answers_as_before(&current).await;
        all_works(&current, 6).await;
        restores_whole("format-6", 6, None).await;
    }
}
