//! `braid migrate`: the options, questions and output of a migration from lakeFS.

use std::io::{BufRead, IsTerminal, Write};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use anyhow::{Context, bail, ensure};
use braid_audit::Target;
use braid_auth::{NewKey, Secret};
use braid_boxed::boxed;
use braid_cli::{Environment, GlobalOptions, OutputFormat, Plain};
use braid_kv::Kv;
use braid_kv_postgres::PostgresUri;
use braid_metadata::{Metadata, Settings};
use braid_migration::{
    Accounts, Destination, LakeFs, LakeFsSettings, Migration, Options, Plan, Progress, Step, Trial,
};
use braid_objects::StorageUri;
use braid_types::RepositoryName;
use braid_types::text_file::to_utf8;
use clap::Args;

use crate::bootstrap::Bootstrap;
use crate::config::{KvConfig, ServerConfig};
use crate::data_folder::{DataFolder, DataFolderError};
use crate::kv_uri::{Discreet, KvUri};
use crate::options::{MasterKeyOptions, S3Options};
use crate::storage::StorageConfig;
use crate::{logging, server};

const SECRET_KEY: &str = "LAKEFS_AUTH_ENCRYPT_SECRET_KEY";
const KEY_ID: &str = "LAKECTL_CREDENTIALS_ACCESS_KEY_ID";
const KEY_SECRET: &str = "LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY";

/// Unlike a read-only database or role, the triggers leave Braid alone if it shares them, and let lakeFS start. They let it write the rows
/// of its tasks for dumps, and its heartbeat. Only a partition with uncommitted objects has a colon in its name.
const HOW_TO_STOP: &str = "When you are ready to switch, stop lakeFS's writes, but keep its server running:
  1. Stop its garbage collection job.
  2. On PostgreSQL, run this in lakeFS's database; `drop function frozen cascade` undoes it. On another database, stop all writers.
       create function frozen() returns trigger language plpgsql as 'begin raise read_only_sql_transaction; end';
       create trigger no_deletes before delete on kv execute function frozen();
       create trigger no_writes after insert or update on kv for each row when (new.partition_key <> 'catalog' and (new.key not like 'tasks/DR%' or new.partition_key like '%:%')) execute function frozen();
  3. Run `lakefs kv dump` again.";

const HOW_TO_REHEARSE: &str = "The rehearsal can begin. Start Braid's servers with the same store and --storage, at another address than \
    lakeFS's, and try your jobs there with their old keys. Hooks are off.

To end it, run this command with --first-pass. That names the rehearsal's writes and discards them, so that the last pass need not.";

const REFUSED: &str =
    "the plan has refusals: resolve them first; --skip leaves a repository behind that cannot move";

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    lakefs kv dump --output lakefs.json\n  \
    braid migrate --from http://lakefs:8000 --kv-dump lakefs.json --secret-key-file secret --data lake --storage s3://bucket/braid\n\n\
    It shows a plan, copies while lakeFS serves, asks you to stop lakeFS's writes, and then copies what has changed and verifies. No data \
    is copied, and no repository or user of lakeFS changes. In scripts, run it with --first-pass and later with --last-pass. In between, \
    --rehearse lets you try your jobs. If it is interrupted, run it again.\n\n\
    It signs in with LAKECTL_CREDENTIALS_ACCESS_KEY_ID and LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY, or else with an administrator's key \
    from the file.")]
pub struct Migrate {
    /// URL of the lakeFS server
    #[arg(long, value_name = "URL", allow_hyphen_values = true)]
    from: String,

    /// File that `lakefs kv dump` has written, with the users, keys, groups and policies
    #[arg(long, value_name = "FILE", required_unless_present = "no_users")]
    kv_dump: Option<PathBuf>,

    /// File with lakeFS's auth.encrypt.secret_key [default: the variable LAKEFS_AUTH_ENCRYPT_SECRET_KEY]
    #[arg(long, value_name = "FILE", requires = "kv_dump")]
    secret_key_file: Option<PathBuf>,

    /// The part of that file with the users that lakeFS has now, if several parts have some
    #[arg(long, value_name = "PARTITION", value_parser = braid_migration::PARTITIONS, requires = "kv_dump", allow_hyphen_values = true)]
    users_from: Option<String>,

