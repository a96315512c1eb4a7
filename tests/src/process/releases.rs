//! Data folders that released versions wrote, in `tests/releases`.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::server::{Key, Server};

/// Returns whether `found` has all that `old` has. Objects may have gained fields.
fn includes(found: &Value, old: &Value) -> bool {
    match (found, old) {
        (Value::Object(found), Value::Object(old)) => {
            old.iter().all(|(name, old)| found.get(name).is_some_and(|found| includes(found, old)))
        }
        _ => found == old,
    }
}

async fn opens_whole(name: &str) {
    let (folder, archive) = (tempfile::tempdir().unwrap(), format!("releases/{name}.tar.gz"));
    let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join(archive);
    let unpacked =
        Command::new("tar").args(["--no-same-owner", "-xzf"]).arg(archive).current_dir(&folder).status();
    assert!(unpacked.unwrap().success());
    let read = |name| std::fs::read_to_string(folder.path().join(name)).unwrap();
    let key = read("key")
        .trim()
        .split_once(' ')
        .map(|(id, secret)| Key { id: id.into(), secret: secret.into() })
        .unwrap();
    let server = Server::start(&folder.path().join("data")).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());

    let answers = format!("\n{}", read("answers"));
    let answers: Vec<_> =
        answers.split("\n$ ").skip(1).map(|answer| answer.split_once('\n').unwrap()).collect();
    assert!(answers.len() >= 16);
    for (line, old) in answers {
        let found = run(line).ok();
        assert_eq!(found.lines().count(), old.lines().count(), "{line}: {found}");
        for (found, old) in found.lines().zip(old.lines()) {
            let parse = |text: &str| serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
            assert!(includes(&parse(found), &parse(old)), "{line}: {found} instead of {old}");
        }
    }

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
    let copy = folder.path().join("copy");
    run(&format!("get braid://lake/main@/ {}", copy.display())).ok();
    assert_eq!(read("copy/moved/7.txt"), "file 7\n");

    let namespace = run("repo list -o json").json()[0]["storage_namespace"].as_str().unwrap().to_owned();
    run("repo delete lake --yes").ok();
    run(&format!("restore lake --storage-namespace {namespace}")).ok();
    run("fsck braid://lake --history").ok();
    assert_eq!(run("cat braid://lake/main/b.txt").ok(), "side\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_of_format_1_opens_whole() {
    opens_whole("format-1").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_of_format_2_opens_whole() {
    opens_whole("format-2").await;
}
