//! Making an index fit its folder: after a command was killed, the index was lost, or another program
//! replaced the link file.

use std::collections::BTreeMap;

use braid_types::CommitId;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{Meter, OwnFiles, file_name};
use crate::working_copy::WorkingCopy;
use crate::working_copy::compare::{Likeness, Pair};
use crate::working_copy::disk::Entry;
use crate::working_copy::index::Index;
use crate::working_copy::names::leave_out;
use crate::working_copy::remote::{self, Files, Targets, is_out_of_reach, named};

impl WorkingCopy {
    /// Replaces the empty index with one that describes the folder. `found` is the index in the cache.
    pub(super) async fn recover(
        &mut self,
        found: Option<Index>,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let (tree, birth) = (self.index.tree.clone(), self.index.birth);
        let found = found.filter(|found| found.tree.is_same_directory(&tree));
        let is_current = found.as_ref().is_some_and(|found| found.tree == tree);
        let is_new = found.is_none();
        match found {
            Some(found) if !self.is_cloning() || (is_current && found.toward.is_some()) => self.index = found,
            _ => self.index.birth = None,
        }
        let has_open_steps = !self.index.pending.is_empty() || !self.index.replacing.is_empty();
        let is_whole = is_current && self.index.birth == birth && !has_open_steps;
        let has_same_selection = self.index.selection == self.link.source.selection;
        if is_whole && has_same_selection && !self.index.is_old_format {
            return Ok(());
        }
        if self.index.is_old_format {
            let mut files = self.index.files();
            leave_out(&mut files, &self.folder, self.ignores_case);
            self.index.rows.retain(|path, _| files.contains_key(path));
        }
        if self.is_cloning() && self.index.toward.is_none() {
            self.index.toward = Some(self.link.commit);
            self.expect_files_of_goal().await?;
        } else if self.index.is_old_format {
            self.expect_files_of_goal().await?;
        }
        self.adopt_replacements()?;
        self.adopt_pending(console).await?;
        if !is_current && !self.is_cloning() {
            self.follow_link(is_new, console).await?;
        }
        if !has_same_selection {
            self.index.selection = self.link.source.selection.clone();
            self.index.toward.get_or_insert(self.link.commit);
        }
        if self.index.birth != birth {
            self.forget_files_that_never_came()?;
        }
        (self.index.tree, self.index.birth, self.index.is_old_format) = (tree, birth, false);
        self.save_index();
        Ok(())
    }

    /// Drops the rows of files that have become Braid's own, or that an earlier release took for data. Without a row, a file is never
    /// deleted, and its object is never committed as removed.
    pub(super) fn forget_own_files(&mut self) {
        let (mut own, count) = (OwnFiles::below(&self.folder), self.index.rows.len());
        self.index.rows.retain(|path, _| own.judge(path).is_none());
        if self.index.rows.len() < count {
            (self.index.is_complete, self.is_unsaved) = (false, true);
        }
    }

    /// Returns the files of a commit and whether none is left out, or `None` if it can no longer be read.
    async fn files_of(&self, commit: &CommitId) -> Result<Option<(Files, bool)>, Failure> {
        let (client, source) = (&self.client, &self.link.source);
        let mut files = match remote::files(client, source, commit).await {
            Ok(files) => files,
            Err(error) => {
                let is_lost = Box::pin(is_out_of_reach(client, source, &error)).await;
                return if is_lost { Ok(None) } else { Err(error.into()) };
            }
        };
        let is_complete = self.leave_out(&mut files).is_empty();
        Ok(Some((files, is_complete)))
    }

    /// Takes every step of the unfinished update for pending, as it is not known which were planned.
    async fn expect_files_of_goal(&mut self) -> Result<(), Failure> {
        if let Some(toward) = self.index.toward
            && let Some((files, _)) = self.files_of(&toward).await?
        {
            self.index.pending = self.index.differences(files);
        }
        Ok(())
    }

    /// Moves the rows on where a killed update had done its step.
    async fn adopt_pending(&mut self, console: &mut Console) -> Result<(), Failure> {
        let pending = std::mem::take(&mut self.index.pending);
        let commit = self.index.toward.unwrap_or(self.link.commit);
        for (path, target) in self.those_in_the_folder(pending, &commit, console).await? {
            self.index.set(path, target);
        }
        Ok(())
    }

