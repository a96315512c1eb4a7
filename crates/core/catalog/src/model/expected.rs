//! The state that a request expects. The plan that is published is compared with it, so nothing else can land.

use braid_types::{BranchName, Code, CommitId, Error, IdentityHasher, Reason, Result};

/// What the caller has seen. A part that is `None` may be anything.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExpectedBranchState {
    /// The head of the branch that changes, or the commit of the tag.
    pub head: Option<CommitId>,
    /// The commit that the source names.
    pub source: Option<CommitId>,
    /// The [digest](crate::operation::read::digest::digest_changes) of the changes that a commit takes, or that are discarded.
    pub changes: Option<String>,
}

/// A number of changes with their digest.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ChangeDigest {
    /// The number of paths.
    pub count: u64,
    state: [u8; 32],
}

impl ExpectedBranchState {
    /// Adds it to a request's identity. A request that expects nothing keeps its identity.
    pub(crate) fn identify(&self, hasher: IdentityHasher) -> IdentityHasher {
        if *self == Self::default() {
            return hasher;
        }
        let [head, source] = [self.head, self.source].map(|id| id.map(|id| id.to_hex()).unwrap_or_default());
        hasher.strings(&[head, source, self.changes.clone().unwrap_or_default()])
    }
}

impl ChangeDigest {
    /// Adds a path with the identity of its new object; that of a removed one is empty.
    pub(crate) fn add(&mut self, path: &[u8], identity: &[u8]) {
        self.state = IdentityHasher::new().bytes(&self.state).bytes(path).bytes(identity).finish();
        self.count += 1;
    }

    /// Returns the digest in hexadecimal.
    pub fn to_hex(&self) -> String {
        hex::encode(self.state)
    }
}

/// Refuses a ref that does not name the expected commit.
pub(crate) fn check_unmoved(name: &str, found: CommitId, expected: CommitId) -> Result<()> {
    if found == expected {
        return Ok(());
    }
    let [found, expected] = format_distinct_commits(found, expected);
    let message = format!(
        "'{name}' is at commit {found}, not at the expected {expected}: review its new commits, and try again"
    );
    Err(Error::new(Code::PreconditionFailed, name, message).with_reason(Reason::UnexpectedState))
}

/// Returns the refusal of uncommitted changes that have another digest than the expected one.
pub(crate) fn unexpected_changes(branch: &BranchName) -> Error {
    let message = format!(
        "the uncommitted changes of branch '{branch}' are not the expected ones, so nothing was discarded: review them again"
    );
    Error::new(Code::PreconditionFailed, branch.as_str(), message).with_reason(Reason::UnexpectedState)
}

/// Returns two different commits as a message names them: short, unless they would then look the same.
pub fn format_distinct_commits(one: CommitId, other: CommitId) -> [String; 2] {
    if one.short() == other.short() { [one.to_hex(), other.to_hex()] } else { [one.short(), other.short()] }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commits_are_shortened_unless_they_differ_only_later() {
        let refusal = |expected| {
            check_unmoved("main", CommitId::from_bytes([1; 32]), CommitId::from_bytes(expected)).unwrap_err()
        };
        assert!(
            refusal([2; 32]).message().contains("commit 010101010101, not at the expected 020202020202:")
        );
        let mut mistyped = [1; 32];
        mistyped[31] = 2;
        assert!(refusal(mistyped).message().contains(&hex::encode(mistyped)));
    }
}
