//! Branch protection against direct changes.

use std::sync::Arc;

use braid_types::{BranchName, Code, Error, IdentityHasher, RepositoryName, Result, limits};

/// A kind of direct change to a branch, as distinguished by protection rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DirectChange {
    /// Staging, or dropping what is staged.
    Write,
    /// Committing what is staged.
    Commit,
}

/// Name patterns of the branches that only merges, reverts, rollbacks and cherry-picks may change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Protection(Arc<[String]>);

impl Protection {
    /// Creates rules from patterns. A pattern consists of letters, digits, `_`, `-`, `.`, `*` (any
    /// characters) and `?` (any one character).
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] names the invalid pattern, [`Code::LimitExceeded`] the exceeded limit.
    pub fn new(patterns: Vec<String>) -> Result<Self> {
        if patterns.len() > limits::PROTECTION_PATTERNS {
            let message = format!(
                "too many patterns ({}): the limit per repository is {}",
                patterns.len(),
                limits::PROTECTION_PATTERNS
            );
            return Err(Error::new(Code::LimitExceeded, "patterns", message));
        }
        patterns.iter().try_for_each(|pattern| check_pattern(pattern))?;
        Ok(Self(patterns.into()))
    }

    /// Creates rules from stored patterns.
    pub fn stored(patterns: Vec<String>) -> Self {
        Self(patterns.into())
    }

    /// Returns the patterns.
    pub fn patterns(&self) -> &[String] {
        &self.0
    }

    /// Returns a revision id that differs for different rules.
    pub fn revision(&self) -> String {
        let patterns: Vec<&str> = self.0.iter().map(String::as_str).collect();
        hex::encode(IdentityHasher::new().string("branch protection").strings(&patterns).finish())
    }

    /// Returns whether a branch is protected.
    pub fn covers(&self, branch: &BranchName) -> bool {
        self.0.iter().any(|pattern| fits(pattern.as_bytes(), branch.as_str().as_bytes()))
    }

    /// Rejects a direct change to a protected branch.
    ///
    /// # Errors
    /// [`Code::ProtectedBranch`].
    pub fn check(&self, repository: &RepositoryName, branch: &BranchName, touch: DirectChange) -> Result<()> {
        if !self.covers(branch) {
            return Ok(());
        }
        let place = format!("protected branch '{branch}' of repository '{repository}'");
        let message = match touch {
            DirectChange::Write => format!("cannot write to {place}: merge into it instead"),
            DirectChange::Commit => format!(
                "cannot commit to {place}: merge into it instead. To commit what is uncommitted there, {LIFT}"
            ),
        };
        Err(Error::new(Code::ProtectedBranch, branch.as_str(), message))
    }
}

/// How to get rid of the changes that a branch had when it was protected.
const LIFT: &str = "lift its protection first; `braid repo protect --remove` does that";

/// Returns the error for a protected branch that must have no uncommitted changes.
pub(crate) fn dirty_and_protected(branch: &BranchName) -> Error {
    let message = format!(
        "branch '{branch}' has uncommitted changes, and is protected. To commit or discard them, {LIFT}"
    );
    Error::new(Code::DirtyBranch, branch.as_str(), message)
}

/// Gives the refusal of a write the advice that fits a reset. Other errors stay as they are.
pub(crate) fn advise_for_reset(error: Error, repository: &RepositoryName) -> Error {
    if error.code() != Code::ProtectedBranch {
        return error;
    }
    let branch = error.subject();
    let message = format!(
        "cannot write to protected branch '{branch}' of repository '{repository}'. To discard what is uncommitted there, {LIFT}"
    );
    Error::new(Code::ProtectedBranch, branch, message)
}

pub(crate) fn check_pattern(pattern: &str) -> Result<()> {
    let known = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.*?".contains(&byte);
    if pattern.is_empty() || pattern.len() > limits::REF_NAME_BYTES || !pattern.bytes().all(known) {
        let message = format!(
            "'{pattern}' is not a valid branch pattern: use 1 to {} letters, digits, '_', '-', '.', '*' and '?'",
            limits::REF_NAME_BYTES
        );
        return Err(Error::new(Code::InvalidArgument, pattern, message));
    }
    Ok(())
}

/// Returns whether a name matches a pattern. A `*` matches as little as possible and grows on a mismatch.
/// Only the last `*` needs backtracking, so the cost is at most the product of the lengths.
pub(crate) fn fits(pattern: &[u8], name: &[u8]) -> bool {
    let (mut at, mut read) = (0, 0);
    let mut last_star: Option<(usize, usize)> = None;
    while read < name.len() {
        match pattern.get(at) {
            Some(b'*') => {
                last_star = Some((at, read));
                at += 1;
            }
            Some(&byte) if byte == b'?' || byte == name[read] => {
                at += 1;
                read += 1;
            }
            _ => match last_star {
                Some((star, taken)) => {
                    last_star = Some((star, taken + 1));
                    (at, read) = (star + 1, taken + 1);
                }
                None => return false,
            },
        }
    }
    pattern[at..].iter().all(|&byte| byte == b'*')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stars_and_question_marks_fit_what_they_stand_for() {
        for (pattern, name, fit) in [
            ("main", "main", true),
            ("main", "main2", false),
            ("*", "anything", true),
            ("release-*", "release-", true),
            ("release-*", "release", false),
            ("*-stable", "v1-stable", true),
            ("a*b*c", "aXbYbZc", true),
            ("a*b*c", "aXbYbZ", false),
            ("v?", "v1", true),
            ("v?", "v", false),
            ("release-1.*", "release-1.2", true),
            ("a.b", "axb", false),
            ("**a", "bba", true),
        ] {
            assert_eq!(fits(pattern.as_bytes(), name.as_bytes()), fit, "{pattern} {name}");
        }
    }

    #[test]
    fn what_is_no_pattern_is_refused_by_name() {
        for wrong in ["", "a/b", "[ab]", "a b", "{a,b}", "é", &"x".repeat(256)] {
            let error = Protection::new(vec![wrong.to_owned()]).unwrap_err();
            assert_eq!((error.code(), error.subject()), (Code::InvalidArgument, wrong));
        }
        let many = vec!["a".to_owned(); limits::PROTECTION_PATTERNS + 1];
        assert_eq!(Protection::new(many).unwrap_err().code(), Code::LimitExceeded);
    }

    #[test]
    fn other_rules_have_another_revision() {
        let revision = |patterns: &[&str]| {
            Protection::new(patterns.iter().map(ToString::to_string).collect()).unwrap().revision()
        };
        assert_eq!(revision(&["a", "b"]), revision(&["a", "b"]));
        assert_ne!(revision(&["a", "b"]), revision(&["ab"]));
        assert_ne!(revision(&[]), revision(&["a"]));
    }
}
