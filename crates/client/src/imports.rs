//! Calls about imports of objects that are already in a bucket.

use braid_types::{Error, ImportId, RepositoryName};
use braid_wire::{CancelImport, GetImport, Import, ListImports, rpc};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Returns the current state of an import.
    ///
    /// # Errors
    /// `import_not_found`.
    pub async fn get_import(&self, repository: &RepositoryName, id: ImportId) -> Result<Import, Error> {
        let request = GetImport { repository: repository.clone(), id };
        self.call(rpc::GET_IMPORT, request).await
    }

    /// Streams all running and recently ended imports of a repository, ordered by id.
    pub fn imports(&self, repository: &RepositoryName) -> Entries<Import> {
        let repository = repository.clone();
        self.pages(
            |import: &Import| import.id,
            move |client, page_token| {
                let request = ListImports { repository: repository.clone(), page_size: None, page_token };
                async move { client.list_imports(request).await }
            },
        )
    }

    /// Cancels an import before it changes anything.
    ///
    /// # Errors
    /// `import_over` if it has finished or failed, `import_not_found`.
    pub async fn cancel_import(&self, repository: &RepositoryName, id: ImportId) -> Result<Import, Error> {
        let request = CancelImport { repository: repository.clone(), id };
        self.call(rpc::CANCEL_IMPORT, request).await
    }
}
