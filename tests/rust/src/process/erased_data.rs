//! What readers and writers of erased data get, on every protocol.

mod addresses;
mod copies;
mod links;
mod maintenance;
mod reads;
mod row_merges;

use std::time::Duration;

use braid_client::{
    Body, Client, ErasureSelection, GetErasure, Link, PlanErasure, StartErasure, UploadOptions, UploadTarget,
};
use braid_types::{Code, ErasureId, Error, Reason};
use futures::TryStreamExt;
use reqwest::RequestBuilder;
use serde_json::Value;
use tempfile::TempDir;

use super::binary::Ended;
use super::server::{Key, Server};
use crate::lake::{branch, commit, create_lake, lake, path, set_inline_limit, write};
use crate::s3_gateway::sdk;

/// The content of `small.csv`, which is inline, and of `large.csv`, which is in the bucket.
const SMALL: &str = "id\nhush\n";
const LARGE: &str = "id\nhush\nand more than fits into an entry\n";
const BOTH: [&str; 2] = ["small.csv", "large.csv"];

/// A server whose repository `lake` has committed those two, and `kept.csv`.
struct Lake {
    server: Server,
    key: Key,
    grpc: Client,
    http: reqwest::Client,
    _data: Option<TempDir>,
}

impl Lake {
    async fn start() -> Self {
        Self::start_with(&[], &[]).await
    }

    async fn start_with(options: &[&str], environment: &[(&str, &str)]) -> Self {
        let data = tempfile::tempdir().unwrap();
        let mut server = Server::start_with(data.path(), options, environment).await;
        let key = server.key().await;
        Self { _data: Some(data), ..Box::pin(Self::on(server, key)).await }
    }

    async fn on(server: Server, key: Key) -> Self {
        let grpc = key.client(&server);
        create_lake(&grpc).await;
        write(&grpc, "main", "kept.csv", "id\nkept\n").await;
        set_inline_limit(&grpc, 16).await;
        write(&grpc, "main", "small.csv", SMALL).await;
        write(&grpc, "main", "large.csv", LARGE).await;
        commit(&grpc, "main").await.unwrap();
        Self { server, key, grpc, http: crate::http::client(), _data: None }
    }

    fn s3(&self) -> aws_sdk_s3::Client {
        sdk(self.server.http, &self.key.id, &self.key.secret, None)
    }

    /// Runs a command, in which `@` stands for the repository's address.
    fn run(&self, line: &str) -> Ended {
        self.key.run(&self.server, &line.replace('@', "braid://lake/").split(' ').collect::<Vec<_>>())
    }

    /// Builds a request from its method and its path, which begins with the name of a protocol.
    fn request(&self, line: &str) -> RequestBuilder {
        let (method, path) = line.split_once(' ').unwrap();
        let path = path
            .replace("REST", "/api/v1/repositories/lake")
            .replace("HDFS", "/webhdfs/v1/lake/main")
            .replace("PAGE", "/ui/r/lake");
        let url = format!("http://{}{path}", self.server.http);
        self.http.request(method.parse().unwrap(), url).basic_auth(&self.key.id, Some(&self.key.secret))
    }

    /// Uploads data by a presigned URL, and returns the link that would stage it.
    async fn upload(&self, name: &str, text: &'static str) -> Link {
        let target = UploadTarget { path: path(name), content_type: String::new(), size: None };
        let upload = self.grpc.create_upload(&lake(), &branch("main"), target).await.unwrap();
        let body = Body::Bytes(text.into());
        self.grpc.put(&lake(), &branch("main"), upload, &body, &UploadOptions::default()).await.unwrap()
    }

    async fn start_erasure(&self, paths: &[&str]) -> ErasureId {
        let mut selection = ErasureSelection::default();
        selection.paths.extend(paths.iter().copied().map(path));
        let plan = self.grpc.plan_erasure(PlanErasure::new(lake(), selection.clone()));
        let summary = plan.try_collect::<Vec<_>>().await.unwrap().pop().unwrap().summary.unwrap();
        let start = self.grpc.start_erasure(StartErasure::new(
            lake(),
            selection,
            summary.plan_digest,
            "a leak".to_owned(),
        ));
        start.try_collect::<Vec<_>>().await.unwrap().pop().unwrap().erasure.unwrap().id
    }

    /// Erases paths, and returns the id of the receipt.
    async fn erase(&self, paths: &[&str]) -> String {
        let id = self.start_erasure(paths).await;
        loop {
            let erasure = self.grpc.get_erasure(GetErasure::new(lake(), id)).await.unwrap();
            if erasure.state == "finished" {
                return id.to_string();
            }
            assert_eq!((erasure.state.as_str(), erasure.error), ("running", None));
            pause().await;
        }
    }
}

async fn pause() {
    tokio::time::sleep(Duration::from_millis(20)).await;
}

/// Returns the body of a response that has this status.
async fn body(request: RequestBuilder, status: u16) -> String {
    let response = request.send().await.unwrap();
    let url = response.url().clone();
    let found = response.status();
    let text = response.text().await.unwrap();
    assert_eq!(found, status, "{url}: {text}");
    text
}

async fn json_body(request: RequestBuilder, status: u16) -> Value {
    serde_json::from_str(&body(request, status).await).unwrap()
}

#[track_caller]
fn assert_names(text: &str, receipt: &str) {
    assert!(text.contains("erased on 20") && text.contains(receipt) && !text.contains("hush"), "{text}");
}

#[track_caller]
fn assert_erased(error: &Error, receipt: &str) {
    assert_eq!((error.code(), error.reason()), (Code::DataNotFound, Some(Reason::Erased)), "{error}");
    assert_names(error.message(), receipt);
}
