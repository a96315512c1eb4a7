//! Attributes: a typed view of user metadata. The type is a suffix of the key, so that every API and lakeFS's format can carry it.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use crate::{Code, Error, Time, limits};

/// Prefix of the keys that came from S3 user metadata. It is not part of an attribute's name.
pub const S3_METADATA_PREFIX: &str = "X-Amz-Meta-";

/// The type of an attribute.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AttributeType {
    /// Any text.
    Text,
    /// A finite decimal number.
    Number,
    /// An RFC 3339 time, or a date, which is midnight UTC.
    Time,
    /// A JSON document.
    Json,
}

impl AttributeType {
    /// Returns the type's name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Number => "number",
            Self::Time => "time",
            Self::Json => "json",
        }
    }

    fn accepts(self, value: &str) -> bool {
        match self {
            Self::Text => true,
            Self::Number => value.parse().is_ok_and(f64::is_finite),
            Self::Time => Time::parse_time_or_date(value).is_some(),
            Self::Json => serde_json::from_str::<serde_json::Value>(value).is_ok(),
        }
    }

    /// Splits a key into name and type.
    fn split(key: &str) -> (&str, Self) {
        let typed = |kind: Self| Some((key.strip_suffix(kind.name())?.strip_suffix('.')?, kind));
        [Self::Number, Self::Time, Self::Json].into_iter().find_map(typed).unwrap_or((key, Self::Text))
    }
}

/// One pair of user metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attribute<'a> {
    /// The key without its type.
    pub name: Cow<'a, str>,
    /// The type.
    pub kind: AttributeType,
    /// The value as it was written.
    pub value: &'a str,
}

impl<'a> Attribute<'a> {
    /// Parses a pair. A value that does not fit its type is treated as text.
    pub fn of(key: &'a str, value: &'a str) -> Self {
        let (name, kind) = name_and_type(key);
        Self { name, kind: if kind.accepts(value) { kind } else { AttributeType::Text }, value }
    }
}

fn name_and_type(key: &str) -> (Cow<'_, str>, AttributeType) {
    let (name, kind) = AttributeType::split(key);
    match name.split_at_checked(S3_METADATA_PREFIX.len()) {
        Some((prefix, rest)) if prefix.eq_ignore_ascii_case(S3_METADATA_PREFIX) => {
            (rest.to_ascii_lowercase().into(), kind)
        }
        _ => (name.into(), kind),
    }
}

/// A change of some attributes that leaves the others unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AttributeEdit {
    /// Values by key: a name, followed by `.number`, `.time` or `.json` unless it is text.
    pub set: BTreeMap<String, String>,
    /// Names to remove first. A final `*` stands for any text.
    pub remove: Vec<String>,
}

impl AttributeEdit {
    /// Checks names, and that values fit their types.
    pub fn check(&self) -> Result<(), Error> {
        let mut names = BTreeSet::new();
        for (key, value) in &self.set {
            let (name, kind) = name_and_type(key);
            let fault = if name.is_empty() || name.len() > limits::ATTRIBUTE_NAME_BYTES {
                format!("needs a name of 1 to {} bytes", limits::ATTRIBUTE_NAME_BYTES)
            } else if !kind.accepts(value) {
                format!("has type {}, but '{value:.100}' is not of that type", kind.name())
            } else if !names.insert(name) {
                "is set twice".to_owned()
            } else {
                continue;
            };
            return Err(Error::new(
                Code::InvalidArgument,
                format!("{key:.100}"),
                format!("attribute '{key:.100}' {fault}"),
            ));
        }
        Ok(())
    }

