//! What one update takes from the file cache, and what it puts in.

use std::collections::{HashMap, HashSet};
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::{fs, io};

use super::batch::{BatchOwner, CacheBatch, CachedFile, FillingBatch};
use super::{CacheUsage, FileCache, evict, read_free_bytes, reserve_room};
use crate::transfer::{LINK_FILE, on_disk};
use crate::working_copy::reuse::UpdateStart;
use crate::working_copy::sealed::{Seal, SealedFile};
use crate::working_copy::stock::{LocalOrigin, LocalSource};
use crate::working_copy::survey::{FolderFile, Survey};
use crate::working_copy::version::ContentKey;

/// The way into the cache for the files that an update gives up. The default takes none. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Intake(Option<Arc<Admission>>);

struct Admission {
    filling: FillingBatch,
    /// The folder of the working copy.
    folder: PathBuf,
    /// Whether its files can get a name in the batch. Otherwise they are copied.
    can_link: bool,
    /// The files that there is room for, by path, with their numbers.
    files: HashMap<String, (usize, FolderFile)>,
}

impl FileCache {
    /// Passes the cached files that an update wants to `take`, the oldest first, and makes room for those that it gives up. It also
    /// gives way to the downloads on a disk that is nearly full.
    pub(crate) fn exchange(
        &self,
        start: &UpdateStart,
        survey: &Survey,
        mut take: impl FnMut(ContentKey, LocalSource),
    ) -> io::Result<Intake> {
        if self.max_bytes == 0 {
            return Ok(Intake::default());
        }
        if !survey.leaving.is_empty() {
            self.create_folder()?;
        }
        let (listing, owner) =
            (self.list_files()?, BatchOwner::new(&self.server, &start.repository, &start.folder));
        let is_wanted = |batch: &CacheBatch, file: &CachedFile| {
            batch.owner == owner && survey.wanted.contains_key(&file.key)
        };
        for (batch, files) in listing.iter().rev() {
            let wanted: Vec<&CachedFile> = files.iter().filter(|file| is_wanted(batch, file)).collect();
            offer_files(batch, &wanted, &mut take);
        }
        let mut room = self.measure_room(start, survey, CacheUsage::of(&listing));
        let admitted: Vec<&FolderFile> =
            survey.leaving.iter().filter(|file| reserve_room(&mut room, file.stamp.size)).collect();
        evict(&listing, room, start.now, is_wanted);
        if admitted.is_empty() {
            return Ok(Intake::default());
        }
        let filling = FillingBatch::create(&self.folder, owner, start.now, &*start.random)?;
        Ok(Intake(Some(Arc::new(Admission::new(filling, start, &admitted)?))))
    }

    /// Returns the keys of the cached files that an update may take.
    pub(crate) fn list_keys(&self, start: &UpdateStart) -> HashSet<ContentKey> {
        let (mut batches, owner) = (
            self.list_batches().unwrap_or_default(),
            BatchOwner::new(&self.server, &start.repository, &start.folder),
        );
        batches.retain(|batch| batch.owner == owner && self.max_bytes > 0);
        batches.iter().flat_map(CacheBatch::list_files).map(|file| file.key).collect()
    }

    /// Returns the bound of the cache after an update.
    fn measure_room(&self, start: &UpdateStart, survey: &Survey, usage: CacheUsage) -> u64 {
        let devices =
            [&self.folder, &start.folder].map(|folder| folder.metadata().ok().map(|found| found.dev()));
        let free = read_free_bytes(&self.folder);
        if devices[0] != devices[1] {
            return self.compute_limit(free, usage, 0);
        }
        let freed: u64 = survey.leaving.iter().chain(&survey.moved).map(|file| file.stamp.size).sum();
        self.compute_limit(free.saturating_add(freed), usage, survey.wanted_bytes)
    }
}

fn offer_files(batch: &CacheBatch, files: &[&CachedFile], take: &mut impl FnMut(ContentKey, LocalSource)) {
    if files.is_empty() {
        return;
    }
    let Some((commit, paths)) = batch.read_origins() else { return };
    for file in files {
        let Some(path) = paths.get(file.number) else { continue };
        let (seal, origin) =
            (Seal::Crc { size: file.size, crc: file.crc }, LocalOrigin::Committed(commit, path.clone()));
        take(file.key, LocalSource { path: batch.locate(file), seal, origin, is_spare: true });
    }
}

impl Admission {
    fn new(filling: FillingBatch, start: &UpdateStart, files: &[&FolderFile]) -> io::Result<Self> {
        let paths: Vec<String> = files.iter().map(|file| start.name_object(file)).collect();
        filling.batch.write_origins(&start.commit, &paths)?;
        // Equal devices prove nothing: two mounts of one disk refuse links between them.
        let probe = filling.batch.folder.join("probe");
        let can_link = fs::hard_link(start.folder.join(LINK_FILE), &probe)
            .and_then(|()| fs::remove_file(&probe))
            .is_ok();
        let files = files
            .iter()
            .enumerate()
            .map(|(number, &file)| (file.path.clone(), (number, file.clone())))
            .collect();
        Ok(Self { filling, folder: start.folder.clone(), can_link, files })
    }

    fn prepare(&self, number: usize, leaving: &FolderFile) -> io::Result<Option<PathBuf>> {
        let path = self.folder.join(&leaving.path);
        let sealed = SealedFile::open(&path, Seal::Stamp(leaving.stamp))?;
        let file =
            CachedFile { key: leaving.key, size: leaving.stamp.size, crc: sealed.compute_crc()?, number };
        let cached = self.filling.batch.locate(&file);
        if self.can_link && sealed.is_movable() {
            return Ok(Some(cached));
        }
        sealed.copy_as(&cached).map(|()| None)
    }
}

impl Intake {
    /// Reads the file at `path`, which is about to leave the folder. Returns the name that it must then get, if it is still unchanged.
    /// Returns `None` if the cache does not take it, or has made a copy.
    pub(crate) async fn prepare(&self, path: &str) -> Option<PathBuf> {
        let admission = Arc::clone(self.0.as_ref()?);
        let (number, leaving) = admission.files.get(path)?.clone();
        on_disk(move || admission.prepare(number, &leaving)).await.flatten().ok().flatten()
    }
}
