//! Users' HTML, cleaned so that it runs nothing and loads nothing from elsewhere.
//!
//! `ammonia` builds the tree as a browser would, and writes what [`elements`] allows. Before that, one pass over the tokens rewrites
//! addresses and headings, and bounds the tree: a parser's time grows with the square of the nesting, and it copies misnested elements.

mod addresses;
mod elements;
mod omissions;
#[cfg(test)]
mod tests;
mod tokens;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use html5ever::tokenizer::{Tag, TagKind, Token};

pub use self::addresses::{Resolve, Target};
pub(crate) use self::addresses::{is_web_address, picture_url};
pub(crate) use self::elements::is_dropped;
use self::elements::{GIVEN_ATTRIBUTES, SANITIZER, Treatment};
use self::omissions::Omissions;
use crate::html::{push_escaped, visible};

/// Deepest nesting of elements.
const DEPTH: usize = 128;
/// The most elements in the tree of one text, with the copies that the parser could make.
const ELEMENTS: usize = 200_000;

/// What is written for `div` and its like. Where a browser has closed such an element by itself, a `</div>` would close one of the
/// page around the text. No page has an element of this name.
const BLOCK: &str = "text-block";

/// What ids begin with, so that a text cannot take an id of the page around it.
const ANCHOR: &str = "heading-";

/// Cleans the texts of one page.
pub(crate) struct Cleaner<'a> {
    resolve: Resolve<'a>,
    /// The URLs of the pictures that the next text can name as `attachment:NAME`.
    pub(crate) attachments: BTreeMap<String, String>,
    /// The addresses by which texts have shown an attachment.
    pub(crate) shown_attachments: BTreeSet<String>,
    pub(crate) omissions: Omissions,
    /// How often each heading has occurred.
    headings: HashMap<String, usize>,
    /// The bytes that the page can still take.
    room: usize,
}

/// HTML that is safe.
pub(crate) struct Cleaned {
    pub(crate) html: String,
    /// Whether it has neither text nor a picture.
    pub(crate) is_blank: bool,
}

/// What the sanitizer gets of one text.
#[derive(Default)]
struct Writer {
    html: String,
    has_content: bool,
    open: Vec<Open>,
    /// The most that the tree can have: its elements, and the bytes of those that are copies.
    elements: usize,
    copied_bytes: usize,
    /// The element whose content is being left out, and how many of its kind are open.
    dropping: Option<(String, usize)>,
    /// The place for the id of the open heading, and its text so far.
    heading: Option<(usize, String)>,
}

struct Open {
    /// Its name in the input, and the one that was written.
    name: String,
    written: &'static str,
    /// The length of its tag, if the parser can copy it.
    copy_bytes: Option<usize>,
}

impl<'a> Cleaner<'a> {
    pub(crate) fn new(resolve: Resolve<'a>, room: usize) -> Self {
        Self {
            resolve,
            attachments: BTreeMap::new(),
            shown_attachments: BTreeSet::new(),
            omissions: Omissions::default(),
            headings: HashMap::new(),
            room,
        }
    }

    /// Counts bytes of the page; `None` if it has no room for them.
    pub(crate) fn spend(&mut self, bytes: usize) -> Option<()> {
        self.room = self.room.checked_sub(bytes)?;
        Some(())
    }

    /// Returns what is safe of some HTML; `None` if its tree is beyond the limits, or the page has no room for it.
    pub(crate) fn clean(&mut self, html: &str) -> Option<Cleaned> {
        let mut out = Writer::default();
        tokens::read(html, |token, source| {
            match token {
                Token::TagToken(tag) if tag.kind == TagKind::StartTag => self.start(&mut out, &tag, source),
                Token::TagToken(tag) => self.end(&mut out, &tag.name, source),
                _ if out.dropping.is_some() => {}
                Token::CharacterTokens(text) => out.text(&text),
                Token::NullCharacterToken => out.text("\0"),
                Token::CommentToken(_) => self.omissions.add("comments"),
                // Its source is a tag that never ends, if there is one.
                Token::EOFToken => out.text(source),
                _ => {}
            }
            let fits = out.elements <= ELEMENTS && out.html.len() + out.copied_bytes <= self.room;
            (fits && out.open.len() <= DEPTH).then_some(())
        })?;
        self.close_down_to(&mut out, 0);
        let safe = SANITIZER.clean(&out.html).to_string();
        let safe = safe.replace("<div", &format!("<{BLOCK}")).replace("</div", &format!("</{BLOCK}"));
        self.spend(html.len().max(safe.len()))?;
        Some(Cleaned { html: safe, is_blank: !out.has_content })
    }

    fn start(&mut self, out: &mut Writer, tag: &Tag, source: &str) {
        let name = tag.name.to_string();
        if let Some((dropped, depth)) = &mut out.dropping {
            *depth += usize::from(*dropped == name && !tag.self_closing);
            return;
        }
        let attribute = |key: &str| {
            tag.attrs.iter().find(|given| &*given.name.local == key).map(|given| given.value.to_string())
        };
        let treatment = elements::treatment(&name);
        self.omissions.add_of_tag(tag, treatment);
        match treatment {
            Treatment::Kept("img") => self.picture(out, &attribute),
            Treatment::Kept(written) => self.open(out, name, written, &attribute),
            Treatment::Dropped if tag.self_closing && matches!(name.as_str(), "svg" | "math") => {}
            Treatment::Dropped => out.dropping = Some((name, 1)),
            Treatment::Unwrapped => {}
            Treatment::Text => out.text(source),
        }
    }

