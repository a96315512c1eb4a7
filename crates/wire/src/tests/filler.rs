//! Valid values for the fields that a test does not name, so that a new field in the contract changes no test.

use std::collections::BTreeMap;

use braid_types::{
    BranchName, CommitId, ConsumerName, DiffMode, ErasureId, EventKind, FilePath, FsckProgress, ImportId,
    MetarangeId, ObjectPath, PathPattern, PathPrefix, Position, PullId, RefExpression, RepositoryId,
    RepositoryName, TagName, Time, WatchFrom,
};

use crate::field::Field;
use crate::{FsckEvent, HeadChange, Object, Secret, Subject, proto};

/// A type with some valid value. The macros `message!` and `enumeration!` implement it.
pub(crate) trait Filler {
    fn make() -> Self;
}

/// Returns some valid value, as the base of a struct expression: `Merge { squash: true, ..fill() }`.
pub(crate) fn fill<T: Filler>() -> T {
    T::make()
}

fn parse<T: Field<Wire = String>>(text: &str) -> T {
    T::read(text.to_owned()).unwrap()
}

macro_rules! fillers {
    ($($($name:ty),+ => $value:expr;)*) => {$($(
        impl Filler for $name {
            fn make() -> Self {
                $value
            }
        }
    )+)*};
}

fillers! {
    bool, i32, u32, u64, String, BTreeMap<String, String>, Time, WatchFrom => Self::default();
    RepositoryName, BranchName, TagName, ConsumerName, RefExpression, EventKind, Secret => parse("name");
    ObjectPath, FilePath, PathPrefix, PathPattern => parse("path");
    RepositoryId, CommitId, ErasureId, ImportId, MetarangeId, PullId => Self::from_bytes([1; _]);
    DiffMode => Self::ThreeDot;
    FsckEvent => Self::Progress(FsckProgress::make());
    HeadChange => Self::Commit(fill());
    Position => Self { feed: 1, offset: 1, after: None };
    Subject => Self::User(fill());
    Object => Self::read(proto::Object {
        path: "path".into(),
        mtime: Some(Default::default()),
        ..Default::default()
    })
    .unwrap();
}

impl<T> Filler for Option<T> {
    fn make() -> Self {
        None
    }
}

impl<T> Filler for Vec<T> {
    fn make() -> Self {
        Self::new()
    }
}
