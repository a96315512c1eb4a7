//! The files of a commit that need no upload, because the folder's commit has their data at another path: their *original*.
//!
//! A renamed file shares the address of its original, by which merges recognize a move. Any other is a *duplicate*. The object store
//! copies its data to a new address, so it is no move even if its original is deleted later. A file whose copy fails is uploaded.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use braid_client::{Body, Copy, Link, ObjectMetadata, Operation, PrepareCopy};
use braid_types::{BranchName, Error, MODIFIED_KEY, ObjectPath, Reason, check_downloadable, content_type};
use futures::{StreamExt, TryStreamExt, stream};

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{Meter, Outcome, Parallel, Tally};
use crate::working_copy::WorkingCopy;
use crate::working_copy::attributes::Carried;
use crate::working_copy::changes::Changes;
use crate::working_copy::checksum_lookup::ChecksumLookup;
use crate::working_copy::compare::READ_AT_A_TIME;
use crate::working_copy::erased::refuse_renamed;
use crate::working_copy::index::Rows;
use crate::working_copy::remote::named;
use crate::working_copy::stamp::Stamp;

/// A smaller duplicate is uploaded as fast as the store copies it.
const LEAST_DUPLICATE_BYTES: u64 = 1 << 20;

/// Number of objects with a file's data among which a readable one is sought.
const MOST_ORIGINALS: usize = 8;

/// The files that the server copies, by their paths.
#[derive(Debug, Default)]
pub(crate) struct Copies {
    pub(super) renamed: BTreeMap<String, Original>,
    duplicates: BTreeMap<String, Original>,
}

/// An object that has the data of a file.
#[derive(Debug)]
pub(super) struct Original {
    path: ObjectPath,
    checksum: String,
    /// The file's stamp.
    pub(super) stamp: Stamp,
}

/// The large rows, by size.
type LargeRows<'a> = HashMap<u64, ChecksumLookup<'a>>;

impl Copies {
    /// Returns whether the file at `path` is to be copied.
    pub(crate) fn contains(&self, path: &str) -> bool {
        self.renamed.contains_key(path) || self.duplicates.contains_key(path)
    }
}

impl WorkingCopy {
    /// Works out which files of `changes` need no upload. Changes nothing.
    ///
    /// # Errors
    /// [`Failure::Unfit`] if one of them would bring erased data back.
    pub(crate) async fn plan_copies(
        &self,
        changes: &Changes,
        carried: &Carried,
        console: &mut Console,
    ) -> Result<Copies, Failure> {
        let renamed = self.choose_renamed(changes, carried)?;
        let large = group_large(&self.index.rows);
        let mut suspects = Vec::new();
        for (path, change) in changes {
            let Some(stamp) = change.stamp() else { continue };
            if large.get(&stamp.size).is_some_and(|of_its_size| of_its_size.has_other_than(path))
                && !renamed.contains_key(path)
                && check_downloadable(path).is_ok()
            {
                suspects.push((path.clone(), stamp));
            }
        }
        let mut copies = Copies { renamed, duplicates: BTreeMap::new() };
        if suspects.is_empty() {
            return Ok(copies);
        }
        let meter = Meter::start(console, Some(suspects.iter().map(|(_, stamp)| stamp.size).sum()));
        let large = &large;
        let sought = stream::iter(suspects).map(|(path, stamp)| async move {
            let original = Box::pin(self.find_original(&path, stamp, large)).await?;
            Ok::<_, Failure>((path, stamp, original))
        });
        let mut sought = sought.buffer_unordered(READ_AT_A_TIME);
        while let Some((path, stamp, original)) = sought.try_next().await? {
            meter.advance(stamp.size);
            copies.duplicates.extend(original.map(|original| (path, original)));
        }
        meter.finish();
        Ok(copies)
    }

    /// Of several files with the data of a removed one, only one was renamed: if possible the one with its inode.
    fn choose_renamed(
        &self,
        changes: &Changes,
        carried: &Carried,
    ) -> Result<BTreeMap<String, Original>, Error> {
        let mut by_origin: BTreeMap<&String, (String, Original)> = BTreeMap::new();
        for (path, origin) in &carried.origins {
            let (Some(stamp), Some(row)) = (changes[path].stamp(), self.index.rows.get(origin)) else {
                continue;
            };
            // An object that shares its data keeps its content type, which another extension must change.
            let has_same_type = Path::new(path).extension() == Path::new(origin).extension();
            let is_same_file = row.seen.is_some_and(|seen| seen.stamp.inode == stamp.inode);
            if has_same_type
                && check_downloadable(path).is_ok()
                && (is_same_file || !by_origin.contains_key(origin))
            {
                let original = Original {
                    path: self.locate_object(origin)?,
                    checksum: row.version.checksum.clone(),
                    stamp,
                };
                by_origin.insert(origin, (path.clone(), original));
            }
        }
        Ok(by_origin.into_values().collect())
    }

    /// Returns an object with the data of a file, which the user may read.
    async fn find_original(
        &self,
        path: &str,
        stamp: Stamp,
        large: &LargeRows<'_>,
    ) -> Result<Option<Original>, Failure> {
        // The upload reports a file that cannot be read.
        let alike = large[&stamp.size].find_alike(&self.folder.join(path)).await.unwrap_or_default();
        let (repository, commit) = (&self.link.source.repository, named(&self.link.commit)?);
        let mut refusal = Ok(());
        for (checksum, others) in alike {
            for &other in others.iter().take(MOST_ORIGINALS) {
                let object = self.locate_object(other)?;
                let entry = match self.client.stat_object(repository, &commit, &object).await {
                    Ok(found) if found.entry.checksum == checksum => found.entry,
                    Err(error) if error.is_retryable() => return Err(error.into()),
                    _ => continue,
                };
                refusal = refuse_renamed(other, &entry, path);
                if refusal.is_ok() {
                    return Ok(Some(Original { path: object, checksum, stamp }));
                }
            }
        }
        refusal.map(|()| None)
    }

