//! Tags that are not meant as HTML, as in `data/<split>/<label>/`. They are told by having no partner.

use std::collections::{BTreeMap, HashMap};

use pulldown_cmark::Event;

use super::Located;
use crate::safe_html::is_dropped;

/// The elements whose parts may lack their end tags, and those parts.
const CONTAINERS: [&str; 4] = ["dl", "ol", "table", "ul"];
const PARTS: [&str; 9] = ["dd", "dt", "li", "tbody", "td", "tfoot", "th", "thead", "tr"];

/// The number of an event, and the offset of a `<` in it.
type Position = (usize, usize);

struct Tag {
    name: String,
    is_end: bool,
    /// Whether only words are between its brackets.
    is_bare: bool,
}

impl Tag {
    /// Reads what follows a `<`.
    fn read(text: &str) -> Option<Self> {
        let (is_end, text) = text.strip_prefix('/').map_or((false, text), |rest| (true, rest));
        let rest = text.trim_start_matches(|character: char| character.is_ascii_alphanumeric());
        let name = text[..text.len() - rest.len()].to_ascii_lowercase();
        let is_word = |character: char| character.is_alphanumeric() || " _-.,".contains(character);
        let is_tag =
            !name.is_empty() && (rest.is_empty() || rest.starts_with([' ', '\t', '\r', '\n', '/', '>']));
        is_tag.then(|| Self { name, is_end, is_bare: rest.trim_start_matches(is_word).starts_with('>') })
    }
}

/// Makes placeholders appear as they were typed.
pub(super) fn turn_into_text(events: &mut [Located<'_>]) {
    let mut offsets = BTreeMap::<usize, Vec<usize>>::new();
    for (event, offset) in find_all(events) {
        offsets.entry(event).or_default().push(offset);
    }
    for (index, mut offsets) in offsets {
        offsets.sort_unstable();
        let event = &mut events[index].0;
        *event = match &*event {
            Event::InlineHtml(tag) => Event::Text(tag.clone()),
            Event::Html(html) => Event::Html(escape_brackets(html, &offsets).into()),
            other => other.clone(),
        };
    }
}

fn escape_brackets(html: &str, offsets: &[usize]) -> String {
    let (mut escaped, mut copied) = (String::new(), 0);
    for offset in offsets {
        escaped.extend([&html[copied..*offset], "&lt;"]);
        copied = offset + 1;
    }
    escaped + &html[copied..]
}

fn find_all(events: &[Located<'_>]) -> Vec<Position> {
    // Each start tag that is not closed yet, with its position if it is a placeholder unless it gets closed.
    let (mut open, mut found) = (HashMap::<String, Vec<Option<Position>>>::new(), Vec::new());
    for (index, (event, _)) in events.iter().enumerate() {
        let (html, is_inline) = match event {
            Event::Html(html) => (html, false),
            Event::InlineHtml(html) => (html, true),
            _ => continue,
        };
        for (offset, _) in html.match_indices('<').take(if is_inline { 1 } else { usize::MAX }) {
            let Some(Tag { name, is_end, is_bare }) = Tag::read(&html[offset + 1..]) else { continue };
            let is_in_container =
                || CONTAINERS.iter().any(|name| open.get(*name).is_some_and(|tags| !tags.is_empty()));
            let needs_no_end = match name.as_str() {
                "br" | "wbr" => true,
                "hr" | "p" => !is_inline,
                other => PARTS.contains(&other) && is_in_container(),
            };
            // Such an element would take the rest of the text with it.
            let swallows = is_dropped(&name);
            if is_inline && swallows {
                found.push((index, offset));
            } else if is_end {
                let is_stray = open.get_mut(&name).and_then(Vec::pop).is_none();
                found.extend((is_stray && is_inline && !needs_no_end).then_some((index, offset)));
            } else {
                let is_suspect = swallows || (is_bare && !needs_no_end);
                open.entry(name).or_default().push(is_suspect.then_some((index, offset)));
            }
        }
    }
    found.extend(open.into_values().flatten().flatten());
    found
}
