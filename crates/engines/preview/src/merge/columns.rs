//! The columns of the merged file. They are matched by name, so a renamed column is a deleted one and an added one.

use std::borrow::Cow;
use std::collections::HashMap;
use std::convert::Infallible;

use super::cells::SplitRow;
use super::conflicts::{Shown, make_label};
use super::index::Index;
use super::order::{choose_lead, interleave};
use super::versions::Versions;
use super::{BASE, DESTINATION, SIDES, SOURCE, other};
use crate::rows::distinct_names;

/// Where a name is in each version.
type Places = [Option<usize>; 3];

#[derive(Clone)]
pub(super) struct Column {
    /// Its name in conflicts and decisions.
    pub(super) label: String,
    pub(super) places: Places,
    /// Whether each version has the column. One of JSON Lines has it even in lines that lack the member.
    pub(super) is_in: [bool; 3],
    /// Its index among the deletions.
    pub(super) deletion: Option<usize>,
}

/// A column that one side has deleted, and the other has kept.
pub(super) struct Deletion {
    pub(super) label: String,
    pub(super) keeper: usize,
    pub(super) first_edit: Option<Shown>,
    /// Whether the keeper has won a conflict about it.
    pub(super) is_undone: bool,
}

pub(super) struct Columns {
    /// All that any version has, in the merged order. For JSON Lines, they are those of the current row.
    pub(super) all: Vec<Column>,
    pub(super) deletions: Vec<Deletion>,
    /// For JSON Lines: the names from which `all` was made, and the indexes of the deletions by label.
    members: [Vec<String>; 3],
    deleted_members: HashMap<String, usize>,
}

impl Columns {
    pub(super) fn new(versions: &Versions, index: &Index) -> Self {
        let mut deletions = Vec::new();
        let mut add = |label: &str, keeper| {
            deletions.push(Deletion { label: label.to_owned(), keeper, first_edit: None, is_undone: false });
            deletions.len() - 1
        };
        let mut all = versions.columns.clone();
        for column in all.iter_mut().filter(|column| column.is_in[BASE]) {
            let keeper = SIDES.into_iter().find(|side| column.is_in[*side] && !column.is_in[other(*side)]);
            column.deletion = keeper.map(|keeper| add(&column.label, keeper));
        }
        let mut deleted_members = HashMap::new();
        for (name, places) in
            align([&[], &index.deleted_members[DESTINATION], &index.deleted_members[SOURCE]])
        {
            if let Some(keeper) = SIDES.into_iter().find(|side| places[*side].is_none()) {
                let label = make_label(name.as_bytes());
                deleted_members.insert(label.clone(), add(&label, keeper));
            }
        }
        Self { all, deletions, members: Default::default(), deleted_members }
    }

    /// Makes the members of these lines of JSON the columns.
    pub(super) fn align_members(&mut self, rows: &[SplitRow; 3]) {
        if self.members.iter().zip(rows).all(|(names, row)| *names == row.names) {
            return;
        }
        self.members = rows.each_ref().map(|row| row.names.iter().map(ToString::to_string).collect());
        let column = |(name, places): (&str, Places)| {
            let label = make_label(name.as_bytes());
            let deletion = self.deleted_members.get(&label).copied();
            let mut is_in = [true; 3];
            deletion.inspect(|deletion| is_in[other(self.deletions[*deletion].keeper)] = false);
            Column { label, places, is_in, deletion }
        };
        self.all = align(self.members.each_ref().map(Vec::as_slice)).into_iter().map(column).collect();
    }

    pub(super) fn is_written(&self, column: &Column) -> bool {
        match column.deletion {
            Some(deletion) => self.deletions[deletion].is_undone,
            None => column.is_in[DESTINATION] || column.is_in[SOURCE],
        }
    }
}

/// Returns the columns of three headers, named as a diff names them.
pub(super) fn align_headers(headers: [&[String]; 3]) -> Vec<Column> {
    let distinct = headers.map(|names| distinct_names(names.iter().map(Cow::from)));
    let distinct = distinct.map(|names| names.into_iter().map(Cow::into_owned).collect::<Vec<_>>());
    let aligned = align(distinct.each_ref().map(Vec::as_slice));
    let names = aligned.iter().map(|(name, places)| {
        let first = places.iter().zip(headers).find_map(|(place, header)| Some(((*place)?, header)));
        match first {
            Some((place, header)) if header[place].is_empty() => format!("column{}", place + 1).into(),
            _ => Cow::from(*name),
        }
    });
    let column = |(name, (_, places)): (Cow<str>, &(&str, Places))| Column {
        label: make_label(name.as_bytes()),
        places: *places,
        is_in: places.map(|place| place.is_some()),
        deletion: None,
    };
    distinct_names(names).into_iter().zip(&aligned).map(column).collect()
}

/// Merges lists of distinct names in the order in which rows are merged. Names that only the base has come last.
fn align(lists: [&[String]; 3]) -> Vec<(&str, Places)> {
    let mut places: HashMap<&str, Places> = HashMap::new();
    for (version, names) in lists.iter().enumerate() {
        for (place, name) in names.iter().enumerate() {
            places.entry(name).or_default()[version] = Some(place);
        }
    }
    let find = |version: usize, place: usize| {
        let name = lists[version][place].as_str();
        (name, places[name])
    };
    let list = |version: usize| (0..lists[version].len()).map(move |place| find(version, place));
    let lead = choose_lead(|side| !list(side).filter_map(|(_, places)| places[BASE]).is_sorted());
    let follower = other(lead);
    let mut aligned = Vec::new();
    let Ok(()) = interleave::<Infallible>(
        [lead, follower].map(|side| lists[side].len() as u32),
        |place| find(lead, place as usize).1[follower].map(|twin| twin as u32),
        |place| find(follower, place as usize).1[lead].is_some(),
        |leading, following| {
            let first = leading.map(|place| (lead, place)).or(following.map(|place| (follower, place)));
            aligned.extend(first.map(|(side, place)| find(side, place as usize)));
            Ok(())
        },
    );
    aligned.extend(list(BASE).filter(|(_, places)| SIDES.iter().all(|side| places[*side].is_none())));
    aligned
}
