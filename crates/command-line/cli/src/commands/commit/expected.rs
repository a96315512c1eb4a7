//! The state that a change expects, as a user names it.

use std::str::FromStr;

use braid_client::{Client, ExpectedState};
use braid_types::{Code, CommitId, Error, RefExpression, RefKind, RepositoryName};

/// Number of digits in a commit id, and in a digest.
const DIGITS: usize = 64;
/// Minimum number of digits in a shortened commit id.
const FEWEST_DIGITS: usize = 7;

/// A commit id, which may be shortened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CommitName(String);

/// The digest of uncommitted changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Digest(String);

/// What a change expects. A part that is `None` may be anything.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Expectation {
    pub(crate) head: Option<CommitName>,
    pub(crate) source: Option<CommitName>,
    pub(crate) changes: Option<Digest>,
}

fn is_hex(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

impl FromStr for CommitName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, &'static str> {
        match (FEWEST_DIGITS..=DIGITS).contains(&text.len()) && is_hex(text) {
            true => Ok(Self(text.to_owned())),
            false => Err("it must be a commit id or at least its first 7 digits, not a branch or a tag"),
        }
    }
}

impl FromStr for Digest {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, &'static str> {
        match text.len() == DIGITS && is_hex(text) {
            true => Ok(Self(text.to_owned())),
            false => Err("it must be the 64 digits that `braid diff BRANCH --digest` prints"),
        }
    }
}

impl CommitName {
    /// Returns the full id. The server completes a shortened one, so it is refused if a second commit begins with it.
    pub(crate) async fn resolve(
        &self,
        client: &Client,
        repository: &RepositoryName,
    ) -> Result<CommitId, Error> {
        let name = self.0.as_str();
        if let Ok(id) = name.parse::<CommitId>() {
            return Ok(id);
        }
        let refusal = |code: Code, reason: &str| {
            Error::new(code, name, format!("give all {DIGITS} digits of commit '{name}': {reason}"))
        };
        let reference = RefExpression::parse(name)?;
        match Box::pin(client.resolve_ref(repository, &reference)).await {
            Ok(found) if found.kind == RefKind::Commit => Ok(found.commit_id),
            // Whoever creates such a ref would decide what is expected.
            Ok(_) => Err(refusal(Code::InvalidArgument, "a branch or a tag has that name")),
            Err(error) if error.code() == Code::PermissionDenied => {
                Err(refusal(error.code(), error.message()))
            }
            Err(error) => Err(error),
        }
    }
}

impl Expectation {
    /// Returns whether it expects nothing. Such a change uses the calls that every server knows.
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns it as a request has it.
    pub(crate) async fn resolve(
        &self,
        client: &Client,
        repository: &RepositoryName,
    ) -> Result<ExpectedState, Error> {
        let mut state = ExpectedState::default();
        if let Some(head) = &self.head {
            state.head_commit_id = Some(head.resolve(client, repository).await?);
        }
        if let Some(source) = &self.source {
            state.source_commit_id = Some(source.resolve(client, repository).await?);
        }
        state.changes_digest = self.changes.as_ref().map(|digest| digest.0.clone());
        Ok(state)
    }
}
