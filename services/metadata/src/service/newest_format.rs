//! Noticing that earlier releases can no longer use the store.

use braid_boxed::boxed;
use braid_types::Result;

use crate::service::Service;

/// The data format from which background work is shared by repository.
const SHARED_WORK_FORMAT: u32 = 4;
/// The data format from which every server records the moves of refs, and reads a layer of several moves of directories.
const REFLOG_FORMAT: u32 = 5;

impl Service {
    /// Returns whether the store has data format 4 or a later one. The first time, turns on what needs that format.
    #[boxed]
    pub(crate) async fn follow_data_format(&self) -> Result<bool> {
        if !self.shared_work_begun.initialized()
            && self.keys.data_format().await?.is_none_or(|format| format < SHARED_WORK_FORMAT)
        {
            return Ok(false);
        }
        let begin = || async {
            self.catalog.use_newest_format().await?;
            self.audit.use_newest_format().await
        };
        self.shared_work_begun.get_or_try_init(begin).await.map(|()| true)
    }

    /// Begins the reflog and the rest of data format 5, unless an earlier release can still use the store. A failure is logged, and the
    /// next call tries again.
    ///
    /// The background tasks call this, and so do the few requests whose result depends on the format. Other requests do not, because
    /// until the store is upgraded each call reads it.
    #[boxed]
    pub(crate) async fn follow_format_5(&self) {
        let begin = async {
            if self.reflog_begun.initialized()
                || self.keys.data_format().await?.is_some_and(|format| format < REFLOG_FORMAT)
            {
                return Ok(());
            }
            self.catalog.use_format_5();
            self.reflog_begun.get_or_try_init(|| self.catalog.begin_reflog()).await.copied()
        };
        if let Err(error) = begin.await {
            tracing::warn!(%error, "cannot begin the reflog; the next run tries again");
        }
    }
}
