//! Users' HTML, written anew so that it runs nothing and loads nothing from elsewhere.
//!
//! No markup is copied. The input is split into tokens, and the output has only escaped text and the tags and attributes of
//! [`elements`], each tag closed. So it is harmless also where a browser would read the input in another way than the tokenizer.

mod addresses;
mod elements;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};

use html5gum::{DefaultEmitter, StartTag, Token, Tokenizer};

pub(crate) use self::addresses::picture_url;
pub use self::addresses::{Resolve, Target};
pub(crate) use self::elements::is_dropped;
use self::elements::{BLOCK, Treatment};
use crate::html::{escape, visible};

/// Deepest nesting of elements.
const DEPTH: usize = 128;

/// What ids begin with, so that a text cannot take an id of the page around it.
const ANCHOR: &str = "heading-";

/// Cleans the texts of one page.
pub(crate) struct Cleaner<'a> {
    resolve: Resolve<'a>,
    /// The URLs of the pictures that the next text can name as `attachment:NAME`.
    pub(crate) attachments: BTreeMap<String, String>,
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

/// The output for one text.
#[derive(Default)]
struct Writer {
    html: String,
    has_content: bool,
    /// The open elements: the name in the input, and the one that was written.
    open: Vec<(String, &'static str)>,
    /// The element whose content is being left out, and how many of its kind are open.
    dropping: Option<(String, usize)>,
    /// The place for the id of the open heading, and its text so far.
    heading: Option<(usize, String)>,
}

impl<'a> Cleaner<'a> {
    pub(crate) fn new(resolve: Resolve<'a>, room: usize) -> Self {
        Self { resolve, attachments: BTreeMap::new(), headings: HashMap::new(), room }
    }

    /// Counts bytes of the page; `None` if it has no room for them.
    pub(crate) fn spend(&mut self, bytes: usize) -> Option<()> {
        self.room = self.room.checked_sub(bytes)?;
        Some(())
    }

    /// Returns what is safe of some HTML; `None` if it is nested too deeply, or the page has no room for it.
    pub(crate) fn clean(&mut self, html: &str) -> Option<Cleaned> {
        let (mut emitter, mut out) = (DefaultEmitter::<usize>::new_with_span(), Writer::default());
        emitter.naively_switch_states(true);
        for Ok(token) in Tokenizer::new_with_emitter(html, emitter) {
            match token {
                Token::StartTag(tag) => {
                    let source = html.get(tag.span.start..tag.span.end).unwrap_or_default();
                    self.start(&mut out, &tag, source);
                }
                Token::EndTag(tag) => {
                    let source = html.get(tag.span.start..tag.span.end).unwrap_or_default();
                    self.end(&mut out, &String::from_utf8_lossy(&tag.name), source);
                }
                Token::String(text) if out.dropping.is_none() => out.text(&String::from_utf8_lossy(&text)),
                _ => {}
            }
            if out.open.len() > DEPTH || out.html.len() > self.room {
                return None;
            }
        }
        self.close_down_to(&mut out, 0);
        self.spend(html.len().max(out.html.len()))?;
        Some(Cleaned { html: out.html, is_blank: !out.has_content })
    }

    fn start(&mut self, out: &mut Writer, tag: &StartTag<usize>, source: &str) {
        let name = String::from_utf8_lossy(&tag.name).into_owned();
        if let Some((dropped, depth)) = &mut out.dropping {
            *depth += usize::from(*dropped == name && !tag.self_closing);
            return;
        }
        let attribute =
            |key: &str| Some(String::from_utf8_lossy(tag.attributes.get(key.as_bytes())?).into_owned());
        match elements::treatment(&name) {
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
        while out.open.last().is_some_and(|(_, open)| elements::ends(written, open)) {
            self.close_down_to(out, out.open.len() - 1);
        }
        let (mut attributes, mut written) = (elements::attributes(&name, attribute), written);
        if name == "a" {
            let href = attribute("href").and_then(|address| addresses::link(&address, self.resolve));
            let id = attribute("name").or_else(|| attribute("id"));
            written = if href.is_some() { "a" } else { "span" };
            attributes.extend(href.map(|href| ("href", href)));
            attributes.extend(id.map(|id| ("id", format!("{ANCHOR}{}", id.to_lowercase()))));
        }
        if name == "table" && out.open.iter().all(|(open, _)| open != "table") {
            out.tag(BLOCK, &[("class", "scroll".to_owned()), ("tabindex", "0".to_owned())]);
            out.open.push((String::new(), BLOCK));
        }
        out.tag(written, &attributes);
        if elements::is_heading(written) {
            out.heading = Some((out.html.len() - 1, String::new()));
        }
        if !matches!(written, "br" | "hr") {
            out.open.push((name, written));
        }
    }

    /// Writes a picture, or its description if it would come from another host.
    fn picture(&self, out: &mut Writer, attribute: &dyn Fn(&str) -> Option<String>) {
        let address = attribute("src").unwrap_or_default();
        let description = attribute("alt").unwrap_or_default();
        if let Some(url) = addresses::picture(&address, self.resolve, &self.attachments) {
            let own = vec![("src", url), ("alt", description), ("loading", "lazy".to_owned())];
            out.tag("img", &[own, elements::attributes("img", attribute)].concat());
            out.has_content = true;
        } else {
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
        } else if let Some(depth) = out.open.iter().rposition(|(open, _)| open == name) {
            let has_wrapper = depth > 0 && out.open[depth - 1].0.is_empty();
            self.close_down_to(out, depth - usize::from(has_wrapper));
        }
    }

    fn close_down_to(&mut self, out: &mut Writer, depth: usize) {
        for (_, written) in out.open.drain(depth..).rev() {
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

impl Writer {
    fn escaped(&mut self, text: &str) {
        self.has_content |= !text.trim().is_empty();
        escape(text, &mut self.html).expect("a string takes any text");
    }

    fn text(&mut self, text: &str) {
        self.escaped(text);
        if let Some((_, heading)) = &mut self.heading {
            heading.push_str(text);
        }
    }

    fn tag(&mut self, name: &'static str, attributes: &[(&'static str, String)]) {
        self.html.extend(["<", name]);
        for (key, value) in attributes {
            self.html.extend([" ", key, "=\""]);
            escape(value, &mut self.html).expect("a string takes any text");
            self.html.push('"');
        }
        self.html.push('>');
    }
}
