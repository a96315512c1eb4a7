//! What is known of a list of files before its cells are read.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use crate::dialect::{CsvOptions, Dialect};
use crate::job::Field;
use crate::sentences::Sentences;
use crate::table::cell;

/// The most columns that are read.
pub(super) const MAX_COLUMNS: usize = 10_000;
/// How much of a text is surveyed even if its rows are not needed.
const SURVEYED_BYTES: u64 = 1 << 20;

/// The number of a file's rows that a survey must see.
#[derive(Clone, Copy)]
pub(crate) struct Extent(pub(super) u64);

impl Extent {
    pub(super) fn is_reached(self, rows: u64, bytes: u64) -> bool {
        rows >= self.0 && bytes >= SURVEYED_BYTES
    }
}

#[derive(Default)]
pub(crate) struct Survey {
    /// By name, the index of a column and the types that it has.
    columns: HashMap<String, (usize, BTreeSet<String>)>,
    has_more_columns: bool,
    /// The partition columns of the current file that it has not been seen to store.
    pub(super) unseen_partitions: Vec<String>,
    /// The most names in one line of JSON.
    pub(super) widest_object: usize,
    /// The name of the first CSV file, and its header, which is empty if it has none.
    pub(super) first_header: Option<(String, Vec<String>)>,
    /// Whether there are rows that it did not see.
    pub(crate) is_cut: bool,
    /// How the files are written: for an aspect such as "compression", all that was found.
    pub(crate) storage: BTreeMap<String, BTreeSet<String>>,
    /// Sums over all files, such as that of "row groups".
    pub(crate) totals: BTreeMap<&'static str, u64>,
    /// By key, hashes of the values in Parquet's key-value metadata.
    pub(crate) metadata: BTreeMap<String, BTreeSet<u64>>,
    /// By file name.
    pub(crate) dialects: BTreeMap<String, Dialect>,
    /// How the first text file was read.
    pub(crate) options: Option<CsvOptions>,
    /// Oddities that hide nothing.
    pub(crate) warnings: Sentences,
    /// Why rows or cells may be missing or wrong.
    pub(crate) gaps: Sentences,
}

impl Survey {
    /// Notes a column. An empty type is one that is not known.
    pub(crate) fn column(&mut self, name: &str, kind: &str) {
        self.unseen_partitions.retain(|partition| partition != name);
        let count = self.columns.len();
        let (_, kinds) = match self.columns.get_mut(name) {
            Some(known) => known,
            None if count < MAX_COLUMNS => {
                self.columns.entry(name.to_owned()).or_insert((count, BTreeSet::new()))
            }
            None if std::mem::replace(&mut self.has_more_columns, true) => return,
            None => return self.gaps.add(&format!("Only the first {MAX_COLUMNS} columns are read.")),
        };
        if !kind.is_empty() && !kinds.contains(kind) {
            kinds.insert(kind.to_owned());
        }
    }

    pub(crate) fn stored(&mut self, aspect: &str, how: &str) {
        self.storage.entry(cell(aspect)).or_default().insert(cell(how));
    }

    pub(crate) fn count(&mut self, things: &'static str, count: u64) {
        *self.totals.entry(things).or_default() += count;
    }

    pub(super) fn only_columns(self) -> Self {
        Self { columns: self.columns, first_header: self.first_header, ..Self::default() }
    }

    pub(super) fn fields(&self) -> Vec<Field> {
        let mut fields = vec![Field::default(); self.columns.len()];
        for (name, (index, kinds)) in &self.columns {
            fields[*index].name.clone_from(name);
            fields[*index].kind = kinds.iter().map(String::as_str).collect::<Vec<_>>().join(" or ");
        }
        fields
    }
}

/// Tells columns of one name apart: the second `a` becomes `a (2)`.
pub(crate) fn distinct_names<'a>(names: impl Iterator<Item = Cow<'a, str>>) -> Vec<Cow<'a, str>> {
    let mut names: Vec<_> = names.collect();
    // Each line of JSON comes here, and comparing a few names is faster than hashing them.
    if names.len() <= 32 && (1..names.len()).all(|index| !names[..index].contains(&names[index])) {
        return names;
    }
    let (given, mut counts) = (names.iter().cloned().collect::<HashSet<_>>(), HashMap::new());
    for name in &mut names {
        let count = counts.entry(name.clone()).and_modify(|count| *count += 1).or_insert(1_usize);
        if *count > 1 {
            while given.contains(format!("{name} ({count})").as_str()) {
                *count += 1;
            }
            *name = format!("{name} ({count})").into();
        }
    }
    names
}

/// How often something was found in a text, and where first.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) count: u64,
    pub(super) first_line: u64,
}

impl Findings {
    pub(super) fn add(&mut self, line: u64) {
        if self.count == 0 {
            self.first_line = line;
        }
        self.count += 1;
    }

    /// Adds a sentence that says where the file has `what`, and one with the `effect`.
    pub(super) fn report(&self, file: &str, what: &str, effect: &str, to: &mut Sentences) {
        let more = match self.count {
            0 => return,
            1 => String::new(),
            count => format!(" and in {} more", count - 1),
        };
        to.add(&format!("'{file}' has {what} in line {}{more}. {effect}", self.first_line));
    }
}
