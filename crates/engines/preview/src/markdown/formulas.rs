//! Formulas in TeX. Markdown would take their `_`, `*`, `\` and line starts for its own, so it gets a word in place of each.
//!
//! Text that is wrongly taken for a formula is shown as it was typed, and so loses nothing.

use std::ops::Range;

use pulldown_cmark::{Event, Parser, Tag};
use xxhash_rust::xxh3::xxh3_64;

use super::{EVENTS, OPTIONS};
use crate::html::push_escaped;

/// What opens and closes a formula, other than one `$`. Jupyter wants the backslash twice.
const DELIMITERS: [(&str, &str); 5] =
    [("$$", "$$"), (r"\\(", r"\\)"), (r"\\[", r"\\]"), (r"\(", r"\)"), (r"\[", r"\]")];
const BEGIN: &str = r"\begin{";
const END: &str = r"\end{";

/// The formulas of a text. The word for one is the key, its number and `x`.
pub(super) struct Formulas {
    key: String,
    /// Each with its delimiters.
    sources: Vec<String>,
}

pub(super) enum Piece<'a> {
    Text(&'a str),
    Formula(&'a str),
}

impl Formulas {
    /// Returns the formulas, and the text with a word for each; `None` if there are too many.
    pub(super) fn mask(text: &str) -> Option<(Self, String)> {
        let key = format!("f{:016x}", xxh3_64(text.as_bytes()));
        let (mut masked, mut sources, mut copied) = (String::new(), Vec::new(), 0);
        for passage in find_passages(text) {
            let mut scanner = Scanner { passage: &text[passage.clone()], at: 0, unclosed: Vec::new() };
            while let Some(found) = scanner.find_next() {
                if sources.len() == EVENTS {
                    return None;
                }
                let (start, end) = (passage.start + found.start, passage.start + found.end);
                masked.extend([&text[copied..start], key.as_str(), sources.len().to_string().as_str(), "x"]);
                sources.push(strip_quoting(&text[..start], &text[start..end]));
                copied = end;
            }
        }
        masked.push_str(&text[copied..]);
        Some((Self { key, sources }, masked))
    }

    /// Splits a part of the masked text at its formulas.
    pub(super) fn split<'a>(&'a self, masked: &'a str) -> Vec<Piece<'a>> {
        let mut parts = masked.split(self.key.as_str());
        let mut pieces: Vec<_> = parts.next().map(Piece::Text).into_iter().collect();
        for part in parts {
            let known = part
                .split_once('x')
                .and_then(|(number, rest)| Some((self.sources.get(number.parse::<usize>().ok()?)?, rest)));
            pieces.extend(match known {
                Some((source, rest)) => [Piece::Formula(source), Piece::Text(rest)],
                None => [Piece::Text(&self.key), Piece::Text(part)],
            });
        }
        pieces
    }

    /// Puts back the formulas that were in code, in attributes or in the text's own HTML.
    pub(super) fn restore_in_html(&self, html: &str) -> String {
        let mut restored = String::with_capacity(html.len());
        for piece in self.split(html) {
            match piece {
                Piece::Text(html) => restored.push_str(html),
                Piece::Formula(source) => push_escaped(&mut restored, source),
            }
        }
        restored
    }
}

/// Returns the parts of a text that could hold a formula. None crosses a backtick, a block of code or the border of a table's
/// cell. Only a block between `$$` crosses an empty line.
fn find_passages(text: &str) -> Vec<Range<usize>> {
    let (blocks, borders) = find_code_and_borders(text);
    let (mut blocks, mut borders) = (blocks.into_iter().peekable(), borders.into_iter().peekable());
    let (mut passages, mut start, mut end, mut is_in_display) = (Vec::new(), 0, 0, false);
    let mut keep = |passage: Range<usize>| {
        if text[passage.clone()].contains(['$', '\\']) {
            passages.push(passage);
        }
    };
    for piece in text.split_inclusive(['\n', '`']) {
        let before = end;
        end += piece.len();
        while let Some(border) = borders.next_if(|border| *border < end) {
            keep(start..border);
            start = border + 1;
        }
        while blocks.next_if(|block| block.end <= before).is_some() {}
        let is_code = blocks.peek().is_some_and(|block| block.start < end);
        let line = piece.trim_matches([' ', '\t', '>', '\r', '\n']);
        if line.matches("$$").count() % 2 == 1 {
            is_in_display = !is_in_display && line.starts_with("$$");
        }
        if is_code || piece.ends_with('`') || (line.is_empty() && !is_in_display) {
            keep(start..if is_code { before.max(start) } else { end });
            (start, is_in_display) = (end, false);
        }
    }
    keep(start..end);
    passages
}

/// Returns the blocks of code, and the places of the `|` between cells. A row with more cells than its table has none, because
/// some of its `|` are probably in a formula.
fn find_code_and_borders(text: &str) -> (Vec<Range<usize>>, Vec<usize>) {
    let (mut blocks, mut borders, mut columns) = (Vec::new(), Vec::new(), 0);
    for (event, range) in Parser::new_ext(text, OPTIONS).into_offset_iter().take(EVENTS) {
        match event {
            Event::Start(Tag::CodeBlock(_)) => blocks.push(range),
            Event::Start(Tag::Table(alignments)) => columns = alignments.len(),
            Event::Start(Tag::TableHead | Tag::TableRow) => {
                let row = text[range.clone()].trim_end();
                let first = row.len() - row.trim_start().len();
                let inner: Vec<_> = row
                    .match_indices('|')
                    .map(|(at, _)| at)
                    .filter(|at| *at > first && at + 1 < row.len() && !row[..*at].ends_with('\\'))
                    .collect();
                if inner.len() < columns {
                    borders.extend(inner.into_iter().map(|at| range.start + at));
                }
            }
            _ => {}
        }
    }
    (blocks, borders)
}

/// Removes the `>` with which each further line of a formula begins in a block quote.
fn strip_quoting(before: &str, formula: &str) -> String {
    let Some((first, rest)) = formula.split_once('\n') else { return formula.to_owned() };
    let line = before.rsplit('\n').next().unwrap_or_default();
    let depth = line.chars().take_while(|mark| matches!(mark, ' ' | '>')).filter(|mark| *mark == '>').count();
    let rest = rest.split('\n').map(|mut line| {
        for _ in 0..depth {
            let Some(inner) = line.trim_start().strip_prefix('>') else { break };
            line = inner;
        }
        line
    });
    [first].into_iter().chain(rest).collect::<Vec<_>>().join("\n")
}

struct Scanner<'a> {
    passage: &'a str,
    at: usize,
    /// What the rest of the passage never closes. Looking for it again would take quadratic time.
    unclosed: Vec<&'static str>,
}

