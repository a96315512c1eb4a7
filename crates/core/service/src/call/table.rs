//! The form of a table of requests.

/// Gives [`Service`](crate::Service) one method for each row of a table.
///
/// A row is `method(request: Type) -> Response = handler, how(call);`.
///
/// * `how` is the method of `call` that runs the request: `read`, `change`, `stream` or `stream_messages`, whose handlers take the
///   service, the caller and the request; `write`, `write_self_confirming` or `write_with_progress`, whose handlers also take the write's
///   [`RequestContext`](braid_catalog::RequestContext); or `manage`, whose handler also takes the caller's present rights.
/// * `call` is the [`Call`](crate::call::Call), with the request's flags and what it adds to the audit log.
///
/// A row without `how(call)` names a function that passes the request through one of those methods itself. That is for requests which
/// prepare something that all attempts share, or which become other requests.
///
/// The table of the core begins with `impl Service;`. That of a feature begins with `trait Name;`, and its methods are those of that trait.
#[macro_export]
macro_rules! requests {
    (trait $name:ident; $($method:ident($request:ident: $type:ty) -> $response:ty = $handler:path $(, $how:ident($call:expr))?;)*) => {
        /// The requests that this feature adds to the service.
        pub trait $name {$(
            #[doc = concat!("Passes a request to `", stringify!($handler), "`.")]
            fn $method<'a>(&'a self, caller: &'a $crate::Caller, $request: $type) -> $crate::Reply<'a, $response>;
        )*}

        impl $name for $crate::Service {$(
            fn $method<'a>(&'a self, caller: &'a $crate::Caller, $request: $type) -> $crate::Reply<'a, $response> {
                requests!(@run self, caller, $request, $handler $(, $how, $call)?)
            }
        )*}
    };
    (impl $service:ty; $($method:ident($request:ident: $type:ty) -> $response:ty = $handler:path $(, $how:ident($call:expr))?;)*) => {
        impl $service {$(
            #[doc = concat!("Passes a request to `", stringify!($handler), "`.")]
            pub fn $method<'a>(&'a self, caller: &'a $crate::Caller, $request: $type) -> $crate::Reply<'a, $response> {
                requests!(@run self, caller, $request, $handler $(, $how, $call)?)
            }
        )*}
    };
    (@run $service:ident, $caller:ident, $request:ident, $handler:path) => {
        $handler($service, $caller, $request)
    };
    (@run $service:ident, $caller:ident, $request:ident, $handler:path, $how:ident, $call:expr) => {{
        let call = $call;
        $service.$how($caller, call, $request, requests!(@attempt $how, $service, $caller, $handler))
    }};
    (@attempt read, $($rest:tt)*) => { requests!(@plain $($rest)*) };
    (@attempt change, $($rest:tt)*) => { requests!(@plain $($rest)*) };
    (@attempt stream, $($rest:tt)*) => { requests!(@plain $($rest)*) };
    (@attempt stream_messages, $($rest:tt)*) => { requests!(@plain $($rest)*) };
    (@attempt $how:ident, $service:ident, $caller:ident, $handler:path) => {
        move |request, author| $handler($service, $caller, request, author)
    };
    (@plain $service:ident, $caller:ident, $handler:path) => {
        move |request| $handler($service, $caller, request)
    };
}
pub(crate) use requests;
