//! The commands of the binary: servers and the demonstration here, everything else in `braid_cli`.

use std::ffi::OsString;
use std::fmt::Display;
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use braid_cli::{Completed, Exit, GlobalOptions, Io, escaped};
use clap::error::{ContextKind, ErrorKind};
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};
use tracing::Instrument;

use crate::backup;
use crate::{
    config_command, config_file, coordinator, csi, demo, dev_s3, gateway, health, help, key, kv_check,
    logging, metadata, migrate, storage_check, store, traces, up, values, worker,
};

/// Versioned data lakes: repositories, branches and commits over objects in S3.
#[derive(Debug, Parser)]
#[command(name = "braid", version, propagate_version = true)]
#[command(after_help = "First steps:
  braid demo                          see the main features on a temporary server
  braid up                            start a server; the first start prints an access key
  braid init                          then with that key, in a folder of yours
  braid commit -m 'First files'

In a working copy, commands on refs and history need no address: `braid log`, `braid diff`, `braid branch`, `braid merge other`.")]
pub struct Braid {
    /// Options of the client commands.
    #[command(flatten)]
    pub options: GlobalOptions,
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// The names of the command and of those above it, such as `braid repo list`.
    #[arg(skip)]
    name: String,
}

/// The subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Start a complete server in one process
    Up(up::Up),
    /// Start a metadata node of a cluster
    Metadata(metadata::MetadataNode),
    /// Start a gateway of a cluster: REST, S3, WebHDFS, Iceberg and the web UI
    Gateway(gateway::GatewayNode),
    /// Start a worker of a cluster, which caches committed trees for all nodes
    Worker(worker::WorkerNode),
    /// Start a coordinator of a cluster, which tracks its workers
    Coordinator(coordinator::CoordinatorNode),
    /// Start the CSI driver of a machine in Kubernetes, which gives its pods read-only mounts
    Csi(csi::CsiDriver),
    /// Start only the object store of a data folder, with the S3 API
    Store(store::Store),
    /// Check the configuration file of servers, or show the effective options
    Config(config_command::Config),
    /// Check that a bucket has what a server needs
    #[command(after_help = "This tries a bucket that exists. `braid store` starts an object store.")]
    Storage(storage_check::Storage),
    /// Check a key-value store, raise its data format, or move to another one
    Kv(kv_check::KvCommand),
    /// Check whether a server is running
    Health(health::Health),
    /// Create an access key without a server: a cluster's first, or a new one after a loss
    #[command(
        after_help = "These commands open the data folder or the cluster's key-value store themselves. `braid user key` manages keys through a running server."
    )]
    Key(key::Key),
    /// Back up the whole installation, or restore it
    Backup(backup::Backup),
    /// Take over a whole lakeFS installation, with its history, uncommitted changes, rules and keys
    Migrate(migrate::Migrate),
    /// Show the main features on real files, on a temporary server
    Demo(demo::Demo),
    /// Start a local S3 for tests and benchmarks, with directory buckets, latency and faults
    DevS3(dev_s3::DevS3Command),
    /// The client commands.
    #[command(flatten)]
    Client(braid_cli::Command),
}

impl Braid {
    /// Parses the command line of this process. On error, exits as clap does, and prints the command's
    /// examples if an argument is missing or invalid. A process that a server has started for a script or a preview does that, and exits.
    pub fn of_process() -> Self {
        if std::env::args_os().skip(1).eq([braid_checks::SCRIPT_ARGUMENT]) {
            std::process::exit(braid_checks::serve_script().map_or(1, |()| 0));
        }
        if std::env::args_os().skip(1).eq([braid_preview::DECODER_ARGUMENT]) {
            std::process::exit(braid_preview::serve_decoder().map_or(1, |()| 0));
        }
        let mut root = help::fit_to_words(Self::definition(), std::env::args_os());
        let line = config_file::complete(std::env::args_os().collect(), &root);
        let line = line.unwrap_or_else(|error| {
            complain(format_args!("error: {error}"));
            std::process::exit(2)
        });
        let parsed =
            Self::of_line(&line, &mut root).or_else(|error| Self::in_working_copy(&line, &mut root, error));
        parsed.map_err(escaped).unwrap_or_else(|error| {
            if !matches!(error.kind(), ErrorKind::MissingRequiredArgument | ErrorKind::ValueValidation) {
                error.exit();
            }
            // The error cannot be reported if standard error is closed.
            let _ = error.print();
            let words = line.iter().skip(1).map(|word| word.to_string_lossy().into_owned());
            complain(format_args!("\n{}", examples(&Self::command(), words)));
            std::process::exit(error.exit_code())
        })
    }

