//! An object or a page of objects, written straight as JSON. That is several times as fast as serializing
//! [`ObjectStats`](super::ObjectStats) or an [`ObjectList`](super::ObjectList), and gives the same bytes.

use axum::response::{IntoResponse, Response};
use braid_types::Error;
use braid_wire::{ListItemView, ListPage, Object, ObjectView};
use http::HeaderValue;
use http::header::CONTENT_TYPE;
use serde::Serialize;

use super::Shown;
use super::object::DEFAULT_CONTENT_TYPE;
use super::page::Pagination;

/// Approximate size of an item in bytes.
const ITEM_BYTES: usize = 400;

/// Returns the response with one object.
pub(crate) fn object_stats(object: &Object, shown: Shown) -> Response {
    let mut json = Json(Vec::with_capacity(ITEM_BYTES));
    json.object(&ObjectView::of(object), shown);
    json.into_response()
}

/// Returns the response with a page.
pub(crate) fn object_list(page: &ListPage, shown: Shown) -> Result<Response, Error> {
    let count = page.items.count();
    let pagination = Pagination::new(count, page.has_more, page.next_after()?);
    let mut json = Json(Vec::with_capacity((count + 1) * ITEM_BYTES));
    json.raw(r#"{"pagination":"#).value(&pagination).raw(r#","results":["#);
    page.items.visit(0..count, &mut |item| {
        match item {
            ListItemView::Object(object) => json.object(object, shown),
            ListItemView::CommonPrefix(prefix) => json.common_prefix(prefix),
        };
        json.raw(",");
    })?;
    json.0.pop_if(|last| *last == b',');
    json.raw("]}");
    Ok(json.into_response())
}

struct Json(Vec<u8>);

impl IntoResponse for Json {
    fn into_response(self) -> Response {
        let mut response = Response::new(self.0.into());
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        response
    }
}

impl Json {
    fn object(&mut self, object: &ObjectView<'_>, shown: Shown) -> &mut Self {
        self.raw(r#"{"path":""#).text(object.path);
        self.raw(r#"","path_type":"object","physical_address":""#).text(object.physical_address);
        self.raw(r#"","checksum":""#).text(object.checksum);
        self.raw(r#"","size_bytes":"#).value(&object.size).raw(r#","mtime":"#).value(&object.mtime.seconds);
        if shown.metadata && object.metadata.is_empty() {
            self.raw(r#","metadata":{}"#);
        } else if shown.metadata {
            self.raw(r#","metadata":"#).value(&object.metadata);
        }
        let content_type =
            if object.content_type.is_empty() { DEFAULT_CONTENT_TYPE } else { object.content_type };
        self.raw(r#","content_type":""#).text(content_type).raw(r#""}"#)
    }

    fn common_prefix(&mut self, prefix: &str) -> &mut Self {
        self.raw(r#"{"path":""#).text(prefix);
        self.raw(r#"","path_type":"common_prefix","physical_address":"","checksum":"","mtime":0}"#)
    }

    #[inline]
    fn raw(&mut self, json: &str) -> &mut Self {
        self.0.extend_from_slice(json.as_bytes());
        self
    }

    /// Writes a string without its quotes.
    #[inline]
    fn text(&mut self, text: &str) -> &mut Self {
        if needs_escapes(text.as_bytes()) { self.escaped(text) } else { self.raw(text) }
    }

    #[cold]
    fn escaped(&mut self, text: &str) -> &mut Self {
        let quoted = serde_json::to_string(text).expect("a string is JSON");
        self.raw(&quoted[1..quoted.len() - 1])
    }

    fn value(&mut self, value: &impl Serialize) -> &mut Self {
        serde_json::to_writer(&mut self.0, value).expect("the value is JSON");
        self
    }
}

/// Looks at 16 bytes at once: without an early exit, that compiles to vector instructions.
fn needs_escapes(text: &[u8]) -> bool {
    let is_special = |byte: &u8| u8::from(*byte < 0x20) | u8::from(*byte == b'"') | u8::from(*byte == b'\\');
    let has_special = |chunk: &[u8; 16]| chunk.iter().fold(0, |any, byte| any | is_special(byte)) != 0;
    match text.last_chunk() {
        Some(last) => has_special(last) || text.as_chunks().0.iter().any(has_special),
        None => text.iter().any(|byte| is_special(byte) != 0),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use axum::body::to_bytes;
    use braid_types::Time;
    use braid_wire::{EncodedListItem, ListItemEncoder, ObjectView};

    use super::super::{Listed, ObjectStats};
    use super::*;

    #[tokio::test]
    async fn objects_and_pages_have_the_bytes_of_serialized_ones() {
        let mut texts: Vec<_> =
            (0..=0x80).map(|byte| format!("a longer text than one vector {}", char::from(byte))).collect();
        texts.extend(["é\u{2028}😀".to_owned(), "\"".to_owned()]);
        texts.extend((0..40).map(|at| format!("{}\\{}", "a".repeat(at), "b".repeat(39 - at))));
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
        for (object, _) in &objects {
            let shown = Shown { metadata: true };
            let written = to_bytes(object_stats(object, shown).into_body(), usize::MAX).await.unwrap();
            assert_eq!(written, serde_json::to_vec(&ObjectStats::of(object.clone(), shown)).unwrap());
        }
        for (count, has_more, metadata) in
            [(0, false, true), (1, true, true), (items.len(), true, false), (items.len(), false, true)]
        {
            let shown = Shown { metadata };
            let views = objects.iter().cloned().flat_map(|(object, prefix)| {
                [ObjectStats::of(object, shown), ObjectStats::common_prefix(prefix.to_owned())]
            });
            let expected = Listed::new(views.take(count).collect(), has_more, |item| item.path.clone());
            let page = ListPage { items: Box::new(items[..count].to_vec()), has_more };
            let written = to_bytes(object_list(&page, shown).unwrap().into_body(), usize::MAX).await.unwrap();
            assert_eq!(str::from_utf8(&written).unwrap(), serde_json::to_string(&expected).unwrap());
        }
    }
}
