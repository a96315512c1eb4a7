//! `group`: groups, their members, and the claims that lead into them.

use braid_client::{
    AddGroupMember, BindGroup, CreateGroup, DeleteGroup, GetAccess, GroupBinding, ListGroupBindings,
    ListGroupMembers, ListGroups, RemoveGroupMember, Subject, UnbindGroup,
};
use clap::{Args, Subcommand};

use crate::arguments::not_blank;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{AccessView, BoundView, DeletedView, GroupLine, MemberView, UserLine};

/// Arguments of `group`.
#[derive(Debug, Args)]
pub struct Group {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a group
    #[command(after_help = "Example:
  braid group create ml")]
    Create {
        /// Name of the group
        group: String,
        /// What the group is for
        #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
        description: Option<String>,
    },
    /// List groups
    #[command(after_help = "Example:
  braid group list")]
    List,
    /// Show a group's roles, policies and bindings
    #[command(after_help = "Example:
  braid group show ml")]
    Show {
        /// Name of the group
        group: String,
    },
    /// Delete a group; its members lose its permissions
    #[command(after_help = "Example:
  braid group delete ml --yes")]
    Delete {
        /// Name of the group
        group: String,
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
    /// Add a user to a group
    #[command(after_help = "Example:
  braid group add ml ada")]
    Add {
        /// Name of the group
        group: String,
        /// Name of the user
        user: String,
    },
    /// Remove a user from a group
    #[command(after_help = "Example:
  braid group remove ml ada")]
    Remove {
        /// Name of the group
        group: String,
        /// Name of the user
        user: String,
    },
    /// List a group's members
    #[command(after_help = "Example:
  braid group members ml")]
    Members {
        /// Name of the group
        group: String,
    },
    /// Make those who have a claim of an OIDC issuer members, from their next sign-in
    #[command(
        after_help = "An ordinary group begins with one binding: its own name, from the installation's first issuer.

Example:
  braid group bind ml --issuer corp --claim /teams/ml"
    )]
    Bind(Claim),
    /// End a binding, and at once the memberships that only it gave
    #[command(after_help = "Example:
  braid group unbind ml --issuer corp --claim /teams/ml")]
    Unbind(Claim),
}

#[derive(Debug, Args)]
struct Claim {
    /// Name of the group
    group: String,
    /// Name of the issuer, as in the server's --oidc-issuers, or its URL
    #[arg(long, value_name = "NAME", value_parser = not_blank)]
    issuer: String,
    /// A value in the issuer's groups-claim, spelled as in its tokens
    #[arg(long, value_name = "VALUE", value_parser = not_blank, allow_hyphen_values = true)]
    claim: String,
}

impl Group {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Create { group, description } => {
                let made = session
                    .client
                    .create_group(CreateGroup::new(group, description.unwrap_or_default()))
                    .await?;
                session.console.report(&GroupLine::from(made)).await?;
            }
            Action::List => return list(session).await,
            Action::Show { group } => return show(group, session).await,
            Action::Delete { group, yes } => {
                confirm(&mut session, yes, format_args!("delete group '{group}'")).await?;
                session.client.delete_group(DeleteGroup::new(&group)).await?;
                session.console.report(&DeletedView { deleted: format!("group {group}") }).await?;
            }
            Action::Add { group, user } => {
                session.client.add_group_member(AddGroupMember::new(&group, &user)).await?;
                session.console.report(&MemberView { group, user, member: true }).await?;
            }
            Action::Remove { group, user } => {
                session.client.remove_group_member(RemoveGroupMember::new(&group, &user)).await?;
                session.console.report(&MemberView { group, user, member: false }).await?;
            }
            Action::Members { group } => return members(group, session).await,
            Action::Bind(Claim { group, issuer, claim }) => {
                session.client.bind_group(BindGroup::new(&group, GroupBinding::new(&issuer, &claim))).await?;
                session.console.report(&BoundView { group, issuer, claim, bound: true }).await?;
            }
            Action::Unbind(Claim { group, issuer, claim }) => {
                session
                    .client
                    .unbind_group(UnbindGroup::new(&group, GroupBinding::new(&issuer, &claim)))
                    .await?;
                session.console.report(&BoundView { group, issuer, claim, bound: false }).await?;
            }
        }
        Ok(Exit::Done)
    }
}

async fn show(group: String, session: Session<'_>) -> Result<Exit, Failure> {
    let access = session.client.get_access(GetAccess::new(Subject::Group(group.clone()), false)).await?;
    let listed = session.client.list_group_bindings(ListGroupBindings::new(&group)).await?;
    let view = AccessView::new(group, access).with_bindings(listed.bindings);
    session.console.show(&view).await?;
    Ok(Exit::Done)
}

async fn list(session: Session<'_>) -> Result<Exit, Failure> {
    let mut request = ListGroups::default();
    loop {
        let page = session.client.list_groups(request.clone()).await?;
        let last = page.groups.last().map(|group| group.name.clone()).filter(|_| page.more);
        for group in page.groups {
            session.console.show_row(&GroupLine::from(group)).await?;
        }
        let Some(last) = last else { return Ok(Exit::Done) };
        request.after = last;
    }
}

async fn members(group: String, session: Session<'_>) -> Result<Exit, Failure> {
    let mut request = ListGroupMembers { group, ..ListGroupMembers::default() };
    loop {
        let page = session.client.list_group_members(request.clone()).await?;
        let last = page.users.last().map(|user| user.name.clone()).filter(|_| page.more);
        for user in page.users {
            session.console.show_row(&UserLine::from(user)).await?;
        }
        let Some(last) = last else { return Ok(Exit::Done) };
        request.after = last;
    }
}
