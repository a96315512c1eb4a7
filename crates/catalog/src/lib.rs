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
mod scope;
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
pub use features::backups::runs::{
    can_resume_backup, expire_backups_alone, fail_abandoned_backups, open_resumed_snapshot, resume_backup,
    save_backup, stop_backup, try_backup_step,
};
pub use features::backups::store_usage::StoreUsage;
pub use features::backups::take_over::{adopt_move, take_over};
pub use features::backups::{
    adopt_backup, begin_backup, forget_backup, is_backup_due, make_backup_durable, record_stored_backups,
};
pub use features::checks::due_hooks::{find_repositories_with_hooks, run_due_hooks};
pub use features::checks::runs::{RunFilter, get_check_run, list_check_runs};
pub use features::checks::settings::{get_checks, set_checks};
pub use features::checks::trees::{is_ancestor, merge_base_files, open_commit_files};
pub use features::erasure::check_logs::{check_logs_since, erase_check_logs};
pub use features::erasure::copies::note_copies;
pub use features::erasure::holders::{is_all_under, read_entries_of_refs};
pub use features::erasure::job::{
    adopt_erasure, approve_erasure, find_repository_of_erasure, get_erasure, list_erasures,
    list_running_erasures, request_erasure, take_erasure,
};
pub use features::erasure::rules::{change_erasure_rules, check_erasure, get_erasure_rules};
pub use features::erasure::sharing::{find_sharing, list_data_versions, visit_versions};
pub use features::erasure::tombstones::{add_tombstones, load_erased_data, read_erasure_markers_version};
pub use features::erasure::workers::{list_caching_workers, note_caching_workers};
pub use features::erasure::{
    AffectedRepository, CheckLogs, ErasedPaths, ErasureOutcome, ErasureRun, HoldingRef, RefEntry, SharedData,
    Sharing, WantedData,
};
pub use features::exchange::dump::{Dump, DumpEvent, Dumped, start_dump};
pub use features::exchange::import::record::{ImportChanges, ImportRecord, ImportState};
pub use features::exchange::import::run::find_imports_to_run;
pub use features::exchange::import::{
    ImportRequest, ImportStore, Importable, InventoryFile, InventoryManifest, InventoryStore, cancel_import,
    get_import, list_imports, run_import, start_import,
};
pub use features::exchange::restore::from_backup::{check_vacancy, restore_from_backup};
pub use features::exchange::restore::from_lakefs::{copy_from_lakefs, discard_copy, finish_copy};
pub use features::exchange::restore::unfinished_copies::{
    begin_rehearsal, probe_namespace, record_verification,
};
pub use features::exchange::restore::{
    CreateOver, LakeFsRepository, Restore, RestoreEvent, RestoreRequest, Restored, start_restore,
};
pub use features::feed::consumers::{list_consumers, set_consumer};
pub use features::feed::renames::find_renamed_path;
pub use features::feed::replacements::has_had_only;
pub use features::feed::seal::seal_feeds;
pub use features::feed::watch::{WatchRequest, watch_events};
pub use features::feed::webhooks::{
    WebhookAuthor, WebhookHandle, create_webhook, delete_webhook, find_idle_webhooks, get_webhook,
    list_webhooks,
};
pub use features::gc::control::{find_collections_to_run, get_gc_status, pause_gc, start_gc, undo_gc};
pub use features::gc::idle_branches::{get_branch_expiry, set_branch_expiry};
pub use features::gc::plan::plan_gc;
pub use features::gc::run::run_gc;
pub use features::gc::schedule::start_due_collections;
pub use features::gc::{Abandoned, GcPlanOptions, GcPlanReport, GcStore, IdleBranch, RefShare};
pub use features::preview::{Preview, prepare_preview};
pub use features::pulls::branches::{PullObstacle, find_pull_obstacles, list_open_pulls};
pub use features::pulls::comments::{add_comment, delete_comment, list_comments};
pub use features::pulls::merge::{merge_pull, try_merge_pull};
pub use features::pulls::numbers::complete_pull_numbers;
pub use features::pulls::record::{PullRecord, PullState};
pub use features::pulls::reviews::{
    Review, approve_pull, list_approvals, list_statuses, load_reviews, report_status,
};
pub use features::pulls::{
    CreatePull, MergePull, PullFilter, UpdatePull, create_pull, get_pull, list_pulls, update_pull,
};
pub use features::search::{SearchRequest, search_objects};
pub use features::tables::{claim_table_file, find_claimed_table_files, is_table_file_claimed};
pub use guards::backup_list::{list_backups, load_backup_records};
pub use guards::copies::{outdate_copies, watch_copies};
pub use guards::deletion::{DeletionGuard, FileUsage, Permit, guard_namespace};
pub use guards::gc::{announce_link, register_upload, revive_table};
pub use guards::hook_files::{HOOK_FILES_WARNING, note_hook_files_in, note_restored_hook_files};
pub use guards::ownership::{
    awaits_take_over, check_owner, check_writable, get_last_known_role, is_standby, read_role, shares_storage,
};
pub use guards::paged_trees::write_flat_copy;
pub use guards::refs::{RefSelection, find_ref_with_commit, get_branch_origin};
pub use guards::resolution::check_former_head;
pub use guards::script_authors::{find_script_author, is_script_path, script_data_id};
pub use jobs::tasks::release_leases;
pub use maintenance::clean_up::{CleanUpReport, clean_up};
pub use maintenance::copies::{
    CopyBacklog, CopyReport, copy_committed, copy_leftovers, measure_copy_backlog,
};
pub use maintenance::data::deletion::{delete_data, resume_deletion};
pub use maintenance::data::{DataProgress, measure_data};
pub use maintenance::durability::is_durable;
pub use maintenance::fsck::files::{can_rebuild_packs, check_feed_files};
pub use maintenance::fsck::{
    CommitTables, EntryBatch, EntryScan, FaultPlace, Fsck, FsckEvent, FsckFault, FsckRequest, start_fsck,
};
pub use maintenance::garbage::collect_garbage;
pub use maintenance::jobs::cancel::cancel_job;
pub use maintenance::jobs::{Job, JobFilter, JobId, JobState, get_job, list_jobs};
pub use maintenance::upgrade::{begin_reflog, check_upgrade, convert_repositories, convert_role};
pub use maintenance::worker_tasks::compute_task;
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
pub use operation::heads::commit_job::{CommitJob, cancel_commit_job, get_commit_job, resume_commit_job};
pub use operation::heads::commit_paths::CommitPaths;
pub use operation::heads::commit_set::{SetAction, SetMember};
pub use operation::heads::commit_tree::CommitTree;
pub use operation::heads::conflicts::{
    list_cherry_pick_conflicts, list_merge_conflicts, list_ref_conflicts, list_revert_conflicts,
};
pub use operation::heads::merge::MergeRequest;
pub use operation::heads::pick::PickRequest;
pub use operation::heads::promote::PromoteRequest;
pub use operation::heads::rollback::RollbackRequest;
pub use operation::heads::tags::{TagInfo, create_tag, delete_tag, get_tag, list_tags};
pub use operation::heads::unwritable::{UnwritableChanges, find_unwritable_changes};
pub use operation::history::blame::{Blamed, blame};
pub use operation::history::containing::find_commits_containing;
pub use operation::history::log::{History, LogRequest, list_commits_between, open_log};
pub use operation::history::merge_base::get_merge_base;
pub use operation::history::pack::{pack_commits, pack_due};
pub use operation::layers::flatten::{fold_if_needed, wait_for_branch_to_flatten};
pub use operation::merge::conflicts::{MergeConflict, MergeConflicts};
pub use operation::merge::warnings::load_merge_warnings;
pub use operation::parts::compute_part;
pub use operation::read::diff::{
    DiffLookups, DiffRequest, diff_branch, diff_lookups, diff_refs, list_diff, list_diff_summaries,
    list_first_changes,
};
pub use operation::read::differences::{ChangeSummary, Changed, DiffQuery, Differences, Side, StoredChange};
pub use operation::read::digest::digest_changes;
pub use operation::read::du::{DirectoryUsages, PrefixUsage, measure_usage, measure_usage_by_directory};
pub use operation::read::erased_needs::{ErasedNeed, find_erased_needs, may_have_erased_data};
pub use operation::read::files::{
    DirectoryCursor, FileCounts, PathEntry, count_files, list_directory, stat_file, stat_file_with_arrival,
};
pub use operation::read::list_objects::{
    ListRequest, Listing, ListingView, ObjectCursor, StoredListings, list_objects, list_stored_objects,
    open_object_cursor, open_object_cursor_in,
};
pub use operation::read::stat::{
    ObjectLookup, get_commit_at, load_created_commit, open_object_lookup, resolve_directory, resolve_ref,
    stat_many, stat_object, stat_with_checksums,
};
pub use operation::read::table_directories::DirectoryFormat;
pub use operation::read::warm::warm_ranges;
pub use operation::refs::attributes::{edit_ref_attributes, get_ref_attributes};
pub use operation::refs::branches::creation::{create_branch, make_branch, restore_branch};
pub use operation::refs::branches::{BranchInfo, delete_branch, get_branch, list_branches};
pub use operation::refs::default_branch::set_default_branch;
pub use operation::refs::reflog::{ReflogFilter, list_reflog};
pub use operation::refs::repositories::{
    CreateRepository, DeleteIf, check_own_upload, check_request, check_upload, check_upload_to_layer,
    create_repository, delete_repository, delete_repository_if, get_repository, get_repository_for_request,
    get_writable_repository, has_result, list_all_repositories, list_repositories, recall_open_token,
};
pub use operation::refs::settings::{
    get_migration, get_repository_metadata, get_retention, set_branch_protection, set_read_only,
    set_retention, swap_repository_metadata, swap_retention, update_options, update_repository_metadata,
    upgrade_repository,
};
pub use operation::refs::uploads::{
    FoundUpload, ListUploads, UploadName, check_destination, find_upload, get_upload, list_uploads,
    list_uploads_before, load_noted_parts, note_part, note_parts, put_upload, remove_expired_upload_notes,
    remove_upload,
};
pub use operation::staging::apply::{ApplyOperation, ApplyRequest, Precondition};
pub use operation::staging::reset::reset_paths;
pub use operation::staging::stage::{Applied, Condition, CopySource, StagedChange, StagedOperation};
pub use operation::structure::graft::graft_tree;
pub use operation::structure::move_objects::MoveDirectory;
pub use operation::structure::reset::{reset_changes, reset_directories, reset_with_head};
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
    BackupRecord, BranchOrigin, BranchRecord, CheckState, CompletedUpload, HookMode, Layer, Moves, OpenLayer,
    RepositoryRecord, RepositoryState, SealedLayer, UploadPlace, UploadRecord, spread_layout,
};
pub use scope::{Checkers, OwnedScope, Scope, StreamSnapshot, SystemScope};
pub use transaction::page::{Names, Page, PageRequest};
pub use transaction::resolve::Resolved;
pub use view::Object;
pub use view::commit_files::{CommitDiff, CommitFiles};
