//! Which changes are shown in full below their list: a table in place of its files, and nothing for a move.

use std::collections::{HashMap, HashSet};

use askama::Template;
use braid_preview::one_line;
use braid_wire::{DiffEntry, Moved, find_moves};

use super::changes::Sides;
use crate::browse::rows::table_of;
use crate::format::slot;
use crate::link::Link;
use crate::visit::Visit;

/// Number of changes that are shown in full.
const PREVIEWS: usize = 10;

#[derive(Template)]
#[template(path = "previews.html")]
pub(crate) struct Previews {
    /// The name, the slot and the page of each.
    shown: Vec<(String, String, Link)>,
    has_more: bool,
}

impl Previews {
    /// Takes changed paths, each with whether the list has a row for it that needs a preview.
    pub(super) fn of<'a>(visit: &Visit, sides: &Sides, paths: impl Iterator<Item = (&'a str, bool)>) -> Self {
        let mut seen = HashSet::new();
        let pages = paths.filter_map(|(path, is_listed)| {
            let table = table_of(path).and_then(|folder| Some((folder, sides.table_link(visit, folder)?)));
            table.or_else(|| Some((path, sides.link(visit, path).filter(|_| is_listed)?)))
        });
        let mut all = pages
            .filter(|(path, _)| seen.insert(*path))
            .map(|(path, page)| (one_line(path), slot(path), page));
        Self { shown: all.by_ref().take(PREVIEWS).collect(), has_more: all.next().is_some() }
    }
}

/// Pairs removed objects with added ones of the same content, and returns the words for each of their paths.
pub(super) fn moves(entries: &[DiffEntry]) -> HashMap<&str, String> {
    let mut words = HashMap::new();
    for Moved { from, to, has_other_attributes } in find_moves(entries) {
        words.insert(from, format!("moved to {}", one_line(to)));
        let also = if has_other_attributes { ", with other attributes" } else { "" };
        words.insert(to, format!("moved from {}{also}", one_line(from)));
    }
    words
}
