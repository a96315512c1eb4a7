//! A ref of a repository that the command knows already: `main`, or `braid://lake/main`.

use std::fmt::Display;
use std::str::FromStr;

use braid_types::{BranchName, PathPrefix, RefExpression, RepositoryName};

use super::{Address, AddressError, ReferencePart, SCHEME};
use crate::failure::Failure;

/// A ref that is given by its name or by its address. It can be had only by naming the repository that it must be in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Named<R> {
    /// `None` if it is given by its name.
    place: Option<Box<RepositoryAndPath>>,
    reference: Box<R>,
}

/// What an address has beside its ref.
#[derive(Debug, Clone, PartialEq, Eq)]
struct RepositoryAndPath {
    repository: RepositoryName,
    path: PathPrefix,
    typed: String,
}

/// Any ref.
pub(crate) type NamedRef = Named<RefExpression>;
/// A branch.
pub(crate) type NamedBranch = Named<BranchName>;

impl<R: ReferencePart> FromStr for Named<R> {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        if text.starts_with(SCHEME) {
            let Address { repository, reference, path } = text.parse()?;
            let place = RepositoryAndPath { repository, path, typed: text.to_owned() };
            return Ok(Self { place: Some(Box::new(place)), reference: Box::new(reference) });
        }
        if text.is_empty() {
            return Err(AddressError::Blank);
        }
        if text.contains('/') {
            return Err(AddressError::NoRefOrAddress);
        }
        Ok(Self { place: None, reference: Box::new(R::read(text)?) })
    }
}

impl<R> Named<R> {
    /// Returns the repository that its address names.
    pub(crate) fn repository(&self) -> Option<&RepositoryName> {
        self.place.as_ref().map(|place| &place.repository)
    }

    /// Returns the ref.
    ///
    /// # Errors
    /// [`Failure::Usage`] if its address names another repository, or has a path.
    pub(crate) fn within(self, repository: &impl Display) -> Result<R, Failure> {
        self.beside(repository, &PathPrefix::default())
    }

    /// Like [`Self::within`], but the address may repeat `path`, which the command works on.
    pub(crate) fn beside(self, repository: &impl Display, path: &PathPrefix) -> Result<R, Failure> {
        let Some(place) = self.place else { return Ok(*self.reference) };
        let RepositoryAndPath { repository: other, path: given, typed } = *place;
        let refusal = if other.as_str() != repository.to_string() {
            format!("'{typed}' is in repository '{other}', but a ref of '{repository}' is needed here")
        } else if given.is_empty() || given == *path {
            return Ok(*self.reference);
        } else if path.is_empty() {
            format!("no path is allowed here, but '{typed}' has the path '{given}'")
        } else {
            format!("'{typed}' must have the path '{path}', or none")
        };
        Err(Failure::Usage(refusal))
    }

    /// Does [`Self::within`] for an argument that may be left out.
    pub(crate) fn optional(named: Option<Self>, repository: &RepositoryName) -> Result<Option<R>, Failure> {
        named.map(|named| named.within(repository)).transpose()
    }

    /// Does [`Self::within`] for an argument that may be repeated.
    pub(crate) fn all(named: Vec<Self>, repository: &RepositoryName) -> Result<Vec<R>, Failure> {
        named.into_iter().map(|named| named.within(repository)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, path: &str) -> Result<String, String> {
        let named: NamedRef = text.parse().map_err(|error: AddressError| error.to_string())?;
        let reference = named.beside(&RepositoryName::new("lake").unwrap(), &PathPrefix::new(path).unwrap());
        reference.map(|reference| reference.to_string()).map_err(|failure| failure.to_string())
    }

    #[test]
    fn a_name_and_its_address_are_the_same_ref() {
        for text in ["main~1", "braid://lake/main~1", "braid://lake/main~1/", "braid://lake/main~1/data/"] {
            assert_eq!(read(text, "data/").as_deref(), Ok("main~1"));
        }
    }

    #[test]
    fn no_part_of_an_address_is_ignored() {
        for (text, path, reason) in [
            ("braid://pond/main", "", "is in repository 'pond', but a ref of 'lake' is needed"),
            ("braid://lake/main/a", "", "no path is allowed here"),
            ("braid://lake/main/a", "b", "must have the path 'b'"),
            ("braid://lake/", "", "the ref is missing"),
            ("lake/main", "", "or its address"),
            ("", "", "must not be empty"),
        ] {
            assert!(read(text, path).unwrap_err().contains(reason), "{text}: {:?}", read(text, path));
        }
    }
}
