//! Roles, and the grants that give them on repositories, refs and paths.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use braid_types::{Code, Error, PathPrefix, RepositoryName, TagName, limits};

use crate::action::Action::*;
use crate::action::{Action, Actions};
use crate::condition::{Condition, Field};
use crate::glob::{Coverage, Glob, literal};
use crate::resource::{BRANCH, EVERY_REF, OBJECT, Permission, Resource, TAG, USER};
use crate::rights::Rights;
use crate::rule::{Rule, Rules};

const READ_REPOSITORY: &[Action] = &[
    ListRepositories,
    ReadRepository,
    GetBranchProtectionRules,
    GetGarbageCollectionRules,
    ListPullRequests,
    ReadPullRequest,
    ReadAction,
];
const READ_REFS: &[Action] =
    &[ListBranches, ListTags, ReadBranch, ReadTag, ReadCommit, ListCommits, WatchEvents];
const READ_OBJECTS: &[Action] = &[ListObjects, ReadObject];
const WRITE_OBJECTS: &[Action] = &[WriteObject, DeleteObject];
const COMMIT: &[Action] = &[CommitBranch, WriteRefAttributes];
/// These bring the content of other refs to a ref.
const MOVE_REFS: &[Action] =
    &[CreateBranch, CreateTag, MergeBranch, RevertBranch, CreateCommit, ImportCancel];
const COLLABORATE: &[Action] = &[WritePullRequest, ReviewPullRequest, WriteConsumer, WriteOwnConsumer];
/// A reader has these too, but a reader's token changes nothing.
const TAKE_PART: &[Action] = &[ReviewPullRequest, WriteOwnConsumer];
const MAINTAIN: &[Action] = &[
    DeleteTag,
    UpdateRepository,
    SetBranchProtectionRules,
    SetGarbageCollectionRules,
    PrepareGarbageCollectionCommits,
    PrepareGarbageCollectionUncommitted,
    DeleteData,
    MaintainRepository,
    ReadTreeFiles,
    DumpRefs,
    ManageWebhooks,
    UseSecrets,
    ManageSecrets,
];
const OWN_ACCOUNT: &[Action] =
    &[ReadUser, ListCredentials, CreateCredentials, ReadCredentials, DeleteCredentials];
const OWN_TOKENS: &[Action] = &[ListTokens, RevokeToken];

/// A named set of rights. Each includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// Reads objects, refs and history.
    Reader,
    /// Changes objects and branches.
    Writer,
    /// Changes settings, and collects garbage.
    Maintainer,
    /// Does everything.
    Admin,
}

impl Role {
    /// Returns the role's name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Reader => "reader",
            Self::Writer => "writer",
            Self::Maintainer => "maintainer",
            Self::Admin => "admin",
        }
    }
}

impl FromStr for Role {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let mut all = [Self::Reader, Self::Writer, Self::Maintainer, Self::Admin].into_iter();
        all.find(|role| role.name() == text).ok_or_else(|| {
            invalid(text, format!("there is no role '{text}': expected reader, writer, maintainer or admin"))
        })
    }
}

/// A role on some repositories, refs and paths.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Grant {
    /// The role.
    pub role: Role,
    /// A pattern of names of repositories; empty for the whole installation.
    pub repository: String,
    /// A pattern of names of refs; empty for all.
    pub reference: String,
    /// A directory or an object, without wildcards; empty for all. With a final `/`, it is only the directory.
    pub path: String,
    /// The prefix of all that is in the directory of that name.
    directory: String,
}

fn invalid(subject: &str, message: String) -> Error {
    Error::new(Code::InvalidArgument, subject, message)
}

fn on_user(actions: &[Action], user: &str) -> Rule {
    Rule::allow(Actions::of(actions), vec![literal(USER).chain(literal(user)).collect()])
}

impl Rules {
    /// Returns the rules by which any user lists and ends its own sessions and tokens.
    pub fn of_own_tokens(user: &str) -> Self {
        Self {
            label: "every user's control of its own tokens".to_owned(),
            rules: vec![on_user(OWN_TOKENS, user)],
        }
    }
}

impl Grant {
    /// Creates a grant.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] for a limit that the role cannot have, or that nothing can match.
    pub fn new(role: &str, repository: &str, reference: &str, path: &str) -> Result<Self, Error> {
        let role: Role = role.parse()?;
        let name = role.name();
        if repository.is_empty() && role != Role::Admin {
            return Err(invalid(
                name,
                format!("the role {name} needs a repository: its name, or '*' for all"),
            ));
        }
        if role >= Role::Maintainer && !(reference.is_empty() && path.is_empty()) {
            let message = format!("the role {name} is for whole repositories: it takes no ref and no path");
            return Err(invalid(name, message));
        }
        let sample = repository.replace(['*', '?'], "a") + if repository.contains('*') { "aa" } else { "" };
        if !repository.is_empty() && RepositoryName::new(sample).is_err() {
            return Err(invalid(repository, format!("no repository can have a name like '{repository}'")));
        }
        let is_foreign = |c: char| c.is_whitespace() || c.is_control() || "/~^".contains(c);
        if reference.len() > limits::REF_NAME_BYTES || reference.contains(is_foreign) {
            return Err(invalid(reference, format!("no branch or tag can have a name like '{reference}'")));
        }
        PathPrefix::new(path)?;
        let (repository, reference, path) = (repository.to_owned(), reference.to_owned(), path.to_owned());
        let directory =
            if path.is_empty() || path.ends_with('/') { path.clone() } else { format!("{path}/") };
        Ok(Self { role, repository, reference, path, directory })
    }

