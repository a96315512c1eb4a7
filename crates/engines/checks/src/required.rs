//! The document of a repository's required checks. Unlike in an action, a key that means nothing is refused.

mod listing;
mod pitfalls;

use std::collections::BTreeMap;

use braid_types::{PathPattern, parse_size};
use regex::{Regex, RegexBuilder};

pub use self::listing::{CheckListing, ListedCheck};
use crate::action::refuse_repeated_names;
use crate::hook::{Airflow, Hook, Kind, Source, Webhook};
use crate::script::Dialect;
use crate::yaml::{self, Fields, Node};

/// Maximum size of the document.
pub const DOCUMENT_BYTES: usize = 256 << 10;
/// Maximum number of checks.
const CHECKS: usize = 200;
/// Maximum size of a compiled expression.
const REGEX_BYTES: usize = 1 << 20;

/// The directory of the Iceberg catalog, in which each table is one object.
const TABLES: &str = "_tables/";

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
    /// No object is changed or deleted, and tables only get more rows.
    AppendOnly(Paths),
    /// At most a share of the objects under a prefix is deleted, and of the rows of its Iceberg tables.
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
        /// Who must approve.
        approvers: Approvers,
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

/// Who must approve a change.
#[derive(Debug, Clone)]
pub struct Approvers {
    /// The number of users.
    pub count: usize,
    /// Users whose approvals count.
    pub users: Vec<String>,
    /// Groups whose members' approvals count.
    pub groups: Vec<String>,
    /// If there are any, only changes of these paths need the approvals, and approvers need to see only those.
    pub paths: Option<Paths>,
}

/// Patterns of paths. One without a wildcard also means the directory of that name, and a directory of the Iceberg catalog also
/// means the table of that name.
#[derive(Debug, Clone)]
pub struct Paths {
    typed: Vec<String>,
    patterns: Vec<PathPattern>,
}

/// Keys that must have a value, each with an expression that all of the value must match.
#[derive(Debug, Clone)]
pub struct Required(BTreeMap<String, Option<(String, Regex)>>);

/// Returns whether a file means to be such a document, and not an action.
pub fn is_required_document(content: &[u8]) -> bool {
    yaml::parse(content).is_ok_and(|document| document.get("checks").is_some())
}

/// Parses a document that is about to be set.
pub fn parse_required(content: &[u8]) -> Result<Vec<RequiredCheck>, String> {
    let checks = parse_stored_required(content)?;
    for check in &checks {
        check.refuse_mistakes().map_err(|error| format!("check '{}': {error}", check.name))?;
    }
    refuse_repeated_names("checks", checks.iter().map(|check| check.name.as_str()))?;
    Ok(checks)
}

/// Parses a document that any release has accepted. It may have mistakes that [`parse_required`] refuses.
pub fn parse_stored_required(content: &[u8]) -> Result<Vec<RequiredCheck>, String> {
    if content.len() > DOCUMENT_BYTES {
        return Err(format!("it has {} bytes; the limit is {DOCUMENT_BYTES}", content.len()));
    }
    let mut fields = Fields::of(yaml::parse(content)?, "it")?;
    let listed = fields.list("checks");
    fields.end().map_err(|error| format!("{error}: it has only 'checks'"))?;
    if listed.len() > CHECKS {
        return Err(format!("it has {} checks; the limit is {CHECKS}", listed.len()));
    }
    let parse = |(number, node): (usize, Node)| {
        let name = node.get("name").and_then(|name| name.clone().into_text("name").ok());
        let name = name.map_or(number.to_string(), |name| format!("'{name}'"));
        RequiredCheck::parse(node).map_err(|error| format!("check {name}: {error}"))
    };
    (1..).zip(listed).map(parse).collect()
}

impl RequiredCheck {
    fn parse(node: Node) -> Result<Self, String> {
        let mut fields = Fields::of(node, "it")?;
        let name = fields.required("name")?;
        let branches = patterns(some(&mut fields, "branches")?)?;
        let rule = Rule::parse(&mut fields)?;
        fields.text("description")?;
        fields.end()?;
        Ok(Self { name, branches, rule })
    }

    /// Returns its `paths` or its `prefix`, as they were typed.
    pub fn paths(&self) -> Vec<&str> {
        use Rule::*;
        match &self.rule {
            Frozen(paths)
            | AppendOnly(paths)
            | FileEndings(paths, _)
            | Attributes(paths, _)
            | ParquetSchema(paths)
            | Approvals { approvers: Approvers { paths: Some(paths), .. }, .. } => {
                paths.typed.iter().map(String::as_str).collect()
            }
            MaxDeleted { prefix, .. } | Quota { prefix, .. } if !prefix.is_empty() => vec![prefix.as_str()],
            _ => Vec::new(),
        }
    }

    /// Returns the users that it names.
    pub fn users(&self) -> &[String] {
        match &self.rule {
            Rule::Approvals { approvers: Approvers { users, .. }, .. } | Rule::Status { users, .. } => users,
            _ => &[],
        }
    }

