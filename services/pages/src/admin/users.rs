//! Users: their access keys and tokens, and suspending them.

use std::time::Duration;

use askama::Template;
use braid_metadata::{AccessRequests, Service};
use braid_policy::{Action, Resource};
use braid_types::Result;
use braid_wire::{
    Access, AccessKey, CreateAccessKey, CreateExpiringAccessKey, CreateUser, DeleteAccessKey, DeleteUser,
    ListAccessKeys, ListUsers, NewAccessKey, ResumeUser, RevokeAllTokens, RevokeToken, Subject, SuspendUser,
    User,
};

use super::access::{Rights, check_subject};
use super::effective::Effective;
use super::tokens::Tokens;
use crate::confirm::Question;
use crate::fields::{Fields, invalid};
use crate::format::{When, counted, list_first};
use crate::link::Link;
use crate::visit::{Answer, Pager, ROWS, Visit, done, when_allowed};

/// Maximum number of days of a key that ends.
const KEY_DAYS: u16 = 3650;

/// A list of users or of groups.
#[derive(Template)]
#[template(path = "subjects.html")]
pub(super) struct List {
    pub(super) title: &'static str,
    pub(super) noun: &'static str,
    pub(super) hint: &'static str,
    pub(super) filter: String,
    pub(super) rows: Vec<Row>,
    pub(super) may_create: bool,
    pub(super) pager: Pager,
}

pub(super) struct Row {
    pub(super) name: String,
    pub(super) link: Link,
    pub(super) marks: Vec<&'static str>,
    pub(super) description: String,
}

#[derive(Template)]
#[template(path = "user.html")]
struct Page<'a> {
    name: &'a str,
    action: Link,
    state: String,
    effective: Option<Effective>,
    rights: Option<Rights>,
    groups: Vec<(String, Link)>,
    keys: Option<Vec<Key>>,
    tokens: Option<Tokens>,
    is_suspended: bool,
    may_suspend: bool,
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
    issued: NewAccessKey,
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
    let row = |user: User| Row {
        link: link(&user.name),
        marks: user.suspended.then_some("suspended").into_iter().collect(),
        description: format!("created {}", visit.when(user.created_at).rough),
        name: user.name,
    };
    let rows = users.into_iter().map(row).collect();
    let (hint, may_create) = (
        "A new user has no permissions until you give a role or a group.",
        visit.may(Action::CreateUser, Resource::User("*")),
    );
    visit.page("Users", &List { title: "Users", noun: "user", hint, filter, rows, may_create, pager })
}

pub(crate) async fn create(visit: &Visit) -> Answer {
    let asked = CreateUser { name: visit.form.text("name") };
    done(&link(&visit.call(Service::create_user, asked).await?.name), "created")
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    if !visit.query.has("name") {
        return Ok(crate::visit::redirect(&Link::top("user").with("name", visit.user())));
    }
    let name = visit.query.get("name");
    let (may, subject) = (|action| visit.may(action, Resource::User(name)), Subject::User(name.to_owned()));
    // The service refuses the page of another user, and says what is missing.
    let rights =
        when_allowed(may(Action::ReadUser) || name != visit.user(), || Rights::of(visit, &subject)).await?;
    let effective = match &rights {
        Some(rights) => Some(Effective::of(visit, name, &rights.access).await?),
        None => None,
    };
    let state = rights.as_ref().map(|rights| rights.state.clone()).unwrap_or_default();
    let keys = list_keys(visit, name).await?;
    let tokens = when_allowed(may(Action::ListTokens), || Tokens::of(visit, name, &state)).await?;
    let key = |key: AccessKey| Key {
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
        keys: keys.map(|keys| keys.into_iter().map(key).collect()),
        is_suspended: rights.as_ref().is_some_and(|rights| rights.access.suspended),
        may_suspend: may(Action::SuspendUser) && name != visit.user(),
        may_create_key: may(Action::CreateCredentials),
        may_delete_key: may(Action::DeleteCredentials),
        may_delete: may(Action::DeleteUser) && name != visit.user(),
        name,
        state,
        effective,
        rights,
        tokens,
    };
    visit.page(name, &page)
}

/// Returns `None` if the visitor may not list them.
async fn list_keys(visit: &Visit, user: &str) -> Result<Option<Vec<AccessKey>>> {
    let asked = ListAccessKeys { user: user.to_owned(), ..ListAccessKeys::default() };
    let may_list = visit.may(Action::ListCredentials, Resource::User(user));
    Ok(when_allowed(may_list, || visit.call(Service::list_access_keys, asked)).await?.map(|page| page.keys))
}

