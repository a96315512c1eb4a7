use braid_client::ListRepositories;
use braid_tls::{Clients, Protocol, ServerTls};
use braid_types::Code;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::support::*;
use braid_metadata::Settings;

#[tokio::test]
async fn the_caller_is_told_who_it_is_and_what_the_server_is() {
    let node = Node::start().await;
    let identity = node.client().who_am_i().await.unwrap();
    assert_eq!((&identity.user[..], identity.access_key_id), ("ada", node.key.id.clone()));
    let info = node.client().server_info().await.unwrap();
    assert_eq!((&info.storage_kind[..], info.limits.upload_bytes), ("local", 5 << 30));
    assert_eq!(info.version, env!("CARGO_PKG_VERSION"));
}

#[tokio::test]
async fn without_the_right_key_nothing_is_answered() {
    let node = Node::start().await;
    let other = node.keys.create("eve").await.unwrap();
    let wrong_secret = node.client_as(&node.key.id, other.secret.expose());
    let wrong_id = node.client_as("BRDA0000000000000000", node.key.secret.expose());
    let mut messages = Vec::new();
    for client in [wrong_secret, wrong_id] {
        let error = client.list_repositories(ListRepositories::default()).await.unwrap_err();
        assert_eq!(error.code(), Code::Unauthenticated);
        messages.push(error.message().to_owned());
    }
    assert_eq!(messages[0], messages[1]);
    let anonymous = node.connect(&node.config());
    assert_eq!(code(anonymous.server_info().await), Code::Unauthenticated);
    assert_eq!(code(anonymous.who_am_i().await), Code::Unauthenticated);
    assert_eq!(code(anonymous.get_repository(&lake()).await), Code::Unauthenticated);
}

#[tokio::test]
async fn health_and_the_reflection_of_public_services_are_open() {
    use tonic_reflection::pb::v1::ServerReflectionRequest;
    use tonic_reflection::pb::v1::server_reflection_client::ServerReflectionClient;
    use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;

    let node = Node::start().await;
    let check = HealthCheckRequest { service: "braid.v1.ObjectService".to_owned() };
    let answer = HealthClient::new(node.channel()).check(check).await.unwrap();
    assert_eq!(answer.into_inner().status(), tonic_health::pb::health_check_response::ServingStatus::Serving);
    let ask = async |request| {
        let request = ServerReflectionRequest { host: String::new(), message_request: Some(request) };
        let mut reflection = ServerReflectionClient::new(node.channel());
        let answers = reflection.server_reflection_info(futures::stream::iter([request])).await;
        answers.unwrap().into_inner().message().await.map(|answer| format!("{answer:?}"))
    };
    let listed = ask(MessageRequest::ListServices(String::new())).await.unwrap();
    for service in ["RepositoryService", "RefService", "ObjectService", "CommitService", "ServerService"] {
        assert!(listed.contains(&format!("braid.v1.{service}")), "{listed}");
        ask(MessageRequest::FileContainingSymbol(format!("braid.v1.{service}"))).await.unwrap();
    }
    for internal in ["WorkerService", "PeerService", "CoordinatorService", "ConsensusService"] {
        assert!(!listed.contains(internal), "{listed}");
        ask(MessageRequest::FileContainingSymbol(format!("braid.v1.{internal}"))).await.unwrap_err();
    }
}

#[tokio::test]
async fn the_older_version_of_reflection_is_open_too() {
    use tonic_reflection::pb::v1alpha::ServerReflectionRequest;
    use tonic_reflection::pb::v1alpha::server_reflection_client::ServerReflectionClient;
    use tonic_reflection::pb::v1alpha::server_reflection_request::MessageRequest;

    let node = Node::start().await;
    let message_request = Some(MessageRequest::ListServices(String::new()));
    let list = futures::stream::iter([ServerReflectionRequest { host: String::new(), message_request }]);
    let answers = ServerReflectionClient::new(node.channel()).server_reflection_info(list).await;
    let listed = format!("{:?}", answers.unwrap().into_inner().message().await.unwrap());
    assert!(listed.contains("braid.v1.ObjectService"), "{listed}");
}

#[tokio::test]
async fn connections_are_encrypted_when_there_is_a_certificate() {
    use tonic::transport::{Certificate, ClientTlsConfig, Endpoint};

    let folder = tempfile::tempdir().unwrap();
    let authority = braid_tls::testing::Authority::new(folder.path());
    let tls = ServerTls::load(&authority.issue("node"), &Clients::Anonymous, Protocol::Grpc).unwrap();
    let certificate = std::fs::read(authority.file("ca.pem")).unwrap();
    let node = Installation::new().start(Settings { tls: Some(tls), ..Settings::default() }).await;
    let trust =
        ClientTlsConfig::new().ca_certificate(Certificate::from_pem(certificate)).domain_name("localhost");
    let endpoint =
        Endpoint::from_shared(format!("https://{}", node.address)).unwrap().tls_config(trust).unwrap();
    let check = || HealthCheckRequest { service: String::new() };
    HealthClient::new(endpoint.connect_lazy()).check(check()).await.unwrap();
    HealthClient::new(node.channel()).check(check()).await.unwrap_err();
}
