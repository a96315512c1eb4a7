//! The selection of a partial working copy: the files of its directory that the folder is to have.
//!
//! The other objects get no rows, so they never count as removed. The rules are in a file of their own, because the cache may be
//! lost, and Git or lakectl may replace the link file.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::transfer::{Action, Filter, IGNORE_FILE, WILDCARDS, file_name, folders_above};

const HEADING: &str = "# The files that this working copy has. `braid select` changes them.\n";

/// One `--exclude` or `--include`, with its pattern.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum SelectionRule {
    Exclude(String),
    Include(String),
}

/// The files that a working copy is to have. By default it has all.
///
/// A selection without rules has all files too, but its folder is still partial until an update has fetched them.
#[derive(Debug, Clone, Default)]
pub(crate) struct FileSelection(Option<Arc<Compiled>>);

#[derive(Debug)]
struct Compiled {
    rules: Vec<SelectionRule>,
    filter: Filter,
    /// Every selected path begins with one of these. None of them begins with another.
    beginnings: Vec<String>,
    /// Directories without a selected file, each with a slash at its end.
    skipped: Vec<String>,
}

impl SelectionRule {
    /// Returns the rules of a filter.
    pub(crate) fn list(filter: &Filter) -> Vec<Self> {
        let convert = |(action, pattern): (Action, &str)| match action {
            Action::Exclude => Self::Exclude(pattern.to_owned()),
            Action::Include => Self::Include(pattern.to_owned()),
        };
        filter.list_rules().into_iter().map(convert).collect()
    }

    fn split(&self) -> (Action, &str) {
        match self {
            Self::Exclude(pattern) => (Action::Exclude, pattern.as_str()),
            Self::Include(pattern) => (Action::Include, pattern.as_str()),
        }
    }
}

impl FileSelection {
    /// Creates the selection of a partial working copy.
    ///
    /// # Errors
    /// The invalid pattern and the reason.
    pub(crate) fn new(rules: Vec<SelectionRule>) -> Result<Self, String> {
        let filter = Filter::new(rules.iter().map(SelectionRule::split))?;
        let (beginnings, skipped) = (find_beginnings(&rules), find_skipped(&rules));
        Ok(Self(Some(Arc::new(Compiled { rules, filter, beginnings, skipped }))))
    }

    /// Reads the text of a selection file.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut rules = Vec::new();
        for (number, line) in (1..).zip(text.lines()) {
            if !line.trim().is_empty() && !line.starts_with('#') {
                rules.push(serde_json::from_str(line).map_err(|_| format!("line {number} is not a rule"))?);
            }
        }
        Self::new(rules)
    }

    /// Returns the text of the selection file, which only a partial working copy has.
    pub(super) fn format_file(&self) -> Option<String> {
        let line = |rule: &SelectionRule| serde_json::to_string(rule).expect("texts are JSON") + "\n";
        Some(HEADING.to_owned() + &self.rules()?.iter().map(line).collect::<String>())
    }

    /// Returns the rules of a partial working copy.
    pub(crate) fn rules(&self) -> Option<&[SelectionRule]> {
        self.0.as_ref().map(|compiled| compiled.rules.as_slice())
    }

    /// Returns whether the folder may lack files that nobody has deleted.
    pub(crate) fn is_partial(&self) -> bool {
        self.0.is_some()
    }

    /// Returns the selection of a folder that has got all selected files.
    pub(super) fn into_fetched(self) -> Self {
        if self.rules().is_some_and(<[_]>::is_empty) { Self::default() } else { self }
    }

    /// Returns whether a path is selected. An ignore file that may cover selected files always is, or a commit would upload
    /// what the branch ignores.
    pub(crate) fn contains(&self, path: &str) -> bool {
        let Some(compiled) = &self.0 else { return true };
        let is_listed = || {
            compiled.beginnings.iter().any(|beginning| path.starts_with(beginning.as_str()))
                && self.find_skipped_around(path).is_none()
        };
        compiled.filter.accepts(path) || (file_name(path) == IGNORE_FILE && is_listed())
    }

    /// Returns texts with one of which every selected path begins.
    pub(super) fn list_beginnings(&self) -> Vec<&str> {
        match &self.0 {
            Some(compiled) => compiled.beginnings.iter().map(String::as_str).collect(),
            None => vec![""],
        }
    }

    /// Returns a directory around `path` that is known to have no selected file.
    pub(super) fn find_skipped_around(&self, path: &str) -> Option<&str> {
        self.0.as_ref()?.skipped.iter().map(String::as_str).find(|directory| path.starts_with(*directory))
    }

    /// Returns the rules that have matched no path so far. An exclusion proves nothing if its paths were not listed.
    pub(crate) fn list_unmatched(&self) -> Vec<(Action, &str)> {
        let Some(compiled) = &self.0 else { return Vec::new() };
        let mut unmatched = compiled.filter.unmatched();
        unmatched.retain(|(action, _)| *action == Action::Include || compiled.beginnings == [""]);
        unmatched
    }
}