/// Returns the days until a new key ends; `None` if it never does.
fn days_of_key(form: &Fields) -> Result<Option<u16>> {
    let typed = form.required("days", "the days until the key ends, or 'never'")?;
    if typed.eq_ignore_ascii_case("never") {
        return Ok(None);
    }
    let days = typed.parse().ok().filter(|days| (1..=KEY_DAYS).contains(days));
    days.map(Some).ok_or_else(|| invalid(format!("'{typed}' is neither 'never' nor 1 to {KEY_DAYS} days")))
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let user = visit.query.get("name").to_owned();
    let back = link(&user);
    let access = check_subject(visit, &Subject::User(user.clone())).await?;
    match visit.form.get("do") {
        "create-key" => create_key(visit, user, back).await,
        "delete-key" => delete_key(visit, user, &back).await,
        "revoke-token" => {
            visit.call(Service::revoke_token, RevokeToken::new(user, visit.form.text("token"))).await?;
            done(&back, "revoked")
        }
        "revoke-tokens" => revoke_tokens(visit, user, &back).await,
        "suspend" => suspend(visit, user, &back).await,
        "resume" => {
            visit.call(Service::resume_user, ResumeUser::new(user)).await?;
            done(&back, "saved")
        }
        "delete" => delete(visit, user, access, &back).await,
        other => Err(invalid(format!("a user has no action '{other}'"))),
    }
}

async fn create_key(visit: &Visit, user: String, back: Link) -> Answer {
    let issued = match days_of_key(&visit.form)? {
        Some(days) => {
            let end =
                visit.app.clock.now().whole_seconds().plus(Duration::from_secs(u64::from(days) * 86_400));
            visit.call(Service::create_expiring_access_key, CreateExpiringAccessKey::new(user, end))
        }
        None => visit.call(Service::create_access_key, CreateAccessKey { user }),
    };
    visit.page("New access key", &NewKey { issued: issued.await?, back }).map(crate::answers::shown_once)
}

async fn delete_key(visit: &Visit, user: String, back: &Link) -> Answer {
    let id = visit.form.text("key");
    let text = match id == visit.service.caller.principal.key_id {
        true => {
            "Clients and sessions that use it are refused from now on. You have signed in with it, so your session ends."
        }
        false => "Clients and sessions that use it are refused from now on.",
    };
    let question = Question::new(format!("Delete the key {id}?"), text, "Delete key", back);
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::delete_access_key, DeleteAccessKey { user, id }).await?;
    done(back, "removed")
}

/// The question has no count, or else whoever keeps making tokens with a stolen one could prevent the answer.
async fn revoke_tokens(visit: &Visit, user: String, back: &Link) -> Answer {
    let text = "Browsers and jobs that use them are refused from now on. That includes those that begin before you answer. \
                Access keys stay valid.";
    let question =
        Question::new(format!("Revoke all sessions and tokens of {user}?"), text, "Revoke all", back);
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::revoke_all_tokens, RevokeAllTokens::new(user)).await?;
    done(back, "revoked")
}

async fn suspend(visit: &Visit, user: String, back: &Link) -> Answer {
    let text = "All of the user's requests are refused. Sessions and tokens end for good; keys work again once you resume the user.";
    let question = Question::new(format!("Suspend the user {user}?"), text, "Suspend user", back);
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::suspend_user, SuspendUser::new(user)).await?;
    done(back, "saved")
}

async fn delete(visit: &Visit, name: String, access: Option<Access>, back: &Link) -> Answer {
    let keys =
        list_keys(visit, &name).await?.map(|keys| keys.into_iter().map(|key| key.id).collect::<Vec<_>>());
    let lost_keys = keys
        .as_ref()
        .map_or_else(|| "all access keys".to_owned(), |ids| counted(ids.len() as u64, "access key"));
    let lost_rights = access.map_or_else(|| "and all permissions".to_owned(), |access| count_rights(&access));
    let text = format!(
        "With the user go {lost_keys}, all sessions and tokens, {lost_rights}. Commits keep the name."
    );
    let keys = keys.unwrap_or_default();
    let question = Question::new(format!("Delete the user {name}?"), text, "Delete user", back);
    if let Some(page) = question.about(&list_first(&keys)).standing_for(&keys).ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::delete_user, DeleteUser { name }).await?;
    done(&Link::top("users"), "removed")
}

fn count_rights(access: &Access) -> String {
    format!(
        "{}, {} and {}",
        counted(access.grants.len() as u64, "role"),
        counted(access.policies.len() as u64, "policy attachment"),
        counted(access.groups.len() as u64, "group membership")
    )
}
