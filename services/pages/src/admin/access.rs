//! The roles and policies of a user or a group.

use askama::Template;
use braid_metadata::{AccessRequests, RightsChange, Service};
use braid_policy::{Action, Resource, Role};
use braid_types::Result;
use braid_wire::{
    Access, AddGrant, AttachPolicy, DetachPolicy, GetAccess, Grant, ListPolicies, RemoveGrant, Subject,
};

use super::policies::ShownPolicy;
use super::rights_change::change_rights;
use crate::confirm::Question;
use crate::fields::{Fields, invalid};
use crate::link::Link;
use crate::shown_state::digest_of;
use crate::visit::{Answer, Visit, done, when_allowed};

#[derive(Template)]
#[template(path = "access.html")]
pub(super) struct Rights {
    pub(super) access: Access,
    /// What all forms about the user or the group carry, for [`check_subject`].
    pub(super) state: String,
    action: Link,
    attached: Vec<ShownPolicy>,
    is_of_user: bool,
    may_give: bool,
    may_take: bool,
    /// The policies that can be attached.
    policies: Vec<String>,
}

pub(super) fn kind(subject: &Subject) -> &'static str {
    if matches!(subject, Subject::Group(_)) { "group" } else { "user" }
}

pub(super) fn describe_subject(subject: &Subject) -> String {
    format!("the {} {}", kind(subject), subject.name())
}

/// Refuses a form unless the user or the group is the one that its page showed, with the same rights. Returns these; `None` if
/// the visitor may not read them, and so was shown none.
pub(super) async fn check_subject(visit: &Visit, subject: &Subject) -> Result<Option<Access>> {
    let may_read = match subject {
        Subject::User(name) => visit.may(Action::ReadUser, Resource::User(name)),
        Subject::Group(name) => visit.may(Action::ReadGroup, Resource::Group(name)),
    };
    if !may_read {
        return Ok(None);
    }
    let access = visit.call(Service::get_access, GetAccess::new(subject.clone(), false)).await?;
    visit.check_state(&digest_of(&access), &describe_subject(subject))?;
    Ok(Some(access))
}

impl Rights {
    pub(super) async fn of(visit: &Visit, subject: &Subject) -> Result<Self> {
        let resource = if kind(subject) == "group" {
            Resource::Group(subject.name())
        } else {
            Resource::User(subject.name())
        };
        let [may_give, may_take] =
            [Action::AttachPolicy, Action::DetachPolicy].map(|action| visit.may(action, resource));
        let access = visit.call(Service::get_access, GetAccess::new(subject.clone(), false)).await?;
        let may_list = may_give && visit.may(Action::ListPolicies, Resource::Installation);
        let all =
            when_allowed(may_list, || visit.call(Service::list_policies, ListPolicies::default())).await?;
        let names = all.into_iter().flat_map(|all| all.policies).map(|policy| policy.name);
        let policies =
            names.filter(|name| access.policies.iter().all(|attached| attached.name != *name)).collect();
        Ok(Self {
            attached: access.policies.iter().map(|policy| ShownPolicy::new(visit, policy)).collect(),
            is_of_user: matches!(subject, Subject::User(_)),
            state: digest_of(&access),
            access,
            action: Link::top("access").with(kind(subject), subject.name()),
            may_give,
            may_take,
            policies,
        })
    }

    fn administers_installation(&self) -> bool {
        self.access.grants.contains(&installation_admin())
    }

    fn removal(&self, grant: &Grant) -> Link {
        removal(&self.action, grant)
    }
}

/// Returns the address that takes a role away. A grant is named exactly, so it is not sent as fields.
pub(super) fn removal(action: &Link, grant: &Grant) -> Link {
    action
        .with("role", &grant.role)
        .with("repository", &grant.repository)
        .with("ref", &grant.reference)
        .with("path", &grant.path)
}

/// Returns the grant that the address of a [`removal`] names.
pub(super) fn named_grant(query: &Fields) -> Grant {
    Grant::new(query.text("role"), query.text("repository"), query.text("ref"), query.get("path"))
}

/// Returns the grant that a form asks for. In a grant, an empty limit means all, but in a form only `*` does.
pub(super) fn typed_grant(form: &Fields, repository: String) -> Result<Grant> {
    let role = form.text("role");
    if role.parse::<Role>()? < Role::Maintainer {
        form.required("ref", "a branch or tag, or * for all")?;
        form.required("path", "a directory or an object, or * for all")?;
    }
    let limit = |key| Some(form.text(key)).filter(|typed| typed != "*").unwrap_or_default();
    Ok(Grant::new(role, repository, limit("ref"), limit("path")))
}

fn installation_admin() -> Grant {
    Grant::new(Role::Admin.name(), "", "", "")
}

async fn make_admin(visit: &Visit, subject: Subject, back: &Link) -> Answer {
    let title = format!("Make {} an administrator of the installation?", describe_subject(&subject));
    let text = "An administrator may read and delete all repositories, import from any bucket that the server can read, \
                and manage all users, their permissions and the cluster.";
    if let Some(page) = Question::new(title, text, "Make administrator", back).ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::add_grant, AddGrant::new(subject, installation_admin())).await?;
    done(back, "saved")
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (query, form) = (&visit.query, &visit.form);
    let subject = if query.has("group") {
        Subject::Group(query.get("group").to_owned())
    } else {
        Subject::User(query.get("user").to_owned())
    };
    let back = Link::top(kind(&subject)).with("name", subject.name());
    check_subject(visit, &subject).await?;
    let change = match form.get("do") {
        "grant" => {
            let repository = form.required("repository", "the name of a repository, or * for all")?;
            visit.call(Service::add_grant, AddGrant::new(subject, typed_grant(form, repository)?)).await?;
            return done(&back, "saved");
        }
        "make-admin" => return make_admin(visit, subject, &back).await,
        "revoke" => RightsChange::RemoveGrant(RemoveGrant::new(subject, named_grant(query))),
        "attach" => RightsChange::AttachPolicy(AttachPolicy::new(subject, form.get("policy"))),
        "detach" => RightsChange::DetachPolicy(DetachPolicy::new(subject, form.get("policy"))),
        other => return Err(invalid(format!("permissions have no action '{other}'"))),
    };
    change_rights(visit, change, &back).await
}
