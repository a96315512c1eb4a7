//! The steps by which a [`Sharing`] is found: first the copies of the data, and then its paths in one repository after another.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::atomic::AtomicU64;

use braid_catalog::extend::{
    Context, CopiedData, ErasedKey, GcKey, ReflogSpan, copy_relatives, gc, scan_rows,
};
use braid_catalog::{Folder, RepositoryRecord};
use braid_gc::Address;
use braid_packs::DataVersion;
use braid_types::erasure::DataId;
use braid_types::integrity::looks_like_etag;
use braid_types::{RepositoryName, Result, inline, limits};
use futures::TryStreamExt;

use crate::search::VersionSearch;
use crate::sharing::{AffectedRepository, SharedData, Sharing, check_count, without_content};
use crate::sources::SourceReader;
use crate::wanted::WantedData;

/// Number of duplicates that are listed.
const DUPLICATES: usize = 1000;

pub(super) struct Finder<'a> {
    context: &'a Context,
    home: &'a RepositoryRecord,
    progress: &'a AtomicU64,
    /// The repository of each folder with uploads.
    pub(super) owners: HashMap<String, RepositoryName>,
    wanted: WantedData,
    /// The sizes and checksums of the selected data.
    contents: HashSet<(u64, String)>,
    /// The copies for which no path was found yet.
    unnamed: BTreeMap<DataId, CopiedData>,
    /// The repositories that store any of the data.
    storing: HashSet<RepositoryName>,
    /// The selected files that are not uploads, by address and size, and whether each has its ETag as its checksum. GC does not record
    /// links to them.
    foreign_files: HashMap<(String, u64), bool>,
    sharing: Sharing,
}

impl<'a> Finder<'a> {
    pub(super) fn new(context: &'a Context, home: &'a RepositoryRecord, progress: &'a AtomicU64) -> Self {
        Self {
            context,
            home,
            progress,
            owners: HashMap::new(),
            wanted: WantedData::default(),
            contents: HashSet::new(),
            unnamed: BTreeMap::new(),
            storing: HashSet::new(),
            foreign_files: HashMap::new(),
            sharing: Sharing::default(),
        }
    }

    fn add(&mut self, id: DataId, version: &DataVersion, is_copy: bool) -> Result<()> {
        let address = &version.address;
        let owner = upload_folder(address).and_then(|folder| self.owners.get(&folder)).cloned();
        self.storing.extend(owner.clone());
        if address != inline::PREFIX {
            if Address::parse(address).is_none() && !address.contains(Folder::Tables.key()) {
                let file = (address.clone(), version.size);
                *self.foreign_files.entry(file.clone()).or_insert(true) &= looks_like_etag(&version.checksum);
                self.sharing.imported_checksums.entry(file).or_default().insert(version.checksum.clone());
            }
            self.wanted.addresses.insert(address.clone());
        }
        if !version.checksum.is_empty() {
            self.wanted.checksums.insert(version.checksum.clone());
        }
        self.sharing.data.insert(id, SharedData { is_copy, owner, inline_copy: None });
        check_count(self.sharing.data.len(), limits::ERASED_FILES, "files")
    }

    pub(super) async fn add_with_copies(&mut self, selected: &[DataVersion]) -> Result<()> {
        let mut added = BTreeSet::new();
        for version in selected {
            let id = version.data(&self.home.storage_namespace).id();
            self.add(id, version, false)?;
            self.contents.insert((version.size, version.checksum.clone()));
            added.insert(id);
        }
        let selected = added.clone();
        while !added.is_empty() {
            let sources = std::mem::take(&mut added);
            for (_, id, copy) in copy_relatives(self.context, ErasedKey::Copy, &sources).await? {
                if !self.sharing.data.contains_key(&id) {
                    self.add(id, &copy.version(), true)?;
                    self.unnamed.insert(id, copy);
                    added.insert(id);
                }
            }
        }
        self.add_relatives(selected).await
    }

    /// Follows the records of copies up to all originals, and from each of those down again.
    async fn add_relatives(&mut self, mut copies: BTreeSet<DataId>) -> Result<()> {
        let Sharing { data, originals, siblings, .. } = &mut self.sharing;
        while !copies.is_empty() {
            for (_, id, original) in
                copy_relatives(self.context, ErasedKey::Original, &std::mem::take(&mut copies)).await?
            {
                if !data.contains_key(&id)
                    && originals.insert(id, (original.namespace.clone(), original.version())).is_none()
                {
                    copies.insert(id);
                }
            }
            check_count(originals.len(), limits::ERASED_FILES, "originals of copies")?;
        }
        let mut sources: BTreeSet<_> = originals.keys().copied().collect();
        while !sources.is_empty() {
            for (source, id, copy) in
                copy_relatives(self.context, ErasedKey::Copy, &std::mem::take(&mut sources)).await?
            {
                if !data.contains_key(&id) && !originals.contains_key(&id) && !siblings.contains_key(&id) {
                    let checksum =
                        originals.get(&source).unwrap_or_else(|| &siblings[&source]).1.checksum.clone();
                    siblings.insert(id, (copy.namespace.clone(), DataVersion { checksum, ..copy.version() }));
                    sources.insert(id);
                }
            }
            check_count(siblings.len(), limits::ERASED_FILES, "other copies of the same originals")?;
        }
        Ok(())
    }