impl Scanner<'_> {
    fn find_next(&mut self) -> Option<Range<usize>> {
        loop {
            let start = self.at + self.passage[self.at..].find(['$', '\\'])?;
            if let Some(length) = self.measure(start) {
                self.at = start + length;
                return Some(start..self.at);
            }
            let is_pair = [r"\$", r"\\", "$$"].iter().any(|pair| self.passage[start..].starts_with(pair));
            self.at = start + 1 + usize::from(is_pair);
        }
    }

    /// Returns the length of the formula that begins here, if one does.
    fn measure(&mut self, start: usize) -> Option<usize> {
        let (before, rest) = self.passage.split_at(start);
        if rest.starts_with(BEGIN) {
            return self.find_close(BEGIN, || measure_environment(rest));
        }
        let Some((open, close)) = DELIMITERS.into_iter().find(|(open, _)| rest.starts_with(open)) else {
            return measure_inline(before, rest);
        };
        let content = &rest[open.len()..];
        let content = &content[..self.find_close(open, || content.find(close))?];
        let is_formula = match open {
            "$$" => !is_across_cells(content),
            r"\[" => !is_citation(content),
            _ => true,
        };
        is_formula.then_some(open.len() + content.len() + close.len())
    }

    fn find_close(&mut self, open: &'static str, find: impl FnOnce() -> Option<usize>) -> Option<usize> {
        if self.unclosed.contains(&open) {
            return None;
        }
        let found = find();
        self.unclosed.extend(found.is_none().then_some(open));
        found
    }
}

/// Measures `\begin{…}` up to its `\end{…}`.
fn measure_environment(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    let (end, _) = text.match_indices('\\').find(|(at, _)| {
        depth += usize::from(text[*at..].starts_with(BEGIN));
        depth -= usize::from(text[*at..].starts_with(END));
        depth == 0
    })?;
    Some(end + text[end..].find('}')? + 1)
}

/// Measures `$…$`, unless the signs more likely belong to prices or addresses.
fn measure_inline(before: &str, text: &str) -> Option<usize> {
    let rest = text.strip_prefix('$')?;
    let is_escaped = |at: usize| (at - rest[..at].trim_end_matches('\\').len()) % 2 == 1;
    let (length, _) = rest.match_indices('$').find(|(at, _)| !is_escaped(*at))?;
    let (content, after) = (&rest[..length], &rest[length + 1..]);
    let is_price = before.ends_with(|last: char| last.is_ascii_digit())
        || after.starts_with(|next: char| next.is_ascii_digit());
    let is_markup =
        before.ends_with(['?', '&']) || ["</", "=\"", "://"].iter().any(|mark| content.contains(mark));
    let is_evident = if content.contains('\n') {
        content.contains('\\')
    } else {
        content.trim() == content || (content.contains(['\\', '^', '_', '*']) && !content.contains(" | "))
    };
    let is_tex = content.trim() == content && content.contains(['\\', '^', '{']);
    (is_evident && (is_tex || !is_price) && !is_markup && !is_across_cells(content)).then_some(length + 2)
}

/// Returns whether what is between two signs is the border of a table's cells or rows.
fn is_across_cells(content: &str) -> bool {
    content.trim_matches([' ', '|']).is_empty() || content.contains("|\n|") || content.contains("|\r\n|")
}

/// Returns whether `\[…\]` is only Markdown's way to write brackets, as in `\[12\]`.
fn is_citation(content: &str) -> bool {
    !content.starts_with(char::is_whitespace)
        && content.chars().all(|character| character.is_alphanumeric() || " .,:'-".contains(character))
}
