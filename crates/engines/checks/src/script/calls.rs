//! What the server does for a script.

mod aws;

use bytes::Bytes;
use futures::stream::{self, BoxStream};
use serde_json::{Map, Value, json};

use super::frames::Returned;
use super::runtime::Dialect;
use super::time;
use crate::event::Event;
use crate::host::Request;
use crate::http::{self, Redirects};
use crate::log::KEPT_BYTES;
use crate::runner::Job;
use crate::web::segment;

/// The directory of the files that describe tables.
const DESCRIPTORS: &str = "_lakefs_tables/";
const WITHHELD: &str =
    "the request was refused; the reason is not shown, because it may quote a part of a secret";

pub(super) type Body = BoxStream<'static, Result<Bytes, String>>;

pub(super) fn no_body() -> Body {
    Box::pin(stream::empty())
}

/// The arguments of a call, counted from 0.
#[derive(Clone, Copy)]
pub(super) struct Arguments<'a>(pub(super) &'a [Value]);

impl Arguments<'_> {
    pub(super) fn optional(self, index: usize) -> Option<String> {
        match self.0.get(index)? {
            Value::String(text) => Some(text.clone()),
            Value::Null => None,
            other => Some(other.to_string()),
        }
    }

    pub(super) fn text(self, index: usize) -> Result<String, String> {
        self.optional(index).ok_or_else(|| format!("argument {} is missing", index + 1))
    }

    pub(super) fn integer(self, index: usize) -> Result<i64, String> {
        let number =
            self.0.get(index).and_then(|value| value.as_i64().or(value.as_f64().map(|number| number as i64)));
        number.ok_or_else(|| format!("argument {} must be a number", index + 1))
    }
}

pub(super) async fn call(
    job: &mut Job<'_>,
    dialect: Dialect,
    function: &str,
    arguments: &[Value],
    body: Vec<u8>,
) -> Result<(Vec<Returned>, Body), String> {
    let (host, event, arguments) = (job.host, job.event, Arguments(arguments));
    let value = match function.split_once('.').unwrap_or_default() {
        ("lakefs", name) => {
            let (request, returned) = api_request(event, name, arguments)?;
            if event.is_trial && request.method != "GET" {
                let refusal = json!({"message": "a trial changes nothing"});
                return Ok((vec![Returned::Value(403.into()), Returned::Value(refusal)], no_body()));
            }
            return call_api(job, request, returned, read_descriptors(name, arguments)).await;
        }
        ("exports", "diff_table") => {
            let (request, returned) = api_request(event, "diff_refs", arguments)?;
            return call_api(job, request, returned, Some(arguments.text(4)?)).await;
        }
        ("net/http", _) => return request(job, dialect, arguments, body).await,
        ("aws", name) => return Box::pin(aws::call(job, name, arguments, body.into())).await,
        ("exports", _) => check_listing(job, arguments).await?.into(),
        ("secrets", _) => job.secrets.add(&arguments.text(0)?).map(Value::from)?,
        ("time", name) => time::call(name, arguments, host.clock()).await?,
        ("uuid", _) => uuid(host.random().bytes()).into(),
        _ => return Err("there is no such function".to_owned()),
    };
    Ok((vec![Returned::Value(value)], no_body()))
}

/// Calls the REST API, as a look-up if there is a `prefix`. Its refusals shorten a name that is too long, and a shortened secret
/// could not be masked, so they are withheld then.
async fn call_api(
    job: &Job<'_>,
    request: Request,
    returned: Returned,
    prefix: Option<String>,
) -> Result<(Vec<Returned>, Body), String> {
    let (url, body) = (request.url.clone(), request.body.clone());
    let may_quote_secret = |refusal: &str| {
        job.secrets.may_be_cut_in(&format!("{url} {}", String::from_utf8_lossy(&body)), refusal)
    };
    let withheld = |refusal: String| if may_quote_secret(&refusal) { WITHHELD.to_owned() } else { refusal };
    let response = match prefix {
        Some(prefix) => job.host.look_up(request, &prefix).await,
        None => job.host.call_api(request).await,
    };
    let mut response = response.map_err(withheld)?;
    if response.status == 400 {
        let refusal = response.start_of_body(KEPT_BYTES).await?;
        let refusal = match may_quote_secret(&String::from_utf8_lossy(&refusal)) {
            true => json!({"message": WITHHELD}).to_string().into_bytes(),
            false => refusal,
        };
        response.body = Box::pin(stream::iter([Ok(refusal.into())]));
    }
    Ok((vec![Returned::Value(response.status.into()), returned], response.body))
}

/// Returns the path or the prefix that a function of the module `lakefs` reads, if only descriptors of tables are there.
fn read_descriptors(name: &str, arguments: Arguments<'_>) -> Option<String> {
    let index = match name {
        "get_object" | "stat_object" => 2,
        "list_objects" => 3,
        _ => return None,
    };
    arguments.optional(index).filter(|path| path.starts_with(DESCRIPTORS))
}

