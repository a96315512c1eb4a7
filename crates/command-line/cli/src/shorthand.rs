//! Command lines without addresses, as they are typed in a working copy.
//!
//! A line is completed only after the parser has refused it, so that a valid line means the same in every folder.

mod call;
mod here;
mod path_options;
mod remarks;
mod rules;
#[cfg(test)]
mod tests;

use std::ffi::OsString;
use std::path::Path;

use clap::Parser;
use clap::error::ErrorKind;

use self::call::Call;
use self::here::Here;
pub(crate) use self::path_options::rebase_pattern;
pub(crate) use self::remarks::Remarks;
use self::rules::{Meaning, meaning};
use crate::command::{Cli, Command};
use crate::commands::diff_local::LocalDiff;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::GlobalOptions;
use crate::session::Session;
use crate::text::Plain;
use crate::working_copy::Source;

/// What a command line stands for in a working copy.
#[derive(Debug)]
pub enum Completed {
    /// The same line with its addresses.
    Line(Vec<OsString>),
    /// A command for which there is no such line, with its name.
    Parsed(&'static str, Box<Cli>),
}

/// A command that exists only in a working copy.
#[derive(Debug)]
pub struct Short(Action);

#[derive(Debug)]
enum Action {
    Diff(LocalDiff),
    /// A `diff` of refs that shows rows without `--rows`, and so must not tell differences by its exit code.
    UnaskedRows(Box<Command>),
    /// `pr create` without its destination, which only the server knows.
    Propose(Call, Source),
}

#[derive(Debug, Parser)]
#[command(name = "braid diff")]
struct LocalDiffLine {
    #[command(flatten)]
    diff: LocalDiff,
    #[command(flatten)]
    options: GlobalOptions,
}

/// Completes a command line that the parser `root` has refused, if it was typed in a working copy. `current` is the folder that
/// its paths begin at. Returns `None` if a working copy does not supply what the line lacks.
///
/// # Errors
/// The working copy is damaged, a path is outside of it, or the completed command is invalid.
pub fn complete(
    line: &[OsString],
    root: &clap::Command,
    current: &Path,
) -> Result<Option<Completed>, clap::Error> {
    let words: Option<Vec<String>> = line.iter().map(|word| Some(word.to_str()?.to_owned())).collect();
    let Some(call) = words.and_then(|words| Call::read(&words, root)) else { return Ok(None) };
    let refused = |failure: Failure| {
        clap::Error::raw(ErrorKind::InvalidValue, format!("{}\n", Plain(&failure.to_string())))
    };
    let Some(here) = Here::of(&call, current).map_err(refused)? else { return Ok(None) };
    let Some((meaning, call)) = meaning(&call, &here).map_err(refused)? else { return Ok(None) };
    let (name, options, action) = match meaning {
        Meaning::Line => {
            return Ok(Some(Completed::Line(call.line().into_iter().map(OsString::from).collect())));
        }
        Meaning::LocalDiff => {
            let name = "braid diff";
            let line = std::iter::once(name.to_owned()).chain(call.arguments());
            let LocalDiffLine { diff, options } = LocalDiffLine::try_parse_from(line)?;
            (name, options, Action::Diff(diff))
        }
        Meaning::UnaskedRows => {
            let Cli { options, command } = Cli::try_parse_from(call.line())?;
            ("braid diff", options, Action::UnaskedRows(Box::new(command)))
        }
        Meaning::ToDefaultBranch => {
            // Any destination will do to check the rest of the line.
            let options = Cli::try_parse_from(call.clone().and("main").line())?.options;
            ("braid pr create", options, Action::Propose(call, here.link.source))
        }
    };
    let command = Command::Short(Box::new(Short(action)));
    Ok(Some(Completed::Parsed(name, Box::new(Cli { options, command }))))
}

impl Short {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.0 {
            Action::Diff(diff) => Box::pin(diff.run(session)).await,
            Action::UnaskedRows(command) => match *command {
                Command::Diff(diff) => Box::pin(diff.run(session)).await.map(|_| Exit::Done),
                _ => unreachable!("only a diff has rows"),
            },
            Action::Propose(call, source) => Box::pin(propose(call, &source, session)).await,
        }
    }
}

async fn propose(call: Call, source: &Source, session: Session<'_>) -> Result<Exit, Failure> {
    let default = session.client.get_repository(&source.repository).await?.default_branch;
    if default.as_str() == source.reference.text() {
        return Err(Failure::Unfit(format!(
            "this folder is on the default branch '{default}': start a branch with `braid checkout -b NAME`, or name both \
             branches: `braid pr create SOURCE DESTINATION`"
        )));
    }
    match Cli::try_parse_from(call.and(default.as_str()).line()) {
        Ok(Cli { command: Command::Pr(command), .. }) => Box::pin(command.run(session)).await,
        _ => unreachable!("the line was parsed with another branch before"),
    }
}
