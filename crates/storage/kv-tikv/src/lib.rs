//! The key-value port over a TiKV cluster. It is apart from the port, so that a change of the TiKV client does not
//! recompile the port's users.

mod tikv;

#[cfg(any(test, feature = "testing"))]
pub use tikv::TestPlace;
pub use tikv::{InvalidTikvUri, Tikv, TikvSettings, TikvTls, TikvUri};
