//! Attributes, search and named consumers from the command line.

use serde_json::json;

use super::server::Server;
use crate::lake::{commit, create_lake, write};

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn attributes_are_set_searched_checked_and_watched() {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let client = key.client(&server);
        create_lake(&client).await;
        for name in ["d/a", "d/b"] {
            write(&client, "main", name, name).await;
        }
        let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
        run("attr set braid://lake/main/d/a label=cat rows.number=12").ok();
        run("attr set braid://lake/main/d/ owner=ada").ok();
        run("attr set braid://lake/main/d/a rows.number=many").refused(1, &["has type number"]);
        run("attr set braid://lake/main/e/ owner=ada").refused(1, &["no directory"]);
        commit(&client, "main").await.unwrap();
        run("mv braid://lake/main/d/ braid://lake/main/e/").ok();
        assert_eq!(run("attr get braid://lake/main/e/ owner").ok(), "ada\n");
        assert_eq!(
            run("attr rm braid://lake/main/e/a label -o json").json(),
            [json!({"name": "rows", "type": "number", "value": "12"})]
        );
        assert_eq!(run("find braid://lake/main label:cat --count").ok(), "0\n");
        let found = run("find braid://lake/main@ label:cat --presign -o json").json();
        assert_eq!(
            crate::http::client()
                .get(found[0]["url"].as_str().unwrap())
                .send()
                .await
                .unwrap()
                .text()
                .await
                .unwrap(),
            "d/a"
        );
        run("find braid://lake/main size>big").refused(1, &["not a size"]);

        let watch = || run("watch braid://lake/main --consumer audit --until-now -o json").json();
        assert!(watch().is_empty());
        let lines = [
            json!({"op": "check", "address": "braid://lake/main/e/b", "if_matches": "-state:done"}),
            json!({"op": "attr", "address": "braid://lake/main/e/b", "set": {"state": "done"}}),
        ];
        let file = data.path().join("lines.jsonl");
        std::fs::write(&file, lines.map(|line| line.to_string()).join("\n")).unwrap();
        let apply = || key.run(&server, &["apply", file.to_str().unwrap()]);
        apply().ok();
        apply().refused(1, &["does not match '-state:done'"]);
        run("attr set braid://lake/main stage=live").ok();
        assert_eq!(run("consumer list lake -o json").json()[0]["lag"], 2);
        let events = watch();
        assert_eq!(events[0]["data"]["new"]["metadata"], json!({"state": "done"}));
        assert_eq!(events[1]["data"]["attributes"], json!({"stage": "live"}));
        assert!(watch().is_empty());
        run(&format!("consumer set lake audit {}", events[0]["id"].as_str().unwrap())).ok();
        assert_eq!(watch(), events[1..]);
        run("consumer delete lake audit").ok();
        run("consumer delete lake audit").refused(1, &["no consumer 'audit'"]);
    }
}
