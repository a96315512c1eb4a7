//! lakeFS's policies as Braid's. Whatever has no equal is resolved so that nobody gains access: an allow shrinks, and a deny grows.

use std::collections::{BTreeMap, BTreeSet};

use braid_policy::{Action, Document};
use prost::Message;
use serde_json::{Value, json};

/// A statement as lakeFS stores it.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Statement {
    #[prost(string, tag = "1")]
    pub(crate) effect: String,
    #[prost(string, repeated, tag = "2")]
    pub(crate) action: Vec<String>,
    #[prost(string, tag = "3")]
    pub(crate) resource: String,
    #[prost(btree_map = "string, message", tag = "4")]
    pub(crate) condition: BTreeMap<String, Fields>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Fields {
    #[prost(btree_map = "string, message", tag = "1")]
    fields: BTreeMap<String, Texts>,
}

#[derive(Clone, PartialEq, Message)]
struct Texts {
    #[prost(string, repeated, tag = "1")]
    values: Vec<String>,
}

/// Returns whether statements let their holder give anyone any permission.
pub(crate) fn is_administration<'a>(statements: impl Iterator<Item = &'a Statement>) -> bool {
    let (allows, denies): (Vec<_>, Vec<_>) = statements.partition(|statement| statement.is_allow());
    let is_whole = |allow: &&Statement| {
        allow.resource == "*"
            && allow.condition.is_empty()
            && allow.action.iter().any(|action| matches!(&**action, "auth:*" | "*"))
    };
    denies.is_empty() && allows.iter().any(is_whole)
}

/// Returns a policy's statements in Braid's JSON, and adds a note for each difference.
pub(crate) fn translate(statements: &[Statement], notes: &mut Vec<String>) -> Vec<Value> {
    let translated = (1..).zip(statements).flat_map(|(number, statement): (u32, _)| {
        statement.translate(&mut |note| notes.push(format!("statement {number} {note}")))
    });
    translated.collect()
}

pub(crate) fn document(statements: &[Value]) -> braid_types::Result<Document> {
    Document::parse(&json!({ "statement": statements }).to_string())
}

/// Returns whether two policies say the same, in any order.
pub(crate) fn are_equal(one: &Document, other: &Document) -> bool {
    let facts = |document: &Document| -> BTreeSet<String> {
        let written: Value = serde_json::from_str(&document.to_json()).unwrap_or_default();
        let of_statement = |statement: &Value| {
            let actions = statement["action"].as_array().cloned().unwrap_or_default().into_iter();
            actions
                .map(|action| {
                    json!([statement["effect"], action, statement["resource"], statement["condition"]])
                        .to_string()
                })
                .collect::<Vec<_>>()
        };
        written["statement"].as_array().into_iter().flatten().flat_map(of_statement).collect()
    };
    facts(one) == facts(other)
}

impl Statement {
    fn is_allow(&self) -> bool {
        self.effect == "allow"
    }

    fn translate(&self, note: &mut dyn FnMut(String)) -> Vec<Value> {
        let (actions, unknown): (Vec<&str>, Vec<&str>) = self
            .action
            .iter()
            .map(String::as_str)
            .partition(|action| !action.starts_with("braid:") && is_valid(&allow(&[action], "*")));
        if !unknown.is_empty() {
            note(format!("loses the actions that Braid does not have: {}", unknown.join(", ")));
        }
        let actions =
            if self.is_allow() { actions.into_iter().flat_map(without_braids).collect() } else { actions };
        let (condition, resources) = (self.known_condition(), self.resources(note));
        match (&condition, self.is_allow()) {
            (None, true) => note("is left out, because Braid does not have its condition".to_owned()),
            (None, false) => note("always denies, because Braid does not have its condition".to_owned()),
            _ => {}
        }
        if actions.is_empty() || (condition.is_none() && self.is_allow()) {
            return Vec::new();
        }
        let denies_config =
            !self.is_allow() && actions.iter().any(|pattern| Action::ReadConfig.is_named_by(pattern));
        if denies_config && resources.iter().any(|resource| resource == "*") {
            note(
                "also keeps its users from asking who they are, since Braid needs fs:ReadConfig for that"
                    .to_owned(),
            );
        }
        let lists = actions.iter().any(|pattern| Action::ListObjects.is_named_by(pattern));
        let mut statements = Vec::new();
        for resource in &resources {
            // In lakeFS, listing is a permission on the whole repository, and a statement on objects has no effect on it.
            let lists_objects = lists && resource.contains("/object/");
            let mut statement = match lists_objects && self.is_allow() {
                true => allow(&without_listing(&actions), resource),
                false => allow(&actions, resource),
            };
            if lists_objects && !self.is_allow() {
                note(format!("also hides {resource} from listings"));
            }
            statement["effect"] = if self.is_allow() { "allow" } else { "deny" }.into();
            statement["condition"] = condition.clone().unwrap_or_default();
            match is_valid(&statement) {
                true => statements.push(statement),
                false => note(format!("is left out for {resource}, where its actions have no effect")),
            }
        }
        statements
    }

    /// Returns the condition, which is null if there is none. `None` if it would mean something else, or nothing.
    fn known_condition(&self) -> Option<Value> {
        let fields = |Fields { fields }: &Fields| {
            fields.iter().map(|(field, texts)| (field.clone(), json!(texts.values))).collect::<Value>()
        };
        let mut statement = allow(&["fs:*"], "*");
        if !self.condition.is_empty() {
            statement["condition"] =
                self.condition.iter().map(|(operator, given)| (operator.clone(), fields(given))).collect();
        }
        let is_braids = self
            .condition
            .values()
            .flat_map(|given| given.fields.keys())
            .any(|field| field.starts_with("braid:"));
        (!is_braids && is_valid(&statement)).then(|| statement["condition"].take())
    }

