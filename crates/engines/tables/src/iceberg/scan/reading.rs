//! Reads the manifests of a version a few at a time, so that memory does not grow with the table.

use braid_types::Result;

use crate::error::too_large;
use crate::iceberg::contents::MANIFEST_BYTES;
use crate::iceberg::file_changes::{Files, Manifests};
use crate::iceberg::manifest::Manifest;
use crate::iceberg::manifest_list::Listed;
use crate::iceberg::table::TableMetadata;

/// Up to this many manifests are held together, if their stored size is below that. A larger one is held alone.
const HELD_MANIFESTS: usize = 16;
const HELD_BYTES: i64 = 2 << 20;
/// The most that one reading decodes.
const DECODED_BYTES: u64 = 4 << 30;

/// A version of a table, and the list of its manifests.
pub(super) struct Version<'a> {
    files: &'a dyn Files,
    pub(super) table: &'a TableMetadata,
    pub(super) list: Vec<Listed>,
}

impl<'a> Version<'a> {
    pub(super) async fn open(files: &'a dyn Files, table: &'a TableMetadata) -> Result<Self> {
        let list = Manifests::new(files, table, MANIFEST_BYTES).list(table).await?;
        Ok(Self { files, table, list })
    }

    /// Gives some of its manifests in their order.
    pub(super) async fn read(
        &self,
        mut wanted: &[&Listed],
        on_manifest: &mut (dyn FnMut(&Manifest, &Listed) -> Result<()> + Send),
    ) -> Result<()> {
        let mut decoded = 0;
        while !wanted.is_empty() {
            let (group, rest) = wanted.split_at(held_together(wanted));
            let mut manifests = Manifests::new(self.files, self.table, MANIFEST_BYTES);
            manifests.load(group).await?;
            for listed in group {
                let manifest = manifests.get(listed)?;
                decoded += manifest.size() as u64;
                on_manifest(&manifest, listed)?;
            }
            if decoded > DECODED_BYTES {
                let limit = DECODED_BYTES >> 30;
                return Err(too_large(format_args!(
                    "more than {limit} GiB of its manifests are needed: compact it"
                )));
            }
            wanted = rest;
        }
        Ok(())
    }
}

fn held_together(manifests: &[&Listed]) -> usize {
    let mut bytes = 0_i64;
    let fitting = manifests.iter().take(HELD_MANIFESTS).take_while(|listed| {
        bytes = bytes.saturating_add(listed.length);
        bytes <= HELD_BYTES
    });
    fitting.count().max(1)
}
