//! An HTTP object store that responds from a script, and a server that issues its URLs.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use braid_types::{BranchName, Clock, ObjectPath, RefExpression, RepositoryName, Time};
use braid_wire::proto;
use bytes::Bytes;
use futures::stream;
use http_body_util::StreamBody;
use hyper::body::Frame;
use md5::{Digest, Md5};
use tonic::body::Body;

use crate::Client;
use crate::tests::fake::{Fake, Reply};
use crate::tests::serve::{Answered, serve};

pub(crate) const CREATE_UPLOAD: &str = "ObjectService/CreateUpload";
pub(crate) const LINK_UPLOAD: &str = "ObjectService/LinkUpload";
pub(crate) const GET_URL: &str = "ObjectService/GetDownloadUrl";

/// The time of the data of [`Act::Serve`], in seconds since 1970.
pub(crate) const WRITTEN: i64 = 60;

pub(crate) fn repository() -> RepositoryName {
    RepositoryName::new("repo").unwrap()
}

pub(crate) fn branch() -> BranchName {
    BranchName::new("main").unwrap()
}

pub(crate) fn path() -> ObjectPath {
    ObjectPath::new("a/b").unwrap()
}

pub(crate) fn reference() -> RefExpression {
    RefExpression::parse("main").unwrap()
}

pub(crate) fn md5(data: &[u8]) -> String {
    hex::encode(Md5::digest(data))
}

/// The store's reaction to one request.
pub(crate) enum Act {
    /// Responds with this status and an empty body.
    Status(u16),
    /// Accepts an upload, and responds with the MD5 of the data.
    Take,
    /// Accepts an upload, and responds with this entity tag.
    TakeAs(&'static str),
    /// Accepts an upload, and breaks the connection.
    TakeAndBreak,
    /// Responds with this status, data and entity tag.
    Give(u16, Bytes, String),
    /// Responds with the requested range of this data, which has this entity tag and was written at [`WRITTEN`].
    Serve(&'static [u8], &'static str),
    /// Announces `length` bytes, sends some, and breaks the connection.
    GiveAndBreak { status: u16, length: u64, data: Bytes, tag: String },
    /// Responds with what this function returns.
    With(Responder),
    /// Never responds.
    Silence,
}

pub(crate) type Responder = Arc<dyn Fn(&http::Request<Bytes>) -> http::Response<Body> + Send + Sync>;

type Requests = Vec<http::Request<Bytes>>;

/// The store.
pub(crate) struct Store {
    pub(crate) server: Fake,
    address: SocketAddr,
    requests: Arc<Mutex<Requests>>,
}

impl Store {
    pub(crate) async fn start(script: Vec<Act>) -> Self {
        let requests = Arc::new(Mutex::new(Requests::new()));
        let (script, seen) = (Mutex::new(VecDeque::from(script)), Arc::clone(&requests));
        let address = serve(move |request| {
            let act = script.lock().unwrap().pop_front().expect("the script covers every request");
            let answer = act.answer(&request);
            seen.lock().unwrap().push(request);
            Box::pin(async move {
                match answer {
                    Some(answer) => answer,
                    None => std::future::pending().await,
                }
            })
        })
        .await;
        Self { server: Fake::start().await, address, requests }
    }

    pub(crate) fn client(&self) -> Client {
        self.server.client()
    }

    pub(crate) fn requests(&self) -> Requests {
        self.requests.lock().unwrap().clone()
    }

    /// Returns the path of each request, which identifies its URL.
    pub(crate) fn urls(&self) -> Vec<String> {
        self.requests().iter().map(|request| request.uri().path().to_owned()).collect()
    }

    fn expiry(&self, seconds: i64) -> prost_types::Timestamp {
        prost_types::Timestamp { seconds: self.server.clock.now().seconds + seconds, nanos: 0 }
    }

    /// Scripts an upload response with a URL of this name, valid for `seconds`.
    pub(crate) fn offer_upload(&self, name: &str, seconds: i64) {
        let upload = proto::Upload {
            path: path().to_string(),
            physical_address: format!("s3://bucket/{name}"),
            url: format!("http://{}/{name}?signature=secret", self.address),
            headers: BTreeMap::from([("content-type".into(), "text/plain".into())]),
            expires_at: Some(self.expiry(seconds)),
            intent: format!("intent of {name}"),
        };
        self.server.on(CREATE_UPLOAD, Reply::ok(&upload));
    }

    /// Scripts a link response for the uploaded data.
    pub(crate) fn accept_link(&self, data: &[u8]) {
        self.server.on(LINK_UPLOAD, Reply::ok(&object("x", data, &md5(data))));
    }

