//! `consumer`: positions in the change feed that the server keeps.

use braid_client::{DeleteConsumer, ListConsumers, SetConsumer};
use braid_types::{ConsumerName, Position};
use clap::{Args, Subcommand};
use futures::TryStreamExt;
use serde::Serialize;

use crate::address::RepositoryAddress;
use crate::columns::{TableCell, TableRow};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Count;

/// List, move and delete named consumers of changes
#[derive(Debug, Args)]
pub struct Consumer {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List consumers, and how far behind each is
    #[command(after_help = "Example:
  braid consumer list lake")]
    List {
        /// The repository
        repository: RepositoryAddress,
    },
    /// Set the position of a consumer
    #[command(after_help = "Example:
  braid consumer set lake indexer 5f3a09c1-1200")]
    Set {
        /// The repository
        repository: RepositoryAddress,
        /// Its name
        name: ConsumerName,
        /// The position of the last event that it has processed
        position: Position,
    },
    /// Delete a consumer
    #[command(after_help = "Example:
  braid consumer delete lake indexer")]
    Delete {
        /// The repository
        repository: RepositoryAddress,
        /// Its name
        name: ConsumerName,
    },
}

#[derive(Serialize)]
struct ConsumerLine {
    name: String,
    position: String,
    lag: u64,
}

impl TableRow for ConsumerLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("CONSUMER", &self.name),
            TableCell::new("POSITION", &self.position),
            TableCell::new("LAG", format!("{} behind", Count(self.lag, "event"))),
        ]
    }
}

impl Consumer {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let Session { client, console, .. } = session;
        match self.action {
            Action::List { repository } => {
                let mut consumers = client.list_consumers(ListConsumers { repository: repository.0 });
                while let Some(found) = consumers.try_next().await? {
                    console
                        .show_row(&ConsumerLine {
                            name: found.name.to_string(),
                            position: found.position.to_string(),
                            lag: found.lag,
                        })
                        .await?;
                }
            }
            Action::Set { repository, name, position } => {
                client.set_consumer(SetConsumer { repository: repository.0, name, position }).await?;
            }
            Action::Delete { repository, name } => {
                client.delete_consumer(DeleteConsumer { repository: repository.0, name }).await?;
            }
        }
        Ok(Exit::Done)
    }
}
