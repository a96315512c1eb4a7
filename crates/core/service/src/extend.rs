//! What the crates of features may use beyond the API at the root. Nothing else should import from here.

pub use crate::call::Call;
pub use crate::call::audit::{self, add_result, narrow_to_path, record};
pub use crate::call::detached::run_detached;
pub use crate::call::stream::{count_fitting_items, read_size_limited_page, stream_items};
pub use crate::call::weight::Weigh;
pub use crate::convert::{entry, hide_erased, object};
pub use crate::data::cached_urls::{CachedUrls, open_cached_urls};
pub use crate::data::downloads::{READ_ITEMS, prepare_downloads, stream_listing};
pub use crate::data::location::BucketLocation;
pub use crate::data::provenance::CopySources;
pub use crate::operation::buckets::warn_of_versions;
pub use crate::operation::commits::load_new_commit;
pub use crate::operation::data::open_object_data;
pub use crate::operation::left_out::{
    TakenHead, describe_left_out, run_with_left_out_warnings, warn_of_uncommitted,
};
pub use crate::operation::lookups::{BatchedLookup, LookedUpObject, StatBatch, StatResults};
pub use crate::operation::merge_warnings::warn_of_merge;
pub use crate::operation::objects::build_list_request;
pub use crate::operation::repositories::HOOKS_GROUP_PREFIX;
pub use crate::operation::settings::accept_retention;
pub use crate::operation::spelling::respell_location;
pub use crate::operation::unmatched_branches::{
    LOOKUPS, add_first_warnings, describe_unmatched_branch, describe_unmatched_branches, warn_of_branches,
};
pub use crate::operation::unwritable::warn_of_unwritable;
pub use crate::permissions::creators::{begin_user_digest, is_creator};
pub use crate::permissions::needs::{Permissions, ResourceName};
pub use crate::permissions::of_erasure_requests::list_erasure_permissions;
pub use crate::permissions::of_requests::{build_storage_resource, require_everywhere};
pub use crate::permissions::of_row_requests::{is_folder, list_row_read_permissions};
pub use crate::permissions::paths::{PathVisibility, VisibleEvents, withhold_inline_address};
pub use crate::permissions::{
    authorize, explain_refusal, find_hook_move_permission, find_missing_permission,
};
pub use crate::service::admission::Admission;
pub use crate::service::admission::lag::build_probe;
pub use crate::service::blocking::may_block;
pub use crate::service::caller::{MessageSize, RemoteClient, STOCK_MESSAGE_BYTES};
pub use crate::service::deadline::Deadline;
pub use crate::service::erasure_markers::LoadedErasureMarkers;
pub use crate::service::features::FeatureStates;
pub use crate::service::outcome::build_shutdown_error;
pub use crate::service::periodic::{add_jitter, count};
pub use crate::service::requests::{ChangeGrant, LinkEach, ListBackups};
pub use crate::service::storage_histories::{StorageHistories, read_recorded_integrity};
pub use crate::service::{ServiceState, Shutdown};
pub use crate::sign_in::{audit_membership, describe_binding, show_binding};
pub use crate::storage::address::{AddressGenerator, parse_issue_time};
pub use crate::storage::audit_files::audit_location;
pub use crate::storage::behaviour::check_conditions;
pub use crate::storage::deletion::{abort_upload, delete_backup_files, erase_files};
pub use crate::storage::importable::convert_source_error;
pub use crate::storage::inline_copies::InlineCopies;
pub use crate::storage::namespaces::{
    DataLocation, Namespaces, format_canonical, has_dot_segment, parse_storage_uri, resolve_upload_address,
    split_address, upload_address_type,
};
pub use crate::storage::refs_manifest::manifest_uri;
pub use crate::storage::store_error::store_error;
pub use crate::uploads::apply::apply_all_files;
pub use crate::uploads::caches::{EmptyObjects, EtagProbes};
pub use crate::uploads::derived::write_derived_object;
pub use crate::uploads::handlers::discard_unless_staged;
pub use crate::uploads::intent::{IntentSigner, compute_mac};
pub use crate::uploads::markers::create_marker;
pub use crate::uploads::multipart::end_old_multiparts;
pub use crate::uploads::written::{WrittenUpload, sign_link, verify_written_link};
pub use crate::uploads::{build_mismatch_error, check_count, describe_staged_object, link_operation};

/// Conversions between catalog and wire types.
pub mod convert {
    pub use crate::convert::*;
}