    /// Leave users, keys, groups and policies behind
    #[arg(long, conflicts_with = "kv_dump")]
    no_users: bool,

    /// lakeFS's configuration file; the plan then names each setting that Braid's servers need
    #[arg(long, value_name = "FILE")]
    lakefs_config: Option<PathBuf>,

    /// lakeFS's PostgreSQL, which is only read. If the first pass has had it too, the last one skips repositories that have not changed
    #[arg(long, value_name = "URI", value_parser = Discreet(parse_database))]
    lakefs_database: Option<PostgresUri>,

    /// Move only this repository (repeatable)
    #[arg(long, value_name = "NAME", conflicts_with = "skip")]
    repository: Vec<RepositoryName>,

    /// Leave this repository behind (repeatable)
    #[arg(long, value_name = "NAME")]
    skip: Vec<RepositoryName>,

    /// Try the copies in a temporary folder, and show the plan
    #[arg(long, conflicts_with_all = ["first_pass", "rehearse", "last_pass"])]
    dry_run: bool,

    /// Only make or update read-only copies, while lakeFS serves
    #[arg(long, conflicts_with_all = ["rehearse", "last_pass"])]
    first_pass: bool,

    /// Make a first pass, and let lakeFS's keys write to the copies; the next pass discards those writes
    #[arg(long, conflicts_with = "last_pass")]
    rehearse: bool,

    /// lakeFS takes no more writes: copy what has changed, verify, and open the repositories
    #[arg(long)]
    last_pass: bool,

    /// Accept the plan without a question
    #[arg(long, short)]
    yes: bool,

    /// Take storage namespaces that another installation of Braid holds
    #[arg(long)]
    take_over: bool,

    /// Accept this version of lakeFS, although Braid does not know it
    #[arg(long, value_name = "VERSION", allow_hyphen_values = true)]
    allow_version: Option<String>,

    /// Braid's data folder; created if it does not exist; stop its server first
    #[arg(long, value_name = "DIR", default_value = "braid-data", env = "BRAID_DATA")]
    data: PathBuf,

    /// PostgreSQL or TiKV, instead of a data folder; its servers may be running
    #[arg(long, value_name = "URI", env = "BRAID_KV")]
    kv: Option<KvUri>,

    /// The --storage of Braid's servers: s3://bucket/prefix or az://CONTAINER@ACCOUNT/PREFIX, on the same object store as lakeFS's repositories
    #[arg(long, value_name = "URI", env = "BRAID_STORAGE", value_parser = crate::azure_options::storage_uri)]
    storage: StorageUri,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    #[command(flatten)]
    s3: S3Options,
}

#[boxed]
impl Migrate {
    pub(crate) async fn run(self, options: &GlobalOptions) -> anyhow::Result<()> {
        logging::start("braid", "warn");
        let can_ask = std::io::stdin().is_terminal();
        let has_step = self.dry_run || self.first_pass || self.rehearse || self.last_pass;
        ensure!(
            can_ask || has_step,
            "without a terminal, give --dry-run, --first-pass, --rehearse or --last-pass"
        );
        ensure!(
            can_ask || self.yes || self.dry_run,
            "without a terminal, accept the plan with --yes, after reading it with --dry-run"
        );
        let (accounts, chosen) = (self.accounts()?, self.chosen()?);
        let authorities = braid_cli::read_ca_file(options, &Environment::of_process())?;
        let lakefs = LakeFs::connect(
            &self.from,
            authorities.as_deref(),
            given_key()?,
            accounts.as_ref(),
            self.allow_version.as_deref(),
        )
        .await?;
        let storage = self.s3.storage(&self.storage).await?;
        let ((bootstrap, is_new_folder), has_begun) = (self.bootstrap()?, AtomicBool::new(false));
        let kv = bootstrap.open_kv().await?.kv;
        let done = async {
            let migration =
                Migration::new(lakefs, open_destination(&bootstrap, &kv, &storage).await?, chosen);
            let plan = self.make_plan(&migration, accounts.as_ref(), &bootstrap, &storage).await?;
            let step = self.migrate(&migration, plan, options, &has_begun).await?;
            if let Some(step) = step {
                let other = format!("{step} from {}", migration.source());
                bootstrap.audit(&kv, "migrate", Target { other, ..Target::default() }).await;
            }
            anyhow::Ok(())
        };
        let done = Box::pin(done).await;
        kv.close().await;
        if is_new_folder && !has_begun.into_inner() {
            std::fs::remove_dir_all(&self.data)
                .with_context(|| format!("cannot remove the unused folder '{}'", self.data.display()))?;
        }
        done
    }

