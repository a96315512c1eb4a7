//! The path that a user has probably meant by one that does not exist.

use braid_boxed::boxed;
use braid_catalog::{
    Catalog, ListRequest, Listing, PageRequest, SystemScope, get_repository, list_branches,
    open_object_cursor,
};
use braid_policy::PathFilter;
use braid_types::{PathPrefix, RefExpression, RepositoryName, Result};

/// Maximum number of names in one directory that are compared.
const COMPARED_NAMES: usize = 1000;

/// Returns a path on the default branch that differs from `typed` by case, by typing errors, or by a repository and a branch before it.
#[boxed]
pub(super) async fn find_meant_path(
    catalog: &Catalog,
    repository: &RepositoryName,
    typed: &str,
) -> Result<Option<String>> {
    let default = get_repository(catalog, repository).await?.default_branch;
    let tree = Tree { catalog, repository, branch: RefExpression::parse(default.as_str())? };
    let mut rest = typed.trim_start_matches('/');
    loop {
        if let Some(found) = tree.find_similar(rest).await? {
            return Ok(Some(found));
        }
        let Some((first, after)) = rest.split_once('/') else { return Ok(None) };
        if first != repository.as_str() && !tree.has_branch(first).await? {
            return Ok(None);
        }
        rest = after;
    }
}

struct Tree<'a> {
    catalog: &'a Catalog,
    repository: &'a RepositoryName,
    branch: RefExpression,
}

#[boxed]
impl Tree<'_> {
    async fn has_branch(&self, name: &str) -> Result<bool> {
        let page = PageRequest::default();
        let branches = list_branches(self.catalog, self.repository, name, &page).await?;
        Ok(branches.items.iter().any(|branch| branch.name.as_str() == name))
    }

    /// Follows the most similar name in each directory.
    async fn find_similar(&self, typed: &str) -> Result<Option<String>> {
        let mut found = String::new();
        for name in typed.split_inclusive('/') {
            let exact = format!("{found}{name}");
            if name.ends_with('/') && !self.list_paths(&exact, 1).await?.is_empty() {
                found = exact;
                continue;
            }
            let paths = self.list_paths(&found, COMPARED_NAMES).await?;
            let names: Vec<&str> =
                paths.iter().filter_map(|path| path.strip_prefix(found.as_str())).collect();
            let Some(nearest) = choose_nearest(name, &names) else { return Ok(None) };
            found.push_str(nearest);
        }
        Ok(Some(found).filter(|found| !found.is_empty()))
    }

    /// Returns the first objects and directories in a directory.
    async fn list_paths(&self, directory: &str, count: usize) -> Result<Vec<String>> {
        let list = ListRequest {
            prefix: PathPrefix::new(directory)?,
            delimiter: "/".to_owned(),
            ..ListRequest::default()
        };
        let mut cursor = open_object_cursor(
            self.catalog,
            &SystemScope,
            &PathFilter::ALL,
            self.repository,
            &self.branch,
            &list,
        )
        .await?;
        let items = cursor.next_items(count).await?;
        let path = |item: Listing| match item {
            Listing::Object(object) => object.path.as_str().to_owned(),
            Listing::CommonPrefix(prefix) => prefix,
        };
        Ok(items.into_iter().map(path).collect())
    }
}

/// Returns the most similar name, if at most a quarter of `typed` is wrong. Only a directory can be meant by a name with a slash.
fn choose_nearest<'a>(typed: &str, names: &[&'a str]) -> Option<&'a str> {
    let fold = |name: &str| name.trim_end_matches('/').trim().to_lowercase();
    let wanted = fold(typed);
    let candidates =
        names.iter().filter(|name| !name.is_empty() && (name.ends_with('/') || !typed.ends_with('/')));
    let (distance, nearest) =
        candidates.map(|name| (strsim::damerau_levenshtein(&wanted, &fold(name)), *name)).min()?;
    (distance <= wanted.chars().count() / 4).then_some(nearest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_similar_name_of_the_same_kind_is_chosen() {
        let names = ["", "a", "hr/", "people.csv"];
        for (typed, meant) in [
            ("HR/", Some("hr/")),
            ("hr ", Some("hr/")),
            ("peple.csv", Some("people.csv")),
            ("people.csv/", None),
            ("b", None),
            ("contracts/", None),
        ] {
            assert_eq!(choose_nearest(typed, &names), meant, "{typed}");
        }
    }
}
