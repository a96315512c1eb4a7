//! Hints on what to try after a failure.

mod missing;

use braid_client::Client;
use braid_types::Reason;
use braid_types::{Code, Error};

use crate::address::TreeAddress;
use crate::command::Command;
use crate::failure::Failure;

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
            Command::Merge(_) | Command::Pr(_) | Command::Revert(_) | Command::CherryPick(_) => Some(
                "use --strategy source-wins or dest-wins for all conflicts, or --take for some paths; for a table, that drops the other side's new rows: see --help",
            ),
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
        Failure::Service(error) => Box::pin(missing::explain(client, error, called)).await,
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
        Some(Reason::RightsChanged | Reason::CheckFailed | Reason::StoreUnreachable) => return None,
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
