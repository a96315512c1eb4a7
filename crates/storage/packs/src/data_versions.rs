//! The data that paths have had. Path packs, relocation packs and the added directories together name all data of all packed commits.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::erasure::DataRef;
use braid_types::{AddressType, Entry, Result};
use parquet::data_type::ByteArray;

use crate::expansion::Expansion;
use crate::manifest::files;
use crate::path_row::PathRow;
use crate::relocation_row::RelocationRow;
use crate::run::Row;
use crate::{Packs, PathSpan, PrefixRow, Trees};

/// Data that a path has or has had.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DataVersion {
    /// The path.
    pub path: String,
    /// The physical address; empty if GC has cleared the entry. Only in packs can it be relative.
    pub address: String,
    /// The size in bytes.
    pub size: u64,
    /// The entry's checksum.
    pub checksum: String,
}

impl DataVersion {
    /// Returns the data of an entry, with its address as it is stored.
    pub fn new(path: &[u8], Entry { address, size, checksum, .. }: Entry) -> Self {
        Self { path: String::from_utf8_lossy(path).into_owned(), address, size, checksum }
    }

    /// Returns its data, for the repository in this storage namespace. The address must not be relative.
    pub fn data<'a>(&'a self, namespace: &'a str) -> DataRef<'a> {
        let Self { address, size, checksum, .. } = self;
        DataRef { namespace, address_type: AddressType::Full, address, size: *size, checksum }
    }
}

pub(crate) fn text(bytes: &ByteArray) -> String {
    String::from_utf8_lossy(bytes.data()).into_owned()
}

impl Packs {
    /// Returns the names of the path packs and the relocation packs.
    pub fn files_with_data(&self) -> Vec<&str> {
        files(&self.manifest.paths).chain(files(&self.manifest.relocations)).map(|file| &*file.name).collect()
    }

    /// Returns the files and numbers of the row groups that may have data of these paths.
    #[boxed]
    pub async fn groups_with_paths(&self, spans: &[PathSpan]) -> Result<BTreeSet<(Arc<str>, usize)>> {
        let mut found = BTreeSet::new();
        for span in spans {
            let mut groups = self.cache.path_groups(&*self.store, &self.manifest.relocations, span).await?;
            for group in self.cache.path_groups(&*self.store, &self.manifest.paths, span).await? {
                let touches = self.cache.touches_in(&*self.store, group.clone()).await?;
                let first = touches.partition_point(|touch| *touch.path() < *span.start);
                if touches.get(first).is_some_and(|touch| span.reaches(touch.path())) {
                    groups.push(group);
                }
            }
            found.extend(groups.into_iter().map(|(footer, number)| (Arc::clone(&footer.name), number)));
        }
        Ok(found)
    }

    /// Returns the data in a row group of a file, and whether another group follows.
    #[boxed]
    pub async fn data_in_group(&self, name: &str, number: usize) -> Result<(Vec<DataVersion>, bool)> {
        let file = self.manifest.files().filter(|file| file.name == name).collect();
        let groups = self.cache.groups(&*self.store, file).await?;
        let Some((footer, _)) = groups.get(number) else { return Ok((Vec::new(), false)) };
        let group = Arc::clone(footer).group(&*self.store, number, usize::MAX).await?;
        let versions = match name.starts_with(RelocationRow::FOLDER) {
            true => RelocationRow::read(group)?.into_iter().map(|row| row.version).collect(),
            false => PathRow::read(group)?.iter().flat_map(PathRow::data_versions).collect(),
        };
        Ok((versions, number + 1 < groups.len()))
    }

    /// Gives `visit` the data of the paths in `span` that a prefix row stands for, until it returns `false`.
    #[boxed]
    pub async fn visit_directory(
        &self,
        trees: &dyn Trees,
        row: &PrefixRow,
        span: &PathSpan,
        visit: &mut (dyn FnMut(DataVersion) -> bool + Send),
    ) -> Result<()> {
        let span = span.intersection(&row.span());
        if !span.reaches(&span.start) {
            return Ok(());
        }
        let mut expansion = Expansion::open(self, trees, row, &span).await?;
        while let Some(change) = expansion.next().await? {
            if change.new.or(change.old).is_some_and(|entry| !visit(DataVersion::new(&change.path, entry))) {
                break;
            }
        }
        Ok(())
    }
}
