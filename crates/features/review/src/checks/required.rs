//! Required checks. Each reads the diff under its paths, and never the rest of the tree.

use braid_catalog::extend::{ChangeKind, CheckPhase, CheckResult};
use braid_catalog::{Object, SystemScope, get_branch, get_merge_base, load_created_commit, resolve_ref};
use braid_checks::{Outcome, Paths, RequiredCheck, Rule};
use braid_service::extend::PathVisibility;
use braid_types::{Attribute, CommitId, RefExpression, RefKind, Result, upload_branch};
use futures::future::try_join_all;

use super::changed_files::ChangedFiles;
use super::run::{RunningChecks, make_failed_outcome};
use super::violations::Violations;
use crate::checks::get_shared_checks;

/// The action that hooks among the required checks are told.
const ACTION: &str = "required checks";

/// Says what is wrong with a path's object before and after.
type Judge<'a> = dyn Fn(Option<&Object>, Option<&Object>) -> Option<String> + Send + Sync + 'a;

impl RunningChecks<'_> {
    pub(super) async fn run_required(&self) -> Result<Vec<CheckResult>> {
        let (change, catalog) = (self.change, &self.service.catalog);
        if change.phase != CheckPhase::Before || change.kind.is_of_tag() {
            return Ok(Vec::new());
        }
        let all = get_shared_checks(self.service).required(&change.settings.required.document)?;
        let mut checks: Vec<_> = all.iter().filter(|check| check.guards(&change.name)).collect();
        if change.kind == ChangeKind::DeleteBranch {
            checks.retain(|check| check.rule.is_about_history());
        }
        let mut befores: Vec<_> = checks.iter().map(|check| (*check, change.before)).collect();
        if change.kind == ChangeKind::CreateBranch && !checks.is_empty() {
            let (repository, source) = (&change.repository, self.source_branch().await?);
            let default = repository.default_branch.as_str();
            let head = get_branch(catalog, &repository.name, &repository.default_branch).await?.head;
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

    /// Returns the branch that a new one is made from, if it is made from the head of one.
    async fn source_branch(&self) -> Result<Option<&str>> {
        let (name, catalog, source) =
            (&self.change.repository.name, &self.service.catalog, &self.change.source);
        let (reference, Some(after)) = (RefExpression::parse(source)?, self.change.after) else {
            return Ok(None);
        };
        if !reference.is_plain()
            || upload_branch::is_one(source)
            || resolve_ref(catalog, &SystemScope, name, &reference).await?.kind != RefKind::Branch
        {
            return Ok(None);
        }
        // It may have moved on since.
        let (.., base) =
            get_merge_base(catalog, &SystemScope, name, &reference, &RefExpression::parse(&after.to_hex())?)
                .await?;
        Ok((base == after).then_some(source))
    }

    async fn run_check(&self, check: &RequiredCheck, before: Option<CommitId>) -> Result<CheckResult> {
        let started = self.now();
        if let Rule::Hook(hook) = &check.rule {
            return Ok(CheckResult {
                action: String::new(),
                ..self.run_hook(hook, [ACTION, &check.name], None).await
            });
        }
        let commits = [before, self.change.after];
        let trees = &ChangedFiles::between(&self.service.catalog, &self.change.repository, commits).await?;
        Ok(self.result(["", &check.name], started, Box::pin(self.judge(check, trees)).await?))
    }

    async fn judge(&self, check: &RequiredCheck, trees: &ChangedFiles) -> Result<Outcome> {
        match &check.rule {
            Rule::Frozen(paths) => Box::pin(self.preserved(trees, paths, false)).await,
            Rule::AppendOnly(paths) => Box::pin(self.preserved(trees, paths, true)).await,
            Rule::FileEndings(paths, endings) => {
                let is_wrong = |path: &str| {
                    !path.ends_with('/') && !endings.iter().any(|end| path.to_lowercase().ends_with(end))
                };
                let rule = format!("files must end in {}", endings.join(" or "));
                self.each_path(trees, paths, &rule, &|old, new| {
                    is_wrong(new?.path.as_str()).then(|| describe_object_change(old, new))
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
                    load_created_commit(&self.service.catalog, &self.change.repository.name, commit).await?;
                let fault = required.lacks(|key| commit.metadata.get(key).map(String::as_str));
                Ok(fault
                    .map(|fault| make_failed_outcome(format!("the commit needs metadata: {fault}")))
                    .unwrap_or_default())
            }
            Rule::MaxDeleted { prefix, percent } => self.max_deleted(trees, prefix, *percent).await,
            Rule::Quota { prefix, objects, bytes } => self.quota(trees, prefix, [*objects, *bytes]).await,
            Rule::ParquetSchema(paths) => self.parquet_schemas(trees, paths).await,
            Rule::Approvals { .. } | Rule::Status { .. } => {
                self.judge_reviews(check, trees, &self.reviews_for(&[check]).await?).await
            }
            Rule::Hook(_) => unreachable!("a hook reads the trees itself"),
        }
    }

    pub(super) fn violations(&self) -> Violations {
        Violations::new(PathVisibility::new(
            &self.principal.rights,
            &self.change.repository.name,
            &[&self.change.name],
            "",
        ))
    }

    async fn each_path(
        &self,
        trees: &ChangedFiles,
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
}

pub(super) fn describe_object_change(old: Option<&Object>, new: Option<&Object>) -> String {
    match (old, new) {
        (None, _) => "was added",
        (_, None) => "was deleted",
        _ => "was changed",
    }
    .to_owned()
}
