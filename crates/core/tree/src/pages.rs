//! Metaranges in levels. A large tree has a root that lists pages, which list further pages or, at level 0, ranges.
//!
//! Pages end where the content says, as ranges do. Trees with mostly equal content therefore share most of their pages, and
//! whatever compares or rewrites trees passes an equal page without reading it.

mod flat;
mod kind;
mod leaves;
mod ranges;
mod reader;
mod unshared;
mod walk;
mod writer;

pub use flat::{flatten, unflatten};
pub use kind::MetarangeKind;
pub(crate) use leaves::{Leaf, Leaves};
pub use ranges::{Ranges, ranges_within};
pub(crate) use reader::{KEPT_PAGES_AT_ONCE, PAGES_AT_ONCE, PageReader, check_page, open_page};
pub use unshared::{Unshared, unshared_ranges};
pub(crate) use walk::Walk;
pub(crate) use writer::PageWriter;
pub use writer::write_tree;