    fn open(
        &mut self,
        out: &mut Writer,
        name: String,
        written: &'static str,
        attribute: &dyn Fn(&str) -> Option<String>,
    ) {
        // Siblings without end tags would count as nested.
        let mut open_ended = out.open.iter().rev().take_while(|open| elements::is_open_ended(open.written));
        if let Some(inner) = open_ended.position(|open| open.written == written) {
            self.close_down_to(out, out.open.len() - inner - 1);
        }
        let (mut attributes, mut written) = (given_attributes(&name, attribute), written);
        if name == "a" {
            let href = attribute("href").and_then(|address| addresses::link(&address, self.resolve));
            if href.is_none() && attribute("href").is_some_and(|address| !address.is_empty()) {
                self.omissions.add("the addresses of some links");
            }
            let id = attribute("name").or_else(|| attribute("id"));
            written = if href.is_some() { "a" } else { "span" };
            attributes.extend(href.map(|href| ("href", href)));
            attributes.extend(id.map(|id| ("id", format!("{ANCHOR}{}", id.to_lowercase()))));
        }
        if name == "table" && out.open.iter().all(|open| open.name != "table") {
            out.tag("div", &[("class", "scroll".to_owned()), ("tabindex", "0".to_owned())]);
            out.open.push(Open { name: String::new(), written: "div", copy_bytes: None });
        }
        let start = out.html.len();
        out.tag(written, &attributes);
        if elements::is_heading(written) {
            out.heading = Some((out.html.len() - 1, String::new()));
        }
        if !matches!(written, "br" | "hr") {
            let copy_bytes = elements::is_formatting(written).then(|| out.html.len() - start);
            out.open.push(Open { name, written, copy_bytes });
        }
    }

    /// Writes a picture, or its description if it would come from another host.
    fn picture(&mut self, out: &mut Writer, attribute: &dyn Fn(&str) -> Option<String>) {
        let address = attribute("src").unwrap_or_default();
        let description = attribute("alt").unwrap_or_default();
        if let Some(url) = addresses::picture(&address, self.resolve, &self.attachments) {
            let own = vec![("src", url), ("alt", description), ("loading", "lazy".to_owned())];
            out.tag("img", &[own, given_attributes("img", attribute)].concat());
            out.has_content = true;
            self.shown_attachments.extend(address.starts_with("attachment:").then_some(address));
        } else {
            self.omissions.add("pictures that are not in the repository");
            let reason = "Only pictures from the repository are shown".to_owned();
            out.tag("span", &[("class", "absent".to_owned()), ("title", reason)]);
            out.escaped(if description.trim().is_empty() { "picture" } else { &description });
            out.html.push_str("</span>");
        }
    }

    fn end(&mut self, out: &mut Writer, name: &str, source: &str) {
        if let Some((dropped, depth)) = &mut out.dropping {
            *depth -= usize::from(dropped == name);
            out.dropping.take_if(|(_, depth)| *depth == 0);
        } else if elements::treatment(name) == Treatment::Text {
            out.text(source);
        } else if let Some(depth) = out.open.iter().rposition(|open| open.name == name) {
            let has_wrapper = depth > 0 && out.open[depth - 1].name.is_empty();
            self.close_down_to(out, depth - usize::from(has_wrapper));
        }
    }

    fn close_down_to(&mut self, out: &mut Writer, depth: usize) {
        for Open { written, .. } in out.open.drain(depth..).rev() {
            if let Some((place, text)) = out.heading.take_if(|_| elements::is_heading(written)) {
                out.html.insert_str(place, &format!(" id=\"{}\"", self.heading_id(&text)));
            }
            out.html.extend(["</", written, ">"]);
        }
    }

    /// Returns the name that links use on GitHub: the words in lower case with hyphens, and a number if it is repeated.
    fn heading_id(&mut self, text: &str) -> String {
        let mut name = format!("{ANCHOR}{}", visible(text.trim()).to_lowercase().replace(' ', "-"));
        name.retain(|character| character.is_alphanumeric() || "-_".contains(character));
        let count = self.headings.entry(name.clone()).or_default();
        *count += 1;
        if *count == 1 { name } else { format!("{name}-{}", *count - 1) }
    }
}

/// Returns the attributes of an element, other than addresses and ids.
fn given_attributes(name: &str, given: &dyn Fn(&str) -> Option<String>) -> Vec<(&'static str, String)> {
    let plain = GIVEN_ATTRIBUTES.into_iter().filter_map(|key| Some((key, given(key)?)));
    plain.chain(elements::alignment(name, given).map(|side| ("align", side))).collect()
}

impl Writer {
    fn escaped(&mut self, text: &str) {
        self.has_content |= !text.trim().is_empty();
        push_escaped(&mut self.html, text);
    }

    fn text(&mut self, text: &str) {
        self.escaped(text);
        if let Some((_, heading)) = &mut self.heading {
            heading.push_str(text);
        }
    }

    fn tag(&mut self, name: &'static str, attributes: &[(&'static str, String)]) {
        self.elements += 1;
        for bytes in self.open.iter().filter_map(|open| open.copy_bytes) {
            (self.elements, self.copied_bytes) = (self.elements + 1, self.copied_bytes + bytes);
        }
        self.html.extend(["<", name]);
        for (key, value) in attributes {
            self.html.extend([" ", key, "=\""]);
            push_escaped(&mut self.html, value);
            self.html.push('"');
        }
        self.html.push('>');
    }
}
