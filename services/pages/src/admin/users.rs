//! Users and their access keys.

use std::time::Duration;

use askama::Template;
use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_wire::{
    AccessKeyInfo, CreateAccessKey, CreateExpiringAccessKey, CreateUserWithGrants, DeleteAccessKey,
    DeleteUser, IssuedAccessKey, ListAccessKeys, ListUsers, Subject,
};

use super::access::Rights;
use crate::confirm::{Question, is_confirmed};
use crate::fields::invalid;
use crate::format::When;
use crate::link::Link;
use crate::visit::{Answer, Pager, ROWS, Visit, done, when_allowed};

/// A list of users or of groups.
#[derive(Template)]
#[template(path = "subjects.html")]
pub(super) struct List {
    pub(super) title: &'static str,
    pub(super) noun: &'static str,
    pub(super) hint: &'static str,
    pub(super) filter: String,
    /// The name, the page, and a description.
    pub(super) rows: Vec<(String, Link, String)>,
    pub(super) may_create: bool,
    pub(super) pager: Pager,
}

#[derive(Template)]
#[template(path = "user.html")]
struct Page<'a> {
    name: &'a str,
    action: Link,
    rights: Option<Rights>,
    groups: Vec<(String, Link)>,
    keys: Option<Vec<Key>>,
    may_create_key: bool,
    may_delete_key: bool,
    may_delete: bool,
}

struct Key {
    id: String,
    is_current: bool,
    created: When,
    used: Option<When>,
    expires: Option<When>,
}

#[derive(Template)]
#[template(path = "new_key.html")]
struct NewKey {
    issued: IssuedAccessKey,
    back: Link,
}

pub(super) fn link(name: &str) -> Link {
    Link::top("user").with("name", name)
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let filter = visit.query.text("q");
    let asked = ListUsers {
        prefix: filter.clone(),
        after: visit.query.get("after").to_owned(),
        page_size: Some(ROWS as u32 + 1),
    };
    let mut users = visit.call(Service::list_users, asked).await?.users;
    let pager = visit.cut(&mut users, |user| user.name.clone());
    let rows = users.into_iter().map(|user| {
        (user.name.clone(), link(&user.name), format!("created {}", visit.when(user.created_at).rough))
    });
    let (hint, may_create) = (
        "A new user has no permissions until you give a role or a group.",
        visit.may(Action::CreateUser, Resource::User("*")),
    );
    visit.page(
        "Users",
        &List { title: "Users", noun: "user", hint, filter, rows: rows.collect(), may_create, pager },
    )
}

pub(crate) async fn create(visit: &Visit) -> Answer {
    let asked = CreateUserWithGrants::new(visit.form.text("name"), Vec::new());
    done(&link(&visit.call(Service::create_user_with_grants, asked).await?.name), "created")
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let name = visit.query.get("name");
    let (may, subject) = (|action| visit.may(action, Resource::User(name)), Subject::User(name.to_owned()));
    // The service refuses the page of another user, and says what is missing.
    let rights =
        when_allowed(may(Action::ReadUser) || name != visit.user(), || Rights::of(visit, &subject)).await?;
    let asked = ListAccessKeys {
        user: name.to_owned(),
        prefix: String::new(),
        after: String::new(),
        page_size: None,
    };
    let keys =
        when_allowed(may(Action::ListCredentials), || visit.call(Service::list_access_keys, asked)).await?;
    let key = |key: AccessKeyInfo| Key {
        is_current: key.id == visit.service.caller.principal.key_id,
        created: visit.when(key.created_at),
        used: key.last_used_at.map(|time| visit.when(time)),
        expires: key.expires_at.map(|time| visit.when(time)),
        id: key.id,
    };
    let groups = rights.iter().flat_map(|rights| &rights.access.groups);
    let page = Page {
        action: link(name),
        groups: groups.map(|group| (group.name.clone(), super::groups::link(&group.name))).collect(),
        keys: keys.map(|page| page.keys.into_iter().map(key).collect()),
        may_create_key: may(Action::CreateCredentials),
        may_delete_key: may(Action::DeleteCredentials),
        may_delete: may(Action::DeleteUser) && name != visit.user(),
        name,
        rights,
    };
    visit.page(name, &page)
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (user, id) = (visit.query.get("name").to_owned(), visit.form.text("key"));
    let back = link(&user);
    match (visit.form.get("do"), is_confirmed(visit)) {
        ("create-key", _) => {
            let issued = match visit.form.number::<u16>("days")? {
                Some(days) => {
                    let end = visit
                        .app
                        .clock
                        .now()
                        .whole_seconds()
                        .plus(Duration::from_secs(u64::from(days) * 86_400));
                    visit.call(Service::create_expiring_access_key, CreateExpiringAccessKey::new(user, end))
                }
                None => visit.call(Service::create_access_key, CreateAccessKey { user }),
            };
            visit.page("New access key", &NewKey { issued: issued.await?, back })
        }
        ("delete-key", false) => {
            let text = "Clients and sessions that use it are refused from now on.";
            Question::new(format!("Delete the key {id}?"), text, "Delete key", &back).ask(visit)
        }
        ("delete-key", true) => {
            visit.call(Service::delete_access_key, DeleteAccessKey { user, id }).await?;
            done(&back, "removed")
        }
        ("delete", false) => {
            let text = "The user's keys and permissions are deleted too. Commits keep the name.";
            Question::new(format!("Delete the user {user}?"), text, "Delete user", &back).ask(visit)
        }
        ("delete", true) => {
            visit.call(Service::delete_user, DeleteUser { name: user }).await?;
            done(&Link::top("users"), "removed")
        }
        (other, _) => Err(invalid(format!("a user has no action '{other}'"))),
    }
}
