//! Sealing the audit log into the bucket, and deleting its retired files.

use braid_audit::{Segment, sealed_before};
use braid_boxed::boxed;
use braid_catalog::extend::{awaits_take_over, check_owner};
use braid_catalog::{FileUsage, Folder, guard_namespace};
use braid_service::Service;
use braid_service::extend::audit_location;
use braid_types::{Result, Time};
use parking_lot::Mutex;

/// Seconds for which a retired file stays, since a search may be about to read it, or a paused process to write it.
const RETIRED_SECONDS: i64 = 3600;

/// The last hour before which this process has seen the log sealed.
#[derive(Default)]
pub struct SealedHour(Mutex<Option<Time>>);

/// Tries after each full hour, until that hour is sealed. Returns whether it is; `None` if that was known.
#[boxed]
pub async fn seal_audit_log(service: &Service) -> Result<Option<bool>> {
    let SealedHour(sealed) = &**service.features.get();
    let hour = sealed_before(service.clock.now());
    if *sealed.lock() == Some(hour) {
        return Ok(None);
    }
    let is_done = maintain_audit_files(service, hour).await?;
    *sealed.lock() = is_done.then_some(hour);
    Ok(Some(is_done))
}

/// Makes the chain account for the restore that this installation comes from. A failure must not prevent a recovery, so it
/// is returned as a warning.
#[boxed]
pub(crate) async fn take_over_audit_log(service: &Service) -> Option<String> {
    let location = audit_location(&service.default_prefix);
    let error = service.audit.follow_take_over(&service.keys, &*service.namespaces, &location).await.err()?;
    Some(format!("`braid audit verify` may report faults until you repeat the take-over: {error}"))
}

/// Returns `false` if the work is not for this process now.
#[boxed]
pub async fn maintain_audit_files(service: &Service, hour: Time) -> Result<bool> {
    if awaits_take_over(&service.catalog).await? {
        return Ok(false);
    }
    if service.audit.has_unsealed_before(hour).await? {
        let location = audit_location(&service.default_prefix);
        check_owner(&service.catalog, &location).await?;
        // The date of a file tells which backups need it.
        service.catalog.checked_now().await?;
        if !service.audit.begin_chain(&service.keys, &*service.namespaces, &location).await? {
            return Ok(false);
        }
        if !service.audit.seal(&service.keys, &*service.namespaces, &location, hour).await? {
            return Ok(false);
        }
    }
    let (mut after, mut result) = (String::new(), Ok(()));
    loop {
        let mut retired = service.audit.retired_segments(&after).await?;
        let Some(last) = retired.last() else { return result.map(|()| true) };
        after.clone_from(&last.name);
        retired.retain(|segment| segment.retired + RETIRED_SECONDS <= service.clock.now().seconds);
        let by_location: Vec<_> = retired.chunk_by(|one, next| one.location == next.location).collect();
        for segments in by_location {
            result = result.and(delete_audit_files(service, segments).await);
        }
    }
}

/// Deletes the files of retired segments in one location, unless a backup needs them.
#[boxed]
async fn delete_audit_files(service: &Service, segments: &[Segment]) -> Result<()> {
    let guard = guard_namespace(&service.catalog, &segments[0].location);
    for segment in segments {
        let usage = FileUsage::named_between(segment.created, segment.retired);
        if guard.backups_needing(usage).await?.is_empty() {
            guard
                .permit(usage)
                .await?
                .delete_files(Folder::Audit, std::slice::from_ref(&segment.name))
                .await?;
            service.audit.forget(segment).await?;
        }
    }
    Ok(())
}
