//! Which column before is which column after.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

use super::{AFTER, BEFORE};
use crate::diff::excerpts;
use crate::job::{DiffJob, Field, Format};
use crate::row_diff::ColumnDiff;
use crate::rows::{Result, Rows};
use crate::spelling::Written;
use crate::table::{Column, cell};
use crate::value::{Hasher, Value};

/// A column of the diff.
pub(super) struct Pairing {
    /// Its index among the fields of each side.
    pub(super) fields: [Option<usize>; 2],
    pub(super) is_key: bool,
    pub(super) hasher: Hasher,
    /// Whether its cells can differ in spelling. They cannot if both sides give them one type.
    pub(super) has_spellings: bool,
    has_type: [bool; 2],
}

impl Pairing {
    fn new(fields: [Option<usize>; 2], sides: &[Rows; 2], hasher: Hasher) -> Self {
        let kinds =
            [BEFORE, AFTER].map(|side| fields[side].map(|index| sides[side].fields[index].kind.as_str()));
        let has_spellings = match kinds {
            [Some(old), Some(new)] => old != new || old.is_empty() || old.contains(" or "),
            _ => false,
        };
        Self { fields, is_key: false, hasher, has_spellings, has_type: kinds.map(|kind| kind != Some("")) }
    }

    /// Returns the text of a cell that could be spelled in another way.
    pub(super) fn written<'a>(&self, side: usize, value: &'a Value) -> Option<Written<'a>> {
        self.has_spellings.then(|| Written::of(value, self.has_type[side]))?
    }

    pub(super) fn is_shared(&self) -> bool {
        self.fields.iter().all(Option::is_some)
    }

    fn field<'a>(&self, sides: &'a [Rows; 2], side: usize) -> Option<&'a Field> {
        self.fields[side].map(|index| &sides[side].fields[index])
    }

    pub(super) fn outline(&self, sides: &[Rows; 2]) -> ColumnDiff {
        let fields = [BEFORE, AFTER].map(|side| self.field(sides, side));
        let mut columns = fields.map(|field| field.map(Column::of));
        if let ([Some(old), Some(new)], [Some(before), Some(after)]) = (fields, &mut columns)
            && old.kind != new.kind
            && before.kind == after.kind
        {
            [before.kind, after.kind] = excerpts(&old.kind, &new.kind);
        }
        let [before, after] = columns;
        ColumnDiff { before, after, is_key: self.is_key, ..ColumnDiff::default() }
    }
}

/// Returns the columns after, and then the removed ones.
pub(super) fn pair(sides: &mut [Rows; 2], job: &DiffJob) -> Result<Vec<Pairing>> {
    for (side, other) in [(BEFORE, AFTER), (AFTER, BEFORE)] {
        if sides[side].fields.is_empty() && sides[side].count == 0 && has_no_header(&sides[side]) {
            sides[side].fields = sides[other].fields.clone();
        }
    }
    let [before, after] = sides;
    let origins = if job.is_another_table {
        origins_by(&before.fields, &after.fields, |field| &field.name)
    } else {
        let origins = origins(&before.fields, &after.fields);
        for (origin, field) in origins.iter().zip(&after.fields) {
            origin.iter().for_each(|origin| follow_renames(&mut before.fields[*origin], field));
        }
        origins
    };
    let kept: HashSet<_> = origins.iter().flatten().collect();
    let removed =
        (0..before.fields.len()).filter(|index| !kept.contains(index)).map(|index| [Some(index), None]);
    let all = origins.iter().zip(0..).map(|(origin, index)| [*origin, Some(index)]).chain(removed);
    let mut columns: Vec<_> = all
        .zip(0..)
        .map(|(fields, index)| Pairing::new(fields, sides, Hasher::new(job.seed, index)))
        .collect();
    for name in &job.key {
        mark_key(&mut columns, sides, name)?;
    }
    Ok(columns)
}

pub(super) fn are_reordered(columns: &[Pairing], sides: &[Rows; 2]) -> bool {
    let origins = columns.iter().filter(|column| column.is_shared()).map(|column| column.fields[BEFORE]);
    !sides.iter().any(has_no_header) && !origins.is_sorted()
}

/// Names the removed and the added columns if there are both. They may be the same under new names, and then the rows that match
/// in the other columns hide their edits.
pub(super) fn uncompared(columns: &[Pairing], sides: &[Rows; 2]) -> Option<String> {
    let [removed, added] = [BEFORE, AFTER].map(|side| {
        let alone = columns.iter().filter(|column| !column.is_shared());
        let names: Vec<_> = alone
            .filter_map(|column| column.field(sides, side))
            .map(|field| format!("'{}'", field.name))
            .collect();
        (!names.is_empty()).then(|| cell(&names.join(", ")))
    });
    let (removed, added) = removed.zip(added)?;
    let way_out = match sides.iter().all(has_guessed_header) {
        true => {
            " If the first row is data, turn the header off: with --header false, or under 'How the file is read' in the web UI."
        }
        false => "",
    };
    Some(format!(
        "The cells of {removed} (removed) were not compared with those of {added} (added). If a column was renamed, they may have changed too.{way_out}"
    ))
}

