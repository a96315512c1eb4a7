//! Policies in lakeFS's JSON.

mod warnings;

use std::collections::BTreeMap;
use std::net::IpAddr;

use braid_types::text_file::text_of;
use braid_types::{Code, Error, json_keys};
use ipnet::IpNet;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::action::{Action, Actions};
use crate::condition::{Condition, Field};
use crate::glob::{Coverage, Glob, literal, pattern};
use crate::resource::{BRANCH, GROUP, OBJECT, POLICY, REPOSITORY, STORAGE, TAG, USER};
use crate::rule::{Rule, Rules};

/// Maximum size of a policy's JSON, in bytes.
pub const DOCUMENT_BYTES: usize = 256 << 10;

/// Maximum length of one pattern, in bytes.
const PATTERN_BYTES: usize = 2048;

const USER_VARIABLE: &str = "${user}";

/// What the ARNs of lakeFS begin with, after `arn:lakefs:`.
const KINDS: [&str; 9] = [
    REPOSITORY,
    STORAGE,
    USER,
    GROUP,
    POLICY,
    "auth:::externalPrincipal/",
    "catalog:::namespace/",
    "catalog:::table/",
    "catalog:::view/",
];

/// The statements of a policy, all valid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Document {
    statement: Vec<Statement>,
}

/// A policy as lakeFS's API returns it. Only its statements count.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    statement: Vec<Statement>,
    #[serde(default, rename = "id")]
    _id: IgnoredAny,
    #[serde(default, rename = "creation_date")]
    _creation_date: IgnoredAny,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Statement {
    effect: Effect,
    action: Vec<String>,
    resource: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    condition: Option<BTreeMap<String, BTreeMap<String, Vec<String>>>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Effect {
    Allow,
    Deny,
}

impl Document {
    /// Parses `{"statement": […]}`, with or without a byte-order mark.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] names the statement and what is wrong with it.
    pub fn parse(json: &str) -> Result<Self, Error> {
        let invalid =
            |reason| Error::new(Code::InvalidArgument, "policy", format!("invalid policy: {reason}"));
        if json.len() > DOCUMENT_BYTES {
            let message = format!("the policy has {} bytes; the limit is {DOCUMENT_BYTES}", json.len());
            return Err(Error::new(Code::LimitExceeded, "policy", message));
        }
        let json = text_of(json.as_bytes()).map_err(|reason| invalid(format!("it {reason}")))?;
        let written = serde_json::from_str(&json);
        let Written { statement, .. } = written.map_err(|error| invalid(error.to_string()))?;
        json_keys::refuse_repeated(json.as_bytes()).map_err(|repeated| invalid(repeated.to_string()))?;
        if statement.is_empty() {
            return Err(invalid("it has no statement".to_owned()));
        }
        for (number, statement) in (1..).zip(&statement) {
            statement.compile("user").map_err(|reason| invalid(format!("statement {number}: {reason}")))?;
        }
        Ok(Self { statement })
    }

    /// Returns the JSON that [`Self::parse`] reads. Every release has stored this text, which repeats no key.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("statements are JSON")
    }

    /// Returns whether the rules differ from user to user.
    pub fn names_user(&self) -> bool {
        let values = |statement: &Statement| {
            let conditions = statement.condition.iter().flat_map(BTreeMap::values).flat_map(BTreeMap::values);
            conditions.flatten().chain([&statement.resource]).any(|text| text.contains("${"))
        };
        self.statement.iter().any(values)
    }

    /// Returns the rules of the policy `name` for a user.
    pub fn rules(&self, name: &str, user: &str) -> Rules {
        let compile = |statement: &Statement| statement.compile(user).expect("no check depends on the user");
        Rules { label: format!("policy '{name}'"), rules: self.statement.iter().map(compile).collect() }
    }
}

impl Statement {
    fn compile(&self, user: &str) -> Result<Rule, String> {
        if self.action.is_empty() {
            return Err("it has no action".to_owned());
        }
        let mut actions = Actions::default();
        for text in &self.action {
            let named = Actions::matching(within_limit(text)?);
            actions = actions.union(named.ok_or_else(|| format!("'{text}' matches no action"))?);
        }
        let mut conditions = Vec::new();
        for (operator, fields) in self.condition.iter().flatten() {
            if fields.is_empty() {
                return Err(format!("the condition '{operator}' has no field"));
            }
            for (field, values) in fields {
                conditions.push(condition(operator, field, values, user)?);
            }
        }
        let arns = self.arns()?;
        let resources = arns.iter().map(|arn| resource(arn, user)).collect::<Result<_, _>>()?;
        let is_of_objects = |action: &Action| {
            matches!(action, Action::ReadObject | Action::WriteObject | Action::DeleteObject)
        };
        if self.effect == Effect::Deny
            && Action::ALL.iter().all(|action| is_of_objects(action) || !actions.contains(*action))
            && !arns.iter().any(|arn| may_name_objects(arn))
        {
            return Err("it denies nothing: its actions need repository/NAME/object/PATH; for a branch, add a condition on braid:Ref".to_owned());
        }
        Ok(Rule { is_deny: self.effect == Effect::Deny, conditions, ..Rule::allow(actions, resources) })
    }

