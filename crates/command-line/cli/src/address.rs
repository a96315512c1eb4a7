//! Addresses: `braid://repository/ref/path`.
//!
//! The path is everything after the second slash, byte for byte. An address's type determines its required
//! and optional parts, so a command receives only addresses that it can use.

mod named;
#[cfg(test)]
mod tests;
pub(crate) mod typed;

use std::fmt;
use std::str::FromStr;

use braid_types::{
    BranchName, Error, ObjectPath, PathPrefix, PullId, RefExpression, RepositoryName, TagName, content_type,
};

pub(crate) use self::named::{Named, NamedBranch, NamedRef};

pub(crate) const SCHEME: &str = "braid://";

/// A location in a repository: a ref and a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Address<R, P> {
    pub(crate) repository: RepositoryName,
    pub(crate) reference: R,
    pub(crate) path: P,
}

/// A ref, without a path.
pub(crate) type RefAddress = Address<RefExpression, NoPath>;
/// A branch, without a path.
pub(crate) type BranchAddress = Address<BranchName, NoPath>;
/// A tag.
pub(crate) type TagAddress = Address<TagName, NoPath>;
/// A pull request.
pub(crate) type PullAddress = Address<PullId, NoPath>;
/// One object at a ref.
pub(crate) type ObjectAddress = Address<RefExpression, ObjectPath>;
/// One object on a branch.
pub(crate) type BranchObjectAddress = Address<BranchName, ObjectPath>;
/// A prefix at a ref; the prefix may be empty.
pub(crate) type TreeAddress = Address<RefExpression, PathPrefix>;
/// A prefix on a branch; the prefix may be empty.
pub(crate) type BranchTreeAddress = Address<BranchName, PathPrefix>;

/// A whole repository: `braid://repository`, or its bare name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RepositoryAddress(pub(crate) RepositoryName);

/// A whole repository, or the name of one of its branches or tags.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RepositoryOrName {
    pub(crate) repository: RepositoryName,
    pub(crate) name: Option<String>,
}

/// Placeholder for the path of an address that has none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NoPath;

/// An error from parsing an address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum AddressError {
    /// The scheme is missing or wrong.
    #[error("an address looks like braid://repository/ref/path")]
    Scheme,
    /// The repository is missing.
    #[error("the repository is missing: braid://repository/ref/path")]
    NoRepository,
    /// The ref is missing.
    #[error("the {what} is missing: braid://{repository}/<{what}>")]
    NoReference {
        /// The repository.
        repository: String,
        /// The required kind of ref.
        what: &'static str,
    },
    /// The path is missing.
    #[error("the path is missing: braid://{repository}/{reference}/<path>")]
    NoPath {
        /// The repository.
        repository: String,
        /// The ref.
        reference: String,
    },
    /// The name of a file stands in the place of the ref.
    #[error("the ref is missing before '{path}': try braid://{repository}/main/{path}")]
    PathWithoutRef {
        /// The repository.
        repository: String,
        /// The file's name.
        path: String,
    },
    /// The name of a new ref has a slash.
    #[error("the name of a {what} cannot have '/': try braid://{repository}/{instead}")]
    SlashInName {
        /// The repository.
        repository: String,
        /// The kind of ref.
        what: &'static str,
        /// A name that it can have.
        instead: String,
    },
    /// A local path is given to a command that only works on the server.
    #[error(
        "an address looks like braid://repository/ref/path; `braid put` uploads local files, and `braid get` downloads them"
    )]
    Local,
    /// A path is given where none is allowed.
    #[error("no path is allowed here, but '{path}' was given")]
    Path {
        /// The path.
        path: String,
    },
    /// The address has more than a repository.
    #[error("only a repository can be named here: braid://{repository}")]
    MoreThanRepository {
        /// The repository.
        repository: String,
    },
    /// A ref is empty.
    #[error("it must not be empty")]
    Blank,
    /// A ref has a slash, and is no address.
    #[error("give a ref such as 'main', or its address: braid://repository/main")]
    NoRefOrAddress,
    /// The ref between two slashes is empty.
    #[error("the ref between the last two slashes is empty: the whole repository is braid://{repository}")]
    EmptyReference {
        /// The repository.
        repository: String,
    },
    /// A branch is needed.
    #[error("a branch is needed here: {0}")]
    Branch(Error),
    /// A part of the address is invalid.
    #[error(transparent)]
    Part(#[from] Error),
}

/// The part of an address between its first and second slash.
pub(crate) trait ReferencePart: Sized {
    const WHAT: &'static str;
    fn read(text: &str) -> Result<Self, AddressError>;
}

/// The part of an address after its second slash.
pub(crate) trait PathPart: Sized {
    /// Parses the path. Returns `None` if a required path is missing.
    fn read(text: &str) -> Result<Option<Self>, AddressError>;
}

impl ReferencePart for RefExpression {
    const WHAT: &'static str = "ref";

    fn read(text: &str) -> Result<Self, AddressError> {
        Ok(Self::parse(text)?)
    }
}

impl ReferencePart for BranchName {
    const WHAT: &'static str = "branch";

    fn read(text: &str) -> Result<Self, AddressError> {
        Self::new(text).map_err(AddressError::Branch)
    }
}

impl ReferencePart for TagName {
    const WHAT: &'static str = "tag";

    fn read(text: &str) -> Result<Self, AddressError> {
        Ok(Self::new(text)?)
    }
}

/// A name or a pattern of names, which the server checks.
impl ReferencePart for String {
    const WHAT: &'static str = "ref";

    fn read(text: &str) -> Result<Self, AddressError> {
        Ok(text.to_owned())
    }
}