    fn of_line(line: &[OsString], root: &mut clap::Command) -> Result<Self, clap::Error> {
        let mut matches = root.try_get_matches_from_mut(line)?;
        backup::refuse_unused_options(&matches)?;
        crate::repeated_keys::refuse(root, &matches)?;
        let name = full_name(&matches);
        let braid = Self::from_arg_matches_mut(&mut matches).map_err(|error| error.format(root))?;
        Ok(Self { name, ..braid })
    }

    /// Parses a line that was refused with `error`, with the addresses that the current working copy supplies.
    fn in_working_copy(
        line: &[OsString],
        root: &mut clap::Command,
        error: clap::Error,
    ) -> Result<Self, clap::Error> {
        let is_typo = error.get(ContextKind::SuggestedSubcommand).is_some();
        if is_typo || matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion) {
            return Err(error);
        }
        match braid_cli::complete(line, root, Path::new("."))?.ok_or(error)? {
            Completed::Line(line) => Self::of_line(&line, root),
            Completed::Parsed(name, cli) => Ok(Self {
                options: cli.options,
                command: Command::Client(cli.command),
                name: name.to_owned(),
            }),
        }
    }

    /// Returns the commands and options as this process parses them.
    pub(crate) fn definition() -> clap::Command {
        help::with_first_page(help::with_whole_paragraphs(values::with_common_rules(Self::command())))
    }
}

/// Prints a line on standard error. Unlike `eprintln!`, it does not panic if nobody reads that any more.
fn complain(text: impl Display) {
    let _ = writeln!(std::io::stderr(), "{text}");
}

fn full_name(matches: &ArgMatches) -> String {
    let called = std::iter::successors(matches.subcommand(), |(_, matches)| matches.subcommand());
    called.fold("braid".to_owned(), |above, (name, _)| format!("{above} {name}"))
}

/// Returns the examples in the help of the command that `words` invoke.
fn examples(root: &clap::Command, words: impl Iterator<Item = String>) -> String {
    let called = words.fold(root, |command, word| command.find_subcommand(word).unwrap_or(command));
    let help = called.get_after_help().map(ToString::to_string).unwrap_or_default();
    help.split("\n\n").next().unwrap_or_default().to_owned()
}

/// Runs a command and returns its exit code.
///
/// Not `async`: the caller's crate would compile all commands a second time.
pub fn run(braid: Braid) -> ExitCode {
    braid_cache::raise_open_file_limit();
    let runtime =
        tokio::runtime::Runtime::new().expect("the operating system gives threads to a starting process");
    let exit = runtime.block_on(Box::pin(run_command(braid)));
    runtime.block_on(traces::finish());
    // A blocked read of standard input must not delay the exit.
    runtime.shutdown_background();
    exit
}

/// Runs a client command in its own span.
async fn run_client(name: &str, command: braid_cli::Command, options: GlobalOptions) -> ExitCode {
    // Huge pages would nearly double the memory of a transfer, and make it no faster. If the kernel refuses, the command still works.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    logging::start("braid", "warn,fuser=error");
    let span = traces::command(name);
    let exit =
        braid_cli::run(command, options, Io::of_process(Braid::command)).instrument(span.clone()).await;
    if exit != Exit::Done {
        span.record("otel.status_code", "ERROR");
    }
    exit.into()
}

