//! Running garbage collections in the background.

use std::sync::Arc;

use braid_catalog::{Abandoned, IdleBranch, RequestContext};
use braid_types::{Code, Error, GcState, RepositoryName};

use super::idle_branches::audit_expiry;
use crate::service::Service;
use crate::service::blocking::may_block;
use crate::service::periodic::count;

impl Service {
    /// Runs a collection until it ends or the process stops, in which case another process resumes it.
    pub(crate) fn spawn_collection(&self, repository: RepositoryName) {
        // The deletion of an idle branch passes checks and hooks like any other.
        let catalog = self.checkers.catalog(self.catalog.clone(), None);
        let store = Arc::clone(&self.namespaces);
        let audit = Arc::clone(&self.audit);
        let copies = self.inline_copies.clone();
        let run = async move {
            let ended = async {
                let on_expiry =
                    |branch: &IdleBranch, by: &RequestContext| audit_expiry(&audit, &repository, branch, by);
                let is_done_here = catalog.run_gc(&repository, &*store, &on_expiry).await?;
                if is_done_here {
                    copies.delete_expired(&catalog, &store, &catalog.repository(&repository).await?).await?;
                    // A failure that a retry cannot fix ends the run, and is only in its status.
                    let status = catalog.gc_status(&repository).await?;
                    if status.state == GcState::Failed {
                        return Err(Error::new(Code::Internal, "gc", status.note.unwrap_or_default()));
                    }
                }
                Ok::<_, Error>(is_done_here)
            };
            let ended = ended.await;
            count("gc", ended.as_ref().copied());
            if let Err(error) = ended {
                tracing::warn!(%repository, %error, "garbage collection did not finish; see `braid gc status`");
            }
        };
        tokio::spawn(self.shutdown.draining.clone().run_until_cancelled_owned(may_block(Box::pin(run))));
    }

    /// Takes over the collections and the deletions of data that have no run.
    pub(crate) async fn resume_collections(&self) -> Result<(), Error> {
        for job in self.catalog.collections_to_run().await? {
            match job {
                Abandoned::Collection(repository) => self.spawn_collection(repository),
                Abandoned::Deletion(repository) => self.spawn_deletion(repository),
            }
        }
        Ok(())
    }

    fn spawn_deletion(&self, repository: RepositoryName) {
        let catalog = self.catalog.clone();
        let store = Arc::clone(&self.namespaces);
        let run = async move {
            if let Err(error) = catalog.resume_deletion(&repository, &*store).await {
                tracing::warn!(%repository, %error, "the deletion of data did not finish; see `braid job list`");
            }
        };
        tokio::spawn(self.shutdown.draining.clone().run_until_cancelled_owned(run));
    }
}
