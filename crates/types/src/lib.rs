//! Braid's core types: names, ids, paths, entries, commits, ref expressions and errors. No I/O.

mod attribute;
mod clock;
mod commit;
pub mod content_type;
mod diff;
mod entry;
mod error;
mod event;
mod gc;
mod hash;
mod id;
pub mod inline;
pub mod limits;
mod name;
mod path;
mod pattern;
mod position;
mod progress;
mod pull_id;
mod random;
mod reference;
mod repository_options;
mod reset;
mod search_order;
mod size;
mod subscription;
mod time;
pub mod xid;

pub use attribute::{Attribute, AttributeEdit, AttributeType, S3_METADATA_PREFIX, merge_attributes};
pub use clock::{Clock, ManualClock, SystemClock};
pub use commit::{COMMIT_VERSION, Commit};
pub use diff::{DiffMode, PrefixChanges};
pub use entry::{AddressType, Entry, check_metadata};
pub use error::{Code, Error, GrpcStatus, Result};
pub use event::{Event, EventKind};
pub use gc::{Garbage, GcOptions, GcPlan, GcShare, GcState, GcStatus};
pub use hash::IdentityHasher;
pub use id::{
    CommitId, ImportId, Incarnation, LayerId, MetarangeId, RangeId, RepositoryId, RequestId, StagingToken,
};
pub use name::{BranchName, RepositoryName, TagName};
pub use path::{ObjectPath, PathPrefix};
pub use pattern::PathPattern;
pub use position::{Position, WatchFrom};
pub use progress::{FsckProgress, PackProgress, RefsProgress};
pub use pull_id::PullId;
pub use random::{Random, SeededRandom, SystemRandom};
pub use reference::{Modifier, RefExpression, RefKind, View};
pub use repository_options::RepositoryOptions;
pub use reset::ResetScope;
pub use search_order::SearchOrder;
pub use size::parse_size;
pub use subscription::{Consumer, ConsumerName, DeadLetter, EventFilter, Webhook, WebhookStatus};
pub use time::Time;
