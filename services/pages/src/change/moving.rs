//! Moving the objects and folders that a user has selected, in one transaction.

use braid_metadata::Service;
use braid_types::{
    BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, Result, check_downloadable,
};
use braid_wire::{self as wire, Apply, ApplyOperation, MoveDirectory, MoveObject, Operation, Removal};

use super::new_paths::check_new_paths;
use super::selection::{Contents, Selection, folder_link};
use crate::confirm::Question;
use crate::fields::invalid;
use crate::format::counted;
use crate::place::{parent, typed_folder};
use crate::typed_path::is_only_folder;
use crate::visit::{Answer, Visit, done};

pub(crate) async fn move_paths(visit: &Visit) -> Answer {
    let selection = Selection::read(visit).await?;
    if let Some(page) = build_question(visit, &selection).ask_unless_confirmed(visit) {
        return Ok(page);
    }
    let Selection { branch, paths, contents } = selection;
    let reference: RefExpression = branch.as_str().parse()?;
    let mut destinations = destinations(&paths, visit.form.get("answer"))?;
    // An object of a folder's name would hide it.
    if let ([from], [to]) = (&paths[..], &mut destinations[..])
        && !from.ends_with('/')
        && is_only_folder(visit, &reference, to).await?
    {
        *to = format!("{to}/{}", &from[parent(from).len()..]);
    }
    check_new_paths(visit, &reference, &destinations).await?;
    match contents {
        Contents::Listed(objects) if paths.len() > 1 => {
            move_several(visit, &branch, &paths, &destinations, &objects).await?;
        }
        _ => move_one(visit, branch, &paths[0], &destinations[0]).await?,
    }
    // Someone who has filtered or sorted a folder is working through it.
    let next = match visit.query.has("filter") || visit.query.has("order") {
        true => folder_link(visit),
        false => visit.link("").with("ref", &reference).with("path", parent(&destinations[0])),
    };
    done(&next, "moved")
}

fn build_question(visit: &Visit, selection: &Selection) -> Question {
    let (title, field) = match &selection.paths[..] {
        [only] => ("Move or rename".to_owned(), ("New path", only.clone())),
        paths => (
            format!("Move {}", counted(paths.len() as u64, "item")),
            ("To the folder", visit.query.get("path").to_owned()),
        ),
    };
    let text = format!(
        "This moves {}. No data is copied, and nothing that exists is replaced. Folders come into being as they are needed.",
        counted(selection.count_objects(), "object")
    );
    let question = Question::new(title, text, "Move", &folder_link(visit));
    let question = question.about(&selection.paths).standing_for(&selection.contents);
    Question { field: Some(field), is_dangerous: false, ..question }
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
    objects: &[Vec<Removal>],
) -> Result<()> {
    let mut operations = Vec::new();
    for ((from, to), objects) in items.iter().zip(destinations).zip(objects) {
        for operation in move_operations(from, to, objects)? {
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
fn move_operations(from: &str, to: &str, objects: &[Removal]) -> Result<Vec<Operation>> {
    if from.ends_with('/') && to.starts_with(from) {
        return Err(Error::new(
            Code::IntoItself,
            from,
            format!("'{from}' cannot be moved into itself, to '{to}'"),
        ));
    }
    let mut operations = Vec::new();
    for object in objects {
        operations.push(Operation::Copy(wire::Copy {
            reference: None,
            source: object.path.clone(),
            path: ObjectPath::new([to, &object.path.as_str()[from.len()..]].concat())?,
            metadata: None,
            if_absent: true,
            if_etag: None,
            if_generation: None,
        }));
        operations.push(Operation::Delete(object.clone()));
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
        let path = ObjectPath::new("a/d/e/x").unwrap();
        let paths = [Removal { path, if_etag: Some("e".to_owned()), if_generation: None }];
        let operations = move_operations("a/d/", "b/d/", &paths).unwrap();
        let [Operation::Copy(copy), Operation::Delete(removal)] = &operations[..] else {
            panic!("{operations:?}")
        };
        assert_eq!((copy.path.as_str(), copy.if_absent), ("b/d/e/x", true));
        assert_eq!([copy.source.as_str(), removal.path.as_str()], ["a/d/e/x"; 2]);
        assert_eq!(removal, &paths[0]);
        assert_eq!(move_operations("a/d/", "a/d/d/", &paths).unwrap_err().code(), Code::IntoItself);
    }
}
