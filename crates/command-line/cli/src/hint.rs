//! Hints on what to try after a failure.

use std::time::Duration;

use braid_client::Client;
use braid_types::{Code, Error, PathPrefix, Reason, RefExpression, RepositoryName, ShellWord, TagName};

use crate::address::{TreeAddress, directory, split_range};
use crate::command::Command;
use crate::failure::Failure;
use crate::remedies::CHOOSE_SIDES;
use crate::similar::{searched_repository, suggestion};

/// The permission to change which branches are protected.
const SET_PROTECTION: &str = "branches:SetBranchProtectionRules";

/// Facts about the invocation that hints refer to.
#[derive(Debug, Clone, Default)]
pub(crate) struct Called {
    endpoint: String,
    /// The command's way to resolve conflicts.
    resolving: Option<&'static str>,
    /// The command's way to create an empty commit.
    committing_nothing: Option<&'static str>,
    /// Whether the command is `branch`.
    is_about_branch: bool,
    /// Whether the command is `rm`.
    is_deletion: bool,
    /// The addresses among its words.
    addresses: Vec<TreeAddress>,
}

impl Called {
    pub(crate) fn new(command: &Command, words: &[String], endpoint: String) -> Self {
        let resolving = match command {
            Command::Merge(merge) if merge.is_promotion() => None,
            Command::Merge(_) | Command::Pr(_) | Command::Revert(_) | Command::CherryPick(_) => {
                Some(CHOOSE_SIDES)
            }
            Command::Branch(branch) if branch.is_rollback() => {
                Some("use --strategy dest-wins to leave such tables as they are, and roll back the rest")
            }
            Command::CommitSet(_) => Some(
                "add \"strategy\" or \"take\" to the line to resolve conflicts; for a table, that drops the other side's new rows: see --help",
            ),
            _ => None,
        };
        let committing_nothing = match command {
            Command::Commit(_) | Command::Merge(_) | Command::Revert(_) | Command::CherryPick(_) => {
                Some("use --allow-empty to commit anyway")
            }
            Command::CommitSet(_) => Some("add \"allow_empty\": true to the line to commit anyway"),
            _ => None,
        };
        Self {
            endpoint,
            resolving,
            committing_nothing,
            is_about_branch: matches!(command, Command::Branch(_)),
            is_deletion: matches!(command, Command::Rm(_)),
            addresses: words.iter().filter_map(|word| word.parse().ok()).collect(),
        }
    }
}

/// Returns a hint on what to try after `failure` of the invocation `called`.
pub(crate) async fn next_step(failure: &Failure, called: &Called, client: &Client) -> Option<String> {
    let looked_up = match failure {
        Failure::Service(error) => Box::pin(explain(client, error, called)).await,
        Failure::Conflicts { remedies, .. } => Some(remedies.to_string()),
        _ => None,
    };
    looked_up.or_else(|| hint(failure, called))
}

/// Returns a hint that needs no request.
fn hint(failure: &Failure, called: &Called) -> Option<String> {
    let Failure::Service(error) = failure else { return None };
    if error.may_have_happened() {
        return Some("the change may have been made: check before you run the command again".into());
    }
    if is_unreachable(error) {
        return unreachable(error.message(), &called.endpoint);
    }
    if is_hidden_conflict(error) {
        return Some("ask someone who may change those paths to resolve the conflicts".into());
    }
    match error.reason() {
        Some(Reason::MissingPermission) if called.is_about_branch && error.subject() == SET_PROTECTION => {
            return Some(
                "a maintainer can delete the branch, or end its protection with `braid repo protect --remove`".into(),
            );
        }
        Some(Reason::MissingPermission) => {
            return Some("`braid can-i` explains a decision; an administrator can use `braid grant`".into());
        }
        Some(Reason::CredentialsExpired) => {
            return Some("sign in again with `braid login`, or get a new key or token".into());
        }
        Some(_) if error.code() == Code::Unauthenticated => return None,
        // A take-over that must wait has changed something, and says what to do.
        None if error.code() == Code::Busy && error.subject() == "backup" => return None,
        Some(
            Reason::CredentialsRenewed
            | Reason::RightsChanged
            | Reason::CheckFailed
            | Reason::StoreUnreachable,
        ) => return None,
        _ => {}
    }
    by_code(error.code(), called).map(str::to_owned)
}

/// Returns whether all conflicts are in paths that the user may not list. The server then names none, and refuses a choice of
/// sides.
pub(crate) fn is_hidden_conflict(error: &Error) -> bool {
    error.code() == Code::MergeConflict && error.subject().is_empty()
}

