//! Markdown as HTML that runs nothing and loads nothing from elsewhere.

use pulldown_cmark::{Event, Options, Parser};

use crate::safe_html::{Cleaner, Resolve, is_dropped};

/// Maximum number of elements and texts. Tables and references let a small file have very many.
const EVENTS: usize = 100_000;
/// Maximum size of the HTML.
const HTML_BYTES: usize = 8 << 20;

/// Renders Markdown; `None` if it has too many elements. Of its HTML, a short list of tags is kept.
///
/// Links that are not relative, `http`, `https` or `mailto` become text, and so do pictures from other hosts.
pub fn markdown(text: &str, resolve: Resolve<'_>) -> Option<String> {
    render(without_front_matter(text), &mut Cleaner::new(resolve, HTML_BYTES))
}

pub(crate) fn render(text: &str, cleaner: &mut Cleaner<'_>) -> Option<String> {
    let options = Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH | Options::ENABLE_TASKLISTS;
    let events = Parser::new_ext(text, options).map(|event| match event {
        Event::TaskListMarker(is_done) => Event::Text(if is_done { "☑ " } else { "☐ " }.into()),
        // In a sentence, such a tag is rarely closed, and would take the rest of the text with it.
        Event::InlineHtml(tag) if is_dropped(&tag_name(&tag)) => Event::Text(tag),
        other => other,
    });
    let events: Vec<_> = events.take(EVENTS + 1).collect();
    if events.len() > EVENTS {
        return None;
    }
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    Some(cleaner.clean(&html)?.html)
}

fn tag_name(tag: &str) -> String {
    let name = tag.trim_start_matches(['<', '/']).chars().take_while(char::is_ascii_alphanumeric);
    name.collect::<String>().to_ascii_lowercase()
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn render(text: &str) -> String {
        markdown(text, &|target, address| Some(format!("/{target:?}/{address}"))).unwrap()
    }

    #[test]
    fn code_and_foreign_addresses_are_left_out() {
        for (text, html) in [
            ("a <b onclick=x>b</b><!-- c -->", "<p>a <b>b</b></p>\n"),
            ("<script>x</script>", ""),
            ("no <script> runs\n\nhere", "<p>no &lt;script&gt; runs</p>\n<p>here</p>\n"),
            ("[a](JavaScript:x) [b](//host)", "<p><span>a</span> <span>b</span></p>\n"),
            (
                "![javascript:\"](b)",
                "<p><img src=\"/Picture/b\" alt=\"javascript:&quot;\" loading=\"lazy\"></p>\n",
            ),
            ("[a](b.csv) `<b>`", "<p><a href=\"/Link/b.csv\">a</a> <code>&lt;b&gt;</code></p>\n"),
            ("---\nlicense: mit\n---\n# a\u{202e}", "<h2 id=\"heading-au202e\">a⟨U+202E⟩</h2>\n"),
        ] {
            assert_eq!(render(text), html);
        }
        let badge = render("[![a](http://host/a)](https://host)");
        assert!(badge.starts_with("<p><a href=\"https://host\"><span") && !badge.contains("<img"), "{badge}");
        assert!(render("|a|\n|-:|\n|1|").contains("<td align=\"right\">1"));
    }

    #[test]
    fn html_can_enclose_markdown() {
        assert_eq!(
            render("<details>\n<summary>a</summary>\n\n*b*\n\n</details>"),
            "<details>\n<summary>a</summary>\n<p><em>b</em></p>\n</details>"
        );
    }

    #[test]
    fn links_lead_to_headings() {
        let html = render(
            "[a](#Whats-in-raw_data) [b](b.md#use) [c](#GRÖßE)\n# What's *in* `raw_data`?\n# Größe\n# Größe",
        );
        for part in [
            "href=\"#heading-whats-in-raw_data\"",
            "href=\"/Link/b.md#heading-use\"",
            "id=\"heading-whats-in-raw_data\"",
            "href=\"#heading-größe\"",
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
