//! Noticing that earlier releases can no longer use the store, and beginning what has waited for that.

use braid_boxed::boxed;
use braid_types::{Capability, DataFormat, Result};

use crate::service::Service;

#[boxed]
impl Service {
    /// Returns the store's data format, and passes it on to the catalog.
    ///
    /// The background tasks call this, and so do the few requests whose result depends on the format. Other requests do not, because
    /// each call reads the store as long as an upgrade can raise its format.
    pub(crate) async fn data_format(&self) -> Result<DataFormat> {
        if self.catalog.data_format() < DataFormat::NEWEST {
            self.catalog.note_data_format(self.keys.data_format().await?);
        }
        Ok(self.catalog.data_format())
    }

    /// Begins all that the store's format allows. A failure is logged, and the next call tries again.
    pub(crate) async fn follow_data_format(&self) {
        self.begin_reflog().await;
        if let Err(error) = self.begin_shared_work().await {
            tracing::warn!(%error, "cannot check the data format of the store; the next run tries again");
        }
    }

    /// Returns whether background work is shared by repository, and begins that if the store's format allows it.
    pub(crate) async fn begin_shared_work(&self) -> Result<bool> {
        if !self.data_format().await?.allows(Capability::SharedWork) {
            return Ok(false);
        }
        let begin = || async {
            self.catalog.begin_shared_work().await?;
            self.audit.begin_shards().await
        };
        self.shared_work_begun.get_or_try_init(begin).await.map(|()| true)
    }

    /// Begins the reflog if the store's format allows it. A failure is logged, and the next call tries again.
    pub(crate) async fn begin_reflog(&self) {
        let begin = async {
            if !self.data_format().await?.allows(Capability::Reflog) {
                return Ok(());
            }
            self.reflog_begun.get_or_try_init(|| self.catalog.begin_reflog()).await.copied()
        };
        if let Err(error) = begin.await {
            tracing::warn!(%error, "cannot begin the reflog; the next run tries again");
        }
    }
}