    /// Checks a grant that is about to be given. Stored grants are not held to this, so that they can be read and revoked.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] for a path or a ref that would not give what it seems to.
    pub fn check_limits(&self) -> Result<(), Error> {
        let (path, reference) = (&self.path, &self.reference);
        if path.starts_with('/') || path.contains('*') {
            let message = format!(
                "the path '{path}' would be taken literally: give a directory or an object, without wildcards and \
                 without '/' in front, such as images/"
            );
            return Err(invalid(path, message));
        }
        // A tag can have any name that a branch or a commit has.
        if !reference.is_empty() && TagName::new(reference.replace(['*', '?'], "x")).is_err() {
            return Err(invalid(reference, format!("no branch or tag can have a name like '{reference}'")));
        }
        Ok(())
    }

    /// Returns whether it names a repository, also by a pattern. The admin of the installation names none.
    pub fn names(&self, repository: &RepositoryName) -> bool {
        Glob::parse(&self.repository).matches(repository.as_str())
    }

    /// Returns the object that it reaches beside its directory, which it does if its path has no final `/`.
    pub fn object(&self) -> Option<&str> {
        (self.path != self.directory).then_some(&self.path)
    }

    /// Returns all that it allows in the one repository that it names, as if it were not limited by ref.
    pub fn permissions(&self) -> Vec<Permission<'_>> {
        let (given, repository) = (Rights::new([Arc::new(self.delegated_rules())]), self.repository.as_str());
        let resources = [
            Resource::Prefix(repository, EVERY_REF, &self.directory),
            Resource::Ref(repository, EVERY_REF),
            Resource::Repository(repository),
        ];
        let object = self.object().map(|path| Resource::Object(repository, EVERY_REF, path));
        let all = resources
            .into_iter()
            .chain(object)
            .flat_map(|on| Action::ALL.iter().map(move |action| action.on(on)));
        all.filter(|permission| given.coverage(permission) != Coverage::None).collect()
    }

    /// Returns the rules of a user who has the grant, who may also manage its own account.
    pub fn rules(&self, user: &str) -> Rules {
        let mut all = self.delegated_rules();
        all.rules.push(on_user(OWN_ACCOUNT, user));
        all
    }

    /// Returns its rules if the admin of its repository gave it: they allow nothing elsewhere. A writer reads on every ref,
    /// because a new branch can start anywhere.
    pub fn delegated_rules(&self) -> Rules {
        let mut rules = self.role_rules(self.role == Role::Reader, true);
        if self.role == Role::Reader {
            let repositories = Some(Glob::parse(&self.repository));
            rules.push(Rule { repositories, ..Rule::allow(Actions::of(TAKE_PART), vec![Glob::parse("")]) });
        }
        Rules { label: format!("role {self}"), rules }
    }

    /// Returns the rules that narrow a token. With a ref, they allow nothing that reaches another.
    pub fn scope(&self) -> Rules {
        Rules {
            label: format!("the token's scope, {self}"),
            rules: self.role_rules(true, self.reference.is_empty()),
        }
    }

    fn role_rules(&self, limits_reads: bool, moves_refs: bool) -> Vec<Rule> {
        let repositories = (!self.repository.is_empty()).then(|| Glob::parse(&self.repository));
        let rule = |actions, resources: &[Glob], by_ref: bool| {
            let by_ref = by_ref && !self.reference.is_empty();
            let conditions =
                by_ref.then(|| Condition::on_ref(Glob::parse(&self.reference))).into_iter().collect();
            Rule {
                repositories: repositories.clone(),
                conditions,
                ..Rule::allow(actions, resources.to_vec())
            }
        };
        if self.role == Role::Admin {
            return vec![rule(Actions::ALL, &[Glob::under("")], false)];
        }
        let refs = [Glob::parse(""), Glob::under(BRANCH), Glob::under(TAG)];
        let mut objects = vec![Glob::under(&[OBJECT, &self.directory].concat())];
        objects.extend(self.object().map(|path| literal(OBJECT).chain(literal(path)).collect::<Glob>()));
        let (writes, of) = (self.role >= Role::Writer, Actions::of);
        let mut deletion = rule(of(&[DeleteBranch]), &refs, true);
        // To delete a branch discards all its paths.
        if !self.path.is_empty() && self.reference.is_empty() {
            deletion.conditions.push(Condition { field: Field::OwnBranch, is_negated: false });
        }
        let all = [
            (true, rule(of(READ_REPOSITORY), &refs, false)),
            (true, rule(of(READ_REFS), &refs, limits_reads)),
            (true, rule(of(READ_OBJECTS), &objects, limits_reads)),
            (writes, rule(of(WRITE_OBJECTS), &objects, true)),
            (writes, rule(of(COMMIT), &refs, true)),
            (writes && moves_refs, rule(of(MOVE_REFS), &refs, true)),
            (writes && moves_refs, rule(of(COLLABORATE), &refs, false)),
            (writes && moves_refs, deletion),
            (self.role == Role::Maintainer, rule(of(MAINTAIN), &refs, false)),
        ];
        all.into_iter().filter_map(|(is_given, rule)| is_given.then_some(rule)).collect()
    }
}

impl fmt::Display for Grant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.role.name())?;
        for (label, limit) in [(" on", &self.repository), (", ref", &self.reference), (", path", &self.path)]
        {
            if !limit.is_empty() {
                write!(f, "{label} '{limit}'")?;
            }
        }
        Ok(())
    }
}
