//! The search terms of an entry. The first character of a term is its type.

use std::borrow::Cow;

use braid_tree::EntryView;
use braid_types::{Attribute, AttributeType, limits};
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use serde_json::Value as Json;

/// Fields other than attributes.
pub(crate) const WORD: &str = "word";
pub(crate) const CONTENT_TYPE: &str = "type";
/// The prefix of an attribute's field name.
pub(crate) const ATTRIBUTE: &str = "attr.";

pub(crate) const TEXT: char = 's';
pub(crate) const NUMBER: char = 'n';
pub(crate) const TIME: char = 't';
/// The type of a JSON object, array or null, which can only be tested for existence.
const STRUCTURE: char = 'j';

/// A callback that takes field, type and value.
pub(crate) type Visit<'a> = &'a mut dyn FnMut(&str, char, &str);

/// Returns the runs of letters and digits, in lower case.
pub(crate) fn words(text: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(
        |word| if word.chars().any(char::is_uppercase) { word.to_lowercase().into() } else { word.into() },
    )
}

/// Returns the text in Unicode's composed form (NFC): an accent and its letter are one character.
pub(crate) fn composed(text: &str) -> Cow<'_, str> {
    if text.is_ascii() { text.into() } else { ComposingNormalizerBorrowed::new_nfc().normalize(text) }
}

/// Returns whether Unicode can write the text in several ways, as macOS and Windows do with accents.
pub(crate) fn has_several_forms(text: &str) -> bool {
    composed(text) != text || !DecomposingNormalizerBorrowed::new_nfd().is_normalized(text)
}

pub(crate) fn visit_words(path: &[u8], visit: Visit<'_>) {
    words(&String::from_utf8_lossy(path)).for_each(|word| visit(WORD, TEXT, &word));
}

pub(crate) fn visit_entry(entry: &EntryView<'_>, visit: Visit<'_>) {
    if let Some(media_type) = entry.content_type.split(';').next().filter(|text| !text.is_empty()) {
        visit(CONTENT_TYPE, TEXT, &media_type.trim().to_ascii_lowercase());
    }
    for (key, value) in entry.metadata.iter() {
        let Attribute { name, kind, value } = Attribute::of(key, value);
        let field = [ATTRIBUTE, &name].concat();
        match kind {
            AttributeType::Text => visit(&field, TEXT, value),
            AttributeType::Number => visit(&field, NUMBER, value),
            AttributeType::Time => visit(&field, TIME, value),
            AttributeType::Json => {
                visit_json(&field, &serde_json::from_str(value).unwrap_or_default(), visit);
            }
        }
    }
}

/// Visits a JSON value. A member becomes the attribute `parent.member`; an array contributes each of its
/// values.
fn visit_json(field: &str, value: &Json, visit: Visit<'_>) {
    if field.len() > ATTRIBUTE.len() + limits::ATTRIBUTE_NAME_BYTES {
        return;
    }
    match value {
        Json::String(text) => return visit(field, TEXT, text),
        Json::Bool(truth) => return visit(field, TEXT, &truth.to_string()),
        Json::Number(number) => return visit(field, NUMBER, &number.to_string()),
        Json::Array(items) => items.iter().for_each(|item| visit_json(field, item, visit)),
        Json::Object(members) => {
            members.iter().for_each(|(name, member)| visit_json(&format!("{field}.{name}"), member, visit));
        }
        Json::Null => {}
    }
    visit(field, STRUCTURE, "");
}
