//! Policies: listing, creating, editing and deleting them.

use askama::Template;
use braid_metadata::{AccessRequests, GetPolicyHolders, RightsChange, Service};
use braid_policy::{Action, Document, Resource};
use braid_types::{Code, Error, Reason, Result, Time};
use braid_wire::{CreatePolicy, DeletePolicy, GetPolicy, ListPolicies, Policy, UpdatePolicy};
use serde_json::Value;

use super::access::kind;
use super::rights_change::{PlannedChange, change_rights};
use crate::confirm::Question;
use crate::fields::invalid;
use crate::format::{counted, list_first};
use crate::frame::Frame;
use crate::link::Link;
use crate::problem::{sentence, status};
use crate::visit::{Answer, Pager, ROWS, Visit, done};

/// A policy in a list of what someone was given.
#[derive(Template)]
#[template(path = "shown_policy.html")]
pub(super) struct ShownPolicy {
    pub(super) name: String,
    document: String,
    denies: bool,
    link: Option<Link>,
}

#[derive(Template)]
#[template(path = "policies.html")]
struct List {
    filter: String,
    rows: Vec<Row>,
    may_create: bool,
    pager: Pager,
}

struct Row {
    policy: ShownPolicy,
    description: String,
}

/// The form of a new or an existing policy.
#[derive(Template)]
#[template(path = "policy.html")]
struct Editor {
    action: Link,
    name: String,
    document: String,
    /// That of the stored policy, which is the state of the forms; `None` for a new policy.
    revision: Option<String>,
    /// Why the form was refused.
    problem: Option<String>,
    /// What someone else has stored since the form was opened.
    newer: Option<String>,
    is_built_in: bool,
    may_save: bool,
    may_delete: bool,
}

fn link(name: &str) -> Link {
    Link::top("policy").with("name", name)
}

fn is_built_in(policy: &Policy) -> bool {
    policy.created_at == Time::default()
}

fn indented(json: &str) -> String {
    let document = Document::parse(json).ok();
    document
        .and_then(|document| serde_json::to_string_pretty(&document).ok())
        .unwrap_or_else(|| json.to_owned())
}

fn denies(json: &str) -> bool {
    let document: Value = serde_json::from_str(json).unwrap_or_default();
    document["statement"].as_array().into_iter().flatten().any(|statement| statement["effect"] == "deny")
}

impl ShownPolicy {
    pub(super) fn new(visit: &Visit, Policy { name, document, .. }: &Policy) -> Self {
        Self {
            name: name.clone(),
            document: indented(document),
            denies: denies(document),
            link: visit.may(Action::ReadPolicy, Resource::Policy(name)).then(|| link(name)),
        }
    }
}

impl Editor {
    fn blank() -> Self {
        Self {
            action: Link::top("new-policy"),
            name: String::new(),
            document: String::new(),
            revision: None,
            problem: None,
            newer: None,
            is_built_in: false,
            may_save: true,
            may_delete: false,
        }
    }

    fn of(visit: &Visit, policy: &Policy) -> Self {
        let may = |action| !is_built_in(policy) && visit.may(action, Resource::Policy(&policy.name));
        Self {
            action: link(&policy.name),
            name: policy.name.clone(),
            document: indented(&policy.document),
            revision: Some(policy.revision.clone()),
            is_built_in: is_built_in(policy),
            may_save: may(Action::UpdatePolicy),
            may_delete: may(Action::DeletePolicy),
            ..Self::blank()
        }
    }

    /// Shows the form again, with what was typed.
    fn refused(self, visit: &Visit, error: &Error) -> Answer {
        let document = visit.form.get("document").to_owned();
        let editor = Self { document, problem: Some(sentence(error)), may_save: true, ..self };
        Ok(Frame::of(visit).around(status(error), "Policy", &editor))
    }
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let filter = visit.query.text("q");
    let mut asked = ListPolicies::default();
    asked.prefix.clone_from(&filter);
    asked.after = visit.query.get("after").to_owned();
    asked.page_size = Some(ROWS as u32);
    let found = visit.call(Service::list_policies, asked).await?;
    let row = |policy: &Policy| Row {
        policy: ShownPolicy::new(visit, policy),
        description: match is_built_in(policy) {
            true => "built in".to_owned(),
            false => format!("created {}", visit.when(policy.created_at).rough),
        },
    };
    let page = List {
        filter,
        rows: found.policies.iter().map(row).collect(),
        may_create: visit.may(Action::CreatePolicy, Resource::Policy("*")),
        pager: visit.pager(found.policies.last().filter(|_| found.more).map(|last| last.name.as_str())),
    };
    visit.page("Policies", &page)
}

