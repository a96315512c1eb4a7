//! Groups, their members, and the claims that lead into them.

use askama::Template;
use braid_metadata::{AccessRequests, RightsChange, Service};
use braid_policy::{Action, Resource};
use braid_types::Time;
use braid_wire::{
    AddGroupMember, CreateGroup, DeleteGroup, GetGroup, Group, GroupBinding, ListGroupBindings,
    ListGroupMembers, ListGroups, RemoveGroupMember, Subject,
};

use super::access::{Rights, check_subject};
use super::rights_change::{PlannedChange, change_rights};
use super::users::{self, List, Row};
use crate::confirm::Question;
use crate::fields::invalid;
use crate::format::{counted, list_first};
use crate::link::Link;
use crate::visit::{Answer, Pager, ROWS, Visit, done};

#[derive(Template)]
#[template(path = "group.html")]
struct Page {
    group: Group,
    action: Link,
    members: Vec<(String, Link)>,
    bindings: Vec<GroupBinding>,
    rights: Rights,
    may_add: bool,
    may_remove: bool,
    may_delete: bool,
    pager: Pager,
}

pub(super) fn link(name: &str) -> Link {
    Link::top("group").with("name", name)
}

fn is_built_in(group: &Group) -> bool {
    group.created_at == Time::default()
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let (filter, mut asked) = (visit.query.text("q"), ListGroups::default());
    (asked.prefix, asked.after, asked.page_size) =
        (filter.clone(), visit.query.get("after").to_owned(), Some(ROWS as u32 + 1));
    let mut groups = visit.call(Service::list_groups, asked).await?.groups;
    let pager = visit.cut(&mut groups, |group| group.name.clone());
    let row = |group: Group| Row {
        name: group.name.clone(),
        link: link(&group.name),
        marks: Vec::new(),
        description: if is_built_in(&group) { "built in".to_owned() } else { group.description },
    };
    let (hint, may_create) = (
        "Members have the roles and policies of their group.",
        visit.may(Action::CreateGroup, Resource::Group("*")),
    );
    let rows = groups.into_iter().map(row).collect();
    visit.page("Groups", &List { title: "Groups", noun: "group", hint, filter, rows, may_create, pager })
}

pub(crate) async fn create(visit: &Visit) -> Answer {
    done(
        &link(&visit.call(Service::create_group, CreateGroup::new(visit.form.text("name"), "")).await?.name),
        "created",
    )
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (name, mut asked) = (visit.query.get("name"), ListGroupMembers::default());
    let (group, may) = (visit.call(Service::get_group, GetGroup::new(name)).await?, |action| {
        visit.may(action, Resource::Group(name))
    });
    (asked.group, asked.after, asked.page_size) =
        (name.to_owned(), visit.query.get("after").to_owned(), Some(ROWS as u32 + 1));
    let mut members = visit.call(Service::list_group_members, asked).await?.users;
    let bindings = visit.call(Service::list_group_bindings, ListGroupBindings::new(name)).await?.bindings;
    let page = Page {
        action: link(name),
        pager: visit.cut(&mut members, |user| user.name.clone()),
        members: members.into_iter().map(|user| (user.name.clone(), users::link(&user.name))).collect(),
        rights: Rights::of(visit, &Subject::Group(name.to_owned())).await?,
        may_add: may(Action::AddGroupMember),
        may_remove: may(Action::RemoveGroupMember),
        may_delete: may(Action::DeleteGroup) && !is_built_in(&group),
        group,
        bindings,
    };
    visit.page(name, &page)
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (name, form) = (visit.query.get("name"), &visit.form);
    check_subject(visit, &Subject::Group(name.to_owned())).await?;
    let change = match form.get("do") {
        "add" => RightsChange::AddGroupMember(AddGroupMember::new(name, form.text("user"))),
        "remove" => RightsChange::RemoveGroupMember(RemoveGroupMember::new(name, form.get("user"))),
        "delete" => return delete(visit, name).await,
        other => return Err(invalid(format!("a group has no action '{other}'"))),
    };
    change_rights(visit, change, &link(name)).await
}

async fn delete(visit: &Visit, name: &str) -> Answer {
    let asked = ListGroupMembers { group: name.to_owned(), ..ListGroupMembers::default() };
    let found = visit.call(Service::list_group_members, asked).await?;
    let members: Vec<_> = found.users.into_iter().map(|user| user.name).collect();
    let bindings = visit.call(Service::list_group_bindings, ListGroupBindings::new(name)).await?.bindings;
    let text = format!(
        "It has {}{} and {}. Members lose what the group allows, and what it denies is no longer denied.",
        if found.more { "more than " } else { "" },
        counted(members.len() as u64, "member"),
        counted(bindings.len() as u64, "binding"),
    );
    let planned = PlannedChange::foresee(visit, RightsChange::DeleteGroup(DeleteGroup::new(name))).await?;
    let question =
        Question::new(planned.ask_in_words(), planned.add_warning(&text), "Delete group", &link(name));
    let question = question.about(&list_first(&members)).standing_for(&(&members, &bindings));
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    planned.apply(visit, &Link::top("groups"), "removed").await
}
