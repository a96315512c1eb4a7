//! Avro's container files, as far as Iceberg's manifests use them. Fields are found by their ids.
//!
//! A record can be read, changed and written again with the schema of its writer, which keeps the fields that are not known here.

mod container;
mod schema;
mod value;

#[cfg(test)]
mod tests;

pub(crate) use container::{Container, Header};
pub(crate) use schema::Schema;
pub(crate) use value::Value;

fn malformed(what: &str) -> braid_types::Error {
    crate::error::invalid(format_args!("an Avro file {what}"))
}
