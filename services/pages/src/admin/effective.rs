//! All that a user may do, and where each part comes from.

use askama::Template;
use braid_metadata::{AccessRequests, Service};
use braid_policy::{Action, Resource};
use braid_types::Result;
use braid_wire::{Access, GetAccess, Grant, Subject};
use futures::future::try_join_all;

use super::groups;
use super::policies::ShownPolicy;
use crate::link::Link;
use crate::visit::Visit;

/// Number of groups that are asked what they give.
const GROUPS: usize = 20;

#[derive(Template)]
#[template(path = "effective.html")]
pub(super) struct Effective {
    is_suspended: bool,
    roles: Vec<(Grant, Vec<Source>)>,
    policies: Vec<(ShownPolicy, Vec<Source>)>,
}

enum Source {
    Own,
    Group(String, Link),
    /// A group that the visitor may not read, or that was not asked.
    SomeGroup,
}

impl Effective {
    /// `own` is what the user was given directly.
    pub(super) async fn of(visit: &Visit, user: &str, own: &Access) -> Result<Self> {
        let asked = GetAccess::new(Subject::User(user.to_owned()), true);
        let all = visit.call(Service::get_access, asked).await?;
        let groups = access_of_groups(visit, own).await?;
        let mut roles: Vec<(Grant, _)> = Vec::new();
        for grant in all.grants {
            if roles.iter().all(|(known, _)| *known != grant) {
                let from = sources(own, &groups, |access| access.grants.contains(&grant));
                roles.push((grant, from));
            }
        }
        let mut policies = all.policies;
        policies.dedup_by(|one, other| one.name == other.name);
        let policies = policies.iter().map(|policy| {
            let has_it = |access: &Access| access.policies.iter().any(|held| held.name == policy.name);
            (ShownPolicy::new(visit, policy), sources(own, &groups, has_it))
        });
        Ok(Self { is_suspended: all.suspended, roles, policies: policies.collect() })
    }
}

async fn access_of_groups<'a>(visit: &Visit, own: &'a Access) -> Result<Vec<(&'a str, Access)>> {
    let mut names = Vec::new();
    let mut calls = Vec::new();
    for group in &own.groups {
        if calls.len() < GROUPS && visit.may(Action::ReadGroup, Resource::Group(&group.name)) {
            let asked = GetAccess::new(Subject::Group(group.name.clone()), false);
            names.push(group.name.as_str());
            calls.push(visit.call(Service::get_access, asked));
        }
    }
    Ok(names.into_iter().zip(try_join_all(calls).await?).collect())
}

fn sources(own: &Access, groups: &[(&str, Access)], gives: impl Fn(&Access) -> bool) -> Vec<Source> {
    let giving = groups.iter().filter(|(_, access)| gives(access));
    let named = giving.map(|(name, _)| Source::Group((*name).to_owned(), groups::link(name)));
    let found: Vec<_> = gives(own).then_some(Source::Own).into_iter().chain(named).collect();
    if found.is_empty() { vec![Source::SomeGroup] } else { found }
}
