//! The file pieces that a worker caches in memory and on disk.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_tree::{FileId, TableIndex, Tail, TreeError, open_range_index};
use braid_types::RangeId;
use bytes::Bytes;
use foyer::{HybridCache, HybridCacheProperties, Location, Source};
use futures::{StreamExt, stream};
use tokio::sync::Semaphore;

use crate::disk_space::DiskSpace;
use crate::file_cache::Use;
use crate::file_reads::{FileReads, ServingTier};
use crate::pieces::{Piece, PieceName, check_piece, join, pieces};
use crate::range_cache::{RangeCache, check_content};
use crate::turnover::Turnover;

/// Maximum number of concurrent reads from the object store. They use memory in addition to the cache.
const READ_AT_ONCE: usize = 32;

/// Maximum number of pieces that one reader loads from the disk concurrently.
const FOUND_AT_ONCE: usize = 8;

/// One in this many pieces read from the disk has its content verified. Every piece has its checksum
/// verified.
const SAMPLE: u64 = 16;

/// The part of a file to read from the object store.
#[derive(Debug, Clone)]
pub(crate) enum Wanted {
    /// The whole file.
    File,
    /// The tail of a range.
    End,
    /// Adjacent pieces of a range.
    Pieces(Arc<TableIndex>, Vec<Piece>),
}

/// A part of a file, or all of it.
#[derive(Debug, Clone)]
pub(crate) struct Part {
    /// Offset in the file.
    pub(crate) at: u64,
    pub(crate) content: Bytes,
    /// The range's index.
    pub(crate) index: Option<Arc<TableIndex>>,
}

/// The result of looking up a piece: its content and the tier that held it.
pub(crate) type PieceLookup = Option<(Bytes, ServingTier)>;

/// Pieces of files, by name.
pub(crate) struct CachedPieces {
    pub(crate) pieces: HybridCache<PieceName, Bytes>,
    pub(crate) reads: FileReads,
    turnover: Turnover,
    disk: Option<DiskSpace>,
    from_disk: AtomicU64,
    /// Permits for reads from the object store.
    places: Semaphore,
}

impl Wanted {
    /// Returns a byte range that distinguishes this read from other reads of the file.
    pub(crate) fn span(&self) -> Range<u64> {
        match self {
            Self::File => 0..u64::MAX,
            Self::End => u64::MAX..u64::MAX,
            Self::Pieces(_, pieces) => pieces[0].span.start..pieces[pieces.len() - 1].span.end,
        }
    }
}

impl Part {
    /// Returns the bytes `span` of the file, which must lie within this part.
    pub(crate) fn slice(&self, span: &Range<u64>) -> Bytes {
        self.content.slice((span.start - self.at) as usize..(span.end - self.at) as usize)
    }
}

impl CachedPieces {
    /// Wraps a cache with a capacity of `room` bytes.
    pub(crate) fn new(pieces: HybridCache<PieceName, Bytes>, room: usize, disk: Option<DiskSpace>) -> Self {
        Self {
            pieces,
            reads: FileReads::default(),
            turnover: Turnover::new(room),
            disk,
            from_disk: AtomicU64::new(0),
            places: Semaphore::new(READ_AT_ONCE),
        }
    }

    /// Returns whether the cache is short of space, so that entries are evicted soon.
    pub(crate) fn is_short(&self) -> bool {
        self.turnover.is_short()
    }

    /// Returns a whole file, if all of it is cached.
    pub(crate) async fn file(&self, trees: &RangeCache, file: FileId) -> Option<Bytes> {
        if let FileId::Range(id) = file {
            let index = self.index(trees, &id).await?;
            let span = 0..index.file_len();
            let pieces = pieces(file, &index, &span);
            let found: Option<Vec<_>> = self.find(&id, &index, &pieces).await.into_iter().collect();
            return Some(self.answer(&pieces, found?, &span));
        }
        let name = PieceName::end(file);
        let (content, place) = self.get(name).await?;
        if self.is_sample(place) {
            self.sound(name, check_content(file, content.clone()).await)?;
        }
        self.reads.count(place);
        Some(content)
    }

    /// Assembles the bytes `span` from the pieces that cover them, which must all have been found.
    pub(crate) fn answer(
        &self,
        pieces: &[Piece],
        found: impl IntoIterator<Item = (Bytes, ServingTier)>,
        span: &Range<u64>,
    ) -> Bytes {
        let (contents, places): (Vec<_>, Vec<_>) = found.into_iter().unzip();
        self.reads.count(places.into_iter().max().unwrap_or(ServingTier::Memory));
        join(pieces, contents, span)
    }

