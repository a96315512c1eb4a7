//! Markdown as HTML that runs nothing and loads nothing from elsewhere, so it needs no sanitiser.

use std::collections::HashMap;

use pulldown_cmark::{
    Alignment, CodeBlockKind, CowStr, Event, HeadingLevel, LinkType, Options, Parser, Tag, TagEnd,
};

use crate::html::visible;

/// Maximum number of elements and texts. Tables and references let a small file have very many.
const EVENTS: usize = 100_000;

/// What the ids of headings begin with, so that a text cannot take an id of the page around it.
const ANCHOR: &str = "heading-";

/// What a relative address is used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// A link.
    Link,
    /// A picture.
    Picture,
}

/// Renders Markdown; `None` if it has too many elements. `resolve` returns the URL for a relative address.
///
/// HTML becomes text. So do links that are not relative, `http`, `https` or `mailto`, and pictures that are not relative.
pub fn markdown(text: &str, resolve: &dyn Fn(Target, &str) -> Option<String>) -> Option<String> {
    let options = Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH | Options::ENABLE_TASKLISTS;
    let (mut events, mut kept) = (Vec::new(), Vec::new());
    let plain = |text: &str| CowStr::from(visible(text).into_owned());
    for event in Parser::new_ext(without_front_matter(text), options) {
        match event {
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                events.push(Event::Text(plain(&text)));
            }
            Event::Code(text) => events.push(Event::Code(plain(&text))),
            Event::TaskListMarker(is_done) => {
                events.push(Event::Text(if is_done { "☑ " } else { "☐ " }.into()));
            }
            Event::Start(tag @ (Tag::Link { .. } | Tag::Image { .. })) => {
                let tag = resolved(tag, resolve);
                kept.push(tag.is_some());
                events.extend(tag.map(Event::Start));
            }
            Event::End(TagEnd::Link | TagEnd::Image) => events.extend(kept.pop()?.then_some(event)),
            // Alignments would be inline styles.
            Event::Start(Tag::Table(columns)) => events.extend([
                Event::Html(r#"<div class="scroll" tabindex="0">"#.into()),
                Event::Start(Tag::Table(vec![Alignment::None; columns.len()])),
            ]),
            Event::End(TagEnd::Table) => events.extend([event, Event::Html("</div>".into())]),
            Event::Start(Tag::HtmlBlock | Tag::CodeBlock(_)) => {
                events.push(Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)));
            }
            Event::End(TagEnd::HtmlBlock) => events.push(Event::End(TagEnd::CodeBlock)),
            Event::Start(Tag::Heading { level, .. }) => {
                let level = below(level);
                events.push(Event::Start(Tag::Heading {
                    level,
                    id: None,
                    classes: Vec::new(),
                    attrs: Vec::new(),
                }));
            }
            Event::End(TagEnd::Heading(level)) => events.push(Event::End(TagEnd::Heading(below(level)))),
            other => events.push(other),
        }
        if events.len() > EVENTS {
            return None;
        }
    }
    name_headings(&mut events);
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    Some(html)
}

/// Gives each heading the name that links use on GitHub: its words in lower case with hyphens, and a number if it is repeated.
fn name_headings(events: &mut [Event<'_>]) {
    let mut counts = HashMap::<String, usize>::new();
    for start in 0..events.len() {
        let [Event::Start(Tag::Heading { id, .. }), rest @ ..] = &mut events[start..] else { continue };
        let mut name = ANCHOR.to_owned();
        for event in rest.iter().take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_)))) {
            if let Event::Text(text) | Event::Code(text) = event {
                name.push_str(&text.to_lowercase().replace(' ', "-"));
            }
        }
        name.retain(|character| character.is_alphanumeric() || "-_".contains(character));
        let count = counts.entry(name.clone()).or_default();
        *id = Some(if *count == 0 { name } else { format!("{name}-{count}") }.into());
        *count += 1;
    }
}

/// Returns the URL for a relative address, which can name a heading of this text or of another.
fn relative(
    target: Target,
    address: &str,
    resolve: &dyn Fn(Target, &str) -> Option<String>,
) -> Option<String> {
    let Some((path, heading)) = address.split_once('#').filter(|_| target == Target::Link) else {
        return resolve(target, address);
    };
    let page = if path.is_empty() { String::new() } else { resolve(target, path)? };
    // The address of a heading can also have been copied from the browser.
    let anchor = if heading.is_empty() || path.contains('?') { "" } else { ANCHOR };
    Some(format!("{page}#{anchor}{}", heading.to_lowercase()))
}

