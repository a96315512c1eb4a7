//! `braid backup`. The commands here work on the bucket and the key-value store directly; the others call a server.

mod check;
mod list;
mod load;
mod repository;
mod restore;
mod source;
mod unused_options;
mod verify;

use std::io::{ErrorKind, Write};

use braid_cli::{BackupAction, Exit, OutputFormat};
use clap::{Args, Subcommand};
use serde::Serialize;

pub(crate) use self::unused_options::refuse_unused_options;
use crate::logging;

/// A backup is one state of all records: users, keys, permissions, settings, refs, staged changes. It has neither the data in the bucket nor the master key.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid backup\n  braid backup list")]
pub struct Backup {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    #[command(flatten)]
    Client(BackupAction),
    /// List backups: those of the server, or those in a folder of a bucket
    List(Box<list::List>),
    /// Check that a backup can be restored and that its data exists, without a server
    Verify(Box<verify::Verify>),
    /// Restore an installation or one repository from a backup, without a server
    Restore(Box<restore::Restore>),
}

/// What became of a command.
pub(crate) enum Outcome {
    /// It has run.
    Ended(Exit),
    /// It is left to the client.
    NeedsServer(BackupAction),
}

impl Backup {
    /// Runs the command, unless it needs a server.
    pub(crate) async fn run(self, output: OutputFormat) -> anyhow::Result<Outcome> {
        let command = match self.action.unwrap_or(Action::Client(BackupAction::Create)) {
            Action::Client(action) => return Ok(Outcome::NeedsServer(action)),
            Action::List(list) => match list.storage {
                None => return Ok(Outcome::NeedsServer(BackupAction::List)),
                Some(folder) => list::run(folder, list.s3, output),
            },
            Action::Verify(verify) => verify.run(output),
            Action::Restore(restore) => restore.run(),
        };
        logging::start("braid", "warn");
        command.await.map(Outcome::Ended)
    }
}

/// Prints a line of output. A reader that has gone away does not change the exit code.
fn show(line: &(impl Serialize + ToString), output: OutputFormat) {
    let line = match output {
        OutputFormat::Text => line.to_string(),
        OutputFormat::Json => serde_json::to_string(line).expect("a line has only texts and numbers"),
    };
    if let Err(error) = writeln!(std::io::stdout(), "{line}")
        && error.kind() != ErrorKind::BrokenPipe
    {
        tracing::warn!(%error, "cannot write the output");
    }
}
