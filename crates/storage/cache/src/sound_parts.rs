//! Verified reads of file parts, for callers that cache them in their stored form.

use std::sync::Arc;

use braid_tree::{FileId, TableIndex, TreeError};
use braid_types::RangeId;

use crate::kept_pieces::Part;
use crate::pieces::{Piece, check_piece, end_of};
use crate::range_cache::{RangeCache, check_content};
use crate::source::SoundRead;

impl RangeCache {
    /// Reads a whole file and verifies it against its name.
    pub(crate) async fn sound_file(&self, file: FileId) -> Result<Part, TreeError> {
        let mut read = SoundRead::new(&self.source, file);
        loop {
            let content = match read.source().whole(file, None).await {
                Ok(content) => check_content(file, content.clone()).await.map(|index| (content, index)),
                Err(error) => Err(error),
            };
            if let Some(content) = read.accept(content) {
                let (content, index) = content?;
                return Ok(Part { at: 0, content, index });
            }
        }
    }

    /// Reads the tail of a range.
    pub(crate) async fn sound_end(&self, id: &RangeId) -> Result<Part, TreeError> {
        let mut read = SoundRead::new(&self.source, (*id).into());
        loop {
            let Some(found) = read.accept(read.source().index(id, &self.memory.indexes.counters).await)
            else {
                continue;
            };
            let (index, tail) = found?;
            let index = self.know_index(id, index);
            let end = end_of((*id).into(), &index);
            let at = index.file_len() - tail.len() as u64;
            if end.span.start < at {
                return self.sound_pieces(id, &index, &[end]).await;
            }
            let content = tail.slice((end.span.start - at) as usize..);
            return Ok(Part { at: end.span.start, content, index: Some(index) });
        }
    }

    /// Reads one or more adjacent pieces of a range.
    pub(crate) async fn sound_pieces(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        pieces: &[Piece],
    ) -> Result<Part, TreeError> {
        let span = pieces[0].span.start..pieces[pieces.len() - 1].span.end;
        let mut read = SoundRead::new(&self.source, (*id).into());
        loop {
            let part = read.source().part(id, span.clone().into(), &self.memory.files.counters).await;
            let checked = part.and_then(|content| {
                let part = Part { at: span.start, content, index: Some(Arc::clone(index)) };
                let mut pieces = pieces.iter();
                pieces.try_for_each(|piece| check_piece(id, index, piece, &part.slice(&piece.span)))?;
                Ok(part)
            });
            if let Some(part) = read.accept(checked) {
                return part;
            }
        }
    }

    /// Returns the index of a range, if it is in memory.
    pub(crate) fn known_index(&self, id: &RangeId) -> Option<Arc<TableIndex>> {
        self.memory.indexes.get(&self.key(id.as_bytes()))
    }

    /// Caches the index of a range in memory.
    pub(crate) fn know_index(&self, id: &RangeId, index: TableIndex) -> Arc<TableIndex> {
        let index = Arc::new(index);
        self.memory.indexes.insert(self.key(id.as_bytes()), Arc::clone(&index));
        index
    }
}
