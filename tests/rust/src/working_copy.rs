//! Working copies: the commands for folders that track a branch, against an in-process server.

mod addressing;
mod caching;
mod committing;
mod copying;
mod diffing;
mod following;
mod ignoring;
mod looking;
mod merging;
mod model;
mod own_files;
mod recovering;
mod selecting;
mod sources;
mod starting;
mod uncovering;

use std::fs;
use std::io::{Read, Seek};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;

use braid::{Server, ServerConfig, StorageConfig};
use braid_cli::{Cli, Environment, Exit, Io, Terminals};
use braid_client::Client;
use braid_dev_s3::{DevS3, Options, Settings};
use braid_types::{SystemClock, SystemRandom};
use clap::{CommandFactory, Parser};
use serde_json::Value;
use tempfile::TempDir;

use crate::lake::{branch, commit, create_lake, impatient, lake, path, write};

const BINARY: &str = env!("CARGO_BIN_EXE_braid-under-test");

/// A user with a server and folders.
struct User {
    _server: Server,
    client: Client,
    environment: Vec<(String, String)>,
    files: TempDir,
    _data: TempDir,
}

/// The outcome of a command.
#[derive(Debug)]
struct Ended {
    exit: Exit,
    stdout: String,
    stderr: String,
}

impl User {
    /// Creates a user and a repository with these objects committed on main.
    async fn with(objects: &[(&str, &str)]) -> Self {
        Self::on(None, objects).await
    }

    /// Like `with`, with the repository in this bucket of a local S3.
    async fn on_s3(bucket: &str, objects: &[(&str, &str)]) -> (Self, DevS3) {
        let options = Options {
            buckets: vec![bucket.parse().unwrap()],
            settings: Settings::instant(),
            ..Options::default()
        };
        let s3 = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
        let (default_prefix, config) =
            (format!("s3://{bucket}/lake").parse().unwrap(), Box::new(s3.config()));
        let storage = StorageConfig::S3 { default_prefix, config, express: None, express_data: None };
        (Self::on(Some(storage), objects).await, s3)
    }

    async fn on(storage: Option<StorageConfig>, objects: &[(&str, &str)]) -> Self {
        let (data, files) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let mut config = ServerConfig::in_folder(data.path());
        config.storage = storage.unwrap_or(config.storage);
        config.operation.hooks.program = Some(BINARY.into());
        let server = Box::pin(Server::start(config)).await.unwrap();
        let key = server.first_key().unwrap();
        let client = impatient(&server.grpc_url(), &key.id, key.secret.expose());
        let variables = [
            ("BRAID_ENDPOINT", server.grpc_url()),
            ("BRAID_ACCESS_KEY_ID", key.id.clone()),
            ("BRAID_SECRET_ACCESS_KEY", key.secret.expose().to_owned()),
            ("XDG_CACHE_HOME", files.path().join("cache").display().to_string()),
        ];
        let environment = variables.map(|(name, value)| (name.to_owned(), value)).to_vec();
        create_lake(&client).await;
        let user = Self { _server: server, client, environment, files, _data: data };
        user.publish(objects).await;
        user
    }

    /// Commits these objects on main from outside the working copy.
    async fn publish(&self, objects: &[(&str, &str)]) {
        for (path, text) in objects {
            write(&self.client, "main", path, text).await;
        }
        if !objects.is_empty() {
            commit(&self.client, "main").await.unwrap();
        }
    }

    /// Stages a deletion on main.
    async fn delete(&self, at: &str) {
        assert!(self.client.delete_object(&lake(), &branch("main"), &path(at)).await.unwrap());
    }

    /// Clones main into the folder `name`.
    async fn cloned(&self, name: &str) -> PathBuf {
        let folder = self.files.path().join(name);
        self.run(&["clone", "braid://lake/main", folder.to_str().unwrap()]).await.done();
        folder
    }

    /// Runs `braid` with these arguments.
    async fn run(&self, words: &[&str]) -> Ended {
        self.run_unless(words, std::future::pending()).await
    }

    /// Like `run`, but can be interrupted.
    async fn run_unless(
        &self,
        words: &[&str],
        interrupted: impl Future<Output = ()> + Send + 'static,
    ) -> Ended {
        run(&self.environment, words, interrupted).await
    }

    /// Runs the binary in a folder. Spaces separate the words of `line`.
    async fn typed(&self, folder: &Path, line: &str) -> Ended {
        let mut command = tokio::process::Command::new(BINARY);
        command.args(line.split(' ')).current_dir(folder).env_clear().envs(self.environment.iter().cloned());
        let output = command.stdin(Stdio::null()).output().await.unwrap();
        let exits = [Exit::Done, Exit::Refused, Exit::Usage, Exit::Partial, Exit::Faulty];
        let exit = exits.into_iter().find(|exit| output.status.code() == Some(exit.code().into()));
        let exit = exit.unwrap_or_else(|| panic!("{line}: {output:?}"));
        let text = |bytes| String::from_utf8(bytes).unwrap();
        Ended { exit, stdout: text(output.stdout), stderr: text(output.stderr) }
    }