/// Refuses a directory of which a listing could lack files. The arguments are the repository, the ref and the directory.
async fn check_listing(job: &mut Job<'_>, arguments: Arguments<'_>) -> Result<(), String> {
    let (repository, reference, directory) = (arguments.text(0)?, arguments.text(1)?, arguments.text(2)?);
    if job.host.lists_all(&repository, &job.event.shown_ref(&repository, &reference), &directory).await? {
        return Ok(());
    }
    Err(format!(
        "the hook may not list all of '{directory}': its authors and the user who triggers it need that permission"
    ))
}

/// Returns the request for a function of the module `lakefs`, and how its response is returned.
fn api_request(event: &Event, name: &str, arguments: Arguments<'_>) -> Result<(Request, Returned), String> {
    let (repository, second) = (arguments.text(0)?, arguments.text(1)?);
    let shown = |reference: &str| segment(&event.shown_ref(&repository, reference));
    let prepared = event.prepared.filter(|_| repository == event.repository && second == event.branch);
    // The method, the path, the first argument that is a parameter, their names, and the body.
    let (method, path, first, parameters, body) = match name {
        "list_objects" => (
            "GET",
            format!("refs/{}/objects/ls?", shown(&second)),
            2,
            "after prefix delimiter amount user_metadata",
            None,
        ),
        "get_object" => ("GET", format!("refs/{}/objects?", shown(&second)), 2, "path", None),
        "stat_object" => {
            ("GET", format!("refs/{}/objects/stat?", shown(&second)), 2, "path user_metadata", None)
        }
        "diff_refs" => {
            let path = format!("refs/{}/diff/{}?", shown(&second), shown(&arguments.text(2)?));
            ("GET", path, 3, "after prefix delimiter amount", None)
        }
        "diff_branch" => {
            let path = match prepared {
                Some([base, prepared]) => format!("refs/{base}/diff/{prepared}?type=two_dot&"),
                None => format!("branches/{}/diff?", segment(&second)),
            };
            ("GET", path, 2, "after amount prefix delimiter", None)
        }
        "create_tag" => {
            ("POST", "tags?".to_owned(), 0, "", Some(json!({"ref": second, "id": arguments.text(2)?})))
        }
        "update_object_user_metadata" => {
            let given = arguments.0.get(3).and_then(Value::as_object).ok_or("argument 4 must be a table")?;
            let text = |value| Arguments(std::slice::from_ref(value)).optional(0);
            let set: Map<_, _> = given.iter().map(|(key, value)| (key.clone(), text(value).into())).collect();
            (
                "PUT",
                format!("branches/{}/objects/stat/user_metadata?", segment(&second)),
                2,
                "path",
                Some(json!({"set": set})),
            )
        }
        _ => return Err("there is no such function".to_owned()),
    };
    let given = (first..)
        .zip(parameters.split_whitespace())
        .filter_map(|(at, name)| Some((name, arguments.optional(at)?)));
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(given).finish();
    let request = Request {
        method: method.to_owned(),
        url: format!("/api/v1/repositories/{}/{path}{query}", segment(&repository)),
        headers: vec![("content-type".to_owned(), "application/json".to_owned())],
        body: body.map(|body| body.to_string()).unwrap_or_default().into(),
    };
    Ok((
        request,
        if matches!(name, "get_object" | "stat_object") { Returned::Body } else { Returned::JsonBody },
    ))
}

/// The arguments are the method, the URL and the headers.
async fn request(
    job: &mut Job<'_>,
    dialect: Dialect,
    arguments: Arguments<'_>,
    body: Vec<u8>,
) -> Result<(Vec<Returned>, Body), String> {
    let mut headers = Vec::new();
    for (name, values) in arguments.0.get(2).and_then(Value::as_object).into_iter().flatten() {
        let values = &match values {
            Value::Array(values) => values.clone(),
            Value::Object(values) => values.values().cloned().collect(),
            value => vec![value.clone()],
        };
        headers
            .extend((0..values.len()).filter_map(|at| Some((name.clone(), Arguments(values).optional(at)?))));
    }
    let mut request =
        Request { method: arguments.text(0)?, url: arguments.text(1)?, headers, body: body.into() };
    http::take_login(job, &mut request)?;
    let redirects = if dialect == Dialect::LakeFs { Redirects::All } else { Redirects::RepeatingRequest };
    let response = http::send(job, request, redirects).await?;
    let mut headers = Map::new();
    for (name, value) in response.headers {
        let words: Vec<_> = name
            .split('-')
            .map(|word| word[..word.len().min(1)].to_uppercase() + word.get(1..).unwrap_or(""))
            .collect();
        let all = headers.entry(words.join("-")).or_insert(Value::Null);
        *all = match all.take() {
            Value::Null => value.into(),
            Value::Array(earlier) => earlier.into_iter().chain([value.into()]).collect(),
            earlier => Value::Array(vec![earlier, value.into()]),
        };
    }
    let status = format!("{} {}", response.status, response.reason);
    let [code, headers, status] =
        [response.status.into(), headers.into(), status.into()].map(Returned::Value);
    Ok((vec![code, Returned::Body, headers, status], response.body))
}

fn uuid(mut bytes: [u8; 16]) -> String {
    (bytes[6], bytes[8]) = (bytes[6] & 0x0f | 0x40, bytes[8] & 0x3f | 0x80);
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex::encode(&bytes[part])).join("-")
}
