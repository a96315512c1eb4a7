//! Requests that the sender pays for, as many public data sets demand. Other buckets ignore that.

use aws_sdk_s3::config::interceptors::BeforeTransmitInterceptorContextMut;
use aws_sdk_s3::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_s3::error::BoxError;

/// Name and value, as a header or as a parameter of a URL.
pub(crate) const PAYER: (&str, &str) = ("x-amz-request-payer", "requester");

/// Adds the header to each request.
#[derive(Debug, Clone, Copy)]
pub(super) struct RequesterPays;

impl Intercept for RequesterPays {
    fn name(&self) -> &'static str {
        "RequesterPays"
    }

    fn modify_before_signing(
        &self,
        context: &mut BeforeTransmitInterceptorContextMut<'_>,
        _: &RuntimeComponents,
        _: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        context.request_mut().headers_mut().insert(PAYER.0, PAYER.1);
        Ok(())
    }
}
