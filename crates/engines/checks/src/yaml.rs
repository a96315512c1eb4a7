//! YAML as people save it.

mod node;

use std::collections::BTreeMap;

use braid_types::text_file::text_of;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use serde_saphyr::{Error, NonFiniteFloatPolicy, Spanned, UserMessageFormatter};

pub(crate) use self::node::Node;
use self::node::Parsed;

/// Maximum number of keys, values, lists and mappings of a document, and the size of their text. Those that aliases repeat count too.
const NODES: usize = 50_000;
const TEXT_BYTES: usize = 4 << 20;
/// Maximum number of them that all aliases repeat.
pub(crate) const REPEATED_NODES: usize = 10_000;
const DEPTH: usize = 64;

/// Decodes UTF-8, or UTF-16 with a byte-order mark.
pub(crate) fn text(content: &[u8]) -> Result<String, String> {
    text_of(content).map(String::from).map_err(|reason| format!("it {reason}; save it as UTF-8"))
}

/// Parses one document as data, with the types that YAML gives its scalars.
pub(crate) fn parse_data(content: &[u8]) -> Result<Value, String> {
    Ok(only_document::<Value>(&text(content)?, NonFiniteFloatPolicy::Reject)?.unwrap_or_default())
}

/// Parses one document, and keeps the spelling of its scalars.
pub(crate) fn parse(content: &[u8]) -> Result<Node, String> {
    let source = text(content)?;
    // A name such as `1e999` is too large as a number.
    let parsed = only_document::<Spanned<Parsed>>(&source, NonFiniteFloatPolicy::PassThrough)?;
    Ok(parsed.map(|parsed| Node::new(parsed, &source)).unwrap_or_default())
}

/// The library leaves out empty documents.
fn only_document<T: DeserializeOwned>(
    source: &str,
    non_finite: NonFiniteFloatPolicy,
) -> Result<Option<T>, String> {
    // In YAML 1.1, the key `on` would be `true`.
    let mut options = serde_saphyr::options! { strict_booleans: true, with_snippet: false };
    (options.null_as_string, options.non_finite_float_policy) = (true, non_finite);
    options.alias_limits.max_total_replayed_events = REPEATED_NODES;
    let budget = options.budget.get_or_insert_default();
    (budget.max_nodes, budget.max_total_scalar_bytes, budget.max_depth) = (NODES, TEXT_BYTES, DEPTH);
    (budget.max_recorded_anchor_events, budget.max_recorded_anchor_bytes) = (2 * NODES, TEXT_BYTES);
    // It would refuse a hundred hooks that share their defaults.
    budget.enforce_alias_anchor_ratio = false;
    let mut documents: Vec<T> =
        serde_saphyr::from_multiple_with_options(source, options).map_err(|error| describe(&error))?;
    if documents.len() > 1 {
        return Err("it has several YAML documents: give each a file".to_owned());
    }
    Ok(documents.pop())
}

/// The library's default messages advise programmers on its options.
fn describe(error: &Error) -> String {
    let fault = match error.without_snippet() {
        Error::AliasError { error, .. } => return describe(error),
        Error::Budget { .. } | Error::AliasReplayLimitExceeded { .. } => {
            return format!(
                "it is too large: YAML can have {NODES} values in {DEPTH} levels with {} MiB of text, of which aliases can repeat \
                 {REPEATED_NODES} values",
                TEXT_BYTES >> 20
            );
        }
        Error::DuplicateMappingKey { key, location } => {
            let key = key.as_ref().map_or_else(|| "a key".to_owned(), |key| format!("the key '{key}'"));
            format!("{key} comes a second time in line {}: remove one of the two", location.line())
        }
        other => other.render_with_formatter(&UserMessageFormatter),
    };
    format!("it is not valid YAML: {fault}")
}

/// A mapping whose keys are taken one by one. A key that may be left out counts as left out if its value is `null` or `~`.
pub(crate) struct Fields(BTreeMap<String, Node>);

impl Fields {
    /// Nothing counts as an empty mapping. `what` names the value in errors.
    pub(crate) fn of(node: Node, what: &str) -> Result<Self, String> {
        match node {
            Node::Mapping(pairs) => Ok(Self(pairs)),
            nothing if nothing.is_null() => Ok(Self(BTreeMap::new())),
            _ => Err(format!("{what} must be a mapping of keys to values")),
        }
    }

