//! What servers and clients both know of the URLs that a gateway serves in place of a bucket.

/// The path of all such URLs. No repository or bucket has a name that begins with `_`.
pub const PATH: &str = "/_braid/relay";
