//! Replacing the user's files with those that have the merged rows.
//!
//! A file and its row must move on together. If only the row did, the next commit would undo the branch's changes. If only the file did,
//! these would pass for the user's. So the index notes each replacement on the disk before it is made, and a file's stamp tells
//! afterwards whether it was.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::task::spawn_blocking;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{LocalName, Outcome, Partial, Tally, Target, TransferError};
use crate::working_copy::WorkingCopy;
use crate::working_copy::bring::Preview;
use crate::working_copy::disk::Entry;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;

/// Number of files that are open at once, and share one write of the index.
const REPLACED_AT_A_TIME: usize = 32;

/// A file that is about to be replaced by the result of a merge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Replacement {
    /// Size, checksum and time of the object whose changes the result has.
    object: (u64, String, i64),
    /// The stamp of the user's file.
    before: Stamp,
    /// The stamp of the result.
    after: Stamp,
}

impl WorkingCopy {
    /// Gives the merged files of a preview their names, and moves their rows on. `tally` counts those that fail, which stay as they are.
    ///
    /// # Errors
    /// An error that affects all files.
    pub(super) async fn replace_merged(
        &mut self,
        preview: &Preview,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let Some(results) = &preview.merged_data else { return Ok(()) };
        let target = Target::existing(&self.folder)?;
        let paths: Vec<&String> = preview.plan.merge.keys().collect();
        for batch in paths.chunks(REPLACED_AT_A_TIME) {
            let (mut written, mut failed) = (Vec::new(), Vec::new());
            for &path in batch {
                let bytes = preview.plan.merge[path].bytes.clone();
                match self.write_beside(&target, path, Arc::clone(results), bytes).await {
                    Ok((partial, stamp)) => written.push((path, partial, stamp)),
                    Err(error) => failed.push((path, error)),
                }
            }
            failed.extend(self.rename_all(written, preview)?);
            for (path, error) in failed {
                tally.take(Outcome::of(path, Err(error))?, console).await?;
            }
        }
        Ok(())
    }

    /// Copies a result under a temporary name, and waits until it is on the disk: it will be the only copy of the user's changes.
    async fn write_beside(
        &self,
        target: &Target,
        path: &str,
        results: Arc<File>,
        bytes: Range<u64>,
    ) -> Result<(Partial, Stamp), TransferError> {
        let name = LocalName::new(path).map_err(TransferError::file)?;
        let partial = target.begin(name, Vec::new(), &*self.random).await?;
        let file = partial.file().try_clone()?;
        let copied = spawn_blocking(move || copy_and_sync(&results, bytes, &file)).await;
        Ok((partial, copied.map_err(io::Error::other)?.map_err(TransferError::unwritable)?))
    }

    /// Notes the replacements, makes them, and returns those that failed. No interrupt can come in between.
    fn rename_all<'a>(
        &mut self,
        written: Vec<(&'a String, Partial, Stamp)>,
        preview: &Preview,
    ) -> Result<Vec<(&'a String, TransferError)>, Failure> {
        for (path, _, after) in &written {
            let Version { size, checksum, modified, .. } = preview.plan.merge[*path].version.clone();
            let before = preview.scan.files[*path];
            let replacement = Replacement { object: (size, checksum, modified), before, after: *after };
            self.index.replacing.insert((*path).clone(), replacement);
        }
        let saved = self.write_index();
        self.index.replacing.clear();
        self.is_unsaved = true;
        saved.map_err(Failure::local("save the folder's index before rows are merged"))?;
        let mut failed = Vec::new();
        for (path, partial, _) in written {
            match replace_unchanged(&self.folder.join(path), preview.scan.files[path], partial) {
                Ok(()) => {
                    self.unsynced.add(path);
                    self.index.set(path.clone(), Some(preview.plan.merge[path].version.clone()));
                }
                Err(error) => failed.push((path, error)),
            }
        }
        Ok(failed)
    }

    /// Moves the rows on where a killed pull had replaced the file. A file that has changed since may come from either version, so its
    /// row gets one that no object has: the next pull then reports a conflict.
    pub(super) fn adopt_replacements(&mut self) -> Result<(), Failure> {
        for (path, Replacement { object, before, after }) in std::mem::take(&mut self.index.replacing) {
            let found = self.disk().find(&path)?;
            // A rename changes nothing else.
            let has = |stamp: Stamp| matches!(&found, Entry::File(now) if *now == Stamp { touched: now.touched, ..stamp });
            if has(before) {
                continue;
            }
            let (size, checksum, modified) = if has(after) { object } else { Default::default() };
            self.unsynced.add(&path);
            self.index.set(path, Some(Version { size, checksum, modified, erased: None, is_symlink: false }));
        }
        Ok(())
    }
}

/// Returns the stamp of `file` with these bytes of `results`.
fn copy_and_sync(mut results: &File, bytes: Range<u64>, mut file: &File) -> io::Result<Stamp> {
    results.seek(SeekFrom::Start(bytes.start))?;
    let size = bytes.end - bytes.start;
    if io::copy(&mut results.take(size), &mut file)? < size {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    file.sync_all()?;
    Ok(Stamp::of(&file.metadata()?))
}

/// A file that was edited or deleted since the merge read it stays so.
fn replace_unchanged(file: &Path, read: Stamp, result: Partial) -> Result<(), TransferError> {
    if !fs::symlink_metadata(file).is_ok_and(|found| Stamp::of(&found) == read) {
        return Err(TransferError::file("it was changed in the meantime, so its rows were not merged"));
    }
    Ok(result.keep_now()?)
}
