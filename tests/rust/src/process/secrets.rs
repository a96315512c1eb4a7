//! Checks that secrets stay out of logs at any log level.

use std::fs;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_client::{GetCheckRun, ListCheckRuns};
use futures::TryStreamExt;

use super::server::Server;
use crate::lake::{commit, create_lake, impatient, lake, read, write};

#[tokio::test]
async fn secrets_are_never_logged() {
    let data = tempfile::tempdir().unwrap();
    let mut server = Server::start_with(data.path(), &[], &[("BRAID_LOG", "debug")]).await;
    let key = server.key().await;
    let client = key.client(&server);
    create_lake(&client).await;
    write(&client, "main", "a", "1").await;
    commit(&client, "main").await.unwrap();
    assert_eq!(read(&client, "main", "a").await, "1");
    let endpoint = format!("http://{}", server.grpc);
    let wrong = "the secret of somebody else";
    commit(&impatient(&endpoint, &key.id, wrong), "main").await.unwrap_err();
    let (_, printed, log) = server.terminate().await;

    let basic = |secret: &str| STANDARD.encode(format!("{}:{secret}", key.id));
    let master = fs::read_to_string(data.path().join("master.key")).unwrap();
    for secret in [&*key.secret, wrong, &basic(&key.secret), &basic(wrong), master.trim()] {
        assert!(!log.contains(secret), "'{secret}' was logged");
    }
    assert_eq!(printed.matches(&key.secret).count(), 1, "printed once, for the administrator");
    assert!(log.contains("DEBUG"), "much is logged: {log}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_output_of_a_hook_shows_no_part_of_its_secret_and_confirms_no_other() {
    const OWN: &str = "QwErTyUiOpAsDfGhJkLzXcVbNm";
    let data = tempfile::tempdir().unwrap();
    let variables = [("LAKEFSACTION_OWN", OWN), ("LAKEFSACTION_OTHER", "right-guess")];
    let mut server = Server::start_with(data.path(), &[], &variables).await;
    let key = server.key().await;
    let client = key.client(&server);
    create_lake(&client).await;
    // The refusal of the ref, the log and the reason are all cut within the secret.
    let script = "local _, refusal = require('lakefs').get_object('lake', string.rep('x', 40) .. args.own .. string.rep('x', 1100), 'a') \
        local line = 'right-guess ' .. refusal print(line) print(string.rep('.', 65536 - 13 - #line) .. args.own) error(string.rep('.', 988) .. args.own, 0)";
    let hook = serde_json::json!({"id": "print", "type": "lua", "properties": {"script": script, "args": {"own": "{{ ENV.LAKEFSACTION_OWN }}"}}});
    let action = serde_json::json!({"name": "print", "on": {"pre-commit": null}, "hooks": [hook]});
    write(&client, "main", "_lakefs_actions/a.yaml", &action.to_string()).await;
    let refusal = commit(&client, "main").await.unwrap_err().to_string();
    let newest = client.check_runs(ListCheckRuns::new(lake())).try_next().await.unwrap();
    let run = client.get_check_run(GetCheckRun::new(lake(), newest.unwrap().id)).await.unwrap();
    let shown = format!("{refusal} {run:?}");
    assert!(
        shown.contains("right-guess") && shown.contains(".*******") && !shown.contains(&OWN[..4]),
        "{}",
        shown.replace("..", "")
    );
}