    /// Makes the first plan. Unless lakeFS's writers are waiting, it is tried in a scratch installation.
    async fn make_plan(
        &self,
        migration: &Migration,
        accounts: Option<&Accounts>,
        bootstrap: &Bootstrap,
        storage: &StorageConfig,
    ) -> anyhow::Result<Plan> {
        if self.last_pass {
            return Ok(migration.plan(Step::LastPass, accounts, None).await?);
        }
        let folder =
            tempfile::tempdir().context("cannot create a temporary folder for the trial of the plan")?;
        let master = Some(bootstrap.master.clone());
        let temporary = Bootstrap::open(Some(DataFolder::open(folder.path())?), &KvConfig::Embedded, master)?;
        let kv = temporary.open_kv().await?.kv;
        // The open file stays usable, and not even a kill leaves it behind with lakeFS's keys.
        drop(folder);
        let scratch = open_destination(&temporary, &kv, storage).await?;
        let trial = Trial { scratch: &scratch, has_repositories: self.dry_run || !self.yes };
        let step = if self.rehearse { Step::Rehearsal } else { Step::FirstPass };
        let plan = migration.plan(step, accounts, Some(trial)).await;
        kv.close().await;
        Ok(plan?)
    }

    /// Returns the name of the last step that was made. `has_begun` is set before anything is copied.
    async fn migrate(
        &self,
        migration: &Migration,
        mut plan: Plan,
        options: &GlobalOptions,
        has_begun: &AtomicBool,
    ) -> anyhow::Result<Option<&'static str>> {
        let output = options.output;
        let show_progress = |Progress { done, total, repository, step }: Progress<'_>| {
            if !options.quiet {
                eprintln!("[{done}/{total}] {repository}: {step}");
            }
        };
        show(&plan, output)?;
        ensure!(plan.can_begin() && !(self.dry_run && plan.has_refusals()), REFUSED);
        if self.dry_run {
            return Ok(None);
        }
        if !self.yes {
            confirm("Migrate as planned?").await?;
        }
        has_begun.store(true, Ordering::Relaxed);
        if !self.last_pass {
            let copied = migration.first_pass(&plan, &show_progress).await?;
            if matches!(output, OutputFormat::Json) {
                println!("{}", serde_json::json!({ "copied": copied }));
            }
            if self.rehearse {
                eprintln!("{HOW_TO_REHEARSE}");
                return Ok(Some("rehearsal"));
            }
            eprintln!(
                "The first pass is done, and Braid has a read-only copy of each repository. lakeFS can go on serving. To try your jobs \
                 on the copies first, run this command with --rehearse.\n\n{HOW_TO_STOP}\n"
            );
            if self.first_pass {
                eprintln!("Then run this command again, with --last-pass in place of --first-pass.");
                return Ok(Some("first pass"));
            }
            confirm("Have lakeFS's writes stopped?").await?;
            let accounts = self.accounts()?;
            let earlier =
                std::mem::replace(&mut plan, migration.plan(Step::LastPass, accounts.as_ref(), None).await?);
            if plan.has_news_since(&earlier) {
                show(&plan, output)?;
                ensure!(plan.can_begin(), REFUSED);
                if !self.yes {
                    confirm("The plan has changed. Migrate as it says now?").await?;
                }
            }
        }
        let begun = Instant::now();
        let summary = migration.last_pass(&plan, &show_progress).await?;
        match output {
            OutputFormat::Json => println!("{}", serde_json::to_string(&summary)?),
            _ => println!("{summary}\nThe last pass took {:.1} s.", begun.elapsed().as_secs_f64()),
        }
        eprintln!(
            "\nStart Braid's servers with the same store and --storage and with the plan's settings, and point lakeFS's address at them. Keep lakeFS read-only.\n\
             GC waits, so that you can go back. To give that up, run `braid erase hold release REPOSITORY` for each repository."
        );
        Ok(Some("last pass"))
    }

    fn chosen(&self) -> anyhow::Result<Options> {
        let read_settings = |path: &PathBuf| {
            let settings = LakeFsSettings::read(&String::from_utf8_lossy(&read(path)?));
            settings.with_context(|| format!("cannot use '{}'", path.display()))
        };
        Ok(Options {
            only: self.repository.clone(),
            skip: self.skip.clone(),
            takes_over: self.take_over,
            settings: self.lakefs_config.as_ref().map(read_settings).transpose()?,
            database: self.lakefs_database.clone(),
        })
    }

    fn accounts(&self) -> anyhow::Result<Option<Accounts>> {
        let Some(path) = &self.kv_dump else { return Ok(None) };
        let secret = match &self.secret_key_file {
            Some(file) => {
                String::from_utf8(read(file)?).context("the file of --secret-key-file is not text")?
            }
            None => std::env::var(SECRET_KEY).with_context(|| {
                format!("give lakeFS's auth.encrypt.secret_key with --secret-key-file or {SECRET_KEY}")
            })?,
        };
        let accounts = Accounts::read(&read(path)?, &secret, self.users_from.as_deref());
        Ok(Some(accounts.with_context(|| format!("cannot use '{}'", path.display()))?))
    }

    /// Also returns whether this has made the data folder.
    fn bootstrap(&self) -> anyhow::Result<(Bootstrap, bool)> {
        if let Some(uri) = &self.kv {
            return Ok((
                Bootstrap::open(None, &KvConfig::Cluster(uri.clone()), Some(self.master_key.required()?))?,
                false,
            ));
        }
        // A path with `..` can lead to an existing folder once its missing parts are made.
        let is_new = !self.data.exists() && !self.data.components().any(|part| part == Component::ParentDir);
        let folder = match DataFolder::open(&self.data) {
            Err(DataFolderError::InUse { folder }) => {
                bail!("the server of data folder '{}' is running: stop it first", folder.display())
            }
            folder => folder?,
        };
        let is_new = is_new && !folder.kv_file().exists();
        Ok((Bootstrap::open(Some(folder), &KvConfig::Embedded, self.master_key.given()?)?, is_new))
    }
}

