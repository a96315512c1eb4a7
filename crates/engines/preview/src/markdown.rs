//! Markdown as HTML that runs nothing and loads nothing from elsewhere. What the HTML lacks of the text is named.

mod formulas;
mod front_matter;
mod placeholders;
mod rewrite;
#[cfg(test)]
mod tests;
mod unused_definitions;

use pulldown_cmark::{Options, Parser};

use self::formulas::Formulas;
use crate::safe_html::{Cleaner, Resolve};

const OPTIONS: Options = Options::ENABLE_TABLES
    .union(Options::ENABLE_STRIKETHROUGH)
    .union(Options::ENABLE_TASKLISTS)
    .union(Options::ENABLE_FOOTNOTES);
/// Maximum number of elements and texts. Tables and references let a small file have very many.
const EVENTS: usize = 100_000;
/// Maximum size of the HTML.
const HTML_BYTES: usize = 8 << 20;

/// A part of a text, and where it is written.
type Located<'a> = (pulldown_cmark::Event<'a>, std::ops::Range<usize>);

/// Rendered Markdown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Prose {
    /// HTML that is safe.
    pub html: String,
    /// A sentence that names what the text has and the HTML lacks.
    pub left_out: Option<String>,
}

/// Renders Markdown; `None` if it has too many elements. Of its HTML, a short list of tags is kept.
///
/// Links that are not relative, `http`, `https` or `mailto` become text, and so do pictures from other hosts. Formulas,
/// front matter and placeholders such as `<label>` are shown as they were typed.
pub fn markdown(text: &str, resolve: Resolve<'_>) -> Option<Prose> {
    let mut cleaner = Cleaner::new(resolve, HTML_BYTES);
    let html = render(text, &mut cleaner)?;
    Some(Prose { html, left_out: cleaner.omissions.describe() })
}

pub(crate) fn render(text: &str, cleaner: &mut Cleaner<'_>) -> Option<String> {
    let (mut html, text) = front_matter::split_off(text);
    let (formulas, text) = Formulas::mask(text)?;
    let mut parser = Parser::new_ext(&text, OPTIONS).into_offset_iter();
    let mut events: Vec<_> = parser.by_ref().take(EVENTS + 1).collect();
    if events.len() > EVENTS {
        return None;
    }
    if unused_definitions::has_any(&text, &events, parser.reference_definitions()) {
        cleaner.omissions.add("link definitions that nothing uses");
    }
    placeholders::turn_into_text(&mut events);
    let mut body = String::new();
    pulldown_cmark::html::push_html(&mut body, rewrite::rewrite(&text, events, &formulas).into_iter());
    html.push_str(&formulas.restore_in_html(&body));
    Some(cleaner.clean(&html)?.html)
}
