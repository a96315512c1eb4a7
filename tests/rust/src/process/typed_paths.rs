//! Paths and refs as people type them: what each means, and what a command says if it means nothing.

use std::fs;

use braid_client::Client;
use tempfile::TempDir;

use super::binary::Ended;
use super::server::{Key, Server};
use crate::lake::{commit, create_lake, listing, write};

/// A lake with the committed files `data/a.csv`, `data_old/a.csv` and `p.csv`, the tag `v1`, and local files.
struct Lake {
    server: Server,
    key: Key,
    client: Client,
    files: TempDir,
    _data: TempDir,
}

impl Lake {
    async fn new() -> Self {
        let (data, files) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let (server, key) = Server::first(data.path()).await;
        let client = key.client(&server);
        create_lake(&client).await;
        for path in ["data/a.csv", "data_old/a.csv", "p.csv"] {
            write(&client, "main", path, "id,price\n1,3\n").await;
        }
        commit(&client, "main").await.unwrap();
        fs::create_dir(files.path().join("more")).unwrap();
        for name in ["b.csv", "c.csv", "more/c.csv"] {
            fs::write(files.path().join(name), name).unwrap();
        }
        let lake = Self { server, key, client, files, _data: data };
        lake.run("tag create %v1 main").ok();
        lake
    }

    /// Runs a command, in which `%` stands for the repository and `~/` for the local folder.
    fn run(&self, line: &str) -> Ended {
        let line =
            line.replace('%', "braid://lake/").replace("~/", &format!("{}/", self.files.path().display()));
        self.key.run(&self.server, &line.split(' ').collect::<Vec<_>>())
    }

