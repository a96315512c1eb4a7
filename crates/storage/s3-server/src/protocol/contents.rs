//! The objects of a listing. They are written here, several times as fast as the protocol library does it, and put into the
//! response that the library makes.

use std::fmt::Write;

use axum::body::Body;
use http::Response;
use http_body_util::BodyExt;
use quick_xml::escape::escape;
use s3s::dto::{Object, ObjectStorageClass};

use super::dates::push_xml_date;
use super::entity_tags::xml_tag;

/// What the library writes for the [`placeholder`]. Names are escaped, so no other part of a response has it.
const PLACEHOLDER: &str = "<Contents></Contents>";

/// Usual size of an object's XML without its key and entity tag, in bytes.
const OBJECT_BYTES: usize = 180;

/// The owner of all objects and uploads: they belong to the installation, not to accounts.
pub(super) const OWNER: &str = "braid";

/// Marks a response whose objects are to name their owner.
#[derive(Debug, Clone, Copy)]
pub(super) struct WithOwners;

/// An object in a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListEntry {
    /// The key, encoded as the request asks.
    pub key: String,
    /// Size in bytes.
    pub size: i64,
    /// The entity tag, without quotes.
    pub etag: String,
    /// Seconds since 1970.
    pub modified: i64,
}

/// The objects of a page. They are an extension of its response until the [`Front`](super::Front) writes them.
#[derive(Debug, Clone)]
pub struct Contents {
    /// The objects, in order.
    pub objects: Vec<ListEntry>,
    /// The storage class of all of them.
    pub storage_class: &'static str,
}

impl Default for Contents {
    fn default() -> Self {
        Self { objects: Vec::new(), storage_class: ObjectStorageClass::STANDARD }
    }
}

impl Contents {
    /// Returns a page with these objects in place of its placeholder. `owner` is an element, or empty.
    fn put_into(&self, page: &str, owner: &str) -> String {
        let (before, after) = page.split_once(PLACEHOLDER).expect("a page has its placeholder");
        let sizes = self
            .objects
            .iter()
            .map(|object| OBJECT_BYTES + owner.len() + object.key.len() + object.etag.len());
        let mut xml = String::with_capacity(page.len() + sizes.sum::<usize>());
        xml.push_str(before);
        for ListEntry { key, size, etag, modified } in &self.objects {
            xml.extend([
                "<Contents><ETag>\"",
                &xml_tag(etag),
                "\"</ETag><Key>",
                &escape(key),
                "</Key><LastModified>",
            ]);
            push_xml_date(&mut xml, *modified);
            write!(xml, "</LastModified>{owner}<Size>{size}").expect("a string takes all that is written");
            xml.extend(["</Size><StorageClass>", self.storage_class, "</StorageClass></Contents>"]);
        }
        xml + after
    }
}

/// Returns what the library writes in place of the objects.
pub(super) fn placeholder() -> Vec<Object> {
    vec![Object::default()]
}

/// Writes the objects of a listing into its body. Other responses are not changed.
pub(super) async fn with_contents(mut response: Response<Body>) -> Response<Body> {
    let Some(contents) = response.extensions_mut().remove::<Contents>() else { return response };
    let (parts, body) = response.into_parts();
    let owner = match parts.extensions.get::<WithOwners>() {
        Some(_) => format!("<Owner><DisplayName>{OWNER}</DisplayName><ID>{OWNER}</ID></Owner>"),
        None => String::new(),
    };
    let page = body.collect().await.expect("the library does not stream listings").to_bytes();
    Response::from_parts(parts, contents.put_into(&String::from_utf8_lossy(&page), &owner).into())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use s3s::dto::{CommonPrefix, ListObjectsV2Output};
    use s3s::xml::{Serialize, Serializer};

    use super::*;
    use crate::protocol::{etag, timestamp};

    /// Returns a page as the library writes it. Its names look like the placeholder.
    fn page(objects: Vec<Object>) -> String {
        let page = ListObjectsV2Output {
            prefix: Some(PLACEHOLDER.to_owned()),
            contents: Some(objects),
            common_prefixes: Some(vec![CommonPrefix { prefix: Some(PLACEHOLDER.to_owned()) }]),
            ..ListObjectsV2Output::default()
        };
        let mut xml = Vec::new();
        page.serialize(&mut Serializer::new(&mut xml)).unwrap();
        String::from_utf8(xml).unwrap()
    }

    prop_compose! {
        fn entries()(key in "[<>&'\"\r\n\\PC]{1,12}", size: i64, etag in "[0-9a-f-]{1,70}", bits: i64, shift in 0..64) -> ListEntry {
            ListEntry { key, size, etag, modified: bits >> shift }
        }
    }

    proptest! {
        #[test]
        fn objects_are_written_as_the_library_does(objects in proptest::collection::vec(entries(), 0..4)) {
            let object = |entry: &ListEntry| Object {
                key: Some(entry.key.clone()),
                size: Some(entry.size),
                e_tag: Some(etag(&entry.etag)),
                last_modified: Some(timestamp(entry.modified)),
                storage_class: Some(ObjectStorageClass::from_static(ObjectStorageClass::STANDARD)),
                ..Object::default()
            };
            let expected = page(objects.iter().map(object).collect());
            prop_assert_eq!(Contents { objects, ..Contents::default() }.put_into(&page(placeholder()), ""), expected);
        }
    }
}