    /// Applies the edit to metadata. An attribute that keeps its type keeps its key, so S3 clients still see
    /// the key they wrote.
    pub fn apply(&self, metadata: &mut BTreeMap<String, String>) {
        let mut set: BTreeMap<_, _> = self
            .set
            .iter()
            .map(|(key, value)| (name_and_type(key).0.into_owned(), (key.clone(), value.clone())))
            .collect();
        metadata.retain(|key, _| {
            let (name, kind) = name_and_type(key);
            let Some((new_key, _)) = set.get_mut(&*name) else { return !self.removes(&name) };
            if name_and_type(new_key).1 == kind {
                new_key.clone_from(key);
            }
            false
        });
        metadata.extend(set.into_values());
    }

    fn removes(&self, name: &str) -> bool {
        self.remove.iter().any(|removed| match removed.strip_suffix('*') {
            Some(prefix) => name.starts_with(prefix),
            None => name_and_type(removed).0 == name,
        })
    }
}

/// Merges metadata attribute by attribute; `None` if both sides changed one in different ways.
pub fn merge_attributes(
    base: &BTreeMap<String, String>,
    left: &BTreeMap<String, String>,
    right: &BTreeMap<String, String>,
) -> Option<BTreeMap<String, String>> {
    let (merged, has_conflict) = merge_attributes_preferring_left(base, left, right);
    (!has_conflict).then_some(merged)
}

/// Like [`merge_attributes`], but `left` wins an attribute that both sides changed. Also returns whether there was one.
pub fn merge_attributes_preferring_left(
    base: &BTreeMap<String, String>,
    left: &BTreeMap<String, String>,
    right: &BTreeMap<String, String>,
) -> (BTreeMap<String, String>, bool) {
    let mut by_name: BTreeMap<_, [Vec<_>; 3]> = BTreeMap::new();
    for (side, metadata) in [base, left, right].into_iter().enumerate() {
        for (key, value) in metadata {
            by_name.entry(name_and_type(key).0).or_default()[side].push((key.clone(), value.clone()));
        }
    }
    let (mut merged, mut has_conflict) = (BTreeMap::new(), false);
    for [base, left, right] in by_name.into_values() {
        has_conflict |= left != base && right != base && left != right;
        merged.extend(if left == base { right } else { left });
    }
    (merged, has_conflict)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(pairs: &str) -> BTreeMap<String, String> {
        pairs
            .split(' ')
            .filter_map(|pair| pair.split_once('='))
            .map(|(key, value)| (key.into(), value.into()))
            .collect()
    }

    #[test]
    fn an_edit_leaves_one_key_for_a_name() {
        let mut metadata = map("X-Amz-Meta-Label=dog rows=few tag.a=1 tag.b=2 at.time=2026-01-01 kept=1");
        AttributeEdit {
            set: map("label=cat rows.number=3 tag.b=3"),
            remove: vec!["tag.*".into(), "at".into()],
        }
        .apply(&mut metadata);
        assert_eq!(metadata, map("X-Amz-Meta-Label=cat rows.number=3 tag.b=3 kept=1"));
    }

    #[test]
    fn values_must_fit_their_types() {
        let check = |pairs| AttributeEdit { set: map(pairs), remove: Vec::new() }.check();
        check("a.number=-1e3 b.time=2026-01-31 c.json=[1] number=x").unwrap();
        for wrong in ["a.number=NaN", "a.time=2026-02-30", "a.json={", ".number=1", "a=1 a.number=1"] {
            assert!(check(wrong).is_err(), "{wrong}");
        }
        assert_eq!(Attribute::of("a.number", "many").kind, AttributeType::Text);
    }

    #[test]
    fn a_merge_conflicts_only_where_both_sides_changed_one_attribute() {
        let merge = |left, right| merge_attributes(&map("a=0 b=0"), &map(left), &map(right));
        assert_eq!(merge("a=1 b=0 c=1", "a=0 c=1 d=1"), Some(map("a=1 c=1 d=1")));
        for right in ["a=2", "", "a.number=1"] {
            assert_eq!(merge("a=1", right), None, "{right}");
        }
        assert_eq!(merge("c=1", "c.number=2"), None);
    }
}