    /// Several ARNs are a JSON array within the string.
    fn arns(&self) -> Result<Vec<String>, String> {
        if !self.resource.starts_with('[') {
            return Ok(vec![self.resource.clone()]);
        }
        let arns = serde_json::from_str(&self.resource).ok().filter(|arns: &Vec<String>| !arns.is_empty());
        let arns = arns.ok_or("its resource begins with '[', but is not a JSON array of ARNs")?;
        let is_hidden = arns.iter().any(|arn| arn.contains("${")) && !self.resource.contains("${");
        if is_hidden { Err(format!("write {USER_VARIABLE} without escapes")) } else { Ok(arns) }
    }
}

/// Returns `false` if an ARN certainly matches no object.
fn may_name_objects(arn: &str) -> bool {
    let shape = Glob::parse(&arn.trim_start_matches("arn:lakefs:").replace(USER_VARIABLE, "*"));
    match repository_of(arn) {
        Some(name) => shape.coverage(&[REPOSITORY, name, OBJECT].concat()) != Coverage::None,
        None => shape.coverage(REPOSITORY) != Coverage::None,
    }
}

/// Returns the name of the repository in an ARN, if it has no wildcard or variable.
fn repository_of(arn: &str) -> Option<&str> {
    arn.strip_prefix("arn:lakefs:")?
        .strip_prefix(REPOSITORY)?
        .split('/')
        .next()
        .filter(|name| !name.contains(['*', '?', '$']))
}

fn within_limit(text: &str) -> Result<&str, String> {
    match text.len() {
        ..=PATTERN_BYTES => Ok(text),
        bytes => Err(format!("a pattern has {bytes} bytes; the limit is {PATTERN_BYTES}")),
    }
}

/// Parses a pattern. The user's name is inserted as text, never as a pattern.
fn glob(text: &str, user: &str) -> Result<Glob, String> {
    let mut tokens = Vec::new();
    for (index, part) in within_limit(text)?.split(USER_VARIABLE).enumerate() {
        if part.contains("${") {
            return Err(format!("'{text}' has an unknown variable: there is only {USER_VARIABLE}"));
        }
        tokens.extend(literal(if index > 0 { user } else { "" }).chain(pattern(part)));
    }
    Ok(tokens.into_iter().collect())
}

/// Parses an ARN, and refuses one that no resource can have: a mistyped deny would deny nothing.
fn resource(arn: &str, user: &str) -> Result<Glob, String> {
    if within_limit(arn)? == "*" {
        return Ok(Glob::under(""));
    }
    let wrong = |expected: &str| format!("'{arn}' is not the ARN of a resource: expected {expected}");
    let text = arn.strip_prefix("arn:lakefs:").filter(|text| {
        let service = text.split_once(":::").map_or("", |(service, _)| service);
        ["fs", "auth", "catalog"].contains(&service)
    });
    let text =
        text.ok_or_else(|| wrong("'*', or text that begins with arn:lakefs:fs::: or arn:lakefs:auth:::"))?;
    let shape = Glob::parse(&text.replace(USER_VARIABLE, "*"));
    if KINDS.iter().all(|kind| shape.coverage(kind) == Coverage::None || text == *kind) {
        return Err(wrong(
            "repository/NAME, namespace/URI, user/NAME, group/NAME or policy/NAME after ':::'",
        ));
    }
    if repository_of(arn).is_some_and(|name| name.contains(|c| !matches!(c, 'a'..='z' | '0'..='9' | '-'))) {
        return Err(wrong("a repository's name of lowercase letters, digits and '-'"));
    }
    if let Some((name, _)) = shape.head().strip_prefix(REPOSITORY).and_then(|rest| rest.split_once('/')) {
        let is_possible = |kind: &&str| {
            let prefix = [REPOSITORY, name, kind].concat();
            shape.coverage(&prefix) != Coverage::None && text != prefix
        };
        if ![OBJECT, BRANCH, TAG].iter().any(is_possible) {
            return Err(wrong("object/PATH, branch/NAME or tag/NAME after the repository"));
        }
    }
    glob(text, user)
}

fn condition(operator: &str, field: &str, values: &[String], user: &str) -> Result<Condition, String> {
    if values.is_empty() {
        return Err(format!("the condition on '{field}' has no value"));
    }
    let field = match (operator, field) {
        ("IpAddress" | "NotIpAddress", "SourceIp") => {
            Field::SourceIp(values.iter().map(|value| network(value)).collect::<Result<_, _>>()?)
        }
        ("StringLike" | "StringNotLike", "braid:Ref") => {
            Field::Ref(values.iter().map(|value| glob(value, user)).collect::<Result<_, _>>()?)
        }
        ("StringLike" | "StringNotLike", "catalog:TableName" | "catalog:ViewName") => Field::Absent,
        _ => {
            return Err(format!(
                "there is no condition '{operator}' on '{field}': expected IpAddress or NotIpAddress on SourceIp, \
                 or StringLike or StringNotLike on braid:Ref"
            ));
        }
    };
    Ok(Condition { field, is_negated: operator.contains("Not") })
}

fn network(text: &str) -> Result<IpNet, String> {
    let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    network.map_err(|_| format!("'{text}' is not an IP address or a network such as 10.0.0.0/8"))
}
