//! Reading the XML of responses. A general parser takes a sixth of an import's time, since a listing is mostly tags.

use std::borrow::Cow;

/// A position in a document. Each method returns `None` if the document is malformed or cut off.
pub(super) struct Scanner<'a> {
    rest: &'a str,
}

/// An element that has begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Element<'a> {
    /// With the prefix of its namespace, if it has one.
    full_name: &'a str,
}

enum Tag<'a> {
    Start(Element<'a>),
    End(Element<'a>),
}

impl<'a> Element<'a> {
    pub(super) fn name(self) -> &'a str {
        let colon = self.full_name.bytes().position(|byte| byte == b':');
        colon.map_or(self.full_name, |colon| &self.full_name[colon + 1..])
    }
}

impl<'a> Scanner<'a> {
    /// Returns a scanner inside the root element of a document, and that element.
    pub(super) fn at_root(document: &'a str) -> Option<(Self, Element<'a>)> {
        let mut scanner = Self { rest: document };
        let Tag::Start(root) = scanner.next_tag()? else { return None };
        Some((scanner, root))
    }

    /// Returns the next element with content inside `parent`, or `Some(None)` at its end.
    pub(super) fn next_child(&mut self, parent: Element<'a>) -> Option<Option<Element<'a>>> {
        match self.next_tag()? {
            Tag::Start(child) => Some(Some(child)),
            Tag::End(ended) => (ended == parent).then_some(None),
        }
    }

    /// Returns the text of the element that has just begun, and passes its end. The element must have nothing but text.
    pub(super) fn text(&mut self, element: Element<'a>) -> Option<Cow<'a, str>> {
        unescape(self.escaped_text(element)?)
    }

    /// Like [`Self::text`], but leaves entities as they are.
    pub(super) fn escaped_text(&mut self, element: Element<'a>) -> Option<&'a str> {
        let (text, end) = self.rest.split_at(memchr::memchr(b'<', self.rest.as_bytes())?);
        self.rest = after_end_tag(end.strip_prefix("</")?.strip_prefix(element.full_name)?)?;
        Some(text)
    }

    /// Passes the end of the element that has just begun.
    pub(super) fn skip(&mut self, element: Element<'a>) -> Option<()> {
        let mut depth = 0_usize;
        loop {
            match self.next_tag()? {
                Tag::Start(_) => depth += 1,
                Tag::End(ended) if depth == 0 => return (ended == element).then_some(()),
                Tag::End(_) => depth -= 1,
            }
        }
    }

    /// Passes text, comments, declarations and elements such as `<Prefix/>`.
    fn next_tag(&mut self) -> Option<Tag<'a>> {
        loop {
            let tag = &self.rest[self.rest.bytes().position(|byte| byte == b'<')? + 1..];
            match tag.as_bytes() {
                [b'/', ..] => {
                    let (element, rest) = split_name(&tag[1..])?;
                    self.rest = after_end_tag(rest)?;
                    return Some(Tag::End(element));
                }
                [b'?', ..] => self.rest = tag.split_once("?>")?.1,
                [b'!', b'-', b'-', ..] => self.rest = tag[3..].split_once("-->")?.1,
                [b'!', b'[', ..] => self.rest = tag.split_once("]]>")?.1,
                [b'!', ..] => self.rest = tag.split_once('>')?.1,
                _ => {
                    let (element, rest) = split_name(tag)?;
                    let end = end_of_attributes(rest)?;
                    self.rest = &rest[end + 1..];
                    if !rest[..end].ends_with('/') {
                        return Some(Tag::Start(element));
                    }
                }
            }
        }
    }
}

fn split_name(tag: &str) -> Option<(Element<'_>, &str)> {
    let end = tag.bytes().position(|byte| byte == b'>' || byte == b'/' || byte <= b' ')?;
    let (full_name, rest) = tag.split_at(end);
    Some((Element { full_name }, rest))
}

/// Returns what follows an end tag, given what follows its name.
fn after_end_tag(rest: &str) -> Option<&str> {
    rest.trim_ascii_start().strip_prefix('>')
}

/// Returns the position of the `>` that ends a start tag. The value of an attribute may contain one too.
fn end_of_attributes(attributes: &str) -> Option<usize> {
    let mut quote = None;
    attributes.bytes().position(|byte| {
        match (quote, byte) {
            (None, b'"' | b'\'') => quote = Some(byte),
            (Some(open), _) if open == byte => quote = None,
            _ => {}
        }
        byte == b'>' && quote.is_none()
    })
}

pub(super) fn unescape(text: &str) -> Option<Cow<'_, str>> {
    quick_xml::escape::unescape(text).ok()
}

/// Returns the text of the root's first child with this name.
pub(super) fn child_text<'a>(document: &'a str, name: &str) -> Option<Cow<'a, str>> {
    let (mut scanner, root) = Scanner::at_root(document)?;
    loop {
        let child = scanner.next_child(root)??;
        if child.name() == name {
            return scanner.text(child);
        }
        scanner.skip(child)?;
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::select;
    use quick_xml::escape::escape;

    use super::*;

    /// Well-formed content without a child named `Code`. Some of it looks like one.
    fn other_content() -> impl Strategy<Value = String> {
        let leaf = select(vec![
            " \r\n\t",
            "é &lt;Code&gt; >",
            "<Code/>",
            "<Code a='>' />",
            "<!-- <Code>no</Code> -->",
            "<!--> <Code>no</Code> -->",
            "<![CDATA[<Code>no</Code>]]>",
            "<?note <Code>no</Code> ?>",
            "<Codes>no</Codes>",
            "<a b=\"/>'\" c='\"/'><Code>no</Code></a\n>",
        ]);
        leaf.prop_map(str::to_owned).prop_recursive(3, 20, 4, |inner| {
            (vec(inner, 0..4), any::<bool>()).prop_map(|(parts, is_nested)| match is_nested {
                true => format!("<n:a>{}</n:a>", parts.concat()),
                false => parts.concat(),
            })
        })
    }

    proptest! {
        #[test]
        fn a_text_is_found_among_any_other_content(
            text in any::<String>(),
            before in other_content(),
            prefix in select(vec!["", "s3:"]),
            attributes in select(vec!["", " ", "\nxmlns:s3=\"http://a/>\""]),
            prolog in select(vec!["", "\u{feff}<?xml version=\"1.0\"?>\n", "<!DOCTYPE Error>"]),
        ) {
            let code = format!("<{prefix}Code{attributes}>{}</{prefix}Code >", escape(&text));
            let document = format!("{prolog}<Error{attributes}>{before}{code}");
            prop_assert_eq!(child_text(&document, "Code"), Some(Cow::Borrowed(&*text)));
            for (length, _) in document.char_indices() {
                prop_assert_eq!(child_text(&document[..length], "Code"), None);
            }
        }

        #[test]
        fn no_document_yields_a_text_that_it_lacks(document in "(<|>|/|</|<!|<!--|-->|<\\?|'|\"|:|é| |a|Code|<a>|</a>|<Code>|</Code>){0,14}") {
            if let Some(text) = child_text(&document, "Code") {
                let element_end = format!(">{text}</");
                prop_assert!(document.contains(&element_end));
            }
        }
    }
}