    fn changes(&self) -> Vec<String> {
        let changes = self.run("diff %main -o json").json();
        changes.iter().map(|change| change["path"].as_str().unwrap().to_owned()).collect()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_goes_into_a_directory_of_the_typed_name_and_never_hides_it() {
    let lake = Lake::new().await;
    for line in [
        "put ~/c.csv %main/data",
        "cp %main/p.csv %main/data",
        "mv %main/p.csv %main/data_old",
        "put ~/c.csv %main/dat",
    ] {
        lake.run(line).ok();
    }
    assert_eq!(lake.changes(), ["dat", "data/c.csv", "data/p.csv", "data_old/p.csv", "p.csv"]);
    lake.run("put - %main/data").refused(2, &["standard input has no name"]);

    write(&lake.client, "main", "data", "an object beside the directory").await;
    lake.run("put ~/b.csv %main/data").ok();
    assert_eq!(lake.run("cat %main/data").ok(), "b.csv");
    for line in ["put ~/more %main/dat", "cp %v1/data %main/dat", "mv %main/data_old %main/dat --overwrite"] {
        lake.run(line).refused(0, &["warning: the object 'dat' hides the directory 'dat/'"]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn several_sources_keep_their_names_or_none_is_uploaded() {
    let lake = Lake::new().await;
    lake.run("put ~/b.csv ~/absent %main/new").refused(1, &["absent"]);
    lake.run("put ~/c.csv ~/more/c.csv %main/new").refused(2, &["would both become 'new/c.csv'"]);
    lake.run("put ~/b.csv ~/c.csv %main/p.csv").refused(2, &["is an object"]);
    lake.run("put ~/b.csv ~/more %main/data --delete").refused(2, &["--delete needs a single source"]);
    lake.run("put ~/b.csv ~/c.csv %main/new/ --dry-run").ok();
    assert_eq!(lake.changes(), [""; 0]);
    assert!(lake.run("put ~/b.csv ~/more/c.csv %main/new/").ok().contains("uploaded 2 files"));
    assert_eq!(lake.changes(), ["new/b.csv", "new/c.csv"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reset_takes_the_object_and_else_the_directory() {
    let lake = Lake::new().await;
    for path in ["data/a.csv", "data_old/a.csv"] {
        write(&lake.client, "main", path, "changed").await;
    }
    assert_eq!(lake.run("branch reset %main/data --yes").stderr, "");
    assert_eq!(lake.changes(), ["data_old/a.csv"]);
    lake.run("rm -r %main/data --yes").ok();
    lake.run("branch reset %main/data --yes").ok();
    assert_eq!(lake.changes(), ["data_old/a.csv"]);

    lake.run("rm %main/p.csv").ok();
    write(&lake.client, "main", "p.csv/part", "1").await;
    lake.run("branch reset %main/p.csv --yes").ok();
    assert_eq!(lake.changes(), ["data_old/a.csv", "p.csv/part"]);
    lake.run("branch reset %main/dtaa --yes").refused(0, &["warning: nothing was discarded"]);
    assert_eq!(listing(&lake.client, "main").await.len(), 4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_who_is_limited_to_a_directory_needs_no_slash_either() {
    let mut lake = Lake::new().await;
    assert_eq!(lake.run("log %main --path data -o json").json().len(), 1);
    lake.run("user create ada --role writer --repo lake --path data/").ok();
    let made = lake.run("user key create ada -o json").json().remove(0);
    let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
    lake.key = Key { id: text(&made["access_key_id"]), secret: text(&made["secret_access_key"]) };
    for line in ["get %main/data ~/down", "put ~/c.csv %main/data", "cp %v1/data %main/data/copy"] {
        lake.run(line).ok();
    }
    assert!(lake.run("diff %main/data --rows").stdout.contains("1 row added"));
    assert_eq!(lake.changes(), ["data/c.csv", "data/copy/a.csv"]);
    lake.run("branch reset %main/data --yes").ok();
    assert_eq!(lake.changes(), [""; 0]);
    lake.run("get %main/data_old ~/down").refused(1, &["lacks the permission"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_prefix_stays_one_and_gets_a_hint() {
    let lake = Lake::new().await;
    for command in
        ["ls PATH", "ls -r PATH", "du PATH", "du -d PATH", "find PATH csv --count", "blame PATH", "warm PATH"]
    {
        let run = |path: &str| lake.run(&command.replace("PATH", &format!("%main/{path}")));
        run("data").refused(0, &["also matches 'data_old/': write 'data/'"]);
        for path in ["data/", "p.csv", ""] {
            assert_eq!(run(path).stderr, "", "{command}: {path}");
        }
        assert!(run("dtaa/").stderr.contains("begins with 'dtaa/'"), "{command}");
    }
    assert_eq!(lake.run("ls -r %main/data").ok().lines().count(), 2);
    lake.run("ls %main/data_old").refused(0, &["write 'data_old/'"]);
    assert_eq!(lake.run("ls -r %main/data_old").stderr + &lake.run("ls %main/dtaa -o json").stderr, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pattern_that_matches_nothing_is_named() {
    let lake = Lake::new().await;
    let said = lake.run("put ~/ %main/new --exclude *.cvs --exclude more").stderr;
    assert!(said.contains("no file matches '*.cvs' of --exclude") && !said.contains("more"), "{said}");
    lake.run("get %main/data/ ~/down --exclude * --include *.cvs").refused(0, &["'*.cvs' of --include"]);

    write(&lake.client, "main", "grids/sst.zarr/0", "1").await;
    let said = lake.run("repo options lake --unit *.zarr --unit grids/*.zarr/ --unit / --unit later").stderr;
    let expected = [
        "warning: no directory of 'main' matches '*.zarr' now: a pattern begins at the top, and '**/*.zarr' would match 'grids/sst.zarr/'",
        "warning: no directory of 'main' matches 'later' now",
    ];
    assert_eq!(said.lines().collect::<Vec<_>>(), expected);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_error_says_what_the_name_is_and_what_to_type() {
    let lake = Lake::new().await;
    for (line, code, said) in [
        ("rm %main/data/", 1, "'data' is a directory: add -r"),
        ("rm %main/data", 1, "'data' is a directory: add -r"),
        ("cat %main/data", 1, "'data' is a directory: `braid ls braid://lake/main/data/` lists it"),
        ("stat %v1/data", 1, "'data' is a directory"),
        ("rm -r %main/p.csv --yes", 1, "'p.csv' is an object: leave out -r"),
        ("get %main/p.csv/ ~/down", 1, "'p.csv' is an object: leave out the slash"),
        ("put ~/b.csv %v1/b.csv", 1, "`braid branch create braid://lake/NAME --from v1`"),
        ("branch create %feature/x", 2, "the name of a branch cannot have '/': try braid://lake/feature-x"),
        ("tag create %release/1 main", 2, "try braid://lake/release-1"),
        ("cat %p.csv", 2, "the ref is missing before 'p.csv': try braid://lake/main/p.csv"),
        ("cat %data/a.csv", 1, "the ref is missing before 'data': try braid://lake/main/data/a.csv"),
        ("cat %v1.0", 2, "the path is missing"),
        ("ls %master/", 1, "the default branch is 'main'"),
        ("ls %HEAD/", 1, "the default branch is 'main'"),
        ("ls %mian/", 1, "did you mean 'main'?"),
        (
            "get %main/data/*.csv ~/down",
            1,
            "`braid get braid://lake/main/data/ --exclude '*' --include '*.csv'`",
        ),
        ("cp ~/b.csv %main/", 2, "`braid put` uploads local files"),
        ("mv %main/p.csv ~/down", 2, "`braid get` downloads"),
        ("diff %main..v1", 2, "`braid diff braid://lake/main v1 --two-dot`"),
        ("log %v1..main", 1, "`braid log braid://lake/main --stop-at v1`"),
        ("upload a", 2, "`braid put` uploads; in a working copy"),
        ("push", 2, "`braid commit` also uploads"),
    ] {
        lake.run(line).refused(code, &[said]);
    }
    assert!(!lake.run("user add").stderr.contains("working copy"));
    assert_eq!(lake.changes(), [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_diff_names_its_states_and_never_calls_different_ones_the_same() {
    let lake = Lake::new().await;
    write(&lake.client, "main", "data/a.csv", "id,price\n1,9\n").await;
    lake.run("diff %main/data --rows")
        .refused(4, &["comparing the head of 'main' with its uncommitted changes"]);
    lake.run("diff %main v1 --two-dot")
        .refused(0, &["comparing 'main' with 'v1'", "uncommitted changes to 'data/a.csv'"]);
    write(&lake.client, "main", "new.csv", "id\n1\n").await;
    commit(&lake.client, "main").await.unwrap();

    for line in ["diff %main v1", "diff %main v1 --summary", "diff %main v1 -o json"] {
        lake.run(line).refused(0, &["'main' and 'v1' differ", "--two-dot"]);
    }
    assert!(lake.run("diff %main v1 --summary").ok().starts_with("a merge would change no path"));
    for path in ["data/a.csv", "data/", "data"] {
        let ended = lake.run(&format!("diff %main/{path} v1 --rows"));
        assert!(
            !ended.stdout.contains("same rows") && ended.stdout.contains("--two-dot"),
            "{}",
            ended.stdout
        );
        ended.refused(3, &["comparing 'v1' with its merge base with 'main'; --two-dot"]);
        assert_eq!(lake.run(&format!("diff %main/{path} v1 --rows --two-dot")).code, Some(4));
    }
    lake.run("diff %main/new.csv v1 --rows").refused(1, &["'main', which has added it"]);
    assert!(lake.run("diff %main/p.csv v1 --rows").ok().contains("same rows"));
    let compared = serde_json::json!({"left": "main", "right": "v1", "from_merge_base": true});
    for line in ["diff %main/p.csv v1 --rows -o json", "diff %main v1 --summary -o json"] {
        assert_eq!(lake.run(line).json()[0]["compared"], compared);
    }
    lake.run("diff %v1 main --prefix dtaa").refused(0, &["no changed path begins with 'dtaa'"]);
}
