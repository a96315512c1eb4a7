//! A position in the levels of a tree.

use std::sync::Arc;

use crate::Metarange;
use crate::descriptor::Child;

/// Moves forward through a tree. Its caller decides for each page whether to pass it, or to read and enter it.
#[derive(Debug, Clone)]
pub(crate) struct Walk {
    /// The files from the top down, each with the index of its current child.
    path: Vec<(Arc<Metarange>, usize)>,
    passed: usize,
}

impl Walk {
    pub(crate) fn new(top: Arc<Metarange>) -> Self {
        Self { path: vec![(top, 0)], passed: 0 }
    }

    pub(crate) fn top(&self) -> &Arc<Metarange> {
        &self.path[0].0
    }

    /// Returns the number of ranges before the position.
    pub(crate) fn passed(&self) -> usize {
        self.passed
    }

    /// Returns the range or the page at the position; `None` at the end.
    pub(crate) fn head(&self) -> Option<&Child> {
        self.rest().first()
    }

    /// Returns the head, and what follows it in the same file.
    pub(crate) fn rest(&self) -> &[Child] {
        let (file, index) = &self.path[self.path.len() - 1];
        &file.children()[*index..]
    }

    /// Returns whether one of the files on the way to the head lists this child.
    pub(crate) fn lists(&self, child: &Child) -> bool {
        self.path
            .iter()
            .any(|(file, _)| file.covering(child.max_key()).is_some_and(|own| own.file() == child.file()))
    }

    /// Enters the page at the head.
    pub(crate) fn enter(&mut self, page: Arc<Metarange>) {
        self.path.push((page, 0));
    }

    /// Passes this many children of the [rest](Self::rest).
    pub(crate) fn pass(&mut self, mut children: usize) {
        self.passed += match self.head() {
            Some(Child::Page(_)) => self.rest()[..children].iter().map(|child| child.totals().ranges).sum(),
            _ => children,
        };
        loop {
            let depth = self.path.len() - 1;
            self.path[depth].1 += children;
            if depth == 0 || self.head().is_some() {
                return;
            }
            self.path.pop();
            children = 1;
        }
    }

    /// Passes what ends before `key`.
    pub(crate) fn pass_before(&mut self, key: &[u8]) {
        while self.head().is_some_and(|head| head.max_key() < key) {
            self.pass(self.rest().partition_point(|child| child.max_key() < key));
        }
    }
}
