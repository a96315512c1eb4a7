//! What makes a check guard less than it seems to. What is certainly a mistake is refused, and the rest is warned of.

use braid_types::{BranchName, PathPattern};

use super::{RequiredCheck, Rule, TABLES};
use crate::action::is_name;
use crate::hook::{Hook, Kind, Source};
use crate::script::script_warnings;

impl RequiredCheck {
    /// Refuses a check that is about to be set. One that is stored still runs.
    pub(super) fn refuse_mistakes(&self) -> Result<(), String> {
        if !is_name(&self.name, |first| first.is_ascii_alphanumeric(), "-. ") {
            return Err("its name must be 2 to 256 letters, digits, '_', '-', '.' and blanks".to_owned());
        }
        if let Some(text) = self.branches.iter().map(PathPattern::as_str).find(|text| !may_match_branch(text))
        {
            return Err(format!(
                "no branch can match '{text}': a pattern has letters, digits, '_', '-', '.', '*' and '?', \
                 and several are a list such as [main, release-*]"
            ));
        }
        match self.paths().into_iter().find(|text| text.contains("/,") || text.contains("*,")) {
            Some(text) => Err(format!("'{text}' is read as one path: {}", self.how_to_list())),
            None => Ok(()),
        }
    }

    /// Returns a sentence for each part that is probably not what its author meant.
    pub fn warnings(&self) -> Vec<String> {
        let mut doubts = Vec::new();
        for path in self.paths() {
            doubts.extend(self.doubt_of_path(path).map(|doubt| format!("'{path}' {doubt}")));
        }
        for (key, names) in [("users", self.users()), ("groups", self.groups())] {
            // The name of a person may have blanks within it.
            let joined = names.iter().filter(|name| name.contains(',') || name.trim() != name.as_str());
            doubts.extend(joined.map(|name| read_as_one(key, name)));
        }
        doubts.extend(self.doubts_of_rule());
        doubts.into_iter().map(|doubt| format!("check '{}': {doubt}", self.name)).collect()
    }

    fn has_prefix(&self) -> bool {
        matches!(self.rule, Rule::MaxDeleted { .. } | Rule::Quota { .. })
    }

    fn how_to_list(&self) -> &'static str {
        if self.has_prefix() { "give each prefix a check of its own" } else { "list several as [hr/, ml/]" }
    }

    fn doubt_of_path(&self, path: &str) -> Option<String> {
        let (first, rest) = path.split_once('/').unwrap_or_default();
        let table = path.strip_prefix(TABLES).map(|name| name.trim_end_matches('/'));
        let is_separator = |after: &str| after.starts_with(char::is_alphanumeric);
        Some(if path.contains(',') || path.contains("/ ") {
            format!("is read as one path: {}", self.how_to_list())
        } else if path.trim() != path {
            "begins or ends with a blank, which is part of the path".to_owned()
        } else if path.contains("//") || path.split('/').any(|name| name == "." || name == "..") {
            "has '//', '.' or '..', which match only themselves".to_owned()
        } else if path.split('\\').skip(1).any(is_separator) {
            "has a '\\', but directories are separated by '/'".to_owned()
        } else if self.has_prefix() && path.contains(['?', '[', '{']) {
            "is matched as it is written: a prefix has no wildcards".to_owned()
        } else if path.starts_with(['!', '^']) || path.ends_with('$') || path.contains('[') {
            "has characters that match only themselves: the wildcards are '*', '**' and '?'".to_owned()
        } else if self.branches.iter().any(|branch| branch.as_str() == first) {
            format!("begins with the name of a branch, but paths are within the branch, as in '{rest}'")
        } else if table.is_some() && matches!(self.rule, Rule::ParquetSchema(_)) {
            "holds the catalog's Iceberg tables, whose files this check does not read".to_owned()
        } else {
            let name = table.filter(|name| name.contains('.') && !name.contains('/'))?;
            format!("is not where the table '{name}' is: write '{TABLES}{}'", name.replace('.', "/"))
        })
    }

    fn doubts_of_rule(&self) -> Vec<String> {
        let is_joined = |text: &&String| text.contains(',');
        match &self.rule {
            Rule::MaxDeleted { percent, .. } if *percent >= 100.0 => {
                vec!["'percent: 100' lets everything be deleted".to_owned()]
            }
            Rule::Approvals { approvers, .. } if approvers.count == 0 && !approvers.are_anyone() => {
                vec!["'count: 0' needs no approval from those whom it names".to_owned()]
            }
            Rule::FileEndings(_, endings) => {
                endings.iter().filter(is_joined).map(|ending| read_as_one("allow", ending)).collect()
            }
            Rule::Attributes(_, required) | Rule::CommitMetadata(required) => {
                required.0.keys().filter(is_joined).map(|key| read_as_one("require", key)).collect()
            }
            Rule::Hook(Hook { kind: Kind::Lua { source: Source::Text(script), dialect, .. }, .. }) => {
                script_warnings(script, *dialect)
            }
            _ => Vec::new(),
        }
    }
}

fn read_as_one(key: &str, text: &str) -> String {
    format!("'{text}' in '{key}' is read as one value, with its commas and blanks: list several as [a, b]")
}

/// Returns whether a pattern matches a valid name if each wildcard stands for a letter.
fn may_match_branch(pattern: &str) -> bool {
    BranchName::new(pattern.replace(['*', '?'], "a")).is_ok()
}