    /// Returns the index of a range, if it is in memory or the range's tail is cached.
    pub(crate) async fn index(&self, trees: &RangeCache, id: &RangeId) -> Option<Arc<TableIndex>> {
        if let Some(index) = trees.known_index(id) {
            return Some(index);
        }
        let name = PieceName::end((*id).into());
        let (end, _) = self.get(name).await?;
        match self.sound(name, open_range_index(id, end, None))? {
            Tail::Opened(index) => Some(trees.know_index(id, index)),
            Tail::Short { .. } => None,
        }
    }

    /// Looks up these pieces of a range in the cache.
    pub(crate) async fn find(&self, id: &RangeId, index: &TableIndex, pieces: &[Piece]) -> Vec<PieceLookup> {
        let find = async |piece: &Piece| {
            let (content, place) = self.get(piece.name).await?;
            if self.is_sample(place) {
                self.sound(piece.name, check_piece(id, index, piece, &content))?;
            }
            Some((content, place))
        };
        stream::iter(pieces).map(find).buffered(FOUND_AT_ONCE).collect().await
    }

    async fn get(&self, name: PieceName) -> PieceLookup {
        // foyer spawns a task for each miss, which is safe only on the runtime that a disk has.
        if self.disk.is_none() {
            return self.pieces.memory().get(&name).map(|entry| (entry.value().clone(), ServingTier::Memory));
        }
        match self.pieces.get(&name).await {
            Ok(entry) => {
                let entry = entry?;
                let place =
                    if entry.source() == Source::Disk { ServingTier::Disk } else { ServingTier::Memory };
                Some((entry.value().clone(), place))
            }
            Err(error) => {
                tracing::warn!(%error, "cannot read a file from the disk cache");
                None
            }
        }
    }

    /// Returns whether to verify a piece that came from `place`.
    fn is_sample(&self, place: ServingTier) -> bool {
        place == ServingTier::Disk && self.from_disk.fetch_add(1, Ordering::Relaxed).is_multiple_of(SAMPLE)
    }

    /// Returns the value read from a piece. If the piece is corrupt, evicts it and returns `None`.
    fn sound<T>(&self, name: PieceName, read: Result<T, TreeError>) -> Option<T> {
        let failed = |error| {
            tracing::error!(%error, "the disk cache is damaged; reading the file from the object store");
            self.pieces.remove(&name);
        };
        read.map_err(failed).ok()
    }

    /// Reads a part of a file from the object store and caches it, unless it was cached in the meantime.
    pub(crate) async fn fill(
        &self,
        trees: &RangeCache,
        file: FileId,
        wanted: Wanted,
        used: Use,
    ) -> Result<Part, TreeError> {
        let _place = self.places.acquire().await;
        let part = match (file, wanted) {
            (FileId::Range(id), Wanted::End) => trees.sound_end(&id).await?,
            (FileId::Range(id), Wanted::Pieces(index, pieces)) => {
                trees.sound_pieces(&id, &index, &pieces).await?
            }
            _ => {
                // Another read may have just finished.
                if let Some(content) = self.file(trees, file).await {
                    let index =
                        if let FileId::Range(id) = file { self.index(trees, &id).await } else { None };
                    return Ok(Part { at: 0, content, index });
                }
                trees.sound_file(file).await?
            }
        };
        self.reads.count(ServingTier::Store);
        self.keep(file, &part, used);
        Ok(part)
    }

    /// Caches the pieces of a file that lie within `part`.
    pub(crate) fn keep(&self, file: FileId, part: &Part, used: Use) {
        let skips_disk = used == Use::Scan || self.disk.as_ref().is_some_and(DiskSpace::is_full);
        let location = if skips_disk { Location::InMem } else { Location::Default };
        let all = part.at..part.at + part.content.len() as u64;
        let Some(index) = &part.index else {
            return self.insert(PieceName::end(file), part.content.clone(), location);
        };
        for piece in pieces(file, index, &all) {
            if piece.span == all {
                self.insert(piece.name, part.content.clone(), location);
            } else if all.start <= piece.span.start && piece.span.end <= all.end {
                // Copy, so that a cached piece does not pin the memory of its neighbours.
                self.insert(piece.name, Bytes::copy_from_slice(&part.slice(&piece.span)), location);
            }
        }
    }

    fn insert(&self, name: PieceName, content: Bytes, location: Location) {
        self.turnover.add(content.len());
        let properties = HybridCacheProperties::default().with_location(location);
        self.pieces.insert_with_properties(name, content, properties);
    }
}
