//! Denies that deny less than they seem to. lakeFS accepts them, and stored policies have them, so they are not refused.

use std::collections::BTreeMap;

use super::{Document, Effect, Statement, USER_VARIABLE};
use crate::action::{Action, Actions};
use crate::glob::{Coverage, Glob};
use crate::resource::{BRANCH, OBJECT, Query, REPOSITORY, TAG};

/// Number of denied ARNs that are looked at. Each is compared with all others.
const ARNS: usize = 1000;

const ARN: &str = "arn:lakefs:";
const REF_FIELD: &str = "braid:Ref";
/// The directory of the Iceberg catalog, in which each table is one object.
const TABLES: &str = "_tables/";
const OF_OBJECTS: [Action; 3] = [Action::ReadObject, Action::WriteObject, Action::DeleteObject];

const OF_CATALOG: &str = "denies nothing here, because an Iceberg table is an object: deny fs:ReadObject, fs:WriteObject or \
    fs:DeleteObject on arn:lakefs:fs:::repository/NAME/object/_tables/NAMESPACE/TABLE";

/// One ARN of a statement that denies.
struct Deny {
    /// The statement's number.
    number: usize,
    /// As it was typed.
    arn: String,
    /// What follows [`ARN`], for some user.
    text: String,
    shape: Glob,
    /// Whether the statement names actions on objects.
    is_for_objects: bool,
    /// Those of the statement's actions that are asked for on such a resource.
    effective: Actions,
}

impl Document {
    /// Returns a sentence for each part that guards less than it seems to, with the right spelling.
    pub fn warnings(&self) -> Vec<String> {
        let statements: Vec<(usize, &Statement)> = (1..).zip(&self.statement).collect();
        let mut denies: Vec<Deny> = Vec::new();
        for &(number, statement) in statements.iter().filter(|(_, one)| one.effect == Effect::Deny) {
            let (actions, arns) = (statement.actions(), statement.arns().unwrap_or_default());
            let (has_ref, room) = (!statement.values_of(REF_FIELD).is_empty(), ARNS - denies.len());
            denies.extend(arns.into_iter().take(room).map(|arn| Deny::new(number, arn, actions, has_ref)));
        }
        let mut warnings = Vec::new();
        for (number, statement) in statements {
            let own: Vec<&Deny> = denies.iter().filter(|deny| deny.number == number).collect();
            let mut doubts: Vec<String> = own.iter().filter_map(|deny| deny.doubt(&denies)).collect();
            if doubts.is_empty() {
                doubts = statement.doubts_of_actions(&own, &denies);
            }
            doubts.extend(statement.doubts_of_conditions());
            warnings.extend(doubts.into_iter().map(|doubt| format!("statement {number}: {doubt}")));
        }
        warnings
    }
}

impl Statement {
    fn actions(&self) -> Actions {
        self.action.iter().filter_map(|text| Actions::matching(text)).fold(Actions::default(), Actions::union)
    }

    /// Returns the values of the conditions on a field.
    fn values_of(&self, field: &str) -> Vec<&String> {
        self.condition
            .iter()
            .flat_map(BTreeMap::values)
            .filter_map(|fields| fields.get(field))
            .flatten()
            .collect()
    }

    /// Policies often repeat one list of actions for each kind of resource in a repository, so `all` denies count.
    fn doubts_of_actions(&self, own: &[&Deny], all: &[Deny]) -> Vec<String> {
        let Some(first) = own.first() else { return Vec::new() };
        let name = first.repository();
        let related = all
            .iter()
            .filter(|deny| deny.number == first.number || (name.is_some() && deny.repository() == name));
        let effective = related.map(|deny| deny.effective).fold(Actions::default(), Actions::union);
        let doubt = |text: &String| {
            if text.starts_with("catalog:") {
                return Some(format!("'{text}' {OF_CATALOG}"));
            }
            let named = Actions::matching(text)?;
            let mut named = Action::ALL.iter().copied().filter(|action| named.contains(*action));
            if named.clone().any(|action| effective.contains(action)) {
                return None;
            }
            let asked = asked_on(named.next()?, name.unwrap_or("NAME")).into_iter().next()?;
            let may_stay = asked.has_ref || self.values_of(REF_FIELD).is_empty();
            let without = if may_stay { "" } else { ", without a condition on a ref" };
            Some(format!("'{text}' is not denied on this resource: it needs '{}'{without}", asked.spelling()))
        };
        self.action.iter().filter_map(doubt).collect()
    }

