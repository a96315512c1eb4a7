//! The ref that a page looks at, and the bar that says where the user is.

use braid_metadata::Service;
use braid_policy::{Action, RefFact, Relation, Resource};
use braid_preview::one_line;
use braid_types::{
    BranchName, CommitId, PathPrefix, RefExpression, RefKind, Result, View, check_downloadable,
};
use braid_wire::{CommitInfo, GetBranch, GetRepository, ListBranches, Repository, ResolveRef, ResolvedRef};

use crate::format::{When, short, summary};
use crate::link::Link;
use crate::visit::{Visit, when_allowed};

/// A ref of a repository.
pub(crate) struct RepositoryRef<'a> {
    pub(crate) visit: &'a Visit,
    pub(crate) repository: Repository,
    pub(crate) reference: RefExpression,
    pub(crate) commit: CommitId,
    /// Set if the ref is a branch with its uncommitted changes.
    pub(crate) branch: Option<BranchName>,
    /// The branch that the user came from: that of the ref, or else the one in the parameter `branch`. Links keep it.
    pub(crate) origin: Option<BranchName>,
    is_tag: bool,
    /// Whether the ref is a branch, or an earlier commit of one.
    is_of_branch: bool,
    pub(crate) is_protected: bool,
}

/// The button that opens the list of refs.
pub(crate) struct Picker {
    pub(crate) icon: &'static str,
    pub(crate) label: String,
    /// The parameter that it sets.
    pub(crate) key: &'static str,
    pub(crate) link: Link,
}

/// The folders on the way to a path.
pub(crate) struct Crumbs {
    pub(crate) above: Vec<(String, Link)>,
    pub(crate) last: String,
}

pub(crate) struct Bar {
    pub(crate) picker: Picker,
    pub(crate) crumbs: Crumbs,
    /// This page at the ref's commit.
    pub(crate) pinned: Option<Link>,
    /// Why nobody can change objects here.
    pub(crate) lock: Option<&'static str>,
}

/// A commit in a line.
pub(crate) struct CommitLine {
    pub(crate) short: String,
    pub(crate) link: Option<Link>,
    pub(crate) summary: String,
    pub(crate) committer: String,
    pub(crate) when: When,
}

