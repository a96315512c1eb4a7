//! Reading the XML of responses, element by element.

use std::borrow::Cow;

use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};

/// A position in a document. Each method returns `None` if the document is malformed or cut off.
pub(super) struct Scanner<'a>(Reader<&'a [u8]>);

/// An element that has begun.
pub(super) struct Element<'a>(BytesStart<'a>);

impl Element<'_> {
    /// Returns the name without the prefix of its namespace.
    pub(super) fn name(&self) -> &str {
        self.0.local_name().into_inner()
    }
}

impl<'a> Scanner<'a> {
    /// Returns a scanner inside the root element of a document, and that element.
    pub(super) fn at_root(document: &'a str) -> Option<(Self, Element<'a>)> {
        let mut scanner = Self(Reader::from_str(document));
        // Some stores repeat a part of the request without escaping it. That matters only if its text is read.
        scanner.0.config_mut().allow_dangling_amp = true;
        let root = scanner.next_child()??;
        Some((scanner, root))
    }

    /// Returns the next element with content inside the open element, or `Some(None)` at its end.
    pub(super) fn next_child(&mut self) -> Option<Option<Element<'a>>> {
        loop {
            match self.0.read_event().ok()? {
                Event::Start(child) => return Some(Some(Element(child))),
                Event::End(_) => return Some(None),
                Event::Eof => return None,
                _ => {}
            }
        }
    }

    /// Returns the text of the element that has just begun, and passes its end. The element must have nothing but text.
    pub(super) fn text(&mut self, element: &Element<'a>) -> Option<Cow<'a, str>> {
        match self.0.read_text(element.0.name()).ok()?.into_inner() {
            Cow::Borrowed(escaped) if !escaped.contains('<') => unescape(escaped).ok(),
            _ => None,
        }
    }

    /// Passes the end of the element that has just begun.
    pub(super) fn skip(&mut self, element: &Element<'a>) -> Option<()> {
        self.0.read_to_end(element.0.name()).ok().map(drop)
    }
}

/// Returns the text of the root's first child with this name.
pub(super) fn child_text<'a>(document: &'a str, name: &str) -> Option<Cow<'a, str>> {
    let (mut scanner, _) = Scanner::at_root(document)?;
    loop {
        let child = scanner.next_child()??;
        if child.name() == name {
            return scanner.text(&child);
        }
        scanner.skip(&child)?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_found_behind_what_only_looks_like_it() {
        let document = "\u{feff}<?xml version=\"1.0\"?><Error><Code/><!-- <Code>no</Code> --><a>&<Code>no</Code></a>\
                        <s3:Code> é &amp;\r\n</s3:Code>";
        assert_eq!(child_text(document, "Code").as_deref(), Some(" é &\r\n"));
        for (length, _) in document.char_indices() {
            assert_eq!(child_text(&document[..length], "Code"), None, "cut at {length}");
        }
    }
}
