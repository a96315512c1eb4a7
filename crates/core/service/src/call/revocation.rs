//! Ends streams and waiting requests whose caller has lost its credentials or any right.

use std::sync::Arc;
use std::time::Duration;

use braid_auth::{Freshness, Keys, Principal};
use braid_types::{Code, Error, Reason};
use parking_lot::Mutex;

use crate::call::stream::Recheck;

/// Time between two checks that the caller of a waiting request still has its access.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Checks the permissions of one request.
type Authorize = Box<dyn Fn(&Principal) -> Result<(), Error> + Send>;

/// Waits until a caller has lost its credentials or any right.
pub(super) async fn wait_until_revoked(keys: &Keys, caller: &Principal) -> Error {
    loop {
        tokio::time::sleep(RECHECK_INTERVAL).await;
        match with_fewer_rights(keys, caller).await {
            Ok(Some(current)) => return rights_changed(&current),
            Err(error) if !error.is_retryable() => return error,
            _ => {}
        }
    }
}

/// Returns the check for a stream. What the stream shows was decided when it was opened, so a caller who has lost a
/// right and may still open it is told to do that again.
pub(super) fn recheck(keys: &Arc<Keys>, caller: &Principal, authorize: Authorize) -> Recheck {
    let shared = Arc::new((Arc::clone(keys), caller.clone(), Mutex::new(authorize)));
    Box::new(move || {
        let shared = Arc::clone(&shared);
        Box::pin(async move {
            let (keys, opened, authorize) = &*shared;
            let Some(current) = with_fewer_rights(keys, opened).await? else { return Ok(()) };
            authorize.lock()(&current)?;
            Err(rights_changed(&current))
        })
    })
}

/// Returns the caller as it is now, if it has lost a right.
async fn with_fewer_rights(keys: &Keys, caller: &Principal) -> Result<Option<Principal>, Error> {
    let current = keys.refresh(caller, Freshness::Cached).await?;
    Ok((!current.rights.include(&caller.rights)).then_some(current))
}

fn rights_changed(caller: &Principal) -> Error {
    let message = "the user's rights have changed: repeat the request";
    Error::new(Code::Unavailable, &caller.user, message).with_reason(Reason::RightsChanged)
}
