//! Groups, policies, grants and decisions.

use std::fmt;

use braid_client::{Access, AccessDecision, Grant, Group, GroupBinding, Policy, Subject, SubjectGrant};
use serde::Serialize;
use serde_json::Value;

use crate::columns::{TableCell, TableRow};
use crate::text::Plain;

#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum SubjectView {
    User(String),
    Group(String),
}

impl From<Subject> for SubjectView {
    fn from(subject: Subject) -> Self {
        match subject {
            Subject::Group(name) => Self::Group(name),
            user => Self::User(user.name().to_owned()),
        }
    }
}

impl fmt::Display for SubjectView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::User(name) => write!(f, "user {}", Plain(name)),
            Self::Group(name) => write!(f, "group {}", Plain(name)),
        }
    }
}

/// A grant, shown as the arguments that give it.
#[derive(Serialize)]
pub(crate) struct GrantView {
    role: String,
    repository: String,
    reference: String,
    path: String,
}

impl From<Grant> for GrantView {
    fn from(Grant { role, repository, reference, path, .. }: Grant) -> Self {
        Self { role, repository, reference, path }
    }
}

impl fmt::Display for GrantView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", Plain(&self.role))?;
        let limits = [("repo", &self.repository), ("ref", &self.reference), ("path", &self.path)];
        limits.iter().filter(|(_, value)| !value.is_empty()).try_for_each(|(option, value)| {
            write!(f, " --{option} {}", Plain(&shlex::try_quote(value).unwrap_or(value.as_str().into())))
        })
    }
}

/// A grant and who has it, on one line.
#[derive(Serialize)]
pub(crate) struct GrantLine {
    #[serde(flatten)]
    subject: SubjectView,
    #[serde(flatten)]
    grant: GrantView,
}

impl From<SubjectGrant> for GrantLine {
    fn from(given: SubjectGrant) -> Self {
        Self { subject: given.subject.into(), grant: given.grant.into() }
    }
}

impl fmt::Display for GrantLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.subject, self.grant)
    }
}

/// A group, on one line.
#[derive(Serialize)]
pub(crate) struct GroupLine {
    name: String,
    description: String,
    created_at: String,
}

impl From<Group> for GroupLine {
    fn from(group: Group) -> Self {
        Self { name: group.name, description: group.description, created_at: group.created_at.to_string() }
    }
}

impl TableRow for GroupLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![TableCell::new("GROUP", &self.name), TableCell::new("DESCRIPTION", &self.description)]
    }
}

impl fmt::Display for GroupLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.format_line())
    }
}

/// A change of a group's members.
#[derive(Serialize)]
pub(crate) struct MemberView {
    pub(crate) group: String,
    pub(crate) user: String,
    pub(crate) member: bool,
}

impl fmt::Display for MemberView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.member { "in" } else { "no longer in" };
        write!(f, "user {} is {state} group {}", Plain(&self.user), Plain(&self.group))
    }
}

#[derive(Serialize)]
struct BindingView {
    issuer: String,
    claim: String,
}

/// A change of a group's bindings.
#[derive(Serialize)]
pub(crate) struct BoundView {
    pub(crate) group: String,
    pub(crate) issuer: String,
    pub(crate) claim: String,
    pub(crate) bound: bool,
}

impl fmt::Display for BoundView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.bound { "bound" } else { "no longer bound" };
        let (group, claim, issuer) = (Plain(&self.group), Plain(&self.claim), Plain(&self.issuer));
        write!(f, "group {group} is {state} to the claim '{claim}' of {issuer}")
    }
}

/// A change of a user's identity.
#[derive(Serialize)]
pub(crate) struct ReboundView {
    pub(crate) user: String,
    /// The user whose identity it got; `None` if it has none now.
    pub(crate) source: Option<String>,
}

impl fmt::Display for ReboundView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let user = Plain(&self.user);
        match &self.source {
            Some(source) => write!(f, "user {user} has the identity of {}, which is deleted", Plain(source)),
            None => write!(f, "user {user} belongs to whoever signs in next under that name"),
        }
    }
}

/// A policy, on one line.
#[derive(Serialize)]
pub(crate) struct PolicyLine {
    name: String,
    created_at: String,
}

impl From<Policy> for PolicyLine {
    fn from(policy: Policy) -> Self {
        Self { name: policy.name, created_at: policy.created_at.to_string() }
    }
}

impl fmt::Display for PolicyLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Plain(&self.name).fmt(f)
    }
}

