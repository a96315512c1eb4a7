//! Code shared by the S3 endpoints of the local store and the gateway.

mod algorithm;
mod checksum;
mod conditions;
mod contents;
mod copy_source;
mod dates;
mod described;
mod documents;
mod entity_tags;
mod front;
mod headers;
mod library_config;
mod listing;
mod names;
mod operations;
mod pages;
mod parameters;
mod parts;
mod ranges;
mod reads;
mod refusal;
mod request_id;
mod signed;
mod version_2;

pub use algorithm::Algorithm;
pub use checksum::{Expected, checksum_headers};
pub use conditions::{ReadConditions, header_condition, matches_tag, write_condition};
pub use contents::{Contents, ListEntry};
pub use copy_source::copy_source;
pub use dates::{http_date, timestamp};
pub use described::description;
pub use entity_tags::{etag, printable, xml_etag};
pub use front::Front;
pub use headers::Encryption;
pub use listing::ListingPage;
pub use names::{Names, xml_text};
pub use operations::name_span;
pub use pages::{from_token, page_limit, part_number, token};
pub use parts::{
    asked_parts, copied_output, copied_part_output, listed_part, listed_upload, part_marker, part_output,
    parts_output, put_output, uploads_output,
};
pub use ranges::{asked_range, content_range, copied_range, no_such_part, served_range};
pub use reads::{forbid_scripts, overridden};
pub use refusal::refused;

use pages::max_keys;
pub(crate) use ranges::range_outside;

pub use braid_objects::local::Condition as WriteCondition;