#[boxed]
async fn open_destination(
    bootstrap: &Bootstrap,
    kv: &Arc<dyn Kv>,
    storage: &StorageConfig,
) -> anyhow::Result<Destination> {
    let keys = Arc::new(bootstrap.keys(kv).await?);
    let stores = storage.stores(None, Arc::clone(&bootstrap.clock), Arc::clone(&bootstrap.random));
    let parts = server::parts(bootstrap, kv, stores, &keys).await?;
    let (stores, random) = (Arc::clone(&parts.stores), Arc::clone(&parts.random));
    let settings =
        server::settings(&ServerConfig { storage: storage.clone(), ..ServerConfig::in_folder("") });
    let metadata = Metadata::new(parts, Settings { hooks: None, ..settings })?;
    Ok(Destination { metadata, keys, stores, random })
}

fn parse_database(text: &str) -> Result<PostgresUri, String> {
    text.parse::<PostgresUri>().map_err(|error| error.to_string())
}

fn given_key() -> anyhow::Result<Option<NewKey>> {
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    match (variable(KEY_ID), variable(KEY_SECRET)) {
        (Some(id), Some(secret)) => Ok(Some(NewKey { id, secret: Secret::new(secret) })),
        (None, None) => Ok(None),
        _ => bail!("set both {KEY_ID} and {KEY_SECRET}, or neither"),
    }
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).map(to_utf8).with_context(|| format!("cannot read '{}'", path.display()))
}

fn show(plan: &Plan, output: OutputFormat) -> anyhow::Result<()> {
    match output {
        OutputFormat::Json => println!("{}", serde_json::to_string(plan)?),
        // Names and messages come from lakeFS.
        _ => plan.lines().iter().for_each(|line| println!("{}", Plain(line))),
    }
    Ok(())
}

async fn confirm(question: &str) -> anyhow::Result<()> {
    eprint!("{question} [y/N] ");
    std::io::stderr().flush()?;
    let answer = tokio::task::spawn_blocking(|| std::io::stdin().lock().lines().next()).await?.transpose()?;
    let is_yes =
        answer.is_some_and(|answer| ["y", "yes"].iter().any(|yes| answer.trim().eq_ignore_ascii_case(yes)));
    ensure!(is_yes, "stopped: run the command again to go on");
    Ok(())
}
