//! Warnings about names and patterns in a setting that no branch matches.

use braid_catalog::{NameFilter, PageRequest, list_branches};
use braid_policy::{Action, EVERY_REF, Resource, Rights};
use braid_types::{PathPattern, RepositoryName, Result};

use crate::service::Service;
use crate::service::caller::{Caller, Warnings};

/// Number of warnings that are passed on. A response has room for one more.
const SHOWN: usize = 7;

/// Maximum number of names of each kind that are looked up.
pub const LOOKUPS: usize = 200;

/// Number of branches among which a pattern's match is looked for.
const BRANCHES: usize = 1000;

/// Warns of the names and patterns in a setting that no branch matches.
pub async fn warn_of_branches(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    patterns: Vec<&str>,
) {
    add_first_warnings(
        &caller.warnings,
        &Box::pin(describe_unmatched_branches(service, caller, repository, patterns))
            .await
            .unwrap_or_default(),
    );
}

/// Returns a warning for each of the first [`LOOKUPS`] patterns that certainly matches no branch, if the caller may know that.
pub async fn describe_unmatched_branches(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    patterns: Vec<&str>,
) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    for text in patterns.into_iter().take(LOOKUPS) {
        let (rights, pattern) = (&caller.principal.rights, PathPattern::new(text)?);
        let matches = |name: &str| pattern.matches(name);
        warnings.extend(
            describe_unmatched_branch(service, rights, repository, [text, pattern.prefix()], &matches)
                .await?,
        );
    }
    Ok(warnings)
}

/// Returns a warning if a pattern certainly matches no branch, and the caller may know that.
pub async fn describe_unmatched_branch(
    service: &Service,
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
    let page = PageRequest { token: String::new(), size: if is_name { 1 } else { BRANCHES }, unpinned: true };
    let page =
        list_branches(&service.catalog, repository, NameFilter { prefix, after: "", hidden: true }, &page)
            .await?;
    let is_matched = page.items.iter().any(|branch| matches(branch.name.as_str()));
    let is_unmatched = !is_matched && (is_name || page.next_token.is_empty());
    Ok(is_unmatched.then(|| format!("no branch of '{repository}' matches '{text}' now")))
}

/// Adds the first few warnings to a response, and then one that counts the rest.
pub fn add_first_warnings(response: &Warnings, warnings: &[String]) {
    warnings.iter().take(SHOWN).for_each(|warning| response.add(warning));
    if warnings.len() > SHOWN {
        response.add(&format!("{} more warnings are left out", warnings.len() - SHOWN));
    }
}
