//! Garbage collection from the command line.

use super::server::Server;
use crate::lake::{commit, create_lake, read, write};

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn expired_commits_are_collected_and_history_stays_readable() {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let client = key.client(&server);
        create_lake(&client).await;
        for text in ["old", "new"] {
            write(&client, "main", "d/a", text).await;
            commit(&client, "main").await.unwrap();
        }
        let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
        assert_eq!(run("gc plan lake -o json").json()[0]["total"]["bytes"], 0);
        assert_eq!(run("gc plan lake -o json").json()[0]["keeps_all_commits"], true);
        let tried = run("gc plan lake --days 7 --branch main=0 -o json").json().remove(0);
        assert_eq!(
            (&tried["total"]["commits"], &tried["tried_rules"]["branches"]["main"]),
            (&1.into(), &0.into())
        );
        run("gc plan lake --branch main=0").refused(2, &["--days"]);
        let space = run("du braid://lake -o json").json().remove(0);
        assert_eq!(
            (&space["parts"]["history"]["bytes"], &space["keeps_all_commits"]),
            (&3.into(), &true.into())
        );
        run("gc rules lake --expire-idle job-*=14").ok();
        run("gc rules lake --expire-idle job-*=0").refused(1, &["at least 1 day"]);
        run("gc rules lake --days 7 --branch main=0").ok();
        assert_eq!(run("gc rules lake -o json").json()[0]["idle_branches"]["job-*"], 14);
        let rules = run("gc rules lake --keep-idle --yes -o json").json().remove(0);
        assert_eq!((&rules["default_days"], &rules["idle_branches"]), (&7.into(), &serde_json::json!({})));
        let plan = run("gc plan lake -o json").json().remove(0);
        assert_eq!((&plan["total"]["objects"], &plan["recent"]["objects"]), (&0.into(), &1.into()));
        assert_eq!(run("gc run lake --quarantine 7d -o json").json()[0]["quarantined"]["objects"], 1);
        run("cat braid://lake/main~1/d/a").refused(1, &["expired", "braid gc undo lake"]);
        run("gc undo lake").ok();
        assert_eq!(read(&client, "main~1", "d/a").await, "old");

        run("gc run lake --quarantine 0").refused(2, &["--yes"]);
        assert_eq!(
            run("gc run lake --quarantine 0 --yes --rate 100 -o json").json()[0]["deleted"]["files"],
            2
        );
        assert_eq!(read(&client, "main", "d/a").await, "new");
        assert_eq!(run("log -o json braid://lake/main -- d").json().len(), 2);
        run("fsck braid://lake --history --data").ok();
        run("pack lake --rebuild").ok();
        run("gc pause lake").refused(1, &["no garbage collection is running"]);
    }
}
