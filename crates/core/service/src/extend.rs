//! What the crates of features may use beyond the API at the root. Nothing else should import from here.

pub use crate::call::Call;
pub use crate::call::audit::{self, ended, narrow_to_path, record};
pub use crate::call::detached::detached;
pub use crate::call::stream::{fitting, items_of, size_limited_page};
pub use crate::call::weight::Weigh;
pub use crate::convert::{entry, hide_erased, object};
pub use crate::data::cached_urls::{CachedUrls, open_cached_urls};
pub use crate::data::downloads::{READ_ITEMS, prepare_downloads, stream_listing};
pub use crate::data::location::BucketLocation;
pub use crate::data::provenance::CopySources;
pub use crate::operation::buckets::warn_of_versions;
pub use crate::operation::commits::load_new_commit;
pub use crate::operation::data::open_object_data;
pub use crate::operation::left_out::{TakenHead, describe_left_out, naming_left_out, warn_of_uncommitted};
pub use crate::operation::lookups::{Found, Lookup, StatBatch, StatResults};
pub use crate::operation::merge_warnings::warn_of_merge;
pub use crate::operation::objects::list_request;
pub use crate::operation::repositories::HOOKS_GROUP_PREFIX;
pub use crate::operation::spelling::respell_location;
pub use crate::operation::unmatched_branches::{
    LOOKUPS, describe_unmatched_branch, describe_unmatched_branches, pass_on,
};
pub use crate::operation::unwritable::warn_of_unwritable;
pub use crate::permissions::creators::{is_creator, user_hasher};
pub use crate::permissions::needs::{Name, Permissions};
pub use crate::permissions::of_erasure_requests::to_erase;
pub use crate::permissions::of_requests::{everywhere, storage};
pub use crate::permissions::of_row_requests::{is_folder, to_read};
pub use crate::permissions::paths::{PathVisibility, VisibleEvents, withhold};
pub use crate::permissions::{authorize, explained, missing, to_move_hooks};
pub use crate::service::admission::Admission;
pub use crate::service::admission::lag::probe_of;
pub use crate::service::blocking::may_block;
pub use crate::service::caller::{MessageSize, Remote, STOCK_MESSAGE_BYTES};
pub use crate::service::deadline::Deadline;
pub use crate::service::features::FeatureStates;
pub use crate::service::outcome::stopping;
pub use crate::service::periodic::{count, jittered};
pub use crate::service::requests::{ChangeGrant, LinkEach, ListBackups};
pub use crate::service::storage_histories::{StorageHistories, recorded_in};
pub use crate::service::tombstones::LoadedTombstones;
pub use crate::service::{Shutdown, State};
pub use crate::sign_in::{audit_membership, described, show_binding};
pub use crate::storage::address::{Addresses, issued_at};
pub use crate::storage::audit_files::audit_location;
pub use crate::storage::behaviour::check_conditions;
pub use crate::storage::deletion::{abort_upload, delete_backup_files, erase_files};
pub use crate::storage::importable::source_error;
pub use crate::storage::inline_copies::InlineCopies;
pub use crate::storage::namespaces::{
    Location, Namespaces, canonical, has_dot_segment, parse, split_address, upload_address_type,
    whole_address,
};
pub use crate::storage::refs_manifest::manifest_uri;
pub use crate::storage::store_error::store_error;
pub use crate::uploads::apply::apply_all_files;
pub use crate::uploads::caches::{EtagProbes, Markers};
pub use crate::uploads::handlers::discarding;
pub use crate::uploads::intent::{Intents, mac};
pub use crate::uploads::markers::create_marker;
pub use crate::uploads::multipart::end_old_multiparts;
pub use crate::uploads::written::{WrittenUpload, sign_link, verify_written_link};
pub use crate::uploads::{check_count, describe_staged_object, link_operation, mismatch};

/// Conversions between catalog and wire types.
pub mod convert {
    pub use crate::convert::*;
}
