//! The kinds of things that a page leaves out of its texts.

use std::collections::BTreeSet;

use html5ever::tokenizer::Tag;

use super::elements::{Treatment, is_wrapper, keeps_attribute};

/// Attributes that only say how an element looks.
const STYLING: [&str; 7] = ["bgcolor", "border", "class", "color", "face", "size", "style"];

/// Each is in the plural. None has words of the texts, so there are few.
#[derive(Default)]
pub(crate) struct Omissions(BTreeSet<String>);

impl Omissions {
    pub(crate) fn add(&mut self, things: &str) {
        self.0.insert(things.to_owned());
    }

    /// Adds what is lost of a start tag.
    pub(super) fn add_of_tag(&mut self, tag: &Tag, treatment: Treatment) {
        match (treatment, &*tag.name) {
            (Treatment::Text, _) => {}
            (Treatment::Dropped, "script") => self.add("scripts"),
            (Treatment::Dropped, "style") => self.add("styles"),
            (Treatment::Dropped, name) => self.add(&format!("<{name}> elements")),
            (Treatment::Unwrapped, name) if !is_wrapper(name) => self.add(&format!("<{name}> tags")),
            (Treatment::Unwrapped | Treatment::Kept(_), name) => {
                for attribute in &tag.attrs {
                    match &*attribute.name.local {
                        key if treatment != Treatment::Unwrapped
                            && keeps_attribute(name, key, &attribute.value) => {}
                        key if STYLING.contains(&key) => self.add("styles"),
                        _ => self.add("attributes of HTML tags"),
                    }
                }
            }
        }
    }

    /// Returns a sentence that names them all, unless nothing is left out.
    pub(crate) fn describe(&self) -> Option<String> {
        let mut all: Vec<_> = self.0.iter().map(String::as_str).collect();
        let last = all.pop()?;
        let and = if all.is_empty() { "" } else { " and " };
        Some(format!("The preview leaves out {}{and}{last}.", all.join(", ")))
    }
}
