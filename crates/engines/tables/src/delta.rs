//! Delta Lake: reading a table's log, and merging the logs of two branches.

mod checkpoint;
mod comparison;
mod contents;
mod current_files;
mod definition;
mod divergence;
mod draft;
mod export;
mod features;
mod file_action;
mod integrity;
mod known_files;
mod log;
mod mentions;
mod merge;
mod new_versions;
mod protocol;
mod removals;
mod replay;
mod row_ids;
mod scan;
mod sides;
mod state;
mod upkeep;
mod version;

#[cfg(test)]
mod tests;

pub use self::checkpoint::{
    CHECKPOINT_ROWS, Checkpoints, EachStored, UriFilter, VALUE_BYTES, page_bytes, write_checkpoint,
};
pub use self::contents::{VersionSummary, table_name};
pub use self::current_files::FileUse;
pub use self::export::{Locations, NamedFiles};
pub use self::file_action::FileAction;
pub use self::log::{Log, Tree};
pub use self::mentions::{Mention, for_each_mention, may_have_actions};
pub use self::merge::{Merged, merge};
pub use self::removals::{LOG, LogFile, Removals};
pub use self::sides::{PathChange, Side, Trees};
pub use self::state::{Definition, Difference, State};
pub use self::version::check_version;