/// Returns whether it is CSV of which nobody has said whether the first record names the columns.
fn has_guessed_header(side: &Rows) -> bool {
    side.set.files.iter().any(|file| matches!(&file.format, Format::Csv(options) if options.header.is_none()))
}

/// Returns whether only its rows tell its columns, in no particular order.
fn has_no_header(side: &Rows) -> bool {
    let mut files = side.set.files.iter().chain(&side.set.columns_of);
    side.set.schema.is_none() && files.all(|file| matches!(file.format, Format::JsonLines(_)))
}

/// Returns for each field after its index before. Ids decide if all fields have one, and else the names in files.
fn origins(before: &[Field], after: &[Field]) -> Vec<Option<usize>> {
    let has_ids = before.iter().chain(after).all(|field| field.id.is_some());
    if has_ids {
        origins_by(before, after, |field| field.id)
    } else {
        origins_by(before, after, Field::stored_name)
    }
}

fn origins_by<'a, T: Eq + Hash>(
    before: &'a [Field],
    after: &'a [Field],
    identity: fn(&'a Field) -> T,
) -> Vec<Option<usize>> {
    let mut known: HashMap<_, _> = before.iter().map(identity).zip(0..).collect();
    after.iter().map(|field| known.remove(&identity(field))).collect()
}

/// Reads nested fields under their new names, so that a rename changes the type and not each row. A name that passes from
/// one field to another is not followed: its readers get other values, although the type may look as before.
fn follow_renames(before: &mut Field, after: &Field) {
    let old_names: HashSet<_> = before.children.iter().map(|field| field.name.clone()).collect();
    for (origin, new) in origins(&before.children, &after.children).into_iter().zip(&after.children) {
        if let Some(old) = origin.map(|origin| &mut before.children[origin]) {
            if !old_names.contains(&new.name) {
                old.physical_name.get_or_insert(std::mem::replace(&mut old.name, new.name.clone()));
            }
            follow_renames(old, new);
        }
    }
}

fn mark_key(columns: &mut [Pairing], sides: &[Rows; 2], name: &str) -> Result<()> {
    let named = |side| {
        columns.iter().position(|column| column.field(sides, side).is_some_and(|field| field.name == name))
    };
    let found = named(AFTER).or_else(|| named(BEFORE));
    let lacks = |side: usize| {
        sides[side].count > 0 && found.is_none_or(|index| columns[index].fields[side].is_none())
    };
    let problem = match found {
        None if columns.is_empty() => return Ok(()),
        None => "does not exist",
        Some(_) if lacks(BEFORE) => "was added",
        Some(_) if lacks(AFTER) => "was removed",
        Some(index) => {
            columns[index].is_key = true;
            return Ok(());
        }
    };
    let shared =
        columns.iter().filter(|column| column.is_shared()).filter_map(|column| column.field(sides, AFTER));
    let names: Vec<_> = shared.map(|field| format!("'{}'", field.name)).collect();
    let choice = match names.is_empty() {
        true => "the two sides have no column in common".to_owned(),
        false => format!("choose among the columns that both sides have: {}", names.join(", ")),
    };
    let near = describe_near_names(sides, name);
    // A column can be missing because its rows were misread, as in another encoding.
    let warnings: std::collections::BTreeSet<_> =
        sides.iter().flat_map(|side| side.survey.warnings.to_vec()).collect();
    let warnings: String = warnings.iter().flat_map(|warning| ["\n", warning]).collect();
    Err(cell(&format!("the key column '{name}' {problem}{near}; {choice}")) + &warnings)
}

/// Names the columns that differ from `name` only in letter case or in blanks, on the sides that lack it.
fn describe_near_names(sides: &[Rows; 2], name: &str) -> String {
    let plain = |name: &str| name.trim().to_lowercase();
    let near = |(side, version): (&Rows, &str)| {
        let mut names = side.fields.iter().map(|field| &field.name);
        let lacks_it = names.clone().all(|other| other != name);
        let near = names.find(|other| lacks_it && plain(other) == plain(name))?;
        Some(format!(", but the {version} version has '{near}'"))
    };
    let near: Vec<String> = sides.iter().zip(["old", "new"]).filter_map(near).collect();
    near.concat().replacen("', but", "' and", 1)
}
