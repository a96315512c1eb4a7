//! The arguments that say what to erase.

use braid_client::ErasureSelection;
use braid_types::{ObjectPath, PathPrefix, RepositoryName, ShellWord};
use clap::{Args, Subcommand};

use super::Action;
use crate::address::{AddressError, RepositoryAddress, SCHEME, TreeAddress};
use crate::arguments::{etag, not_blank};
use crate::failure::Failure;
use crate::text::Plain;

#[derive(Debug, Args)]
pub(super) struct Selection {
    /// braid://repository, or its name unless that is one of the commands
    #[arg(required = true, value_parser = repository_beside_commands)]
    repository: Option<RepositoryName>,
    /// The path of an object, or of a directory with a slash at the end; without a ref, and not a pattern
    #[arg(value_name = "PATH", value_parser = path)]
    paths: Vec<String>,
    /// All objects whose paths begin with this (repeatable)
    #[arg(long = "prefix", value_name = "PREFIX", value_parser = path, allow_hyphen_values = true)]
    prefixes: Vec<String>,
    /// All objects with this checksum, as `braid stat` shows it (repeatable)
    #[arg(long = "checksum", value_name = "CHECKSUM", value_parser = etag, allow_hyphen_values = true)]
    checksums: Vec<String>,
    /// The data files that only history has, of this Iceberg table or Delta directory (repeatable)
    #[arg(long = "table", value_name = "TABLE", value_parser = path, allow_hyphen_values = true)]
    tables: Vec<String>,
    /// Also delete the output of all hooks and scripted checks that could read the data
    #[arg(long)]
    check_logs: bool,
}

impl Selection {
    pub(super) fn resolve(self) -> Result<(RepositoryName, ErasureSelection), Failure> {
        let (directories, paths): (Vec<_>, Vec<_>) =
            self.paths.into_iter().partition(|path| path.ends_with('/'));
        let prefixes = directories.into_iter().chain(self.prefixes);
        let mut selection = ErasureSelection {
            paths: paths.into_iter().map(ObjectPath::existing).collect::<Result<_, _>>()?,
            prefixes: prefixes.map(PathPrefix::new).collect::<Result<_, _>>()?,
            checksums: self.checksums,
            tables: self.tables,
            ..ErasureSelection::default()
        };
        if selection == ErasureSelection::default() {
            return Err(Failure::Usage("say what to erase: a path, --prefix, --checksum or --table".into()));
        }
        selection.check_logs = self.check_logs;
        Ok((self.repository.expect("it is required without a subcommand"), selection))
    }
}

/// After an option, clap takes the name of a subcommand for the repository. That must not turn `hold add` into an erasure.
fn repository_beside_commands(text: &str) -> Result<RepositoryName, String> {
    if Action::has_subcommand(text) {
        return Err(format!(
            "the command must come directly after `erase`; a repository of this name is {SCHEME}{text}"
        ));
    }
    repository(text)
}

/// Parses a repository that a path may follow.
pub(super) fn repository(text: &str) -> Result<RepositoryName, String> {
    match text.parse::<RepositoryAddress>() {
        Ok(address) => Ok(address.0),
        Err(AddressError::MoreThanRepository { .. } | AddressError::Scheme) => Err(refusal_of_address(text)),
        Err(error) => Err(error.to_string()),
    }
}

/// Parses a path. An address is refused, because its ref would suggest that other refs are spared.
pub(super) fn path(text: &str) -> Result<String, String> {
    if text.starts_with(SCHEME) {
        return Err(refusal_of_address(text));
    }
    Ok(not_blank(text)?)
}

fn refusal_of_address(text: &str) -> String {
    let rule = "erasures and holds cover all refs, so give the repository and the path apart, without a ref";
    match text.parse::<TreeAddress>() {
        Ok(TreeAddress { repository, path, .. }) if !path.is_empty() => {
            format!("{rule}: {repository} {}", Plain(&ShellWord(path.as_str()).to_string()))
        }
        _ => rule.to_owned(),
    }
}