    fn resources(&self, note: &mut dyn FnMut(String)) -> Vec<String> {
        let all = serde_json::from_str(&self.resource).unwrap_or_else(|_| vec![self.resource.clone()]);
        let (known, unknown): (Vec<String>, Vec<String>) = all
            .iter()
            .map(|resource| without_region(resource))
            .partition(|resource| is_valid(&allow(&["fs:*"], resource)));
        match (&unknown[..], self.is_allow()) {
            ([], _) => {}
            (_, true) => {
                note(format!("loses the resources that Braid does not know: {}", unknown.join(", ")));
            }
            (_, false) => {
                note(format!("denies on all resources, because Braid does not know {}", unknown.join(", ")));
                return vec!["*".to_owned()];
            }
        }
        known
    }
}

/// Spells out a pattern that would also match one of Braid's own actions, such as `*Branch`.
fn without_braids(pattern: &str) -> Vec<&str> {
    let named = Action::ALL.iter().filter(|action| action.is_named_by(pattern)).map(|action| action.name());
    let (braids, others): (Vec<&str>, Vec<&str>) = named.partition(|name| name.starts_with("braid:"));
    if braids.is_empty() { vec![pattern] } else { others }
}

/// lakeFS ignores the region of an ARN.
fn without_region(resource: &str) -> String {
    match resource.splitn(5, ':').collect::<Vec<_>>()[..] {
        ["arn", partition, service, _, rest] => format!("arn:{partition}:{service}::{rest}"),
        _ => resource.to_owned(),
    }
}

fn without_listing(patterns: &[&str]) -> Vec<&'static str> {
    let of_objects = [Action::ReadObject, Action::WriteObject, Action::DeleteObject];
    of_objects
        .into_iter()
        .filter(|action| patterns.iter().any(|pattern| action.is_named_by(pattern)))
        .map(Action::name)
        .collect()
}

fn allow(actions: &[&str], resource: &str) -> Value {
    json!({"effect": "allow", "action": actions, "resource": resource})
}

fn is_valid(statement: &Value) -> bool {
    document(std::slice::from_ref(statement)).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const OBJECTS: &str = "arn:lakefs:fs:::repository/lake/object/a/*";

    /// Returns the effect, actions, resource and condition of each statement, and the notes.
    fn translated(
        effect: &str,
        actions: &str,
        resource: &str,
        condition: Option<[&str; 3]>,
    ) -> (Vec<String>, String) {
        let condition = condition.map(|[operator, field, value]| {
            (
                operator.to_owned(),
                Fields { fields: [(field.to_owned(), Texts { values: vec![value.to_owned()] })].into() },
            )
        });
        let (action, condition) =
            (actions.split(' ').map(str::to_owned).collect(), condition.into_iter().collect());
        let mut notes = Vec::new();
        let statements = translate(
            &[Statement { effect: effect.into(), action, resource: resource.into(), condition }],
            &mut notes,
        );
        let text = |found: &Value| {
            format!("{} {} {} {}", found["effect"], found["action"], found["resource"], found["condition"])
                .replace('"', "")
        };
        (statements.iter().map(text).collect(), notes.join("; "))
    }

    #[test]
    fn an_allow_only_shrinks_and_a_deny_only_grows() {
        let (address, metadata) =
            (["IpAddress", "SourceIp", "10.0.0.0/8"], ["StringLike", "lakefs:RepositoryMetadata/env", "dev"]);
        let strange = "arn:lakefs:fs::1234:repository/lake";
        for (found, statements, note) in [
            (
                translated("allow", "fs:*", "*", Some(address)),
                "allow [fs:*] * {IpAddress:{SourceIp:[10.0.0.0/8]}}",
                "",
            ),
            (translated("allow", "fs:*", "*", Some(metadata)), "", "is left out"),
            (translated("allow", "fs:*", "*", Some(["StringNotLike", "braid:Ref", "x"])), "", "is left out"),
            (translated("deny", "fs:*", "*", Some(metadata)), "deny [fs:*] * null", "always denies"),
            (
                translated("allow", "fs:Fly braid:* fs:ReadObject", "*", None),
                "allow [fs:ReadObject] * null",
                "fs:Fly, braid:*",
            ),
            (
                translated("allow", "*tBranch *MergeBranch", "arn:lakefs:fs:eu::repository/*", None),
                "allow [fs:RevertBranch] arn:lakefs:fs:::repository/* null",
                "",
            ),
            (translated("allow", "*:CommitBranch", "*", None), "", ""),
            (translated("allow", "fs:*", strange, None), "", "loses the resources"),
            (translated("deny", "fs:*", strange, None), "deny [fs:*] * null", "denies on all resources"),
            (
                translated("allow", "fs:Read* fs:List*", OBJECTS, None),
                &format!("allow [fs:ReadObject] {OBJECTS} null"),
                "",
            ),
            (
                translated("deny", "fs:*", OBJECTS, None),
                &format!("deny [fs:*] {OBJECTS} null"),
                "from listings",
            ),
            (translated("deny", "fs:ReadObject", "arn:lakefs:fs:::repository/lake", None), "", "no effect"),
        ] {
            assert!(
                found.0.join("; ") == statements
                    && found.1.contains(note)
                    && found.1.is_empty() == note.is_empty(),
                "{found:?}"
            );
        }
    }
}
