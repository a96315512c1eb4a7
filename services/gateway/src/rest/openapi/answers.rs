//! Responses and bodies shared by the descriptions of many operations.

use std::collections::BTreeMap;

use utoipa::openapi::schema::{KnownFormat, ObjectBuilder, Schema, SchemaFormat, Type};
use utoipa::openapi::{RefOr, Response};
use utoipa::{IntoResponses, PartialSchema, ToSchema};

type Responses = BTreeMap<String, RefOr<Response>>;

/// Error responses of reads: malformed request, or not found.
pub(crate) enum Reading {}

/// Error responses of writes: those of reads, or the change is not allowed.
pub(crate) enum Writing {}

impl IntoResponses for Reading {
    fn responses() -> Responses {
        refusals(["400", "404"])
    }
}

impl IntoResponses for Writing {
    fn responses() -> Responses {
        refusals(["400", "403", "404"])
    }
}

/// Returns responses with these statuses. Their texts are the same everywhere and are added when the
/// description is complete.
fn refusals<const N: usize>(statuses: [&str; N]) -> Responses {
    statuses.into_iter().map(|status| (status.to_owned(), Response::default().into())).collect()
}

/// Raw bytes.
pub(crate) enum Data {}

impl PartialSchema for Data {
    fn schema() -> RefOr<Schema> {
        let binary = SchemaFormat::KnownFormat(KnownFormat::Binary);
        ObjectBuilder::new().schema_type(Type::String).format(Some(binary)).into()
    }
}

impl ToSchema for Data {}