/// The page has the only heading of the first level.
fn below(level: HeadingLevel) -> HeadingLevel {
    HeadingLevel::try_from(level as usize + 1).unwrap_or(HeadingLevel::H6)
}

/// Drops the YAML with which the cards of data sets begin.
fn without_front_matter(text: &str) -> &str {
    let after =
        |end: &str| text.strip_prefix("---")?.strip_prefix(end)?.split_once(&format!("{end}---{end}"));
    after("\n")
        .or_else(|| after("\r\n"))
        .filter(|(yaml, _)| yaml.contains(':'))
        .map_or(text, |(_, rest)| rest)
}

fn resolved<'a>(mut tag: Tag<'a>, resolve: &dyn Fn(Target, &str) -> Option<String>) -> Option<Tag<'a>> {
    let (target, url) = match &mut tag {
        Tag::Link { link_type: LinkType::Email, .. } => return Some(tag),
        Tag::Link { dest_url, .. } => (Target::Link, dest_url),
        Tag::Image { dest_url, .. } => (Target::Picture, dest_url),
        _ => return None,
    };
    let scheme = url.split_once(':').map(|(scheme, _)| scheme.to_ascii_lowercase());
    match scheme.as_deref().filter(|scheme| !scheme.contains(['/', '?', '#'])) {
        Some("http" | "https" | "mailto") if target == Target::Link => {}
        None if !url.starts_with("//") => *url = relative(target, url, resolve)?.into(),
        _ => return None,
    }
    Some(tag)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn render(text: &str) -> String {
        markdown(text, &|target, address| Some(format!("/{target:?}/{address}"))).unwrap()
    }

    #[test]
    fn html_and_foreign_addresses_become_text() {
        for (text, html) in [
            ("a <b onclick=x>", "<p>a &lt;b onclick=x&gt;</p>\n"),
            ("<script>x</script>", "<pre><code>&lt;script&gt;x&lt;/script&gt;</code></pre>\n"),
            ("[a](JavaScript:x) [b](data:,x) [c](//host)", "<p>a b c</p>\n"),
            ("![a](https://host/a.png)", "<p>a</p>\n"),
            ("![javascript:\"](b)", "<p><img src=\"/Picture/b\" alt=\"javascript:&quot;\" /></p>\n"),
            ("[![a](http://host/a)](https://host)", "<p><a href=\"https://host\">a</a></p>\n"),
            (
                "[a](b.csv) ![c](d.png)",
                "<p><a href=\"/Link/b.csv\">a</a> <img src=\"/Picture/d.png\" alt=\"c\" /></p>\n",
            ),
            ("---\nlicense: mit\n---\n# a\u{202e}", "<h2 id=\"heading-au202e\">a⟨U+202E⟩</h2>\n"),
        ] {
            assert_eq!(render(text), html);
        }
        assert!(!render("|a|\n|-:|\n|1|").contains("style"));
    }

    #[test]
    fn links_lead_to_headings() {
        let html =
            render("[a](#Whats-in-raw_data) [b](b.md#use)\n# What's *in* `raw_data`?\n# Größe\n# Größe");
        for part in [
            "href=\"#heading-whats-in-raw_data\"",
            "href=\"/Link/b.md#heading-use\"",
            "id=\"heading-whats-in-raw_data\"",
            "id=\"heading-größe\"",
            "id=\"heading-größe-1\"",
        ] {
            assert!(html.contains(part), "{html} lacks {part}");
        }
    }

    #[test]
    fn a_small_file_cannot_make_an_enormous_page() {
        assert_eq!(markdown(&">".repeat(200_000), &|_, _| None), None);
    }

    proptest! {
        #[test]
        fn any_text_gives_only_known_elements(text in "(<script>|<x |javascript:|\\]\\(|!\\[|[a <>\"\\[\\]()`|#*\n-]){0,40}") {
            let html = render(&text);
            for forbidden in ["<script", "<x", "href=\"javascript", "src=\"javascript"] {
                prop_assert!(!html.contains(forbidden), "{}", html);
            }
        }
    }
}
