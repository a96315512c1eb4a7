//! The settings of a repository: protection, required checks and retention.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{Code, Error, Result};
use braid_wire::{
    BranchExpiry, BranchProtection, BranchRetention, Checks, DeleteRetention, GetBranchExpiry,
    GetBranchProtection, GetChecks, GetRepository, GetRetention, Repository, Retention, SetBranchProtection,
    SetChecks, SetRetention,
};

use super::dropped_rules;
use super::secrets::SecretList;
use crate::confirm::{Question, is_confirmed};
use crate::fields::{Fields, invalid, number};
use crate::format::{counted, fingerprint};
use crate::link::Link;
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
    collection: Link,
    deletion: Option<Link>,
}

struct RetentionForm {
    /// The days of all branches.
    days: String,
    /// The lines of the branches with days of their own.
    branches: String,
    revision: String,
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
            .map(|rules| RetentionForm::new(rules.as_ref())),
        branch_expiry: when_allowed(may(Action::GetGarbageCollectionRules), get_expiry).await?,
        secrets: when_allowed(may(Action::ReadAction), || SecretList::of(visit)).await?,
        may_protect: !repository.read_only && may(Action::SetBranchProtectionRules),
        may_retain: !repository.read_only && may(Action::SetGarbageCollectionRules),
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
    fn new(rules: Option<&Retention>) -> Self {
        let days = rules.map(|rules| rules.default_days.to_string()).unwrap_or_default();
        let lines = rules.into_iter().flat_map(|rules| &rules.branches);
        let branches: String = lines.map(|rule| format!("{} {}\n", rule.branch, rule.days)).collect();
        Self { revision: fingerprint(&format!("{days}\n{branches}")), days, branches }
    }
}

/// Asks whether the rules that a form leaves out are to go.
fn ask_to_drop(visit: &Visit, noun: &str, dropped: &[String], text: &str) -> Answer {
    let title = format!("Remove {}?", counted(dropped.len() as u64, noun));
    Question::new(title, text, "Remove and save", &visit.link("settings")).about(dropped).ask(visit)
}

pub(crate) async fn set_protection(visit: &Visit) -> Answer {
    let repository = visit.repository().clone();
    let revision = visit.form.text("revision");
    let patterns: Vec<_> =
        visit.form.get("patterns").replace(',', " ").split_whitespace().map(str::to_owned).collect();
    if !is_confirmed(visit) && visit.may_in_repository(Action::SetBranchProtectionRules) {
        let asked = GetBranchProtection { repository: repository.clone() };
        let stored = visit.call(Service::get_branch_protection, asked).await?;
        let dropped = dropped_rules::patterns(&stored.patterns, &patterns);
        // The service refuses another revision.
        if stored.revision == revision && !dropped.is_empty() {
            let text =
                "Writers can then upload and commit to these branches, unless another pattern protects them.";
            return ask_to_drop(visit, "protection rule", &dropped, text);
        }
    }
    let asked = SetBranchProtection { repository, patterns, if_revision: Some(revision) };
    visit.call(Service::set_branch_protection, asked).await?;
    done(&visit.link("settings"), "saved")
}

pub(crate) async fn set_checks(visit: &Visit) -> Answer {
    let revision = visit.form.text("revision");
    let mut asked = SetChecks::new(visit.repository().clone());
    asked.replace_document = true;
    if !visit.form.text("document").is_empty() {
        asked.document = visit.form.get("document").replace("\r\n", "\n");
    }
    if !is_confirmed(visit) && visit.may_in_repository(Action::SetBranchProtectionRules) {
        let stored = visit.call(Service::get_checks, GetChecks::new(visit.repository().clone())).await?;
        let dropped = dropped_rules::checks(&stored.document, &asked.document);
        if stored.revision == revision && !dropped.is_empty() {
            let text = "Commits and merges on these branches can then land without passing them.";
            return ask_to_drop(visit, "required check", &dropped, text);
        }
    }
    asked.expected_revision = Some(revision);
    visit.call(Service::set_checks, asked).await?;
    done(&visit.link("settings"), "saved")
}

/// Returns the rules of the form; `None` to keep all commits for ever.
fn typed_retention(form: &Fields) -> Result<Option<Retention>> {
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
    if RetentionForm::new(stored.as_ref()).revision != visit.form.get("revision") {
        let message = "someone has changed the retention since this page was loaded, so nothing was saved: load it again";
        return Err(Error::new(Code::PreconditionFailed, "retention", message));
    }
    let dropped = stored.map(|stored| dropped_rules::retention(&stored, typed.as_ref())).unwrap_or_default();
    if !dropped.is_empty() && !is_confirmed(visit) {
        let text = match &typed {
            Some(rules) => format!(
                "These branches then keep their commits for {}, like all others. A GC run deletes the data of older ones.",
                counted(rules.default_days.into(), "day")
            ),
            None => "All commits are then kept for ever.".to_owned(),
        };
        return ask_to_drop(visit, "retention rule", &dropped, &text);
    }
    let repository = visit.repository().clone();
    match typed {
        Some(retention) => {
            visit.call(Service::set_retention, SetRetention { repository, retention }).await?;
        }
        None => visit.call(Service::delete_retention, DeleteRetention { repository }).await?,
    }
    done(&visit.link("settings"), "saved")
}
