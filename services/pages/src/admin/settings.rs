//! The settings of a repository: protection, required checks and retention.

use std::fmt::Debug;

use askama::Template;
use axum::response::Response;
use braid_metadata::{GcRequests, ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{Code, Result};
use braid_wire::{
    BranchExpiry, BranchProtection, BranchRetention, Checks, GetBranchExpiry, GetBranchProtection, GetChecks,
    GetRepository, GetRetention, Repository, Retention, SetBranchProtection, SetChecks, SetReadOnly,
    SwapRetention,
};

use super::collection::may_survey;
use super::dropped_rules;
use super::secrets::SecretList;
use crate::confirm::Question;
use crate::fields::{Fields, invalid, number};
use crate::format::counted;
use crate::link::Link;
use crate::shown_state::digest_of;
use crate::visit::{Answer, Visit, done, unless, when_allowed};

#[derive(Template)]
#[template(path = "settings.html")]
struct Page<'a> {
    visit: &'a Visit,
    repository: Repository,
    protection: Option<BranchProtection>,
    checks: Option<Checks>,
    retention: Option<RetentionForm>,
    branch_expiry: Option<BranchExpiry>,
    secrets: Option<SecretList>,
    may_protect: bool,
    may_retain: bool,
    may_allow_changes: bool,
    space: Option<Link>,
    collection: Link,
    deletion: Option<Link>,
}

struct RetentionForm {
    /// The days of all branches.
    days: String,
    /// The lines of the branches with days of their own.
    branches: String,
    stored: Option<Retention>,
}

impl Page<'_> {
    /// Returns the state of the form for a setting.
    fn digest_setting(&self, setting: &impl Debug) -> String {
        digest_of(&(self.repository.id.to_string(), setting))
    }

    fn digest_read_only(&self) -> String {
        self.digest_setting(&())
    }
}

/// Returns what tells the repository from deleted ones of its name; empty if there is none that the visitor may read.
pub(super) async fn read_repository_id(visit: &Visit) -> Result<String> {
    let get =
        || visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() });
    let found = when_allowed(visit.may_in_repository(Action::ReadRepository), get).await;
    Ok(unless(Code::RepositoryNotFound, found)?
        .flatten()
        .map(|found| found.id.to_string())
        .unwrap_or_default())
}

/// Refuses a form unless its page has shown this setting of this repository.
async fn check_setting(visit: &Visit, setting: &(impl Debug + Sync), what: &str) -> Result<()> {
    let id = read_repository_id(visit).await?;
    visit.check_state(&digest_of(&(id, setting)), what)
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (name, may) = (|| visit.repository().clone(), |action| visit.may_in_repository(action));
    let repository = visit.call(Service::get_repository, GetRepository { repository: name() }).await?;
    let get_protection =
        || visit.call(Service::get_branch_protection, GetBranchProtection { repository: name() });
    let get_checks = || visit.call(Service::get_checks, GetChecks::new(name()));
    let get_expiry = || visit.call(Service::get_branch_expiry, GetBranchExpiry::new(name()));
    let page = Page {
        protection: when_allowed(may(Action::GetBranchProtectionRules), get_protection).await?,
        checks: when_allowed(may(Action::GetBranchProtectionRules), get_checks).await?,
        retention: when_allowed(may(Action::GetGarbageCollectionRules), || retention(visit))
            .await?
            .map(RetentionForm::new),
        branch_expiry: when_allowed(may(Action::GetGarbageCollectionRules), get_expiry).await?,
        secrets: when_allowed(may(Action::ReadAction), || SecretList::of(visit, &repository)).await?,
        may_protect: !repository.read_only && may(Action::SetBranchProtectionRules),
        may_retain: !repository.read_only && may(Action::SetGarbageCollectionRules),
        may_allow_changes: may(Action::UpdateRepository),
        space: may_survey(visit).then(|| visit.link("space")),
        collection: visit.link("collection"),
        deletion: may(Action::DeleteRepository).then(|| visit.link("delete-repository")),
        visit,
        repository,
    };
    visit.page("Settings", &page)
}

async fn retention(visit: &Visit) -> Result<Option<Retention>> {
    let asked = GetRetention { repository: visit.repository().clone() };
    unless(Code::SettingNotFound, visit.call(Service::get_retention, asked).await)
}

impl RetentionForm {
    fn new(stored: Option<Retention>) -> Self {
        let days = stored.as_ref().map(|rules| rules.default_days.to_string()).unwrap_or_default();
        let lines = stored.iter().flat_map(|rules| &rules.branches);
        let branches: String = lines.map(|rule| format!("{} {}\n", rule.branch, rule.days)).collect();
        Self { days, branches, stored }
    }
}

