//! The hash of a row's key. This is also where each line of JSON is checked.

use std::collections::HashSet;

use super::versions::Version;
use crate::job::MergeJob;
use crate::rows::json::{Member, parse_members};
use crate::rows::{Result, VerbatimRow};
use crate::value::{Hasher, Value};

pub(super) struct KeyHasher<'a> {
    version: &'a Version<'a>,
    key: &'a [String],
    hashers: Vec<Hasher>,
    /// The names in the last line of JSON, and the places of the key among them.
    names: Vec<String>,
    places: Vec<usize>,
    watch: Watch,
}

/// The members that tell whether a side has deleted a column of JSON Lines.
enum Watch {
    /// Those that all lines so far have. It is `None` before the first.
    InAllLines(Option<Vec<String>>),
    /// Those of the base that no line so far has.
    InNoLine(Vec<String>),
}

impl<'a> KeyHasher<'a> {
    pub(super) fn new(job: &'a MergeJob, version: &'a Version<'a>) -> Self {
        let hashers = (0..job.key.len()).map(|column| Hasher::new(job.seed, column)).collect();
        let watch = Watch::InAllLines(None);
        Self { version, key: &job.key, hashers, names: Vec::new(), places: Vec::new(), watch }
    }

    pub(super) fn watch_for_members(&mut self, members: Vec<String>) {
        self.watch = Watch::InNoLine(members);
    }

    /// Returns nothing for a version without lines, which says nothing about columns.
    pub(super) fn watched_members(&self) -> &[String] {
        match &self.watch {
            Watch::InAllLines(Some(members)) | Watch::InNoLine(members) if !self.names.is_empty() => members,
            _ => &[],
        }
    }

    /// An error says what is wrong with the line.
    pub(super) fn hash(&mut self, row: &VerbatimRow) -> Result<u128> {
        if self.version.delimiter.is_some() {
            let cells = self.version.key_places.iter().map(|place| self.version.read_cell(row, *place));
            let hashes =
                cells.zip(&self.hashers).map(|(cell, hasher)| hasher.hash(&Value::Text(cell.text())));
            return Ok(hashes.fold(0, u128::wrapping_add));
        }
        let members = parse_members(row.body()).ok_or("is not an object of JSON in UTF-8")?;
        if self.names.is_empty() || !self.names.iter().eq(members.iter().map(|member| &member.name)) {
            self.learn_names(&members)?;
        }
        let values = self.places.iter().map(|place| &members[*place].value);
        Ok(values.zip(&self.hashers).map(|(value, hasher)| hasher.variant(value)).fold(0, u128::wrapping_add))
    }

    fn learn_names(&mut self, members: &[Member]) -> Result<()> {
        let mut names = HashSet::with_capacity(members.len());
        if let Some(member) = members.iter().find(|member| !names.insert(&*member.name)) {
            return Err(format!("has the member '{}' twice", member.name));
        }
        self.names = members.iter().map(|member| member.name.to_string()).collect();
        let find = |key: &String| {
            let place = self.names.iter().position(|name| name == key);
            place.ok_or_else(|| format!("has no member '{key}', which is the key or a part of it"))
        };
        self.places = self.key.iter().map(find).collect::<Result<_>>()?;
        match &mut self.watch {
            Watch::InAllLines(watched) => {
                watched
                    .get_or_insert_with(|| self.names.clone())
                    .retain(|name| names.contains(name.as_str()));
            }
            Watch::InNoLine(watched) => watched.retain(|name| !names.contains(name.as_str())),
        }
        Ok(())
    }
}
