//! Lookup and listing workloads.

use rand::{Rng, RngExt};

use super::params::{MAIN, TurnParams, branch, copies};
use super::{Call, Plan};
use crate::call::{Expected, List, Request};
use crate::lake::{self, Lake, ROOT, SEED_BYTES};

/// Items per page.
pub(super) const PAGE: u32 = 1000;
/// Number of objects staged for reading.
const STAGED: u64 = 2000;

/// Returns a lookup of this path.
pub(super) fn stat(at: &str, path: String) -> Call {
    let expected = Expected::Object { path: path.clone(), bytes: SEED_BYTES };
    Call::new("stat", Request::Stat { at: at.to_owned(), path }, expected)
}

fn any(lake: Lake, random: &mut impl Rng) -> String {
    lake::path(random.random_range(0..lake.objects))
}

pub(super) fn committed(params: &TurnParams) -> Plan {
    let lake = params.lake;
    Plan::of(params.streams(|client| {
        let (mut random, at) = (params.random(client), params.at.clone());
        std::iter::repeat_with(move || stat(&at, any(lake, &mut random)))
    }))
}

pub(super) fn staged(params: &TurnParams) -> Plan {
    reads_of_staged(params, 1.0)
}

pub(super) fn mixed(params: &TurnParams) -> Plan {
    reads_of_staged(params, 0.5)
}

/// Reads from a branch; a fraction `share` of the reads go to staged objects.
fn reads_of_staged(params: &TurnParams, share: f64) -> Plan {
    let (lake, name) = (params.lake, params.branch("staged"));
    let path = |number: u64| format!("staged/{}", lake::path(number));
    let paths: Vec<String> = (0..STAGED).map(path).collect();
    let before = vec![vec![branch(&name, MAIN)], copies(&name, 0, &paths)];
    let streams = params.streams(|client| {
        let (mut random, name) = (params.random(client), name.clone());
        std::iter::repeat_with(move || {
            let staged = random.random::<f64>() < share;
            let found = if staged { path(random.random_range(0..STAGED)) } else { any(lake, &mut random) };
            stat(&name, found)
        })
    });
    Plan::of(streams).after(before)
}

/// Reads one file from each directory, in scattered order.
pub(super) fn cold(params: &TurnParams) -> Plan {
    let directories = crate::zipf::Zipf::new(params.lake.directories());
    let first = |rank| params.lake.files(directories.place(rank)).start;
    let calls = (0..params.lake.directories()).map(|rank| stat(&params.at, lake::path(first(rank))));
    Plan::of(params.each(calls.collect()))
}

pub(super) fn pages(params: &TurnParams) -> Plan {
    let lake = params.lake;
    Plan::of(params.streams(|client| {
        let (mut random, at) = (params.random(client), params.at.clone());
        std::iter::repeat_with(move || page(&at, lake, random.random_range(0..lake.objects)))
    }))
}

/// Returns a request for the page that starts at this object.
fn page(at: &str, lake: Lake, first: u64) -> Call {
    let items = u64::from(PAGE).min(lake.objects - first);
    let after = first.checked_sub(1).map(lake::path).unwrap_or_default();
    let list = List { at: at.to_owned(), prefix: ROOT.to_owned(), after, amount: PAGE, directories: false };
    let (first, last) = (lake::path(first), lake::path(first + items - 1));
    Call::new("list", Request::List(list), Expected::Page { items, first, last })
}

pub(super) fn all(params: &TurnParams) -> Plan {
    let (objects, at) = (params.lake.objects, params.at.clone());
    let call = move || {
        let request = Request::ListAll { at: at.clone(), prefix: ROOT.to_owned() };
        let (first, last) = (lake::path(0), lake::path(objects - 1));
        Call::new("list", request, Expected::Page { items: objects, first, last })
    };
    Plan::of(params.streams(|_| std::iter::repeat_with(call.clone())))
}

pub(super) fn directories(params: &TurnParams) -> Plan {
    let lake = params.lake;
    Plan::of(params.streams(|client| {
        let (mut random, at) = (params.random(client), params.at.clone());
        std::iter::repeat_with(move || {
            let (prefix, days) = lake.month(random.random_range(0..lake.directories()));
            let items = days.end - days.start;
            let (first, last) = (lake::directory(days.start), lake::directory(days.end - 1));
            let (at, after) = (at.clone(), String::new());
            let list = List { at, prefix, after, amount: PAGE, directories: true };
            Call::new("list", Request::List(list), Expected::Page { items, first, last })
        })
    }))
}
