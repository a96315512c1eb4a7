//! How a restored installation replaces its original.

use braid_boxed::boxed;
use braid_types::{Code, Error, Result};

use crate::context::Context;
use crate::load::load_repositories;
use crate::ownership::{OWNER_FILE, load_ownership};
use crate::record::Row;
use crate::record::ownership::{self, Ownership};
use crate::storage::Folder;

const SUBJECT: &str = "backup";

impl Context {
    /// Puts an installation on standby whose rows were just restored.
    pub(super) async fn enter_standby(&self) -> Result<()> {
        let ownership = Ownership { id: u64::from_be_bytes(self.random().bytes()).max(1), is_standby: true };
        self.write_rows(vec![(ownership::key(), Some(ownership.to_row()))]).await
    }

    /// Makes this installation the only one that deletes in the storage namespaces and backups that it knows.
    #[boxed]
    pub async fn take_over(&self) -> Result<()> {
        let snapshot = self.snapshot().await?;
        let ownership = load_ownership(&snapshot).await?;
        if ownership == Ownership::default() {
            let message = "this installation was not restored from a backup, so it takes nothing over";
            return Err(Error::new(Code::PreconditionFailed, SUBJECT, message));
        }
        let repositories = load_repositories(&snapshot)
            .await?
            .into_iter()
            .map(|repository| repository.storage_namespace.to_string());
        for namespace in repositories.chain(self.backups().await?.into_iter().map(|backup| backup.location)) {
            self.parts
                .storage
                .files(&namespace, Folder::Gc)?
                .write(OWNER_FILE, ownership.id.to_be_bytes().to_vec().into())
                .await?;
        }
        self.write_rows(vec![(ownership::key(), Some(Ownership { is_standby: false, ..ownership }.to_row()))])
            .await
    }
}
