//! What fsspec's client needs to read safely.
//!
//! It opens a file anew for each block, and takes whatever the second step answers for data, even an error. So it gets the data in
//! the first step. It also asks for the status when it opens a file, and returns cookies. So the status of a large file sets a
//! cookie with its version, which only requests for that path carry.

use axum::response::Response;
use braid_metadata::{Service, name_version};
use braid_wire::FileStatus;
use http::header::{CONTENT_TYPE, COOKIE, SET_COOKIE, USER_AGENT};
use http::request::Parts;

use super::Call;

/// Smaller files get no cookie, because each cookie slows down all requests of its session.
const LEAST_KEPT_BYTES: u64 = 1 << 20;

/// Time after a block for which the file keeps its version.
const KEPT_SECONDS: u32 = 3600;

/// A request of fsspec's client.
pub(super) struct Fsspec {
    path: String,
    /// The version in its cookie.
    pub(super) version: Option<String>,
}

impl Fsspec {
    /// Recognizes the client, which shares its user agent with scripts. Unlike most of them it names the operation last, and unlike
    /// the package `hdfs` it sends no content type.
    pub(super) fn of(request: &Parts) -> Option<Self> {
        let (headers, path) = (&request.headers, request.uri.path());
        let is_python =
            headers.get(USER_AGENT).is_some_and(|agent| agent.as_bytes().starts_with(b"python-requests/"));
        let ends_with_operation = request.uri.query()?.rsplit('&').next()?.starts_with("op=");
        if !is_python || !ends_with_operation || headers.contains_key(CONTENT_TYPE) || path.contains(';') {
            return None;
        }
        let name = cookie_name(path);
        let cookies = headers.get_all(COOKIE).iter().filter_map(|line| line.to_str().ok());
        let mut pairs =
            cookies.flat_map(|line| line.split(';')).filter_map(|pair| pair.trim().split_once('='));
        let version = pairs.find(|(found, _)| *found == name).map(|(_, version)| version.to_owned());
        Some(Self { path: path.to_owned(), version })
    }
}

/// A request also carries the cookies of the paths above its own, which are shorter.
fn cookie_name(path: &str) -> String {
    format!("braid-version-{}", path.len())
}

impl Call {
    /// Returns the version that fsspec is about to read, if it should keep it, and makes the status agree with that version.
    pub(super) async fn version_to_keep(&self, status: &mut FileStatus) -> Option<String> {
        self.fsspec.as_ref().filter(|_| status.size >= LEAST_KEPT_BYTES)?;
        let asked = self.location.object().ok()?;
        // Who may only list gets the status all the same.
        let data = self.service.call(Service::read_object, asked.clone()).await.ok()?;
        status.size = data.object.entry.size;
        Some(name_version(&self.service.service, &asked, &data))
    }

    /// Makes fsspec send this version with its next reads of the path, or none.
    pub(super) fn keeping(&self, version: Option<&str>, mut response: Response) -> Response {
        let Some(Fsspec { path, version: sent }) = &self.fsspec else { return response };
        if version.is_none() && sent.is_none() {
            return response;
        }
        let (version, seconds) = version.map_or(("", 0), |version| (version, KEPT_SECONDS));
        let cookie = format!("{}={version}; Path={path}; Max-Age={seconds}; HttpOnly", cookie_name(path));
        response.headers_mut().extend(cookie.try_into().ok().map(|cookie| (SET_COOKIE, cookie)));
        response
    }
}
