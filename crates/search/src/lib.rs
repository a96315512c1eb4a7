//! Search by path, attributes, size, time and content type.
//!
//! A [`Query`] is answered for one entry by looking at it, and for a range by its [`Index`]. Both go through the same terms and the
//! same tests, so an index never changes an answer.

mod builder;
mod index;
mod parser;
mod query;
mod results;
mod sections;
mod terms;
#[cfg(test)]
mod tests;

pub use builder::IndexBuilder;
pub use index::{Index, Matches};
pub use query::Query;
pub use results::{Hit, Results};
