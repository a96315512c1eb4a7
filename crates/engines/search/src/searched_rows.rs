//! Searching the part of a range that a branch with uncommitted changes shows.

use std::borrow::Cow;
use std::sync::Arc;

use braid_types::Result;
use bytes::Bytes;

use crate::index::Index;
use crate::query::{Node, Query, has_composed_word, has_word};
use crate::terms::WORD;

/// The visible entries of a range, and their paths. The default is the whole range as it is stored.
#[derive(Debug, Clone, Default)]
pub struct SearchedRows {
    /// The first stored path.
    pub from: Bytes,
    /// The exclusive end of the stored paths.
    pub until: Option<Bytes>,
    /// A prefix of all stored paths within these bounds.
    pub stored_prefix: Bytes,
    /// Replaces `stored_prefix` in visible paths.
    pub visible_prefix: Bytes,
    /// Visible paths, sorted, whose entries were replaced or deleted.
    pub hidden: Vec<Bytes>,
}

/// The entries of one range that match a query.
pub struct Matches {
    pub(crate) index: Arc<Index>,
    scope: SearchedRows,
    pub(crate) marks: Vec<bool>,
}

impl SearchedRows {
    fn contains(&self, stored: &[u8]) -> bool {
        *self.from <= *stored && self.until.as_ref().is_none_or(|until| *stored < **until)
    }

    fn is_moved(&self) -> bool {
        self.stored_prefix != self.visible_prefix
    }

    /// Returns the visible path of a stored one that it contains.
    fn visible<'a>(&self, stored: &'a [u8]) -> Cow<'a, [u8]> {
        match self.is_moved() {
            true => [&self.visible_prefix, &stored[self.stored_prefix.len()..]].concat().into(),
            false => stored.into(),
        }
    }
}

impl Index {
    /// Finds the matching entries of a scope, which must overlap the range's bounds.
    pub fn search(self: Arc<Self>, query: &Query, scope: SearchedRows) -> Result<Matches> {
        let mut matches = Matches { index: self, scope, marks: Vec::new() };
        let mut marks = matches.evaluate(&query.root)?;
        let Matches { index, scope, .. } = &matches;
        let is_whole = scope.contains(&index.0.first_path) && scope.contains(&index.0.last_path);
        if !(is_whole && scope.hidden.is_empty()) && marks.contains(&true) {
            let is_hidden = |path: &[u8]| scope.hidden.binary_search_by(|other| other[..].cmp(path)).is_ok();
            index.zip_paths(&mut marks, |path, mark| {
                *mark = *mark && scope.contains(path) && !is_hidden(&scope.visible(path));
            })?;
        }
        matches.marks = marks;
        Ok(matches)
    }
}

impl Matches {
    /// Keeps only the matches whose paths `is_kept` accepts. It is asked in order.
    pub fn retain(&mut self, mut is_kept: impl FnMut(&[u8]) -> bool) -> Result<()> {
        let mut marks = std::mem::take(&mut self.marks);
        if marks.contains(&true) {
            self.zip_paths(&mut marks, |path, mark| *mark = *mark && is_kept(path))?;
        }
        self.marks = marks;
        Ok(())
    }

    /// Returns a lower bound of the visible paths.
    pub(crate) fn first_path(&self) -> Cow<'_, [u8]> {
        self.scope.visible((&self.index.0.first_path).max(&self.scope.from))
    }

    /// Returns the last visible path, if that is known without reading the paths.
    pub(crate) fn last_path(&self) -> Option<Cow<'_, [u8]>> {
        let last = &self.index.0.last_path;
        self.scope.contains(last).then(|| self.scope.visible(last))
    }

    /// Visits the visible path of each row in the scope, with the item of that row.
    pub(crate) fn zip_paths<T>(
        &self,
        items: impl IntoIterator<Item = T>,
        mut visit: impl FnMut(&[u8], T),
    ) -> Result<()> {
        self.index.zip_paths(items, |path, item| {
            if self.scope.contains(path) {
                visit(&self.scope.visible(path), item);
            }
        })
    }

    /// Marks the matching rows. Marks outside the scope mean nothing.
    fn evaluate(&self, node: &Node) -> Result<Vec<bool>> {
        let mut marks = vec![matches!(node, Node::All(_)); self.index.0.rows as usize];
        match node {
            Node::All(nodes) => {
                for node in nodes {
                    if marks.contains(&true) {
                        marks.iter_mut().zip(self.evaluate(node)?).for_each(|(mark, found)| *mark &= found);
                    }
                }
            }
            Node::Any(nodes) => {
                for node in nodes {
                    marks.iter_mut().zip(self.evaluate(node)?).for_each(|(mark, found)| *mark |= found);
                }
            }
            Node::Not(node) => {
                marks.iter_mut().zip(self.evaluate(node)?).for_each(|(mark, found)| *mark = !found);
            }
            Node::PathPrefix(prefix) if self.is_under(prefix.as_bytes()) => marks.fill(true),
            Node::PathPrefix(prefix) => {
                self.zip_paths(&mut marks, |path, mark| *mark = path.starts_with(prefix.as_bytes()))?;
            }
            Node::Between(column, interval) => marks
                .iter_mut()
                .zip(self.index.column(*column)?)
                .for_each(|(mark, value)| *mark = interval.contains(&value.into())),
            Node::ComposedWord(test) => {
                self.zip_paths(&mut marks, |path, mark| *mark = has_composed_word(path, test))?;
            }
            Node::Fragment(fragment) => {
                self.zip_paths(&mut marks, |path, mark| *mark = fragment.is_in(path))?;
            }
            // The index has the words of the stored paths.
            Node::Term(field, test) if field == WORD && self.scope.is_moved() => {
                self.zip_paths(&mut marks, |path, mark| *mark = has_word(path, test))?;
            }
            Node::Term(field, test) => self.index.mark_terms(field, test, &mut marks)?,
        }
        Ok(marks)
    }

    fn is_under(&self, prefix: &[u8]) -> bool {
        self.first_path().starts_with(prefix) && self.last_path().is_some_and(|last| last.starts_with(prefix))
    }
}
