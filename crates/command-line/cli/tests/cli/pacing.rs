//! How many transfers are in flight, and what happens when the store throttles.

use std::fs;

use braid_cli::Exit;
use serde_json::json;
use tempfile::TempDir;

use super::lake::Lake;
use super::running::ran;

fn folder(files: usize, size: usize) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for number in 0..files {
        let name = format!("{number:04}");
        fs::write(folder.path().join(&name), name.repeat(size / 4)).unwrap();
    }
    folder
}

async fn run(lake: &Lake, words: &[&str]) {
    let ended = ran(lake, words).await;
    assert_eq!((ended.exit, ended.stderr.as_str()), (Exit::Done, ""));
}

/// Uploads a folder and downloads it again. Before each, the store is prepared. Returns the most transfers that each had in flight.
async fn round_trip(lake: &Lake, up: &TempDir, options: &[&str], prepare: impl Fn()) -> [usize; 2] {
    let down = tempfile::tempdir().unwrap();
    let (source, target) = (up.path().to_str().unwrap(), down.path().to_str().unwrap());
    prepare();
    run(lake, &[&["put", source, "braid://lake/main/"], options].concat()).await;
    let uploads = lake.load.most();
    prepare();
    run(lake, &[&["get", "braid://lake/main/", target], options].concat()).await;
    for entry in fs::read_dir(source).unwrap().map(Result::unwrap) {
        let copy = fs::read(down.path().join(entry.file_name())).unwrap();
        assert!(copy == fs::read(entry.path()).unwrap(), "{entry:?}");
    }
    [uploads, lake.load.most()]
}

#[tokio::test]
async fn small_files_go_many_at_a_time() {
    let lake = Lake::start().await;
    assert_eq!(
        round_trip(&lake, &folder(200, 4), &[], || lake.load.gather(0, 64)).await.map(|most| most >= 64),
        [true; 2]
    );
}

#[tokio::test]
async fn large_files_go_few_at_a_time() {
    let lake = Lake::start().await;
    assert_eq!(round_trip(&lake, &folder(20, 2 << 20), &[], || lake.load.gather(0, 16)).await, [16; 2]);
}

#[tokio::test]
async fn a_chosen_number_is_reached_and_never_passed() {
    let lake = Lake::start().await;
    let most = round_trip(&lake, &folder(200, 4), &["--parallel", "70"], || lake.load.gather(0, 70)).await;
    assert_eq!(most, [70; 2]);
}

#[tokio::test]
async fn the_files_of_a_transaction_go_many_at_a_time() {
    let (lake, files) = (Lake::start().await, folder(64, 4));
    let line = |number| {
        let (name, address) = (format!("{number:04}"), format!("braid://lake/main/{number}"));
        format!("{}\n", json!({"op": "put", "address": address, "file": files.path().join(name)}))
    };
    let lines = files.path().join("lines");
    fs::write(&lines, (0..64).map(line).collect::<String>()).unwrap();
    lake.load.gather(0, 64);
    let applied = ran(&lake, &["apply", lines.to_str().unwrap()]).await;
    let expected: Vec<_> = (0..64).map(|number| format!("put braid://lake/main/{number}")).collect();
    assert_eq!(applied.lines(), expected, "{}", applied.stderr);
    assert_eq!(lake.load.most(), 64);
}

#[tokio::test]
async fn no_file_is_lost_to_a_store_that_throttles_and_the_pace_recovers() {
    let lake = Lake::start().await;
    // Every other one of the first 60 requests is refused. Later, the store waits until it has 16 at once.
    let prepare = || {
        lake.load.gather(400, 16);
        lake.load.throttle((0..60).step_by(2));
    };
    assert_eq!(round_trip(&lake, &folder(500, 4), &[], prepare).await.map(|most| most >= 16), [true; 2]);
}
