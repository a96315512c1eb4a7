//! Attributes of objects, directories, branches and commits. Those of an object are its metadata.

use async_trait::async_trait;
use braid_wire as wire;
use braid_wire::proto;
use braid_wire::proto::attribute_service_server::AttributeService;
use tonic::Request;

use super::Core;
use crate::call_handler::{Answer, span};
use crate::caller::Caller;

#[async_trait]
impl AttributeService for Core {
    async fn apply_with_attributes(
        &self,
        request: Request<proto::ApplyWithAttributesRequest>,
    ) -> Answer<proto::ApplyResponse> {
        let span = span!("grpc.attribute.apply_with_attributes");
        let handle = |asked: wire::ApplyWithAttributes, by| async move { self.apply_all(asked, &by).await };
        let caller = Caller::of(&request);
        Ok(caller.fit(self.calls.write(span, request, handle).await?))
    }

    async fn get_ref_attributes(
        &self,
        request: Request<proto::GetRefAttributesRequest>,
    ) -> Answer<proto::ObjectMetadata> {
        let span = span!("grpc.attribute.get_ref_attributes", request.get_ref().repository);
        let handle = |asked: wire::GetRefAttributes| async move {
            Ok(wire::ObjectMetadata {
                entries: self.catalog.ref_attributes(&asked.repository, &asked.reference).await?,
            })
        };
        self.calls.read(span, request, handle).await
    }

    async fn edit_ref_attributes(
        &self,
        request: Request<proto::EditRefAttributesRequest>,
    ) -> Answer<proto::ObjectMetadata> {
        let span = span!("grpc.attribute.edit_ref_attributes", request.get_ref().repository);
        let handle = |asked: wire::EditRefAttributes, by| async move {
            Ok(wire::ObjectMetadata {
                entries: self
                    .catalog
                    .edit_ref_attributes(&asked.repository, &asked.reference, &asked.edit, &by)
                    .await?,
            })
        };
        self.calls.write(span, request, handle).await
    }
}
