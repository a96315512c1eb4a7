//! What is found out about the chosen files before any is uploaded.

use std::collections::BTreeMap;

use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{Error, ObjectPath, RefExpression, Result, check_downloadable, limits};
use braid_wire::{ObjectSummary, StatObjects};
use serde_json::{Value, json};

use super::ignores::{Texts, Verdict, judge};
use crate::browse::preview::compute;
use crate::fields::invalid;
use crate::visit::Visit;

/// Maximum size of a path that is judged. One that is too long for an object can still be ignored.
const LONGEST: usize = 4096;

/// Returns `verdicts`, one for each of the form's `names`, and sentences on `faults`. The names are below its `folder`.
pub(super) async fn judge_files(visit: &Visit) -> Result<Value> {
    let folder = visit.form.get("folder");
    check_downloadable(folder)?;
    let names = parse_names(visit)?;
    let texts: Texts = serde_json::from_str(visit.form.get("ignores")).map_err(malformed)?;
    if names.iter().any(|name| folder.len() + name.len() > LONGEST) {
        return Err(invalid("a path in the list of files is too long"));
    }
    compute(move || {
        let (verdicts, faults) = judge(&names, &texts);
        json!({"verdicts": verdicts.iter().map(to_json).collect::<Vec<_>>(), "faults": faults})
    })
    .await
}

/// Returns `states`, one for each path in the form's `names`, or null if the user may not read it.
pub(super) async fn find_objects(visit: &Visit) -> Result<Value> {
    let (repository, reference) = (visit.repository().clone(), visit.query.parsed::<RefExpression>("ref")?);
    let names = parse_names(visit)?;
    let may_read = |name: &&String| {
        visit.may(Action::ReadObject, Resource::Object(repository.as_str(), reference.base(), name))
    };
    let paths: Vec<_> =
        names.iter().filter(may_read).filter_map(|name| ObjectPath::new(name.as_str()).ok()).collect();
    let mut found = Vec::new();
    if !paths.is_empty() {
        let asked = StatObjects { repository, reference, paths: paths.clone() };
        found = visit.call(Service::stat_objects, asked).await?;
    }
    let states: BTreeMap<_, _> =
        paths.iter().map(ObjectPath::as_str).zip(found.iter().map(name_state)).collect();
    let states: Vec<_> = names.iter().map(|name| states.get(name.as_str())).collect();
    Ok(json!({"states": states}))
}

/// Returns the [state](super::Staging::parse) of a path. A client that has linked an object can have given it any checksum, or none.
fn name_state(found: &ObjectSummary) -> &str {
    match found.checksum.as_str() {
        _ if found.generation == 0 => "",
        "" | "none" => "*",
        checksum if checksum.bytes().all(|byte| byte.is_ascii_graphic()) => checksum,
        _ => "*",
    }
}

fn parse_names(visit: &Visit) -> Result<Vec<String>> {
    let names: Vec<String> = serde_json::from_str(visit.form.get("names")).map_err(malformed)?;
    if names.len() > limits::PAGE_ITEMS { Err(invalid("the list of files is too long")) } else { Ok(names) }
}

fn malformed(_: serde_json::Error) -> Error {
    invalid("the list of files is not valid")
}

fn to_json(verdict: &Verdict<'_>) -> Value {
    match verdict {
        Verdict::Upload => json!({}),
        Verdict::Ignore(path) => json!({"ignored": path}),
        Verdict::Ask(path) => json!({"asked": path}),
    }
}
