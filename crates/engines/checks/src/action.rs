//! lakeFS's actions. As there, keys that mean nothing are left alone.

use std::collections::{BTreeMap, HashSet};

use regex::Regex;

use crate::condition::Condition;
use crate::hook::Hook;
use crate::script::Dialect;
use crate::yaml::{self, Fields, Node};

/// The directory whose objects are actions.
pub const ACTIONS_DIRECTORY: &str = "_lakefs_actions/";
/// Maximum size of an action's file, and of a script.
pub const ACTION_BYTES: u64 = 1 << 20;
/// Maximum number of hooks in an action, and of its branch patterns for one event.
const MOST: usize = 100;

/// What can follow `pre-` and `post-`. lakeFS has no `reset`.
const CHANGES: [&str; 9] = [
    "commit",
    "merge",
    "revert",
    "cherry-pick",
    "reset",
    "create-branch",
    "delete-branch",
    "create-tag",
    "delete-tag",
];

/// Hooks that run in order, for some events.
#[derive(Debug, Clone)]
pub struct Action {
    /// Its name.
    pub name: String,
    /// The branches of each event; all if there are none.
    on: BTreeMap<String, Vec<BranchPattern>>,
    /// Its hooks.
    pub hooks: Vec<ActionHook>,
    /// A sentence for each pattern that lakeFS accepts, but that no branch can match.
    pub warnings: Vec<String>,
}

/// A pattern of the branches of an event.
#[derive(Debug, Clone)]
pub struct BranchPattern {
    /// The pattern as it was typed.
    pub text: String,
    regex: Regex,
}

/// A hook of an action.
#[derive(Debug, Clone, PartialEq)]
pub struct ActionHook {
    /// Its id.
    pub id: String,
    condition: Condition,
    /// What it does.
    pub hook: Hook,
}

impl Action {
    /// Parses a file.
    pub fn parse(content: &[u8]) -> Result<Self, String> {
        let mut fields = Fields::of(yaml::parse(content)?, "an action")?;
        let name = fields.required("name")?;
        if !is_name(&name, |first| first.is_ascii_alphanumeric(), "-. ") {
            return Err(format!(
                "the name '{name}' must be 2 to 256 letters, digits, '_', '-', '.' and blanks"
            ));
        }
        let (mut on, mut warnings) = (BTreeMap::new(), Vec::new());
        for (event, filter) in fields.mapping("on")? {
            let patterns = branches(&event, filter)?;
            warnings.extend(patterns.iter().filter(|text| text.contains([',', ' ', '/'])).map(|text| {
                format!("no branch can match '{text}' of '{event}': a name has no comma, blank or '/'")
            }));
            on.insert(event, compile(&patterns)?);
        }
        if on.is_empty() {
            return Err("'on' is missing: name an event, such as 'pre-merge'".to_owned());
        }
        let parse =
            |(number, hook)| ActionHook::parse(hook).map_err(|error| format!("hook {number}: {error}"));
        let hooks: Vec<_> = (1..).zip(fields.list("hooks")).map(parse).collect::<Result<_, _>>()?;
        if hooks.len() > MOST {
            return Err(format!("it has {} hooks; the limit is {MOST}", hooks.len()));
        }
        refuse_repeated_names("hooks", hooks.iter().map(|hook| hook.id.as_str()))?;
        Ok(Self { name, on, hooks, warnings })
    }

    /// Returns whether it runs for an event of a branch. A tag has no branch.
    pub fn matches(&self, event: &str, branch: &str) -> bool {
        self.on
            .get(event)
            .is_some_and(|patterns| patterns.is_empty() || patterns.iter().any(|one| one.matches(branch)))
    }

    /// Returns the patterns that are meant for existing branches: all but those for the creation of a branch.
    pub fn patterns_of_existing_branches(&self) -> Vec<&BranchPattern> {
        let events = self.on.iter().filter(|(event, _)| !event.ends_with("-create-branch"));
        events.flat_map(|(_, patterns)| patterns).collect()
    }
}

impl BranchPattern {
    /// Returns the text with which every match begins.
    pub fn prefix(&self) -> &str {
        self.text.split(['*', '?', '[', '\\']).next().unwrap_or_default()
    }