    /// Takes the rows from the link's commit. Where the folder is still as the rows have it, only the link was
    /// moved, as by Git: these rows stay, so that old files do not count as changes. The row of an edited file stays too, unless
    /// the files have evidently come with the link. Otherwise the next commit would replace a version that the user never had.
    async fn follow_link(&mut self, is_new: bool, console: &mut Console) -> Result<(), Failure> {
        let Some((files, is_complete)) = self.files_of(&self.link.commit).await? else {
            if is_new {
                console.note("the folder's commit cannot be read any more: its files count as new");
            }
            self.index.toward = Some(self.link.commit);
            return Ok(());
        };
        let mut targets = self.index.differences(files);
        // With a row, a file that has entered the selection would replace an object that its owner has never seen.
        targets.retain(|path, _| self.index.selection.contains(path));
        let old = |path: &String| self.index.rows.get(path).map(|row| row.version.clone());
        let is_other_data = |path: &String, target: &Option<_>| match (old(path), target) {
            (Some(old), Some(target)) => !old.is_same_data(target),
            _ => true,
        };
        let moved = targets.iter().filter(|(path, target)| !is_new && is_other_data(path, target));
        let mut moved: Targets = moved.map(|(path, target)| (path.clone(), target.clone())).collect();
        let before = moved.keys().map(|path| (path.clone(), old(path))).collect();
        let commit = self.index.tree.commit().unwrap_or(self.link.commit);
        let mut behind = self.those_in_the_folder(before, &commit, console).await?;
        let is_own_move = self.index.upload.is_some() || self.index.toward == Some(self.link.commit);
        if !is_own_move {
            moved.retain(|path, _| !behind.contains_key(path));
            let arrived = self.those_in_the_folder(moved.clone(), &self.link.commit, console).await?;
            if arrived.is_empty() || !behind.is_empty() {
                behind.extend(moved.into_iter().filter(|(path, _)| !arrived.contains_key(path)));
            }
        }
        for (path, target) in targets.into_iter().filter(|(path, _)| !behind.contains_key(path)) {
            self.index.set(path, target);
        }
        self.index.toward = (!behind.is_empty()).then_some(self.link.commit);
        self.index.is_complete = is_complete;
        Ok(())
    }

    /// A folder that the index does not know, and that has none of the commit's files, got its link file
    /// without them. Nobody deleted them. Files whose names begin with a dot may have come with the link.
    ///
    /// A partial folder may have had another selection, so each file that it lacks may never have come.
    fn forget_files_that_never_came(&mut self) -> Result<(), Failure> {
        let (mut disk, mut missing) = (self.disk(), Vec::new());
        for path in self.index.rows.keys() {
            match disk.find(path)? {
                Entry::File(_)
                    if file_name(path).starts_with('.') || self.link.source.selection.is_partial() => {}
                Entry::File(_) => return Ok(()),
                _ => missing.push(path.clone()),
            }
        }
        for path in missing {
            self.index.set(path, None);
            self.index.toward.get_or_insert(self.link.commit);
        }
        Ok(())
    }

    /// Returns those of `states`, which are of `commit`, that the folder has: the version's data, or no file.
    async fn those_in_the_folder(
        &self,
        states: Targets,
        commit: &CommitId,
        console: &mut Console,
    ) -> Result<Targets, Failure> {
        let (mut disk, mut found, mut pairs) = (self.disk(), BTreeMap::new(), Vec::new());
        for (path, state) in states {
            match (disk.find(&path)?, state) {
                (Entry::File(stamp), Some(version)) => match self.index.knows(&path, &stamp, &version) {
                    Some(true) => drop(found.insert(path, Some(version))),
                    Some(false) => {}
                    None => pairs.push(Pair { path, stamp, version }),
                },
                (Entry::File(_), None) | (_, Some(_)) => {}
                (_, None) => drop(found.insert(path, None)),
            }
        }
        let take = |pair: Pair, likeness| {
            if likeness == Likeness::Same {
                found.insert(pair.path, Some(pair.version));
            }
        };
        let meter = |bytes| Meter::start(console, Some(bytes));
        self.comparer(named(commit)?).compare_all(pairs, meter, take).await?;
        Ok(found)
    }
}
