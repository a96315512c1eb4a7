//! Uploads. The script sends the data straight to the object store, and asks here for URLs and for the staging.
//!
//! The script repeats a step whose answer is lost, so each is safe to repeat. Those that stage carry a request id, and the
//! checksum of the object that the user has agreed to replace.

mod ignores;
mod plan;

use std::collections::BTreeMap;

use askama::Template;
use axum::Json;
use axum::response::IntoResponse;
use braid_gateway::BoundService;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{
    BranchName, Code, ObjectPath, RefExpression, RequestId, Result, check_downloadable, content_type,
};
use braid_wire::{
    self as wire, AbortMultipartUpload, CompleteMultipartUpload, CompletedPart, CreateMultipartUpload,
    CreateUpload, LinkUpload, PartTarget, PresignParts, UploadAddress, UploadTarget,
};
use http::header::CONTENT_SECURITY_POLICY;
use http::{HeaderValue, Uri};
use serde_json::{Value, json};

use super::new_paths::check_new_paths;
use crate::assets::{self, Asset};
use crate::fields::invalid;
use crate::link::{Link, encoded};
use crate::place::Bar;
use crate::typed_path::is_only_folder;
use crate::visit::{Answer, Visit, done, unless, when_allowed};

#[derive(Template)]
#[template(path = "upload.html")]
struct Page<'a> {
    bar: Bar,
    /// The folder, encoded.
    folder: String,
    steps: Link,
    /// Where the data goes if the store does not take it from a browser.
    gateway: Link,
    /// The origin of the store; empty if the data goes through the gateway.
    store: &'a str,
    back: Link,
    changes: Link,
    origin: String,
    /// Whether the user may read, and so is asked about, every object that an upload could replace.
    sees_all: bool,
    scripts: &'a [Asset],
}

/// How a step stages its object: once, and only in the place of what the page has shown.
struct Staging {
    service: BoundService,
    if_absent: bool,
    if_etag: Option<String>,
}

impl Staging {
    /// The state is a checksum, empty for no object, and `*` for whatever is there.
    fn parse(visit: &Visit) -> Result<Self> {
        let (mut service, state) = (visit.service.clone(), visit.shown_state()?);
        service.caller.request_id = Some(RequestId::new(visit.form.get("request"))?);
        let if_etag = (!matches!(state, "" | "*")).then(|| state.to_owned());
        Ok(Self { service, if_absent: state.is_empty(), if_etag })
    }
}

pub(crate) async fn form(visit: &Visit) -> Answer {
    let (place, path) = (visit.place().await?, visit.query.get("path"));
    let folder = &format!("{path}{}", if path.is_empty() || path.ends_with('/') { "" } else { "/" });
    check_downloadable(folder)?;
    let branch =
        place.branch.clone().ok_or_else(|| invalid("only a branch takes uploads: choose one first"))?;
    let gateway = Link::rest(&format!("repositories/{}/branches/{branch}/objects", visit.repository()));
    // A user who may write only below this folder sends the data through the gateway.
    let probe = format!("{folder}_");
    let may_probe =
        place.may_on(Action::WriteObject, &probe) || !place.may_within(Action::WriteObject, folder);
    let store = when_allowed(may_probe, || store_origin(visit, branch, probe)).await?.unwrap_or_default();
    let page = Page {
        bar: Bar { pinned: None, ..place.bar("", folder) },
        folder: encoded(folder),
        steps: place.link("upload", ""),
        gateway,
        store: &store,
        back: place.path_link(folder),
        changes: place.link("changes", ""),
        origin: visit.origin.to_string(),
        sees_all: place.may_on(Action::ReadObject, folder),
        scripts: assets::UPLOAD.as_slice(),
    };
    let mut response = visit.page("Upload", &page)?;
    response.headers_mut().extend(
        HeaderValue::from_str(&assets::policy(&store)).map(|policy| (CONTENT_SECURITY_POLICY, policy)),
    );
    Ok(response)
}

/// Learns the store's origin from a URL that is never used.
async fn store_origin(visit: &Visit, branch: BranchName, path: String) -> Result<String> {
    let target = UploadTarget { path: ObjectPath::new(path)?, content_type: String::new(), size: None };
    let asked =
        CreateUpload { repository: visit.repository().clone(), branch, target, without_headers: false };
    // A store that gives no upload URLs gets the data through the gateway.
    let upload = unless(Code::InvalidArgument, visit.call(Service::create_upload, asked).await)?;
    let Some(upload) = upload else { return Ok(String::new()) };
    let url = visit.origin.presigned(upload.url).parse::<Uri>().unwrap_or_default();
    // A policy cannot name an IPv6 address.
    let host = url.authority().filter(|host| {
        host.as_str().bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-:".contains(&byte))
    });
    Ok(url.scheme_str().zip(host).map(|(scheme, host)| format!("{scheme}://{host}")).unwrap_or_default())
}