    /// Returns whether it matches a branch's name.
    pub fn matches(&self, branch: &str) -> bool {
        self.regex.is_match(branch)
    }
}

impl ActionHook {
    fn parse(value: Node) -> Result<Self, String> {
        let mut fields = Fields::of(value, "it")?;
        let id = fields.required("id")?;
        if !is_name(&id, |first| first.is_ascii_alphabetic(), "-") {
            return Err(format!(
                "the id '{id}' must be 2 to 256 letters, digits, '_' and '-', and begin with a letter or '_'"
            ));
        }
        let condition =
            fields.normalized("if")?.map_or(Ok(Condition::default()), |text| Condition::parse(&text))?;
        let kind = fields.required("type")?;
        let properties = Fields::of(fields.take("properties"), "'properties'")?;
        let hook = Hook::parse(&kind, &mut properties.with_default_unit("timeout", "s"), Dialect::LakeFs)?;
        Ok(Self {
            id,
            condition,
            hook: hook.ok_or_else(|| format!("the type '{kind}' is not webhook, airflow or lua"))?,
        })
    }

    /// Returns whether it runs, given whether an earlier hook of its action has failed.
    pub fn runs(&self, has_failed: bool) -> bool {
        self.condition.holds(has_failed)
    }
}

/// Refuses a name that comes twice. `what` is the plural of what has them.
pub fn refuse_repeated_names<'a>(what: &str, names: impl IntoIterator<Item = &'a str>) -> Result<(), String> {
    let mut seen = HashSet::new();
    names
        .into_iter()
        .find(|name| !seen.insert(*name))
        .map_or(Ok(()), |name| Err(format!("two {what} are named '{name}'")))
}

pub(crate) fn is_name(name: &str, is_first: fn(char) -> bool, others: &str) -> bool {
    (2..=256).contains(&name.len())
        && name.starts_with(|first| is_first(first) || first == '_')
        && name.chars().all(|each| each.is_ascii_alphanumeric() || each == '_' || others.contains(each))
}

fn branches(event: &str, on: Node) -> Result<Vec<String>, String> {
    let change = event.strip_prefix("pre-").or(event.strip_prefix("post-"));
    if event != "prepare-commit" && change.is_none_or(|change| !CHANGES.contains(&change)) {
        return Err(format!(
            "'{event}' is no event: there are prepare-commit, and pre- and post- of {}",
            CHANGES.join(", ")
        ));
    }
    let patterns = Fields::of(on, &format!("'{event}'"))?.texts("branches")?;
    if event.ends_with("-tag") && !patterns.is_empty() {
        return Err(format!("'{event}' cannot have 'branches'"));
    }
    if patterns.len() > MOST {
        return Err(format!("'{event}' has more than {MOST} patterns"));
    }
    Ok(patterns)
}

fn compile(patterns: &[String]) -> Result<Vec<BranchPattern>, String> {
    let compiled = |text: &String| {
        let regex = glob(text).ok_or_else(|| format!("'{text}' is not a valid pattern of branches"))?;
        Ok(BranchPattern { text: text.clone(), regex })
    };
    patterns.iter().map(compiled).collect()
}

/// Compiles a pattern as Go's `path.Match` reads it.
fn glob(pattern: &str) -> Option<Regex> {
    let (mut regex, mut in_class, mut characters) = ("^".to_owned(), false, pattern.chars().peekable());
    let literal = |character: char| format!("\\x{{{:x}}}", u32::from(character));
    while let Some(character) = characters.next() {
        regex += &match (character, in_class) {
            ('\\', _) => literal(characters.next()?),
            ('*', false) => "[^/]*".to_owned(),
            ('?', false) => "[^/]".to_owned(),
            ('[', false) if characters.next_if_eq(&'^').is_some() => "[^".to_owned(),
            ('[', false) | (']' | '-', true) => character.to_string(),
            _ => literal(character),
        };
        in_class = if in_class { character != ']' } else { character == '[' };
    }
    Regex::new(&(regex + "$")).ok().filter(|_| pattern.len() <= 1024)
}
