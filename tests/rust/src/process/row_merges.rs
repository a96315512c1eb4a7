//! Merges of rows, from the command line.

use braid_client::Client;
use serde_json::{Value, json};

use super::server::Server;
use crate::lake::{commit, create_lake, read, write};

const PATH: &str = "day=1/labels.csv";

/// Returns a file whose second key needs encoding in an option.
fn format_labels([first, second, third]: [&str; 3]) -> String {
    format!("id,label\n1,{first}\n\"2,#\",{second}\n3,{third}\n")
}

async fn commit_labels(client: &Client, branch: &str, labels: [&str; 3]) {
    write(client, branch, PATH, &format_labels(labels)).await;
    commit(client, branch).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_printed_option_decides_a_conflict_and_all_other_changes_stay() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    commit_labels(&client, "main", ["a", "b", "c"]).await;
    run("branch create braid://lake/side").ok();
    commit_labels(&client, "main", ["ours", "ours", "c"]).await;
    commit_labels(&client, "side", ["a", "theirs", "theirs"]).await;
    run("branch create braid://lake/picked").ok();

    let unasked = run("merge braid://lake/side main");
    assert!(unasked.code == Some(1) && unasked.stdout.contains("--key"), "{unasked:?}");
    unasked.refused(1, &["hint: add --key"]);
    run("diff braid://lake/main side").refused(0, &["in `braid merge`, add --key"]);
    run("merge braid://lake/side main --key labels.csv=id --strategy source-wins")
        .refused(1, &["no key matches 'day=1/labels.csv'", "otherwise, use --take ours:PATTERN"]);
    let merge = "merge braid://lake/side main --key **/*.csv=id";
    run(merge).refused(1, &["hint: add --take-row"]);
    let listed: Value = serde_json::from_str(&run(&format!("{merge} -o json")).stdout).unwrap();
    let conflict = &listed["rows"]["conflicts"][0];
    assert_eq!(listed["rows"]["total"], 1);
    assert_eq!(conflict["key"], json!(["2,#"]));
    assert_eq!([&conflict["base"], &conflict["destination"], &conflict["source"]], ["b", "ours", "theirs"]);
    let decided = format!("{merge} --take-row {}", conflict["take_row"]["source"].as_str().unwrap());
    run(&format!("{decided} --dry-run")).refused(0, &["would combine the rows of both sides"]);
    run(&decided).refused(0, &["combined the rows of both sides in 'day=1/labels.csv'"]);
    assert_eq!(read(&client, "main", PATH).await, format_labels(["ours", "theirs", "theirs"]));

    run("repo options lake --key **/*.csv=id").ok();
    run("cherry-pick braid://lake/picked side --tables combine --take-row ours:**#column=label").ok();
    assert_eq!(read(&client, "picked", PATH).await, format_labels(["ours", "ours", "theirs"]));
    run("revert braid://lake/picked picked~1 --key **=id").ok();
    assert_eq!(read(&client, "picked", PATH).await, format_labels(["a", "b", "theirs"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_keys_of_a_repository_are_edited_beside_its_units() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    let set = |options: &str| run(&format!("repo options lake {options} -o json")).json().remove(0);
    run("repo create lake").ok();

    let both = set("--key a.csv=id --unit u --tables combine");
    assert_eq!(json!([both["keys"], both["units"], both["tables"]]), json!([["a.csv=id"], ["u"], "combine"]));
    assert_eq!(set("--add --key b.csv=x,y --key a.csv=no")["keys"], json!(["a.csv=no", "b.csv=x,y"]));
    run("repo options lake --key c.csv=id --unit u --unit v").refused(2, &["use --yes"]);
    let left = set("--remove-key a.csv");
    assert_eq!(json!([left["keys"], left["units"]]), json!([["b.csv=x,y"], ["u"]]));
    assert_eq!(set("--no-keys --yes")["keys"], Value::Null);
}
