//! Calls to an in-process service, without encoding or a connection.

use std::fmt;

use braid_types::Error;
use braid_wire::proto::object_service_server::ObjectService;
use braid_wire::rpc::Unary;
use braid_wire::{Call, proto};
use futures::future::BoxFuture;
use prost::Message;
use tonic::{Request, Response, Status};

use crate::call::within;
use crate::client::Client;

type Reply<'a, A> = BoxFuture<'a, Result<Response<A>, Status>>;

macro_rules! direct_calls {
    ($($method:ident: $request:ident -> $response:ident,)*) => {
        /// The most frequent calls of the object service.
        pub(crate) trait DirectCalls: Send + Sync {$(
            fn $method(&self, request: Request<proto::$request>) -> Reply<'_, proto::$response>;
        )*}

        impl<T: ObjectService> DirectCalls for T {$(
            fn $method(&self, request: Request<proto::$request>) -> Reply<'_, proto::$response> {
                ObjectService::$method(self, request)
            }
        )*}
    };
}

direct_calls! {
    stat_object: StatObjectRequest -> Object,
    list_objects: ListObjectsRequest -> ListObjectsResponse,
    get_download_url: GetDownloadUrlRequest -> Download,
    create_upload: CreateUploadRequest -> Upload,
    link_upload: LinkUploadRequest -> Object,
}

impl Client {
    /// Sends a read-only call of the object service: by `direct` if the service is in this process.
    pub(crate) async fn read_object<M: Message + Clone, A: Message + Default>(
        &self,
        message: M,
        method: Unary<M, A>,
        direct: for<'a> fn(&'a (dyn DirectCalls + 'static), Request<M>) -> Reply<'a, A>,
    ) -> Result<A, Error> {
        let Some(objects) = self.direct() else {
            return self.read(message, method).await;
        };
        let mut retries = self.retries();
        loop {
            match self.attempt_direct(Call::Read, direct(objects, self.request(message.clone()))).await {
                Ok(response) => return Ok(response),
                Err(error) => retries.after(error).await?,
            }
        }
    }

    /// Waits for a reply. The request needs no timeout of its own: dropping the reply ends the call.
    pub(crate) async fn attempt_direct<A>(&self, kind: Call, reply: Reply<'_, A>) -> Result<A, Error> {
        Ok(within(self.timeouts().call, kind, reply).await?.into_inner())
    }
}

impl fmt::Debug for dyn DirectCalls {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("DirectCalls")
    }
}