/// Returns whether the server itself did not respond. Errors from the server never have the server as their
/// subject.
fn is_unreachable(error: &Error) -> bool {
    error.subject() == "server" && matches!(error.code(), Code::Unavailable | Code::DeadlineExceeded)
}

/// Returns a hint for a connection that failed or broke.
fn unreachable(message: &str, endpoint: &str) -> Option<String> {
    let says = |text| message.contains(text);
    if says("authority that is not trusted") {
        return Some("use --ca-file with the certificate of that authority".into());
    }
    if says("TLS") || says("certificate") {
        return None;
    }
    if says("connection to the server broke") && endpoint.starts_with("http://") {
        return Some("is the server still running? If it uses TLS, its address begins with https://".into());
    }
    Some(format!("is a server running at {endpoint}? Use --endpoint for another address"))
}

fn by_code(code: Code, called: &Called) -> Option<&'static str> {
    let text = match code {
        Code::Unauthenticated => {
            "set BRAID_ACCESS_KEY_ID and BRAID_SECRET_ACCESS_KEY, or write them to the configuration file; \
             `braid key create` on the server's machine makes a new key"
        }
        Code::DirtyBranch => "commit the branch's changes, or discard them with `braid branch reset`",
        Code::NothingToImport => "check the URI, or use --allow-empty to empty the destination",
        Code::NothingToCommit | Code::NothingToMerge => return called.committing_nothing,
        Code::MergeConflict => return called.resolving,
        Code::ParentRequired => "use --parent 1 to compare with the first parent",
        Code::DefaultBranch => "make another branch the default with `braid repo set-default-branch`",
        Code::RepositoryNotEmpty => {
            "create an empty repository with `braid repo create`, and restore into that"
        }
        Code::DumpNotFound => "use --manifest with the output of `braid dump -o json` or `lakectl refs-dump`",
        Code::AmbiguousRef => "give more digits of the commit id",
        Code::Busy | Code::Conflict => "nothing was changed: try again later",
        Code::StorageFull => "nothing was changed: free some space on the server's storage, then try again",
        Code::Unavailable => "the server is running, but a part of it is not available: see its log",
        _ => return None,
    };
    Some(text)
}

// Looking up what a name really is, after the server did not find it as what the command needs.

/// Limit on the time of all lookups, so that the error is not delayed.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Returns a hint about the object, ref or repository that `error` reports as not found.
async fn explain(client: &Client, error: &Error, called: &Called) -> Option<String> {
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

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, Parser};

    use super::*;
    use crate::Cli;

    fn hint_of(error: Error) -> Option<String> {
        let called = Called { endpoint: "http://here:1".into(), ..Called::default() };
        hint(&Failure::Service(error), &called)
    }

    #[test]
    fn doubt_comes_before_advice() {
        let unavailable = Error::new(Code::Unavailable, "server", "");
        assert!(hint_of(unavailable.clone()).unwrap().contains("http://here:1"));
        assert!(hint_of(unavailable.that_may_have_happened()).unwrap().contains("may have been made"));
        assert_eq!(hint_of(Error::new(Code::ObjectNotFound, "a", "m")), None);
        assert_eq!(hint(&Failure::Declined, &Called::default()), None);
    }

    #[test]
    fn a_server_that_answered_is_not_looked_for() {
        let hint = hint_of(Error::new(Code::Unavailable, "a.csv", "the object store failed")).unwrap();
        assert!(hint.starts_with("the server is running"), "{hint}");
    }

    #[test]
    fn hints_name_options_that_the_command_has() {
        let lines = [
            "commit braid://lake/main -m x",
            "merge braid://lake/dev main",
            "revert braid://lake/main main",
            "cherry-pick braid://lake/main dev",
            "rm braid://lake/main/a",
        ];
        for line in lines {
            let words: Vec<&str> = std::iter::once("braid").chain(line.split(' ')).collect();
            let called = Called::new(&Cli::try_parse_from(&words).unwrap().command, &[], String::new());
            let root = Cli::command();
            let command = root.find_subcommand(words[1]).unwrap();
            let has = |option: &str| command.get_arguments().any(|known| known.get_long() == Some(option));
            for (code, option) in [(Code::MergeConflict, "strategy"), (Code::NothingToCommit, "allow-empty")]
            {
                let failure = Failure::Service(Error::new(code, "a", ""));
                assert_eq!(hint(&failure, &called).is_some(), has(option), "{line}: {option}");
            }
        }
    }
}
