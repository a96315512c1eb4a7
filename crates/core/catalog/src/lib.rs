//! The core: repositories, refs, the commit graph, staging, layers and every operation on them.
//!
//! A [`Catalog`] decides how refs and staged entries change, and applies the changes in transactions of a
//! key-value store. It depends on trees ([`braid_tree`]), but not on object stores, gRPC or HTTP. Any number
//! of catalogs may share one store: all their in-memory state is safe to lose.

mod catalog;
mod context;
pub mod extend;
mod graph;
mod guards;
mod jobs;
mod model;
mod operation;
mod ports;
mod primary;
mod record;
mod scope;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod transaction;
mod upgrade;
mod view;

pub use braid_files::FileStore;
pub use braid_gc::Address as UploadAddress;
pub use braid_packs::{DataVersion, Fingerprint, Sizes as PackSizes};
pub use braid_search::Query;
pub use braid_tree::{DifferenceKind, FileId, Side as MergeSide, Strategy, Usage};
pub use braid_types::{DiffMode, FsckProgress, PrefixChanges, RefKind, RefsProgress, ResetScope};
pub use catalog::Catalog;
pub use context::shared_reads::Arrival;
pub use context::{Components, Settings};
pub use guards::backup_list::{list_backups, load_backup_records};
pub use guards::copies::{outdate_copies, watch_copies};
pub use guards::deletion::permit::DeletionPermit;
pub use guards::deletion::{FileUsage, guard_namespace};
pub use guards::erased_data::{add_erasure_markers, load_erased_data, read_erasure_markers_version};
pub use guards::gc::{announce_link, register_upload};
pub use guards::hook_files::{HOOK_FILES_WARNING, note_hook_files_in};
pub use guards::known_copies::note_copies;
pub use guards::ownership::{check_writable, get_last_known_role, read_role, shares_storage};
pub use guards::paged_trees::write_flat_copy;
pub use guards::refs::{RefSelection, find_ref_with_commit, get_branch_origin};
pub use jobs::tasks::release_leases;
pub use model::branch_address::{BranchAddress, is_transaction};
pub use model::branch_expiry::{BranchExpiry, BranchExpiryRule};
pub use model::choices::{Choices, RowChoice};
pub use model::commit_text::CommitText;
pub use model::creator::{Creator, UserId};
pub use model::expected::{ChangeDigest, ExpectedBranchState};
pub use model::file_rules::{FileChange, FileGuard, FileOperation};
pub use model::import_source::ImportSource;
pub use model::local_result::LocalResult;
pub use model::protection::Protection;
pub use model::refs_dump::RefsManifest;
pub use model::request_context::{IdUse, RequestContext};
pub use model::restriction::{ChangeGuard, PathLimits};
pub use model::unit::UnitPatterns;
pub use model::writers::WRITERS_KEY;
pub use operation::durability::is_durable;
pub use operation::durable_copies::{
    CopyBacklog, CopyReport, copy_committed, copy_leftovers, measure_copy_backlog,
};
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
pub use operation::history::log::{History, LogRequest, open_log};
pub use operation::history::merge_base::get_merge_base;
pub use operation::history::pack::{pack_commits, pack_due};
pub use operation::layers::flatten::{fold_if_needed, wait_for_branch_to_flatten};
pub use operation::merge::conflicts::{MergeConflict, MergeConflicts};
pub use operation::merge::warnings::load_merge_warnings;
pub use operation::parts::compute_part;
pub use operation::read::diff::{
    DiffRequest, diff_branch, diff_refs, list_diff, list_diff_summaries, list_first_changes,
};
pub use operation::read::differences::{
    ChangeSummary, DiffCursorItem, DiffQuery, Differences, DifferingPath, StoredChange,
};
pub use operation::read::erased_needs::{find_erased_needs, may_have_erased_data};
pub use operation::read::files::{DirectoryCursor, FileCounts};
pub use operation::read::list_objects::{
    ListRequest, Listing, ListingView, StoredListings, list_objects, list_stored_objects, open_object_cursor,
};
pub use operation::read::search::{SearchRequest, search_objects};
pub use operation::read::stat::{
    ObjectLookup, get_commit_at, load_created_commit, open_object_lookup, resolve_directory, resolve_ref,
    stat_many, stat_object, stat_with_checksums,
};
pub use operation::read::warm::warm_ranges;
pub use operation::refs::attributes::{edit_ref_attributes, get_ref_attributes};
pub use operation::refs::branches::{BranchInfo, delete_branch, get_branch, list_branches};
pub use operation::refs::branches::{create_branch, make_branch, restore_branch};
pub use operation::refs::default_branch::set_default_branch;
pub use operation::refs::reflog::{ReflogFilter, list_reflog};
pub use operation::refs::repositories::{
    CreateRepository, DeleteIf, check_own_upload, check_request, check_upload, check_upload_to_layer,
    create_repository, delete_repository, delete_repository_if, get_repository, get_repository_for_request,
    has_result, list_all_repositories, list_repositories, recall_open_token,
};
pub use operation::refs::settings::{
    check_retention, get_migration, get_repository_metadata, get_retention, set_branch_protection,
    set_read_only, set_retention, swap_repository_metadata, swap_retention, update_options,
    update_repository_metadata, upgrade_repository,
};
pub use operation::refs::uploads::{
    FoundUpload, ListUploads, UploadName, check_destination, find_upload, find_upload_with_notes, get_upload,
    list_uploads, list_uploads_before, load_noted_parts, note_part, note_parts, put_upload,
    remove_expired_upload_notes, remove_upload,
};
pub use operation::staging::apply::{ApplyOperation, ApplyRequest, Precondition};
pub use operation::staging::reset::reset_paths;
pub use operation::staging::stage::condition::Condition;
pub use operation::staging::stage::{Applied, CopySource, StagedChange, StagedOperation};
pub use operation::structure::graft::graft_tree;
pub use operation::structure::move_objects::MoveDirectory;
pub use operation::structure::reset::{reset_changes, reset_directories, reset_with_head};
pub use ports::callers::{Callers, JobAction};
pub use ports::checker::Checker;
pub use ports::data_store::{DataStore, StoredObject};
pub use ports::import_store::{ImportStore, Importable, InventoryFile, InventoryManifest, InventoryStore};
pub use ports::observer::{Observed, Observer};
pub use ports::owner_file::OwnerStore;
pub use ports::part_workers::PartWorkers;
pub use ports::peers::Peers;
pub use ports::repository_access::RepositoryAccess;
pub use ports::storage::{Folder, Storage};
pub use ports::table_merge::UnwrittenFiles;
pub use primary::role_lease::InstallationRole;
pub use record::backup::BackupRecord;
pub use record::branch::{BranchOrigin, OpenLayer};
pub use record::check::HookLimits;
pub use record::job_caller::JobCaller;
pub use record::key::spread_layout;
pub use record::layer::SealedLayer;
pub use record::moves::Moves;
pub use record::reflog::ReflogEntry;
pub use record::repository::{RepositoryRecord, RepositoryState};
pub use record::setting::{Migration, Rehearsal, RetentionRules, VerifiedCopy};
pub use record::upload::{CompletedUpload, UploadPlace, UploadRecord};
pub use scope::{Checkers, OwnedScope, Scope, StreamSnapshot, SystemScope};
pub use transaction::page::{NameFilter, Page, PageRequest};
pub use transaction::resolve::ResolvedExpression;
pub use upgrade::{begin_reflog, check_upgrade, convert_repositories, convert_role};
pub use view::Object;
