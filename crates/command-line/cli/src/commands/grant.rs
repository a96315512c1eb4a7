//! `grant`, `revoke` and `grants`: roles.

use braid_client::{
    self as client, AddGrant, Client, GetAccess, ListRepositoryGrants, RemoveGrant, Subject, SubjectGrant,
};
use braid_types::{Code, Error, RepositoryName};
use clap::Args;
use futures::TryStreamExt;

use crate::address::{Named, RepositoryAddress, SCHEME};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{DeletedView, GrantLine, GrantView};

pub(super) const ROLES: [&str; 4] = ["reader", "writer", "maintainer", "admin"];

/// A user or a group.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(super) struct Who {
    /// Name of a user
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Name of a group
    #[arg(long, value_name = "NAME")]
    group: Option<String>,
}

impl Who {
    pub(super) fn subject(self) -> Subject {
        self.user.map_or_else(|| Subject::Group(self.group.unwrap_or_default()), Subject::User)
    }
}

/// The limits of a role. An empty one is refused: it would mean all, and is usually a variable that was not set.
#[derive(Debug, Args)]
pub(super) struct Limits {
    /// Only this repository; '*' and '?' are wildcards
    #[arg(long, value_name = "NAME", value_parser = repositories)]
    repo: Option<String>,
    /// Only this branch or tag; '*' and '?' are wildcards
    #[arg(long = "ref", value_name = "NAME")]
    reference: Option<Named<String>>,
    /// Only this directory or object, such as images/
    #[arg(long, value_name = "PATH", value_parser = path, allow_hyphen_values = true)]
    path: Option<String>,
}

fn not_empty(text: &str) -> Result<String, &'static str> {
    if text.is_empty() { Err("it must not be empty") } else { Ok(text.to_owned()) }
}

/// Parses a pattern of repositories, or the address of one.
fn repositories(text: &str) -> Result<String, String> {
    match text.starts_with(SCHEME) {
        true => Ok(text.parse::<RepositoryAddress>().map_err(|error| error.to_string())?.0.to_string()),
        false => Ok(not_empty(text)?),
    }
}

fn path(text: &str) -> Result<String, &'static str> {
    match text.starts_with('/') || text.contains('*') {
        true => {
            Err("it is a directory or an object, without wildcards and without '/' in front, such as images/")
        }
        false => not_empty(text),
    }
}

impl Limits {
    pub(super) fn is_empty(&self) -> bool {
        self.repo.is_none() && self.reference.is_none() && self.path.is_none()
    }

    /// Returns the role with these limits. The address of a ref names the repository too.
    pub(super) fn grant(self, role: &str) -> Result<client::Grant, Failure> {
        let addressed = self.reference.as_ref().and_then(Named::repository).map(ToString::to_string);
        let repository = self.repo.or(addressed).unwrap_or_default();
        let reference = self.reference.map(|named| named.within(&repository)).transpose()?;
        Ok(client::Grant::new(role, repository, reference.unwrap_or_default(), self.path.unwrap_or_default()))
    }
}

/// Arguments of `grant`.
#[derive(Debug, Args)]
#[command(
    after_help = "A reader reads. A writer also changes objects and branches; it reads its paths on every ref, since \
a new branch can start anywhere. A maintainer also changes settings and collects garbage. An admin does everything: \
with --repo it also gives roles on that repository and reads its audit log, and without --repo it manages users, too.

Examples:
  braid grant writer --group ml --repo lake --ref 'dev-*' --path images/
  braid grant reader --user ada --repo '*'"
)]
pub struct Grant {
    /// The role
    #[arg(value_parser = ROLES)]
    role: String,
    #[command(flatten)]
    who: Who,
    #[command(flatten)]
    limits: Limits,
}

impl Grant {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let (subject, grant) = (self.who.subject(), self.limits.grant(&self.role)?);
        session.client.add_grant(AddGrant::new(subject.clone(), grant.clone())).await?;
        session.console.report(&GrantLine::from(SubjectGrant::new(subject, grant))).await?;
        Ok(Exit::Done)
    }
}

/// Arguments of `revoke`.
#[derive(Debug, Args)]
// Another client may have given a path that `grant` refuses.
#[command(mut_arg("path", |path| path.value_parser(not_empty)))]
#[command(after_help = "Example:
  braid revoke writer --group ml --repo lake --ref 'dev-*' --path images/")]
pub struct Revoke {
    /// The role, with the limits that it was given with
    #[arg(value_parser = ROLES)]
    role: String,
    #[command(flatten)]
    who: Who,
    #[command(flatten)]
    limits: Limits,
}

impl Revoke {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let (subject, grant) = (self.who.subject(), self.limits.grant(&self.role)?);
        match session.client.remove_grant(RemoveGrant::new(subject.clone(), grant.clone())).await {
            Err(error) if error.code() == Code::SettingNotFound => {
                return Err(with_other_limits(error, &subject, &grant, &session.client).await.into());
            }
            removed => removed?,
        }
        let deleted = format!("grant {}", GrantLine::from(SubjectGrant::new(subject, grant)));
        session.console.report(&DeletedView { deleted }).await?;
        Ok(Exit::Done)
    }
}

/// Names the limits with which `subject` has the role of `missing`, if it has that role and the caller may read so.
async fn with_other_limits(
    error: Error,
    subject: &Subject,
    missing: &client::Grant,
    client: &Client,
) -> Error {
    let held = grants_of(subject, &missing.repository, client).await.unwrap_or_default();
    let same_role = held.into_iter().filter(|grant| grant.role == missing.role);
    let shown: Vec<_> = same_role.map(|grant| format!("`{}`", GrantView::from(grant))).collect();
    if shown.is_empty() {
        return error;
    }
    let message = format!(
        "nothing was revoked: '{}' has that role only with other limits, so give those of {}",
        subject.name(),
        shown.join(" or ")
    );
    Error::new(error.code(), error.subject(), message)
}

/// Returns the grants of `subject`. The admin of a repository may read only those on that repository.
async fn grants_of(
    subject: &Subject,
    repository: &str,
    client: &Client,
) -> Result<Vec<client::Grant>, Error> {
    if let Ok(access) = client.get_access(GetAccess::new(subject.clone(), false)).await {
        return Ok(access.grants);
    }
    let request = ListRepositoryGrants::new(RepositoryName::new(repository)?);
    let all: Vec<_> = client.list_repository_grants(request).try_collect().await?;
    Ok(all.into_iter().filter(|given| given.subject == *subject).map(|given| given.grant).collect())
}

/// Arguments of `grants`.
#[derive(Debug, Args)]
#[command(after_help = "`braid user show` and `braid group show` also tell policies and groups.

Examples:
  braid grants -o json
  braid grants --repo lake")]
pub struct Grants {
    /// Only grants that name this repository, also by a pattern; its admin may list these
    #[arg(long, value_name = "NAME")]
    repo: Option<RepositoryAddress>,
}

impl Grants {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let mut grants = match self.repo {
            Some(repository) => {
                session.client.list_repository_grants(ListRepositoryGrants::new(repository.0))
            }
            None => session.client.list_grants(),
        };
        while let Some(grant) = grants.try_next().await? {
            session.console.show(&GrantLine::from(grant)).await?;
        }
        Ok(Exit::Done)
    }
}
