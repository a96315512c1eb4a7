//! What `put` does with a source does not depend on how many a shell has found.

use braid_cli::Exit;

use super::User;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn where_a_source_lands_does_not_depend_on_the_number_of_sources() {
    let user = User::with(&[("old/a", "1")]).await;
    let folder = user.folder("job", "out/d1/part=1 out/d2/part=2 a=1 b=1");
    for (line, said) in [
        ("put out/d1 out/d2 braid://lake/main/sales/", "`braid put out braid://lake/main/sales/`"),
        ("put a out braid://lake/main/sales/ --exclude * --include */part", "'out' is a folder"),
        ("put a b braid://lake/main/new", "write 'braid://lake/main/new/'"),
    ] {
        let put = user.typed(&folder, line).await;
        assert!(put.exit == Exit::Usage && put.stderr.contains(said), "{put:?}");
    }
    user.typed(&folder, "put a b out braid://lake/main/old --exclude out").await.done();
    assert_eq!(user.paths("main").await, ["old/a", "old/b"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ignore_rules_cover_the_sources_that_a_shell_has_expanded() {
    let user = User::with(&[]).await;
    let folder = user.folder("job", "a=1 secret.env=1 cache/b=1 d/c.env=1 d/e=1");
    std::fs::write(folder.join(".braidignore"), "*.env\ncache/").unwrap();
    let put = user.typed(&folder, "put a cache secret.env d/c.env cache/b d/e braid://lake/main/").await;
    for source in ["cache", "secret.env", "d/c.env", "cache/b"] {
        assert!(put.stderr.contains(&format!("skipped: {source}: '")), "{put:?}");
    }
    assert!(put.done().contains("skipped 4"));
    for sources in ["secret.env", "cache", "cache/b", "secret.env d/c.env"] {
        user.typed(&folder, &format!("put {sources} braid://lake/main/")).await.refused("--allow-ignored");
    }
    assert_eq!(user.paths("main").await, ["a", "e"]);
    user.typed(&folder, "put secret.env braid://lake/main/ --allow-ignored").await.done();
    assert_eq!(user.paths("main").await, ["a", "e", "secret.env"]);

    user.folder("job", ".braidignore={a");
    user.typed(&folder, "put a braid://lake/main/").await.refused("invalid pattern");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_git_ignores_among_several_sources_is_warned_of() {
    let user = User::with(&[]).await;
    let folder = user.folder("job", ".gitignore=*.env a=1 b.env=1 d/c.env=1");
    let line = "put a b.env d/c.env braid://lake/main/ --changed";
    user.typed(&folder, line).await.said("2 files that .gitignore names: b.env, d/c.env.");
    assert_eq!(user.typed(&folder, line).await.stderr, "");
}
