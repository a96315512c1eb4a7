//! The document of a repository's required checks. Unlike in an action, a key that means nothing is refused.

use std::collections::BTreeMap;

use braid_types::{PathPattern, parse_size};
use regex::{Regex, RegexBuilder};
use serde_json::Value;

use crate::action::{is_name, refuse_repeated_names};
use crate::hook::{Airflow, Hook, Kind, Source, Webhook};
use crate::yaml::{self, Fields};

/// Maximum size of the document.
pub const DOCUMENT_BYTES: usize = 256 << 10;
/// Maximum number of checks.
const CHECKS: usize = 200;
/// Maximum size of a compiled expression.
const REGEX_BYTES: usize = 1 << 20;

const TYPES: &str = "frozen, append_only, max_deleted, file_endings, attributes, commit_metadata, parquet_schema, quota, \
    approvals, status, webhook, airflow or lua";

/// A check that every change of some branches must pass.
#[derive(Debug, Clone)]
pub struct RequiredCheck {
    /// Its name.
    pub name: String,
    /// The patterns of the branches.
    pub branches: Vec<PathPattern>,
    /// What it asks for.
    pub rule: Rule,
}

/// What a required check asks for.
#[derive(Debug, Clone)]
pub enum Rule {
    /// No object is added, changed or deleted.
    Frozen(Paths),
    /// No object is changed or deleted.
    AppendOnly(Paths),
    /// At most a share of the objects under a prefix is deleted.
    MaxDeleted {
        /// The prefix.
        prefix: String,
        /// The share.
        percent: f64,
    },
    /// What is written has one of these endings, which are in lower case.
    FileEndings(Paths, Vec<String>),
    /// What is written has these attributes.
    Attributes(Paths, Required),
    /// The commit has this metadata.
    CommitMetadata(Required),
    /// Parquet files that are written fit those of their table.
    ParquetSchema(Paths),
    /// A prefix does not grow beyond these limits.
    Quota {
        /// The prefix.
        prefix: String,
        /// The number of objects.
        objects: Option<u64>,
        /// Their size.
        bytes: Option<u64>,
    },
    /// The change is a pull request whose head others have approved.
    Approvals {
        /// The number of users.
        count: usize,
        /// Whose approvals count; everybody's if there are none.
        users: Vec<String>,
        /// Whether the merge must give the very tree that was approved.
        up_to_date: bool,
    },
    /// The change merges a commit for which success was reported.
    Status {
        /// The name of the status.
        name: String,
        /// Whose reports count.
        users: Vec<String>,
        /// Whether the merge must give the very tree that was tested.
        up_to_date: bool,
    },
    /// A hook passes.
    Hook(Hook),
}

/// Patterns of paths. One without a wildcard also means the directory of that name.
#[derive(Debug, Clone)]
pub struct Paths(Vec<PathPattern>);

/// Keys that must have a value, each with an expression that all of the value must match.
#[derive(Debug, Clone)]
pub struct Required(BTreeMap<String, Option<(String, Regex)>>);

/// Returns whether a file means to be such a document, and not an action.
pub fn is_required_document(content: &[u8]) -> bool {
    yaml::parse(content).is_ok_and(|document| document.get("checks").is_some())
}

/// Parses a document.
pub fn parse_required(content: &[u8]) -> Result<Vec<RequiredCheck>, String> {
    if content.len() > DOCUMENT_BYTES {
        return Err(format!("it has {} bytes; the limit is {DOCUMENT_BYTES}", content.len()));
    }
    let mut fields = Fields::of(yaml::parse(content)?, "it")?;
    let listed = fields.list("checks");
    fields.end().map_err(|error| format!("{error}: it has only 'checks'"))?;
    if listed.len() > CHECKS {
        return Err(format!("it has {} checks; the limit is {CHECKS}", listed.len()));
    }
    let parse = |(number, value): (usize, Value)| {
        let name = value["name"].as_str().map_or(number.to_string(), |name| format!("'{name}'"));
        RequiredCheck::parse(value).map_err(|error| format!("check {name}: {error}"))
    };
    let checks: Vec<_> = (1..).zip(listed).map(parse).collect::<Result<_, _>>()?;
    refuse_repeated_names("checks", checks.iter().map(|check| check.name.as_str()))?;
    Ok(checks)
}

