//! Marking, which updates the ledger from the roots and from the uploads that are in no tree.

use std::collections::HashSet;
use std::sync::Arc;

use braid_catalog::extend::{
    Context, GcDeadline, GcKey, GcRecord, Reads, Row, gc, load_row, refuse_overlap, scan_all,
};
use braid_catalog::{Folder, RepositoryRecord};
use braid_gc::{Address, Ledger, Partition, Pins, Progress, Scope, Sources, Update};
use braid_tree::FileId;
use braid_types::{CLOCK_SKEW, MetarangeId, Result, Time, xid};
use bytes::Bytes;

use crate::GcStore;
use crate::borrowers::{Borrowed, tree_reader};
use crate::latest_dump::LatestDump;
use crate::memory::{count_buffer_rows, wait_for_gc_memory};
use crate::roots::Roots;
use crate::staged::StagedScan;
use crate::tasks::MarkedNamespace;

/// The folders of trees in a storage namespace.
const TREES: [&str; 2] = [FileId::LAKEFS_FOLDER, FileId::PAGES_FOLDER];

/// Marks one repository, for a run or a plan.
pub(super) struct Marker<'a> {
    context: &'a Context,
    repository: &'a RepositoryRecord,
    pub(super) store: &'a dyn GcStore,
    progress: &'a dyn Progress,
    /// The upload locations, starting with the storage namespace.
    pub(super) places: Arc<[String]>,
    /// Start time in Unix seconds, used for all expiries and condemnations.
    pub(super) now: i64,
    /// Objects that were written before this time may belong to an earlier repository, which may yet be restored.
    pub(super) own_since: i64,
    /// Whether the repository had no ledger, as after any kind of restore.
    pub(super) is_first_run: bool,
    pub(super) borrowed: Borrowed,
    pub(super) dump: LatestDump,
}