    /// Returns the groups that it names.
    pub fn groups(&self) -> &[String] {
        match &self.rule {
            Rule::Approvals { approvers, .. } => &approvers.groups,
            _ => &[],
        }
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
                let percent = fields.normalized("percent")?.ok_or("'percent' is missing")?;
                let percent = percent.trim_end_matches(['%', ' ']).parse::<f64>().ok();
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
                    (number(fields, "objects")?, fields.normalized("bytes")?.map(size).transpose()?);
                objects.or(bytes).ok_or("'objects' or 'bytes' is missing")?;
                Self::Quota { prefix: prefix(fields)?, objects, bytes }
            }
            "approvals" => Self::Approvals {
                approvers: Approvers::parse(fields)?,
                up_to_date: fields.switch("up_to_date")?,
            },
            "status" => Self::Status {
                name: fields.required("status")?,
                users: some(fields, "users")?,
                up_to_date: fields.switch("up_to_date")?,
            },
            kind => {
                let mut properties = Fields::of(fields.take("properties"), "'properties'")?;
                let mut hook = Hook::parse(kind, &mut properties, Dialect::Standard)?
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

fn patterns(texts: Vec<String>) -> Result<Vec<PathPattern>, String> {
    texts.into_iter().map(|text| PathPattern::new(text).map_err(|error| error.to_string())).collect()
}

fn number(fields: &mut Fields, key: &str) -> Result<Option<u64>, String> {
    let parse = |text: String| {
        text.replace('_', "").parse().map_err(|_| format!("'{key}: {text}' is not a whole number"))
    };
    fields.normalized(key)?.map(parse).transpose()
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

impl Approvers {
    fn parse(fields: &mut Fields) -> Result<Self, String> {
        let count = number(fields, "count")?.unwrap_or(1) as usize;
        let (users, groups, paths) =
            (fields.texts("users")?, fields.texts("groups")?, fields.texts("paths")?);
        if !users.is_empty() && groups.is_empty() && users.len() < count {
            return Err(format!("'users' names fewer than the {count} who must approve"));
        }
        Ok(Self { count, users, groups, paths: (!paths.is_empty()).then(|| Paths::new(paths)).transpose()? })
    }

    /// Returns whether the check names nobody, so that the approval of any writer counts.
    pub fn are_anyone(&self) -> bool {
        self.users.is_empty() && self.groups.is_empty()
    }
}

impl Paths {
    fn parse(fields: &mut Fields) -> Result<Self, String> {
        Self::new(fields.texts("paths")?)
    }

    fn new(texts: Vec<String>) -> Result<Self, String> {
        let typed = texts.into_iter().map(relative).collect::<Result<Vec<_>, _>>()?;
        if let Some(text) = typed.iter().find(|text| text.contains('{') && text.contains(',')) {
            return Err(format!("'{text}' cannot have alternatives in braces: list each path"));
        }
        let mut texts = if typed.is_empty() { vec!["**".to_owned()] } else { typed.clone() };
        let names = typed.iter().filter(|text| !text.ends_with('/') && !text.contains(['*', '?']));
        texts.extend(names.map(|name| format!("{name}/")));
        let directories = typed.iter().filter_map(|text| text.trim_end_matches('*').strip_suffix('/'));
        let tables = directories.filter(|name| name.starts_with(TABLES) && !name.ends_with('\\'));
        texts.extend(tables.map(str::to_owned));
        Ok(Self { typed, patterns: patterns(texts)? })
    }

    /// Returns whether a path is among them.
    pub fn contains(&self, path: &str) -> bool {
        self.patterns.iter().any(|pattern| pattern.matches(path))
    }

    /// Returns prefixes, in order, of which each path has exactly one.
    pub fn prefixes(&self) -> Vec<&str> {
        let mut prefixes: Vec<_> = self.patterns.iter().map(PathPattern::prefix).collect();
        prefixes.sort_unstable();
        prefixes.dedup_by(|later, earlier| later.starts_with(*earlier));
        prefixes
    }
}

impl Required {
    /// Takes a list of keys, or a mapping of keys to expressions.
    fn parse(fields: &mut Fields) -> Result<Self, String> {
        let given: Vec<(String, Node)> = match fields.take("require") {
            Node::Mapping(expressions) => expressions.into_iter().collect(),
            keys => keys
                .into_list()
                .into_iter()
                .map(|key| key.into_text("require").map(|key| (key, Node::default())))
                .collect::<Result<_, _>>()?,
        };
        let compile = |(key, pattern): (String, Node)| {
            let is_number = pattern.is_number();
            let text = if pattern.is_null() { String::new() } else { pattern.into_text(&key)? };
            // A number such as `+1.10` stands for itself.
            let expression = if is_number { regex::escape(&text) } else { text.clone() };
            let build = |text: &str| RegexBuilder::new(text).size_limit(REGEX_BYTES).build();
            let regex = build(&expression).and_then(|_| build(&format!("^(?:{expression})$")));
            let regex = regex.map_err(|error| format!("'{text}' is not a regular expression: {error}"))?;
            Ok((key, (!text.is_empty()).then_some((text, regex))))
        };
        let keys: BTreeMap<_, _> = given.into_iter().map(compile).collect::<Result<_, String>>()?;
        if keys.is_empty() { Err("'require' is missing or empty".to_owned()) } else { Ok(Self(keys)) }
    }

    /// Returns the keys, in order.
    pub fn keys(&self) -> Vec<&str> {
        self.0.keys().map(String::as_str).collect()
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
