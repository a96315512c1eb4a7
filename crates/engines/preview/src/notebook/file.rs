//! What is read of a notebook's JSON. All else is skipped, so the memory stays a small multiple of the file's size.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

/// The forms of outputs that can be shown, and are stored as text.
const CONTENT_TYPES: [&str; 9] = [
    "image/png",
    "image/jpeg",
    "image/gif",
    "image/webp",
    super::SVG,
    "text/html",
    "text/markdown",
    "text/latex",
    "text/plain",
];

#[derive(Deserialize)]
pub(super) struct File {
    pub(super) cells: Option<Vec<StoredCell>>,
    #[serde(default)]
    pub(super) metadata: Metadata,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Metadata {
    pub(super) language_info: Language,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Language {
    pub(super) name: String,
}

#[derive(Deserialize)]
pub(super) struct StoredCell {
    pub(super) cell_type: CellType,
    #[serde(default)]
    pub(super) source: Text,
    pub(super) execution_count: Option<u64>,
    #[serde(default)]
    pub(super) outputs: Vec<Output>,
    pub(super) attachments: Option<BTreeMap<String, Bundle>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum CellType {
    Markdown,
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
pub(super) struct Output {
    pub(super) output_type: OutputType,
    #[serde(default)]
    pub(super) text: Text,
    #[serde(default)]
    pub(super) data: Bundle,
    #[serde(default)]
    pub(super) ename: String,
    #[serde(default)]
    pub(super) evalue: String,
    #[serde(default, deserialize_with = "lines")]
    pub(super) traceback: Text,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum OutputType {
    Stream,
    Error,
    #[serde(other)]
    Other,
}

/// A string, which the file may have as a list of its pieces.
#[derive(Default)]
pub(super) struct Text(pub(super) String);

/// The forms of one output, by their content types.
#[derive(Default)]
pub(super) struct Bundle {
    pub(super) forms: Vec<(&'static str, String)>,
    /// Whether it also has a form that cannot be shown.
    pub(super) has_other_forms: bool,
}

impl Bundle {
    pub(super) fn get(&self, content_type: &str) -> Option<&str> {
        self.forms.iter().find(|(known, _)| *known == content_type).map(|(_, data)| data.as_str())
    }
}

/// Joins the pieces of a text, and puts this after each.
struct Pieces(&'static str);

impl<'de> Visitor<'de> for Pieces {
    type Value = Text;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string or a list of strings")
    }

    fn visit_str<E>(self, text: &str) -> Result<Text, E> {
        Ok(Text(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut pieces: A) -> Result<Text, A::Error> {
        let mut text = String::new();
        while let Some(piece) = pieces.next_element::<String>()? {
            text.extend([piece.as_str(), self.0]);
        }
        Ok(Text(text))
    }
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Pieces(""))
    }
}

fn lines<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Text, D::Error> {
    deserializer.deserialize_any(Pieces("\n"))
}

struct Forms;

impl<'de> Visitor<'de> for Forms {
    type Value = Bundle;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("data by content type")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut forms: A) -> Result<Bundle, A::Error> {
        let mut bundle = Bundle::default();
        while let Some(key) = forms.next_key::<String>()? {
            if let Some(content_type) = CONTENT_TYPES.into_iter().find(|known| *known == key) {
                bundle.forms.push((content_type, forms.next_value::<Text>()?.0));
            } else if key == super::JSON {
                bundle.forms.push((super::JSON, forms.next_value::<&RawValue>()?.get().to_owned()));
            } else {
                bundle.has_other_forms = true;
                forms.next_value::<IgnoredAny>()?;
            }
        }
        Ok(bundle)
    }
}

impl<'de> Deserialize<'de> for Bundle {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Forms)
    }
}
