//! Whether a new legal hold covers anything. A mistyped one protects nothing.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::{Catalog, ListRequest, Listing, LogRequest, PageRequest, TABLE_ENTRIES};
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result};

use super::selection::likely_mistake;

/// How long the search may take. After that, the user is asked as if nothing had been found.
const PATIENCE: Duration = Duration::from_secs(10);

/// Refuses a hold on a path at which nothing is found. `allow_unmatched` accepts one, unless it looks like a mistake.
#[boxed]
pub(super) async fn check_held_path(
    catalog: &Catalog,
    repository: &RepositoryName,
    path: &str,
    allow_unmatched: bool,
) -> Result<()> {
    PathPrefix::new(path)?;
    let mistake = likely_mistake(path);
    if path.is_empty() || (allow_unmatched && mistake.is_none()) {
        return Ok(());
    }
    let covered = Covered::new(catalog, repository, path);
    if tokio::time::timeout(PATIENCE, covered.find()).await.unwrap_or(Ok(false))? {
        return Ok(());
    }
    let (code, hint) = match mistake {
        Some(mistake) => (Code::InvalidArgument, mistake),
        None => (Code::ObjectNotFound, "check the path, or confirm the hold with `allow_unmatched`"),
    };
    Err(Error::new(code, path, format!("'{path}' was not found, and is not held: {hint}")))
}

/// What a hold stands for: an object, a directory even without its slash, and a table or a namespace by its name.
struct Covered<'a> {
    catalog: &'a Catalog,
    repository: &'a RepositoryName,
    objects: Vec<ObjectPath>,
    directories: Vec<PathPrefix>,
}

impl<'a> Covered<'a> {
    fn new(catalog: &'a Catalog, repository: &'a RepositoryName, path: &str) -> Self {
        let table = (!path.contains('/')).then(|| format!("{TABLE_ENTRIES}{}", path.replace('.', "/")));
        let names = [Some(path.to_owned()), table].into_iter().flatten();
        let directory = |name: String| if name.ends_with('/') { name } else { name + "/" };
        Self {
            catalog,
            repository,
            objects: names.clone().filter_map(|name| ObjectPath::existing(name).ok()).collect(),
            directories: names.filter_map(|name| PathPrefix::new(directory(name)).ok()).collect(),
        }
    }
}

#[boxed]
impl Covered<'_> {
    /// Searches the default branch with its history, and the other branches as they are now.
    async fn find(&self) -> Result<bool> {
        let default = self.catalog.repository(self.repository).await?.default_branch;
        if self.find_on(&default).await? || self.find_in_history(&default).await? {
            return Ok(true);
        }
        let mut page = PageRequest::default();
        loop {
            let branches = self.catalog.list_branches(self.repository, "", &page).await?;
            for branch in branches.items.iter().filter(|branch| branch.name != default) {
                match self.find_on(&branch.name).await {
                    Ok(false) => {}
                    Err(error) if matches!(error.code(), Code::BranchNotFound | Code::RefNotFound) => {}
                    found => return found,
                }
            }
            if branches.next_token.is_empty() {
                return Ok(false);
            }
            page.token = branches.next_token;
        }
    }

    async fn find_on(&self, branch: &BranchName) -> Result<bool> {
        let branch = RefExpression::parse(branch.as_str())?;
        for path in &self.objects {
            let first = self.list_first(&branch, PathPrefix::new(path.as_str())?).await?;
            if matches!(first, Some(Listing::Object(object)) if object.path == *path) {
                return Ok(true);
            }
        }
        for directory in &self.directories {
            if self.list_first(&branch, directory.clone()).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn list_first(&self, branch: &RefExpression, prefix: PathPrefix) -> Result<Option<Listing>> {
        let list = ListRequest { prefix, ..ListRequest::default() };
        let mut cursor = self.catalog.object_cursor(self.repository, branch, &list).await?;
        Ok(cursor.next_items(1).await?.pop())
    }

    async fn find_in_history(&self, branch: &BranchName) -> Result<bool> {
        let request = LogRequest {
            start: RefExpression::parse(branch.as_str())?,
            first_parent: false,
            since: None,
            stop_at: None,
            after: None,
            paths: self.objects.clone(),
            prefixes: self.directories.clone(),
        };
        match self.catalog.log(self.repository, request).await?.next().await {
            Err(expired) if expired.code() == Code::DataNotFound => Ok(false),
            changed => Ok(changed?.is_some()),
        }
    }
}
