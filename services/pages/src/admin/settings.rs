//! The settings of a repository: protection, required checks and retention.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{Code, Result};
use braid_wire::{
    BranchExpiry, BranchProtection, BranchRetention, Checks, DeleteRetention, GetBranchExpiry,
    GetBranchProtection, GetChecks, GetRepository, GetRetention, Repository, Retention, SetBranchProtection,
    SetChecks, SetRetention,
};

use crate::fields::{invalid, number};
use crate::link::Link;
use crate::visit::{Answer, Visit, done, unless, when_allowed};

#[derive(Template)]
#[template(path = "settings.html")]
struct Page<'a> {
    visit: &'a Visit,
    repository: Repository,
    protection: Option<BranchProtection>,
    checks: Option<Checks>,
    /// The days of all branches, and the lines of those with their own.
    retention: Option<(String, String)>,
    branch_expiry: Option<BranchExpiry>,
    may_protect: bool,
    may_retain: bool,
    collection: Link,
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
        retention: when_allowed(may(Action::GetGarbageCollectionRules), || retention(visit)).await?,
        branch_expiry: when_allowed(may(Action::GetGarbageCollectionRules), get_expiry).await?,
        may_protect: !repository.read_only && may(Action::SetBranchProtectionRules),
        may_retain: !repository.read_only && may(Action::SetGarbageCollectionRules),
        collection: visit.link("collection"),
        visit,
        repository,
    };
    visit.page("Settings", &page)
}

async fn retention(visit: &Visit) -> Result<(String, String)> {
    let found =
        visit.call(Service::get_retention, GetRetention { repository: visit.repository().clone() }).await;
    let text = |rules: Retention| {
        (
            rules.default_days.to_string(),
            rules.branches.iter().map(|rule| format!("{} {}\n", rule.branch, rule.days)).collect(),
        )
    };
    Ok(unless(Code::SettingNotFound, found)?.map(text).unwrap_or_default())
}

pub(crate) async fn set_protection(visit: &Visit) -> Answer {
    let patterns =
        visit.form.get("patterns").replace(',', " ").split_whitespace().map(str::to_owned).collect();
    let asked = SetBranchProtection {
        repository: visit.repository().clone(),
        patterns,
        if_revision: Some(visit.form.text("revision")),
    };
    visit.call(Service::set_branch_protection, asked).await?;
    done(&visit.link("settings"), "saved")
}

pub(crate) async fn set_checks(visit: &Visit) -> Answer {
    let mut asked = SetChecks::new(visit.repository().clone());
    (asked.replace_document, asked.expected_revision) = (true, Some(visit.form.text("revision")));
    if !visit.form.text("document").is_empty() {
        asked.document = visit.form.get("document").replace("\r\n", "\n");
    }
    visit.call(Service::set_checks, asked).await?;
    done(&visit.link("settings"), "saved")
}

pub(crate) async fn set_retention(visit: &Visit) -> Answer {
    let rule = |line: &str| match line.replace([':', '='], " ").split_whitespace().collect::<Vec<_>>()[..] {
        [branch, days] => Ok(BranchRetention { branch: branch.parse()?, days: number(days)? }),
        _ => Err(invalid(format!("'{line}' is not a branch and its days, such as 'main 90'"))),
    };
    let lines = visit.form.get("branches").lines().filter(|line| !line.trim().is_empty());
    let (repository, branches) = (visit.repository().clone(), lines.map(rule).collect::<Result<Vec<_>>>()?);
    match visit.form.number("days")? {
        Some(default_days) => {
            visit
                .call(
                    Service::set_retention,
                    SetRetention { repository, retention: Retention { default_days, branches } },
                )
                .await?;
        }
        None if branches.is_empty() => {
            visit.call(Service::delete_retention, DeleteRetention { repository }).await?;
        }
        None => return Err(invalid("rules for single branches need the days for all other branches, too")),
    }
    done(&visit.link("settings"), "saved")
}
