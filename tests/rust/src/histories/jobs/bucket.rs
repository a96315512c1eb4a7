//! The requests of S3 that Braid sends, answered from a map. The store has no versions and no unfinished uploads.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Write;
use std::time::{Duration, UNIX_EPOCH};

use braid_types::Time;
use bytes::Bytes;
use http::{HeaderValue, Request, Response};
use md5::{Digest, Md5};

const WRITER: &str = "x-amz-meta-braid-writer";

pub(super) struct Object {
    data: Bytes,
    etag: String,
    written: Time,
    writer: Option<HeaderValue>,
}

#[derive(Default)]
pub(super) struct Buckets {
    /// By `BUCKET/KEY`.
    pub(super) objects: BTreeMap<String, Object>,
    /// An object that cannot be deleted, with the status of the answer.
    pub(super) stuck: Option<(String, u16)>,
}

pub(super) fn error(status: u16) -> Response<Bytes> {
    answer(status, format!("<Error><Code>{}</Code></Error>", code_of(status)))
}

fn code_of(status: u16) -> &'static str {
    match status {
        403 => "AccessDenied",
        404 => "NoSuchKey",
        412 => "PreconditionFailed",
        416 => "InvalidRange",
        503 => "SlowDown",
        _ => "InternalError",
    }
}

fn answer(status: u16, body: impl Into<Bytes>) -> Response<Bytes> {
    let body = body.into();
    Response::builder().status(status).header("content-length", body.len()).body(body).unwrap()
}

fn query_of(request: &Request<Bytes>) -> HashMap<String, String> {
    reqwest::Url::parse(&request.uri().to_string()).unwrap().query_pairs().into_owned().collect()
}

/// Returns `BUCKET/KEY`, or the bucket alone.
pub(super) fn target_of(request: &Request<Bytes>) -> &str {
    request.uri().path().trim_matches('/')
}

/// Returns the objects that a request deletes.
pub(super) fn deleted_by(request: &Request<Bytes>) -> Vec<String> {
    match request.method().as_str() {
        "DELETE" => vec![target_of(request).to_owned()],
        "POST" => {
            let keys = str::from_utf8(request.body()).unwrap().split("<Key>").skip(1);
            keys.map(|rest| format!("{}/{}", target_of(request), rest.split_once("</Key>").unwrap().0))
                .collect()
        }
        _ => Vec::new(),
    }
}

impl Buckets {
    /// Returns the object's ETag.
    pub(super) fn put(&mut self, name: &str, data: Bytes, written: Time) -> String {
        let etag = hex::encode(Md5::digest(&data));
        self.objects.insert(name.to_owned(), Object { data, etag: etag.clone(), written, writer: None });
        etag
    }

    pub(super) fn serve(&mut self, request: &Request<Bytes>, now: Time) -> Response<Bytes> {
        let (target, query) = (target_of(request), query_of(request));
        match (request.method().as_str(), target.contains('/')) {
            ("PUT", true) => self.write(request, now),
            ("GET" | "HEAD", true) => self.read(request),
            ("DELETE", true) => self.delete(target).map_or_else(|| answer(204, ""), error),
            ("POST", false) if query.contains_key("delete") => self.delete_batch(request),
            ("GET", false) if query.contains_key("list-type") => self.list(target, &query),
            ("GET", false) if query.contains_key("versioning") => answer(200, "<VersioningConfiguration/>"),
            ("GET", false) if query.contains_key("uploads") => answer(
                200,
                "<ListMultipartUploadsResult><IsTruncated>false</IsTruncated></ListMultipartUploadsResult>",
            ),
            ("HEAD", false) => answer(200, ""),
            _ => panic!("the simulated store lacks {} {}", request.method(), request.uri()),
        }
    }

    fn write(&mut self, request: &Request<Bytes>, now: Time) -> Response<Bytes> {
        let name = target_of(request);
        if request.headers().contains_key("if-none-match") && self.objects.contains_key(name) {
            return error(412);
        }
        let etag = self.put(name, request.body().clone(), now);
        self.objects.get_mut(name).unwrap().writer = request.headers().get(WRITER).cloned();
        Response::builder().header("etag", format!("\"{etag}\"")).body(Bytes::new()).unwrap()
    }

