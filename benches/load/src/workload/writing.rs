//! Uploads, new branches, renames and imports.

use super::params::{MAIN, TurnParams, branch, from_main};
use super::{Call, Plan};
use crate::call::{Expected, Request};
use crate::lake;

/// The byte that fills uploads.
pub(super) const FILL: u8 = b'x';

/// Number of branches that a client creates per turn. They are deleted one by one afterwards.
const BRANCHES: usize = 32;

pub(super) fn put(params: &TurnParams, presigned: bool) -> Plan {
    let (names, bytes) = (params.shared_branches("put"), params.bytes);
    let prefix = format!("put/{}/", params.branch("files"));
    let streams = params.streams(|client| {
        let (branch, prefix) = (names[params.branch_of(client)].clone(), prefix.clone());
        (0_u64..).map(move |number| {
            let (branch, path) = (branch.clone(), format!("{prefix}{client:04}/{number:08}"));
            let expected = Expected::Object { path: path.clone(), bytes: bytes as u64 };
            let request = match presigned {
                true => Request::PutPresigned { branch, path, bytes, fill: FILL },
                false => Request::Put { branch, path, bytes, fill: FILL },
            };
            Call::new("put", request, expected)
        })
    });
    Plan::of(streams).after(vec![from_main(&names)]).writing(names, prefix)
}

pub(super) fn branches(params: &TurnParams) -> Plan {
    Plan::of(params.streams(|client| {
        let begins = params.branch(&format!("new-{client}"));
        (0..params.calls.unwrap_or(BRANCHES)).map(move |number| {
            let request =
                Request::CreateBranch { name: format!("{begins}-{number}"), source: MAIN.to_owned() };
            Call::new("branch", request, Expected::Success)
        })
    }))
}

/// Each client moves its own directory back and forth.
pub(super) fn renames(params: &TurnParams) -> Plan {
    let names = params.shared_branches("renames");
    let directories = params.lake.directories();
    let streams = params.streams(|client| {
        let branch = names[params.branch_of(client)].clone();
        // It differs among the clients of one branch.
        let own = (client % params.clients.div_ceil(params.branches)) as u64;
        let home = lake::directory(own);
        let away = format!("moved/{client}/");
        let client_has_one = own < directories;
        (0_u64..).take_while(move |_| client_has_one).map(move |number| {
            let (from, to) = if number % 2 == 0 { (&home, &away) } else { (&away, &home) };
            let (branch, from, to) = (branch.clone(), from.clone(), to.clone());
            Call::new("rename", Request::MoveDirectory { branch, from, to }, Expected::Success)
        })
    });
    Plan::of(streams).after(vec![from_main(&names)])
}

/// Each client imports into its own branch.
pub(super) fn imports(params: &TurnParams) -> Plan {
    let name = |client: usize| params.branch(&format!("import-{client}"));
    let streams = params.streams(|client| {
        let (branch, from) = (name(client), params.import_from.clone());
        (0_u64..).map(move |number| {
            let (branch, from, to) = (branch.clone(), from.clone(), format!("imported/{number}/"));
            Call::new("import", Request::Import { branch, from, to }, Expected::Items(1..=u64::MAX))
        })
    });
    let before = (0..params.clients).map(|client| branch(&name(client), MAIN)).collect();
    Plan::of(streams).after(vec![before])
}
