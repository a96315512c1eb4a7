//! Shorthand calls that run the clean-up on the test repository `lake`.

use braid_catalog::extend::{Lease, RepositoryJob as _};
use braid_catalog::testing::lake::Lake;
use braid_types::Result;
use easy_ext::ext;

use crate::clean_up::{CleanUpReport, clean_up, find_clean_up_jobs};

#[ext(LakeWithAdmin)]
pub(crate) impl Lake {
    /// Runs the clean-up, which no other node may hold.
    async fn clean_up(&self) -> CleanUpReport {
        clean_up(&self.catalog).await.unwrap().expect("no other node has the lease")
    }

    /// Does the clean-up that is due, under a lease that was taken before.
    async fn clean_up_under(&self, lease: &Lease) -> Result<()> {
        let report = parking_lot::Mutex::default();
        let [job] = &find_clean_up_jobs(&self.catalog, &report).await?.0[..] else {
            panic!("one repository is due")
        };
        job.run(&self.catalog, lease).await
    }
}
