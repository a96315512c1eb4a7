//! Entity tags in responses. The tag of a linked object can be any text.

use std::borrow::Cow;

use percent_encoding::{CONTROLS, utf8_percent_encode};
use quick_xml::escape::partial_escape;
use s3s::dto::ETag;

/// Converts an entity tag to the protocol library's type. The library does not escape it in XML: use that only for tags of the store.
#[must_use]
pub fn etag(tag: &str) -> ETag {
    ETag::Strong(printable(tag).into_owned())
}

/// As [`etag`], for any tag in an XML response.
#[must_use]
pub fn xml_etag(tag: &str) -> ETag {
    ETag::Strong(xml_tag(tag).into_owned())
}

/// Returns an entity tag as XML text, without quotes.
pub(super) fn xml_tag(tag: &str) -> Cow<'_, str> {
    partial_escape(printable(tag))
}

/// Percent-encodes control and non-ASCII characters, which a header cannot hold.
#[must_use]
pub fn printable(tag: &str) -> Cow<'_, str> {
    utf8_percent_encode(tag, CONTROLS).into()
}
