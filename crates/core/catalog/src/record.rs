//! The catalog's records in the key-value store, one file per kind.
//!
//! Every key is `table tag | fields`, so that byte order is the order of the fields, and every value starts with a
//! format byte. Keys are built and parsed, and values encoded and decoded, only in the kind's own file.
//! Each kind states its [`fate`] in a deletion, a restore and a dump where its tag is declared.
//!
//! | tag | record | file |
//! |---|---|---|
//! | `B` | backup | [`backup`] |
//! | `D`, `X` | erased data, and the copies that Braid has made; erasures | [`erasure`] |
//! | `O` | what tells a restored or copied installation from its original | [`ownership`], [`tokens`] |
//! | `P` | a node or gateway of a cluster | in its feature |
//! | `R` | the reflog: where branches and tags have been | [`reflog`] |
//! | `E` | repositories that background tasks are to visit | [`visit`] |
//! | `H`, `K` | checks: prepared commits, runs, approvals, comments, statuses | [`check`] |
//! | `I` | what an import has built | in its feature |
//! | `J` | the latest long commit of a branch | [`commit_job`] |
//! | `T` | the owner of a busy branch | [`branch_owner`] |
//! | `M` | note on an upload: that it was linked; the checksums of a part | [`upload::note`] |
//! | `b` | branch, with its layers | [`branch`], [`layer`], [`moves`] |
//! | `c` | commit | [`commit`] |
//! | `d` | committed files that are not durable yet | [`pending_copy`] |
//! | `e` | the change feed of a repository, and its consumers | [`feed`] |
//! | `f` | the fence of a repository's state | [`repository`] |
//! | `g` | what garbage collections know of a repository | [`gc`] |
//! | `h` | webhook | in its feature |
//! | `i` | staging token, or whole repository, to clean up; a restore under way | [`pending_deletion`] |
//! | `j` | import of objects | in its feature |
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
//! | `u` | pull request | in its feature |
//! | `w` | change log of a repository's refs | [`ref_change`] |
//! | `x` | a running garbage collection | [`gc_run`] |
//! | `y` | staged changes that are not in the feed yet | [`pending_changes`] |
//! | `z` | attributes of a branch or a commit | [`attributes`] |

pub mod attributes;
pub mod backup;
pub mod branch;
pub(crate) mod branch_owner;
pub mod check;
pub mod commit;
pub mod commit_job;
pub mod erasure;
pub mod fate;
pub mod feed;
pub mod gc;
pub mod gc_run;
pub mod generation;
pub(crate) mod job_caller;
pub mod key;
pub(crate) mod layer;
pub mod lease;
pub mod moved_change;
pub(crate) mod moves;
pub mod ownership;
pub mod packs;
pub mod path_change;
pub mod pending_changes;
pub mod pending_copy;
pub mod pending_deletion;
pub mod ref_change;
pub mod reflog;
pub mod repository;
pub(crate) mod request;
pub mod setting;
pub mod staged;
pub(crate) mod stager;
pub mod tag;
pub(crate) mod tokens;
pub mod upload;
pub mod value;
pub mod visit;
mod who;

pub(crate) use backup::BackupRecord;
pub(crate) use branch::{BranchOrigin, BranchRecord, OpenLayer};

pub(crate) use layer::{Layer, SealedLayer};
pub(crate) use moves::Moves;
pub(crate) use repository::{CheckState, HookMode, RepositoryRecord, RepositoryState};

pub(crate) use value::Row;

#[cfg(test)]
mod tests;
