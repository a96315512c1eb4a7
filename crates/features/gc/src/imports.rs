//! What a sweep [leaves to running imports](crate::imported_files).

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_feature_exchange::ImportRecord;
use braid_gc::Ledger;
use braid_tree::FileId;
use braid_types::Result;

use crate::borrowers::Borrowed;
use crate::imported_files::{ImportedAddresses, find_files_of_imports};
use crate::job::LeasedCollection;

/// The garbage that stays.
pub(super) struct SparedGarbage {
    pub(super) files: HashSet<FileId>,
    pub(super) objects: ImportedAddresses,
}

impl LeasedCollection<'_> {
    /// `imports` are those of the repository. They and `borrowed` must have been read after the sweep's barrier.
    #[boxed]
    pub(super) async fn spare_imports(
        &self,
        imports: &[ImportRecord],
        borrowed: &Borrowed,
        ledger: &Ledger,
        cutoff: i64,
    ) -> Result<SparedGarbage> {
        let mut spared = SparedGarbage { files: HashSet::new(), objects: borrowed.imported.clone() };
        let mut own = ImportedAddresses::default();
        for import in imports.iter().filter(|import| import.is_running()) {
            own.add(&import.sources);
            spared.objects.add(&import.sources);
        }
        let mut importer = borrowed.importer.as_ref();
        if !own.is_empty() {
            importer = Some(&self.repository.name);
            let due = ledger.due_files(cutoff).await?.iter().map(|file| file.id).collect();
            spared.files = find_files_of_imports(self.context, &self.repository, own, due, self).await?;
        }
        if let Some(importer) = importer {
            self.add_note(&format!("what the running import in repository '{importer}' may need was kept"));
        }
        Ok(spared)
    }
}
