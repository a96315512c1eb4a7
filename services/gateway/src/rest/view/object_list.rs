//! A page of objects, written as JSON straight from its encoded items. That is several times as fast as
//! serializing an [`ObjectList`](super::ObjectList), and gives the same bytes.

use axum::response::{IntoResponse, Response};
use braid_client::{EncodedListItem, ListItemView, ObjectView};
use braid_types::Error;
use http::header::CONTENT_TYPE;
use serde::Serialize;

use super::Shown;
use super::object::DEFAULT_CONTENT_TYPE;
use super::page::Pagination;

/// Approximate number of bytes that JSON adds to an item.
const ITEM_OVERHEAD: usize = 180;

/// Returns a page of items; `has_more` is set if more follow.
pub(crate) fn object_list(
    items: &[EncodedListItem],
    has_more: bool,
    shown: Shown,
) -> Result<Response, Error> {
    let last = items.last().map(EncodedListItem::view).transpose()?.map(|last| match last {
        ListItemView::Object(object) => object.path.to_owned(),
        ListItemView::CommonPrefix(prefix) => prefix.to_owned(),
    });
    let mut json = Json(Vec::with_capacity(items.iter().map(|item| item.bytes() + ITEM_OVERHEAD).sum()));
    json.raw(r#"{"pagination":"#).value(&Pagination::new(items.len(), has_more, last)).raw(r#","results":["#);
    for (number, item) in items.iter().enumerate() {
        json.raw(if number == 0 { r#"{"path":"# } else { r#",{"path":"# });
        match item.view()? {
            ListItemView::Object(object) => json.object(&object, shown),
            ListItemView::CommonPrefix(prefix) => json
                .text(prefix)
                .raw(r#","path_type":"common_prefix","physical_address":"","checksum":"","mtime":0}"#),
        };
    }
    json.raw("]}");
    Ok(([(CONTENT_TYPE, "application/json")], json.0).into_response())
}

struct Json(Vec<u8>);

impl Json {
    /// Writes an object from the value of its path on.
    fn object(&mut self, object: &ObjectView<'_>, shown: Shown) -> &mut Self {
        self.text(object.path)
            .raw(r#","path_type":"object","physical_address":"#)
            .text(object.physical_address);
        self.raw(r#","checksum":"#).text(object.checksum);
        self.raw(r#","size_bytes":"#).value(&object.size).raw(r#","mtime":"#).value(&object.mtime.seconds);
        if shown.metadata {
            self.raw(r#","metadata":"#).value(&object.metadata);
        }
        let content_type =
            if object.content_type.is_empty() { DEFAULT_CONTENT_TYPE } else { object.content_type };
        self.raw(r#","content_type":"#).text(content_type).raw("}")
    }

    #[inline]
    fn raw(&mut self, json: &str) -> &mut Self {
        self.0.extend_from_slice(json.as_bytes());
        self
    }

    fn text(&mut self, text: &str) -> &mut Self {
        // Without an early exit, this compiles to vector instructions.
        let is_special = |byte: u8| u8::from(byte < 0x20) | u8::from(byte == b'"') | u8::from(byte == b'\\');
        match text.bytes().fold(0, |any, byte| any | is_special(byte)) {
            0 => self.raw("\"").raw(text).raw("\""),
            _ => self.value(&text),
        }
    }

    fn value(&mut self, value: &impl Serialize) -> &mut Self {
        serde_json::to_writer(&mut self.0, value).expect("the value is JSON");
        self
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use axum::body::to_bytes;
    use braid_client::{ListItemEncoder, ObjectView};
    use braid_types::Time;

    use super::super::{Listed, ObjectStats};
    use super::*;

    #[tokio::test]
    async fn a_page_has_the_bytes_of_a_serialized_one() {
        let mut texts: Vec<_> =
            (0..=0x80).map(|byte| format!("a longer text than one vector {}", char::from(byte))).collect();
        texts.extend(["é\u{2028}😀".to_owned(), "\"".to_owned()]);
        let (mut encoder, mut items, mut objects) = (ListItemEncoder::default(), Vec::new(), Vec::new());
        for (number, text) in texts.iter().map(String::as_str).enumerate() {
            let mut object =
                ObjectView { path: text, physical_address: text, checksum: text, ..ObjectView::default() };
            if number % 2 == 0 {
                (object.size, object.mtime, object.content_type) = (u64::MAX, Time::from_seconds(-5), text);
                object.metadata = BTreeMap::from([(text, text), ("", "")]);
            }
            items.extend([encoder.object(&object), EncodedListItem::common_prefix(text.to_owned())]);
            objects.push((object.to_object().unwrap(), text));
        }
        for (count, has_more, metadata) in
            [(0, false, true), (1, true, true), (items.len(), true, false), (items.len(), false, true)]
        {
            let shown = Shown { metadata };
            let views = objects.iter().cloned().flat_map(|(object, prefix)| {
                [ObjectStats::of(object, shown), ObjectStats::common_prefix(prefix.to_owned())]
            });
            let expected = Listed::new(views.take(count).collect(), has_more, |item| item.path.clone());
            let written =
                to_bytes(object_list(&items[..count], has_more, shown).unwrap().into_body(), usize::MAX)
                    .await
                    .unwrap();
            assert_eq!(str::from_utf8(&written).unwrap(), serde_json::to_string(&expected).unwrap());
        }
    }
}
