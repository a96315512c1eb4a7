//! Required checks. Each reads the diff under its paths, and never the rest of the tree.

use braid_catalog::{ChangeKind, CheckResult, CommitFiles, Object, Phase};
use braid_checks::{Outcome, Paths, RequiredCheck, Rule};
use braid_types::{Attribute, CommitId, RefExpression, RefKind, Result, upload_branch};
use futures::future::try_join_all;

use super::run::{Run, failed};
use super::violations::Violations;
use crate::permissions::Sight;

/// The action that hooks among the required checks are told.
const ACTION: &str = "required checks";

/// A branch before and after a change.
pub(super) struct Trees {
    pub(super) before: CommitFiles,
    pub(super) after: CommitFiles,
}

/// Says what is wrong with a path's object before and after.
type Judge<'a> = dyn Fn(Option<&Object>, Option<&Object>) -> Option<String> + Send + Sync + 'a;

impl Run<'_> {
    pub(super) async fn run_required(&self) -> Result<Vec<CheckResult>> {
        let (change, catalog) = (self.change, &self.service.catalog);
        if change.phase != Phase::Before || change.kind.is_of_tag() {
            return Ok(Vec::new());
        }
        let all = self.service.checks.required(&change.settings.required.document)?;
        let mut checks: Vec<_> = all.iter().filter(|check| check.guards(&change.name)).collect();
        if change.kind == ChangeKind::DeleteBranch {
            checks.retain(|check| check.rule.is_about_history());
        }
        let mut befores: Vec<_> = checks.iter().map(|check| (*check, change.before)).collect();
        if change.kind == ChangeKind::CreateBranch && !checks.is_empty() {
            let (repository, source) = (&change.repository, self.source_branch().await?);
            let default = repository.default_branch.as_str();
            let head = catalog.branch(&repository.name, &repository.default_branch).await?.head;
            // A branch can be deleted and made again, so what no check has seen is checked as new.
            befores.retain_mut(|(check, before)| {
                let trusts_default = check.rule.is_about_history() || check.guards(default);
                *before = trusts_default.then_some(head);
                source.is_none_or(|source| !(check.guards(source) || (source == default && trusts_default)))
            });
        }
        try_join_all(Vec::from_iter(befores.into_iter().map(|(check, before)| self.run_check(check, before))))
            .await
    }

    /// Runs checks again whose result others can change.
    pub(super) async fn all_pass(&self, checks: &[&RequiredCheck]) -> Result<bool> {
        let runs = Vec::from_iter(checks.iter().map(|check| self.run_check(check, self.change.before)));
        Ok(try_join_all(runs).await?.iter().all(|result| result.failure.is_none()))
    }

    /// Returns the branch that a new one is made from, if it is made from the head of one.
    async fn source_branch(&self) -> Result<Option<&str>> {
        let (name, catalog, source) =
            (&self.change.repository.name, &self.service.catalog, &self.change.source);
        let (reference, Some(after)) = (RefExpression::parse(source)?, self.change.after) else {
            return Ok(None);
        };
        if !reference.is_plain()
            || upload_branch::is_one(source)
            || catalog.resolve_ref(name, &reference).await?.kind != RefKind::Branch
        {
            return Ok(None);
        }
        // It may have moved on since.
        let (.., base) =
            catalog.merge_base(name, &reference, &RefExpression::parse(&after.to_hex())?).await?;
        Ok((base == after).then_some(source))
    }

    async fn run_check(&self, check: &RequiredCheck, before: Option<CommitId>) -> Result<CheckResult> {
        let started = self.now();
        let files = |commit| self.service.catalog.commit_files(&self.change.repository, commit);
        let trees = &Trees { before: files(before).await?, after: files(self.change.after).await? };
        Ok(self.result(["", &check.name], started, Box::pin(self.judge(check, trees)).await?))
    }

    async fn judge(&self, check: &RequiredCheck, trees: &Trees) -> Result<Outcome> {
        match &check.rule {
            Rule::Approvals { .. } | Rule::Status { .. } if self.change.after.is_none() => {
                Ok(failed(format!("'{}' cannot be deleted while this check guards it", self.change.name)))
            }
            Rule::Frozen(paths) => {
                self.each_path(trees, paths, "these paths may not change", &|old, new| Some(verb(old, new)))
                    .await
            }
            Rule::AppendOnly(paths) => {
                self.each_path(trees, paths, "these paths may only be added to", &|old, new| {
                    old.map(|_| verb(old, new))
                })
                .await
            }
            Rule::FileEndings(paths, endings) => {
                let is_wrong = |path: &str| {
                    !path.ends_with('/') && !endings.iter().any(|end| path.to_lowercase().ends_with(end))
                };
                let rule = format!("files must end in {}", endings.join(" or "));
                self.each_path(trees, paths, &rule, &|old, new| {
                    is_wrong(new?.path.as_str()).then(|| verb(old, new))
                })
                .await
            }
            Rule::Attributes(paths, required) => {
                let lacks = |_: Option<&Object>, new: Option<&Object>| {
                    let new = new.filter(|new| !new.path.as_str().ends_with('/'))?;
                    let all: Vec<_> =
                        new.entry.metadata.iter().map(|(key, value)| Attribute::of(key, value)).collect();
                    let value = |name: &str| {
                        all.iter().find(|one| one.name.eq_ignore_ascii_case(name)).map(|one| one.value)
                    };
                    required.lacks(value).map(|fault| format!("({fault})"))
                };
                self.each_path(trees, paths, "objects need attributes", &lacks).await
            }
            Rule::CommitMetadata(required) => {
                let Some(commit) = self.change.after else { return Ok(Outcome::default()) };
                let commit =
                    self.service.catalog.created_commit(&self.change.repository.name, commit).await?;
                let fault = required.lacks(|key| commit.metadata.get(key).map(String::as_str));
                Ok(fault
                    .map(|fault| failed(format!("the commit needs metadata: {fault}")))
                    .unwrap_or_default())
            }
            Rule::MaxDeleted { prefix, percent } => self.max_deleted(trees, prefix, *percent).await,
            Rule::Quota { prefix, objects, bytes } => self.quota(trees, prefix, [*objects, *bytes]).await,
            Rule::ParquetSchema(paths) => self.parquet_schemas(trees, paths).await,
            Rule::Approvals { count, users, up_to_date } => self.approvals(*count, users, *up_to_date).await,
            Rule::Status { name, users, up_to_date } => self.status(name, users, *up_to_date).await,
            Rule::Hook(hook) => Ok(self.run_hook(hook, [ACTION, &check.name]).await),
        }
    }

    pub(super) fn violations(&self) -> Violations {
        Violations::new(Sight::new(
            &self.principal.rights,
            &self.change.repository.name,
            &[&self.change.name],
            "",
        ))
    }

    async fn each_path(
        &self,
        trees: &Trees,
        paths: &Paths,
        rule: &str,
        judge: &Judge<'_>,
    ) -> Result<Outcome> {
        let mut violations = self.violations();
        for prefix in paths.prefixes() {
            let mut diff = trees.before.diff(&trees.after, prefix);
            while !violations.is_full()
                && let Some([old, new]) = diff.next().await?
            {
                let path = new.as_ref().or(old.as_ref()).map_or("", |object| object.path.as_str());
                if let Some(what) = paths.contains(path).then(|| judge(old.as_ref(), new.as_ref())).flatten()
                {
                    violations.add(path, &what);
                }
            }
        }
        Ok(violations.outcome(rule))
    }

    async fn max_deleted(&self, trees: &Trees, prefix: &str, percent: f64) -> Result<Outcome> {
        let (mut violations, mut deleted, mut diff) =
            (self.violations(), 0_u64, trees.before.diff(&trees.after, prefix));
        while let Some(sides) = diff.next().await? {
            if let [Some(old), None] = sides {
                deleted += 1;
                if !violations.is_full() {
                    violations.add(old.path.as_str(), "was deleted");
                }
            }
        }
        let all = if deleted > 0 { trees.before.usage(prefix).await?.entries } else { 0 };
        Ok(match deleted as f64 * 100.0 > percent * all as f64 {
            true => violations.outcome(&format!(
                "{deleted} of {all} objects{} are deleted, more than {percent} %",
                under(prefix)
            )),
            false => Outcome::default(),
        })
    }

    /// What is above its quota may still shrink.
    async fn quota(&self, trees: &Trees, prefix: &str, limits: [Option<u64>; 2]) -> Result<Outcome> {
        let (before, after) = (trees.before.usage(prefix).await?, trees.after.usage(prefix).await?);
        let totals =
            [("objects", before.entries, after.entries), ("bytes", before.data_bytes, after.data_bytes)];
        let exceeded = totals.into_iter().zip(limits).find_map(|((unit, before, after), limit)| {
            let limit = limit.filter(|limit| after > *limit && after > before)?;
            Some(format!("there would be {after} {unit}{}, above the quota of {limit}", under(prefix)))
        });
        let Some(rule) = exceeded else { return Ok(Outcome::default()) };
        let (mut violations, mut diff) = (self.violations(), trees.before.diff(&trees.after, prefix));
        while !violations.is_full()
            && let Some([old, new]) = diff.next().await?
        {
            if let Some(grown) =
                new.as_ref().filter(|new| old.as_ref().is_none_or(|old| old.entry.size < new.entry.size))
            {
                violations.add(grown.path.as_str(), &verb(old.as_ref(), new.as_ref()));
            }
        }
        let outcome = violations.outcome(&rule);
        Ok(if outcome.failure.is_some() { outcome } else { failed(rule) })
    }

    /// Neither the author of the pull request counts, nor the committer of its head.
    async fn approvals(&self, count: usize, users: &[String], up_to_date: bool) -> Result<Outcome> {
        let (name, catalog) = (&self.change.repository.name, &self.service.catalog);
        let (Some(pull), Some(head)) = (self.change.pull, self.change.merged) else {
            return Ok(failed(format!(
                "'{}' changes only by pull requests: `braid pr create` opens one",
                self.change.name
            )));
        };
        let committer = &catalog.created_commit(name, head).await?.committer;
        let mut approvals = catalog.approvals(name, pull).await?;
        approvals.retain(|one| one.user != *committer && (users.is_empty() || users.contains(&one.user)));
        let (current, void): (Vec<_>, Vec<_>) =
            approvals.into_iter().partition(|one| one.commit == head.to_hex());
        if current.len() < count {
            let by = if users.is_empty() { "others".to_owned() } else { users.join(", ") };
            let void = if void.is_empty() {
                String::new()
            } else {
                format!("; a new commit has voided {}", void.len())
            };
            return Ok(failed(format!(
                "pull request {pull} has {} of {count} approvals by {by}{void}",
                current.len()
            )));
        }
        let users: Vec<_> = current.into_iter().map(|one| one.user).collect();
        self.passed_if_current(
            head,
            up_to_date,
            format!("commit {head} is approved by {}\n", users.join(", ")),
        )
        .await
    }

    /// The newest report of one of the users counts, and of two in one second the worse.
    async fn status(&self, status: &str, users: &[String], up_to_date: bool) -> Result<Outcome> {
        let Some(head) = self.change.merged else {
            return Ok(failed(format!(
                "'{}' changes only by merges of commits that have the status '{status}'",
                self.change.name
            )));
        };
        let all = self.service.catalog.statuses(&self.change.repository.name, head).await?;
        let reports = all.into_iter().filter(|one| one.name == status && users.contains(&one.user));
        match reports.max_by_key(|one| (one.time, one.state != "success")) {
            None => Ok(failed(format!("commit {head} has no status '{status}' from {}", users.join(" or ")))),
            Some(report) => {
                let said = format!(
                    "'{}' reports {} of '{status}' for commit {head} {}",
                    report.user, report.state, report.description
                );
                let said = said.trim_end();
                if report.state == "success" {
                    self.passed_if_current(head, up_to_date, format!("{said}\n")).await
                } else {
                    Ok(failed(said.to_owned()))
                }
            }
        }
    }

    async fn passed_if_current(&self, source: CommitId, up_to_date: bool, log: String) -> Result<Outcome> {
        if up_to_date {
            let files = |commit| self.service.catalog.commit_files(&self.change.repository, commit);
            if files(Some(source)).await?.diff(&files(self.change.after).await?, "").next().await?.is_some() {
                return Ok(failed(format!(
                    "the source lacks changes of '{}': merge that into it first",
                    self.change.name
                )));
            }
        }
        Ok(Outcome { failure: None, log })
    }
}

fn verb(old: Option<&Object>, new: Option<&Object>) -> String {
    match (old, new) {
        (None, _) => "was added",
        (_, None) => "was deleted",
        _ => "was changed",
    }
    .to_owned()
}

fn under(prefix: &str) -> String {
    if prefix.is_empty() { String::new() } else { format!(" under '{prefix}'") }
}