impl Visit {
    /// Returns the place that the parameter `key` names, or else the default branch.
    pub(crate) async fn place_of(&self, key: &str) -> Result<RepositoryRef<'_>> {
        let name = self.repository();
        let repository =
            self.call(Service::get_repository, GetRepository { repository: name.clone() }).await?;
        let reference = match self.query.optional(key)? {
            Some(reference) => reference,
            None => self.first_branch(&repository).await?.as_str().parse::<RefExpression>()?,
        };
        let resolved = self.resolve(&reference).await?;
        let is_whole = reference.is_at_head() && reference.view() != View::Committed;
        let branch = (resolved.kind == RefKind::Branch && is_whole)
            .then(|| BranchName::new(reference.base()))
            .transpose()?;
        let is_protected = match &branch {
            Some(branch) => {
                let asked = GetBranch { repository: name.clone(), branch: branch.clone() };
                let may = self.may_on_ref(Action::ReadBranch, branch.as_str());
                let found = when_allowed(may, || self.call(Service::get_branch, asked)).await?;
                found.is_some_and(|branch| branch.is_protected == Some(true))
            }
            None => false,
        };
        let is_tag = resolved.kind == RefKind::Tag && is_whole;
        let origin = match resolved.kind {
            RefKind::Branch => Some(BranchName::new(reference.base())?),
            _ => self.query.optional("branch")?,
        };
        Ok(RepositoryRef {
            visit: self,
            origin,
            repository,
            reference,
            commit: resolved.commit_id,
            branch,
            is_tag,
            is_of_branch: resolved.kind == RefKind::Branch,
            is_protected,
        })
    }

    pub(crate) async fn place(&self) -> Result<RepositoryRef<'_>> {
        self.place_of("ref").await
    }

    /// Returns the commit that a ref names now.
    pub(crate) async fn head(&self, reference: &RefExpression) -> Result<CommitId> {
        Ok(self.resolve(reference).await?.commit_id)
    }

    async fn resolve(&self, reference: &RefExpression) -> Result<ResolvedRef> {
        let asked = ResolveRef {
            repository: self.repository().clone(),
            reference: reference.clone(),
            pin_prefix: None,
        };
        let resolved = self.call(Service::resolve_ref, asked).await?;
        self.read_like(resolved.commit_id, reference.base());
        Ok(resolved)
    }

    /// Makes this request see by a commit's id what it would see by the ref `name`, so that pinning neither hides nor
    /// reveals a path. The service must have given the commit for that ref: never pass one from an address.
    pub(crate) fn read_like(&self, commit: CommitId, name: &str) {
        if name.parse::<CommitId>().is_err() {
            self.service.caller.principal.rights.learn(RefFact {
                repository: self.repository().to_string(),
                name: commit.to_hex(),
                relation: Relation::InHistoryOf(name.to_owned()),
            });
        }
    }

    /// Returns whether the user may list and read every path of a ref.
    pub(crate) fn sees_all(&self, name: &str) -> bool {
        let all = Resource::Prefix(self.repository().as_str(), name, "");
        self.may(Action::ListObjects, all) && self.may(Action::ReadObject, all)
    }

    /// Returns the default branch, or the first one of a user who may only read others.
    async fn first_branch(&self, repository: &Repository) -> Result<BranchName> {
        let default = repository.default_branch.clone();
        if self.may_on_ref(Action::ReadCommit, default.as_str()) {
            return Ok(default);
        }
        let branches = self.call(Service::list_branches, self.branch_list("", None, 1)).await?;
        Ok(branches.items.into_iter().next().map_or(default, |branch| branch.name))
    }

    pub(crate) fn branch_list(&self, prefix: &str, after: Option<String>, count: usize) -> ListBranches {
        let (repository, prefix) = (self.repository().clone(), prefix.to_owned());
        ListBranches {
            repository,
            prefix,
            page_size: Some(count as u32),
            page_token: None,
            after,
            include_hidden: false,
        }
    }

    /// Adds this request's view, filter, order and position in a folder to an address.
    pub(crate) fn add_folder_view(&self, link: Link) -> Link {
        ["view", "filter", "order", "after"]
            .into_iter()
            .fold(link, |link, key| link.with(key, self.query.get(key)))
    }

    /// Returns the page of a commit. A user whose permissions name refs can open those in their history.
    pub(crate) fn commit_link(&self, id: &CommitId) -> Option<Link> {
        let may = self.may(Action::ReadCommit, Resource::SomeRef(self.repository().as_str()));
        may.then(|| self.link("commit").with("id", id))
    }

    pub(crate) fn commit_line(&self, CommitInfo { id, commit }: &CommitInfo) -> CommitLine {
        CommitLine {
            short: short(id),
            link: self.commit_link(id),
            summary: summary(&commit.message),
            committer: commit.committer.clone(),
            when: self.when(commit.time),
        }
    }
}

