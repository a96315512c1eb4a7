//! What the crates of features may use beyond the API at the root. Nothing else should import from here.

pub use crate::context::tails::{FeedTail, FollowedEvents, NewestEvents};
pub use crate::context::{Context, FORMAT_VERSION};
pub use crate::graph::find_generation_fault;
pub use crate::graph::links::find_undone_commits;
pub use crate::guards::backup_list::{
    BACKUP_SUBJECT, can_resume_backup, find_backups, is_backup_silent, is_safely_leased, load_backups,
};
pub use crate::guards::checks::try_edit_checks;
pub use crate::guards::checks::{LEASE, load_checks, store_check_rows};
pub use crate::guards::copies::{forget_birthmarks, part_from_copies};
pub use crate::guards::deletion::retired::{build_retirement_row, delete_retired_files, retire_files};
pub use crate::guards::deletion::{DeletionGuard, guard_data};
pub use crate::guards::gc::{
    TreeAdmission, admit_trees, build_collection_running_error, extend_deadlines, find_missing_files,
    has_collected, is_collected, is_gone, load_expiry, load_live_tree, note_borrowed, prefetch_expiries,
    prefixes_overlap, refuse_alias, refuse_deleted_places, refuse_expired, release_deleted, revive_table,
};
pub use crate::guards::hook_files::{find_hook_files, note_restored_hook_files};
pub use crate::guards::known_copies::{CopiedData, copy_relatives};
pub use crate::guards::legal_holds::{
    build_erasure_rules_key, has_legal_hold, load_erasure_rules, refuse_held,
};
pub use crate::guards::ownership::{
    awaits_take_over, check_owner, describe_owner, edit_ownership, find_foreign_owner, is_standby,
    load_ownership, outlast_leases, record_dump, take_over_namespace,
};
pub use crate::guards::packed::{
    drop_all_packs, find_fork, find_merge_base, give_up_packs, load_packs, open_packs, save_manifest,
};
pub use crate::guards::paged_trees::{is_paged, note_pages, restore_pages};
pub use crate::guards::resolution::{Annotation, check_former_head, resolve, resolve_annotated};
pub use crate::guards::reuse::{note_end_of_use, note_restore, note_uncommitted_trees};
pub use crate::guards::script_authors::{
    derive_script_data_id, find_script_author, is_script_path, record_importer,
};
pub use crate::guards::used_branches::note_use_of_branches;
pub use crate::jobs::callers::{confirm_caller, describe_job_caller};
pub use crate::jobs::deleting::{refuse_running_deletion, refuse_running_erasure};
pub use crate::jobs::deletion_notice::refuse_announced_deletions;
pub use crate::jobs::failures::FailedDeletions;
pub use crate::jobs::lease::{
    JobBytes, JobRow, Lease, build_taken_over_error, is_deleting_here, load_job_rows,
};
pub use crate::jobs::retries::{check_run, choose_retry_pause};
pub use crate::jobs::shared_tasks::{RepositoryJob, share_jobs};
pub use crate::jobs::tasks::{BackgroundTask, take_lease, take_lease_for};
pub use crate::jobs::visits::{
    Visit, end_visit, find_visits, mark_changed, take_next_checked, take_next_repositories,
};
pub use crate::model::expected::format_distinct_commits;
pub use crate::model::pack_rows::PACKS_KEY;
pub use crate::model::path_set::PathSet;
pub use crate::model::progress::run_with_ticks;
pub use crate::model::protection::DirectChange;
pub use crate::model::refs_dump::{
    self, BRANCHES, COMMITS, TAGS, build_invalid_record_error, encode_branch_record, encode_commit_record,
    encode_tag_record, read_branch, read_commit, read_ref, read_tag,
};
pub use crate::model::table::{DELTA_LOG, list_possible_logs};
pub use crate::model::unit::UNITS_KEY;
pub use crate::model::writers::list_writers;
pub use crate::operation::heads::commit_tree::TreeUpdate;
pub use crate::operation::heads::head_update::HeadUpdate;
pub use crate::operation::heads::merge::{get_strategy_name, refuse_same_branch};
pub use crate::operation::heads::pick::Pick;
pub use crate::operation::heads::plan::{PlannedRow, PublishPlan, ReaderView, StepContext};
pub use crate::operation::heads::queue::BranchQueues;
pub use crate::operation::heads::rollback::Rollback;
pub use crate::operation::history::log::list_commits_between;
pub use crate::operation::history::merge_base::{create_base_builder, find_shared_fork};
pub use crate::operation::history::pack::completion::complete_packs;
pub use crate::operation::history::pack::witnesses::find_trees_of_witnesses;
pub use crate::operation::history::pack::{pack_before_expiry, shrink_packs};
pub use crate::operation::history::witness_trees::{WitnessTrees, load_witness_trees};
pub use crate::operation::layers::compact::compact_layers;
pub use crate::operation::layers::fold::fold_layers;
pub use crate::operation::layers::join::join_layers;
pub use crate::operation::layers::seal::{create_sealed_layer, seal_branch};
pub use crate::operation::merge::disputes::erased_data::ErasedRecords;
pub use crate::operation::parts::job_part::{JobPart, compute_on_worker, count_worker_slots};
pub use crate::operation::read::diff::{DiffLookups, diff_lookups};
pub use crate::operation::read::digest::digest_changes;
pub use crate::operation::read::du::{
    DirectoryUsages, PrefixUsage, measure_usage, measure_usage_by_directory,
};
pub use crate::operation::read::erased_needs::ErasedNeed;
pub use crate::operation::read::files::{
    PathEntry, count_files, list_directory, stat_file, stat_file_with_arrival,
};
pub use crate::operation::read::list_objects::{ObjectCursor, open_object_cursor_in};
pub use crate::operation::read::open::open_view;
pub use crate::operation::read::table_directories::DirectoryFormat;
pub use crate::operation::refs::branches::build_branch_record;
pub use crate::operation::refs::branches::{ExpiryCondition, expire_branch};
pub use crate::operation::refs::repositories::{
    build_repository_record, check_namespace, get_writable_repository, refuse_overlap, refuse_read_only,
    refuse_taken,
};
pub use crate::operation::refs::settings::{build_setting_changed_error, log_setting};
pub use crate::operation::structure::change::{BranchSnapshot, StructuralChange, StructuralDecision};
pub use crate::operation::structure::graft::build_graft_layer;
pub use crate::operation::structure::move_objects::check_directory;
pub use crate::operation::structure::restructure::{read_newest_branch, restructure};
pub use crate::ports::checker::{
    ChangeKind, CheckPhase, CheckSettings, CheckVerdict, ProposedChange, Reviews, VerdictStanding,
    build_run_rows, list_run_keys,
};
pub use crate::ports::owner_file::{NamespaceOwner, OwnerFile};
pub use crate::ports::row_merge::{BaseVersion, FileVersions, MergedRows, RowMerge, RowOutcome};
pub use crate::ports::table_merge::{MergedTree, TableMerge};
pub use crate::ports::table_store::{
    TABLE_ENTRIES, TableFile, TableFileKind, TableGarbage, TableOutcome, TableStore,
};
pub use crate::record::branch::{self, BranchRecord, build_widest_fence, list_sealed_tokens};
pub use crate::record::check::{
    self, Approval, CheckKey, CheckResult, CheckRun, CheckedRepository, Comment, CommitStatus, DueHooks,
    HookAuthor, HookUser, PreparedCommit, RUN_ID_BYTES, RequiredChecks, RunLogs, ScriptAuthor, checked_key,
    new_run_id,
};
pub use crate::record::commit_job::{self, JobRecord};
pub use crate::record::erasure::{self, ErasedKey, ErasureRules, LegalHold, parse_key_fields};
pub use crate::record::fate::{DumpSection, dumped_ranges, removed_ranges, restored_ranges};
pub use crate::record::feed::{
    ConsumerRecord, DeadLetterRecord, Epoch, FeedHead, FeedKey, LayerEnd, SegmentRecord, WatchedLane,
    batch_size,
};
pub use crate::record::gc::{
    self, CommitExpiry, Condemnation, FormerBorrower, GcDeadline, GcKey, GcRecord, NO_REPOSITORY, TableClaim,
    parse_subject,
};
pub use crate::record::gc_run::{self, DeletionState, GcPhase, GcRun};
pub use crate::record::generation::{self, Generation};
pub use crate::record::key::{Table, with_owner};
pub use crate::record::layer::Layer;
pub use crate::record::lease::{self, LeaseHolder, LeaseRecord, repository_key};
pub use crate::record::moved_change::{ChangeLogOwner, ChangeLogPosition};
pub use crate::record::ownership::{self, NoticedCopy, Ownership, SharedRepository};
pub use crate::record::packs::{self, PacksRecord};
pub use crate::record::path_change::{self, LogRow, PathChange, PathState};
pub use crate::record::pending_changes::{self, PendingChanges};
pub use crate::record::pending_copy::{self, PendingCopy, queue_key};
pub use crate::record::pending_deletion::{self, DeletionQueue, DroppedToken, PendingDeletion, SearchStart};
pub use crate::record::ref_change::{self, CommittedPaths, RefChange, RefEvent, RefMove, UnwritablePaths};
pub use crate::record::reflog::{self, ReflogAction, ReflogRecord, ReflogShard, ReflogStart};
pub use crate::record::repository::{self, CheckState, HookMode};
pub use crate::record::request::StoredRequestResult;
pub use crate::record::setting::{self, Setting};
pub use crate::record::staged::{self};
pub use crate::record::value::{self, Row, StoredMap, StoredTime, corrupt, decode_up_to, encode_as};
pub use crate::record::visit::{self, VisitRecord};
pub use crate::record::{attributes, backup, commit, tag, upload};
pub use crate::transaction::attempt::{
    Attempt, Attempts, build_lost_race_error, finish, repeat_if_unknown, retry,
};
pub use crate::transaction::branch_state::is_clean;
pub use crate::transaction::clock::is_waiting;
pub use crate::transaction::commits::UncachedCommits;
pub use crate::transaction::load::{
    build_no_repository_error, copy_queue, load_all_branches, load_any_repository, load_branch,
    load_feed_head, load_first, load_pending_copies, load_repositories, load_repository, load_row,
    load_writable, reload_repository,
};
pub use crate::transaction::page::PageStart;
pub use crate::transaction::reflog::{ReflogSpan, load_reflog_start, start_row};
pub use crate::transaction::whole_fence::{hold_branch, take_whole_fence};
pub use crate::transaction::write::WriteRequest;
pub use crate::transaction::write::{AttemptStart, RequestTransaction};
pub use crate::view::View;
pub use crate::view::commit_files::{CommitDiff, CommitFiles};
pub use crate::view::lookup::look_up_value;
pub use crate::view::reads::{Reads, scan_all, scan_rows};

/// The catalog's records in the key-value store, one file per kind.
pub mod record {
    pub use crate::record::*;
}

/// What every operation is built from: loading records, resolving refs, writing, and retrying after a lost race.
pub mod transaction {
    pub use crate::transaction::*;
}
