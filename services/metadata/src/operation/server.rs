//! The server itself.

use braid_auth::Principal;
use braid_catalog::InstallationRole;
use braid_wire as wire;

use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{GetServerInfo, WhoAmI};

impl Service {
    /// Returns the server's version and limits, and warns of a key-value store that takes no writes or can lose
    /// changes, and of an awaited take-over.
    pub fn get_server_info<'a>(
        &'a self,
        caller: &'a Caller,
        request: GetServerInfo,
    ) -> Reply<'a, wire::ServerInfo> {
        let handle = move |_| async move {
            self.keys.store_warnings().iter().for_each(|warning| caller.warnings.add(warning));
            if let Some(restriction) = self.catalog.last_known_role().and_then(InstallationRole::restriction)
            {
                caller.warnings.add(restriction);
            }
            Ok(wire::ServerInfo {
                version: self.settings.version.clone(),
                storage_kind: self.settings.storage_kind.clone(),
                limits: wire::Limits::current(self.settings.upload_bytes),
            })
        };
        self.read(caller, call!(GET_SERVER_INFO), request, handle)
    }

    /// Returns the caller's user and access key.
    pub fn who_am_i<'a>(&'a self, caller: &'a Caller, request: WhoAmI) -> Reply<'a, wire::Identity> {
        let Principal { user, key_id, .. } = &caller.principal;
        let handle =
            move |_| async move { Ok(wire::Identity { user: user.clone(), access_key_id: key_id.clone() }) };
        self.read(caller, call!(WHO_AM_I), request, handle)
    }
}
