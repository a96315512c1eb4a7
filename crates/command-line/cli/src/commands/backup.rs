//! `backup`: backups of the whole installation. The server's binary adds the commands that need no server.

use std::time::Duration;

use braid_client::DeleteBackup;
use braid_types::{Code, Error};
use clap::Subcommand;

use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{BackupLine, DeletedView};

/// Time between two questions whether a backup is finished.
const POLL: Duration = Duration::from_millis(250);

/// What to do with the backups of a running installation.
#[derive(Debug, Subcommand)]
pub enum BackupAction {
    /// Make a backup, and wait for it; `braid backup` does the same
    #[command(after_help = "Example:
  braid backup create")]
    Create,
    /// List the backups of the server. The binary parses this command itself
    #[command(skip)]
    List,
    /// Delete a backup; GC runs then delete the data that only it needed
    #[command(after_help = "Example:
  braid backup delete 20261228T043600Z-5f1c --yes")]
    Delete {
        /// Name of the backup
        name: String,
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
    /// Make this installation the primary; the previous primary then refuses writes
    #[command(after_help = "Example:
  braid backup take-over --yes")]
    TakeOver {
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
}

impl BackupAction {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        match self {
            Self::Create => create(&mut session).await?,
            Self::List => {
                let listed = session.client.list_backups().await?;
                for backup in listed.backups {
                    session.console.show_row(&BackupLine::from(backup)).await?;
                }
                if listed.standby {
                    session.console.flush().await?;
                    session.console.note(
                        "this installation was restored or replaced, so it refuses writes and deletes nothing until `braid backup take-over`",
                    );
                }
            }
            Self::Delete { name, yes } => {
                confirm(&mut session, yes, format_args!("delete backup '{name}'")).await?;
                session.client.delete_backup(DeleteBackup::new(&name)).await?;
                session.console.report(&DeletedView { deleted: format!("backup {name}") }).await?;
            }
            Self::TakeOver { yes } => {
                confirm(
                    &mut session,
                    yes,
                    "take over the storage, where GC runs will delete what only the previous primary has",
                )
                .await?;
                for warning in session.client.take_over().await?.warnings {
                    session.console.note(warning);
                }
                session.console.note("this installation has taken over");
            }
        }
        Ok(Exit::Done)
    }
}

async fn create(session: &mut Session<'_>) -> Result<(), Failure> {
    let mut backup = session.client.start_backup().await?;
    let name = backup.name.clone();
    session.console.note(format_args!("writing backup {name}; it goes on if you interrupt this"));
    while backup.state == "running" {
        tokio::time::sleep(POLL).await;
        let found =
            session.client.list_backups().await?.backups.into_iter().find(|backup| backup.name == name);
        backup = found.ok_or_else(|| {
            Error::new(Code::SettingNotFound, &name, format!("backup '{name}' was deleted"))
        })?;
    }
    if backup.state != "finished" {
        return Err(Error::new(
            Code::PreconditionFailed,
            &name,
            format!("backup '{name}' has failed: {}", backup.failure),
        )
        .into());
    }
    session.console.note(
        "a backup does not contain the master key: keep a copy of it, or a restore loses all access keys",
    );
    session.console.show(&BackupLine::from(backup)).await
}
