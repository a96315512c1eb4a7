//! `secret` and `host`: what the hooks and checks of a repository can use.

use std::path::{Path, PathBuf};

use braid_client::{
    ChangeServerBinding, DeleteSecret, ListSecrets, ListServerBindings, ServerBinding, ServerBindings,
    SetSecret,
};
use clap::{Args, Subcommand};

use crate::address::RepositoryAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{DeletedSecretView, SecretLine, ServerBindingLine};

/// Arguments of `secret`.
#[derive(Debug, Args)]
pub struct Secret {
    #[command(subcommand)]
    action: SecretAction,
}

#[derive(Debug, Subcommand)]
enum SecretAction {
    /// Store a secret of a repository, from standard input or a file; it is never shown again
    #[command(after_help = "Example:
  braid secret set lake LAKEFSACTION_KEY --file key.txt

A hook or a check names it as {{ ENV.LAKEFSACTION_KEY }}. One line break at the end of the value is dropped.")]
    Set {
        /// The repository
        repository: RepositoryAddress,
        /// Letters, digits and underscores
        name: String,
        /// Read the value from this file
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Delete a secret of a repository
    #[command(after_help = "Example:
  braid secret delete lake LAKEFSACTION_KEY")]
    Delete {
        /// The repository
        repository: RepositoryAddress,
        /// The secret
        name: String,
    },
    /// List a repository's secrets and variables, or the server's variables with their repositories
    #[command(after_help = "Examples:
  braid secret list lake
  braid secret list")]
    List(List),
    /// Give a variable of the server to a repository, and take it from all that it is not bound to
    #[command(after_help = "Example:
  braid secret bind lake LAKEFSACTION_KEY")]
    Bind(Binding),
    /// Take a variable of the server from a repository that it is bound to
    #[command(after_help = "Example:
  braid secret unbind lake LAKEFSACTION_KEY")]
    Unbind(Binding),
    /// Give a variable of the server to all repositories, where any writer's hook can use it
    #[command(after_help = "Example:
  braid secret share LAKEFSACTION_KEY")]
    Share {
        /// The variable
        name: String,
    },
}

/// Arguments of `host`.
#[derive(Debug, Args)]
pub struct Host {
    #[command(subcommand)]
    action: HostAction,
}

#[derive(Debug, Subcommand)]
enum HostAction {
    /// List the hosts that a repository may reach, or the server's hosts with their repositories
    #[command(after_help = "Examples:
  braid host list lake
  braid host list")]
    List(List),
    /// Give a host of --webhook-hosts to a repository, and take it from all that it is not bound to
    #[command(after_help = "Example:
  braid host bind lake ci.example.com")]
    Bind(Binding),
    /// Take a host from a repository that it is bound to
    #[command(after_help = "Example:
  braid host unbind lake ci.example.com")]
    Unbind(Binding),
    /// Give a host to all repositories again
    #[command(after_help = "Example:
  braid host share ci.example.com")]
    Share {
        /// The host, as in --webhook-hosts
        name: String,
    },
}

#[derive(Debug, Args)]
struct List {
    /// The repository; without it, the list is for administrators
    repository: Option<RepositoryAddress>,
}

#[derive(Debug, Args)]
struct Binding {
    /// The repository
    repository: RepositoryAddress,
    /// The name that the server's configuration has
    name: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Variable,
    Host,
}

impl Secret {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            SecretAction::Set { repository, name, file } => {
                let value = read_value(&mut session, file.as_deref()).await?;
                let all = session.client.set_secret(SetSecret::new(repository.0, &name, value)).await?;
                for stored in all.secrets.into_iter().filter(|secret| secret.name == name) {
                    session.console.report(&SecretLine::from(stored)).await?;
                }
            }
            SecretAction::Delete { repository, name } => {
                session.client.delete_secret(DeleteSecret::new(repository.0, &name)).await?;
                session.console.report(&DeletedSecretView { deleted: name }).await?;
            }
            SecretAction::List(list) => Kind::Variable.list(session, list).await?,
            SecretAction::Bind(one) => {
                Kind::Variable.change(session, "bind", &one.name, Some(one.repository)).await?;
            }
            SecretAction::Unbind(one) => {
                Kind::Variable.change(session, "unbind", &one.name, Some(one.repository)).await?;
            }
            SecretAction::Share { name } => Kind::Variable.change(session, "share", &name, None).await?,
        }
        Ok(Exit::Done)
    }
}

impl Host {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            HostAction::List(list) => Kind::Host.list(session, list).await?,
            HostAction::Bind(one) => {
                Kind::Host.change(session, "bind", &one.name, Some(one.repository)).await?;
            }
            HostAction::Unbind(one) => {
                Kind::Host.change(session, "unbind", &one.name, Some(one.repository)).await?;
            }
            HostAction::Share { name } => Kind::Host.change(session, "share", &name, None).await?,
        }
        Ok(Exit::Done)
    }
}

impl Kind {
    fn select(self, all: ServerBindings) -> Vec<ServerBinding> {
        if self == Self::Host { all.hosts } else { all.variables }
    }

    async fn list(self, session: Session<'_>, List { repository }: List) -> Result<(), Failure> {
        let Some(repository) = repository else {
            for binding in
                self.select(session.client.list_server_bindings(ListServerBindings::default()).await?)
            {
                session.console.show_row(&ServerBindingLine::from(binding)).await?;
            }
            return Ok(());
        };
        let all = session.client.list_secrets(ListSecrets::new(repository.0)).await?;
        for one in if self == Self::Host { all.hosts } else { all.secrets } {
            session.console.show_row(&SecretLine::from(one)).await?;
        }
        Ok(())
    }

    async fn change(
        self,
        session: Session<'_>,
        action: &str,
        name: &str,
        repository: Option<RepositoryAddress>,
    ) -> Result<(), Failure> {
        let kind = if self == Self::Host { "host" } else { "variable" };
        let request = ChangeServerBinding::new(kind, name, action, repository.map(|address| address.0));
        let all = self.select(session.client.change_server_binding(request).await?);
        for changed in all.into_iter().filter(|one| one.name.eq_ignore_ascii_case(name)) {
            session.console.report(&ServerBindingLine::from(changed)).await?;
        }
        Ok(())
    }
}

/// Reads a value. It is no argument and is not typed, because other users and the terminal's history would show it.
async fn read_value(session: &mut Session<'_>, file: Option<&Path>) -> Result<String, Failure> {
    if file.is_none() && session.may_ask {
        return Err(Failure::Unfit(
            "give the secret's value by a pipe, or name a file with --file".to_owned(),
        ));
    }
    let text = session.read_text(file.unwrap_or(Path::new("-"))).await?;
    Ok(text.strip_suffix("\r\n").or(text.strip_suffix('\n')).unwrap_or(&text).to_owned())
}
