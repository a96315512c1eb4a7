//! The objects and folders that a user has selected in a folder, as they are now.

use braid_metadata::{Service, TablesRequests};
use braid_policy::{Action, Resource};
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, Result, limits};
use braid_wire::{GetUsage, Removal, StatObject, Usage};

use crate::fields::invalid;
use crate::format::number;
use crate::link::Link;
use crate::listing::{Listed, objects_below};
use crate::shown_state::{digest_of, outdated};
use crate::visit::{Visit, unless};

/// Maximum number of objects in a selection of several items. A move takes two operations for each.
const OBJECTS: usize = limits::TRANSACTION_OPERATIONS / 2;

#[derive(Debug)]
pub(super) struct Selection {
    pub(super) branch: BranchName,
    /// The paths of the items. Those of folders end in `/`.
    pub(super) paths: Vec<String>,
    pub(super) contents: Contents,
}

#[derive(Debug)]
pub(super) enum Contents {
    /// The objects of each item, with the conditions that they are still the same.
    Listed(Vec<Vec<Removal>>),
    /// The only item is a folder with too many objects for that.
    Counted(Usage),
}

/// Returns the state that a page carries for each object that it offers to move or to delete.
pub(crate) fn state_of_object(path: &str, checksum: &str) -> String {
    digest_of(&(path, checksum))
}

impl Selection {
    /// Reads the form's items. It is refused if one is gone, or if an object is not the one that the page has shown.
    pub(super) async fn read(visit: &Visit) -> Result<Self> {
        let (paths, branch) = (visit.form.selection()?, visit.query.parsed::<BranchName>("ref")?);
        check_listable(visit, &branch, &paths)?;
        let reference: RefExpression = branch.as_str().parse()?;
        let (mut all, mut room) = (Vec::new(), OBJECTS);
        for path in &paths {
            let objects = match path.ends_with('/') {
                true => list_folder(visit, &reference, path, room).await?,
                false => Some(vec![find_shown_object(visit, &reference, path).await?]),
            };
            match objects.filter(|objects| objects.len() <= room) {
                Some(objects) => {
                    room -= objects.len();
                    all.push(objects);
                }
                None if paths.len() == 1 => {
                    let (repository, prefix) = (visit.repository().clone(), PathPrefix::new(path)?);
                    let usage =
                        visit.call(Service::get_usage, GetUsage { repository, reference, prefix }).await?;
                    return Ok(Self { branch, paths: paths.clone(), contents: Contents::Counted(usage) });
                }
                None => return Err(too_many()),
            }
        }
        Ok(Self { branch, paths, contents: Contents::Listed(all) })
    }

    pub(super) fn count_objects(&self) -> u64 {
        match &self.contents {
            Contents::Listed(items) => items.iter().map(|objects| objects.len() as u64).sum(),
            Contents::Counted(usage) => usage.objects,
        }
    }
}

/// Returns the page of the form's folder, as the user had filtered and sorted it.
pub(super) fn folder_link(visit: &Visit) -> Link {
    let folder = visit.link("").with("ref", visit.query.get("ref")).with("path", visit.query.get("path"));
    visit.add_folder_view(folder)
}

/// Refuses a folder unless the user sees all of it, because its objects are changed by name.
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

fn too_many() -> Error {
    let most = number(OBJECTS as u64);
    invalid(format!(
        "the selection has more than {most} objects, so nothing was changed: select a large folder alone, which works at any size"
    ))
}

/// Returns the objects of a folder; `None` if there are more than `most`.
async fn list_folder(
    visit: &Visit,
    reference: &RefExpression,
    folder: &str,
    most: usize,
) -> Result<Option<Vec<Removal>>> {
    let Some(objects) = objects_below(visit, reference, folder, most).await? else { return Ok(None) };
    if objects.is_empty() {
        return Err(outdated(&format!("the folder '{folder}'")));
    }
    objects.into_iter().map(expect_listed).collect::<Result<Vec<_>>>().map(Some)
}

fn expect_listed(Listed { path, checksum, tombstone, .. }: Listed) -> Result<Removal> {
    let if_etag = (tombstone.is_none() && !checksum.is_empty()).then_some(checksum);
    Ok(Removal { path: ObjectPath::existing(path)?, if_etag, if_generation: None })
}

async fn find_shown_object(visit: &Visit, reference: &RefExpression, path: &str) -> Result<Removal> {
    let is_shown =
        |checksum: &str| visit.form.all("state").any(|shown| shown == state_of_object(path, checksum));
    let repository = visit.repository();
    let found =
        if visit.may(Action::ReadObject, Resource::Object(repository.as_str(), reference.base(), path)) {
            let path = ObjectPath::existing(path)?;
            let asked = StatObject { repository: repository.clone(), reference: reference.clone(), path };
            let object = unless(Code::ObjectNotFound, visit.call(Service::stat_object, asked).await)?;
            object.filter(|object| is_shown(&object.entry.checksum)).map(|object| Removal {
                path: object.path,
                if_etag: None,
                if_generation: Some(object.generation),
            })
        } else {
            let alike = objects_below(visit, reference, path, OBJECTS).await?.ok_or_else(too_many)?;
            let object = alike.into_iter().find(|object| object.path == path && is_shown(&object.checksum));
            object.map(expect_listed).transpose()?
        };
    found.ok_or_else(|| outdated(&format!("or removed '{path}'")))
}
