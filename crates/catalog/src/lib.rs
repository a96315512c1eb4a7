//! The core: repositories, refs, the commit graph, staging, layers and every operation on them.
//!
//! A [`Catalog`] decides how refs and staged entries change, and applies the changes in transactions of a
//! key-value store. It depends on trees ([`braid_tree`]), but not on object stores, gRPC or HTTP. Any number
//! of catalogs may share one store: all their in-memory state is safe to lose.

mod attempt;
mod backup_list;
mod branch_address;
mod branch_lanes;
mod branch_state;
mod catalog;
mod checked_lease;
mod checker;
mod checks;
mod choices;
mod clock;
mod commit_text;
mod commits;
mod context;
mod creator;
mod data_store;
mod deletion;
mod expected;
mod file_rules;
mod fold_queue;
mod gc_guards;
mod graph;
mod group_queue;
mod hints;
mod hook_files;
mod lease;
mod load;
mod namespace_lease;
mod newest_format;
mod observer;
mod operation;
mod owner_file;
mod ownership;
mod packed;
mod page;
mod paged_trees;
mod part_workers;
mod path_log;
mod path_set;
mod progress;
mod protection;
mod read_lease;
mod record;
mod ref_guard;
mod ref_names;
mod refs_dump;
mod request_context;
mod request_results;
mod reservations;
mod resolve;
mod restriction;
mod role_lease;
mod script_authors;
mod sealed_rows;
mod shared_tasks;
mod snapshot_overlay;
mod storage;
mod store_usage;
mod stream_snapshot;
mod table;
mod table_claims;
mod table_merge;
mod table_store;
mod tails;
#[cfg(test)]
mod tests;
mod view;
mod visits;
mod write;

pub use braid_files::FileStore;
pub use braid_packs::{Fingerprint, Sizes as PackSizes};
pub use braid_search::Query;
pub use braid_tree::{DifferenceKind, FileId, Side as MergeSide, Strategy, Usage};
pub use braid_types::{DiffMode, FsckProgress, PrefixChanges, RefKind, RefsProgress, ResetScope};
pub use branch_address::BranchAddress;
pub use catalog::{Catalog, Preview};
pub use checker::{Change, ChangeKind, CheckSettings, Checker, Phase, Reviews, Standing, Verdict};
pub use choices::Choices;
pub use commit_text::CommitText;
pub use context::{Components, Context, Settings};
pub use creator::{Creator, UserId};
pub use data_store::{DataStore, StoredObject};
pub use deletion::{DeletionGuard, FileUsage, Permit};
pub use expected::{ChangeDigest, Expected};
pub use file_rules::{FileChange, FileGuard, FileOperation};
pub use hook_files::{HOOK_FILES_WARNING, noting_hook_files};
pub use observer::{Observed, Observer};
pub use operation::checks::reviews::Review;
pub use operation::checks::runs::RunFilter;
pub use operation::checks::trees::{CommitDiff, CommitFiles};
pub use operation::exchange::dump::{Dump, DumpEvent, Dumped};
pub use operation::exchange::import::{ImportRequest, ImportStore, Importable};
pub use operation::exchange::restore::{CreateOver, Restore, RestoreEvent, RestoreRequest, Restored};
pub use operation::feed::watch::WatchRequest;
pub use operation::feed::webhooks::{WebhookAuthor, WebhookHandle};
pub use operation::gc::GcStore;
pub use operation::heads::commit::CommitRequest;
pub use operation::heads::commit_job::CommitJob;
pub use operation::heads::commit_paths::CommitPaths;
pub use operation::heads::commit_set::{SetAction, SetMember};
pub use operation::heads::commit_tree::CommitTree;
pub use operation::heads::conflicts::{MergeConflict, MergeConflicts};
pub use operation::heads::hidden_directories::HIDES_DIRECTORIES_KEY;
pub use operation::heads::merge::MergeRequest;
pub use operation::heads::pick::PickRequest;
pub use operation::heads::tags::TagInfo;
pub use operation::history::blame::Blamed;
pub use operation::history::log::{History, LogRequest};
pub use operation::maintenance::clean_up::CleanUpReport;
pub use operation::maintenance::copies::{CopyBacklog, CopyReport};
pub use operation::maintenance::data::DataProgress;
pub use operation::maintenance::fsck::{
    CommitTables, EntryScan, FaultPlace, Fsck, FsckEvent, FsckFault, FsckRequest,
};
pub use operation::read::diff::DiffRequest;
pub use operation::read::differences::{ChangeSummary, Changed, DiffQuery, Differences, Side, StoredChange};
pub use operation::read::du::{DirectoryUsages, PrefixUsage};
pub use operation::read::files::{DirectoryCursor, FileCounts, FileStatus};
pub use operation::read::list_objects::{ListRequest, Listing, ListingView, ObjectCursor, StoredListings};
pub use operation::read::search::SearchRequest;
pub use operation::read::stat::ObjectLookup;
pub use operation::refs::branches::BranchInfo;
pub use operation::refs::pulls::{CreatePull, MergePull, PullFilter, UpdatePull};
pub use operation::refs::repositories::CreateRepository;
pub use operation::refs::uploads::ListUploads;
pub use operation::staging::apply::{ApplyOperation, ApplyRequest, Precondition};
pub use operation::staging::stage::{Applied, Condition, CopySource, StagedChange, StagedOperation};
pub use operation::structure::move_objects::MoveDirectory;
pub use owner_file::OwnerStore;
pub use page::{Names, Page, PageRequest};
pub use part_workers::PartWorkers;
pub use protection::{DirectChange, Protection};
pub use record::check::{
    Approval, CheckResult, CheckRun, Comment, CommitStatus, HookAuthor, HookLimits, HookUser, RequiredChecks,
    ScriptAuthor, new_run_id,
};
pub use record::setting::RetentionRules;
pub use record::{
    BackupRecord, BranchOrigin, BranchRecord, CompletedUpload, ImportRecord, ImportSource, ImportState,
    Layer, OpenLayer, PullRecord, PullState, RepositoryRecord, RepositoryState, SealedLayer, UploadPlace,
    UploadRecord,
};
pub use record::{CheckState, HookMode, spread_layout};
pub use ref_guard::{RefSelection, is_transaction};
pub use refs_dump::RefsManifest;
pub use request_context::RequestContext;
pub use resolve::Resolved;
pub use restriction::{ChangeGuard, PathLimits};
pub use role_lease::InstallationRole;
pub use script_authors::{is_script_path, script_data_id};
pub use storage::{Folder, Storage};
pub use store_usage::StoreUsage;
pub use stream_snapshot::with_stream_snapshot;
pub use table::table_of_log_file;
pub use table_merge::{MergedTree, TableMerge};
pub use table_store::{TABLE_ENTRIES, TableFile, TableFileKind, TableGarbage, TableOutcome, TableStore};
pub use view::Object;
