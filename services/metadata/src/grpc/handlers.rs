//! The gRPC handlers. Each parses its request, calls the service's method, and renders the response.

use braid_feature_access::AccessRequests;
use braid_feature_admin::AdminRequests;
use braid_feature_erasure::ErasureRequests;
use braid_feature_exchange::ExchangeRequests;
use braid_feature_feed::FeedRequests;
use braid_feature_files::FilesRequests;
use braid_feature_gc::GcRequests;
use braid_feature_review::ReviewRequests;
use braid_feature_tables::TablesRequests;
use braid_service::Service;
use braid_wire::{rpc, with_requests};

use super::batch_responses::check_size;
use super::parse::{link_each, parse, stat_batch, write};
use super::render::{batches, fitted, message, messages, stat_results};
use super::router::{Method, streaming, unary};

macro_rules! handler {
    (@parse Write) => { write };
    (@parse $kind:ident) => { parse };
    ([$(client)? handler] $($row:tt)*) => { None };
    ([$(client)?] $rpc:ident $kind:ident Stream $method:ident) => {
        Some(streaming(rpc::$rpc, handler!(@parse $kind), Service::$method, batches))
    };
    ([$(client)?] $rpc:ident $kind:ident $limit:ident $method:ident) => {
        Some(unary(rpc::$rpc, handler!(@parse $kind), Service::$method, message))
    };
}

macro_rules! handlers {
    ($(
        $(#[$doc:meta])* $rpc:ident: $kind:ident, $limit:ident,
        $method:ident($request:ty) -> $response:ty $(, custom($($custom:ident),+))?;
    )*) => {{
        let mut methods = custom_methods();
        $(methods.extend::<Option<Method>>(handler!([$($($custom)+)?] $rpc $kind $limit $method));)*
        methods
    }};
}

/// Returns a method for each row of the table of requests.
pub(super) fn methods() -> impl Iterator<Item = Method> {
    with_requests!(handlers).into_iter()
}

/// Returns the methods of the rows with `custom(handler)`.
fn custom_methods() -> Vec<Method> {
    vec![
        streaming(rpc::RESTORE_REFS, write, Service::restore_refs, batches),
        unary(rpc::STAT_OBJECTS, stat_batch, Service::stat_batch, stat_results),
        streaming(rpc::STREAM_OBJECTS, parse, Service::stream_objects, messages),
        unary(rpc::CREATE_UPLOADS, parse, Service::create_uploads, |caller, uploads| {
            check_size(caller, "uploads", message(caller, uploads)?)
        }),
        unary(rpc::LINK_UPLOADS, write, Service::link_uploads, fitted),
        unary(rpc::LINK_EACH, link_each, Service::link_each, fitted),
        unary(rpc::APPLY, write, Service::apply, fitted),
        unary(rpc::PRESIGN_PARTS, parse, Service::presign_parts, |caller, parts| {
            check_size(caller, "parts", message(caller, parts)?)
        }),
        unary(rpc::COMMIT_SET, write, Service::commit_set, fitted),
        unary(rpc::APPLY_FILES, write, Service::apply_files, fitted),
        unary(rpc::APPLY_WITH_ATTRIBUTES, write, Service::apply_with_attributes, fitted),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_public_rpc_has_one_handler() {
        let internal = ["Consensus", "Coordinator", "DataCache", "Peer", "Worker"]
            .map(|name| format!("/braid.v1.{name}Service/"));
        let mut public = braid_wire::methods();
        public.retain(|path| !internal.iter().any(|service| path.starts_with(service)));
        public.sort_unstable();
        let mut handled: Vec<_> = methods().map(|method| method.path).collect();
        handled.sort_unstable();
        assert_eq!(handled, public);
    }
}
