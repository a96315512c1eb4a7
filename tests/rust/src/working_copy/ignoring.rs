//! What `.gitignore` means for the uploads of a folder.

use std::fs;

use super::{User, run_at_terminal};
use crate::lake::listing;

const FILES: &str = ".env=secret .venv/a=1 .venv/b=1 a.csv=1 .git/HEAD=1";
const WARNING: &str = "the upload includes 3 files that .gitignore names: .env, .venv/. To leave them out";

impl User {
    fn project(&self) -> std::path::PathBuf {
        let folder = self.folder("project", FILES);
        fs::write(folder.join(".gitignore"), ".env\n.venv/\nHEAD\n").unwrap();
        folder
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_asks_before_it_uploads_what_git_ignores() {
    let user = User::with(&[]).await;
    let folder = user.project();
    for line in ["init braid://lake", "status", "commit -m x --dry-run"] {
        user.typed(&folder, line).await.said(WARNING);
    }
    let commit = ["commit", "-q", "-m", "x", folder.to_str().unwrap()];
    run_at_terminal(&user.environment, &commit, "\n").await.refused(WARNING);
    assert!(listing(&user.client, "main").await.is_empty());
    assert_eq!(user.branches().await, ["main"], "nothing was uploaded");

    assert!(!user.typed(&folder, "commit -m x -- a.csv").await.stderr.contains("warning"));
    user.typed(&folder, "commit -m x -o json -- .venv")
        .await
        .said(r#"{"warning":"the upload includes 2 files"#);
    fs::write(folder.join(".venv/a"), "2").unwrap();
    user.typed(&folder, "status")
        .await
        .said("committed already is left out only after a commit has deleted it");
    run_at_terminal(&user.environment, &commit, "y\n").await.done();
    let all = [".env", ".gitignore", ".venv/a", ".venv/b", "a.csv"];
    assert!(listing(&user.client, "main").await.keys().eq(all));

    user.folder("project", ".braidignore= .venv/c=1");
    assert_eq!(run_at_terminal(&user.environment, &commit, "").await.stderr, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn put_names_what_git_ignores_among_the_files_that_it_uploads() {
    let user = User::with(&[]).await;
    let folder = user.project();
    let put = async |more: &str| user.typed(&folder, &format!("put . braid://lake/main/{more}")).await;
    put(" --exclude .venv --dry-run").await.said("1 file that .gitignore names: .env.");
    let words = ["put", folder.to_str().unwrap(), "braid://lake/main/"];
    run_at_terminal(&user.environment, &words, "n\n").await.refused(WARNING);
    assert!(listing(&user.client, "main").await.is_empty());
    put("").await.said(WARNING);
    assert!(listing(&user.client, "main").await.contains_key(".env"));
    assert!(!put(" --changed").await.stderr.contains(".gitignore names"));
    user.folder("project", ".env=another .venv/new=1");
    put(" --if-absent --dry-run").await.said("1 file that .gitignore names: .venv/.");
    put(" --changed").await.said("2 files that .gitignore names: .env, .venv/.");

    fs::write(folder.join(".braidignore"), ".env").unwrap();
    assert!(!put("second/").await.stderr.contains(".gitignore names"));
    assert!(!listing(&user.client, "main").await.contains_key("second/.env"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ignore_files_above_the_folder_are_warned_of() {
    let user = User::with(&[]).await;
    let project = user.folder("c", ".git/HEAD=1 .gitignore=.env data/.env=secret data/a.csv=1");
    let warning = "/c/.gitignore' names: .env.";
    user.typed(&project.join("data"), "init braid://lake").await.said(warning);
    user.typed(&project.join("data"), "commit -m x").await.said(warning);

    let plain = user.folder("i", ".braidignore=*.log sub/a.log=1 sub/b=1");
    let put = "put sub braid://lake/main/sub/";
    user.typed(&plain, put).await.said("/i/.braidignore' names: a.log.");
    assert!(listing(&user.client, "main").await.contains_key("sub/a.log"));
    fs::write(plain.join(".braidignore"), "sub/").unwrap();
    assert_eq!(user.typed(&plain, &format!("{put} --allow-ignored")).await.stderr, "");
}
