//! `webhook`: HTTP endpoints that receive the change feed.

use std::fmt;

use braid_client::{CreateWebhook, DeleteWebhook, GetWebhookSecret, ListWebhooks, ReadDeadLetters};
use braid_types::{ConsumerName, DeadLetter, PathPrefix, WebhookStatus};
use clap::{Args, Subcommand};
use futures::TryStreamExt;
use serde::Serialize;

use super::watched::Watched;
use crate::address::RepositoryAddress;
use crate::arguments::not_blank;
use crate::columns::{TableCell, TableRow};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::{Count, WholeSeconds};

/// Send changes to HTTP endpoints
#[derive(Debug, Args)]
pub struct Webhook {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a webhook, and print the secret of its signatures. The server must allow the host by --webhook-hosts
    #[command(after_help = "Example:
  braid webhook create braid://lake/main/images/ thumbnails https://hooks.example.com/braid")]
    #[command(mut_arg("prefix", |prefix| prefix.value_parser(some_prefix)))]
    Create {
        #[command(flatten)]
        watched: Watched,
        /// Its name
        name: ConsumerName,
        /// URL that each event is posted to, as a CloudEvent
        url: String,
        /// Attempts before an event becomes a dead letter; 84 by default, over about three days
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        attempts: Option<u32>,
    },
    /// List webhooks and their progress
    #[command(after_help = "Example:
  braid webhook list lake")]
    List {
        /// The repository
        repository: RepositoryAddress,
    },
    /// Print the secret of a webhook
    #[command(after_help = "Example:
  braid webhook secret lake thumbnails")]
    Secret {
        /// The repository
        repository: RepositoryAddress,
        /// Its name
        name: ConsumerName,
    },
    /// List, redeliver or discard the events that a webhook could not deliver
    #[command(after_help = "Example:
  braid webhook dead-letters lake thumbnails --redeliver")]
    DeadLetters {
        /// The repository
        repository: RepositoryAddress,
        /// Its name
        name: ConsumerName,
        /// Send each once more, and remove those that arrive
        #[arg(long)]
        redeliver: bool,
        /// Remove them
        #[arg(long)]
        discard: bool,
    },
    /// Delete a webhook and its dead letters
    #[command(after_help = "Example:
  braid webhook delete lake thumbnails")]
    Delete {
        /// The repository
        repository: RepositoryAddress,
        /// Its name
        name: ConsumerName,
    },
}

/// Refuses an empty prefix, which would send the events of all paths away.
fn some_prefix(text: &str) -> Result<PathPrefix, String> {
    PathPrefix::new(not_blank(text)?).map_err(|error| error.to_string())
}

#[derive(Serialize)]
struct SecretLine {
    secret: String,
}

impl fmt::Display for SecretLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.secret)
    }
}

#[derive(Serialize)]
struct WebhookLine {
    name: String,
    url: String,
    refs: Vec<String>,
    prefix: String,
    lag: u64,
    dead_letters: u64,
    error: Option<String>,
}

impl From<WebhookStatus> for WebhookLine {
    fn from(WebhookStatus { webhook, lag, dead_letters, error }: WebhookStatus) -> Self {
        Self {
            name: webhook.name.to_string(),
            url: webhook.url,
            refs: webhook.filter.refs,
            prefix: webhook.filter.prefix.to_string(),
            lag,
            dead_letters,
            error,
        }
    }
}

impl TableRow for WebhookLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("WEBHOOK", &self.name),
            TableCell::new("URL", &self.url),
            TableCell::new("LAG", format!("{} behind", Count(self.lag, "event"))),
            TableCell::new("UNDELIVERED", Count(self.dead_letters, "dead letter")),
            TableCell::optional("ERROR", self.error.as_ref()),
        ]
    }
}

#[derive(Serialize)]
struct LetterLine {
    id: String,
    time: String,
    error: Option<String>,
    event: serde_json::Value,
}

impl TableRow for LetterLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("TIME", WholeSeconds(&self.time)),
            TableCell::optional("EVENT", self.event["type"].as_str()),
            TableCell::optional("SUBJECT", self.event["subject"].as_str()),
            TableCell::new("RESULT", self.error.as_deref().unwrap_or("delivered")),
        ]
    }
}

impl Webhook {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let client = session.client.clone();
        match self.action {
            Action::Create { watched, name, url, attempts } => {
                watched.refuse_bare_name()?;
                let (repository, filter, from) = watched.resolve(&mut session).await?;
                let secret = client
                    .create_webhook(CreateWebhook {
                        repository,
                        webhook: braid_types::Webhook { name, url, filter, attempts },
                        from,
                    })
                    .await?
                    .secret;
                session.console.show(&SecretLine { secret }).await?;
            }
            Action::List { repository } => {
                let mut webhooks = client.list_webhooks(ListWebhooks { repository: repository.0 });
                while let Some(status) = webhooks.try_next().await? {
                    session.console.show_row(&WebhookLine::from(status)).await?;
                }
            }
            Action::Secret { repository, name } => {
                let secret = client
                    .get_webhook_secret(GetWebhookSecret { repository: repository.0, name })
                    .await?
                    .secret;
                session.console.show(&SecretLine { secret }).await?;
            }
            Action::DeadLetters { repository, name, redeliver, discard } => {
                return dead_letters(
                    ReadDeadLetters { repository: repository.0, name, redeliver, discard },
                    session,
                )
                .await;
            }
            Action::Delete { repository, name } => {
                client.delete_webhook(DeleteWebhook { repository: repository.0, name }).await?;
            }
        }
        Ok(Exit::Done)
    }
}

async fn dead_letters(request: ReadDeadLetters, session: Session<'_>) -> Result<Exit, Failure> {
    let (mut letters, mut exit) = (session.client.read_dead_letters(request.clone()), Exit::Done);
    while let Some(DeadLetter { id, time, error, body }) = letters.try_next().await? {
        if request.redeliver && error.is_some() {
            exit = Exit::Refused;
        }
        session
            .console
            .show_row(&LetterLine {
                id,
                time: time.to_string(),
                error,
                event: serde_json::from_str(&body).unwrap_or_default(),
            })
            .await?;
        // Each delivery can take seconds.
        if request.redeliver {
            session.console.flush().await?;
        }
    }
    Ok(exit)
}