impl PartialEq for FileSelection {
    fn eq(&self, other: &Self) -> bool {
        self.rules() == other.rules()
    }
}

impl Eq for FileSelection {}

impl fmt::Display for FileSelection {
    /// Formats the rules as options for a shell.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rules = self.rules().unwrap_or_default();
        if rules.is_empty() {
            return f.write_str("all files");
        }
        let format_option = |rule: &SelectionRule| {
            let (action, pattern) = rule.split();
            format!("{} '{}'", action.name_option(), pattern.replace('\'', r"'\''"))
        };
        f.write_str(&rules.iter().map(format_option).collect::<Vec<_>>().join(" "))
    }
}

/// Returns the beginning of all paths that each `--include` among `rules` matches.
fn list_included_beginnings(rules: &[SelectionRule]) -> Vec<String> {
    let mut beginnings = Vec::new();
    for rule in rules {
        let SelectionRule::Include(pattern) = rule else { continue };
        beginnings.push(match pattern.find(WILDCARDS) {
            Some(wildcard) => pattern[..wildcard].to_owned(),
            None if pattern.ends_with('/') => format!("{}/", pattern.trim_end_matches('/')),
            None => pattern.clone(),
        });
    }
    beginnings
}

fn find_beginnings(rules: &[SelectionRule]) -> Vec<String> {
    let excludes_all = |rule: &SelectionRule| matches!(rule.split(), (Action::Exclude, "*" | "**"));
    let Some(last) = rules.iter().rposition(excludes_all) else { return vec![String::new()] };
    let mut beginnings = vec![IGNORE_FILE.to_owned()];
    for beginning in list_included_beginnings(&rules[last..]) {
        beginnings.extend(folders_above(&beginning).map(|folder| format!("{folder}/{IGNORE_FILE}")));
        beginnings.push(beginning);
    }
    beginnings.sort();
    beginnings.dedup_by(|later, earlier| later.starts_with(earlier.as_str()));
    beginnings
}

fn find_skipped(rules: &[SelectionRule]) -> Vec<String> {
    let mut skipped = Vec::new();
    for (place, rule) in rules.iter().enumerate() {
        let SelectionRule::Exclude(pattern) = rule else { continue };
        let name = pattern
            .strip_suffix("/*")
            .or(pattern.strip_suffix("/**"))
            .unwrap_or(pattern.trim_end_matches('/'));
        let directory = format!("{name}/");
        let reaches_it = |beginning: &String| {
            beginning.starts_with(&directory) || directory.starts_with(beginning.as_str())
        };
        if !name.contains(WILDCARDS) && !list_included_beginnings(&rules[place..]).iter().any(reaches_it) {
            skipped.push(directory);
        }
    }
    skipped
}

#[cfg(test)]
pub(super) mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Parses `-excluded +included`.
    pub(in crate::working_copy) fn select(rules: &str) -> FileSelection {
        let parse = |rule: &str| match rule.split_at(1) {
            ("-", pattern) => SelectionRule::Exclude(pattern.to_owned()),
            (_, pattern) => SelectionRule::Include(pattern.to_owned()),
        };
        FileSelection::new(rules.split_whitespace().map(parse).collect()).unwrap()
    }

    #[test]
    fn a_file_is_read_as_it_was_written() {
        let selection = FileSelection::new(vec![SelectionRule::Exclude("#a\n\"'é".to_owned())]).unwrap();
        for written in [selection, select("-* +a/"), select("")] {
            assert_eq!(FileSelection::parse(&written.format_file().unwrap()), Ok(written));
        }
        assert_eq!(FileSelection::default().format_file(), None);
        assert_eq!(FileSelection::parse("\n*.csv").unwrap_err(), "line 2 is not a rule");
        assert!(FileSelection::parse(r#"{"exclude": "[a"}"#).unwrap_err().contains("invalid pattern"));
    }

    #[test]
    fn the_ignore_files_above_selected_files_are_selected() {
        let selection = select("-* +a/b/*.csv");
        for folder in ["", "a/", "a/b/", "a/b/c/"] {
            assert!(selection.contains(&format!("{folder}{IGNORE_FILE}")), "{folder}");
        }
        assert!(!selection.contains("other/.braidignore") && !select("-raw").contains("raw/.braidignore"));
    }

    proptest! {
        #[test]
        fn no_selected_path_is_outside_the_beginnings_or_in_a_skipped_directory(
            rules in r"(-\* )?([-+]([ab]{1,2}|\*|\*\*|\?|\{a,b\})(/([ab]|\*|\*\*|\*b)){0,2}/? ){0,4}",
            path in r"([ab]{1,2}/){0,3}([ab]{1,2}|\.braidignore)",
        ) {
            let selection = select(&rules);
            if selection.contains(&path) {
                prop_assert!(selection.list_beginnings().iter().any(|beginning| path.starts_with(*beginning)));
                prop_assert_eq!(selection.find_skipped_around(&path), None);
            }
        }
    }
}