    /// Scripts a download response with a URL of this name, for data with this checksum.
    pub(crate) fn offer_download(&self, name: &str, data: &[u8], checksum: &str, seconds: i64) {
        self.offer_download_at(name, "x", data, checksum, seconds);
    }

    /// Like `offer_download`, for an object at another physical address.
    pub(crate) fn offer_download_at(
        &self,
        name: &str,
        place: &str,
        data: &[u8],
        checksum: &str,
        seconds: i64,
    ) {
        let download = proto::Download {
            object: Some(object(place, data, checksum)),
            url: format!("http://{}/{name}?signature=secret", self.address),
            expires_at: Some(self.expiry(seconds)),
            origin: None,
        };
        self.server.on(GET_URL, Reply::ok(&download));
    }

    /// Scripts the response to a request for the origin of imported data at `place`.
    pub(crate) fn tell_origin(&self, place: &str, copied_until: Option<i64>) {
        let copied_until = copied_until.map(|seconds| prost_types::Timestamp { seconds, nanos: 0 });
        let download = proto::Download {
            object: Some(object(place, b"", "")),
            origin: Some(proto::DataOrigin { is_own: false, copied_until, ..Default::default() }),
            expires_at: Some(self.expiry(60)),
            url: String::new(),
        };
        self.server.on(GET_URL, Reply::ok(&download));
    }

    /// Scripts a response that names `namespace` as the repository's storage namespace.
    pub(crate) fn keep_data_in(&self, namespace: &str) {
        let repository = proto::Repository {
            name: repository().to_string(),
            id: "a5".repeat(16),
            storage_namespace: namespace.to_owned(),
            default_branch: branch().to_string(),
            created_at: Some(self.expiry(0)),
            read_only: false,
        };
        self.server.on("RepositoryService/GetRepository", Reply::ok(&repository));
        self.server
            .on("SettingsService/GetRepositoryMetadata", Reply::ok(&proto::RepositoryMetadata::default()));
    }

    /// Returns the requested link.
    pub(crate) fn linked(&self) -> proto::Link {
        let asked = self.server.asked_of(LINK_UPLOAD);
        asked.last().unwrap().decode::<proto::LinkUploadRequest>().link.unwrap()
    }
}

fn object(place: &str, data: &[u8], checksum: &str) -> proto::Object {
    let mtime = Time::from_seconds(5);
    proto::Object {
        path: path().to_string(),
        physical_address: format!("s3://bucket/{place}"),
        size: data.len() as u64,
        checksum: checksum.into(),
        mtime: Some(prost_types::Timestamp { seconds: mtime.seconds, nanos: 0 }),
        ..Default::default()
    }
}

impl Act {
    /// Returns the response, or `None` to never respond.
    fn answer(self, request: &http::Request<Bytes>) -> Option<Answered> {
        let answer = http::Response::builder();
        let whole = |data: Bytes| Body::new(http_body_util::Full::new(data));
        let tagged = |status: u16, tag: &str| {
            http::Response::builder().status(status).header("etag", format!("\"{tag}\""))
        };
        Some(Ok(match self {
            Self::Status(status) => {
                answer.status(status).header("location", "/elsewhere").body(whole(Bytes::new())).unwrap()
            }
            Self::Take => tagged(200, &md5(request.body())).body(whole(Bytes::new())).unwrap(),
            Self::TakeAs(tag) => tagged(200, tag).body(whole(Bytes::new())).unwrap(),
            Self::TakeAndBreak => return Some(Err(io::Error::other("broken"))),
            Self::Give(status, data, tag) => tagged(status, &tag).body(whole(data)).unwrap(),
            Self::Serve(data, tag) => {
                let range = request.headers()["range"].to_str().unwrap().trim_start_matches("bytes=");
                let (first, last) = range.split_once('-').unwrap();
                let part = &data[first.parse::<usize>().unwrap()..=last.parse::<usize>().unwrap()];
                tagged(206, tag)
                    .header("content-range", format!("bytes {range}/{}", data.len()))
                    .header("last-modified", "Thu, 01 Jan 1970 00:01:00 GMT")
                    .body(whole(Bytes::from_static(part)))
                    .unwrap()
            }
            Self::GiveAndBreak { status, length, data, tag } => {
                tagged(status, &tag).header("content-length", length).body(breaking(data)).unwrap()
            }
            Self::With(respond) => respond(request),
            Self::Silence => return None,
        }))
    }
}

pub(crate) fn breaking(data: Bytes) -> Body {
    // The data must have been flushed before the connection breaks.
    let frames = stream::unfold(Some(data), |data| async {
        match data {
            Some(data) => Some((Ok(Frame::data(data)), None)),
            None => {
                for _ in 0..100 {
                    tokio::task::yield_now().await;
                }
                Some((Err(io::Error::other("broken")), None))
            }
        }
    });
    Body::new(StreamBody::new(frames))
}
