//! A client of lakeFS's REST API. It only reads, apart from asking for dumps.

use std::error::Error as _;
use std::ops::RangeInclusive;
use std::time::Duration;

use braid_auth::NewKey;
use braid_boxed::boxed;
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use reqwest::{Certificate, Client, Method, StatusCode, redirect::Policy};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use url::Url;

use crate::{Accounts, refusal};

/// The minor versions of lakeFS 1 whose formats are known.
const KNOWN: RangeInclusive<u32> = 0..=89;

/// The most that lakeFS puts on a page.
pub(crate) const PAGE: usize = 1000;
const ATTEMPTS: u32 = 5;

/// A dump of millions of commits takes minutes.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(1800);

/// A lakeFS server.
pub struct LakeFs {
    client: Client,
    /// Its URL, without `/api/v1`.
    url: Url,
    key: NewKey,
    pub(crate) version: String,
    /// Its answer to `/config`.
    pub(crate) config: serde_json::Value,
}

/// A page of a listing.
#[derive(Deserialize)]
pub(crate) struct Page<T> {
    pub(crate) results: Vec<T>,
    pub(crate) pagination: Pagination,
}

#[derive(Deserialize)]
pub(crate) struct Pagination {
    pub(crate) has_more: bool,
    next_offset: String,
}

/// A request below `/api/v1`.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) path: &'a [&'a str],
    pub(crate) query: &'a [(&'a str, &'a str)],
}

impl<'a> Call<'a> {
    pub(crate) fn to(path: &'a [&'a str]) -> Self {
        Self { path, query: &[] }
    }
}

#[boxed]
impl LakeFs {
    /// Signs in with `key`, or else with the key of an administrator, and checks the server's version. `authorities` are PEM, and are
    /// trusted in addition to the system's.
    ///
    /// # Errors
    /// If the server cannot be reached, turns all keys away, or has a version that is neither known nor `allowed_version`.
    pub async fn connect(
        url: &str,
        authorities: Option<&[u8]>,
        key: Option<NewKey>,
        accounts: Option<&Accounts>,
        allowed_version: Option<&str>,
    ) -> Result<Self> {
        let (client, url) = (client(authorities)?, server_url(url)?);
        let administrators: Vec<&NewKey> =
            accounts.iter().flat_map(|accounts| accounts.keys_of_administrators()).collect();
        if let Some(key) = key
            .as_ref()
            .filter(|key| accounts.is_some() && administrators.iter().all(|known| known.id != key.id))
        {
            return Err(refusal(format!(
                "the key '{}' is not that of an administrator in the file, so lakeFS might hide repositories from it: unset \
                 LAKECTL_CREDENTIALS_ACCESS_KEY_ID and LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY, or check --kv-dump and --users-from",
                key.id
            )));
        }
        for key in key.as_ref().map_or(administrators, |key| vec![key]) {
            let (version, config) = Default::default();
            let lakefs = Self { client: client.clone(), url: url.clone(), key: key.clone(), version, config };
            if lakefs.accepts(key).await? {
                let config = lakefs.get(Call::to(&["config"])).await?;
                return Ok(Self { version: check_version(&config, allowed_version)?, config, ..lakefs });
            }
        }
        Err(refusal(format!(
            "lakeFS at {url} has accepted no key of an administrator: set LAKECTL_CREDENTIALS_ACCESS_KEY_ID and \
             LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY, or write the file of --kv-dump again"
        )))
    }

    /// Returns whether a key works. A refusal is believed only after it was repeated for seconds.
    pub(crate) async fn accepts(&self, key: &NewKey) -> Result<bool> {
        match self.send(Method::GET, Call::to(&["user"]), key, None).await {
            Err(error) if error.code() == Code::Unauthenticated => Ok(false),
            answer => self.parsed::<serde_json::Value>(&answer?).map(|_| true),
        }
    }

    /// Returns the first bytes of an object, unless lakeFS has none.
    pub(crate) async fn object(
        &self,
        repository: &str,
        reference: &str,
        path: &str,
        bytes: u64,
    ) -> Result<Option<Bytes>> {
        let call = Call {
            path: &["repositories", repository, "refs", reference, "objects"],
            query: &[("path", path)],
        };
        absent(self.send(Method::GET, call, &self.key, Some(bytes)).await)
    }

    async fn send(&self, method: Method, call: Call<'_>, key: &NewKey, bytes: Option<u64>) -> Result<Bytes> {
        let mut url = self.url.clone();
        url.path_segments_mut()
            .expect("the URL is one of HTTP")
            .pop_if_empty()
            .extend(["api", "v1"])
            .extend(call.path);
        url.query_pairs_mut().extend_pairs(call.query);
        let mut attempt = 1;
        loop {
            let mut request = self
                .client
                .request(method.clone(), url.clone())
                .basic_auth(&key.id, Some(key.secret.expose()));
            if let Some(bytes) = bytes {
                request = request.header("range", format!("bytes=0-{}", bytes.saturating_sub(1)));
            }
            let answer = async {
                let response = request.send().await?;
                Ok((response.status(), response.bytes().await?))
            };
            let (code, cause) = match answer.await {
                Ok((status, body)) if status.is_success() => return Ok(body),
                Ok((StatusCode::RANGE_NOT_SATISFIABLE, _)) => return Ok(Bytes::new()),
                Ok((StatusCode::INTERNAL_SERVER_ERROR, _)) if method == Method::POST => {
                    (Code::PreconditionFailed, "it cannot record a task".to_owned())
                }
                Ok((status, body)) => refused(status, &body),
                Err(error) => (Code::Unavailable, braid_trust::add_remedy(with_causes(error), "--ca-file")),
            };
            // lakeFS also answers 401 when it cannot read its database.
            if !matches!(code, Code::Unavailable | Code::Unauthenticated) || attempt == ATTEMPTS {
                return Err(Error::new(
                    code,
                    "lakeFS",
                    format!("lakeFS has not answered {method} {url}: {cause}"),
                ));
            }
            tokio::time::sleep(Duration::from_millis(100 << attempt)).await;
            attempt += 1;
        }
    }
}