impl ReferencePart for PullId {
    const WHAT: &'static str = "pull request";

    fn read(text: &str) -> Result<Self, AddressError> {
        Ok(text.parse()?)
    }
}

impl PathPart for NoPath {
    fn read(text: &str) -> Result<Option<Self>, AddressError> {
        if text.is_empty() { Ok(Some(Self)) } else { Err(AddressError::Path { path: text.to_owned() }) }
    }
}

impl PathPart for PathPrefix {
    fn read(text: &str) -> Result<Option<Self>, AddressError> {
        Ok(Some(Self::new(text)?))
    }
}

impl PathPart for ObjectPath {
    fn read(text: &str) -> Result<Option<Self>, AddressError> {
        if text.is_empty() { Ok(None) } else { Ok(Some(Self::existing(text)?)) }
    }
}

impl<R: ReferencePart, P: PathPart> FromStr for Address<R, P> {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        let parts = split(text)?;
        let repository = RepositoryName::new(parts.repository)?;
        if parts.reference.is_empty() {
            return Err(AddressError::NoReference { repository: repository.to_string(), what: R::WHAT });
        }
        let reference = R::read(parts.reference)?;
        let path = P::read(parts.path)?.ok_or_else(|| missing_path(&parts))?;
        Ok(Self { repository, reference, path })
    }
}

/// A name with the extension of a file, unlike `v1.0`, is more probably the path.
fn missing_path(parts: &Parts<'_>) -> AddressError {
    let (repository, reference) = (parts.repository.to_owned(), parts.reference.to_owned());
    match content_type::by_path(&reference) {
        Some(_) => AddressError::PathWithoutRef { repository, path: reference },
        None => AddressError::NoPath { repository, reference },
    }
}

/// Parses the address of a branch or a tag that is to be created.
pub(crate) fn new_ref<R: ReferencePart>(text: &str) -> Result<Address<R, NoPath>, AddressError> {
    match text.parse() {
        Err(AddressError::Path { path }) => {
            let Parts { repository, reference, .. } = split(text)?;
            let instead = format!("{reference}-{}", path.trim_end_matches('/').replace('/', "-"));
            Err(AddressError::SlashInName { repository: repository.to_owned(), what: R::WHAT, instead })
        }
        parsed => parsed,
    }
}

/// Parses an address where other tools also take a local path.
pub(crate) fn never_local<R: ReferencePart>(text: &str) -> Result<Address<R, PathPrefix>, AddressError> {
    if text.contains("://") { text.parse() } else { Err(AddressError::Local) }
}

impl FromStr for RepositoryAddress {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        if !text.contains('/') {
            return Ok(Self(RepositoryName::new(text)?));
        }
        let parts = split(text)?;
        let repository = RepositoryName::new(parts.repository)?;
        // This is what unset variables make of `braid://lake/$BRANCH/$PREFIX`.
        if parts.reference.is_empty() && text.ends_with("//") {
            return Err(AddressError::EmptyReference { repository: repository.to_string() });
        }
        if parts.reference.is_empty() && parts.path.is_empty() {
            return Ok(Self(repository));
        }
        Err(AddressError::MoreThanRepository { repository: repository.to_string() })
    }
}

impl FromStr for RepositoryOrName {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        if let Ok(BranchAddress { repository, reference, .. }) = text.parse() {
            return Ok(Self { repository, name: Some(reference.to_string()) });
        }
        match text.parse() {
            Err(AddressError::MoreThanRepository { .. }) => {
                let TagAddress { repository, reference, .. } = text.parse()?;
                Ok(Self { repository, name: Some(reference.to_string()) })
            }
            other => other.map(|RepositoryAddress(repository)| Self { repository, name: None }),
        }
    }
}

/// Returns `path` as a directory, adding the final slash if it is missing. The empty path is the root.
pub(crate) fn directory(path: &PathPrefix) -> Result<PathPrefix, Error> {
    if path.is_empty() || path.as_str().ends_with('/') {
        return Ok(path.clone());
    }
    PathPrefix::new(format!("{path}/"))
}

/// Returns the ends of a range as Git writes it: `v1..main` or `v1...main`. A ref with a time has two dots too.
pub(crate) fn split_range(text: &str) -> Option<(&str, &str)> {
    let (from, to) = text.split_once("..").filter(|(from, _)| !from.ends_with('@'))?;
    Some((from, to.trim_start_matches('.')))
}

struct Parts<'a> {
    repository: &'a str,
    reference: &'a str,
    path: &'a str,
}

fn split(text: &str) -> Result<Parts<'_>, AddressError> {
    let rest = text.strip_prefix(SCHEME).ok_or(AddressError::Scheme)?;
    let (repository, rest) = rest.split_once('/').unwrap_or((rest, ""));
    if repository.is_empty() {
        return Err(AddressError::NoRepository);
    }
    let (reference, path) = rest.split_once('/').unwrap_or((rest, ""));
    Ok(Parts { repository, reference, path })
}

impl<R: fmt::Display, P: fmt::Display> fmt::Display for Address<R, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}/{}{}", self.repository, self.reference, OnPath(&self.path))
    }
}

impl fmt::Display for RepositoryAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}", self.0)
    }
}

impl fmt::Display for NoPath {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        Ok(())
    }
}

/// Displays a path with its leading slash, or nothing if there is no path.
struct OnPath<'a, P>(&'a P);

impl<P: fmt::Display> fmt::Display for OnPath<'_, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.0.to_string();
        if path.is_empty() { Ok(()) } else { write!(f, "/{path}") }
    }
}