impl RequiredCheck {
    fn parse(value: Value) -> Result<Self, String> {
        let mut fields = Fields::of(value, "it")?;
        let name = fields.required("name")?;
        if !is_name(&name, |first| first.is_ascii_alphanumeric(), "-. ") {
            return Err("its name must be 2 to 256 letters, digits, '_', '-', '.' and blanks".to_owned());
        }
        let branches = some(&mut fields, "branches")?.into_iter().map(|text| {
            let is_valid = text.chars().all(|each| each.is_ascii_alphanumeric() || "_-.*?".contains(each));
            let pattern = PathPattern::new(&text).ok().filter(|_| is_valid);
            pattern.ok_or_else(|| {
                format!(
                    "no branch can match '{text}': a pattern has letters, digits, '_', '-', '.', '*' and '?'"
                )
            })
        });
        let (branches, rule) = (branches.collect::<Result<_, _>>()?, Rule::parse(&mut fields)?);
        fields.text("description")?;
        fields.end()?;
        Ok(Self { name, branches, rule })
    }

    /// Returns whether it applies to a branch.
    pub fn guards(&self, branch: &str) -> bool {
        self.branches.iter().any(|pattern| pattern.matches(branch))
    }
}

impl Rule {
    /// Returns whether it limits how a branch may change, and so its deletion too. The others limit what it may hold.
    pub fn is_about_history(&self) -> bool {
        use Rule::*;
        matches!(self, Frozen(_) | AppendOnly(_) | MaxDeleted { .. } | Approvals { .. } | Status { .. })
    }

    fn parse(fields: &mut Fields) -> Result<Self, String> {
        Ok(match fields.required("type")?.as_str() {
            "frozen" => Self::Frozen(Paths::parse(fields)?),
            "append_only" => Self::AppendOnly(Paths::parse(fields)?),
            "max_deleted" => {
                let percent = fields.required("percent")?.trim_end_matches(['%', ' ']).parse().ok();
                let percent = percent
                    .filter(|percent| (0.0..=100.0).contains(percent))
                    .ok_or("'percent' must be 0 to 100")?;
                Self::MaxDeleted { prefix: prefix(fields)?, percent }
            }
            "file_endings" => Self::FileEndings(
                Paths::parse(fields)?,
                some(fields, "allow")?.iter().map(|end| ending(end)).collect(),
            ),
            "attributes" => Self::Attributes(Paths::parse(fields)?, Required::parse(fields)?),
            "commit_metadata" => Self::CommitMetadata(Required::parse(fields)?),
            "parquet_schema" => Self::ParquetSchema(Paths::parse(fields)?),
            "quota" => {
                let size = |text: String| {
                    parse_size(&text).ok_or_else(|| format!("'bytes: {text}' is not a size, such as 10GB"))
                };
                let (objects, bytes) =
                    (number(fields, "objects")?, fields.text("bytes")?.map(size).transpose()?);
                objects.or(bytes).ok_or("'objects' or 'bytes' is missing")?;
                Self::Quota { prefix: prefix(fields)?, objects, bytes }
            }
            "approvals" => {
                let (count, users) = (number(fields, "count")?.unwrap_or(1) as usize, fields.texts("users")?);
                if !users.is_empty() && users.len() < count {
                    return Err(format!("'users' names fewer than the {count} who must approve"));
                }
                Self::Approvals { count, users, up_to_date: fields.switch("up_to_date")? }
            }
            "status" => Self::Status {
                name: fields.required("status")?,
                users: some(fields, "users")?,
                up_to_date: fields.switch("up_to_date")?,
            },
            kind => {
                let mut properties = Fields::of(fields.take("properties"), "'properties'")?;
                let mut hook = Hook::parse(kind, &mut properties)?
                    .ok_or_else(|| format!("the type '{kind}' is not {TYPES}"))?;
                if let Some(Source::Path(_)) = hook.source() {
                    return Err("a change could replace the file of 'script_path': give the 'script' itself"
                        .to_owned());
                }
                if let Kind::Webhook(Webhook { url, .. }) | Kind::Airflow(Airflow { url, .. }) = &hook.kind
                    && !["http://", "https://"].iter().any(|scheme| url.to_lowercase().starts_with(scheme))
                {
                    return Err(format!("'{url}' must begin with http:// or https://"));
                }
                properties.end()?;
                Self::Hook(hook)
            }
        })
    }
}

