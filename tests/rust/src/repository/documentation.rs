//! The examples of the documentation, pasted into a shell. Each page gets a fresh server and an empty folder.

use std::fmt::Write;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Stdio;

use super::binary;
use super::server::Server;

/// The pages whose examples need only a shell and a server.
const PAGES: [&str; 1] = ["README.md"];

/// The reader's prerequisites: Braid is built and the server is running.
const BEFORE: &str = r#"
set -e
make() { :; }
braid() { if [ "$1" != up ]; then command braid "$@"; fi; }
"#;

/// Returns the `sh` blocks of a page, each with its starting line.
fn blocks(page: &str) -> Vec<(usize, String)> {
    let (mut blocks, mut open) = (Vec::new(), None);
    for (number, line) in (1..).zip(page.lines()) {
        match &mut open {
            None if line.trim() == "```sh" => open = Some((number, String::new())),
            None => {}
            Some(_) if line.trim() == "```" => blocks.extend(open.take()),
            Some((_, text)) => writeln!(text, "{line}").unwrap(),
        }
    }
    blocks
}

/// Joins a page's blocks into one script, which writes each block's location to the file `place` before
/// running it.
fn script(page: &str, place: &Path) -> String {
    let mut script = BEFORE.to_owned();
    let text = braid_test_inputs::text(page);
    let blocks = blocks(&text);
    assert!(blocks.len() > 2, "{page} has {} examples", blocks.len());
    for (line, text) in blocks {
        writeln!(script, "echo {page}:{line} > '{}'\n{text}", place.display()).unwrap();
    }
    script
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_examples_of_the_documentation_work_on_their_own() {
    for page in PAGES {
        Box::pin(run_examples(page)).await;
    }
}

async fn run_examples(page: &str) {
    let (data, home) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (server, key) = Server::first(data.path()).await;

    let place = home.path().join("place");
    // The README finds the binary where `make demo` leaves it. The other pages expect it to be installed.
    let installed = home.path().join("bin");
    let binaries = if page == "README.md" { home.path().join("target/debug") } else { installed.clone() };
    fs::create_dir_all(&binaries).unwrap();
    symlink(binary::path(), binaries.join("braid")).unwrap();
    let path = format!("{}:{}", installed.display(), std::env::var("PATH").unwrap());
    let mut shell = tokio::process::Command::new("sh");
    shell.arg("-c").arg(script(page, &place)).current_dir(&home).stdin(Stdio::null()).kill_on_drop(true);
    shell.env_clear().env("PATH", path).env("HOME", home.path());
    shell.env("BRAID_ENDPOINT", format!("http://{}", server.grpc));
    shell.env("BRAID_ACCESS_KEY_ID", key.id).env("BRAID_SECRET_ACCESS_KEY", key.secret);
    let ended = shell.output().await.unwrap();
    let place = fs::read_to_string(place).unwrap();
    let said = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.success(), "the example at {} fails: {said}", place.trim());
}