pub(crate) async fn form(visit: &Visit) -> Answer {
    visit.page("New policy", &Editor::blank())
}

pub(crate) async fn create(visit: &Visit) -> Answer {
    let name = visit.form.text("name");
    match visit.call(Service::create_policy, CreatePolicy::new(&name, visit.form.get("document"))).await {
        Ok(_) => done(&link(&name), "created"),
        Err(error) => Editor { name, ..Editor::blank() }.refused(visit, &error),
    }
}

async fn load(visit: &Visit) -> Result<Policy> {
    visit.call(Service::get_policy, GetPolicy::new(visit.query.get("name"))).await
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let policy = load(visit).await?;
    visit.page(&policy.name, &Editor::of(visit, &policy))
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let name = visit.query.get("name");
    match visit.form.get("do") {
        "save" => save(visit, name).await,
        "delete" => delete(visit, name).await,
        other => Err(invalid(format!("a policy has no action '{other}'"))),
    }
}

async fn delete(visit: &Visit, name: &str) -> Answer {
    let revision = load(visit).await?.revision;
    visit.check_state(&revision, &format!("the policy {name}"))?;
    let holders = visit.call(Service::get_policy_holders, GetPolicyHolders { name: name.to_owned() }).await?;
    let named: Vec<_> =
        holders.named.iter().map(|holder| format!("{} {}", kind(holder), holder.name())).collect();
    let text = format!(
        "It is attached to {} and {}. They lose what it allows, and what it denies is no longer denied.",
        counted(holders.groups, "group"),
        counted(holders.users, "user")
    );
    let asked = DeletePolicy { if_revision: Some(revision), ..DeletePolicy::new(name) };
    let planned = PlannedChange::foresee(visit, RightsChange::DeletePolicy(asked)).await?;
    let question =
        Question::new(planned.ask_in_words(), planned.add_warning(&text), "Delete policy", &link(name));
    if let Some(page) = question.about(&list_first(&named)).standing_for(&named).ask_unless_confirmed(visit) {
        return Ok(page);
    }
    planned.apply(visit, &Link::top("policies"), "removed").await
}

/// Replaces the statements, unless they are no longer those that the form began with.
async fn save(visit: &Visit, name: &str) -> Answer {
    let shown = visit.shown_state()?;
    let asked = UpdatePolicy {
        if_revision: Some(shown.to_owned()),
        ..UpdatePolicy::new(name, visit.form.get("document"))
    };
    match change_rights(visit, RightsChange::UpdatePolicy(asked), &link(name)).await {
        Err(error) => show_refusal(visit, name, shown, &error).await,
        saved => saved,
    }
}

/// Shows what was typed, beside what someone else has stored since the revision `shown`.
async fn show_refusal(visit: &Visit, name: &str, shown: &str, error: &Error) -> Answer {
    match load(visit).await {
        Ok(stored) if stored.revision != shown && !error.may_have_happened() => {
            let message = "someone has changed the policy since you opened it, so nothing was saved. \
                           Take their changes into your text, and save again";
            let editor = Editor::of(visit, &stored);
            let editor = Editor { newer: Some(editor.document.clone()), ..editor };
            editor.refused(visit, &Error::new(Code::PreconditionFailed, name, message))
        }
        Ok(stored) => {
            Editor { revision: Some(shown.to_owned()), ..Editor::of(visit, &stored) }.refused(visit, error)
        }
        Err(missing) if missing.reason() == Some(Reason::PolicyNotFound) => {
            let message =
                "the policy was deleted since you opened it. You can create it again, attached to nobody";
            let editor = Editor { name: name.to_owned(), ..Editor::blank() };
            editor.refused(visit, &Error::new(missing.code(), name, message))
        }
        Err(_) => {
            let revision = Some(shown.to_owned());
            Editor { action: link(name), name: name.to_owned(), revision, ..Editor::blank() }
                .refused(visit, error)
        }
    }
}