async fn run_command(braid: Braid) -> ExitCode {
    let served = match braid.command {
        Command::Client(command) => return run_client(&braid.name, command, braid.options).await,
        Command::Storage(storage) => match storage.run(&braid.options).await {
            Ok(exit) => return exit,
            Err(error) => Err(error),
        },
        Command::Config(config) => match config.run(&braid.options).await {
            Ok(exit) => return exit,
            Err(error) => Err(error),
        },
        Command::Backup(backup) => match Box::pin(backup.run(braid.options.output)).await {
            Ok(backup::Outcome::Ended(exit)) => return exit.into(),
            Ok(backup::Outcome::NeedsServer(action)) => {
                return run_client(&braid.name, braid_cli::Command::Backup(action), braid.options).await;
            }
            Err(error) => Err(error),
        },
        Command::Up(up) => up.run().await,
        Command::Metadata(node) => node.run().await,
        Command::Gateway(node) => node.run().await,
        Command::Worker(node) => node.run().await,
        Command::Coordinator(node) => node.run().await,
        Command::Csi(driver) => driver.run(&braid.options).await,
        Command::Store(store) => store.run().await,
        Command::Key(key) => key.run().await,
        Command::Kv(command) => command.run().await,
        Command::Migrate(migrate) => migrate.run(&braid.options).await,
        Command::Health(health) => health.run().await,
        Command::DevS3(server) => server.run().await,
        Command::Demo(demo) => Box::pin(demo.run(braid.options)).await,
    };
    match served {
        Ok(()) => ExitCode::SUCCESS,
        Err(mut error) => {
            if error.is::<crate::shutdown::MustRestart>() {
                traces::finish().await;
                error = crate::shutdown::restart();
            }
            complain(format_args!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use std::any::TypeId;

    use braid_types::{ObjectPath, PathPrefix};

    use super::*;

    #[test]
    fn the_command_line_is_well_formed() {
        Braid::command().debug_assert();
    }

    #[test]
    fn examples_are_those_of_the_command_that_was_called() {
        let shown = |line: &str| examples(&Braid::command(), line.split(' ').map(str::to_owned));
        assert!(shown("-o json ls").starts_with("Examples:\n  braid ls braid://"), "{}", shown("-o json ls"));
        assert!(shown("pr create braid://lake/dev").contains("braid pr create"));
        assert!(!shown("apply").contains("Each line"));
    }

    #[test]
    fn a_value_is_no_part_of_a_commands_name() {
        let matches = Braid::command().try_get_matches_from(["braid", "--endpoint", "ls", "repo", "list"]);
        assert_eq!(full_name(&matches.unwrap()), "braid repo list");
    }

    fn all_commands(root: &clap::Command) -> Vec<&clap::Command> {
        std::iter::once(root).chain(root.get_subcommands().flat_map(all_commands)).collect()
    }

    /// Options whose values never begin with a dash, so that a missing value is better reported as an error.
    const NO_TEXT: [&str; 36] = [
        "node",
        "driver-name",
        "azure-endpoint",
        "azure-identity-endpoint",
        "azure-public-url",
        "inventory",
        "public-key",
        "checkpoint",
        "data-url",
        "http",
        "endpoint",
        "access-key-id",
        "storage-namespace",
        "if-etag",
        "public-url",
        "s3-domain",
        "s3-endpoint",
        "s3-kms-key",
        "s3-public-url",
        "s3-region",
        "workers",
        "coordinators",
        "peers",
        "advertise",
        "forward-advertise",
        "webhook-hosts",
        "oidc-issuers",
        "trusted-proxies",
        "zone",
        "role",
        "repo",
        "ref",
        "issuer",
        "user",
        "group",
        "action",
    ];

    #[test]
    fn options_for_free_text_take_a_value_that_begins_with_a_dash() {
        let of_text = [TypeId::of::<String>(), TypeId::of::<ObjectPath>(), TypeId::of::<PathPrefix>()];
        let is_text = |option: &clap::Arg| {
            let is_pair =
                option.get_value_names().is_some_and(|names| names.iter().any(|name| name == "KEY=VALUE"));
            is_pair || of_text.iter().any(|text| option.get_value_parser().type_id() == *text)
        };
        let root = Braid::command();
        let (mut checked, mut lacking) = (0, Vec::new());
        for command in all_commands(&root) {
            for option in command.get_opts().filter(|option| is_text(option)) {
                let name = option.get_long().expect("options have long names");
                let is_taken = option.is_allow_hyphen_values_set() || NO_TEXT.contains(&name);
                lacking.extend((!is_taken).then(|| format!("--{name} of {}", command.get_name())));
                checked += 1;
            }
        }
        assert!(lacking.is_empty(), "these need `allow_hyphen_values`: {lacking:?}");
        assert!(checked > 30, "{checked}");
    }
}
