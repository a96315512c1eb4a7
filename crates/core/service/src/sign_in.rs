//! Who a caller is, and what is kept for it between requests.

mod authentication;
pub(crate) mod issuers;
mod kept_answers;