fn some(fields: &mut Fields, key: &str) -> Result<Vec<String>, String> {
    let texts = fields.texts(key)?;
    if texts.is_empty() || texts.iter().any(String::is_empty) {
        Err(format!("'{key}' is missing or empty"))
    } else {
        Ok(texts)
    }
}

fn number(fields: &mut Fields, key: &str) -> Result<Option<u64>, String> {
    let parse = |text: String| {
        text.replace('_', "").parse().map_err(|_| format!("'{key}: {text}' is not a whole number"))
    };
    fields.text(key)?.map(parse).transpose()
}

fn ending(text: &str) -> String {
    let dot = if text.starts_with(char::is_alphanumeric) { "." } else { "" };
    format!("{dot}{}", text.trim_start_matches('*').to_lowercase())
}

fn prefix(fields: &mut Fields) -> Result<String, String> {
    let prefix = fields.text("prefix")?.unwrap_or_default();
    match prefix.contains('*') {
        true => Err(format!("the prefix '{prefix}' cannot have wildcards")),
        false => relative(prefix),
    }
}

fn relative(path: String) -> Result<String, String> {
    match path.starts_with('/') || path.starts_with("./") || path.contains("://") {
        true => Err(format!("'{path}' must be a path within the branch, such as 'data/'")),
        false => Ok(path),
    }
}

impl Paths {
    fn parse(fields: &mut Fields) -> Result<Self, String> {
        let mut texts = fields.texts("paths")?.into_iter().map(relative).collect::<Result<Vec<_>, _>>()?;
        if let Some(text) = texts.iter().find(|text| text.contains('{') && text.contains(',')) {
            return Err(format!("'{text}' cannot have alternatives in braces: list each path"));
        }
        let names = texts.iter().filter(|text| !text.ends_with('/') && !text.contains(['*', '?']));
        let directories: Vec<_> = names.map(|name| format!("{name}/")).collect();
        texts.extend(directories);
        texts.extend(texts.is_empty().then(|| "**".to_owned()));
        texts
            .into_iter()
            .map(|text| PathPattern::new(text).map_err(|error| error.to_string()))
            .collect::<Result<_, _>>()
            .map(Self)
    }

    /// Returns whether a path is among them.
    pub fn contains(&self, path: &str) -> bool {
        self.0.iter().any(|pattern| pattern.matches(path))
    }

    /// Returns prefixes, in order, of which each path has exactly one.
    pub fn prefixes(&self) -> Vec<&str> {
        let mut prefixes: Vec<_> = self.0.iter().map(PathPattern::prefix).collect();
        prefixes.sort_unstable();
        prefixes.dedup_by(|later, earlier| later.starts_with(*earlier));
        prefixes
    }
}

impl Required {
    /// Takes a list of keys, or a mapping of keys to expressions.
    fn parse(fields: &mut Fields) -> Result<Self, String> {
        let given: Vec<_> = match fields.take("require") {
            Value::Object(patterns) => patterns.into_iter().collect(),
            keys => yaml::list(keys)
                .into_iter()
                .map(|key| Ok((yaml::scalar(key, "require")?, Value::Null)))
                .collect::<Result<_, String>>()?,
        };
        let compile = |(key, pattern): (String, Value)| {
            let text = yaml::scalar(pattern, &key)?;
            let build = |text: &str| RegexBuilder::new(text).size_limit(REGEX_BYTES).build();
            let regex = build(&text).and_then(|_| build(&format!("^(?:{text})$")));
            let regex = regex.map_err(|error| format!("'{text}' is not a regular expression: {error}"))?;
            Ok((key, (!text.is_empty()).then_some((text, regex))))
        };
        let keys: BTreeMap<_, _> = given.into_iter().map(compile).collect::<Result<_, String>>()?;
        if keys.is_empty() { Err("'require' is missing or empty".to_owned()) } else { Ok(Self(keys)) }
    }

    /// Returns what is wrong with the first key that is not as required.
    pub fn lacks<'a>(&self, value_of: impl Fn(&str) -> Option<&'a str>) -> Option<String> {
        self.0.iter().find_map(|(key, pattern)| {
            match (value_of(key).filter(|value| !value.is_empty()), pattern) {
                (None, _) => Some(format!("'{key}' is missing")),
                (Some(value), Some((text, regex))) if !regex.is_match(value) => {
                    Some(format!("'{key}' does not match '{text}'"))
                }
                _ => None,
            }
        })
    }
}