    /// Stages the renamed files on the hidden branch. The caller must compare each with its file, and upload one that differs or
    /// is missing.
    pub(super) async fn copy_renamed(
        &self,
        upload: &BranchName,
        copies: &Copies,
        carried: &Carried,
    ) -> Result<(), Failure> {
        let commit = named(&self.link.commit)?;
        let mut operations = Vec::with_capacity(copies.renamed.len());
        for (path, original) in &copies.renamed {
            operations.push(Operation::Copy(Copy {
                reference: Some(commit.clone()),
                source: original.path.clone(),
                path: ObjectPath::new(format!("{}{path}", self.link.source.prefix))?,
                metadata: Some(ObjectMetadata { entries: build_metadata(path, original.stamp, carried) }),
                if_absent: false,
                if_etag: None,
                if_generation: None,
            }));
        }
        self.stage_all(upload, &operations).await?;
        Ok(())
    }

    /// Stages those of the duplicates that are `missing` on the hidden branch, and removes them from there.
    pub(super) async fn copy_duplicates(
        &self,
        upload: &BranchName,
        (copies, carried): (&Copies, &Carried),
        missing: &mut Changes,
        parallel: Parallel,
        (tally, console): (&mut Tally, &mut Console),
    ) -> Result<(), Failure> {
        let paths: Vec<String> =
            copies.duplicates.keys().filter(|path| missing.contains_key(*path)).cloned().collect();
        if paths.is_empty() {
            return Ok(());
        }
        let meter =
            Meter::start(console, Some(paths.iter().map(|path| copies.duplicates[path].stamp.size).sum()));
        let copied = stream::iter(paths).map(|path| async move {
            let copied =
                Box::pin(self.copy_duplicate(upload, &path, &copies.duplicates[&path], carried)).await;
            (path, copied)
        });
        let mut copied = copied.buffer_unordered(parallel.calls());
        while let Some((path, ended)) = copied.next().await {
            let size = copies.duplicates[&path].stamp.size;
            meter.advance(size);
            match ended {
                Ok(true) => {
                    missing.remove(&path);
                    let path = format!("{}{path}", self.link.source.prefix);
                    tally.take(Outcome::Copied { path, size }, console).await?;
                }
                Err(error) if error.reason() == Some(Reason::Erased) => return Err(error.into()),
                Ok(false) | Err(_) => {}
            }
        }
        meter.finish();
        Ok(())
    }

    /// Returns whether the copy has the file's data, and was staged.
    async fn copy_duplicate(
        &self,
        upload: &BranchName,
        path: &str,
        original: &Original,
        carried: &Carried,
    ) -> Result<bool, Error> {
        let (repository, commit) = (&self.link.source.repository, named(&self.link.commit)?);
        let object = ObjectPath::new(format!("{}{path}", self.link.source.prefix))?;
        let mut request =
            PrepareCopy::new(repository.clone(), commit, original.path.clone(), upload.clone(), object);
        let kept_type = carried.kept.get(path).and_then(|kept| kept.content_type.as_deref());
        kept_type.or(content_type::by_path(path)).unwrap_or_default().clone_into(&mut request.content_type);
        let link = self.client.prepare_copy(request).await?;
        if !is_proved(&link.checksum, &original.checksum, &self.folder.join(path)).await {
            return Ok(false);
        }
        let metadata = build_metadata(path, original.stamp, carried);
        self.client.link_upload(repository, upload, Link { metadata, ..link }).await?;
        Ok(true)
    }

    fn locate_object(&self, path: &str) -> Result<ObjectPath, Error> {
        ObjectPath::existing(format!("{}{path}", self.link.source.prefix))
    }
}

fn group_large(rows: &Rows) -> LargeRows<'_> {
    let mut large = LargeRows::new();
    for (path, row) in rows.iter().filter(|(_, row)| row.version.size >= LEAST_DUPLICATE_BYTES) {
        large.entry(row.version.size).or_default().add(path, &row.version.checksum);
    }
    large
}

/// Returns whether a copy for which the store has computed the checksum `of_copy` has the data of `file`. The file is known to have
/// the checksum `of_original`, but whoever linked the original may have stated that for other data.
async fn is_proved(of_copy: &str, of_original: &str, file: &Path) -> bool {
    if of_copy == of_original {
        return true;
    }
    let Ok(body) = Body::open(file).await else { return false };
    body.has_checksum(of_copy).await.unwrap_or(false)
}

/// Returns the metadata that an upload of the file would have.
fn build_metadata(path: &str, stamp: Stamp, carried: &Carried) -> BTreeMap<String, String> {
    let mut metadata = carried.kept.get(path).map(|kept| kept.metadata.clone()).unwrap_or_default();
    metadata.insert(MODIFIED_KEY.to_owned(), stamp.modified_seconds().to_string());
    metadata
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::working_copy::checksum_lookup::tests::{ABC, write_abc};

    const OTHER: &str = "00000000000000000000000000000000";

    #[tokio::test]
    async fn a_copy_counts_only_if_the_store_confirms_its_data() {
        let (file, of_parts) = write_abc();
        for (of_copy, expected) in
            [(of_parts.as_str(), true), (ABC, true), (OTHER, false), ("no hash", false)]
        {
            assert_eq!(is_proved(of_copy, &of_parts, file.path()).await, expected, "{of_copy}");
        }
    }
}
