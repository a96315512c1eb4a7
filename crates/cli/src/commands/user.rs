//! `user`: users and their access keys.

use braid_client::{CreateExpiringAccessKey, CreateUserWithGrants, GetAccess, Subject};
use braid_client::{ListAccessKeys, ListUsers};
use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};

use super::grant::{Limits, ROLES};
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::moment::Moment;
use crate::session::Session;
use crate::view::{AccessView, DeletedView, KeyLine, NewKeyView, UserLine};

/// Arguments of `user`.
#[derive(Debug, Args)]
pub struct User {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a user; `braid user key create` then gives it an access key
    #[command(after_help = "Example:
  braid user create ada --role reader --repo lake")]
    Create {
        /// Name of the user
        user: String,
        /// Its first role [default: full access if you have that, unless the server has --default-role none; else none]
        #[arg(long, value_parser = PossibleValuesParser::new(ROLES.into_iter().chain(["none"])))]
        role: Option<String>,
        #[command(flatten)]
        limits: Limits,
    },
    /// Show a user's groups, and its roles and policies with those of its groups
    #[command(after_help = "Example:
  braid user show ada")]
    Show {
        /// Name of the user
        user: String,
    },
    /// List users
    #[command(after_help = "Example:
  braid user list --prefix team-")]
    List {
        /// Only names that begin with this
        #[arg(long, default_value = "", hide_default_value = true, allow_hyphen_values = true)]
        prefix: String,
    },
    /// Delete a user and all its access keys; other nodes may accept them for a few more seconds
    #[command(after_help = "Example:
  braid user delete ada --yes")]
    Delete {
        /// Name of the user
        user: String,
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
    /// Create, list and delete a user's access keys
    Key(Key),
}

#[derive(Debug, Args)]
struct Key {
    #[command(subcommand)]
    action: KeyAction,
}

#[derive(Debug, Subcommand)]
enum KeyAction {
    /// Create an access key; its secret is printed only once
    #[command(after_help = "Example:
  braid user key create ada --expires 90d")]
    Create {
        /// Name of the user
        user: String,
        /// End of the key: a date, a time, or a duration such as 90d [default: that of your own key, if it has one]
        #[arg(long, value_name = "TIME")]
        expires: Option<Moment>,
    },
    /// List a user's access keys, with their end and their last use
    #[command(after_help = "Example:
  braid user key list ada")]
    List {
        /// Name of the user
        user: String,
    },
    /// Delete an access key; other nodes may accept it for a few more seconds
    #[command(after_help = "Example:
  braid user key delete ada AKIAJ4ZSZWJ7RXTV5C5Q")]
    Delete {
        /// Name of the user
        user: String,
        /// Id of the access key
        id: String,
    },
}

impl User {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Create { user, role, limits } => create(&user, role.as_deref(), limits, session).await,
            Action::Show { user } => show(user, session).await,
            Action::List { prefix } => list(prefix, session).await,
            Action::Delete { user, yes } => delete(&user, yes, session).await,
            Action::Key(Key { action: KeyAction::Create { user, expires } }) => {
                create_key(&user, expires, session).await
            }
            Action::Key(Key { action: KeyAction::List { user } }) => list_keys(user, session).await,
            Action::Key(Key { action: KeyAction::Delete { user, id } }) => {
                delete_key(&user, &id, session).await
            }
        }
    }
}

async fn show(user: String, session: Session<'_>) -> Result<Exit, Failure> {
    let access = session.client.get_access(GetAccess::new(Subject::User(user.clone()), true)).await?;
    session.console.show(&AccessView::new(user, access)).await?;
    Ok(Exit::Done)
}

async fn create(
    user: &str,
    role: Option<&str>,
    limits: Limits,
    session: Session<'_>,
) -> Result<Exit, Failure> {
    let with =
        |grants: Vec<_>| session.client.create_user_with_grants(CreateUserWithGrants::new(user, grants));
    let made = match role {
        None | Some("none") if !limits.is_empty() => {
            return Err(Failure::Usage("--repo, --ref and --path need a --role".into()));
        }
        None => session.client.create_user(user).await?,
        Some("none") => with(Vec::new()).await?,
        Some(role) => with(vec![limits.grant(role)]).await?,
    };
    session.console.report(&UserLine::from(made)).await?;
    Ok(Exit::Done)
}

async fn list(prefix: String, session: Session<'_>) -> Result<Exit, Failure> {
    let mut request = ListUsers { prefix, ..ListUsers::default() };
    loop {
        let page = session.client.list_users(request.clone()).await?;
        let last = page.users.last().map(|user| user.name.clone()).filter(|_| page.more);
        for user in page.users {
            session.console.show(&UserLine::from(user)).await?;
        }
        let Some(last) = last else { return Ok(Exit::Done) };
        request.after = last;
    }
}

async fn delete(user: &str, yes: bool, mut session: Session<'_>) -> Result<Exit, Failure> {
    confirm(&mut session, yes, format_args!("delete user '{user}' with all their keys")).await?;
    session.client.delete_user(user).await?;
    session.console.report(&DeletedView { deleted: format!("user {user}") }).await?;
    Ok(Exit::Done)
}

async fn create_key(user: &str, expires: Option<Moment>, session: Session<'_>) -> Result<Exit, Failure> {
    let made = match expires.map(|moment| moment.after(session.clock.now())) {
        Some(end) => {
            session.client.create_expiring_access_key(CreateExpiringAccessKey::new(user, end)).await?
        }
        None => session.client.issue_access_key(user).await?,
    };
    let end = made.key.expires_at;
    session.console.show(&NewKeyView::from(made)).await?;
    end.into_iter().for_each(|end| session.console.note(format_args!("the key expires at {end}")));
    Ok(Exit::Done)
}

async fn list_keys(user: String, session: Session<'_>) -> Result<Exit, Failure> {
    let mut request = ListAccessKeys { user, ..ListAccessKeys::default() };
    loop {
        let page = session.client.list_access_key_infos(request.clone()).await?;
        let last = page.keys.last().map(|key| key.id.clone()).filter(|_| page.more);
        for key in page.keys {
            session.console.show(&KeyLine::from(key)).await?;
        }
        let Some(last) = last else { return Ok(Exit::Done) };
        request.after = last;
    }
}

async fn delete_key(user: &str, id: &str, session: Session<'_>) -> Result<Exit, Failure> {
    session.client.delete_access_key(user, id).await?;
    session.console.report(&DeletedView { deleted: format!("access key {id}") }).await?;
    Ok(Exit::Done)
}
