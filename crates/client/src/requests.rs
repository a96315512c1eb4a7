//! The methods that only pass a request on. Their names, types and documentation are in the table of requests.

use braid_types::{Consumer, DeadLetter, Error, GcStatus, PackProgress, RepositoryOptions, WebhookStatus};
use braid_wire::*;

use crate::call::Entries;
use crate::client::Client;

macro_rules! method {
    ([client $(handler)?] $($row:tt)*) => {};
    ([$(handler)?] Stream $(#[$doc:meta])* $rpc:ident $method:ident($request:ty) -> $item:ty) => {
        $(#[$doc])*
        pub fn $method(&self, request: $request) -> Entries<$item> {
            self.stream(rpc::$rpc, request)
        }
    };
    ([$(handler)?] $limit:ident $(#[$doc:meta])* $rpc:ident $method:ident($request:ty) -> $response:ty) => {
        $(#[$doc])*
        pub async fn $method(&self, request: $request) -> Result<$response, Error> {
            self.call(rpc::$rpc, request).await
        }
    };
}

macro_rules! methods {
    ($(
        $(#[$doc:meta])* $rpc:ident: $kind:ident, $limit:ident,
        $method:ident($request:ty) -> $response:ty $(, custom($($custom:ident),+))?;
    )*) => {
        $(method!([$($($custom)+)?] $limit $(#[$doc])* $rpc $method($request) -> $response);)*
    };
}

impl Client {
    with_requests!(methods);
}
