//! The pieces of files that a worker has in memory and on its disk.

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
use crate::file_reads::{FileReads, Place};
use crate::pieces::{Piece, PieceName, check_piece, join, pieces};
use crate::range_cache::{RangeCache, check_content};
use crate::turnover::Turnover;

/// Files that are read from the object store at once: they are in memory beside what is kept.
const READ_AT_ONCE: usize = 32;

/// Pieces that one reader takes from the disk at a time.
const FOUND_AT_ONCE: usize = 8;

/// Of the pieces that come from the disk, one of so many is checked by its content. Each is checked by a checksum.
const SAMPLE: u64 = 16;

/// What is asked for of a file at the object store.
#[derive(Debug, Clone)]
pub(crate) enum Wanted {
    /// All of it.
    File,
    /// The end of a range.
    End,
    /// Pieces of a range that stand side by side.
    Pieces(Arc<TableIndex>, Vec<Piece>),
}

/// A part of a file, or all of it.
#[derive(Debug, Clone)]
pub(crate) struct Part {
    /// Where it starts in the file.
    pub(crate) at: u64,
    pub(crate) content: Bytes,
    /// The range's index.
    pub(crate) index: Option<Arc<TableIndex>>,
}

/// A piece that was looked for, and where it was.
pub(crate) type Found = Option<(Bytes, Place)>;

/// Pieces of files, by name.
pub(crate) struct KeptPieces {
    pub(crate) pieces: HybridCache<PieceName, Bytes>,
    pub(crate) reads: FileReads,
    turnover: Turnover,
    disk: Option<DiskSpace>,
    from_disk: AtomicU64,
    /// For files that are being read.
    places: Semaphore,
}

impl Wanted {
    /// The bytes that are asked for, as far as they tell one read of a file from another.
    pub(crate) fn span(&self) -> Range<u64> {
        match self {
            Self::File => 0..u64::MAX,
            Self::End => u64::MAX..u64::MAX,
            Self::Pieces(_, pieces) => pieces[0].span.start..pieces[pieces.len() - 1].span.end,
        }
    }
}

impl Part {
    /// These bytes of the file, which are in the part.
    pub(crate) fn slice(&self, span: &Range<u64>) -> Bytes {
        self.content.slice((span.start - self.at) as usize..(span.end - self.at) as usize)
    }
}

impl KeptPieces {
    /// Keeps pieces in a cache with room for so many bytes.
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

    /// Whether what is kept is lost soon.
    pub(crate) fn is_short(&self) -> bool {
        self.turnover.is_short()
    }

    /// All of a file, if all of it is kept.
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

    /// These bytes out of the pieces that they are in, which were all found.
    pub(crate) fn answer(
        &self,
        pieces: &[Piece],
        found: impl IntoIterator<Item = (Bytes, Place)>,
        span: &Range<u64>,
    ) -> Bytes {
        let (contents, places): (Vec<_>, Vec<_>) = found.into_iter().unzip();
        self.reads.count(places.into_iter().max().unwrap_or(Place::Memory));
        join(pieces, contents, span)
    }

    /// The index of a range, if it is in memory or the range's end is kept.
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

    /// What is kept of these pieces of a range.
    pub(crate) async fn find(&self, id: &RangeId, index: &TableIndex, pieces: &[Piece]) -> Vec<Found> {
        let find = async |piece: &Piece| {
            let (content, place) = self.get(piece.name).await?;
            if self.is_sample(place) {
                self.sound(piece.name, check_piece(id, index, piece, &content))?;
            }
            Some((content, place))
        };
        stream::iter(pieces).map(find).buffered(FOUND_AT_ONCE).collect().await
    }

    async fn get(&self, name: PieceName) -> Found {
        match self.pieces.get(&name).await {
            Ok(entry) => {
                let entry = entry?;
                let place = if entry.source() == Source::Disk { Place::Disk } else { Place::Memory };
                Some((entry.value().clone(), place))
            }
            Err(error) => {
                tracing::warn!(%error, "a file could not be read from the cache on the disk");
                None
            }
        }
    }

    /// Whether what came from here is to be checked.
    fn is_sample(&self, place: Place) -> bool {
        place == Place::Disk && self.from_disk.fetch_add(1, Ordering::Relaxed).is_multiple_of(SAMPLE)
    }

    /// What was read of a piece, unless it is damaged: then it is not kept any more.
    fn sound<T>(&self, name: PieceName, read: Result<T, TreeError>) -> Option<T> {
        let failed = |error| {
            tracing::error!(%error, "the cache on the disk is damaged; the file is read from the object store");
            self.pieces.remove(&name);
        };
        read.map_err(failed).ok()
    }

    /// Reads a part of a file from the object store, unless it has come meanwhile, and keeps it.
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
                // Another's read may just have ended.
                if let Some(content) = self.file(trees, file).await {
                    let index =
                        if let FileId::Range(id) = file { self.index(trees, &id).await } else { None };
                    return Ok(Part { at: 0, content, index });
                }
                trees.sound_file(file).await?
            }
        };
        self.reads.count(Place::Store);
        self.keep(file, &part, used);
        Ok(part)
    }

    /// Keeps the pieces of a file that are in this part of it.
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
                // What is kept must not hold on to the memory of its neighbours.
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
