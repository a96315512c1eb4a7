//! Patterns that select the files to transfer.
//!
//! The rules are those of `aws s3`: everything is included at first, the last pattern that matches decides, and `*` matches any
//! text, slashes too. In addition, a pattern without wildcards names a folder with everything in it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use globset::{GlobBuilder, GlobSet, GlobSetBuilder};

/// The characters that have a meaning in a pattern.
pub(crate) const WILDCARDS: [char; 5] = ['*', '?', '[', '{', '\\'];

/// The effect of a pattern on matching paths.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    /// Excludes them.
    Exclude,
    /// Includes them again.
    Include,
}

impl Action {
    /// Returns the option that asks for it.
    pub(crate) fn name_option(self) -> &'static str {
        match self {
            Self::Exclude => "--exclude",
            Self::Include => "--include",
        }
    }
}

/// Selects the files to transfer. Accepts all by default.
#[derive(Debug, Clone, Default)]
pub(crate) struct Filter {
    patterns: GlobSet,
    /// The rule of each pattern in the set.
    rules: Vec<Arc<Rule>>,
}

/// One option of the command. The clones of a filter share it.
#[derive(Debug)]
struct Rule {
    action: Action,
    pattern: String,
    has_matched: AtomicBool,
}

impl Filter {
    /// Creates a filter from `rules`, in the order given.
    ///
    /// # Errors
    /// The invalid pattern and the reason.
    pub(crate) fn new<'a>(rules: impl IntoIterator<Item = (Action, &'a str)>) -> Result<Self, String> {
        let (mut patterns, mut of_patterns) = (GlobSetBuilder::new(), Vec::new());
        for (action, pattern) in rules {
            let rule =
                Arc::new(Rule { action, pattern: pattern.to_owned(), has_matched: AtomicBool::new(false) });
            for glob in globs(pattern) {
                let glob = GlobBuilder::new(&glob).literal_separator(false).build();
                patterns.add(glob.map_err(|error| format!("invalid pattern '{pattern}': {}", error.kind()))?);
                of_patterns.push(Arc::clone(&rule));
            }
        }
        let patterns = patterns.build().map_err(|error| error.to_string())?;
        Ok(Self { patterns, rules: of_patterns })
    }

    /// Returns whether there are no rules.
    pub(crate) fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }

    /// Returns the rules, in the order given.
    pub(crate) fn list_rules(&self) -> Vec<(Action, &str)> {
        let mut rules: Vec<_> = self.rules.iter().map(|rule| (rule.action, rule.pattern.as_str())).collect();
        rules.dedup();
        rules
    }

    /// Returns whether a rule includes files again, which may be in a folder whose name is excluded.
    pub(crate) fn may_include(&self) -> bool {
        self.rules.iter().any(|rule| rule.action == Action::Include)
    }

    /// Returns whether the file at `path` is transferred. `path` is slash-separated and relative to the
    /// folder or prefix.
    pub(crate) fn accepts(&self, path: &str) -> bool {
        let matching = self.patterns.matches(path);
        matching.iter().for_each(|&index| self.rules[index].has_matched.store(true, Ordering::Relaxed));
        matching.into_iter().max().is_none_or(|last| self.rules[last].action == Action::Include)
    }

    /// Returns the rules that have matched none of the paths so far.
    pub(crate) fn unmatched(&self) -> Vec<(Action, &str)> {
        let unmatched = self.rules.iter().filter(|rule| !rule.has_matched.load(Ordering::Relaxed));
        let mut rules: Vec<_> = unmatched.map(|rule| (rule.action, rule.pattern.as_str())).collect();
        rules.dedup();
        rules
    }
}

/// Expands a pattern into globs.
fn globs(pattern: &str) -> Vec<String> {
    let folder = pattern.trim_end_matches('/');
    if folder.len() < pattern.len() {
        return vec![format!("{folder}/*")];
    }
    match pattern.contains(WILDCARDS) {
        true => vec![pattern.to_owned()],
        false => vec![pattern.to_owned(), format!("{pattern}/*")],
    }
}

#[cfg(test)]
mod tests {
    use super::Action::{Exclude, Include};
    use super::*;

    fn accepted<'a>(rules: &[(Action, &str)], paths: &[&'a str]) -> Vec<&'a str> {
        let filter = Filter::new(rules.iter().copied()).unwrap();
        paths.iter().copied().filter(|path| filter.accepts(path)).collect()
    }

    #[test]
    fn the_last_pattern_that_matches_decides() {
        let paths = ["a.csv", "b/c.csv", "b/c.txt", "d"];
        assert_eq!(accepted(&[], &paths), paths);
        assert_eq!(accepted(&[(Exclude, "*"), (Include, "*.csv")], &paths), ["a.csv", "b/c.csv"]);
        assert_eq!(accepted(&[(Include, "*.csv"), (Exclude, "*")], &paths), [] as [&str; 0]);
        let all_but_one = [(Exclude, "*.csv"), (Include, "b/*"), (Exclude, "*.txt")];
        assert_eq!(accepted(&all_but_one, &paths), ["b/c.csv", "d"]);
    }

    #[test]
    fn patterns_cover_whole_paths() {
        let paths = ["a", "ab", "b/a", "a/b", "[x]", "é\n"];
        assert_eq!(accepted(&[(Exclude, "?")], &paths), ["ab", "b/a", "a/b", "[x]", "é\n"]);
        assert_eq!(accepted(&[(Exclude, "[!b]*")], &paths), ["b/a"]);
        assert_eq!(accepted(&[(Exclude, "*/a")], &paths), ["a", "ab", "a/b", "[x]", "é\n"]);
    }

    #[test]
    fn a_name_without_wildcards_is_a_folder_too() {
        let paths = [".git", ".git/HEAD", ".git/a/b", ".gitignore", "a/.git/HEAD"];
        assert_eq!(accepted(&[(Exclude, ".git")], &paths), [".gitignore", "a/.git/HEAD"]);
        assert_eq!(accepted(&[(Exclude, ".git/")], &paths), [".git", ".gitignore", "a/.git/HEAD"]);
        assert_eq!(accepted(&[(Exclude, "*.git/*")], &paths), [".git", ".gitignore"]);
    }

    #[test]
    fn invalid_patterns_are_named() {
        let error = Filter::new([(Exclude, "[a")]).unwrap_err();
        assert!(error.starts_with("invalid pattern '[a': "), "{error}");
    }
}
