//! Taking the data of an update from local files, in place of downloads.
//!
//! A key only finds a candidate. Its data is used if it came from the object's own address, or if it has the object's checksum when that
//! is computed. Either way the server must first have given a URL for the object, so erasures and permissions hold.
//!
//! A deleted file that is wanted elsewhere is moved *aside*, to a temporary name in the folder. A file that will be replaced is copied
//! there, because its path may never be empty: after a kill, that would count as a deletion by the user.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use braid_client::{Body, Client, Download, Object};
use braid_types::{CommitId, ObjectPath, Random, RepositoryName, Time};

use crate::failure::Failure;
use crate::transfer::{LocalName, Partial, Target, on_disk, temporary_name};
use crate::working_copy::WorkingCopy;
use crate::working_copy::bring::Preview;
use crate::working_copy::cache::{FileCache, Intake, read_free_bytes};
use crate::working_copy::remote::named;
use crate::working_copy::sealed::{Seal, SealedFile};
use crate::working_copy::stamp::Stamp;
use crate::working_copy::stock::{LocalOrigin, LocalSource, SourceClaim, Stock};
use crate::working_copy::survey::{FolderFile, Survey};
use crate::working_copy::version::{ContentKey, Version};

/// A working copy at the start of an update.
pub(crate) struct UpdateStart {
    pub(crate) folder: PathBuf,
    pub(crate) repository: RepositoryName,
    pub(crate) prefix: String,
    /// The commit that the rows are of.
    pub(crate) commit: CommitId,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) now: Time,
}

/// The temporary name of a file that is set aside. The file is deleted with it, unless it was used.
struct Aside(PathBuf);

/// The local data of one update.
pub(crate) struct Reuse {
    start: UpdateStart,
    client: Client,
    /// The commit whose objects are fetched.
    goal: CommitId,
    stock: Stock,
    /// The files to move aside, by path.
    moved: HashMap<String, FolderFile>,
    aside: Vec<Aside>,
    pub(super) intake: Intake,
}

impl WorkingCopy {
    /// Finds the local data for a plan that fetches from `goal`, and makes room in the cache for the files that it gives up.
    pub(super) async fn prepare_reuse(&self, goal: CommitId, preview: &Preview) -> Result<Reuse, Failure> {
        let survey = Survey::new(&self.index.rows, &preview.scan, &preview.plan);
        let (start, client, cache) = (self.describe_start(), self.client.clone(), self.file_cache.clone());
        let prepared = on_disk(move || Reuse::prepare(start, client, goal, survey, cache.as_ref())).await;
        prepared.map_err(Failure::local("look for local files"))
    }

    /// Returns the files of a plan for which local data is at hand. It reads no data, so an update may still download some of them.
    pub(crate) async fn foresee_reuse(&self, preview: &Preview) -> BTreeSet<String> {
        let (start, cache) = (self.describe_start(), self.file_cache.clone());
        let cached = on_disk(move || cache.map(|cache| cache.list_keys(&start))).await;
        let mut at_hand = cached.ok().flatten().unwrap_or_default();
        let Survey { staying, moved, leaving, .. } =
            Survey::new(&self.index.rows, &preview.scan, &preview.plan);
        at_hand.extend(staying.into_values().chain(moved).chain(leaving).map(|file| file.key));
        let mut reused = BTreeSet::new();
        for (path, version) in &preview.plan.fetch {
            // Identical files are downloaded once.
            if version.erased.is_none() && !at_hand.insert(version.compute_key()) {
                reused.insert(path.clone());
            }
        }
        reused
    }

    fn describe_start(&self) -> UpdateStart {
        UpdateStart {
            folder: self.folder.clone(),
            repository: self.link.source.repository.clone(),
            prefix: self.link.source.prefix.as_str().to_owned(),
            commit: self.link.commit,
            random: Arc::clone(&self.random),
            now: self.clock.now(),
        }
    }

    /// Takes erased data out of the cache. After an update that `has_changed_files`, also brings it within its bound.
    pub(super) async fn tidy_cache(&self, has_changed_files: bool) {
        let (Some(cache), source, now) = (self.file_cache.clone(), &self.link.source, self.clock.now())
        else {
            return;
        };
        Box::pin(cache.obey_erasures(&self.client, source, now)).await;
        if has_changed_files {
            // No command fails because of the cache.
            let _ = on_disk(move || cache.trim(now)).await;
        }
    }
}

impl Reuse {
    fn prepare(
        start: UpdateStart,
        client: Client,
        goal: CommitId,
        survey: Survey,
        cache: Option<&FileCache>,
    ) -> Self {
        let mut stock = Stock::new(&survey.wanted);
        let intake = cache
            .and_then(|cache| cache.exchange(&start, &survey, |key, source| stock.add(key, source)).ok());
        let (moved, aside, intake) = (HashMap::new(), Vec::new(), intake.unwrap_or_default());
        let mut reuse = Self { start, client, goal, stock, moved, aside, intake };
        for file in survey.staying.values() {
            reuse.add_original(file, reuse.start.locate_origin(file));
        }
        let moved_keys: HashSet<ContentKey> = survey.moved.iter().map(|file| file.key).collect();
        let is_lacking =
            |file: &&FolderFile| survey.wanted.contains_key(&file.key) && !moved_keys.contains(&file.key);
        reuse.copy_aside(survey.leaving.iter().filter(is_lacking));
        for file in survey.guessed.iter().filter(is_lacking) {
            if !reuse.stock.has_source(file.key) {
                reuse.add_original(file, LocalOrigin::Unknown);
            }
        }
        reuse.moved = survey.moved.into_iter().map(|file| (file.path.clone(), file)).collect();
        reuse
    }

