//! `{{ ENV.NAME }}` in the properties of hooks.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::hook::{Hook, Kind};

/// The values of the variables and secrets that one hook names.
#[derive(Default)]
pub(crate) struct Variables(pub(crate) BTreeMap<String, String>);

impl Variables {
    /// Replaces each `{{ ENV.NAME }}`. A name without a value is empty.
    pub(crate) fn expand(&self, text: &str) -> String {
        replace(text, &mut |name| self.0.get(name).cloned().unwrap_or_default())
    }

    pub(crate) fn expand_all(&self, value: &mut Value) {
        each_text(value, &mut |text| *text = self.expand(text));
    }
}

impl Hook {
    /// Returns the names of the variables and secrets that it uses.
    pub fn variables(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        let mut note = |text: &str| {
            replace(text, &mut |name| {
                names.insert(name.to_owned());
                String::new()
            });
        };
        match &self.kind {
            Kind::Webhook(webhook) => {
                webhook.query.iter().chain(&webhook.headers).for_each(|(_, value)| note(value));
            }
            Kind::Airflow(airflow) => note(&airflow.password),
            Kind::Lua { arguments, .. } => {
                each_text(&mut Value::Object(arguments.clone()), &mut |text| note(text));
            }
        }
        names
    }
}

fn replace(mut text: &str, value_of: &mut dyn FnMut(&str) -> String) -> String {
    let mut replaced = String::new();
    while let Some((before, rest)) = text.split_once("{{") {
        replaced += before;
        match rest.trim_start_matches(' ').strip_prefix("ENV.").and_then(|rest| rest.split_once("}}")) {
            Some((name, after)) => {
                replaced += &value_of(name.trim());
                text = after;
            }
            None => {
                replaced += "{{";
                text = rest;
            }
        }
    }
    replaced + text
}

fn each_text(value: &mut Value, visit: &mut dyn FnMut(&mut String)) {
    match value {
        Value::String(text) => visit(text),
        Value::Array(items) => items.iter_mut().for_each(|item| each_text(item, visit)),
        Value::Object(fields) => fields.values_mut().for_each(|field| each_text(field, visit)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_not_expanded_again() {
        let values =
            [("A", "{{ ENV.B }}"), ("B", "b")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        let expanded =
            Variables(values.into()).expand("{{ENV.A}}, {{ other }}, {{  ENV.B }}{{ ENV.C }}, {{ ENV.B");
        assert_eq!(expanded, "{{ ENV.B }}, {{ other }}, b, {{ ENV.B");
    }
}
