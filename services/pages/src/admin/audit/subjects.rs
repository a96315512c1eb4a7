//! What a request was about. The log has a record for each permission that it needed, and several can be for one thing.

use braid_preview::one_line;
use braid_wire::AuditRecord;

/// Number of subjects that are shown of one request.
const SHOWN: usize = 20;

#[derive(Default)]
pub(super) struct Subjects {
    pub(super) shown: Vec<Subject>,
    /// Number of further records.
    pub(super) more: usize,
}

pub(super) struct Subject {
    pub(super) name: String,
    /// Whether it is a path without a ref.
    pub(super) is_on_all_refs: bool,
    /// What was done to an object, such as `DeleteObject`; empty for other subjects.
    action: String,
}

impl Subjects {
    pub(super) fn add(&mut self, record: &AuditRecord) {
        let parts = [&record.repository, &record.reference, &record.path, &record.resource];
        let parts: Vec<_> = parts.into_iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
        let name = one_line(&parts.join("/"));
        let has_path = !record.path.is_empty();
        let action = record.action.rsplit(':').next().filter(|_| has_path).unwrap_or_default().to_owned();
        if name.is_empty() || self.shown.iter().any(|known| known.name == name && known.action == action) {
            return;
        }
        if self.shown.len() == SHOWN {
            self.more += 1;
        } else {
            self.shown.push(Subject {
                name,
                is_on_all_refs: has_path && record.reference.is_empty(),
                action,
            });
        }
    }

    /// Returns each subject, with its action where the operation does not tell that, as in a move or a batch of changes.
    pub(super) fn list_with_actions(&self, operation: &str) -> Vec<(&Subject, &str)> {
        let mut actions =
            self.shown.iter().map(|subject| &subject.action).filter(|action| !action.is_empty());
        let first = actions.next();
        let is_ambiguous = operation.contains(".apply") || actions.any(|action| Some(action) != first);
        self.shown
            .iter()
            .map(|subject| (subject, if is_ambiguous { subject.action.as_str() } else { "" }))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe(operation: &str, records: &[(&str, &str)]) -> Vec<String> {
        let mut subjects = Subjects::default();
        for &(action, path) in records {
            let (action, repository, path) = (action.into(), "lake".into(), path.into());
            subjects.add(&AuditRecord { action, repository, path, ..AuditRecord::default() });
        }
        let listed = subjects.list_with_actions(operation);
        listed.into_iter().map(|(subject, action)| format!("{} {action}", subject.name)).collect()
    }

    #[test]
    fn a_subject_is_shown_once_and_its_action_only_where_the_operation_does_not_tell() {
        let (delete, write) = (("fs:DeleteObject", "a"), ("fs:WriteObject", "b"));
        assert_eq!(
            describe("erasure.start_erasure", &[("braid:EraseData", ""), ("fs:ListObjects", "")]),
            ["lake "]
        );
        assert_eq!(describe("object.delete_object", &[delete]), ["lake/a "]);
        assert_eq!(describe("object.apply", &[delete]), ["lake/a DeleteObject"]);
        assert_eq!(
            describe("object.move_object", &[delete, write]),
            ["lake/a DeleteObject", "lake/b WriteObject"]
        );
    }
}
