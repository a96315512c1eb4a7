//! What is known of one request.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::times::RequestTimes;

/// Maximum length of a name in the log, in bytes. A request that is refused can have any.
const MAX_NAME_BYTES: usize = 256;

/// What the log calls a request. A name that does not apply is empty.
#[derive(Debug, Clone, Copy, Default)]
pub struct RequestNames<'a> {
    /// The kind of request.
    pub request: &'static str,
    /// The id of a write.
    pub id: &'a str,
    /// Its user.
    pub user: &'a str,
    /// Its repository.
    pub repository: &'a str,
    /// Its branch, tag or commit.
    pub reference: &'a str,
}

pub(crate) type SharedRecord = Arc<Mutex<RequestRecord>>;

#[derive(Debug, Default)]
pub(crate) struct RequestRecord {
    pub(crate) times: RequestTimes,
    pub(crate) request: &'static str,
    pub(crate) id: String,
    pub(crate) user: String,
    pub(crate) repository: String,
    pub(crate) reference: String,
}

impl RequestRecord {
    /// Takes these names, in the memory of the earlier ones.
    pub(crate) fn rename(&mut self, names: RequestNames<'_>) {
        self.request = names.request;
        copy_name(names.id, &mut self.id);
        copy_name(names.user, &mut self.user);
        copy_name(names.repository, &mut self.repository);
        copy_name(names.reference, &mut self.reference);
    }

    /// Takes the id of a step of the same kind: a stream is timed before the write that opens it has its id.
    pub(crate) fn note_step(&mut self, step: RequestNames<'_>) {
        if self.request == step.request && self.id.is_empty() {
            copy_name(step.id, &mut self.id);
        }
    }

    /// Takes a branch as the request's ref, unless it has one or concerns another repository.
    pub(crate) fn note_branch(&mut self, repository: &str, branch: &str) {
        if self.reference.is_empty() && (self.repository.is_empty() || self.repository == repository) {
            copy_name(repository, &mut self.repository);
            copy_name(branch, &mut self.reference);
        }
    }
}

fn copy_name(name: &str, target: &mut String) {
    name[..name.floor_char_boundary(MAX_NAME_BYTES)].clone_into(target);
}
