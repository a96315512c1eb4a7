//! Values as people type them: each is understood, refused or noted.

use super::binary::run;
use super::server::Server;
use crate::lake::{commit, create_lake, write};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_take_dates_and_days_and_note_what_matches_nothing() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    write(&client, "main", "d/a", "a").await;
    commit(&client, "main").await.unwrap();
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());

    let rules = run("gc rules lake --days 1w --branch main=90d --branch mian=90");
    assert_eq!(rules.stderr, "warning: no branch of 'lake' matches 'mian' now\n");
    assert!(rules.ok().contains("main: 90 days"));
    run("gc rules lake --days 7 --branch main=90 --branch main=1")
        .refused(2, &["the key 'main' of --branch has two values"]);
    run("gc rules lake --days 12h").refused(2, &["whole number of days"]);
    assert!(run("gc rules lake").ok().contains("main: 90 days"));
    assert_eq!(run("repo options lake --event-retention 2w -o json").json()[0]["event_retention_days"], 14);

    run("log braid://lake/main -- ./d/a").refused(0, &["no commit changed './d/a'"]);
    assert_eq!(run("log braid://lake/main --since 2020-01-31 -- d/a").stderr, "");

    run("attr set braid://lake/main/d/a box.json={\n\"w\":640}").ok();
    assert_eq!(run("attr get braid://lake/main/d/a box").ok(), "{\n\"w\":640}\n");
    run("ls one\r\ntwo").refused(2, &[r"one\r\ntwo"]);

    run("webhook create lake hook http://127.0.0.1:1/ --ref release-*").refused(2, &["not a pattern"]);
    run("webhook create braid://lake/main/team1 hook http://127.0.0.1:1/").refused(2, &["write 'team1/'"]);
    run("commit braid://lake/main -m Attributes").ok();
    run("repo protect lake .main").refused(1, &["can match no branch"]);
    assert_eq!(
        run("repo protect lake main m?i* relase-*").stderr,
        "warning: no branch of 'lake' matches 'relase-*' now\n"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_takes_an_empty_variable_as_unset_and_notes_options_without_effect() {
    let data = tempfile::tempdir().unwrap();
    let empty =
        ["BRAID_STORAGE", "BRAID_TLS_CERT", "BRAID_SERVER_CONFIG", "BRAID_MASTER_KEY", "BRAID_ALL_ROLES"];
    let options = ["--cache-memory", "1.5GiB", "--mvcc-retention", "2d"];
    let server = Server::start_with(data.path(), &options, &empty.map(|name| (name, ""))).await;
    let (.., log) = server.terminate().await;
    assert!(
        log.contains("--cache-memory has no effect") && log.contains("--mvcc-retention has no effect"),
        "{log}"
    );
}

#[test]
fn an_empty_variable_gives_way_to_the_file_unless_it_is_a_list() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "storage = 's3://lake'\nwebhook-hosts = ['a.example']").unwrap();
    let variables = [("BRAID_STORAGE", ""), ("BRAID_WEBHOOK_HOSTS", "")];
    let shown = run(&["config", "show", "up", "--config", file.path().to_str().unwrap()], &variables).ok();
    assert!(shown.contains("storage = \"s3://lake\"") && !shown.contains("a.example"), "{shown}");
}
