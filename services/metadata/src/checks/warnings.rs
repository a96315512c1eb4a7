//! Warnings about rules that are being set: those of a document of checks or an action file, and those about names that match nothing.
//!
//! A name may be meant for later, so none is refused. A lookup that fails gives no warning, since the rules are set by then.

use std::collections::BTreeSet;

use braid_catalog::{CommitFiles, Names, PageRequest};
use braid_checks::{Dialect, RequiredCheck, Source, script_warnings};
use braid_policy::{Action, EVERY_REF, Resource, Rights};
use braid_tables::ENTRIES;
use braid_types::{Code, Error, ObjectPath, PathPattern, Reason, RefExpression, RepositoryName, Result};

use super::run::Run;
use crate::caller::{Caller, Warnings};
use crate::service::Service;

/// Number of warnings that are passed on. A response has room for one more.
const SHOWN: usize = 7;
/// Maximum number of names of each kind that are looked up.
const LOOKUPS: usize = 200;
/// Number of branches among which a pattern's match is looked for.
const BRANCHES: usize = 1000;

impl Service {
    pub(crate) async fn warn_of_checks(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        checks: &[RequiredCheck],
    ) {
        let mut warnings: Vec<String> = checks.iter().flat_map(RequiredCheck::warnings).collect();
        let (rights, name) = (&caller.principal.rights, repository.as_str());
        let branches = distinct(checks, |check| check.branches.iter().map(PathPattern::as_str).collect());
        warnings.extend(
            Box::pin(self.unmatched_branches(caller, repository, branches)).await.unwrap_or_default(),
        );
        if rights.allows(&Action::ListObjects.on(Resource::Prefix(name, EVERY_REF, ENTRIES))) {
            warnings.extend(Box::pin(self.missed_tables(repository, checks)).await.unwrap_or_default());
        }
        warnings.extend(Box::pin(self.unknown_people(checks)).await);
        pass_on(&caller.warnings, &warnings);
    }

    /// Warns of the names and patterns in a setting that no branch matches.
    pub(crate) async fn warn_of_branches(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        patterns: Vec<&str>,
    ) {
        pass_on(
            &caller.warnings,
            &Box::pin(self.unmatched_branches(caller, repository, patterns)).await.unwrap_or_default(),
        );
    }

    async fn unmatched_branches(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        patterns: Vec<&str>,
    ) -> Result<Vec<String>> {
        let mut warnings = Vec::new();
        for text in patterns.into_iter().take(LOOKUPS) {
            let (rights, pattern) = (&caller.principal.rights, PathPattern::new(text)?);
            let matches = |name: &str| pattern.matches(name);
            warnings
                .extend(self.unmatched_branch(rights, repository, [text, pattern.prefix()], &matches).await?);
        }
        Ok(warnings)
    }

    /// Returns a warning if a pattern certainly matches no branch, and the caller may know that.
    async fn unmatched_branch(
        &self,
        rights: &Rights,
        repository: &RepositoryName,
        [text, prefix]: [&str; 2],
        matches: &(dyn Fn(&str) -> bool + Sync),
    ) -> Result<Option<String>> {
        if !rights.allows(&Action::ListBranches.on(Resource::Ref(repository.as_str(), EVERY_REF))) {
            return Ok(None);
        }
        // A whole name comes first among those that begin with it.
        let is_name = prefix == text;
        let page =
            PageRequest { token: String::new(), size: if is_name { 1 } else { BRANCHES }, unpinned: true };
        let page =
            self.catalog.list_branches(repository, Names { prefix, after: "", hidden: true }, &page).await?;
        let is_matched = page.items.iter().any(|branch| matches(branch.name.as_str()));
        let is_unmatched = !is_matched && (is_name || page.next_token.is_empty());
        Ok(is_unmatched.then(|| format!("no branch of '{repository}' matches '{text}' now")))
    }

    /// Finds paths that have nothing on the default branch, but are the name of a table or a namespace there.
    async fn missed_tables(
        &self,
        repository: &RepositoryName,
        checks: &[RequiredCheck],
    ) -> Result<Vec<String>> {
        let record = self.catalog.repository(repository).await?;
        let head = self.catalog.branch(repository, &record.default_branch).await?.head;
        let files = self.catalog.commit_files(&record, Some(head)).await?;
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

    async fn unknown_people(&self, checks: &[RequiredCheck]) -> Vec<String> {
        let mut warnings = Vec::new();
        for user in distinct(checks, |check| check.users().iter().map(String::as_str).collect()) {
            let found = self.keys.user(user).await.map_err(Error::from);
            if found.is_err_and(|error| error.code() == Code::UserNotFound) {
                warnings.push(format!("there is no user '{user}' now"));
            }
        }
        for group in distinct(checks, |check| check.groups().iter().map(String::as_str).collect()) {
            let found = self.keys.group(group).await.map_err(Error::from);
            if found.is_err_and(|error| error.reason() == Some(Reason::GroupNotFound)) {
                warnings.push(format!("there is no group '{group}' now"));
            }
        }
        warnings
    }
}

impl Run<'_> {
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
                    let unmatched =
                        self.service.unmatched_branch(rights, repository, [text, pattern.prefix()], &matches);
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
        pass_on(response, &warnings);
    }

    fn caller_may_read(&self, path: &str) -> bool {
        let object = Resource::Object(self.change.repository.name.as_str(), &self.change.name, path);
        self.principal.rights.allows(&Action::ReadObject.on(object))
    }

    async fn doubts_of_script(&self, at: &str, path: &str) -> Result<Vec<String>> {
        let (at, path) = (RefExpression::parse(at)?, ObjectPath::existing(path)?);
        let object = self.service.catalog.stat(&self.change.repository.name, &at, &path).await?;
        Ok(script_warnings(&self.content(&object).await?, Dialect::LakeFs))
    }
}

fn pass_on(response: &Warnings, warnings: &[String]) {
    warnings.iter().take(SHOWN).for_each(|warning| response.add(warning));
    if warnings.len() > SHOWN {
        response.add(&format!("{} more warnings are left out", warnings.len() - SHOWN));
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
