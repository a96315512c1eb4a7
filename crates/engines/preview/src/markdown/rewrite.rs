//! Events for what the writer of HTML would drop or change: surplus cells, the numbers of items, the labels of footnotes.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, CowStr, Event, LinkType, Tag, TagEnd};

use super::Located;
use super::formulas::{Formulas, Piece};
use crate::html::push_escaped;
use crate::safe_html::is_web_address;

/// What the anchors of footnotes begin with.
const FOOTNOTE: &str = "footnote-";

struct Rewriter<'a> {
    text: &'a str,
    formulas: &'a Formulas,
    out: Vec<Event<'a>>,
    /// For each open list with numbers, its first number and the one that a browser gives to the next item.
    lists: Vec<Option<(u64, u64)>>,
    /// Where the last cell ends.
    cell_end: usize,
    /// Whether the open link is text in angle brackets, such as `<s3://bucket>`.
    is_in_brackets: bool,
}

pub(super) fn rewrite<'a>(text: &'a str, events: Vec<Located<'a>>, formulas: &'a Formulas) -> Vec<Event<'a>> {
    let mut rewriter =
        Rewriter { text, formulas, out: Vec::new(), lists: Vec::new(), cell_end: 0, is_in_brackets: false };
    for (event, range) in events {
        rewriter.track(&event, &range);
        rewriter.add(event, range);
    }
    rewriter.out
}

impl<'a> Rewriter<'a> {
    fn track(&mut self, event: &Event<'_>, range: &Range<usize>) {
        match event {
            Event::Start(Tag::List(first)) => self.lists.push(first.map(|first| (first, first))),
            Event::End(TagEnd::List(_)) => {
                self.lists.pop();
            }
            Event::End(TagEnd::TableCell) => self.cell_end = self.cell_end.max(range.end),
            _ => {}
        }
    }

    fn add(&mut self, event: Event<'a>, range: Range<usize>) {
        match event {
            Event::Text(text) => self.add_text(&text),
            Event::TaskListMarker(is_done) => self.add_text(if is_done { "☑ " } else { "☐ " }),
            Event::Start(Tag::Item) => self.start_item(range),
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => self.start_code(&info),
            Event::End(TagEnd::TableRow) => self.end_row(range.end),
            Event::Start(Tag::Link { link_type: LinkType::Autolink, dest_url, .. })
                if !is_web_address(&dest_url) =>
            {
                self.is_in_brackets = true;
                self.add_text("<");
            }
            Event::End(TagEnd::Link) if self.is_in_brackets => {
                self.is_in_brackets = false;
                self.add_text(">");
            }
            Event::FootnoteReference(label) => self.refer_to_footnote(&label),
            Event::Start(Tag::FootnoteDefinition(label)) => self.start_footnote(&label),
            Event::End(TagEnd::FootnoteDefinition) => self.add_html("</dd></dl>"),
            other => self.out.push(other),
        }
    }

    fn add_html(&mut self, html: impl Into<CowStr<'a>>) {
        self.out.push(Event::Html(html.into()));
    }

    fn add_text(&mut self, text: &str) {
        let pieces = self.formulas.split(text).into_iter();
        self.out.extend(pieces.map(|piece| match piece {
            Piece::Text(text) => Event::Text(text.to_owned().into()),
            Piece::Formula(source) => Event::Code(source.to_owned().into()),
        }));
    }

    /// Keeps a number that is out of sequence. To repeat the first one is the usual way to have the items counted.
    fn start_item(&mut self, range: Range<usize>) {
        let line = self.text.get(range).unwrap_or_default().trim_start();
        let mut own = None;
        if let Some(Some((first, next))) = self.lists.last_mut() {
            let typed = line.split(['.', ')']).next().and_then(|digits| digits.parse::<u64>().ok());
            own = typed.filter(|typed| *typed != *first && *typed != *next);
            *next = own.unwrap_or(*next) + 1;
        }
        match own {
            Some(number) => self.add_html(format!("<li value=\"{number}\">")),
            None => self.out.push(Event::Start(Tag::Item)),
        }
    }

    /// Shows what follows a fence, if that is more than the name of a language.
    fn start_code(&mut self, info: &str) {
        if info.contains(char::is_whitespace) {
            self.add_html("<p><small>");
            self.add_text(info);
            self.add_html("</small></p>");
        }
        self.out.push(Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)));
    }

    /// Shows the cells for which the table has no column.
    fn end_row(&mut self, end: usize) {
        let text = self.text;
        let surplus =
            text.get(self.cell_end..end).unwrap_or_default().trim_matches([' ', '\t', '|', '\r', '\n']);
        if !surplus.is_empty() {
            self.add_html("<td>");
            self.add_text(surplus);
            self.add_html("</td>");
        }
        self.out.push(Event::End(TagEnd::TableRow));
    }

    fn refer_to_footnote(&mut self, label: &str) {
        let mut html = format!("<sup><a href=\"#{FOOTNOTE}");
        push_escaped(&mut html, label);
        self.add_html(html + "\">");
        self.add_text(&format!("[{label}]"));
        self.add_html("</a></sup>");
    }

    fn start_footnote(&mut self, label: &str) {
        let mut html = format!("<dl><dt><a name=\"{FOOTNOTE}");
        push_escaped(&mut html, label);
        self.add_html(html + "\">");
        self.add_text(&format!("[{label}]"));
        self.add_html("</a></dt><dd>");
    }
}
