//! The web pages: HTML from the server, with plain links and forms.
//!
//! A page parses a request, calls the [`Service`](braid_metadata::Service) and fills a template. The service checks the
//! rights; pages look at them only to leave out what a user may not do.

mod admin;
mod advice;
mod answers;
mod assets;
mod browse;
mod change;
mod confirm;
mod fields;
mod format;
mod frame;
mod front;
mod lakefs_address;
mod link;
mod listing;
mod notice;
mod place;
mod problem;
mod read_options;
mod review;
mod routes;
mod shown_state;
mod sign_in;
mod tabs;
mod typed_path;
mod visit;

pub use front::{Pages, Parts, serves, unavailable};
pub use link::ROOT;
pub use routes::operations;
