//! The hot requests, and the repository that they are sent to.

use std::net::SocketAddr;
use std::sync::Arc;

use braid_client::Client;
use braid_objects::{ObjectStore, PutOptions};
use futures::{StreamExt, stream};
use reqwest::Method;
use serde_json::json;

use crate::lake::{commit, create_branch, create_lake, lake, path, reference, write};
use crate::process::server::{Key, Server};
use crate::process::upload_costs::by_s3;

/// The number of committed objects, which one listing returns.
const OBJECTS: usize = 1000;
const OBJECT: &str = "data/part-0500";

/// Unless its name has a protocol, a request goes by REST.
#[derive(Debug, Clone, Copy)]
pub(super) enum Hot {
    /// The floor of all requests on the HTTP port.
    Health,
    Stat,
    StatStaged,
    GrpcStat,
    S3Head,
    WebHdfsStatus,
    List,
    Read,
    Upload,
    S3Put,
    CreateBranch,
    /// A commit of one object.
    Commit,
    /// A merge of one object into a branch that has not changed.
    Merge,
    /// The first diff of a commit of one object.
    Diff,
}

/// The repository `lake`, with a connection for each protocol.
pub(super) struct Lake {
    grpc: Client,
    s3: Arc<dyn ObjectStore>,
    http: reqwest::Client,
    address: SocketAddr,
    key: Key,
}

impl Lake {
    pub(super) async fn filled(server: &Server, key: Key) -> Self {
        let grpc = key.client(server);
        create_lake(&grpc).await;
        let paths: Vec<String> = (0..OBJECTS).map(|number| format!("data/part-{number:04}")).collect();
        stream::iter(&paths).for_each_concurrent(32, |at| write(&grpc, "main", at, "bytes")).await;
        commit(&grpc, "main").await.unwrap();
        create_branch(&grpc, "work", "main").await;
        write(&grpc, "work", "staged", "bytes").await;
        Self { grpc, s3: by_s3(server, &key), http: crate::http::client(), address: server.http, key }
    }

    /// Makes the branches that a request needs. `name` is new in each round.
    pub(super) async fn prepare(&self, request: Hot, name: &str) {
        if matches!(request, Hot::Commit | Hot::Merge | Hot::Diff) {
            create_branch(&self.grpc, name, "main").await;
            write(&self.grpc, name, name, "bytes").await;
        }
        if matches!(request, Hot::Merge | Hot::Diff) {
            create_branch(&self.grpc, &format!("{name}-into"), "main").await;
            commit(&self.grpc, name).await.unwrap();
        }
    }

    /// Sends a request, which must succeed.
    pub(super) async fn send(&self, request: Hot, name: &str) {
        match request {
            Hot::Health => self.call(Method::GET, "/healthz", String::new()).await,
            Hot::Stat => self.get(&format!("refs/main/objects/stat?path={OBJECT}")).await,
            Hot::StatStaged => self.get("refs/work/objects/stat?path=staged").await,
            Hot::GrpcStat => {
                self.grpc.stat_object(&lake(), &reference("main"), &path(OBJECT)).await.unwrap();
            }
            Hot::S3Head => {
                self.s3.head(&format!("main/{OBJECT}")).await.unwrap();
            }
            Hot::WebHdfsStatus => {
                let target = format!("/webhdfs/v1/lake/main/{OBJECT}?op=GETFILESTATUS");
                self.call(Method::GET, &target, String::new()).await;
            }
            Hot::List => self.get(&format!("refs/main/objects/ls?amount={OBJECTS}")).await,
            Hot::Read => self.get(&format!("refs/main/objects?path={OBJECT}")).await,
            Hot::Upload => self.post(&format!("branches/work/objects?path={name}"), "bytes".to_owned()).await,
            Hot::S3Put => {
                self.s3.put(&format!("work/{name}"), "bytes".into(), PutOptions::default()).await.unwrap();
            }
            Hot::CreateBranch => {
                self.post("branches", json!({ "name": name, "source": "main" }).to_string()).await;
            }
            Hot::Commit => {
                self.post(&format!("branches/{name}/commits"), json!({ "message": name }).to_string()).await;
            }
            Hot::Merge => self.post(&format!("refs/{name}/merge/{name}-into"), "{}".to_owned()).await,
            Hot::Diff => self.get(&format!("refs/main/diff/{name}")).await,
        }
    }

    async fn get(&self, below: &str) {
        self.call(Method::GET, &format!("/api/v1/repositories/lake/{below}"), String::new()).await;
    }

    async fn post(&self, below: &str, body: String) {
        self.call(Method::POST, &format!("/api/v1/repositories/lake/{below}"), body).await;
    }

    async fn call(&self, method: Method, target: &str, body: String) {
        let request = self.http.request(method, format!("http://{}{target}", self.address));
        let response =
            request.basic_auth(&self.key.id, Some(&self.key.secret)).body(body).send().await.unwrap();
        let status = response.status();
        let text = response.text().await.unwrap();
        assert!(status.is_success(), "{target}: {status} {text}");
    }
}
