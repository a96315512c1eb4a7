//! API-independent requests and their expected responses.

use std::ops::RangeInclusive;

/// A request, with its label and expected response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Call {
    /// The label in tables.
    pub(crate) kind: &'static str,
    pub(crate) request: Request,
    pub(crate) expected: Expected,
}

/// A request. `at` is a ref: a branch with its uncommitted changes, or `BRANCH@` for its committed state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Request {
    /// A no-op, which measures the overhead of a call.
    Empty,
    /// Reads an object's metadata.
    Stat {
        at: String,
        path: String,
    },
    /// Reads an object's metadata and the location of its data.
    Locate {
        at: String,
        path: String,
    },
    /// Lists one page.
    List(List),
    /// Lists all pages under a prefix.
    ListAll {
        at: String,
        prefix: String,
    },
    /// Uploads an object of `bytes` identical bytes through the server, or directly to the store if the
    /// server accepts no data.
    Put {
        branch: String,
        path: String,
        bytes: usize,
        fill: u8,
    },
    /// Uploads an object directly to the store through a presigned URL.
    PutPresigned {
        branch: String,
        path: String,
        bytes: usize,
        fill: u8,
    },
    /// Copies one object to several paths.
    Copy {
        branch: String,
        source: String,
        paths: Vec<String>,
    },
    /// Sets an object's user metadata.
    Describe {
        branch: String,
        path: String,
    },
    Delete {
        branch: String,
        path: String,
    },
    Move {
        branch: String,
        from: String,
        to: String,
    },
    /// Moves a directory. Both paths end with a slash.
    MoveDirectory {
        branch: String,
        from: String,
        to: String,
    },
    CreateBranch {
        name: String,
        source: String,
    },
    /// Deletes all branches with this name prefix.
    DeleteBranches {
        prefix: String,
    },
    CreateTag {
        name: String,
        source: String,
    },
    DeleteTag {
        name: String,
    },
    Commit {
        branch: String,
    },
    Merge {
        source: String,
        into: String,
    },
    /// Lists all pages of a diff.
    Diff {
        left: String,
        right: String,
    },
    /// Lists the newest commits.
    Log {
        at: String,
        amount: u32,
    },
    /// Imports a bucket's objects into a directory and waits for completion.
    Import {
        branch: String,
        from: String,
        to: String,
    },
}

/// A request for one page of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct List {
    pub(crate) at: String,
    pub(crate) prefix: String,
    /// Exclusive start of the page; empty to start at the beginning.
    pub(crate) after: String,
    pub(crate) amount: u32,
    /// Whether each directory is listed as one item.
    pub(crate) directories: bool,
}

/// A server's response.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Answer {
    /// Number of items returned or affected.
    pub(crate) items: u64,
    /// Paths of the first and the last item.
    pub(crate) ends: Option<(String, String)>,
    /// Size of the object.
    pub(crate) bytes: Option<u64>,
}

/// The expected response.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Expected {
    /// No error.
    #[default]
    Success,
    /// An object of this size.
    Object { path: String, bytes: u64 },
    /// An item count in this range.
    Items(RangeInclusive<u64>),
    /// A page with this item count and these first and last paths.
    Page { items: u64, first: String, last: String },
}

/// A failed call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Failure {
    /// The call returned an error.
    #[error("{0}")]
    Error(String),
    /// The server does not have what the call names.
    #[error("{0}")]
    NotFound(String),
    /// The response was wrong, which invalidates the measurement.
    #[error("wrong answer: {0}")]
    Wrong(String),
}

impl Failure {
    #[expect(clippy::needless_pass_by_value, reason = "it is handed to `map_err` as it is")]
    pub(crate) fn error(reason: impl ToString) -> Self {
        Self::Error(reason.to_string())
    }
}

impl Call {
    pub(crate) fn new(kind: &'static str, request: Request, expected: Expected) -> Self {
        Self { kind, request, expected }
    }

    /// Creates a setup call.
    pub(crate) fn preparing(request: Request) -> Self {
        Self::new("preparation", request, Expected::Success)
    }
}

impl Answer {
    pub(crate) fn object(path: String, bytes: u64) -> Self {
        Self { items: 1, ends: Some((path.clone(), path)), bytes: Some(bytes) }
    }

    pub(crate) fn items(items: usize) -> Self {
        Self { items: items as u64, ends: None, bytes: None }
    }

    /// Creates the response of a listing with these paths, in order.
    pub(crate) fn list<'a>(mut paths: impl Iterator<Item = &'a str>) -> Self {
        let Some(first) = paths.next() else { return Self::default() };
        let (mut items, mut last) = (1, first);
        for path in paths {
            (items, last) = (items + 1, path);
        }
        Self { items, ends: Some((first.to_owned(), last.to_owned())), bytes: None }
    }

    /// Combines this page with the next one.
    pub(crate) fn followed_by(self, next: Self) -> Self {
        let ends = match (self.ends, next.ends) {
            (Some((first, _)), Some((_, last))) => Some((first, last)),
            (one, other) => one.or(other),
        };
        Self { items: self.items + next.items, ends, bytes: None }
    }
}

impl Expected {
    /// # Errors
    /// [`Failure::Wrong`] if the response does not match.
    pub(crate) fn check(&self, answer: &Answer) -> Result<(), Failure> {
        let right = match self {
            Self::Success => true,
            Self::Object { path, bytes } => {
                answer.bytes == Some(*bytes) && answer.ends.as_ref().is_some_and(|(first, _)| first == path)
            }
            Self::Items(items) => items.contains(&answer.items),
            Self::Page { items, first, last } => {
                let ends = answer.ends.as_ref().map(|(first, last)| (first.as_str(), last.as_str()));
                answer.items == *items && (*items == 0 || ends == Some((first, last)))
            }
        };
        right.then_some(()).ok_or_else(|| Failure::Wrong(format!("expected {self:?}, got {answer:?}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(paths: &[&str]) -> Answer {
        Answer::list(paths.iter().copied())
    }

    #[test]
    fn pages_in_a_row_are_one_list() {
        let list = page(&["a", "b"]).followed_by(page(&["c"])).followed_by(page(&[]));
        assert_eq!(list, page(&["a", "b", "c"]));
        assert_eq!(page(&[]).followed_by(page(&["a"])), page(&["a"]));
    }

    #[test]
    fn wrong_answers_are_found() {
        let object = |path: &str, bytes| Expected::Object { path: path.into(), bytes };
        let answer = Answer::object("a".into(), 6);
        assert_eq!(object("a", 6).check(&answer), Ok(()));
        for other in [object("b", 6), object("a", 5), Expected::Items(2..=3)] {
            assert!(matches!(other.check(&answer), Err(Failure::Wrong(_))), "{other:?}");
        }
        let expected = |items, first: &str, last: &str| {
            Expected::Page { items, first: first.into(), last: last.into() }.check(&page(&["a", "b"]))
        };
        assert_eq!(expected(2, "a", "b"), Ok(()));
        for (items, first, last) in [(1, "a", "b"), (2, "b", "b"), (2, "a", "a"), (0, "", "")] {
            assert!(expected(items, first, last).is_err(), "{items} {first} {last}");
        }
    }
}
