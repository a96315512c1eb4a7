//! The methods that a wrapper of a store only passes on.

/// Inside of `impl ObjectStore`, defines the listed methods as calls of the store in a field: `forward_store!(inner: put, head);`.
///
/// With `forward_store!(inner through slowly: put, head);`, each call's future is given to the wrapper's method `slowly`.
/// The calling crate must depend on `braid-boxed`, `braid-types` and `bytes`.
#[macro_export]
macro_rules! forward_store {
    ($field:ident: $($method:ident),+) => { $($crate::forward_store!(@$method [$field]);)+ };
    ($field:ident through $around:ident: $($method:ident),+) => { $($crate::forward_store!(@$method [$field $around]);)+ };
    (@put $to:tt) => {
        $crate::forward_store!(@define $to put(key: &str, body: ::bytes::Bytes, options: $crate::PutOptions) -> $crate::PutResult);
    };
    (@get $to:tt) => {
        $crate::forward_store!(@define $to get(key: &str, range: Option<$crate::ByteRange>) -> ::bytes::Bytes);
    };
    (@head $to:tt) => {
        $crate::forward_store!(@define $to head(key: &str) -> $crate::ObjectMeta);
    };
    (@delete $to:tt) => {
        $crate::forward_store!(@define $to delete(key: &str) -> ());
    };
    (@delete_many $to:tt) => {
        $crate::forward_store!(@define $to delete_many(keys: &[String]) -> ::braid_types::Deletions<$crate::ObjectError>);
    };
    (@erase $to:tt) => {
        $crate::forward_store!(@define $to erase(keys: &[String]) -> Vec<$crate::Leftover>);
    };
    (@leftovers $to:tt) => {
        $crate::forward_store!(@define $to leftovers(keys: &[String]) -> Vec<$crate::Leftover>);
    };
    (@keys_with_versions $to:tt) => {
        $crate::forward_store!(@define $to keys_with_versions(prefix: &str) -> Vec<String>);
    };
    (@retention $to:tt) => {
        $crate::forward_store!(@define $to retention() -> $crate::BucketRetention);
    };
    (@list $to:tt) => {
        $crate::forward_store!(@define $to list(prefix: &str, after: Option<&str>, limit: usize) -> $crate::Page<$crate::ObjectMeta>);
    };
    (@list_all $to:tt) => {
        $crate::forward_store!(@define $to list_all(prefix: &str) -> Vec<$crate::ObjectMeta>);
    };
    (@reach $to:tt) => {
        $crate::forward_store!(@define $to reach() -> ());
    };
    (@probe $to:tt) => {
        $crate::forward_store!(@define $to probe(prefix: &str) -> $crate::Behaviour);
    };
    (@presign_get $to:tt) => {
        $crate::forward_store!(@define $to presign_get(key: &str, ttl: ::std::time::Duration, options: $crate::PresignGetOptions)
            -> $crate::Presigned);
    };
    (@presign_put $to:tt) => {
        $crate::forward_store!(@define $to presign_put(key: &str, ttl: ::std::time::Duration, options: $crate::PresignPutOptions)
            -> $crate::Presigned);
    };
    (@define [$field:ident $($around:ident)?] $method:ident($($name:ident: $type:ty),*) -> $output:ty) => {
        #[::braid_boxed::boxed]
        #[allow(clippy::disallowed_methods, reason = "it passes the call on")]
        async fn $method(&self, $($name: $type),*) -> Result<$output, $crate::ObjectError> {
            let call = self.$field.$method($($name),*);
            $(let call = self.$around(call);)?
            call.await
        }
    };
}
