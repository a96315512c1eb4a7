//! Lines such as `[note]: word`. Markdown takes them for the targets of links, and shows nothing of one that no link uses.

use std::collections::HashSet;

use pulldown_cmark::{Event, RefDefs, Tag};

use super::Located;

/// What follows the label of a definition.
const MARK: &str = "]:";

/// Returns whether a text has more definitions than its links use. The parser forgets one whose label is repeated, so
/// they are counted in the gaps between the events.
pub(super) fn has_any(text: &str, events: &[Located<'_>], definitions: &RefDefs<'_>) -> bool {
    let (mut used, mut written, mut end) = (HashSet::new(), 0, 0);
    for (event, range) in events {
        let covered = match event {
            Event::Start(Tag::Link { id, .. } | Tag::Image { id, .. }) => {
                used.extend(definitions.get(id).map(|definition| definition.span.start));
                range.end
            }
            Event::Start(Tag::FootnoteDefinition(_)) => {
                range.start + text[range.start..].find(MARK).map_or(0, |at| at + MARK.len())
            }
            Event::Start(Tag::CodeBlock(_) | Tag::Table(_)) => range.end,
            Event::Start(_) | Event::End(_) => continue,
            _ => range.end,
        };
        written += text.get(end..range.start).map_or(0, |gap| gap.matches(MARK).count());
        end = end.max(covered);
    }
    written + text.get(end..).map_or(0, |gap| gap.matches(MARK).count()) > used.len()
}