    pub(crate) fn take(&mut self, key: &str) -> Node {
        self.0.remove(key).filter(|node| !node.is_null()).unwrap_or_default()
    }

    pub(crate) fn mapping(&mut self, key: &str) -> Result<BTreeMap<String, Node>, String> {
        Ok(Self::of(self.take(key), &format!("'{key}'"))?.0)
    }

    /// Returns a mapping that is handed on, with the types that YAML gives its scalars.
    pub(crate) fn data(&mut self, key: &str) -> Result<Map<String, Value>, String> {
        self.mapping(key)?
            .into_iter()
            .map(|(name, node)| node.into_json().map(|value| (name, value)))
            .collect()
    }

    /// Returns a text as it was typed; `None` also for an empty one.
    pub(crate) fn text(&mut self, key: &str) -> Result<Option<String>, String> {
        Ok(Some(self.take(key).into_text(key)?).filter(|text| !text.is_empty()))
    }

    /// Returns a text as it was typed, even if that is `null`.
    pub(crate) fn required(&mut self, key: &str) -> Result<String, String> {
        let text = self.0.remove(key).unwrap_or_default().into_text(key)?;
        if text.is_empty() { Err(format!("'{key}' is missing")) } else { Ok(text) }
    }

    /// Like [`Self::text`], but gives numbers and truth values in their usual form: `16` for `0x10`, and `true` for `True`.
    pub(crate) fn normalized(&mut self, key: &str) -> Result<Option<String>, String> {
        if let Some(Node::Scalar { spelling, value: Some(value @ (Value::Bool(_) | Value::Number(_))) }) =
            self.0.get_mut(key)
        {
            *spelling = value.to_string();
        }
        self.text(key)
    }

    /// Gives a key's value a unit if it is a bare number.
    pub(crate) fn with_default_unit(mut self, key: &str, unit: &str) -> Self {
        if let Some(Node::Scalar { spelling, value: Some(Value::Number(number)) }) = self.0.get_mut(key) {
            *spelling = format!("{number}{unit}");
        }
        self
    }

    pub(crate) fn switch(&mut self, key: &str) -> Result<bool, String> {
        let parse = |text: String| {
            braid_types::parse_switch(&text).ok_or_else(|| format!("'{key}' must be true or false"))
        };
        self.normalized(key)?.map_or(Ok(false), parse)
    }

    pub(crate) fn list(&mut self, key: &str) -> Vec<Node> {
        self.take(key).into_list()
    }

    pub(crate) fn texts(&mut self, key: &str) -> Result<Vec<String>, String> {
        self.list(key).into_iter().map(|node| node.into_text(key)).collect()
    }

    /// Refuses keys that were not taken.
    pub(crate) fn end(self) -> Result<(), String> {
        self.0.keys().next().map_or(Ok(()), |key| Err(format!("'{key}' is not a key that it can have")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aliases_cannot_multiply_a_document() {
        let level = |number: usize| {
            format!("a{number}: &a{number} [{}]\n", vec![format!("*a{}", number - 1); 9].join(","))
        };
        let many = (1..12).map(level).fold("a0: &a0 [x]\n".to_owned(), |all, line| all + &line);
        let long = format!("a: &a {}\nb: [{}]", "x".repeat(500_000), ["*a"; 20].join(","));
        // Without the limits on repeats and on values, the library would take these.
        let repeated = format!("a: &a [{}]\nb: [{}]", ["x"; 100].join(","), ["*a"; 110].join(","));
        let flat = format!("[{}]", vec!["x"; NODES].join(","));
        for text in [many, long, repeated, flat] {
            let refusal = parse(text.as_bytes()).map(drop).unwrap_err();
            assert!(refusal.contains("too large") && refusal.contains("10000"), "{refusal}");
        }
        let hooks =
            format!("d: &d {{type: webhook, timeout: 1m}}\nhooks:\n{}", "- {<<: *d, id: a}\n".repeat(100));
        assert!(parse(hooks.as_bytes()).is_ok());
    }
}