    /// Adds what a repository has of the data, beside some versions that are `known`.
    pub(super) async fn search(
        &mut self,
        repository: &RepositoryRecord,
        known: &[DataVersion],
    ) -> Result<()> {
        let namespace = &*repository.storage_namespace;
        let is_home = repository.id == self.home.id;
        let is_affected = is_home
            || self.storing.contains(&repository.name)
            || self.unnamed.values().any(|copy| copy.namespace == namespace);
        if !is_affected && self.foreign_files.is_empty() && !self.may_borrow(repository).await? {
            return Ok(());
        }
        let ranges = self.context.ranges(repository).await?;
        let reader = SourceReader { context: self.context, repository, ranges, progress: self.progress };
        let elsewhere: usize = self.sharing.repositories.iter().map(|other| other.objects.len()).sum();
        let mut objects: BTreeSet<DataVersion> = known.iter().cloned().collect();
        let mut visit = |version: DataVersion| {
            let id = version.data(namespace).id();
            let file = (version.address.clone(), version.size);
            if let Some(checksums) = self.sharing.imported_checksums.get_mut(&file) {
                checksums.insert(version.checksum.clone());
            }
            // A link may claim any checksum, so only two different ETags show that a file was replaced.
            let has_etag = self.foreign_files.get(&file);
            if has_etag.is_some_and(|has_etag| !has_etag || !looks_like_etag(&version.checksum)) {
                self.sharing.data.entry(id).or_default();
            }
            if let Some(data) = self.sharing.data.get_mut(&id) {
                data.inline_copy = inline::data(&version.address).map(|bytes| inline::copy_name(&bytes));
                self.unnamed.remove(&id);
                objects.insert(without_content(version));
            } else if is_home
                && self.sharing.duplicates.len() < DUPLICATES
                && self.contents.contains(&(version.size, version.checksum.clone()))
            {
                self.sharing.duplicates.insert(without_content(version));
            }
            check_count(elsewhere + objects.len(), limits::ERASED_OBJECTS, "versions of objects")
        };
        VersionSearch { reader: &reader, wanted: &self.wanted, visit: &mut visit }.run().await?;
        if objects.is_empty() && !is_affected {
            return Ok(());
        }
        if is_home {
            let moved = reader.moved_versions(&self.sharing.duplicates).await?;
            self.sharing.duplicates.extend(moved);
        }
        let moved = reader.moved_versions(&objects).await?;
        objects.extend(moved);
        let objects: Vec<_> = objects.into_iter().collect();
        let refs = reader.holding_refs(&objects).await?;
        self.sharing.repositories.push(AffectedRepository { repository: repository.clone(), objects, refs });
        Ok(())
    }

    /// Asks the list of what a repository has imported or linked, which GC keeps.
    async fn may_borrow(&self, repository: &RepositoryRecord) -> Result<bool> {
        if self.wanted.addresses.is_empty() {
            return Ok(false);
        }
        let snapshot = self.context.snapshot().await?;
        let markers = [GcKey::BorrowedComplete, GcKey::Restored].map(|kind| kind.key(&repository.id, &[]));
        let markers = snapshot.get_many(&markers).await?;
        // A repository that has had a reflog from its start has had the list too.
        let is_complete = markers[0].is_some()
            || (markers[1].is_none()
                && matches!(ReflogSpan::load(&snapshot, repository).await?, ReflogSpan::Whole));
        let mut rows = scan_rows(&snapshot, GcKey::Borrowed.range(&repository.id));
        while is_complete && let Some((key, _)) = rows.try_next().await? {
            let prefix = String::from_utf8_lossy(gc::parse_subject(&key)?).into_owned();
            if self
                .wanted
                .addresses
                .range(prefix.clone()..)
                .next()
                .is_some_and(|next| next.starts_with(&prefix))
            {
                return Ok(true);
            }
        }
        Ok(!is_complete)
    }

    /// Gives each copy without a path to its repository. A file of a deleted one is listed under the first.
    pub(super) fn finish(mut self) -> Sharing {
        let repositories = &mut self.sharing.repositories;
        for copy in self.unnamed.into_values() {
            let version = copy.version();
            let own =
                repositories.iter().position(|found| *found.repository.storage_namespace == copy.namespace);
            if own.is_some() || version.address != inline::PREFIX {
                repositories[own.unwrap_or(0)].objects.push(version);
            }
        }
        self.sharing
    }
}

/// Returns the folder of a repository in which a file would be, if its address has the form of an upload or of a table's file.
fn upload_folder(address: &str) -> Option<String> {
    if let Some((namespace, _)) = address.split_once(Folder::Tables.key()) {
        return Some(format!("{namespace}_braid/"));
    }
    Address::parse(address).map(|(place, _)| format!("{place}data/"))
}
