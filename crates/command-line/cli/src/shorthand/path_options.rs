//! Options whose values are paths. In a line without addresses they start at the current folder, like all other paths.

use std::path::Path;

use braid_types::{PathPattern, RowKey};

use super::call::Call;
use super::here::Here;
use crate::failure::Failure;
use crate::working_copy::WorkingCopy;

/// The characters that have a meaning in a pattern.
const SPECIAL: [char; 3] = ['*', '?', '\\'];

/// How the value of an option names paths.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    Path,
    /// The beginning of paths, which may be empty.
    Prefix,
    /// `SIDE:PATTERN`.
    Choice,
    /// `PATTERN=COLUMNS`.
    Key,
}

/// Returns the form of the option with this long name; `None` if it names no path.
pub(super) fn form(command: &str, option: &str) -> Option<Form> {
    match (command, option) {
        ("branch list" | "tag list", "prefix") => None,
        (_, "prefix") => Some(Form::Prefix),
        (_, "only" | "path") => Some(Form::Path),
        (_, "take") => Some(Form::Choice),
        ("merge" | "pr merge" | "revert" | "cherry-pick", "key") => Some(Form::Key),
        _ => None,
    }
}

/// Returns the call with the paths of its options as the repository has them.
///
/// # Errors
/// One of them is empty, or outside of the working copy.
pub(super) fn from_the_top(mut call: Call, here: &Here) -> Result<Call, Failure> {
    let command = call.command.clone();
    call.replace_values(|option, value| {
        let replaced = match (form(&command, option), value.split_once(':')) {
            (Some(Form::Prefix), _) if value.is_empty() => here.path("."),
            (Some(Form::Path | Form::Prefix), _) => path(value, here),
            (Some(Form::Choice), Some((side, text))) => pattern(text, here).map(|text| format!("{side}:{text}")),
            (Some(Form::Key), _) => rebase_key(value, here),
            // The parser refuses a choice without a side.
            (Some(Form::Choice), None) | (None, _) => Ok(value.to_owned()),
        };
        replaced.map_err(|failure| {
            Failure::Usage(format!(
                "--{option}: {failure}. Paths start at the current folder; after an address such as {}, they start at the \
                 top of the repository",
                here.address(here.own())
            ))
        })
    })?;
    Ok(call)
}

/// The last name stays as it was typed: the option decides whether it is an object, a directory or a part of a name.
fn path(word: &str, here: &Here) -> Result<String, Failure> {
    let (folder, name) = split_name(word);
    match name {
        "" | "." | ".." => here.path(word),
        _ => Ok(directory(folder, here)? + name),
    }
}

/// Returns a pattern that starts at the folder `start` of a working copy, as the repository has its paths.
pub(crate) fn rebase_pattern(
    typed: &PathPattern,
    copy: &WorkingCopy,
    start: &Path,
) -> Result<PathPattern, Failure> {
    let here = Here { folder: copy.folder.clone(), link: copy.link.clone(), current: start.to_owned() };
    Ok(PathPattern::new(pattern(typed.as_str(), &here)?)?)
}

fn rebase_key(text: &str, here: &Here) -> Result<String, Failure> {
    // The parser refuses a malformed key.
    let Ok(key) = text.parse::<RowKey>() else { return Ok(text.to_owned()) };
    let paths = PathPattern::new(pattern(key.paths.as_str(), here)?)?;
    Ok(RowKey { paths, ..key }.to_string())
}

fn pattern(text: &str, here: &Here) -> Result<String, Failure> {
    let Some(special) = text.find(SPECIAL) else {
        let path = path(text, here)?;
        return Ok(if path.is_empty() { "**".to_owned() } else { PathPattern::escape(&path) });
    };
    let (folder, _) = split_name(&text[..special]);
    let rest = &text[folder.len()..];
    if rest.split('/').any(|name| matches!(name, "." | "..")) {
        return Err(Failure::Usage(format!(
            "'{text}' can match nothing, since `.` or `..` follows a wildcard"
        )));
    }
    Ok(PathPattern::escape(&directory(folder, here)?) + rest)
}

/// Splits a path after its last slash.
fn split_name(word: &str) -> (&str, &str) {
    word.split_at(word.rfind('/').map_or(0, |at| at + 1))
}

fn directory(folder: &str, here: &Here) -> Result<String, Failure> {
    here.path(if folder.is_empty() { "./" } else { folder })
}
