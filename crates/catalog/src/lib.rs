//! The core: repositories, refs, the commit graph, staging, layers and every operation on them.
//!
//! A [`Catalog`] decides how refs and staged entries change, and applies the changes in transactions of a
//! key-value store. It depends on trees ([`braid_tree`]), but not on object stores, gRPC or HTTP. Any number
//! of catalogs may share one store: all their in-memory state is safe to lose.

mod catalog;
mod context;
mod features;
mod graph;
mod guards;
mod jobs;
mod maintenance;
mod model;
mod operation;
mod ports;
mod primary;
mod record;
#[cfg(test)]
mod tests;
mod transaction;
mod view;

pub use braid_files::FileStore;
pub use braid_gc::Address as UploadAddress;
pub use braid_packs::{DataVersion, Fingerprint, Sizes as PackSizes};
pub use braid_search::Query;
pub use braid_tree::{DifferenceKind, FileId, Side as MergeSide, Strategy, Usage};
pub use braid_types::{DiffMode, FsckProgress, PrefixChanges, RefKind, RefsProgress, ResetScope};
pub use catalog::Catalog;
pub use context::shared_reads::Arrival;
pub use context::{Components, Context, Settings};
pub use features::backups::store_usage::StoreUsage;
pub use features::checks::runs::RunFilter;
pub use features::erasure::{
    AffectedRepository, CheckLogs, ErasedPaths, ErasureOutcome, ErasureRun, HoldingRef, RefEntry, SharedData,
    Sharing, WantedData,
};
pub use features::exchange::dump::{Dump, DumpEvent, Dumped};
pub use features::exchange::import::record::{ImportChanges, ImportRecord, ImportState};
pub use features::exchange::import::{
    ImportRequest, ImportStore, Importable, InventoryFile, InventoryManifest, InventoryStore,
};
pub use features::exchange::restore::{
    CreateOver, LakeFsRepository, Restore, RestoreEvent, RestoreRequest, Restored,
};
pub use features::feed::watch::WatchRequest;
pub use features::feed::webhooks::{WebhookAuthor, WebhookHandle};
pub use features::gc::{Abandoned, GcPlanOptions, GcPlanReport, GcStore, IdleBranch, RefShare};
pub use features::preview::Preview;
pub use features::pulls::branches::PullObstacle;
pub use features::pulls::record::{PullRecord, PullState};
pub use features::pulls::reviews::Review;
pub use features::pulls::{CreatePull, MergePull, PullFilter, UpdatePull};
pub use features::search::SearchRequest;
pub use guards::deletion::{DeletionGuard, FileUsage, Permit};
pub use guards::hook_files::{HOOK_FILES_WARNING, noting_hook_files};
pub use guards::refs::RefSelection;
pub use guards::resolution::resolving_for;
pub use guards::script_authors::{is_script_path, script_data_id};
pub use maintenance::clean_up::CleanUpReport;
pub use maintenance::copies::{CopyBacklog, CopyReport};
pub use maintenance::data::DataProgress;
pub use maintenance::fsck::{
    CommitTables, EntryBatch, EntryScan, FaultPlace, Fsck, FsckEvent, FsckFault, FsckRequest,
};
pub use maintenance::jobs::{Job, JobFilter, JobId, JobState};
pub use model::branch_address::{BranchAddress, is_transaction};
pub use model::branch_expiry::{BranchExpiry, BranchExpiryRule};
pub use model::choices::Choices;
pub use model::commit_text::CommitText;
pub use model::creator::{Creator, UserId};
pub use model::expected::{ChangeDigest, Expected};
pub use model::file_rules::{FileChange, FileGuard, FileOperation};
pub use model::import_source::ImportSource;
pub use model::local_result::LocalResult;
pub use model::progress::with_ticks;
pub use model::protection::{DirectChange, Protection};
pub use model::refs_dump::RefsManifest;
pub use model::request_context::{IdUse, RequestContext};
pub use model::restriction::{ChangeGuard, PathLimits};
pub use model::unit::UnitPatterns;
pub use model::writers::{WRITERS_KEY, writers_of};
pub use operation::heads::commit::CommitRequest;
pub use operation::heads::commit_job::CommitJob;
pub use operation::heads::commit_paths::CommitPaths;
pub use operation::heads::commit_set::{SetAction, SetMember};
pub use operation::heads::commit_tree::CommitTree;
pub use operation::heads::merge::MergeRequest;
pub use operation::heads::pick::PickRequest;
pub use operation::heads::promote::PromoteRequest;
pub use operation::heads::rollback::RollbackRequest;
pub use operation::heads::tags::TagInfo;
pub use operation::heads::unwritable::UnwritableChanges;
pub use operation::history::blame::Blamed;
pub use operation::history::log::{History, LogRequest};
pub use operation::merge::conflicts::{MergeConflict, MergeConflicts};
pub use operation::read::diff::{DiffLookups, DiffRequest};
pub use operation::read::differences::{ChangeSummary, Changed, DiffQuery, Differences, Side, StoredChange};
pub use operation::read::du::{DirectoryUsages, PrefixUsage};
pub use operation::read::erased_needs::ErasedNeed;
pub use operation::read::files::{DirectoryCursor, FileCounts, PathEntry};
pub use operation::read::list_objects::{ListRequest, Listing, ListingView, ObjectCursor, StoredListings};
pub use operation::read::stat::ObjectLookup;
pub use operation::read::table_directories::DirectoryFormat;
pub use operation::refs::branches::BranchInfo;
pub use operation::refs::reflog::ReflogFilter;
pub use operation::refs::repositories::{CreateRepository, DeleteIf};
pub use operation::refs::uploads::{FoundUpload, ListUploads, UploadName};
pub use operation::staging::apply::{ApplyOperation, ApplyRequest, Precondition};
pub use operation::staging::stage::{Applied, Condition, CopySource, StagedChange, StagedOperation};
pub use operation::structure::move_objects::MoveDirectory;
pub use ports::callers::{Callers, JobAction};
pub use ports::checker::{Change, ChangeKind, CheckSettings, Checker, Phase, Reviews, Standing, Verdict};
pub use ports::data_store::{DataStore, StoredObject};
pub use ports::observer::{Observed, Observer};
pub use ports::owner_file::OwnerStore;
pub use ports::part_workers::PartWorkers;
pub use ports::peers::Peers;
pub use ports::repository_access::RepositoryAccess;
pub use ports::storage::{Folder, Storage};
pub use ports::table_merge::{MergedTree, TableMerge, UnwrittenFiles};
pub use ports::table_store::{
    TABLE_ENTRIES, TableFile, TableFileKind, TableGarbage, TableOutcome, TableStore,
};
pub use primary::role_lease::InstallationRole;
pub use record::check::{
    Approval, CheckResult, CheckRun, Comment, CommitStatus, HookAuthor, HookLimits, HookUser, RequiredChecks,
    ScriptAuthor, new_run_id,
};
pub use record::erasure::{ErasureRecord, ErasureRules, ErasureState, LegalHold};
pub use record::job_caller::JobCaller;
pub use record::reflog::{ReflogAction, ReflogEntry};
pub use record::setting::{Migration, Rehearsal, RetentionRules, VerifiedCopy};
pub use record::{
    BackupRecord, BranchOrigin, BranchRecord, CompletedUpload, Layer, Moves, OpenLayer, RepositoryRecord,
    RepositoryState, SealedLayer, UploadPlace, UploadRecord,
};
pub use record::{CheckState, HookMode, spread_layout};
pub use transaction::page::{Names, Page, PageRequest};
pub use transaction::resolve::Resolved;
pub use transaction::stream_snapshot::with_stream_snapshot;
pub use view::Object;
pub use view::commit_files::{CommitDiff, CommitFiles};