impl LakeFs {
    pub(crate) fn url(&self) -> &str {
        self.url.as_str().trim_end_matches('/')
    }

    pub(crate) async fn get<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<T> {
        self.parsed(&self.send(Method::GET, call, &self.key, None).await?)
    }

    pub(crate) async fn put<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<T> {
        self.parsed(&self.send(Method::PUT, call, &self.key, None).await?)
    }

    /// Returns `None` if lakeFS refuses the request, or does not know it.
    pub(crate) async fn try_post<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<Option<T>> {
        match self.send(Method::POST, call, &self.key, None).await {
            Err(error) if matches!(error.code(), Code::PreconditionFailed | Code::DataNotFound) => Ok(None),
            answer => self.parsed(&answer?).map(Some),
        }
    }

    /// Returns the items of all pages.
    pub(crate) async fn list<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<Vec<T>> {
        let (mut all, mut after, amount) = (Vec::new(), String::new(), PAGE.to_string());
        loop {
            let query = [call.query, &[("amount", &amount), ("after", &after)]].concat();
            let Page { mut results, pagination } = self.get(Call { query: &query, ..call }).await?;
            all.append(&mut results);
            if !pagination.has_more {
                return Ok(all);
            }
            if std::mem::replace(&mut after, pagination.next_offset) == after {
                return Err(refusal(format!("lakeFS's listing of {} does not advance", call.path.join("/"))));
            }
        }
    }

    fn parsed<T: DeserializeOwned>(&self, body: &[u8]) -> Result<T> {
        serde_json::from_slice(body)
            .map_err(|error| refusal(format!("{} does not answer as lakeFS does: {error}", self.url())))
    }
}

/// Turns the error for something that lakeFS does not have into `None`.
pub(crate) fn absent<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.code() == Code::DataNotFound => Ok(None),
        result => result.map(Some),
    }
}

fn check_version(config: &serde_json::Value, allowed: Option<&str>) -> Result<String> {
    let version = config["version_config"]["version"].as_str().unwrap_or("unknown");
    let minor = version
        .trim_start_matches('v')
        .strip_prefix("1.")
        .and_then(|rest| rest.split('.').next()?.parse().ok());
    if minor.is_some_and(|minor| KNOWN.contains(&minor)) || allowed == Some(version) {
        return Ok(version.to_owned());
    }
    Err(refusal(format!(
        "lakeFS has the version {version:?}, and Braid knows 1.{} to 1.{}: to try it all the same, add --allow-version {version:?}",
        KNOWN.start(),
        KNOWN.end()
    )))
}

fn refused(status: StatusCode, body: &[u8]) -> (Code, String) {
    let said: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let message = said["message"].as_str().unwrap_or_default();
    let code = match status.as_u16() {
        401 => Code::Unauthenticated,
        404 | 410 => Code::DataNotFound,
        // That is how an older version answers for a feature that it lacks.
        500 if message == "invalid API endpoint" => Code::DataNotFound,
        429 | 500 | 502..=504 => Code::Unavailable,
        _ => Code::PreconditionFailed,
    };
    (code, format!("{status} {}", message.escape_debug()))
}

fn with_causes(error: reqwest::Error) -> String {
    let error = error.without_url();
    std::iter::successors(error.source(), |cause| (*cause).source())
        .fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

/// It follows no redirect, which would take the keys elsewhere.
fn client(authorities: Option<&[u8]>) -> Result<Client> {
    let authorities = Certificate::from_pem_bundle(authorities.unwrap_or_default())
        .map_err(|error| refusal(format!("the file in --ca-file is not PEM: {error}")))?;
    let builder = || {
        Client::builder()
            .redirect(Policy::none())
            .connect_timeout(Duration::from_secs(10))
            .timeout(TIMEOUT)
            .user_agent("braid")
    };
    let built = braid_trust::build_http_client(builder, &authorities);
    built.map_err(|error| refusal(format!("cannot make an HTTP client: {error}")))
}

fn server_url(text: &str) -> Result<Url> {
    let url = Url::parse(text.trim_end_matches('/').trim_end_matches("/api/v1")).ok();
    let is_plain = |url: &Url| {
        matches!(url.scheme(), "http" | "https") && url.username().is_empty() && url.query().is_none()
    };
    url.filter(is_plain).ok_or_else(|| {
        refusal("--from must be the URL of lakeFS, such as http://lakefs:8000, without a user or a query")
    })
}
