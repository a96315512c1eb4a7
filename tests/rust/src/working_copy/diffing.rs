//! `diff` of local changes.

use std::fs;

use braid_cli::Exit;
use serde_json::Value;

use super::User;
use crate::lake::{history, listing};

const PRICES: &str = "id,price\n1,10\n2,20\n3,30\n";
const NEW_PRICES: &str = "id,price\n1,10\n2,25\n4,40\n";
const LAKES: &[u8] = include_bytes!("../../../../services/gateway/src/samples/lakes.parquet");
const OTHER_TABLE: &[u8] =
    include_bytes!("../../../../crates/engines/preview/src/tests/fixtures/parsed.parquet");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn local_changes_are_shown_by_rows_and_stay_local() {
    let user = User::with(&[("d/prices.csv", PRICES), ("gone.csv", PRICES), ("text", "1")]).await;
    let folder = user.cloned("folder").await;
    let (head, objects) = (history(&user.client, "main").await[0], listing(&user.client, "main").await);
    let states = format!("from commit {} of braid://lake/main/ to the local files", &head.to_hex()[..12]);
    assert_eq!(user.typed(&folder, "diff --rows").await.done(), format!("{states}: no changes\n"));
    user.folder("folder", "text=2 new.csv=id");
    fs::write(folder.join("d/prices.csv"), NEW_PRICES).unwrap();
    fs::remove_file(folder.join("gone.csv")).unwrap();

    let shown = user.typed(&folder.join("d"), "diff --key id").await.done();
    assert!(
        shown.starts_with("~ d/prices.csv\n") && shown.contains("\n    ~ id: 2, price: 20 -> 25\n"),
        "{shown}"
    );
    let end = format!("- gone.csv\n+ new.csv\n~ text\n{states}: 1 file added, 1 removed, 2 modified\n");
    assert!(shown.ends_with(&end), "{shown}");
    assert_eq!(user.typed(&folder, "diff gone.csv -o json").await.json()[0]["rows"]["removed"], 3);
    assert_eq!(user.typed(user.files.path(), "diff folder/d --summary").await.done().lines().count(), 1);
    assert_eq!(user.typed(&folder, "diff --rows d/prices.csv").await.exit, Exit::Faulty);
    user.typed(&folder, "diff typo.csv").await.refused("has no file at 'typo.csv'");
    assert_eq!((user.branches().await, listing(&user.client, "main").await), (vec!["main".into()], objects));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rows_that_were_not_compared_are_never_called_the_same() {
    let user = User::with(&[("a.csv", PRICES), ("b.parquet", "1"), ("text", "1")]).await;
    let folder = user.cloned("folder").await;
    user.folder("folder", "b.parquet=damaged text=2");
    fs::write(folder.join("a.csv"), NEW_PRICES).unwrap();
    for (line, said) in [
        ("diff", "~ b.parquet\n    not compared: "),
        ("diff a.csv --max-bytes 1", "its committed version has more than the limit"),
        ("diff a.csv --max-bytes 30", "The comparison ended early: it reads more than the limit of 30 bytes"),
    ] {
        for (option, exit) in [("", Exit::Done), (" --rows", Exit::Partial)] {
            let ended = user.typed(&folder, &format!("{line}{option}")).await;
            assert!(ended.exit == exit && ended.stdout.contains(said), "{line}{option}: {ended:?}");
        }
    }
    user.typed(&folder, "diff a.csv --key absent").await.refused("absent");
    user.typed(&folder, "diff text --rows").await.refused("is not known as a file of rows");
    user.typed(&folder, "diff b.parquet --header true").await.refused("leave out the options for text");

    let warning = "this diff of versions on the server leaves out 1 local change: a.csv. `braid diff` shows";
    user.typed(&folder, "diff braid://lake/main/a.csv --rows").await.said(warning);
    user.typed(&folder, "checkout -b fix").await.done();
    user.typed(&folder, "diff main a.csv").await.said(warning);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_local_diff_of_rows_is_that_of_the_server() {
    let cases: [(&str, &[u8], &[u8], &str); 5] = [
        ("a.csv", PRICES.as_bytes(), NEW_PRICES.as_bytes(), "--key id"),
        ("b.txt", b"1;4.5\n2;1\n", b"1;4.50\n2;1\n", "--delimiter ; --header false"),
        ("c.jsonl", br#"{"id":1,"a":1}"#, br#"{"id":1,"a":2,"b":[1]}"#, "--key id --examples 1"),
        ("d.parquet", LAKES, OTHER_TABLE, "--examples 2"),
        ("e.csv", b"id\n1\n2\n", b"id\r\n2\r\n1\r\n", "--format csv"),
    ];
    let user = User::with(&[]).await;
    let folder = user.cloned("folder").await;
    cases.iter().for_each(|(name, before, ..)| fs::write(folder.join(name), before).unwrap());
    user.commit(&folder).await.done();
    cases.iter().for_each(|(name, _, after, _)| fs::write(folder.join(name), after).unwrap());
    user.typed(&folder, "put . braid://lake/main/").await.done();
    for (name, .., options) in cases {
        let diff = async |place: &str| {
            let ended = user.typed(&folder, &format!("diff {place}{name} --rows {options} -o json")).await;
            let first = ended.stdout.lines().next().unwrap_or_else(|| panic!("{ended:?}"));
            (ended.exit, serde_json::from_str::<Value>(first).unwrap())
        };
        let ((local_exit, local), (exit, remote)) = (diff("").await, diff("braid://lake/main/").await);
        assert_eq!(local_exit, exit, "{name}");
        for (field, value) in local["rows"].as_object().unwrap() {
            assert_eq!(value, &remote[field], "{field} of {name}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_files_of_a_table_are_listed_without_rows() {
    let user =
        User::with(&[("parts/1.csv", PRICES), ("t/_delta_log/0.json", "{}"), ("t/a.csv", PRICES)]).await;
    let folder = user.cloned("folder").await;
    assert!(user.typed(&folder, "diff parts --rows").await.done().ends_with("no changes\n"));
    fs::rename(folder.join("parts/1.csv"), folder.join("parts/2.csv")).unwrap();
    fs::write(folder.join("t/a.csv"), NEW_PRICES).unwrap();
    for (line, listed, table) in [
        ("diff parts --rows", "- parts/1.csv\n+ parts/2.csv\nfrom ", "parts/"),
        ("diff t --rows --key id", "~ t/a.csv\nfrom ", "t/"),
        ("diff --rows", "~ t/a.csv\nfrom ", "t/"),
    ] {
        let ended = user.typed(&folder, line).await;
        assert!(ended.exit == Exit::Partial && ended.stdout.contains(listed), "{line}: {ended:?}");
        assert!(
            ended.stderr.contains(&format!("no rows are counted in {table}: after a commit")),
            "{ended:?}"
        );
    }
    assert!(user.typed(&folder, "diff").await.done().contains("~ t/a.csv\nfrom "));
    assert_eq!(user.typed(&folder, "diff t/a.csv --rows").await.exit, Exit::Faulty);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_rows_that_were_asked_for_decide_the_exit_code() {
    let user = User::with(&[("p.csv", PRICES)]).await;
    user.publish(&[("p.csv", NEW_PRICES)]).await;
    let folder = user.cloned("folder").await;
    assert!(user.typed(&folder, "diff HEAD~1 p.csv --key id").await.done().contains("price: 20 -> 25"));
    assert_eq!(user.typed(&folder, "diff HEAD~1 p.csv --rows").await.exit, Exit::Faulty);
}
