//! Search by path, attributes, size, time and content type.
//!
//! A [`Query`] is evaluated directly for one entry, and through an [`Index`] for a range. Both use the same
//! terms and the same tests, so an index never changes a result.

mod builder;
mod condition;
mod fragment;
mod index;
mod parser;
mod query;
mod results;
mod searched_rows;
mod sections;
mod terms;
#[cfg(test)]
mod tests;
mod typed_name;

pub use builder::IndexBuilder;
pub use index::Index;
pub use query::Query;
pub use results::{Hit, Results};
pub use searched_rows::{Matches, SearchedRows};
