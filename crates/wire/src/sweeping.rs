//! Requests that would destroy the most if a caller forgot a field.
//!
//! Protobuf cannot tell an unset field from an empty or zero one, so the caller must confirm such a value with a flag. The checked
//! requests have no such flag, because a field cannot be forgotten in Rust.

use braid_types::{Code, Error};

use crate::{DeletePath, DeletePrefix, Retention, SetRetention, SwapRetention};

const ZERO_DAYS: &str =
    "a retention of 0 days, which is also that of an unset field, would let a collection delete all history";

/// A request in which the default value of a field destroys data.
pub(crate) trait Sweeping {
    /// What that value would do.
    const EFFECT: &'static str;

    /// Returns whether the request has that value.
    fn is_sweeping(&self) -> bool;
}

/// Refuses a sweeping request unless its `flag` is set.
pub(crate) fn check_confirmed<T: Sweeping>(request: T, flag: &str, is_set: bool) -> Result<T, Error> {
    if is_set || !request.is_sweeping() {
        return Ok(request);
    }
    Err(Error::new(Code::InvalidArgument, flag, format!("{}: set '{flag}' if you mean that", T::EFFECT)))
}

impl Sweeping for DeletePrefix {
    const EFFECT: &'static str = "an empty or unset prefix would delete all objects of the branch";

    fn is_sweeping(&self) -> bool {
        self.prefix.as_str().is_empty()
    }
}

impl Sweeping for DeletePath {
    const EFFECT: &'static str = "an empty or unset path would delete all files of the branch";

    fn is_sweeping(&self) -> bool {
        self.recursive && self.path.is_root()
    }
}

impl Sweeping for SetRetention {
    const EFFECT: &'static str = ZERO_DAYS;

    fn is_sweeping(&self) -> bool {
        has_zero_days(&self.retention)
    }
}

impl Sweeping for SwapRetention {
    const EFFECT: &'static str = ZERO_DAYS;

    fn is_sweeping(&self) -> bool {
        self.retention.as_ref().is_some_and(has_zero_days)
    }
}

fn has_zero_days(retention: &Retention) -> bool {
    retention.default_days == 0 || retention.branches.iter().any(|rule| rule.days == 0)
}

#[cfg(test)]
mod tests {
    use std::fmt::Debug;

    use super::*;
    use crate::proto;

    /// `unmeant` must be refused by the name of `flag`. With the flag it must be read, and be written with the flag again.
    fn assert_needs<T, M>(flag: &str, unmeant: M, set_flag: fn(&mut M))
    where
        T: TryFrom<M, Error = Error> + Into<M> + Debug,
        M: Clone + PartialEq + Debug,
    {
        let mut meant = unmeant.clone();
        set_flag(&mut meant);
        let error = T::try_from(unmeant).unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::InvalidArgument, flag));
        assert_eq!(T::try_from(meant.clone()).unwrap().into(), meant);
    }

    #[test]
    fn a_forgotten_name_does_not_empty_a_branch() {
        let (repository, branch) = ("lake".to_owned(), "main".to_owned());
        let path = proto::DeletePathRequest {
            repository: repository.clone(),
            branch: branch.clone(),
            recursive: true,
            ..Default::default()
        };
        assert_needs::<DeletePath, _>("allow_root", path, |path| path.allow_root = true);
        let prefix = proto::DeletePrefixRequest { repository, branch, ..Default::default() };
        assert_needs::<DeletePrefix, _>("allow_empty_prefix", prefix, |prefix| {
            prefix.allow_empty_prefix = true;
        });
    }

    #[test]
    fn forgotten_days_do_not_expire_all_history() {
        for (default_days, days) in [(0, 7), (7, 0)] {
            let branches = vec![proto::BranchRetention { branch: "main".to_owned(), days }];
            let (repository, retention) = ("lake", Some(proto::Retention { default_days, branches }));
            let set = proto::SetRetentionRequest {
                repository: repository.to_owned(),
                retention: retention.clone(),
                ..Default::default()
            };
            assert_needs::<SetRetention, _>("allow_zero_days", set, |set| set.allow_zero_days = true);
            let swap = proto::SwapRetentionRequest {
                repository: repository.to_owned(),
                retention,
                ..Default::default()
            };
            assert_needs::<SwapRetention, _>("allow_zero_days", swap, |swap| swap.allow_zero_days = true);
        }
    }
}
