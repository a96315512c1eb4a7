//! `braid demo`: the main workflow on real files, end to end, over the same gRPC and presigned URLs that any
//! client uses.

mod folder;
mod lake;
mod screen;
mod showcase;
mod story;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use anyhow::Context;
use braid_auth::NewKey;
use braid_cli::{Environment, GlobalOptions};
use braid_client::{Client, ClientConfig, Credentials};
use braid_types::{SystemClock, SystemRandom};
use clap::Args;

use crate::config::ServerConfig;
use crate::server::Server;
use crate::storage::StorageConfig;
use crate::up::print_first_key;
use crate::{logging, shutdown};
use folder::{Files, files};
use lake::Lake;
use screen::Screen;

/// Shows the main features on real files: upload, commit, branch, diff, merge, conflict, tag, log and revert; then reads
/// everything back at three commits and compares it.
///
/// It runs on a temporary server. With --endpoint it uses a running service instead, in a new repository that it leaves there.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid demo\n  braid demo ~/photos --keep\n  \
                        braid demo --endpoint https://node1:8001,https://node2:8001")]
pub struct Demo {
    /// Folder to upload [default: the files that Git tracks here, or sample files]
    #[arg(value_name = "DIR")]
    folder: Option<PathBuf>,

    /// Keep the server running at the end, with a repository to look at in its web UI, and show commands to try
    #[arg(long)]
    keep: bool,

    /// Data folder of the server [default: a temporary one]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,

    /// Number of parallel transfers
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u16).range(1..=256))]
    parallel: u16,
}

/// The service that the demonstration runs against.
struct Stage {
    client: Client,
    /// The endpoint that the client calls.
    place: String,
}

impl Demo {
    /// Runs the demonstration. An interrupt stops it and removes the temporary folder.
    pub(crate) async fn run(self, options: GlobalOptions) -> anyhow::Result<()> {
        logging::start("braid", "warn");
        let source = files(self.folder.as_deref())?;
        source.warning.as_deref().map(folder::confirm).transpose()?;
        // Only the flag counts: a demonstration must not write to the server that other commands are
        // configured for.
        if options.endpoint.is_some() {
            anyhow::ensure!(
                !self.keep && self.data.is_none(),
                "--keep and --data are for the demo's own server: they cannot be used with --endpoint"
            );
            let config = braid_cli::configured(&options, &Environment::of_process())?;
            let stage = Stage { place: config.endpoints.join(" and "), client: client(&config)? };
            return unless_interrupted(Box::pin(self.elsewhere(&stage, source))).await;
        }
        let temporary = match &self.data {
            Some(_) => None,
            None => Some(
                tempfile::Builder::new()
                    .prefix("braid-demo-")
                    .tempdir()
                    .context("cannot create a temporary folder")?,
            ),
        };
        let data = match (&self.data, &temporary) {
            (Some(data), _) => data.clone(),
            (None, Some(folder)) => folder.path().to_owned(),
            (None, None) => unreachable!("without a folder of the user's a temporary one was made"),
        };
        let server = Box::pin(Server::start(config(data))).await?;
        let told = unless_interrupted(Box::pin(self.here(&server, source))).await;
        let stopped = Box::pin(server.stop()).await;
        told.and(stopped)
    }

    /// Runs against the in-process server.
    async fn here(&self, server: &Server, source: Files) -> anyhow::Result<()> {
        let key = server.create_key("demo").await?;
        let stage = Stage { client: client_of(server, &key)?, place: server.grpc_address().to_string() };
        let lake = Box::pin(self.tell(&stage, source)).await?;
        if self.keep {
            Box::pin(showcase::create(&server.service_of(&key).await?)).await?;
            keep_up(server, &lake).await?;
        }
        Ok(())
    }

    /// Runs against an external service.
    async fn elsewhere(&self, stage: &Stage, source: Files) -> anyhow::Result<()> {
        let lake = Box::pin(self.tell(stage, source)).await?;
        let repository = lake.repository();
        println!("The repository stays: `braid log braid://{repository}/main` shows its history,");
        println!("and `braid repo delete {repository}` deletes it.");
        Ok(())
    }

    async fn tell(&self, stage: &Stage, source: Files) -> anyhow::Result<Lake> {
        let started = Instant::now();
        let screen = Screen::of_process();
        let lake = Box::pin(Lake::create(stage.client.clone(), usize::from(self.parallel))).await?;
        screen.say(&format!("Braid {} on {}", env!("CARGO_PKG_VERSION"), stage.place));
        screen.say(&source.what);
        let summary = Box::pin(story::tell(&lake, &screen, source.files)).await?;
        screen.say(&format!("\nAll of it worked in {}: {summary}", screen::time(started.elapsed())));
        Ok(lake)
    }
}

async fn unless_interrupted(told: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    let signal = shutdown::watch()?;
    tokio::select! {
        biased;
        told = told => told,
        () = signal => anyhow::bail!("interrupted"),
    }
}

async fn keep_up(server: &Server, lake: &Lake) -> anyhow::Result<()> {
    let signal = shutdown::watch()?;
    print_first_key(server);
    let repository = lake.repository();
    println!(
        "The server stays up until it is interrupted. In another terminal, with the three variables above:"
    );
    println!("  braid ls braid://{repository}/main/");
    println!("  braid log braid://{repository}/main");
    println!("  braid diff braid://{repository}/v1 main");
    println!("  braid get braid://{repository}/v1/ restored");
    println!(
        "Or sign in with that key at {}: the repository 'lakes' has a pull request to review.",
        server.pages_url()
    );
    signal.await;
    Ok(())
}

fn config(data: PathBuf) -> ServerConfig {
    let mut config = ServerConfig { storage: StorageConfig::LocalOverHttp, ..ServerConfig::in_folder(data) };
    config.operation.hooks.program = braid_decoders::own_program();
    config
}

fn client_of(server: &Server, key: &NewKey) -> anyhow::Result<Client> {
    let config = ClientConfig {
        credentials: Some(Credentials::new(key.id.clone(), key.secret.expose())?),
        ..ClientConfig::new(format!("http://{}", server.grpc_address()))
    };
    client(&config)
}

fn client(config: &ClientConfig) -> anyhow::Result<Client> {
    Ok(Client::connect(config, Arc::new(SystemRandom), Arc::new(SystemClock))?)
}