    fn read(&self, request: &Request<Bytes>) -> Response<Bytes> {
        let Some(Object { data, etag, written, writer }) = self.objects.get(target_of(request)) else {
            return error(404);
        };
        let modified = httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_secs(written.seconds as u64));
        let mut response =
            Response::builder().header("etag", format!("\"{etag}\"")).header("last-modified", modified);
        response
            .headers_mut()
            .unwrap()
            .extend(writer.clone().map(|writer| (http::HeaderName::from_static(WRITER), writer)));
        let mut part = 0..data.len();
        if let Some(range) = request.headers().get("range") {
            let (first, last) = range.to_str().unwrap()["bytes=".len()..].split_once('-').unwrap();
            part = match (first.parse::<usize>(), last.parse::<usize>()) {
                (Ok(first), last) => {
                    first..last.map_or(data.len(), |last| data.len().min(last.saturating_add(1)))
                }
                (_, suffix) => data.len().saturating_sub(suffix.unwrap())..data.len(),
            };
            if part.is_empty() {
                return error(416);
            }
            response = response
                .status(206)
                .header("content-range", format!("bytes {}-{}/{}", part.start, part.end - 1, data.len()));
        }
        let body = if request.method() == "HEAD" { Bytes::new() } else { data.slice(part.clone()) };
        response.header("content-length", part.len()).body(body).unwrap()
    }

    /// Returns the status of a failure.
    fn delete(&mut self, name: &str) -> Option<u16> {
        let status = self.stuck.as_ref().filter(|(stuck, _)| stuck == name).map(|(_, status)| *status);
        status.or_else(|| self.objects.remove(name).and(None))
    }

    fn delete_batch(&mut self, request: &Request<Bytes>) -> Response<Bytes> {
        let mut results = String::new();
        for name in deleted_by(request) {
            let key = name.split_once('/').unwrap().1;
            match self.delete(&name) {
                None => write!(results, "<Deleted><Key>{key}</Key></Deleted>"),
                Some(status) => {
                    write!(results, "<Error><Key>{key}</Key><Code>{}</Code></Error>", code_of(status))
                }
            }
            .unwrap();
        }
        answer(200, format!("<DeleteResult>{results}</DeleteResult>"))
    }

    fn list(&self, bucket: &str, query: &HashMap<String, String>) -> Response<Bytes> {
        let text = |name: &str| query.get(name).map_or("", String::as_str);
        let (prefix, after) = (text("prefix"), text("continuation-token").max(text("start-after")));
        let most = text("max-keys").parse().unwrap_or(1000);
        let (mut items, mut end) =
            (Vec::<(&str, String)>::new(), "<IsTruncated>false</IsTruncated>".to_owned());
        let start = format!("{bucket}/{prefix}");
        for (name, Object { data, etag, written, .. }) in
            self.objects.range(start.clone()..).take_while(|(name, _)| name.starts_with(&start))
        {
            let key = &name[bucket.len() + 1..];
            let folder = query
                .get("delimiter")
                .and_then(|_| key[prefix.len()..].find('/'))
                .map(|slash| &key[..=prefix.len() + slash]);
            let listed = folder.unwrap_or(key);
            if listed <= after || items.last().is_some_and(|(last, _)| *last == listed) {
                continue;
            }
            if items.len() == most {
                end = format!(
                    "<IsTruncated>true</IsTruncated><NextContinuationToken>{}</NextContinuationToken>",
                    items[most - 1].0
                );
                break;
            }
            let facts = format!(
                "<Size>{}</Size><ETag>\"{etag}\"</ETag><LastModified>{}</LastModified>",
                data.len(),
                written.whole_seconds()
            );
            items.push(match folder {
                Some(folder) => {
                    (folder, format!("<CommonPrefixes><Prefix>{folder}</Prefix></CommonPrefixes>"))
                }
                None => (key, format!("<Contents><Key>{key}</Key>{facts}</Contents>")),
            });
        }
        let items: String = items.into_iter().map(|(_, item)| item).collect();
        answer(200, format!("<ListBucketResult>{end}{items}</ListBucketResult>"))
    }
}
