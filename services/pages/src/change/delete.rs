//! Deleting the objects and folders that a user has selected, in one transaction.

use braid_metadata::Service;
use braid_types::{Code, PathPrefix, Result};
use braid_wire::{Apply, ApplyOperation, DeletePrefix, Operation};

use super::selection::{Contents, Selection, folder_link};
use super::uncommitted::{DIGESTED, changes_of, read_digest};
use crate::confirm::Question;
use crate::format::{counted, number};
use crate::shown_state::outdated;
use crate::visit::{Answer, Visit, done};

pub(crate) async fn delete(visit: &Visit) -> Answer {
    let selection = Selection::read(visit).await?;
    if let Some(page) = build_question(visit, &selection).await?.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    let (repository, Selection { branch, paths, contents }) = (visit.repository().clone(), selection);
    let is_deleted = match contents {
        Contents::Counted(_) => {
            let prefix = PathPrefix::new(&paths[0])?;
            visit.call(Service::delete_prefix, DeletePrefix { repository, branch, prefix }).await?
        }
        Contents::Listed(items) => {
            let mut operations = Vec::new();
            for operation in items.into_iter().flatten().map(Operation::Delete) {
                operations.push(ApplyOperation {
                    repository: repository.clone(),
                    branch: branch.clone(),
                    operation,
                });
            }
            match visit.call(Service::apply, Apply { preconditions: Vec::new(), operations }).await {
                Ok(_) => true,
                Err(error) if error.code() == Code::PreconditionFailed => false,
                Err(error) => return Err(error),
            }
        }
    };
    if is_deleted { done(&folder_link(visit), "deleted") } else { Err(outdated("the selection")) }
}

async fn build_question(visit: &Visit, selection: &Selection) -> Result<Question> {
    let Selection { branch, paths, .. } = selection;
    let total = selection.count_objects();
    let digest = read_digest(visit, branch, paths).await?;
    let changes = changes_of(visit, branch, paths, DIGESTED as usize).await?;
    let lost = changes.map(|changes| changes.iter().filter(|entry| entry.right.is_some()).count() as u64);
    let text = match lost {
        Some(0) => "All of it is committed, and stays in the history.".to_owned(),
        Some(_) if total == 1 => "This version is not committed, so it is lost.".to_owned(),
        Some(1) => {
            "1 of them is not committed, so that version is lost. What was committed stays in the history."
                .to_owned()
        }
        Some(lost) => format!(
            "{} of them are not committed, so those versions are lost. What was committed stays in the history.",
            number(lost)
        ),
        None => format!(
            "The {} there are lost. What was committed stays in the history.",
            counted(digest.count, "uncommitted change")
        ),
    };
    let title = format!("Delete {} from {branch}?", counted(total, "object"));
    let question = Question::new(title, text, "Delete", &folder_link(visit));
    Ok(question.about(paths).standing_for(&(&selection.contents, &digest)))
}