    /// Returns the lines of `braid status`, except the last.
    async fn status(&self, folder: &Path, more: &[&str]) -> Vec<String> {
        let said = self.run(&[&["status", "-q", folder.to_str().unwrap()], more].concat()).await.done();
        said.lines().map(str::to_owned).collect()
    }
}

/// Runs `braid` with these variables and arguments, until it ends or is interrupted.
async fn run(
    environment: &[(String, String)],
    words: &[&str],
    interrupted: impl Future<Output = ()> + Send + 'static,
) -> Ended {
    run_with(environment, words, None, interrupted).await
}

/// Runs `braid` for a user at a terminal, who gives this answer.
async fn run_at_terminal(environment: &[(String, String)], words: &[&str], answer: &'static str) -> Ended {
    run_with(environment, words, Some(answer), std::future::pending()).await
}

async fn run_with(
    environment: &[(String, String)],
    words: &[&str],
    answer: Option<&'static str>,
    interrupted: impl Future<Output = ()> + Send + 'static,
) -> Ended {
    let cli = Cli::try_parse_from([&["braid"], words].concat()).unwrap();
    let (mut stdout, mut stderr) = (tempfile::tempfile().unwrap(), tempfile::tempfile().unwrap());
    let io = Io {
        stdin: Box::new(answer.unwrap_or_default().as_bytes()),
        stdout: Box::new(tokio::fs::File::from_std(stdout.try_clone().unwrap())),
        stderr: Box::new(stderr.try_clone().unwrap()),
        terminals: Terminals { stdin: answer.is_some(), stdout: false, stderr: answer.is_some() },
        environment: environment.iter().cloned().collect::<Environment>(),
        interrupted: Box::pin(interrupted),
        clock: Arc::new(SystemClock),
        random: Arc::new(SystemRandom),
        words: words.iter().map(ToString::to_string).collect(),
        root: Cli::command,
    };
    let exit = Box::pin(braid_cli::run(cli.command, cli.options, io)).await;
    let read = |file: &mut fs::File| {
        let mut text = String::new();
        file.rewind().unwrap();
        file.read_to_string(&mut text).unwrap();
        text
    };
    Ended { exit, stdout: read(&mut stdout), stderr: read(&mut stderr) }
}

impl Ended {
    /// Asserts success and returns the output.
    #[track_caller]
    fn done(self) -> String {
        assert_eq!(self.exit, Exit::Done, "{self:?}");
        self.stdout
    }

    /// Asserts success with this message on standard error, and returns the output.
    #[track_caller]
    fn said(self, said: &str) -> String {
        assert!(self.stderr.contains(said), "it should say '{said}': {self:?}");
        self.done()
    }

    #[track_caller]
    fn json(self) -> Vec<Value> {
        self.done().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    /// Asserts that the command failed with this message.
    #[track_caller]
    fn refused(&self, said: &str) {
        assert_eq!(self.exit, Exit::Refused, "{self:?}");
        assert!(self.stderr.contains(said), "it should say '{said}': {self:?}");
    }
}

/// Returns a folder's files and their contents, except the link file and the selection.
fn files(folder: &Path) -> Vec<(String, String)> {
    let mut files = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(next) = folders.pop() {
        for entry in fs::read_dir(&next).unwrap().map(Result::unwrap) {
            let path = entry.path();
            match path.is_dir() {
                true => folders.push(path),
                false
                    if [".lakefs_ref.yaml", ".braid-selection"]
                        .iter()
                        .any(|name| entry.file_name() == *name) => {}
                false => {
                    let name = path.strip_prefix(folder).unwrap().to_str().unwrap().to_owned();
                    files.push((name, fs::read_to_string(&path).unwrap()));
                }
            }
        }
    }
    files.sort();
    files
}

/// Parses `a=1 b/c=2` into files and their contents.
fn pairs(text: &str) -> Vec<(String, String)> {
    let pair =
        |pair: &str| pair.split_once('=').map(|(path, text)| (path.to_owned(), text.to_owned())).unwrap();
    text.split_whitespace().map(pair).collect()
}

/// Replaces a file's data and leaves its modification time as it was.
fn edit_keeping_time(file: &Path, text: &str) {
    let time = fs::metadata(file).unwrap().modified().unwrap();
    fs::write(file, text).unwrap();
    fs::File::options().write(true).open(file).unwrap().set_modified(time).unwrap();
}