/// Asks whether the rules that a form leaves out are to go, if there are any.
fn ask_to_drop(visit: &Visit, noun: &str, dropped: &[String], text: &str) -> Option<Response> {
    if dropped.is_empty() {
        return None;
    }
    let title = format!("Remove {}?", counted(dropped.len() as u64, noun));
    Question::new(title, text, "Remove and save", &visit.link("settings"))
        .about(dropped)
        .ask_unless_confirmed(visit)
}

pub(crate) async fn allow_changes(visit: &Visit) -> Answer {
    check_setting(visit, &(), "which repository has this name").await?;
    visit
        .call(
            Service::set_read_only,
            SetReadOnly { repository: visit.repository().clone(), read_only: false },
        )
        .await?;
    done(&visit.link("settings"), "saved")
}

pub(crate) async fn set_protection(visit: &Visit) -> Answer {
    let repository = visit.repository().clone();
    let patterns: Vec<_> =
        visit.form.get("patterns").replace(',', " ").split_whitespace().map(str::to_owned).collect();
    let stored = visit
        .call(Service::get_branch_protection, GetBranchProtection { repository: repository.clone() })
        .await?;
    check_setting(visit, &stored.revision, "the protected branches").await?;
    let text = "Writers can then upload and commit to these branches, unless another pattern protects them.";
    if let Some(page) =
        ask_to_drop(visit, "protection rule", &dropped_rules::patterns(&stored.patterns, &patterns), text)
    {
        return Ok(page);
    }
    let asked = SetBranchProtection { repository, patterns, if_revision: Some(stored.revision) };
    visit.call(Service::set_branch_protection, asked).await?;
    done(&visit.link("settings"), "saved")
}

pub(crate) async fn set_checks(visit: &Visit) -> Answer {
    let mut asked = SetChecks::new(visit.repository().clone());
    asked.replace_document = true;
    if !visit.form.text("document").is_empty() {
        asked.document = visit.form.get("document").replace("\r\n", "\n");
    }
    let stored = visit.call(Service::get_checks, GetChecks::new(visit.repository().clone())).await?;
    check_setting(visit, &stored.revision, "the required checks").await?;
    let text = "Commits and merges on these branches can then land without passing them.";
    if let Some(page) =
        ask_to_drop(visit, "required check", &dropped_rules::checks(&stored.document, &asked.document), text)
    {
        return Ok(page);
    }
    asked.expected_revision = Some(stored.revision);
    visit.call(Service::set_checks, asked).await?;
    done(&visit.link("settings"), "saved")
}

/// Returns the rules of the form; `None` to keep all commits for ever.
pub(super) fn typed_retention(form: &Fields) -> Result<Option<Retention>> {
    let rule = |line: &str| match line.replace([':', '='], " ").split_whitespace().collect::<Vec<_>>()[..] {
        [branch, days] => Ok(BranchRetention { branch: branch.parse()?, days: number(days)? }),
        _ => Err(invalid(format!("'{line}' is not a branch and its days, such as 'main 90'"))),
    };
    let lines = form.get("branches").lines().filter(|line| !line.trim().is_empty());
    let branches = lines.map(rule).collect::<Result<Vec<_>>>()?;
    match form.number("days")? {
        Some(default_days) => Ok(Some(Retention { default_days, branches })),
        None if branches.is_empty() => Ok(None),
        None => Err(invalid("rules for single branches need the days for all other branches, too")),
    }
}

pub(crate) async fn set_retention(visit: &Visit) -> Answer {
    let typed = typed_retention(&visit.form)?;
    let stored = retention(visit).await?;
    check_setting(visit, &stored, "the retention").await?;
    let dropped =
        stored.as_ref().map(|stored| dropped_rules::retention(stored, typed.as_ref())).unwrap_or_default();
    let text = match &typed {
        Some(rules) => format!(
            "These branches then keep their commits for {}, like all others. A GC run deletes the data of older ones.",
            counted(rules.default_days.into(), "day")
        ),
        None => "All commits are then kept for ever.".to_owned(),
    };
    let without_history = dropped_rules::find_new_rules_of_no_days(stored.as_ref(), typed.as_ref());
    let question = if without_history.is_empty() {
        ask_to_drop(visit, "retention rule", &dropped, &text)
    } else {
        let removed = match dropped.is_empty() {
            true => String::new(),
            false => format!(" These rules are removed: {}.", dropped.join(", ")),
        };
        let text = format!(
            "With 0 days, these keep only their newest commit. A GC run deletes the data of all older ones.{removed}"
        );
        Question::new("Keep no history?".to_owned(), text, "Keep no history", &visit.link("settings"))
            .about(&without_history)
            .ask_unless_confirmed(visit)
    };
    if let Some(page) = question {
        return Ok(page);
    }
    visit
        .call(Service::swap_retention, SwapRetention::new(visit.repository().clone(), stored, typed))
        .await?;
    done(&visit.link("settings"), "saved")
}
