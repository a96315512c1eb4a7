//! What hooks are told, under lakeFS's names.

use braid_resources::shares::Tenant;
use braid_types::{Commit, CommitId, Time};
use serde_json::{Value, json};

/// An event. Texts that do not apply are empty.
#[derive(Debug, Clone, Default)]
pub struct Event {
    /// Such as `pre-merge`.
    pub name: String,
    /// The id of this run.
    pub run: String,
    /// After a change: the id of the run before it.
    pub pre_run: String,
    /// The user who asked for the change.
    pub user: String,
    /// The repository.
    pub repository: String,
    /// Its storage namespace.
    pub storage_namespace: String,
    /// The branch.
    pub branch: String,
    /// The tag.
    pub tag: String,
    /// lakeFS's `source_ref`.
    pub source_ref: String,
    /// The source of a merge, as it was typed.
    pub merge_source: String,
    /// lakeFS's `commit_id`.
    pub commit_id: Option<CommitId>,
    /// The commit that is made.
    pub commit: Option<Commit>,
    /// Before a branch moves: its head, and the commit that it is to have.
    pub prepared: Option<[CommitId; 2]>,
    /// Whether nothing is changed, whatever the verdict.
    pub is_trial: bool,
}

fn hex(id: Option<CommitId>) -> String {
    id.map(|id| id.to_hex()).unwrap_or_default()
}

impl Event {
    /// Returns whose share its scripts count against.
    pub(crate) fn tenant(&self) -> Tenant {
        Tenant::new(&self.user, Some(&self.repository))
    }

    /// Returns the body of a webhook, without what is empty.
    pub(crate) fn payload(&self, [action, hook]: [&str; 2], now: Time) -> Value {
        let commit = self.commit.as_ref();
        let mut payload = json!({
            "event_type": self.name,
            "event_time": now.whole_seconds().to_string(),
            "action_name": action,
            "hook_id": hook,
            "repository_id": self.repository,
            "branch_id": self.branch,
            "source_ref": self.source_ref,
            "tag_id": self.tag,
            "commit_id": hex(self.commit_id),
            "commit_message": commit.map(|commit| &commit.message),
            "committer": commit.map(|commit| &commit.committer),
            "commit_metadata": commit.map(|commit| &commit.metadata).filter(|metadata| !metadata.is_empty()),
            "merge_source": self.merge_source,
            "run_id": self.run,
            "base_commit_id": hex(self.prepared.map(|[base, _]| base)),
            "prepared_commit_id": hex(self.prepared.map(|[_, prepared]| prepared)),
            "trial": self.is_trial.then_some(true),
        });
        payload
            .as_object_mut()
            .into_iter()
            .for_each(|fields| fields.retain(|_, value| !value.is_null() && *value != ""));
        payload
    }

    /// Returns a script's global `action`.
    pub(crate) fn table(&self, [action, hook]: [&str; 2]) -> Value {
        let commit = self.commit.as_ref();
        json!({
            "action_name": action,
            "hook_id": hook,
            "run_id": self.run,
            "pre_run_id": self.pre_run,
            "event_type": self.name,
            "repository_id": self.repository,
            "storage_namespace": self.storage_namespace,
            "branch_id": self.branch,
            "source_ref": self.source_ref,
            "merge_source": self.merge_source,
            "tag_id": self.tag,
            "commit_id": hex(self.commit_id),
            "base_commit_id": hex(self.prepared.map(|[base, _]| base)),
            "prepared_commit_id": hex(self.prepared.map(|[_, prepared]| prepared)),
            "trial": self.is_trial,
            "commit": {
                "message": commit.map_or("", |commit| &commit.message),
                "metadata": commit.map(|commit| commit.metadata.clone()).unwrap_or_default(),
                "parents": commit.iter().flat_map(|commit| &commit.parents).map(CommitId::to_hex).collect::<Vec<_>>(),
                "creation_date": commit.map_or("0001-01-01T00:00:00Z".to_owned(), |commit| commit.time.to_string()),
                "meta_range_id": commit.and_then(|commit| commit.metarange).map(|id| id.to_hex()).unwrap_or_default(),
                "version": commit.map_or(0, |commit| commit.version),
            },
        })
    }

    /// Returns the ref that a script reads in place of `reference`. The branch is the head that a merge lands on, and
    /// otherwise what it is to become.
    pub(crate) fn shown_ref(&self, repository: &str, reference: &str) -> String {
        let rest = reference.strip_prefix(&self.branch).filter(|_| repository == self.repository);
        match (self.prepared, rest) {
            (Some([_, prepared]), Some("" | "$")) if self.name != "pre-merge" => prepared.to_hex(),
            (Some([base, _]), Some("" | "$" | "@")) => base.to_hex(),
            (Some([base, _]), Some(rest)) if rest.starts_with(['~', '^']) => format!("{base}{rest}"),
            _ => reference.to_owned(),
        }
    }
}
