//! Moving and deleting the objects and folders that a user has selected, each time in one transaction.

use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{
    BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, Result, check_downloadable, limits,
};
use braid_wire::{
    self as wire, Apply, ApplyOperation, DeleteObjects, DeletePrefix, MoveDirectory, MoveObject, Operation,
    Removal,
};

use crate::confirm::{Question, is_confirmed};
use crate::fields::invalid;
use crate::format::{counted, number};
use crate::link::Link;
use crate::listing::objects_below;
use crate::place::{parent, typed_folder};
use crate::typed_path::is_only_folder;
use crate::visit::{Answer, Visit, done};

/// Maximum number of objects in a selection of several items. A move takes two operations for each.
const OBJECTS: usize = limits::TRANSACTION_OPERATIONS / 2;

fn folder(visit: &Visit, path: &str) -> Link {
    visit.link("").with("ref", visit.query.get("ref")).with("path", path)
}

/// Refuses a folder among several items unless the user sees all of it, because its objects are changed by name.
pub(super) fn check_listable(visit: &Visit, branch: &BranchName, selection: &[String]) -> Result<()> {
    for folder in selection.iter().filter(|path| path.ends_with('/')) {
        let all = Resource::Prefix(visit.repository().as_str(), branch.as_str(), folder);
        if !visit.may(Action::ListObjects, all) {
            let message = format!("you may not list all of '{folder}', so nothing was changed: select less");
            return Err(Error::new(Code::PermissionDenied, folder, message));
        }
    }
    Ok(())
}

/// Returns the error for several items that have more than `most` objects or changes.
pub(super) fn too_many(most: usize, what: &str) -> Error {
    let most = number(most as u64);
    invalid(format!(
        "the selection has more than {most} {what}, so nothing was changed: select a large folder alone, which works at any size"
    ))
}

/// Returns the paths of the objects of each item.
async fn objects_of(visit: &Visit, branch: &BranchName, selection: &[String]) -> Result<Vec<Vec<String>>> {
    check_listable(visit, branch, selection)?;
    let reference: RefExpression = branch.as_str().parse()?;
    let (mut all, mut room) = (Vec::new(), OBJECTS);
    for item in selection {
        let paths: Vec<String> = if item.ends_with('/') {
            let found = objects_below(visit, &reference, item, room).await?;
            found.ok_or_else(|| too_many(OBJECTS, "objects"))?.into_iter().map(|object| object.path).collect()
        } else {
            vec![item.clone()]
        };
        room = room.checked_sub(paths.len()).ok_or_else(|| too_many(OBJECTS, "objects"))?;
        all.push(paths);
    }
    Ok(all)
}

