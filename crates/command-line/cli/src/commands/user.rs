//! `user`: users and their access keys.

use braid_client::{
    CreateExpiringAccessKey, CreateUserWithGrants, GetAccess, ListAccessKeys, ListUsers, RebindUser,
    ResumeUser, Subject, SuspendUser, UnbindUser,
};
use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};

use super::grant::{Limits, ROLES};
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::moment::Moment;
use crate::session::Session;
use crate::view::{AccessView, DeletedView, KeyLine, NewKeyView, ReboundView, SuspendedView, UserLine};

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
        /// Its first role [default: none, so that it has no permissions]
        #[arg(long, value_parser = PossibleValuesParser::new(ROLES.into_iter().chain(["none"])))]
        role: Option<String>,
        #[command(flatten)]
        limits: Limits,
    },
    /// Show a user's groups, and its roles and policies with those of its groups
    #[command(after_help = "Example:
  braid user show ada

Every role lets users show themselves. `braid whoami` tells your name.")]
    Show {
        /// Name of the user
        user: String,
    },
    /// List users, and mark those who are suspended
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
    /// Refuse all credentials of a user; other nodes may accept them for a few more seconds
    #[command(
        after_help = "Its sessions and tokens end for good. Its keys, certificates, webhooks and permissions are kept for \
`braid user resume`.

Example:
  braid user suspend ada"
    )]
    Suspend {
        /// Name of the user
        user: String,
    },
    /// End the suspension of a user
    #[command(after_help = "Example:
  braid user resume ada")]
    Resume {
        /// Name of the user
        user: String,
    },
    /// Release a user from its issuer and 'sub', or its CA and subject, and end its sessions and tokens
    #[command(
        after_help = "The next identity that signs in under the user's name becomes this user, so stop using the old one first.

Example:
  braid user unbind cert:spark"
    )]
    Unbind {
        /// Name of the user
        user: String,
    },
    /// Give a user the identity of another, delete that one, and end the sessions and tokens of both
    #[command(after_help = "Use it when somebody has signed in with a new identity, and got a new user.

Example:
  braid user rebind corp:ada@old.example --from corp:ada@new.example --yes")]
    Rebind {
        /// Name of the user that stays, with its permissions
        user: String,
        /// Name of the user that is deleted, with its keys and permissions
        #[arg(long, value_name = "USER", allow_hyphen_values = true)]
        from: String,
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
    /// Create, list and delete a user's access keys
    #[command(
        after_help = "These commands ask a running server. If no key is left, `braid key create` makes one without a server."
    )]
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
            Action::Suspend { user } => set_suspended(user, true, session).await,
            Action::Resume { user } => set_suspended(user, false, session).await,
            Action::Unbind { user } => unbind(user, session).await,
            Action::Rebind { user, from, yes } => rebind(user, from, yes, session).await,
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
    let made = match role {
        None | Some("none") if !limits.is_empty() => {
            return Err(Failure::Usage("--repo, --ref and --path need a --role".into()));
        }
        None | Some("none") => session.client.create_user(user).await?,
        Some(role) => {
            let request = CreateUserWithGrants::new(user, vec![limits.grant(role)?]);
            session.client.create_user_with_grants(request).await?
        }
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
            session.console.show_row(&UserLine::from(user)).await?;
        }
        let Some(last) = last else { return Ok(Exit::Done) };
        request.after = last;
    }
}

async fn set_suspended(user: String, suspended: bool, session: Session<'_>) -> Result<Exit, Failure> {
    match suspended {
        true => session.client.suspend_user(SuspendUser::new(&user)).await?,
        false => session.client.resume_user(ResumeUser::new(&user)).await?,
    }
    session.console.report(&SuspendedView { user, suspended }).await?;
    Ok(Exit::Done)
}

async fn delete(user: &str, yes: bool, mut session: Session<'_>) -> Result<Exit, Failure> {
    confirm(&mut session, yes, format_args!("delete user '{user}' with all their keys")).await?;
    session.client.delete_user(user).await?;
    session.console.report(&DeletedView { deleted: format!("user {user}") }).await?;
    Ok(Exit::Done)
}

async fn unbind(user: String, session: Session<'_>) -> Result<Exit, Failure> {
    session.client.unbind_user(UnbindUser::new(&user)).await?;
    session.console.report(&ReboundView { user, source: None }).await?;
    Ok(Exit::Done)
}

async fn rebind(user: String, from: String, yes: bool, mut session: Session<'_>) -> Result<Exit, Failure> {
    confirm(&mut session, yes, format_args!("delete user '{from}', and give its identity to '{user}'"))
        .await?;
    session.client.rebind_user(RebindUser::new(&user, &from)).await?;
    session.console.report(&ReboundView { user, source: Some(from) }).await?;
    Ok(Exit::Done)
}

async fn create_key(user: &str, expires: Option<Moment>, session: Session<'_>) -> Result<Exit, Failure> {
    let made = match expires.map(|moment| moment.after(session.clock.now())) {
        Some(end) => {
            session.client.create_expiring_access_key(CreateExpiringAccessKey::new(user, end)).await?
        }
        None => session.client.create_access_key(user).await?,
    };
    let end = made.key.expires_at;
    session.console.show(&NewKeyView::from(made)).await?;
    end.into_iter().for_each(|end| session.console.note(format_args!("the key expires at {end}")));
    Ok(Exit::Done)
}

async fn list_keys(user: String, session: Session<'_>) -> Result<Exit, Failure> {
    let mut request = ListAccessKeys { user, ..ListAccessKeys::default() };
    loop {
        let page = session.client.list_access_keys(request.clone()).await?;
        let last = page.keys.last().map(|key| key.id.clone()).filter(|_| page.more);
        for key in page.keys {
            session.console.show_row(&KeyLine::from(key)).await?;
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
