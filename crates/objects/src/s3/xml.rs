//! Reading the XML of responses.

use std::borrow::Cow;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

/// Returns the text of the root's first child with this name.
pub(super) fn child_text<'a>(body: &'a [u8], name: &str) -> Option<Cow<'a, str>> {
    let mut reader = Reader::from_reader(body);
    next_child(&mut reader)??;
    loop {
        let child = next_child(&mut reader)??;
        if child.local_name().as_ref() == name.as_bytes() {
            return text(&mut reader, &child);
        }
        reader.read_to_end(child.name()).ok()?;
    }
}

/// Returns the next element with content inside the current one, or `Some(None)` at its end.
pub(super) fn next_child<'a>(reader: &mut Reader<&'a [u8]>) -> Option<Option<BytesStart<'a>>> {
    loop {
        match reader.read_event().ok()? {
            Event::Start(child) => return Some(Some(child)),
            Event::End(_) => return Some(None),
            Event::Eof => return None,
            _ => {}
        }
    }
}

pub(super) fn text<'a>(reader: &mut Reader<&'a [u8]>, element: &BytesStart<'_>) -> Option<Cow<'a, str>> {
    let Cow::Borrowed(raw) = reader.read_text(element.name()).ok()?.into_inner() else { return None };
    quick_xml::escape::unescape(str::from_utf8(raw).ok().filter(|raw| !raw.contains('<'))?).ok()
}
