//! Commit, merge, diff and log workloads.

use super::params::{MAIN, TurnParams, branch, commit, copies, from_main};
use super::{Call, Plan};
use crate::call::{Expected, Request};
use crate::lake;

/// Merges per client and turn.
const MERGES: usize = 400;
/// Commits per client and turn.
const HEADS: usize = 5;
/// Branches per client in a merge train.
const TRAIN: usize = 50;
/// Number of commits requested from the log.
const COMMITS: u32 = 100;

/// Commits branches with staged changes.
pub(super) fn commits(params: &TurnParams) -> Plan {
    let names = names(params, "commit", HEADS);
    let commits = names.iter().map(|name| {
        let branch = name.clone();
        Call::new("commit", Request::Commit { branch }, Expected::Success)
    });
    Plan::of(params.each(commits.collect())).after(changed(params, &names))
}

/// Merges one branch with committed changes into many unchanged branches of `main`.
pub(super) fn merges(params: &TurnParams) -> Plan {
    let (sources, destinations) = ([params.branch("merge")], names(params, "into", MERGES));
    let mut before = changed(params, &sources);
    before[0].extend(from_main(&destinations));
    before.push(sources.iter().map(|name| commit(name)).collect());
    let merges = destinations.iter().map(|into| merge(&sources[0], into));
    Plan::of(params.each(merges.collect())).after(before)
}

/// Merges branches with one new object each into the branch of their client.
pub(super) fn train(params: &TurnParams) -> Plan {
    let (sources, into) = (names(params, "train", TRAIN), params.shared_branches("into"));
    let mut before = vec![from_main(&into), Vec::new(), Vec::new()];
    for (number, name) in sources.iter().enumerate() {
        before[0].push(branch(name, MAIN));
        before[1].extend(copies(name, 0, &[format!("merged/{number:05}")]));
        before[2].push(commit(name));
    }
    let merges = sources
        .iter()
        .zip((0..params.clients).cycle())
        .map(|(source, client)| merge(source, &into[params.branch_of(client)]));
    Plan::of(params.each(merges.collect())).after(before).writing(into, "merged/".to_owned())
}

pub(super) fn diffs(params: &TurnParams) -> Plan {
    let name = params.branch("diff");
    let mut before = changed(params, std::slice::from_ref(&name));
    before.push(vec![commit(&name)]);
    let changes = params.changes.min(params.lake.objects);
    let streams = params.streams(|_| {
        let right = name.clone();
        std::iter::repeat_with(move || diff(&right, changes))
    });
    Plan::of(streams).after(before)
}

/// Diffs each of several new commits once. An object of its own keeps each tree apart from all earlier ones.
pub(super) fn first_diffs(params: &TurnParams) -> Plan {
    let names = names(params, "diff", HEADS);
    let mut before = changed(params, &names);
    before.push(names.iter().flat_map(|name| copies(name, 0, &[format!("only/{name}")])).collect());
    before.push(names.iter().map(|name| commit(name)).collect());
    let changes = params.changes.min(params.lake.objects) + 1;
    Plan::of(params.each(names.iter().map(|name| diff(name, changes)).collect())).after(before)
}

pub(super) fn log(params: &TurnParams) -> Plan {
    let name = params.branch("log");
    let path = [lake::path(0)];
    // One path alternates between the two seeds.
    let history = (0..COMMITS as usize)
        .flat_map(|number| [copies(&name, (number + 1) % 2, &path), vec![commit(&name)]]);
    let before = std::iter::once(vec![branch(&name, MAIN)]).chain(history);
    let streams = params.streams(|_| {
        let at = name.clone();
        std::iter::repeat_with(move || {
            let request = Request::Log { at: at.clone(), amount: COMMITS };
            let commits = u64::from(COMMITS);
            Call::new("log", request, Expected::Items(commits..=commits))
        })
    });
    Plan::of(streams).after(before.collect())
}

fn diff(branch: &str, changes: u64) -> Call {
    let request = Request::Diff { left: MAIN.to_owned(), right: branch.to_owned() };
    Call::new("diff", request, Expected::Items(changes..=changes))
}

fn merge(source: &str, into: &str) -> Call {
    let request = Request::Merge { source: source.to_owned(), into: into.to_owned() };
    Call::new("merge", request, Expected::Success)
}

/// Returns `each` branch names per client, unless the run has its own number.
fn names(params: &TurnParams, kind: &str, each: usize) -> Vec<String> {
    (0..params.clients * params.calls.unwrap_or(each))
        .map(|number| params.branch(&format!("{kind}-{number}")))
        .collect()
}

/// Creates branches with uncommitted changes spread over the lake.
fn changed(params: &TurnParams, names: &[String]) -> Vec<Vec<Call>> {
    let paths = params.changed();
    vec![from_main(names), names.iter().flat_map(|name| copies(name, 1, &paths)).collect()]
}
