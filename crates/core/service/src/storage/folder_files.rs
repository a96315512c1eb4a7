//! The files in a folder of a storage namespace.

use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::FileStore;
use braid_objects::{MAX_PAGE, ObjectError, ObjectStore, PutOptions};
use braid_types::Result;
use bytes::Bytes;

use crate::storage::store_error::store_error;

pub(crate) struct FolderFiles {
    pub(crate) store: Arc<dyn ObjectStore>,
    pub(crate) folder: &'static str,
}

impl FolderFiles {
    fn key(&self, name: &str) -> String {
        [self.folder, name].concat()
    }
}

#[boxed]
impl FileStore for FolderFiles {
    async fn read(&self, name: &str, span: Range<u64>) -> Result<Bytes> {
        match self.store.get(&self.key(name), Some(span.into())).await {
            Err(
                ObjectError::NotFound { .. } | ObjectError::InvalidRange { .. } | ObjectError::Damaged { .. },
            ) => Ok(Bytes::new()),
            read => read.map_err(|error| store_error(&error, name)),
        }
    }

    async fn write(&self, name: &str, content: Bytes) -> Result<()> {
        self.store
            .put(&self.key(name), content, PutOptions::default())
            .await
            .map(drop)
            .map_err(|error| store_error(&error, name))
    }

    async fn list(&self) -> Result<Vec<String>> {
        let (mut names, mut after) = (Vec::new(), None);
        loop {
            let page = self.store.list(self.folder, after.as_deref(), MAX_PAGE).await;
            let page = page.map_err(|error| store_error(&error, self.folder))?;
            names.extend(
                page.items.iter().filter_map(|file| file.key.strip_prefix(self.folder)).map(str::to_owned),
            );
            after = page.next;
            if after.is_none() {
                return Ok(names);
            }
        }
    }

    #[expect(clippy::disallowed_methods, reason = "the catalog calls this only with a permit")]
    async fn delete(&self, names: &[String]) -> Result<()> {
        let keys: Vec<_> = names.iter().map(|name| self.key(name)).collect();
        let failed = |error: ObjectError| store_error(&error, error.key());
        self.store.delete_many(&keys).await.map_err(failed)?.all_gone().map_err(failed)
    }
}