    fn doubts_of_conditions(&self) -> Vec<String> {
        let is_no_ref = |value: &&String| value.contains(['/', ' ', ',']);
        let refs = self.values_of(REF_FIELD).into_iter().filter(is_no_ref);
        let mut doubts: Vec<String> = refs
            .map(|value| {
                format!(
                    "no branch can match '{value}': give each name alone, as in [\"main\", \"release-*\"]"
                )
            })
            .collect();
        for field in ["catalog:TableName", "catalog:ViewName"] {
            if self.effect == Effect::Deny && !self.values_of(field).is_empty() {
                doubts.push(format!("a condition on '{field}' {OF_CATALOG}"));
            }
        }
        doubts
    }
}

/// The ARNs on which an action is asked for.
struct Asked {
    /// What follows [`ARN`]; empty for the installation.
    text: String,
    is_prefix: bool,
    has_ref: bool,
}

impl Asked {
    fn spelling(&self) -> String {
        match (self.text.as_str(), self.is_prefix) {
            ("", _) => "*".to_owned(),
            (text, true) => format!("{ARN}{text}*"),
            (text, false) => format!("{ARN}{text}"),
        }
    }
}

/// Returns where an action is asked for, in the repository of this name or outside of all.
fn asked_on(action: Action, name: &str) -> Vec<Asked> {
    let mut all = Vec::new();
    for resource in [name, ""].into_iter().filter_map(|text| action.resource(text).ok()) {
        let Query { arn, is_prefix, reference, .. } = Query::new(&action.on(resource), None);
        let has_ref = reference.is_some();
        all.push(match arn.strip_suffix(name).filter(|_| resource.repository().is_none()) {
            // Any user, group, policy or storage.
            Some(kind) => Asked { text: kind.to_owned(), is_prefix: true, has_ref },
            None => Asked { text: arn.clone(), is_prefix, has_ref },
        });
    }
    // lakeFS asks for this action on the repository.
    if action == Action::ListObjects {
        all.push(Asked { text: [REPOSITORY, name].concat(), is_prefix: false, has_ref: true });
    }
    all
}

impl Deny {
    fn new(number: usize, arn: String, actions: Actions, needs_ref: bool) -> Self {
        let text = arn.strip_prefix(ARN).unwrap_or(&arn).replace(USER_VARIABLE, "user");
        let is_for_objects = OF_OBJECTS.into_iter().any(|action| actions.contains(action));
        let (shape, effective) = (Glob::parse(&text), Actions::default());
        let deny = Self { number, arn, text, shape, is_for_objects, effective };
        let is_met = |asked: &Asked| match asked.is_prefix {
            _ if needs_ref && !asked.has_ref => false,
            true => deny.shape.coverage(&asked.text) != Coverage::None,
            false => deny.shape.matches(&asked.text),
        };
        // A pattern matches its own text, which therefore serves as a name.
        let name = deny.repository().unwrap_or("lake");
        let is_effective =
            |action: &Action| actions.contains(*action) && asked_on(*action, name).iter().any(is_met);
        let effective: Vec<Action> = Action::ALL.iter().copied().filter(is_effective).collect();
        Self { effective: Actions::of(&effective), ..deny }
    }

    /// Returns the name or the pattern of its repositories.
    fn repository(&self) -> Option<&str> {
        self.text.strip_prefix(REPOSITORY)?.split('/').next().filter(|name| !name.is_empty())
    }

    fn doubt(&self, all: &[Self]) -> Option<String> {
        let arn = self.arn.as_str();
        let doubt = if arn.matches(ARN).count() > 1 || arn.contains("*,") || arn.trim_end() != arn {
            "is read as one ARN, with its commas and blanks: several are a JSON array within the string"
                .to_owned()
        } else if self.text.starts_with("catalog:") {
            OF_CATALOG.to_owned()
        } else {
            self.doubt_in_repository(all)?
        };
        Some(format!("'{arn}' {doubt}"))
    }

