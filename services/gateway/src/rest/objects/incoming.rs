//! The data of an upload: the body of a request, or a part of a form.

use std::io;

use axum::extract::Request;
use braid_objects::Source;
use braid_types::limits;
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use http::{HeaderMap, HeaderName};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ObjectBuilder, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

use crate::rest::error::ApiError;
use crate::rest::openapi::Data;

/// The part of a form that holds the data.
const FORM_FIELD: &str = "content";

/// Data to be written, and its declared length and type.
pub(super) struct Incoming {
    pub(super) body: BoxStream<'static, io::Result<Bytes>>,
    /// In bytes, if it is known before the data is read.
    pub(super) length: Option<u64>,
    /// Empty if not declared.
    pub(super) content_type: String,
}

impl Incoming {
    /// Extracts the data from a request.
    pub(super) async fn of(request: Request) -> Result<Self, ApiError> {
        let (parts, body) = request.into_parts();
        let body = body.into_data_stream().map_err(io::Error::other).boxed();
        let content_type = text(&parts.headers, CONTENT_TYPE);
        match multer::parse_boundary(&content_type) {
            Ok(boundary) => Self::in_form(body, boundary).await,
            Err(_) => {
                let length = text(&parts.headers, CONTENT_LENGTH).parse().ok();
                Ok(Self { body, length, content_type })
            }
        }
    }

    /// Measures a small upload with no declared length, since the length decides whether it can be inline.
    pub(super) async fn measured(self) -> Self {
        if self.length.is_some() {
            return self;
        }
        let source = Source::new(self.body, None).measured(limits::INLINE_BYTES).await;
        Self { length: source.length(), body: source.into_checked().boxed(), ..self }
    }

    /// Extracts the data from a form. Earlier fields are skipped, later ones are not read.
    async fn in_form(
        body: BoxStream<'static, io::Result<Bytes>>,
        boundary: String,
    ) -> Result<Self, ApiError> {
        let malformed =
            |error: multer::Error| ApiError::bad_request(format!("invalid multipart form: {error}"));
        let mut form = multer::Multipart::new(body, boundary);
        while let Some(field) = form.next_field().await.map_err(malformed)? {
            if field.name() != Some(FORM_FIELD) {
                continue;
            }
            let content_type = field.content_type().map(ToString::to_string).unwrap_or_default();
            let body = field.map_err(io::Error::other).boxed();
            return Ok(Self { body, length: None, content_type });
        }
        Err(ApiError::bad_request(format!("the multipart form has no field '{FORM_FIELD}' with the data")))
    }
}

fn text(headers: &HeaderMap, name: HeaderName) -> String {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned()
}

/// A form with data, for the OpenAPI description.
pub(super) enum Form {}

impl PartialSchema for Form {
    fn schema() -> RefOr<Schema> {
        ObjectBuilder::new().schema_type(Type::Object).property(FORM_FIELD, Data::schema()).into()
    }
}

impl ToSchema for Form {}
