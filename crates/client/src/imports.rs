//! Calls about imports of objects that are already in a bucket.

use braid_types::{Error, ImportId, RepositoryName};
use braid_wire::{
    CancelImport, GetImport, Import, ImportReport, ListImports, Page, StartImportWithOptions, rpc,
};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Starts an import in the background. Takes a [`StartImport`](crate::StartImport), or the result of one
    /// of its methods.
    ///
    /// # Errors
    /// `invalid_argument` if a source cannot be imported, `limit_exceeded`, `protected_branch`.
    pub async fn start_import(&self, request: impl Into<StartImportWithOptions>) -> Result<Import, Error> {
        self.call(rpc::START_IMPORT, request.into()).await
    }

    /// Like [`start_import`](Self::start_import), with the report of an import that has finished at once.
    pub async fn start_import_with_report(
        &self,
        request: StartImportWithOptions,
    ) -> Result<ImportReport, Error> {
        self.call(rpc::START_IMPORT, request).await
    }

    /// Returns the current state of an import.
    ///
    /// # Errors
    /// `import_not_found`.
    pub async fn get_import(&self, repository: &RepositoryName, id: ImportId) -> Result<Import, Error> {
        let request = GetImport { repository: repository.clone(), id };
        self.call(rpc::GET_IMPORT, request).await
    }

    /// Like [`get_import`](Self::get_import), with what a finished import did to the objects that were there.
    pub async fn get_import_report(
        &self,
        repository: &RepositoryName,
        id: ImportId,
    ) -> Result<ImportReport, Error> {
        self.call(rpc::GET_IMPORT, GetImport { repository: repository.clone(), id }).await
    }

    /// Lists a page of a repository's imports.
    pub async fn list_imports(&self, request: ListImports) -> Result<Page<Import>, Error> {
        self.call(rpc::LIST_IMPORTS, request).await
    }

    /// Streams all running and recently ended imports of a repository, ordered by id.
    pub fn imports(&self, repository: &RepositoryName) -> Entries<Import> {
        let repository = repository.clone();
        self.pages(move |client, page_token| {
            let request = ListImports { repository: repository.clone(), page_size: None, page_token };
            async move { client.list_imports(request).await }
        })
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