    fn doubt_in_repository(&self, all: &[Self]) -> Option<String> {
        let typed = self.arn.strip_prefix(ARN)?.strip_prefix(REPOSITORY)?;
        let (name, rest) = typed.split_at(typed.find('/').unwrap_or(typed.len()));
        let (repository, objects) =
            ([ARN, REPOSITORY, name].concat(), [REPOSITORY, self.repository()?, OBJECT].concat());
        // How many of the paths with a prefix the policy denies.
        let denied = |prefix: &str| {
            let prefix = objects.clone() + &prefix.replace(USER_VARIABLE, "user");
            let of_objects = all.iter().filter(|deny| deny.is_for_objects && !deny.is_of_ref());
            of_objects.map(|deny| deny.shape.coverage(&prefix)).max().unwrap_or(Coverage::None)
        };
        if let Some(path) = rest.strip_prefix(OBJECT) {
            let (doubt, meant) = doubt_of_path(path)?;
            let is_covered = match meant.strip_suffix('*') {
                Some(prefix) => denied(prefix) == Coverage::All,
                None => all.iter().any(|deny| deny.shape.matches(&[objects.as_str(), &meant].concat())),
            };
            return (!is_covered).then(|| format!("{doubt} '{repository}{OBJECT}{meant}'"));
        }
        let Some(reference) = rest.strip_prefix(BRANCH).or(rest.strip_prefix(TAG)) else {
            let is_open = rest.is_empty() && self.is_for_objects && denied("") != Coverage::All;
            return is_open
                .then(|| format!("does not include the objects, branches and tags: add '{repository}/*'"));
        };
        let (reference, path) =
            reference.split_once('/').map_or((reference, None), |(name, path)| (name, Some(path)));
        let doubt = match path {
            Some(_) => "matches nothing, because the ARN of a ref has no path",
            None if self.is_for_objects && denied("") == Coverage::None => {
                "does not include the objects at that ref"
            }
            None => return None,
        };
        Some(format!(
            "{doubt}: for objects, write '{repository}{OBJECT}{}' with the condition \
             {{\"StringLike\": {{\"{REF_FIELD}\": [\"{reference}\"]}}}}",
            path.filter(|path| !path.is_empty()).unwrap_or("*")
        ))
    }

    fn is_of_ref(&self) -> bool {
        !self.text.contains(OBJECT) && (self.text.contains(BRANCH) || self.text.contains(TAG))
    }
}

/// Returns the start of a sentence about a pattern of paths, and the pattern that is probably meant.
fn doubt_of_path(path: &str) -> Option<(&'static str, String)> {
    let (table, last) = (path.strip_prefix(TABLES), path.rsplit('/').next().unwrap_or_default());
    if path.starts_with('/') || path.starts_with("./") || path.contains("//") {
        let names: Vec<&str> = path.split('/').filter(|name| !["", "."].contains(name)).collect();
        let end = if path.ends_with('/') && !names.is_empty() { "/*" } else { "" };
        let meant = if names.is_empty() { "*".to_owned() } else { names.join("/") + end };
        Some(("matches only paths with that very '/' or './': write", meant))
    } else if let Some(rest) = path.strip_prefix("main/").filter(|rest| !rest.is_empty()) {
        Some((
            "is about a directory 'main', since the ARN of an object has no branch: write",
            rest.to_owned(),
        ))
    } else if path.ends_with('/') {
        Some(("matches only the marker of a directory: for its content, write", format!("{path}*")))
    } else if let Some(name) = table.filter(|name| name.contains('.') && !name.contains('/')) {
        Some(("is not where that table is: write", format!("{TABLES}{}", name.replace('.', "/"))))
    } else if let Some(name) =
        table.and_then(|name| name.strip_suffix("/*")).filter(|name| name.contains('/'))
    {
        Some((
            "matches a namespace's tables: for a table, which is one object, write",
            format!("{TABLES}{name}"),
        ))
    } else if last.contains(['*', '?', '.']) || table.is_some_and(|name| name.contains('/')) {
        None
    } else {
        Some(("matches one object: for a directory, write", format!("{path}/*")))
    }
}
