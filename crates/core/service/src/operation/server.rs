//! The server itself.

use braid_auth::Principal;
use braid_catalog::{InstallationRole, get_last_known_role};
use braid_types::Error;
use braid_wire as wire;

use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{GetServerInfo, WhoAmI};

/// Returns the server's version and limits, and warns of a key-value store that takes no writes or can lose
/// changes, and of an awaited take-over.
pub(crate) async fn get_server_info(
    service: &Service,
    caller: &Caller,
    _: GetServerInfo,
) -> Result<wire::ServerInfo, Error> {
    service.keys.store_warnings().iter().for_each(|warning| caller.warnings.add(warning));
    if let Some(restriction) = get_last_known_role(&service.catalog).and_then(InstallationRole::restriction) {
        caller.warnings.add(restriction);
    }
    Ok(wire::ServerInfo {
        version: service.settings.version.clone(),
        storage_kind: service.settings.storage_kind.clone(),
        limits: wire::Limits::current(service.settings.upload_bytes),
    })
}

/// Returns the caller's user and access key.
pub(crate) fn who_am_i<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: WhoAmI,
) -> Reply<'a, wire::Identity> {
    let Principal { user, key_id, .. } = &caller.principal;
    let handle =
        move |_| async move { Ok(wire::Identity { user: user.clone(), access_key_id: key_id.clone() }) };
    service.read(caller, call!(WHO_AM_I), request, handle)
}
