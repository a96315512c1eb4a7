//! The warning about hook files, in the headers and trailers of responses.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_catalog::{HOOK_FILES_WARNING, noting_hook_files};
use braid_wire::WARNING_HEADER;
use futures::{FutureExt, StreamExt, stream};
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Response, Status};

use super::Answer;
use crate::stream::Answers;

/// Runs a call, and adds the warning to its response if it noted hook files.
pub(crate) fn warning<T>(call: impl Future<Output = Answer<T>>) -> impl Future<Output = Answer<T>> {
    noting_hook_files(call).map(|(mut answer, is_noted)| {
        if let (Ok(response), true) = (&mut answer, is_noted) {
            add_warning(response.metadata_mut());
        }
        answer
    })
}

/// Ends a stream with the warning if `is_noted` is set by then.
pub(crate) fn with_trailing_warning<T: Send + 'static>(
    response: Response<Answers<T>>,
    is_noted: Arc<AtomicBool>,
) -> Response<Answers<T>> {
    let trailers = async move {
        let mut status = Status::ok("");
        add_warning(status.metadata_mut());
        // A status is how a handler sets trailers, also those of a success.
        stream::iter(is_noted.load(Ordering::Relaxed).then_some(Err(status)))
    };
    response.map(|answers| answers.chain(trailers.flatten_stream()).boxed())
}

fn add_warning(metadata: &mut MetadataMap) {
    metadata.insert(WARNING_HEADER, MetadataValue::from_static(HOOK_FILES_WARNING));
}