/// A policy, in the JSON that creates it.
#[derive(Serialize)]
pub(crate) struct PolicyView(Value);

impl From<Policy> for PolicyView {
    fn from(policy: Policy) -> Self {
        Self(serde_json::from_str(&policy.document).unwrap_or(Value::String(policy.document)))
    }
}

impl fmt::Display for PolicyView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<String> =
            format!("{:#}", self.0).lines().map(|line| Plain(line).to_string()).collect();
        f.write_str(&lines.join("\n"))
    }
}

/// A change of who has a policy.
#[derive(Serialize)]
pub(crate) struct AttachedView {
    pub(crate) policy: String,
    #[serde(flatten)]
    pub(crate) subject: SubjectView,
    pub(crate) attached: bool,
}

impl fmt::Display for AttachedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.attached { "has" } else { "no longer has" };
        write!(f, "{} {state} policy {}", self.subject, Plain(&self.policy))
    }
}

/// What a user or a group was given.
#[derive(Serialize)]
pub(crate) struct AccessView {
    name: String,
    suspended: bool,
    origin: String,
    groups: Vec<String>,
    policies: Vec<String>,
    grants: Vec<GrantView>,
    /// Only of a group.
    #[serde(skip_serializing_if = "Option::is_none")]
    bindings: Option<Vec<BindingView>>,
}

impl AccessView {
    pub(crate) fn new(name: String, access: Access) -> Self {
        Self {
            name,
            suspended: access.suspended,
            origin: access.origin,
            groups: access.groups.into_iter().map(|group| group.name).collect(),
            policies: access.policies.into_iter().map(|policy| policy.name).collect(),
            grants: access.grants.into_iter().map(GrantView::from).collect(),
            bindings: None,
        }
    }

    pub(crate) fn with_bindings(self, bindings: Vec<GroupBinding>) -> Self {
        let view = |binding: GroupBinding| BindingView { issuer: binding.issuer, claim: binding.claim };
        Self { bindings: Some(bindings.into_iter().map(view).collect()), ..self }
    }
}

impl fmt::Display for AccessView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "name    {}", Plain(&self.name))?;
        if self.suspended {
            f.write_str("\nstate   suspended")?;
        }
        if !self.origin.is_empty() {
            write!(f, "\norigin  {}", Plain(&self.origin))?;
        }
        self.groups.iter().try_for_each(|name| write!(f, "\ngroup   {}", Plain(name)))?;
        for BindingView { issuer, claim } in self.bindings.iter().flatten() {
            write!(f, "\nclaim   '{}' of {}", Plain(claim), Plain(issuer))?;
        }
        self.grants.iter().try_for_each(|grant| write!(f, "\nrole    {grant}"))?;
        self.policies.iter().try_for_each(|name| write!(f, "\npolicy  {}", Plain(name)))?;
        if self.grants.is_empty() && self.policies.is_empty() {
            f.write_str("\nrights  none")?;
        }
        Ok(())
    }
}

/// A decision and its reasons.
#[derive(Serialize)]
pub(crate) struct DecisionView {
    allowed: bool,
    partly: bool,
    permission: String,
    matches: Vec<MatchView>,
}

#[derive(Serialize)]
struct MatchView {
    source: String,
    denies: bool,
    partly: bool,
}

impl From<AccessDecision> for DecisionView {
    fn from(AccessDecision { allowed, partly, permission, matches, .. }: AccessDecision) -> Self {
        let matches = matches.into_iter().map(|found| MatchView {
            source: found.source,
            denies: found.denies,
            partly: found.partly,
        });
        Self { allowed, partly, permission, matches: matches.collect() }
    }
}

impl fmt::Display for DecisionView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let answer = if self.allowed {
            "yes"
        } else if self.partly {
            "only in part"
        } else {
            "no"
        };
        write!(f, "{answer}: {}", Plain(&self.permission))?;
        for found in &self.matches {
            let (effect, part) =
                (if found.denies { "denied" } else { "allowed" }, if found.partly { " in part" } else { "" });
            write!(f, "\n  {effect}{part} by {}", Plain(&found.source))?;
        }
        match self.matches.iter().all(|found| found.denies) {
            true => f.write_str("\n  no role or policy allows it"),
            false if !self.allowed && !self.matches.iter().any(|found| found.denies || found.partly) => {
                f.write_str("\n  but a token needs both the rights of its user and a scope that allows it")
            }
            false => Ok(()),
        }
    }
}
