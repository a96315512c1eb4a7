//! What one request has found out about refs whose names do not tell who may use them.

use std::iter::successors;
use std::sync::OnceLock;

use crate::action::{Action, Impact};

/// A fact about a commit id or a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefFact {
    /// The repository.
    pub repository: String,
    /// The commit id or the branch.
    pub name: String,
    /// What is known of it.
    pub relation: Relation,
}

/// How a commit or a branch relates to the caller's permissions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Relation {
    /// The commit is in the history of this ref, so it can be named as `REF~N` too. It is read and annotated like that ref.
    InHistoryOf(String),
    /// The branch holds a transaction on this branch, and has its permissions.
    TransactionOn(String),
    /// The caller has created the branch.
    CreatedByCaller,
}

/// A list that only grows, so that it is read without a lock.
#[derive(Debug, Default)]
pub(crate) struct RefFacts(OnceLock<Box<(RefFact, RefFacts)>>);

impl RefFacts {
    fn iter(&self) -> impl Iterator<Item = &RefFact> {
        successors(self.0.get(), |node| node.1.0.get()).map(|node| &node.0)
    }

    pub(crate) fn add(&self, fact: RefFact) {
        let (mut end, mut node) = (self, Box::new((fact, Self::default())));
        while let Err(refused) = end.0.set(node) {
            (end, node) = (&end.0.get().expect("it is set").1, refused);
        }
    }

    /// Returns a list with the same facts that grows on its own.
    pub(crate) fn fork(&self) -> Self {
        let copy = Self::default();
        self.iter().cloned().for_each(|fact| copy.add(fact));
        copy
    }

    fn of<'a>(&'a self, repository: &str, name: &str) -> impl Iterator<Item = &'a Relation> {
        let all = self.iter().filter(move |fact| fact.repository == repository && fact.name == name);
        all.map(|fact| &fact.relation)
    }

    /// Returns the ref whose permissions apply to an action on `name`. The newest fact counts.
    pub(crate) fn stand_in(&self, action: Action, repository: &str, name: &str) -> Option<&str> {
        let fits_commit = action.impact() == Impact::Read || action == Action::WriteRefAttributes;
        let refs = self.of(repository, name).filter_map(|relation| match relation {
            Relation::InHistoryOf(reference) if fits_commit => Some(reference.as_str()),
            Relation::TransactionOn(branch) => Some(branch.as_str()),
            _ => None,
        });
        refs.last()
    }

    pub(crate) fn is_own(&self, repository: &str, name: &str) -> bool {
        self.of(repository, name).any(|relation| *relation == Relation::CreatedByCaller)
    }
}
