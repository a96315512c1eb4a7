//! A tree of YAML whose scalars keep their spelling, because `1.10` is another name than `1.1`.

use std::collections::{BTreeMap, HashSet};
use std::fmt;

use braid_types::json_keys::RepeatedKey;
use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::{Number, Value};
use serde_saphyr::Spanned;

/// A part of a document.
#[derive(Debug, Clone)]
pub(crate) enum Node {
    Scalar {
        /// What was typed, without quotes and escapes.
        spelling: String,
        /// What YAML makes of it; `None` for a number that JSON cannot hold.
        value: Option<Value>,
    },
    List(Vec<Node>),
    Mapping(BTreeMap<String, Node>),
}

/// A node as the parser gives it. The spelling of a scalar is found by its span.
pub(super) enum Parsed {
    Scalar(Option<Value>),
    List(Vec<Spanned<Parsed>>),
    Mapping(Vec<(String, Spanned<Parsed>)>),
}

/// A value that is left out.
impl Default for Node {
    fn default() -> Self {
        Self::Scalar { spelling: String::new(), value: Some(Value::Null) }
    }
}

impl Node {
    /// `source` is the text that was parsed.
    pub(super) fn new(parsed: Spanned<Parsed>, source: &str) -> Self {
        let span = parsed.defined.span();
        match parsed.value {
            Parsed::Scalar(value) => {
                let place = span.byte_offset().zip(span.byte_len());
                let typed =
                    place.and_then(|(start, length)| source.get(start as usize..(start + length) as usize));
                Self::Scalar { spelling: spelling(value.as_ref(), typed.unwrap_or_default()), value }
            }
            Parsed::List(items) => {
                Self::List(items.into_iter().map(|item| Self::new(item, source)).collect())
            }
            Parsed::Mapping(pairs) => {
                Self::Mapping(pairs.into_iter().map(|(key, item)| (key, Self::new(item, source))).collect())
            }
        }
    }

    /// Returns the value of a mapping's key.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        if let Self::Mapping(pairs) = self { pairs.get(key) } else { None }
    }

    /// Returns whether it is `null`, `~` or left out.
    pub(crate) fn is_null(&self) -> bool {
        matches!(self, Self::Scalar { value: Some(Value::Null), .. })
    }

    pub(crate) fn is_left_out(&self) -> bool {
        matches!(self, Self::Scalar { spelling, value: Some(Value::Null) } if spelling.is_empty())
    }

    pub(crate) fn is_number(&self) -> bool {
        matches!(self, Self::Scalar { value: None | Some(Value::Number(_)), .. })
    }

    /// Returns a scalar as it was typed. `key` names it in errors.
    pub(crate) fn into_text(self, key: &str) -> Result<String, String> {
        match self {
            Self::Scalar { spelling, .. } => Ok(spelling),
            _ => {
                Err(format!("'{key}' must be a single value; put it in quotes if it begins with '{{' or '['"))
            }
        }
    }

    /// A single value counts as a list of one.
    pub(crate) fn into_list(self) -> Vec<Self> {
        match self {
            Self::List(items) => items,
            nothing if nothing.is_left_out() => Vec::new(),
            one => vec![one],
        }
    }

    /// Returns it with the types that YAML gives its scalars.
    pub(crate) fn into_json(self) -> Result<Value, String> {
        match self {
            Self::Scalar { spelling, value } => {
                value.ok_or_else(|| format!("'{spelling}' is out of the range of numbers: put it in quotes"))
            }
            Self::List(items) => items.into_iter().map(Self::into_json).collect(),
            Self::Mapping(pairs) => {
                pairs.into_iter().map(|(key, item)| item.into_json().map(|item| (key, item))).collect()
            }
        }
    }
}

/// `typed` is the scalar's span in the source. That of a value which is left out may hold the punctuation before it.
fn spelling(value: Option<&Value>, typed: &str) -> String {
    match value {
        Some(Value::String(text)) => text.clone(),
        Some(Value::Null) if !["~", "null", "Null", "NULL"].contains(&typed) => String::new(),
        // With a tag such as `!!int`, a number can be in quotes.
        _ => typed.trim().trim_matches(['"', '\'']).to_owned(),
    }
}

impl<'de> Deserialize<'de> for Parsed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ParsedVisitor)
    }
}

struct ParsedVisitor;

impl<'de> Visitor<'de> for ParsedVisitor {
    type Value = Parsed;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E: Error>(self) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(Some(Value::Null)))
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(Some(value.into())))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(Some(value.into())))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(Some(value.into())))
    }

    fn visit_i128<E: Error>(self, _: i128) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(None))
    }

    fn visit_u128<E: Error>(self, _: u128) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(None))
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(Number::from_f64(value).map(Value::Number)))
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(Some(value.into())))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Parsed, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = access.next_element()? {
            items.push(item);
        }
        Ok(Parsed::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Parsed, A::Error> {
        let mut pairs = Vec::new();
        // To the parser, `1` and `"1"` are different keys.
        let mut keys = HashSet::new();
        while let Some((key, value)) = access.next_entry::<String, Spanned<Parsed>>()? {
            if !keys.insert(key.clone()) {
                return Err(A::Error::custom(RepeatedKey::new(key, value.referenced.line() as usize)));
            }
            pairs.push((key, value));
        }
        Ok(Parsed::Mapping(pairs))
    }
}
