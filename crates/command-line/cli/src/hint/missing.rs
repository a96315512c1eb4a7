//! Looking up what a name really is, after the server did not find it as what the command needs.

use std::time::Duration;

use braid_client::Client;
use braid_types::{Code, Error, PathPrefix, RefExpression, RepositoryName, ShellWord, TagName};

use super::Called;
use crate::address::{TreeAddress, directory, split_range};
use crate::similar::{searched_repository, suggestion};

/// Limit on the time of all lookups, so that the error is not delayed.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Returns a hint about the object, ref or repository that `error` reports as not found.
pub(super) async fn explain(client: &Client, error: &Error, called: &Called) -> Option<String> {
    let lookups = async {
        match error.code() {
            Code::ObjectNotFound => of_path(client, error.subject(), called).await,
            Code::BranchNotFound | Code::RefNotFound => of_ref(client, error, called).await,
            _ => suggestion(client, error).await,
        }
    };
    tokio::time::timeout(TIMEOUT, lookups).await.ok().flatten()
}

async fn of_path(client: &Client, path: &str, called: &Called) -> Option<String> {
    let name = path.trim_end_matches('/');
    let typed = called.addresses.iter().find(|typed| typed.path.as_str().trim_end_matches('/') == name)?;
    if typed.has_directory(client).await.ok()? {
        let contents = TreeAddress { path: directory(&typed.path).ok()?, ..typed.clone() }.to_string();
        return Some(match called.is_deletion {
            true => format!("'{name}' is a directory: add -r to delete everything in it"),
            false => format!(
                "'{name}' is a directory: `braid ls {}` lists it, and `braid get` downloads it",
                ShellWord(&contents)
            ),
        });
    }
    if name != path && typed.has_object(client).await.ok()? {
        let surplus =
            if called.is_deletion { "-r, and any slash after its name" } else { "the slash after its name" };
        return Some(format!("'{name}' is an object: leave out {surplus}"));
    }
    of_wildcard(typed)
}

fn of_wildcard(typed: &TreeAddress) -> Option<String> {
    let path = typed.path.as_str();
    let start = path[..path.find(['*', '?'])?].rfind('/').map_or(0, |slash| slash + 1);
    let within = TreeAddress { path: PathPrefix::new(&path[..start]).ok()?, ..typed.clone() }.to_string();
    Some(format!(
        "an address has no wildcards: `braid get {} --exclude '*' --include {}` downloads the matches, and `braid find` lists objects",
        ShellWord(&within),
        ShellWord(&path[start..])
    ))
}

async fn of_ref(client: &Client, error: &Error, called: &Called) -> Option<String> {
    let (repository, name) = (searched_repository(error)?, error.subject());
    if error.code() == Code::BranchNotFound && is_tag(client, &repository, name).await {
        return Some(format!(
            "'{name}' is a tag, which cannot change: `braid branch create braid://{repository}/NAME --from {}` makes a branch from it",
            ShellWord(name)
        ));
    }
    if let Some((left, right)) = split_range(name) {
        return Some(format!(
            "give two refs in place of a range: `braid diff braid://{repository}/{left} {right} --two-dot`, or `braid log braid://{repository}/{right} --stop-at {left}`"
        ));
    }
    if let Some(similar) = suggestion(client, error).await {
        return Some(similar);
    }
    let default = client.get_repository(&repository).await.ok()?.default_branch;
    let typed = called
        .addresses
        .iter()
        .find(|typed| typed.repository == repository && typed.reference.text() == name);
    if let Some(meant) = typed.and_then(|typed| on_branch(typed, default.as_str()))
        && is_there(client, &meant, name).await
    {
        return Some(format!("the ref is missing before '{name}': try {meant}"));
    }
    Some(format!("the default branch is '{default}', and `braid branch list {repository}` shows the others"))
}

async fn is_tag(client: &Client, repository: &RepositoryName, name: &str) -> bool {
    let Ok(name) = TagName::new(name) else { return false };
    client.get_tag(repository, &name).await.is_ok()
}

/// Returns the address if its ref is taken for the beginning of its path.
fn on_branch(typed: &TreeAddress, branch: &str) -> Option<TreeAddress> {
    let slash = if typed.path.is_empty() { "" } else { "/" };
    let path = PathPrefix::new(format!("{}{slash}{}", typed.reference, typed.path)).ok()?;
    Some(TreeAddress {
        repository: typed.repository.clone(),
        reference: RefExpression::parse(branch).ok()?,
        path,
    })
}

/// Returns whether the ref of `at` has a directory or an object with this name at its top.
async fn is_there(client: &Client, at: &TreeAddress, name: &str) -> bool {
    let Ok(path) = PathPrefix::new(name) else { return false };
    let top = TreeAddress { path, ..at.clone() };
    top.has_directory(client).await == Ok(true) || top.has_object(client).await == Ok(true)
}
