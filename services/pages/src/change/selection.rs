//! Moving and deleting the objects and folders that a user has selected.

use braid_metadata::Service;
use braid_types::{BranchName, Error, ObjectPath, PathPrefix, Result};
use braid_wire::{DeleteObject, DeletePrefix, MoveDirectory, MoveObject};

use crate::confirm::{Question, is_confirmed};
use crate::fields::invalid;
use crate::format::counted;
use crate::link::Link;
use crate::place::{parent, typed_folder};
use crate::visit::{Answer, Visit, done};

fn folder(visit: &Visit, path: &str) -> Link {
    visit.link("").with("ref", visit.query.get("ref")).with("path", path)
}

/// Says how far a change of several paths has come. Each is a transaction of its own.
pub(crate) fn after(done: usize, all: usize) -> impl Fn(Error) -> Error {
    move |error| {
        if done == 0 {
            return error;
        }
        let partial = Error::new(
            error.code(),
            error.subject(),
            format!("only the first {done} of {all} were done: {}", error.message()),
        );
        if error.may_have_happened() { partial.that_may_have_happened() } else { partial }
    }
}

pub(crate) async fn delete(visit: &Visit) -> Answer {
    let (paths, branch) = (visit.form.selection()?, visit.query.parsed::<BranchName>("ref")?);
    let back = folder(visit, visit.query.get("path"));
    if !is_confirmed(visit) {
        let title = format!("Delete {} from {branch}?", counted(paths.len() as u64, "item"));
        let text = "Folders are deleted with all that is in them. What was committed stays in the history; what was not is lost.";
        return Question::new(title, text, "Delete", &back).about(&paths).ask(visit);
    }
    for (index, path) in paths.iter().enumerate() {
        let (repository, branch) = (visit.repository().clone(), branch.clone());
        let deleted = if path.ends_with('/') {
            visit.call(
                Service::delete_prefix,
                DeletePrefix { repository, branch, prefix: PathPrefix::new(path)? },
            )
        } else {
            let path = ObjectPath::existing(path)?;
            visit.call(
                Service::delete_object,
                DeleteObject { repository, branch, path, if_etag: None, if_generation: None },
            )
        };
        deleted.await.map_err(after(index, paths.len()))?;
    }
    done(&back, "deleted")
}

pub(crate) async fn move_paths(visit: &Visit) -> Answer {
    let (paths, branch) = (visit.form.selection()?, visit.query.parsed::<BranchName>("ref")?);
    if !is_confirmed(visit) {
        let here = visit.query.get("path");
        let (title, field) = match &paths[..] {
            [only] => ("Move or rename".to_owned(), ("New path", only.clone())),
            _ => {
                (format!("Move {}", counted(paths.len() as u64, "item")), ("To the folder", here.to_owned()))
            }
        };
        let text = "No data is copied, and nothing that exists is replaced. Folders come into being as they are needed.";
        let question = Question::new(title, text, "Move", &folder(visit, here)).about(&paths);
        return Question { field: Some(field), is_dangerous: false, ..question }.ask(visit);
    }
    let destinations = destinations(&paths, visit.form.get("answer"))?;
    for (index, (from, to)) in paths.iter().zip(&destinations).enumerate() {
        let (repository, branch) = (visit.repository().clone(), branch.clone());
        let moved = if from.ends_with('/') {
            let (source, destination) = (PathPrefix::new(from)?, PathPrefix::new(to)?);
            visit.call(
                Service::move_directory,
                MoveDirectory { repository, branch, source, destination, overwrite: false },
            )
        } else {
            let (source, destination) = (ObjectPath::existing(from)?, ObjectPath::new(to)?);
            visit.call(
                Service::move_object,
                MoveObject { repository, branch, source, destination, overwrite: false },
            )
        };
        moved.await.map_err(after(index, paths.len()))?;
    }
    done(&folder(visit, parent(&destinations[0])), "moved")
}

/// Returns where paths go. One is renamed, unless it is an object and the answer is a folder.
fn destinations(paths: &[String], answer: &str) -> Result<Vec<String>> {
    let (typed, folder) = (answer.trim().trim_start_matches('/'), typed_folder(answer)?);
    let destinations: Vec<String> = match paths {
        [only] if only.ends_with('/') && !folder.is_empty() => vec![folder.to_string()],
        [_] if !typed.is_empty() && !typed.ends_with('/') => vec![typed.to_owned()],
        _ => paths.iter().map(|path| format!("{folder}{}", &path[parent(path).len()..])).collect(),
    };
    if destinations == paths {
        Err(invalid("that is where it is now: enter another path"))
    } else {
        Ok(destinations)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_path_is_renamed_and_several_keep_their_names() {
        let to = |paths: &[&str], answer| {
            destinations(&paths.iter().map(|path| (*path).to_owned()).collect::<Vec<_>>(), answer)
        };
        assert_eq!(to(&["a/x"], " /b/y ").unwrap(), ["b/y"]);
        assert_eq!(to(&["a/x"], "b/").unwrap(), ["b/x"]);
        assert_eq!(to(&["a/d/"], "b").unwrap(), ["b/"]);
        assert_eq!(to(&["a/x", "a/d/"], "b").unwrap(), ["b/x", "b/d/"]);
        assert_eq!(to(&["a/x", "a/d/"], "/").unwrap(), ["x", "d/"]);
        assert!(to(&["a/x", "a/d/"], "a").is_err());
    }
}
