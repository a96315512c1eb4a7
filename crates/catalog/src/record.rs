//! The catalog's records in the key-value store, one file per kind.
//!
//! Every key is `table tag | fields`, so that byte order is the order of the fields, and every value starts with a
//! format byte. Keys are built and parsed, and values encoded and decoded, only in the kind's own file.
//!
//! | tag | record | file |
//! |---|---|---|
//! | `B` | backup | [`backup`] |
//! | `D`, `X` | erased data, and the copies that Braid has made; erasures | [`erasure`] |
//! | `O` | what tells a restored or copied installation from its original | [`ownership`], [`tokens`] |
//! | `R` | the reflog: where branches and tags have been | [`reflog`] |
//! | `E` | repositories that background tasks are to visit | [`visit`] |
//! | `H`, `K` | checks: prepared commits, runs, approvals, comments, statuses | [`check`] |
//! | `I` | what an import has built | [`import::progress`](crate::features::exchange::import::progress) |
//! | `J` | the latest long commit of a branch | [`commit_job`] |
//! | `T` | the owner of a busy branch | [`branch_owner`] |
//! | `M` | note on an upload: that it was linked; the checksums of a part | [`upload::note`] |
//! | `b` | branch, with its layers | [`branch`], [`layer`], [`moves`] |
//! | `c` | commit | [`commit`] |
//! | `d` | committed files that are not durable yet | [`pending_copy`] |
//! | `e` | the change feed of a repository, and its consumers | [`feed`], `features::feed::segment_intent` |
//! | `f` | the fence of a repository's state | [`repository`] |
//! | `g` | what garbage collections know of a repository | [`gc`] |
//! | `h` | webhook | [`webhooks::record`](crate::features::feed::webhooks::record) |
//! | `i` | staging token, or whole repository, to clean up; a restore under way | [`pending_deletion`] |
//! | `j` | import of objects | [`import::record`](crate::features::exchange::import::record) |
//! | `k` | the packs of a repository | [`packs`] |
//! | `l` | lease of a background task | [`lease`] |
//! | `m` | upload in parts that is under way | [`upload`] |
//! | `n` | storage namespace taken by a repository | [`repository`] |
//! | `o` | what was set of a repository | [`setting`] |
//! | `p` | change log of tokens that are gone, from before data format 6 | [`moved_change`] |
//! | `q` | stored result of a request | [`request`], [`generation`] |
//! | `r` | repository | [`repository`] |
//! | `s` | what is under a staging token: fence (`0`) and staged entries (`1`) | [`staged`] |
//! | `s` | change log of the staged entries (`2`) | [`path_change`] |
//! | `s` | notes that the uploads issued under a token were linked (`ff`) | [`upload::note`] |
//! | `t` | tag | [`tag`] |
//! | `u` | pull request | [`pulls::record`](crate::features::pulls::record) |
//! | `w` | change log of a repository's refs | [`ref_change`] |
//! | `x` | a running garbage collection | [`gc_run`] |
//! | `y` | staged changes that are not in the feed yet | [`pending_changes`] |
//! | `z` | attributes of a branch or a commit | [`attributes`] |

pub(crate) mod attributes;
pub(crate) mod backup;
pub(crate) mod branch;
pub(crate) mod branch_owner;
pub(crate) mod check;
pub(crate) mod commit;
pub(crate) mod commit_job;
pub(crate) mod erasure;
pub(crate) mod feed;
pub(crate) mod gc;
pub(crate) mod gc_run;
pub(crate) mod generation;
pub(crate) mod job_caller;
pub(crate) mod key;
mod layer;
pub(crate) mod lease;
pub(crate) mod moved_change;
mod moves;
pub(crate) mod ownership;
pub(crate) mod packs;
pub(crate) mod path_change;
pub(crate) mod pending_changes;
pub(crate) mod pending_copy;
pub(crate) mod pending_deletion;
pub(crate) mod ref_change;
pub(crate) mod reflog;
pub(crate) mod repository;
pub(crate) mod request;
pub(crate) mod setting;
pub(crate) mod staged;
pub(crate) mod stager;
pub(crate) mod tag;
#[cfg(test)]
mod tests;
pub(crate) mod tokens;
pub(crate) mod upload;
pub(crate) mod value;
pub(crate) mod visit;
mod who;

pub use backup::BackupRecord;
pub use branch::{BranchOrigin, BranchRecord, OpenLayer};
pub use key::spread_layout;
pub(crate) use key::with_owner;
pub use layer::{Layer, SealedLayer};
pub use moves::Moves;
pub use repository::{CheckState, HookMode, RepositoryRecord, RepositoryState};
pub use upload::{CompletedUpload, UploadPlace, UploadRecord};
pub(crate) use value::Row;
