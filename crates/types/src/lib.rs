//! The words of Braid as types: names, ids, paths, entries, commits, ref expressions and errors. No I/O.

mod clock;
mod commit;
pub mod content_type;
mod diff;
mod entry;
mod error;
mod gc;
mod hash;
mod id;
pub mod limits;
mod name;
mod path;
mod pattern;
mod progress;
mod pull_id;
mod random;
mod reference;
mod reset;
mod time;
pub mod xid;

pub use clock::{Clock, ManualClock, SystemClock};
pub use commit::{COMMIT_VERSION, Commit};
pub use diff::{DiffMode, PrefixChanges};
pub use entry::{AddressType, Entry, check_metadata};
pub use error::{Code, Error, GrpcStatus, Result};
pub use gc::{Garbage, GcOptions, GcPlan, GcShare, GcState, GcStatus};
pub use hash::IdentityHasher;
pub use id::{
    CommitId, ImportId, Incarnation, LayerId, MetarangeId, RangeId, RepositoryId, RequestId, StagingToken,
};
pub use name::{BranchName, RepositoryName, TagName};
pub use path::{ObjectPath, PathPrefix};
pub use pattern::PathPattern;
pub use progress::{FsckProgress, PackProgress, RefsProgress};
pub use pull_id::PullId;
pub use random::{Random, SeededRandom, SystemRandom};
pub use reference::{Modifier, RefExpression, RefKind, View};
pub use reset::ResetScope;
pub use time::Time;
