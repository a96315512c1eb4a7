//! Weighted mixes of operations.

use rand::{Rng, RngExt};

use super::params::{MAIN, TurnParams, from_main};
use super::reading::{PAGE, stat};
use super::writing::FILL;
use super::{Call, Plan};
use crate::call::{Expected, List, Request};
use crate::lake::{self, Lake, SEED_BYTES, SEEDS};
use crate::zipf::Zipf;

/// An operation of a mix.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Operation {
    Read,
    StatFile,
    StatDirectory,
    ListDirectory,
    ListFile,
    Create,
    Rename,
    Delete,
    Describe,
    MakeDirectory,
    Upload,
    Branch,
}

/// Weights sum to 10,002. Source: Niazi et al., "HopsFS: Scaling hierarchical file system metadata using
/// NewSQL databases", 2017, table 1.
pub(super) const SPOTIFY: [(Operation, u32); 10] = [
    (Operation::Read, 6873),
    (Operation::StatFile, 1304),
    (Operation::ListDirectory, 852),
    (Operation::StatDirectory, 396),
    (Operation::Create, 270),
    (Operation::Rename, 130),
    (Operation::Delete, 75),
    (Operation::Describe, 51),
    (Operation::ListFile, 49),
    (Operation::MakeDirectory, 2),
];

/// lakeFS's guide measures the three operations separately and specifies no weights.
const LAKEFS: [(Operation, u32); 3] =
    [(Operation::StatFile, 90), (Operation::Upload, 9), (Operation::Branch, 1)];

pub(super) fn spotify(params: &TurnParams) -> Plan {
    mix(params, &SPOTIFY)
}

pub(super) fn lakefs(params: &TurnParams) -> Plan {
    mix(params, &LAKEFS)
}

fn mix(params: &TurnParams, shares: &'static [(Operation, u32)]) -> Plan {
    let names = params.shared_branches("mix");
    let zipf = Zipf::new(params.lake.objects);
    let streams = params.streams(|client| {
        let mut random = params.random(client);
        let mut mixer = Mixer {
            lake: params.lake,
            zipf,
            branch: names[params.branch_of(client)].clone(),
            home: format!("work/{}/client-{client}", params.round),
            bytes: params.bytes,
            made: 0,
            own: Vec::new(),
        };
        std::iter::repeat_with(move || {
            let operation = draw(shares, &mut random);
            mixer.call(operation, &mut random)
        })
    });
    Plan::of(streams).after(vec![from_main(&names)])
}

/// Draws an operation according to the weights.
pub(super) fn draw(shares: &[(Operation, u32)], random: &mut impl Rng) -> Operation {
    let mut left = random.random_range(0..shares.iter().map(|(_, share)| share).sum());
    for (operation, share) in shares {
        if left < *share {
            return *operation;
        }
        left -= share;
    }
    unreachable!("what is drawn is below the sum of all shares")
}

/// The call generator of one client. It reads from the lake and modifies only objects that it created.
struct Mixer {
    lake: Lake,
    zipf: Zipf,
    branch: String,
    home: String,
    bytes: usize,
    /// Number of names generated.
    made: u64,
    /// Objects that it can move and delete.
    own: Vec<String>,
}

impl Mixer {
    fn call(&mut self, operation: Operation, random: &mut impl Rng) -> Call {
        let number = self.zipf.scattered(random);
        match operation {
            Operation::Read => self.read(lake::path(number)),
            Operation::StatFile => stat(&self.branch, lake::path(number)),
            Operation::StatDirectory => self.directory(number, 1, "stat directory"),
            Operation::ListDirectory => self.directory(number, PAGE, "list directory"),
            Operation::ListFile => self.list_file(lake::path(number)),
            Operation::Create => self.create("create"),
            Operation::MakeDirectory => self.create("make directory"),
            Operation::Upload => self.upload(),
            Operation::Branch => self.new_branch(),
            Operation::Rename => self.rename(random),
            Operation::Delete => self.delete(random),
            Operation::Describe => self.describe(random),
        }
    }

    fn read(&self, path: String) -> Call {
        let expected = Expected::Object { path: path.clone(), bytes: SEED_BYTES };
        Call::new("read", Request::Locate { at: self.branch.clone(), path }, expected)
    }

    /// Lists the directory that contains an object. The first item shows that the directory exists.
    fn directory(&self, number: u64, amount: u32, kind: &'static str) -> Call {
        let files = self.lake.files(number / lake::FILES);
        let items = (files.end - files.start).min(u64::from(amount));
        let (first, last) = (lake::path(files.start), lake::path(files.start + items - 1));
        let (at, after) = (self.branch.clone(), String::new());
        let list =
            List { at, prefix: lake::directory(number / lake::FILES), after, amount, directories: true };
        Call::new(kind, Request::List(list), Expected::Page { items, first, last })
    }

    fn list_file(&self, path: String) -> Call {
        let (at, after) = (self.branch.clone(), String::new());
        let list = List { at, prefix: path.clone(), after, amount: 1, directories: false };
        let expected = Expected::Page { items: 1, first: path.clone(), last: path };
        Call::new("list file", Request::List(list), expected)
    }

    fn name(&mut self) -> String {
        self.made += 1;
        format!(
            "{}/day-{:03}/hour-{:02}/file-{:06}",
            self.home,
            self.made / 2400,
            self.made / 100 % 24,
            self.made
        )
    }

    /// Creates an object without uploading data, which a separate service handles in such a file system.
    fn create(&mut self, kind: &'static str) -> Call {
        let (branch, source, path) = (self.branch.clone(), SEEDS[0].to_owned(), self.name());
        self.own.push(path.clone());
        Call::new(kind, Request::Copy { branch, source, paths: vec![path] }, Expected::Success)
    }

    fn upload(&mut self) -> Call {
        let (branch, path, bytes) = (self.branch.clone(), self.name(), self.bytes);
        let expected = Expected::Object { path: path.clone(), bytes: bytes as u64 };
        Call::new("put", Request::Put { branch, path, bytes, fill: FILL }, expected)
    }

    fn new_branch(&mut self) -> Call {
        self.made += 1;
        let name = format!("{}-{}-{}", self.branch, self.home.replace('/', "-"), self.made);
        Call::new("branch", Request::CreateBranch { name, source: MAIN.to_owned() }, Expected::Success)
    }

    fn rename(&mut self, random: &mut impl Rng) -> Call {
        let Some(place) = self.any(random) else { return self.create("create") };
        let (branch, to) = (self.branch.clone(), self.name());
        let from = std::mem::replace(&mut self.own[place], to.clone());
        Call::new("rename", Request::Move { branch, from, to }, Expected::Success)
    }

    fn delete(&mut self, random: &mut impl Rng) -> Call {
        let Some(place) = self.any(random) else { return self.create("create") };
        let (branch, path) = (self.branch.clone(), self.own.swap_remove(place));
        Call::new("delete", Request::Delete { branch, path }, Expected::Items(1..=1))
    }

    fn describe(&mut self, random: &mut impl Rng) -> Call {
        let Some(place) = self.any(random) else { return self.create("create") };
        let (branch, path) = (self.branch.clone(), self.own[place].clone());
        Call::new("change attributes", Request::Describe { branch, path }, Expected::Success)
    }

    fn any(&self, random: &mut impl Rng) -> Option<usize> {
        (!self.own.is_empty()).then(|| random.random_range(0..self.own.len()))
    }
}
