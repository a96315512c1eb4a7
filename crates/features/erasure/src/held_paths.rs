//! Whether a new legal hold covers anything. A mistyped one protects nothing.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::TABLE_ENTRIES;
use braid_catalog::{
    Catalog, ListRequest, Listing, LogRequest, NameFilter, PageRequest, SystemScope, get_repository,
    list_branches, open_log, open_object_cursor,
};
use braid_policy::{Action, PathFilter};
use braid_service::Caller;
use braid_service::extend::require_everywhere;
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result};

use crate::meant_paths::find_meant_path;
use crate::selection::likely_mistake;

/// How long the search may take. After that, the user is asked as if nothing had been found.
const PATIENCE: Duration = Duration::from_secs(10);

/// How long the search for a similar path may take.
const PATIENCE_FOR_HINT: Duration = Duration::from_secs(3);

/// Refuses a hold on a path at which nothing is found. `allow_unmatched` accepts one with a warning, unless it looks like a mistake.
#[boxed]
pub(super) async fn check_held_path(
    catalog: &Catalog,
    caller: &Caller,
    repository: &RepositoryName,
    path: &str,
    allow_unmatched: bool,
) -> Result<()> {
    PathPrefix::new(path)?;
    if path.is_empty() {
        return Ok(());
    }
    let covered = Covered::new(catalog, repository, path);
    if tokio::time::timeout(PATIENCE, covered.find()).await.unwrap_or(Ok(false))? {
        return Ok(());
    }
    let finding = describe_absence(catalog, caller, repository, path).await;
    let (code, hint) = match likely_mistake(path) {
        Some(mistake) => (Code::InvalidArgument, mistake),
        None if allow_unmatched => {
            caller
                .warnings
                .add(&format!("{finding}, so its hold may protect nothing until data is written there"));
            return Ok(());
        }
        None => (Code::ObjectNotFound, "check the path, or confirm the hold with `allow_unmatched`"),
    };
    Err(Error::new(code, path, format!("{finding}, and is not held: {hint}")))
}

/// Says that a path was not found. A caller who may list all paths also learns which one it may have meant.
async fn describe_absence(
    catalog: &Catalog,
    caller: &Caller,
    repository: &RepositoryName,
    path: &str,
) -> String {
    if caller.principal.rights.allows(&require_everywhere(Action::ListObjects, repository))
        && let Ok(Ok(Some(meant))) =
            tokio::time::timeout(PATIENCE_FOR_HINT, find_meant_path(catalog, repository, path)).await
    {
        return format!("'{path}' was not found (did you mean '{meant}'?)");
    }
    format!("'{path}' was not found")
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
    /// Searches the default branch with its history, and the other branches, hidden ones too, as they are now.
    async fn find(&self) -> Result<bool> {
        let default = get_repository(self.catalog, self.repository).await?.default_branch;
        if self.find_on(&default).await? || self.find_in_history(&default).await? {
            return Ok(true);
        }
        let mut page = PageRequest::default();
        loop {
            let all = NameFilter { hidden: true, ..NameFilter::default() };
            let branches = list_branches(self.catalog, self.repository, all, &page).await?;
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
        let mut cursor =
            open_object_cursor(self.catalog, &SystemScope, &PathFilter::ALL, self.repository, branch, &list)
                .await?;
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
        match open_log(self.catalog, &SystemScope, self.repository, request).await?.next().await {
            Err(expired) if expired.code() == Code::DataNotFound => Ok(false),
            changed => Ok(changed?.is_some()),
        }
    }
}
