//! Warnings about rules that are being set: those of a document of checks or an action file, and those about names that match nothing.
//!
//! A name may be meant for later, so none is refused. A lookup that fails gives no warning, since the rules are set by then.

use std::collections::BTreeSet;

use braid_catalog::extend::CommitFiles;
use braid_catalog::{SystemScope, get_branch, get_repository, stat_object};
use braid_checks::{Dialect, RequiredCheck, Source, script_warnings};
use braid_policy::{Action, EVERY_REF, Resource};
use braid_service::extend::{
    LOOKUPS, add_first_warnings, describe_unmatched_branch, describe_unmatched_branches,
};
use braid_service::{Caller, Service, Warnings};
use braid_tables::ENTRIES;
use braid_types::{Code, Error, ObjectPath, PathPattern, Reason, RefExpression, RepositoryName, Result};

use super::run::RunningChecks;
use crate::checks::trees::open_commit_files;

pub(crate) async fn warn_of_checks(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    checks: &[RequiredCheck],
) {
    let mut warnings: Vec<String> = checks.iter().flat_map(RequiredCheck::warnings).collect();
    let (rights, name) = (&caller.principal.rights, repository.as_str());
    let branches = distinct(checks, |check| check.branches.iter().map(PathPattern::as_str).collect());
    warnings.extend(
        Box::pin(describe_unmatched_branches(service, caller, repository, branches))
            .await
            .unwrap_or_default(),
    );
    if rights.allows(&Action::ListObjects.on(Resource::Prefix(name, EVERY_REF, ENTRIES))) {
        warnings.extend(Box::pin(find_missed_tables(service, repository, checks)).await.unwrap_or_default());
    }
    warnings.extend(Box::pin(find_unknown_people(service, checks)).await);
    add_first_warnings(&caller.warnings, &warnings);
}

/// Finds paths that have nothing on the default branch, but are the name of a table or a namespace there.
async fn find_missed_tables(
    service: &Service,
    repository: &RepositoryName,
    checks: &[RequiredCheck],
) -> Result<Vec<String>> {
    let record = get_repository(&service.catalog, repository).await?;
    let head = get_branch(&service.catalog, repository, &record.default_branch).await?.head;
    let files = open_commit_files(&service.catalog, &record, Some(head)).await?;
    let mut warnings = Vec::new();
    for path in distinct(checks, RequiredCheck::paths) {
        let start = path.trim_end_matches(['*', '/']);
        let meant = format!("{ENTRIES}{}", start.replace('.', "/"));
        if !start.is_empty() && has(&files, &meant).await? && files.usage(start).await?.entries == 0 {
            warnings.push(format!("'{path}' selects no Iceberg table: for that, write '{meant}'"));
        }
    }
    Ok(warnings)
}

async fn find_unknown_people(service: &Service, checks: &[RequiredCheck]) -> Vec<String> {
    let mut warnings = Vec::new();
    for user in distinct(checks, |check| check.users().iter().map(String::as_str).collect()) {
        let found = service.keys.user(user).await.map_err(Error::from);
        if found.is_err_and(|error| error.code() == Code::UserNotFound) {
            warnings.push(format!("there is no user '{user}' now"));
        }
    }
    for group in distinct(checks, |check| check.groups().iter().map(String::as_str).collect()) {
        let found = service.keys.group(group).await.map_err(Error::from);
        if found.is_err_and(|error| error.reason() == Some(Reason::GroupNotFound)) {
            warnings.push(format!("there is no group '{group}' now"));
        }
    }
    warnings
}

impl RunningChecks<'_> {
    /// Warns of branch patterns that match nothing and of doubtful scripts, in those files of the ref `at` that the caller may read.
    pub(super) async fn warn_of_actions(
        &self,
        at: &str,
        actions: Vec<(&str, &braid_checks::Action)>,
        response: &Warnings,
    ) {
        let (rights, repository) = (&self.principal.rights, &self.change.repository.name);
        let (mut warnings, mut seen) = (Vec::new(), BTreeSet::new());
        let mut scripts = BTreeSet::new();
        for (path, action) in actions {
            if !self.caller_may_read(path) {
                continue;
            }
            let mut found = action.warnings.clone();
            for pattern in action.patterns_of_existing_branches() {
                let (text, matches) = (pattern.text.as_str(), |name: &str| pattern.matches(name));
                if seen.len() < LOOKUPS && seen.insert((path, text)) {
                    let unmatched = describe_unmatched_branch(
                        self.service,
                        rights,
                        repository,
                        [text, pattern.prefix()],
                        &matches,
                    );
                    found.extend(unmatched.await.unwrap_or_default());
                }
            }
            for step in &action.hooks {
                match step.hook.clone().source() {
                    Some(Source::Text(script)) => {
                        let doubts = script_warnings(script, Dialect::LakeFs);
                        found.extend(
                            doubts.iter().map(|doubt| format!("the script of '{}': {doubt}", step.id)),
                        );
                    }
                    Some(Source::Path(script)) if self.caller_may_read(script) => {
                        scripts.insert(script.clone());
                    }
                    _ => {}
                }
            }
            warnings.extend(found.iter().map(|warning| format!("{path}: {warning}")));
        }
        for path in scripts.iter().take(LOOKUPS) {
            let doubts = self.doubts_of_script(at, path).await.unwrap_or_default();
            warnings.extend(doubts.iter().map(|doubt| format!("{path}: {doubt}")));
        }
        add_first_warnings(response, &warnings);
    }

    fn caller_may_read(&self, path: &str) -> bool {
        let object = Resource::Object(self.change.repository.name.as_str(), &self.change.name, path);
        self.principal.rights.allows(&Action::ReadObject.on(object))
    }

    async fn doubts_of_script(&self, at: &str, path: &str) -> Result<Vec<String>> {
        let (at, path) = (RefExpression::parse(at)?, ObjectPath::existing(path)?);
        let object =
            stat_object(&self.service.catalog, &SystemScope, &self.change.repository.name, &at, &path)
                .await?;
        Ok(script_warnings(&self.content(&object).await?, Dialect::LakeFs))
    }
}

/// Returns whether there is an object or a directory at a path.
async fn has(files: &CommitFiles, path: &str) -> Result<bool> {
    let (mut listing, directory) = (files.list(path), format!("{path}/"));
    let is_object = matches!(listing.next().await?, Some([_, Some(first)]) if first.path.as_str() == path);
    Ok(is_object || files.usage(&directory).await?.entries > 0)
}

/// Returns the names to look up, in order.
fn distinct(checks: &[RequiredCheck], names_in: fn(&RequiredCheck) -> Vec<&str>) -> Vec<&str> {
    checks.iter().flat_map(names_in).collect::<BTreeSet<_>>().into_iter().take(LOOKUPS).collect()
}