    fn add_original(&mut self, file: &FolderFile, origin: LocalOrigin) {
        let (path, seal) = (self.start.folder.join(&file.path), Seal::Stamp(file.stamp));
        self.stock.add(file.key, LocalSource { path, seal, origin, is_spare: false });
    }

    /// Copies the files whose data has no other source, as far as they fit into half of the free space.
    fn copy_aside<'a>(&mut self, files: impl Iterator<Item = &'a FolderFile>) {
        let mut room = read_free_bytes(&self.start.folder) / 2;
        for file in files {
            if file.stamp.size > room || self.stock.has_source(file.key) {
                continue;
            }
            let (path, aside) = (self.start.folder.join(&file.path), self.start.name_aside());
            if SealedFile::open(&path, Seal::Stamp(file.stamp))
                .and_then(|sealed| sealed.copy_as(&aside.0))
                .is_ok()
            {
                room -= file.stamp.size;
                self.add_aside(file, aside);
            }
        }
    }

    fn add_aside(&mut self, file: &FolderFile, aside: Aside) {
        let Ok(found) = fs::symlink_metadata(&aside.0) else { return };
        let (seal, origin) = (Seal::Stamp(Stamp::of(&found)), self.start.locate_origin(file));
        self.stock.add(file.key, LocalSource { path: aside.0.clone(), seal, origin, is_spare: true });
        self.aside.push(aside);
    }

    /// Deletes the file at `path` by `remove`, which gets the place to move it to if its data is wanted. Else that is `cached`.
    pub(super) fn give_up<E>(
        &mut self,
        path: &str,
        cached: Option<&Path>,
        remove: impl FnOnce(Option<&Path>) -> Result<(), E>,
    ) -> Result<(), E> {
        let Some(file) = self.moved.remove(path) else { return remove(cached) };
        let aside = self.start.name_aside();
        remove(Some(aside.0.as_path()))?;
        self.add_aside(&file, aside);
        Ok(())
    }

    /// Takes the sources for a download.
    pub(super) async fn claim(&self, download: &Download) -> SourceClaim<'_> {
        // A listing gives no URL for data that is erased, or may be. Inline data needs none.
        if download.url.is_empty() {
            return SourceClaim::default();
        }
        self.stock
            .claim(Version::of(&download.object.entry).compute_key(), download.object.path.as_str())
            .await
    }

    /// Returns the new file `name` with the data of `source`, if that is proven to be the data of `object`.
    pub(super) async fn take(
        &self,
        source: LocalSource,
        object: &Object,
        (target, name): (&Target, &LocalName),
    ) -> Option<Partial> {
        let has_address = self.has_address(&source.origin, object).await;
        let (target, name, temporary) = (target.clone(), name.clone(), temporary_name(&*self.start.random));
        let give = move || {
            let sealed = SealedFile::open(&source.path, source.seal).ok();
            let given =
                sealed.and_then(|sealed| sealed.give_to((&target, name), temporary, source.is_spare).ok());
            if source.is_spare {
                let _ = fs::remove_file(&source.path);
            }
            given
        };
        let partial = on_disk(give).await.ok()??;
        (has_address || has_checksum(partial.file(), &object.entry.checksum).await).then_some(partial)
    }

    /// Returns whether data with the key of `object` came from its address.
    async fn has_address(&self, origin: &LocalOrigin, object: &Object) -> bool {
        match origin {
            LocalOrigin::Unknown => false,
            LocalOrigin::Address(address) => *address == object.entry.address,
            LocalOrigin::Committed(commit, path) if *commit == self.goal && path == object.path.as_str() => {
                true
            }
            LocalOrigin::Committed(commit, path) => {
                let (Ok(commit), Ok(path)) = (named(commit), ObjectPath::existing(path.as_str())) else {
                    return false;
                };
                let found = self.client.stat_object(&self.start.repository, &commit, &path).await;
                found.is_ok_and(|Object { entry, .. }| {
                    entry.address == object.entry.address && entry.checksum == object.entry.checksum
                })
            }
        }
    }
}

async fn has_checksum(file: &File, checksum: &str) -> bool {
    let Ok(body) = file.try_clone().and_then(Body::from_file) else { return false };
    body.has_checksum(checksum).await.unwrap_or(false)
}

impl UpdateStart {
    /// Returns the full path of a file's object.
    pub(crate) fn name_object(&self, file: &FolderFile) -> String {
        format!("{}{}", self.prefix, file.path)
    }

    fn locate_origin(&self, file: &FolderFile) -> LocalOrigin {
        LocalOrigin::Committed(self.commit, self.name_object(file))
    }

    fn name_aside(&self) -> Aside {
        Aside(self.folder.join(temporary_name(&*self.random)))
    }
}

impl Drop for Aside {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}
