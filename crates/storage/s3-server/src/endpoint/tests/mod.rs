//! The endpoint as clients see it: the SDK, and plain HTTP with presigned URLs.

mod browser;
mod listing;
mod multipart;
mod presigned;
mod reading;
mod server;
mod signatures;
mod writing;

use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};

/// Returns the status and S3 code of an error response.
fn refusal<T, E: ProvideErrorMetadata>(outcome: Result<T, SdkError<E>>) -> (u16, String) {
    match outcome {
        Err(SdkError::ServiceError(refused)) => {
            let code = refused.err().code().unwrap_or_default().to_owned();
            (refused.raw().status().as_u16(), code)
        }
        Err(_) => panic!("no answer"),
        Ok(_) => panic!("not refused"),
    }
}

fn refused(status: u16, code: &str) -> (u16, String) {
    (status, code.to_owned())
}