impl RepositoryRef<'_> {
    /// Returns the address of a page at this ref.
    pub(crate) fn link(&self, page: &str, path: &str) -> Link {
        let link = self.visit.link(page).with("ref", &self.reference).with("path", path);
        link.with("branch", self.unnamed_origin().map_or("", BranchName::as_str))
    }

    /// Returns the branch that the user came from, unless the ref names it.
    pub(crate) fn unnamed_origin(&self) -> Option<&BranchName> {
        self.origin.as_ref().filter(|_| !self.is_of_branch)
    }

    /// Adds the branch that the user came from to the address of a page that does not name it otherwise.
    pub(crate) fn add_origin(&self, link: &Link) -> Link {
        link.with("branch", self.origin.as_ref().map_or("", BranchName::as_str))
    }

    pub(crate) fn commit_link(&self, id: &CommitId) -> Option<Link> {
        self.visit.commit_link(id).map(|link| self.add_origin(&link))
    }

    pub(crate) fn commit_line(&self, commit: &CommitInfo) -> CommitLine {
        CommitLine { link: self.commit_link(&commit.id), ..self.visit.commit_line(commit) }
    }

    /// Returns the address of a form that changes a folder's selection, and then leads back to the folder as it is shown now.
    pub(crate) fn selection_link(&self, page: &str, folder: &str) -> Link {
        self.visit.add_folder_view(self.link(page, folder))
    }

    /// Returns the page of an object or a folder.
    pub(crate) fn path_link(&self, path: &str) -> Link {
        self.link(if path.is_empty() || path.ends_with('/') { "" } else { "object" }, path)
    }

    pub(crate) fn label(&self) -> String {
        if self.reference.text() == self.commit.to_hex() {
            short(&self.commit)
        } else {
            self.reference.to_string()
        }
    }

    /// Returns whether objects can be changed here, by those who may.
    pub(crate) fn is_open(&self) -> bool {
        self.branch.is_some() && !self.is_protected && !self.repository.read_only
    }

    /// Returns whether the user may do this to some path with the prefix.
    pub(crate) fn may_within(&self, action: Action, prefix: &str) -> bool {
        self.visit.may(action, Resource::Within(self.repository.name.as_str(), self.reference.base(), prefix))
    }

    /// Returns whether the user may do this to an object, or to all of a folder.
    pub(crate) fn may_on(&self, action: Action, path: &str) -> bool {
        let on = if path.is_empty() || path.ends_with('/') { Resource::Prefix } else { Resource::Object };
        self.visit.may(action, on(self.repository.name.as_str(), self.reference.base(), path))
    }

    /// Returns whether the user may change this branch's head in this way.
    pub(crate) fn may_move_head(&self, action: Action) -> bool {
        !self.repository.read_only
            && self.branch.as_ref().is_some_and(|branch| self.visit.may_on_ref(action, branch.as_str()))
    }

    /// Returns the page that asks for a time as of which to browse a folder; `None` unless the ref is of a branch.
    pub(crate) fn as_of_link(&self, path: &str) -> Option<Link> {
        self.is_of_branch.then(|| self.link("as-of", path))
    }

    /// Returns the page that returns a branch to this version; `None` for a branch as it is now.
    pub(crate) fn rollback_link(&self) -> Option<Link> {
        let may = self.visit.may(Action::RevertBranch, Resource::SomeRef(self.repository.name.as_str()));
        (may && self.branch.is_none() && !self.repository.read_only)
            .then(|| self.add_origin(&self.visit.link("rollback").with("ref", &self.reference)))
    }

    pub(crate) fn picker(&self, key: &'static str) -> Picker {
        let icon = match (&self.branch, self.is_tag) {
            (Some(_), _) => "branch",
            (None, true) => "tag",
            (None, false) => "commit",
        };
        let back = self.visit.here_without(&[key, "after", "branch", "details", "head", "state"]);
        Picker {
            icon,
            label: self.label(),
            key,
            link: self.link("refs", "").with("key", key).with("back", back),
        }
    }

    /// Returns the bar for a path. The folders above it link to `page`.
    pub(crate) fn bar(&self, page: &str, path: &str) -> Bar {
        let id = self.commit.to_hex();
        let can_pin = self.reference.text() != id;
        let lock = [(self.repository.read_only, "Read-only"), (self.is_protected, "Protected")];
        Bar {
            picker: self.picker("ref"),
            crumbs: Crumbs::new(self.repository.name.as_str(), path, &self.link(page, "")),
            pinned: can_pin.then(|| {
                self.add_origin(
                    &self.visit.here_without(&["ref", "branch", "details", "token"]).with("ref", id),
                )
            }),
            lock: lock.into_iter().find_map(|(is_set, name)| is_set.then_some(name)),
        }
    }
}

impl Bar {
    /// Takes the pin away from a page that shows uncommitted changes, which the commit does not have.
    pub(crate) fn unpinned_if(self, is_uncommitted: bool) -> Self {
        Self { pinned: self.pinned.filter(|_| !is_uncommitted), ..self }
    }
}

impl Crumbs {
    pub(crate) fn new(root: &str, path: &str, link: &Link) -> Self {
        let (mut above, mut last, mut start) = (Vec::new(), root.to_owned(), 0);
        for name in path.split_inclusive('/') {
            above.push((last, link.with("path", &path[..start])));
            (last, start) = (
                if name == "/" { "(no name)".to_owned() } else { one_line(name.trim_end_matches('/')) },
                start + name.len(),
            );
        }
        Self { above, last }
    }
}

/// Returns the expression that names a commit.
pub(crate) fn by_id(commit: CommitId) -> RefExpression {
    commit.to_hex().parse().expect("a commit id is a ref expression")
}

/// Returns the folder that a path is in, with its slash.
pub(crate) fn parent(path: &str) -> &str {
    let name = path.split_inclusive('/').next_back().unwrap_or_default();
    &path[..path.len() - name.len()]
}

/// Returns the folder that a user has typed as a destination: without a slash in front, and with one at its end.
pub(crate) fn typed_folder(text: &str) -> Result<PathPrefix> {
    let name = text.trim().trim_matches('/');
    check_downloadable(name)?;
    PathPrefix::new(if name.is_empty() { String::new() } else { format!("{name}/") })
}
