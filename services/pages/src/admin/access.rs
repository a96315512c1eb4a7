//! The roles and policies of a user or a group.

use askama::Template;
use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::Result;
use braid_wire::{
    Access, AddGrant, AttachPolicy, DetachPolicy, GetAccess, Grant, ListPolicies, RemoveGrant, Subject,
};

use crate::fields::{Fields, invalid};
use crate::link::Link;
use crate::visit::{Answer, Visit, done, when_allowed};

#[derive(Template)]
#[template(path = "access.html")]
pub(super) struct Rights {
    pub(super) access: Access,
    action: Link,
    may_give: bool,
    may_take: bool,
    /// The policies that can be attached.
    policies: Vec<String>,
}

pub(super) fn kind(subject: &Subject) -> &'static str {
    if matches!(subject, Subject::Group(_)) { "group" } else { "user" }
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
            access,
            action: Link::top("access").with(kind(subject), subject.name()),
            may_give,
            may_take,
            policies,
        })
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

pub(super) fn grant(fields: &Fields) -> Grant {
    Grant::new(fields.text("role"), fields.text("repository"), fields.text("ref"), fields.get("path"))
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (query, form) = (&visit.query, &visit.form);
    let subject = if query.has("group") {
        Subject::Group(query.get("group").to_owned())
    } else {
        Subject::User(query.get("user").to_owned())
    };
    let back = Link::top(kind(&subject)).with("name", subject.name());
    let changed = match form.get("do") {
        "grant" => visit.call(Service::add_grant, AddGrant::new(subject, grant(form))),
        "revoke" => visit.call(Service::remove_grant, RemoveGrant::new(subject, grant(query))),
        "attach" => visit.call(Service::attach_policy, AttachPolicy::new(subject, form.get("policy"))),
        "detach" => visit.call(Service::detach_policy, DetachPolicy::new(subject, form.get("policy"))),
        other => return Err(invalid(format!("permissions have no action '{other}'"))),
    };
    changed.await?;
    done(&back, "saved")
}
