//! The three services on the driver's socket. They parse, call and render.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use crate::driver::DriverConfig;
use crate::proto::csi::identity_server::Identity;
use crate::proto::csi::node_server::Node;
use crate::proto::csi::{
    Empty, GetPluginInfoResponse, NodeGetInfoResponse, NodePublishVolumeRequest, NodeUnpublishVolumeRequest,
};
use crate::proto::registration::registration_server::Registration;
use crate::proto::registration::{self, PluginInfo, RegistrationStatus};
use crate::publication::{Publication, parse_target};
use crate::volumes::Volumes;

type Answer<T> = Result<Response<T>, Status>;

/// What the kubelet talks to.
pub(crate) struct Plugin {
    pub(crate) config: Arc<DriverConfig>,
    pub(crate) volumes: Arc<Volumes>,
}

/// Runs a change of a volume to its end, even if the kubelet stops waiting for it.
async fn complete(change: impl Future<Output = Result<(), Status>> + Send + 'static) -> Answer<Empty> {
    tokio::spawn(change).await.map_err(|failure| Status::unavailable(failure.to_string()))??;
    Ok(Response::new(Empty {}))
}

#[tonic::async_trait]
impl Registration for Plugin {
    async fn get_info(&self, _: Request<registration::Empty>) -> Answer<PluginInfo> {
        Ok(Response::new(PluginInfo {
            r#type: "CSIPlugin".to_owned(),
            name: self.config.name.clone(),
            supported_versions: vec!["1.0.0".to_owned()],
        }))
    }

    async fn notify_registration_status(
        &self,
        status: Request<RegistrationStatus>,
    ) -> Answer<registration::Empty> {
        match status.into_inner() {
            RegistrationStatus { plugin_registered: true, .. } => {
                tracing::info!("the kubelet has registered the driver");
            }
            RegistrationStatus { error, .. } => tracing::error!(error, "the kubelet has refused the driver"),
        }
        Ok(Response::new(registration::Empty {}))
    }
}

#[tonic::async_trait]
impl Identity for Plugin {
    async fn get_plugin_info(&self, _: Request<Empty>) -> Answer<GetPluginInfoResponse> {
        let (name, vendor_version) = (self.config.name.clone(), env!("CARGO_PKG_VERSION").to_owned());
        Ok(Response::new(GetPluginInfoResponse { name, vendor_version }))
    }

    async fn get_plugin_capabilities(&self, _: Request<Empty>) -> Answer<Empty> {
        Ok(Response::new(Empty {}))
    }

    async fn probe(&self, _: Request<Empty>) -> Answer<Empty> {
        Ok(Response::new(Empty {}))
    }
}

#[tonic::async_trait]
impl Node for Plugin {
    async fn node_publish_volume(&self, request: Request<NodePublishVolumeRequest>) -> Answer<Empty> {
        let (config, volumes) = (&self.config, Arc::clone(&self.volumes));
        let publication =
            Publication::parse(request.into_inner(), &config.audience, &config.client.endpoints)?;
        complete(async move { volumes.publish(publication).await }).await
    }

    async fn node_unpublish_volume(&self, request: Request<NodeUnpublishVolumeRequest>) -> Answer<Empty> {
        let (request, volumes) = (request.into_inner(), Arc::clone(&self.volumes));
        let target = parse_target(&request.volume_id, &request.target_path)?;
        complete(async move { volumes.unpublish(&request.volume_id, &target).await }).await
    }

    async fn node_get_capabilities(&self, _: Request<Empty>) -> Answer<Empty> {
        Ok(Response::new(Empty {}))
    }

    async fn node_get_info(&self, _: Request<Empty>) -> Answer<NodeGetInfoResponse> {
        let (node_id, max_volumes) = (self.config.node.clone(), self.config.limits.max_mounts);
        Ok(Response::new(NodeGetInfoResponse { node_id, max_volumes_per_node: max_volumes.into() }))
    }
}