/// Does one step of an upload, and answers in JSON. The step after the last file leads to the changes.
pub(crate) async fn step(visit: &Visit) -> Answer {
    let form = &visit.form;
    match form.get("step") {
        "plan" => return Ok(Json(plan::judge_files(visit).await?).into_response()),
        "find" => return Ok(Json(plan::find_objects(visit).await?).into_response()),
        "finish" => return done(&visit.link("changes").with("ref", visit.query.get("ref")), "uploaded"),
        _ => {}
    }
    let (repository, branch, path) =
        (visit.repository().clone(), visit.query.parsed("ref")?, ObjectPath::new(form.get("path"))?);
    let content_type = content_type::by_path(path.as_str()).unwrap_or(form.get("type")).to_owned();
    let (size, metadata) = (form.number("size")?, BTreeMap::new());
    if matches!(form.get("step"), "check" | "put" | "begin") {
        check_path(visit, &path).await?;
    }
    let answer = match form.get("step") {
        // The data then goes through the gateway.
        "check" => json!({}),
        "put" => {
            let asked = CreateUpload {
                repository,
                branch,
                target: UploadTarget { path, content_type, size },
                without_headers: false,
            };
            let upload = visit.call(Service::create_upload, asked).await?;
            let url = visit.origin.presigned(upload.url);
            json!({"url": url, "headers": upload.headers, "intent": upload.intent})
        }
        "link" => {
            let (intent, checksum, size) = (form.text("intent"), form.text("etag"), size.unwrap_or_default());
            let Staging { service, if_absent, if_etag } = Staging::parse(visit)?;
            let link = wire::Link {
                path,
                intent,
                checksum,
                size,
                content_type,
                metadata,
                if_absent,
                if_etag,
                if_generation: None,
            };
            service.call(Service::link_upload, LinkUpload { repository, branch, link }).await?;
            json!({})
        }
        "begin" => {
            let asked = CreateMultipartUpload { repository, branch, path, content_type, metadata };
            json!({"upload": visit.call(Service::create_multipart_upload, asked).await?.upload_id})
        }
        _ => {
            multipart_step(visit, UploadAddress { repository, branch, path, upload_id: form.text("upload") })
                .await?
        }
    };
    Ok(Json(answer).into_response())
}

/// Refuses a path from which a client could not download, and one that hides a folder.
async fn check_path(visit: &Visit, path: &ObjectPath) -> Result<()> {
    let reference: RefExpression = visit.query.parsed("ref")?;
    check_new_paths(visit, &reference, &[path.to_string()]).await?;
    if is_only_folder(visit, &reference, path.as_str()).await? {
        return Err(invalid(format!(
            "'{path}' is a folder, which an object of that name would hide: rename the file, or upload it into the folder"
        )));
    }
    Ok(())
}

async fn multipart_step(visit: &Visit, upload: UploadAddress) -> Result<Value> {
    let form = &visit.form;
    match form.get("step") {
        "part" => {
            let parts = vec![PartTarget { number: form.number("number")?.unwrap_or_default(), size: None }];
            let signed = visit.call(Service::presign_parts, PresignParts { upload, parts }).await?;
            return Ok(signed
                .first()
                .map(|part| json!({"url": visit.origin.presigned(part.url.clone()), "headers": part.headers}))
                .unwrap_or_default());
        }
        "complete" => {
            let parts = form
                .get("etags")
                .split(',')
                .zip(1..)
                .map(|(etag, number)| CompletedPart { number, etag: etag.to_owned() });
            let (parts, metadata) = (parts.collect(), BTreeMap::new());
            let Staging { service, if_absent, if_etag } = Staging::parse(visit)?;
            let asked = CompleteMultipartUpload {
                upload,
                parts,
                content_type: None,
                metadata,
                if_absent,
                if_etag,
                if_generation: None,
            };
            service.call(Service::complete_multipart_upload, asked).await?;
        }
        "abort" => visit.call(Service::abort_multipart_upload, AbortMultipartUpload { upload }).await?,
        other => return Err(invalid(format!("an upload has no step '{other}'"))),
    }
    Ok(json!({}))
}