pub(super) async fn load_gc(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<GcRecord> {
    Ok(load_row(reads, &GcKey::State.key(&repository.id, &[])).await?.unwrap_or_default())
}

impl<'a> Marker<'a> {
    /// Returns the marker and the stored ledger.
    pub(super) async fn open(
        context: &'a Context,
        repository: &'a RepositoryRecord,
        store: &'a dyn GcStore,
        progress: &'a dyn Progress,
    ) -> Result<(Self, Ledger)> {
        store.check_holder(&repository.storage_namespace).await?;
        let folders = store.own_places(&repository.storage_namespace)?;
        let places =
            folders.iter().filter_map(|folder| folder.strip_suffix("data/")).map(str::to_owned).collect();
        let snapshot = context.snapshot().await?;
        refuse_overlap(context, &snapshot, &repository.storage_namespace).await?;
        let manifest = load_gc(&snapshot, repository).await?.ledger;
        let margin =
            snapshot.get(&GcKey::Predecessor.key(&repository.id, &[])).await?.map_or(0, |_| CLOCK_SKEW);
        let ledger = Ledger::open(
            context.files(repository, Folder::Gc)?,
            manifest,
            context.random(),
            count_buffer_rows(context),
        );
        Ok((
            Self {
                context,
                repository,
                store,
                progress,
                places,
                now: context.now().seconds,
                own_since: repository.created.seconds + margin,
                is_first_run: ledger.manifest.is_new(),
                borrowed: Borrowed::default(),
                dump: LatestDump::default(),
            },
            ledger,
        ))
    }

    /// Fails unless the object store confirms this node's clock, by which commits expire and quarantines end.
    pub(super) async fn check_clock(&self) -> Result<()> {
        self.context.check_time_in(&self.repository.storage_namespace, Time::from_seconds(self.now)).await
    }

    /// Updates the ledger. Returns the keys of the rows that are not needed once it is stored. The roots may be
    /// replaced with [later ones](StagedScan).
    pub(super) async fn mark(
        &mut self,
        ledger: &mut Ledger,
        roots: &mut Roots,
        full: bool,
    ) -> Result<Vec<Bytes>> {
        // Read from the snapshot first: it may expire before the rest is done.
        let uploading = roots.multipart_uploads().await?;
        let partitions = self.closed_partitions(roots, &uploading).await?;
        let (mut done, dropped): (Vec<_>, Vec<_>) = self.noted_trees(roots).await?.into_iter().unzip();
        let _memory = wait_for_gc_memory(self.context, self.progress).await?;
        let mut pins = self.pin_staged(ledger, roots).await?;
        self.borrowed.search(self.context, self.repository, &self.places, self.progress).await?;
        self.dump
            .search(self.context, self.repository, &roots.graph, self.progress, &mut self.borrowed.pins)
            .await?;
        pins.extend(&self.borrowed.pins);
        uploading.into_iter().for_each(|address| pins.insert(address));

        let listed = (!full && !ledger.manifest.is_new()).then_some(&partitions[..]);
        // A new ledger has no dates to correct.
        let dropped = if ledger.manifest.is_new() { &[] } else { &dropped[..] };
        Box::pin(self.update(ledger, roots, &pins, listed, dropped)).await?;
        done.extend(partitions.iter().map(|partition| GcKey::Partition.key(&self.repository.id, partition)));
        done.append(&mut self.borrowed.forgotten);
        Ok(done)
    }

    async fn pin_staged(&self, ledger: &Ledger, roots: &mut Roots) -> Result<Pins> {
        let mut pins = Pins::default();
        let mut scan = StagedScan::new(self.context, self.repository, self.progress, roots);
        loop {
            let mut pin = |address: &str| {
                Address::parse(address).into_iter().for_each(|(_, address)| pins.insert(address));
            };
            if !scan.visit_page(&mut pin).await? {
                return Ok(pins);
            }
            pins.spill_if_full(ledger).await?;
        }
    }

    /// Returns the trees that have been roots without a commit since the previous mark, each with the key of its row.
    async fn noted_trees(&self, roots: &Roots) -> Result<Vec<(Bytes, MetarangeId)>> {
        scan_all(&roots.snapshot, GcKey::UncommittedTree.range(&self.repository.id), |key, _| {
            let subject: [u8; 40] = gc::parse_subject(key)?;
            Ok((key.clone(), MetarangeId::from_slice(&subject[..32]).expect("an id has 32 bytes")))
        })
        .await
    }

    /// Returns the registered partitions that receive no more objects.
    async fn closed_partitions(&self, roots: &Roots, uploading: &[Address]) -> Result<Vec<Partition>> {
        let range = GcKey::Partition.range(&self.repository.id);
        let all: Vec<(Partition, _)> = scan_all(&roots.snapshot, range, |key, row| {
            Ok((gc::parse_subject(key)?, GcDeadline::from_row(row)?))
        })
        .await?;
        let open: HashSet<_> = uploading.iter().map(|address| address.partition()).collect();
        Ok(all
            .into_iter()
            .filter(|(partition, end)| end.time <= self.now && !open.contains(partition))
            .map(|(partition, _)| partition)
            .collect())
    }

    /// Lists the partitions, or with `None` everything.
    async fn update(
        &self,
        ledger: &mut Ledger,
        roots: &Roots,
        pins: &Pins,
        partitions: Option<&[Partition]>,
        dropped: &[MetarangeId],
    ) -> Result<()> {
        let reader = tree_reader(self.context, self.repository).await?;
        let namespace = MarkedNamespace {
            context: self.context,
            store: self.store,
            namespace: &self.repository.storage_namespace,
            own_since: self.own_since,
        };
        let scope = Scope {
            sources: Sources { reader: &reader, listing: &namespace },
            workers: &namespace,
            progress: self.progress,
            places: Arc::clone(&self.places),
            reuses: &self.borrowed.reuses,
            now: self.now,
            grace: self.grace(),
        };
        let mut update = Update::begin(ledger, scope, &roots.trees(), &roots.neighbours()).await?;
        update.found_dropped_trees(dropped).await?;
        let folders = match partitions {
            Some(partitions) => {
                partitions.iter().map(|partition| format!("data/{}/", xid::encode(*partition))).collect()
            }
            None => {
                for trees in TREES {
                    self.list_trees(&mut update, &format!("{}{trees}", self.places[0])).await?;
                }
                vec!["data/".to_owned()]
            }
        };
        let folders = self
            .places
            .iter()
            .flat_map(|place| folders.iter().map(move |folder| format!("{place}{folder}")))
            .collect();
        update.list_uploads(folders).await?;
        update.finish(pins).await
    }

    pub(super) fn grace(&self) -> i64 {
        self.context.settings.upload_grace.as_secs().cast_signed()
    }

    async fn list_trees(&self, update: &mut Update<'_>, folder: &str) -> Result<()> {
        let mut after: Option<String> = None;
        loop {
            let mut page = self.store.list(folder, after.as_deref()).await?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.address.clone());
            page.retain(|found| (self.own_since..=self.now - self.grace()).contains(&found.mtime.seconds));
            let ids: Vec<_> =
                page.iter().filter_map(|found| found.address[folder.len()..].parse().ok()).collect();
            update.found_files(&ids).await?;
            self.progress.step(0).await?;
        }
    }
}