pub(crate) async fn delete(visit: &Visit) -> Answer {
    let (paths, branch) = (visit.form.selection()?, visit.query.parsed::<BranchName>("ref")?);
    let back = folder(visit, visit.query.get("path"));
    if !is_confirmed(visit) {
        let title = format!("Delete {} from {branch}?", counted(paths.len() as u64, "item"));
        let text = "Folders are deleted with all that is in them. What was committed stays in the history; what was not is lost.";
        return Question::new(title, text, "Delete", &back).about(&paths).ask(visit);
    }
    let repository = visit.repository().clone();
    if paths.len() == 1 && paths[0].ends_with('/') {
        let prefix = PathPrefix::new(&paths[0])?;
        visit.call(Service::delete_prefix, DeletePrefix { repository, branch, prefix }).await?;
    } else {
        let objects = objects_of(visit, &branch, &paths).await?;
        let paths = objects.into_iter().flatten().map(ObjectPath::existing).collect::<Result<Vec<_>>>()?;
        if !paths.is_empty() {
            visit.call(Service::delete_objects, DeleteObjects { repository, branch, paths }).await?;
        }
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
    let mut destinations = destinations(&paths, visit.form.get("answer"))?;
    // An object of a folder's name would hide it.
    if let ([from], [to]) = (&paths[..], &mut destinations[..])
        && !from.ends_with('/')
        && is_only_folder(visit, &visit.query.parsed("ref")?, to).await?
    {
        *to = format!("{to}/{}", &from[parent(from).len()..]);
    }
    if paths.len() == 1 {
        move_one(visit, branch, &paths[0], &destinations[0]).await?;
    } else {
        move_several(visit, &branch, &paths, &destinations).await?;
    }
    done(&folder(visit, parent(&destinations[0])), "moved")
}

async fn move_one(visit: &Visit, branch: BranchName, from: &str, to: &str) -> Result<()> {
    let (repository, overwrite) = (visit.repository().clone(), false);
    let moved = if from.ends_with('/') {
        let (source, destination) = (PathPrefix::new(from)?, PathPrefix::new(to)?);
        visit.call(
            Service::move_directory,
            MoveDirectory { repository, branch, source, destination, overwrite },
        )
    } else {
        let (source, destination) = (ObjectPath::existing(from)?, ObjectPath::new(to)?);
        visit.call(Service::move_object, MoveObject { repository, branch, source, destination, overwrite })
    };
    moved.await
}

async fn move_several(
    visit: &Visit,
    branch: &BranchName,
    items: &[String],
    destinations: &[String],
) -> Result<()> {
    let objects = objects_of(visit, branch, items).await?;
    let mut operations = Vec::new();
    for ((from, to), paths) in items.iter().zip(destinations).zip(objects) {
        for operation in move_operations(from, to, &paths)? {
            operations.push(ApplyOperation {
                repository: visit.repository().clone(),
                branch: branch.clone(),
                operation,
            });
        }
    }
    visit.call(Service::apply, Apply { preconditions: Vec::new(), operations }).await.map(drop)
}

/// Returns the operations that move the objects of one item. They replace nothing.
fn move_operations(from: &str, to: &str, paths: &[String]) -> Result<Vec<Operation>> {
    if from.ends_with('/') && to.starts_with(from) {
        return Err(Error::new(
            Code::IntoItself,
            from,
            format!("'{from}' cannot be moved into itself, to '{to}'"),
        ));
    }
    if paths.is_empty() {
        return Err(Error::new(
            Code::ObjectNotFound,
            from,
            format!("there is nothing under '{from}' any more"),
        ));
    }
    let mut operations = Vec::new();
    for path in paths {
        let source = ObjectPath::existing(path)?;
        operations.push(Operation::Copy(wire::Copy {
            reference: None,
            source: source.clone(),
            path: ObjectPath::new([to, &path[from.len()..]].concat())?,
            metadata: None,
            if_absent: true,
            if_etag: None,
            if_generation: None,
        }));
        operations.push(Operation::Delete(Removal { path: source, if_etag: None, if_generation: None }));
    }
    Ok(operations)
}

/// Returns where paths go. One is renamed, unless it is an object and the answer is a folder.
fn destinations(paths: &[String], answer: &str) -> Result<Vec<String>> {
    let answer = &with_line_ends(paths.first().map_or("", |path| parent(path)), answer);
    let (typed, folder) = (answer.trim().trim_start_matches('/'), typed_folder(answer)?);
    let destinations: Vec<String> = match paths {
        [only] if only.ends_with('/') && !folder.is_empty() => vec![folder.to_string()],
        [_] if !typed.is_empty() && !typed.ends_with('/') => vec![typed.to_owned()],
        _ => paths.iter().map(|path| format!("{folder}{}", &path[parent(path).len()..])).collect(),
    };
    if destinations == paths {
        return Err(invalid("that is where it is now: enter another path"));
    }
    destinations.iter().try_for_each(|destination| check_downloadable(destination))?;
    Ok(destinations)
}

/// Browsers drop the line ends from a field. This gives them back to the folder that it began with.
fn with_line_ends(folder: &str, answer: &str) -> String {
    let rest = answer.strip_prefix(&folder.replace(['\r', '\n'], ""));
    rest.map_or_else(|| answer.to_owned(), |rest| format!("{folder}{rest}"))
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
        assert_eq!(to(&["a\nb/x"], "ab/y").unwrap(), ["a\nb/y"]);
        assert_eq!(to(&["a/d/"], "b").unwrap(), ["b/"]);
        assert_eq!(to(&["a/x", "a/d/"], "b").unwrap(), ["b/x", "b/d/"]);
        assert_eq!(to(&["a/x", "a/d/"], "/").unwrap(), ["x", "d/"]);
        assert!(to(&["a/x", "a/d/"], "a").is_err());
        for (from, answer) in [("a/x", "./y"), ("a/x", "b//y"), ("a/d/", "b/.."), ("a/..", "b/")] {
            assert_eq!(to(&[from], answer).unwrap_err().code(), Code::InvalidPath, "{answer}");
        }
        assert_eq!(to(&["a//x"], "a/x").unwrap(), ["a/x"]);
    }

    #[test]
    fn a_moved_folder_replaces_nothing_and_stays_out_of_itself() {
        let paths = ["a/d/e/x".to_owned()];
        let operations = move_operations("a/d/", "b/d/", &paths).unwrap();
        let [Operation::Copy(copy), Operation::Delete(removal)] = &operations[..] else {
            panic!("{operations:?}")
        };
        assert_eq!((copy.path.as_str(), copy.if_absent), ("b/d/e/x", true));
        assert_eq!([copy.source.as_str(), removal.path.as_str()], ["a/d/e/x"; 2]);
        assert_eq!(move_operations("a/d/", "a/d/d/", &paths).unwrap_err().code(), Code::IntoItself);
    }
}
