//! Reading the XML of responses.

use std::borrow::Cow;
use std::io::BufRead;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

/// Returns the text of the root's first child with this name.
pub(super) fn child_text<'a>(body: &'a [u8], name: &str) -> Option<Cow<'a, str>> {
    let mut reader = Reader::from_reader(body);
    next_child(&mut reader)??;
    loop {
        let child = next_child(&mut reader)??;
        if child.local_name().as_ref() == name.as_bytes() {
            return text(&mut reader);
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

/// Returns the text of the element that has just begun, and passes its end. The element must have nothing but text.
pub(super) fn text<'a>(reader: &mut Reader<&'a [u8]>) -> Option<Cow<'a, str>> {
    // The reader would make an event of each entity, and every entity tag has two.
    let rest: &'a [u8] = reader.get_ref();
    let raw = &rest[..memchr::memchr(b'<', rest)?];
    reader.stream().consume(raw.len());
    let Event::End(_) = reader.read_event().ok()? else { return None };
    quick_xml::escape::unescape(str::from_utf8(raw).ok()?).ok()
}
