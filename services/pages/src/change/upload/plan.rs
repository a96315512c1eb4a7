//! What is found out about the chosen files before any is uploaded.

use std::collections::BTreeSet;

use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{ObjectPath, RefExpression, Result, limits};
use braid_wire::StatObjects;
use serde_json::{Value, json};

use super::ignores::{Texts, Verdict, folders, judge};
use crate::browse::preview::compute;
use crate::fields::invalid;
use crate::visit::Visit;

/// Maximum size of a path that is judged. One that is too long for an object can still be ignored.
const LONGEST: usize = 4096;

/// Returns `verdicts`, one for each of the form's `names`, and sentences on `faults`. The names are below its `folder`.
pub(super) async fn of(visit: &Visit) -> Result<Value> {
    let (form, malformed) = (&visit.form, |_| invalid("the list of files is not valid"));
    let names: Vec<String> = serde_json::from_str(form.get("names")).map_err(malformed)?;
    let texts: Texts = serde_json::from_str(form.get("ignores")).map_err(malformed)?;
    let folder = form.get("folder").to_owned();
    let paths = names.iter().map(|name| folder.len() + name.len());
    if names.len() > limits::PAGE_ITEMS || paths.max().is_some_and(|longest| longest > LONGEST) {
        return Err(invalid("the list of files is too long, or a path in it"));
    }
    let (verdicts, mut faults, new_folders) = compute(move || {
        let (verdicts, faults) = judge(&names, &texts);
        let wanted =
            names.iter().zip(&verdicts).filter(|(_, verdict)| !matches!(verdict, Verdict::Ignore(_)));
        let mut new_folders = BTreeSet::new();
        for path in wanted.map(|(name, _)| format!("{folder}{name}")) {
            new_folders.extend(folders(&path).map(|folder| folder[..folder.len() - 1].to_owned()));
        }
        (verdicts.iter().map(to_json).collect::<Vec<_>>(), faults, new_folders)
    })
    .await?;
    for name in objects_among(visit, new_folders).await? {
        faults.push(format!(
            "The object “{name}” hides the folder of that name from downloads and working copies: move or delete it."
        ));
    }
    Ok(json!({"verdicts": verdicts, "faults": faults}))
}

fn to_json(verdict: &Verdict<'_>) -> Value {
    match verdict {
        Verdict::Upload => json!({}),
        Verdict::Ignore(path) => json!({"ignored": path}),
        Verdict::Ask(path) => json!({"asked": path}),
    }
}

/// Returns those of the first names that are objects which the user may read.
async fn objects_among(visit: &Visit, names: BTreeSet<String>) -> Result<Vec<ObjectPath>> {
    let (repository, reference) = (visit.repository().clone(), visit.query.parsed::<RefExpression>("ref")?);
    let may_read = |name: &String| {
        visit.may(Action::ReadObject, Resource::Object(repository.as_str(), reference.base(), name))
    };
    let paths = names.into_iter().filter(may_read).filter_map(|name| ObjectPath::new(name).ok());
    let paths: Vec<_> = paths.take(limits::PAGE_ITEMS).collect();
    if paths.is_empty() {
        return Ok(paths);
    }
    let found = visit
        .call(Service::stat_objects, StatObjects { repository, reference, paths: paths.clone() })
        .await?;
    Ok(paths
        .into_iter()
        .zip(found)
        .filter(|(_, found)| found.generation != 0)
        .map(|(path, _)| path)
        .collect())
}
