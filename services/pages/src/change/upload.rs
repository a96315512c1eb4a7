//! Uploads. The script sends the data straight to the object store, and asks here for URLs and for the staging.
//!
//! The script repeats a step whose answer is lost, so each is safe to repeat. Those that stage carry a request id, and the
//! checksum of the object that the user has agreed to replace.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;

use askama::Template;
use axum::Json;
use axum::response::IntoResponse;
use braid_gateway::BoundService;
use braid_ignores::{
    DATA_FOLDER_FILE, DATA_FOLDER_TITLE, Fault, GIT_IGNORE_FILE, HELD_FILE, IGNORE_FILE, Ignores, LINK_FILE,
    Own, parse_held,
};
use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{
    BranchName, Code, Error, ObjectPath, RefExpression, RequestId, Result, check_downloadable, content_type,
    limits,
};
use braid_wire::{
    self as wire, AbortMultipartUpload, CompleteMultipartUpload, CompletedPart, CreateMultipartUpload,
    CreateUpload, LinkUpload, ObjectSummary, PartTarget, PresignParts, StatObjects, UploadAddress,
    UploadTarget,
};
use http::header::CONTENT_SECURITY_POLICY;
use http::{HeaderValue, Uri};
use serde_json::{Value, json};

use super::new_paths::check_new_paths;
use crate::assets::{self, Asset};
use crate::browse::preview::compute;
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
        "plan" => return Ok(Json(judge_files(visit).await?).into_response()),
        "find" => return Ok(Json(find_objects(visit).await?).into_response()),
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

// The rule for the ignore files of a folder, as all clients have it: `.braidignore` is obeyed. `.gitignore` often names the data
// itself, so the user is asked about its matches, unless a `.braidignore` at the folder's top has settled that.
// Braid's own files, and those that are held back, are always left out.

/// Maximum size of an ignore file.
const FILE_BYTES: usize = 256 << 10;

/// The ignore files of an upload, and those that mark Braid's own folders, by their paths. One that is not text has `None`.
type Texts = BTreeMap<String, Option<String>>;

/// What becomes of one file.
#[derive(Debug, PartialEq, Eq)]
enum Verdict<'a> {
    Upload,
    /// It is left out because of this file or folder.
    Ignore(&'a str),
    /// Git would leave out this file or folder.
    Ask(&'a str),
}

/// The ignore files of one name, which are parsed when a path first needs them.
struct Rules<'a> {
    name: &'static str,
    texts: &'a Texts,
    ignores: Ignores,
    /// For each folder that was entered, whether its patterns are known.
    entered: HashMap<String, bool>,
    faults: Vec<String>,
}

/// Returns the verdict on each path, and sentences on the faults of the files `.braidignore`.
fn judge<'a>(paths: &'a [String], texts: &Texts) -> (Vec<Verdict<'a>>, Vec<String>) {
    let [mut braid, mut git] = [IGNORE_FILE, GIT_IGNORE_FILE].map(|name| Rules {
        name,
        texts,
        ignores: Ignores::default(),
        entered: HashMap::new(),
        faults: Vec::new(),
    });
    let held = read_held(texts, &mut braid.faults);
    let verdict = |path: &'a String| {
        if let Some(own) = steps(path).find(|step| is_own(step, texts)) {
            return Verdict::Ignore(own);
        }
        let lists_it = |folder: &str| {
            held.get(folder)
                .is_some_and(|list| list.as_ref().is_none_or(|list| list.contains(&path[folder.len()..])))
        };
        if [""].into_iter().chain(folders(path)).any(lists_it) {
            return Verdict::Ignore(path);
        }
        if let Some(ignored) = steps(path).find(|step| braid.matches(step).unwrap_or(true)) {
            return Verdict::Ignore(ignored);
        }
        let mut tops = [""].into_iter().chain(folders(path).next());
        let is_settled = tops.any(|top| texts.contains_key(&format!("{top}{}", braid.name)));
        let is_git = |step: &str| step == ".git/" || step.ends_with("/.git/");
        let named = steps(path).find(|step| is_git(step) || !is_settled && git.matches(step).unwrap_or(true));
        named.map_or(Verdict::Upload, Verdict::Ask)
    };
    let verdicts = paths.iter().map(verdict).collect();
    (verdicts, braid.faults)
}

/// Returns whether a file, or a folder with its slash, is Braid's own. A folder that the user has chosen may be a working copy.
fn is_own(step: &str, texts: &Texts) -> bool {
    let mut names = step.trim_end_matches('/').rsplit('/');
    let (name, folder, above) = (names.next().unwrap_or_default(), names.next(), names.next());
    let is_state =
        above == Some("braid") && folder.is_some_and(|folder| Own::of_state(folder, name).is_some());
    let marker = |name: &str| step.ends_with('/').then(|| texts.get(&format!("{step}{name}")))?;
    Own::of_name(name).is_some()
        || is_state
        || marker(DATA_FOLDER_FILE)
            .and_then(Option::as_ref)
            .is_some_and(|text| text.starts_with(DATA_FOLDER_TITLE))
        || (folder.is_some() && marker(LINK_FILE).is_some())
}

/// Returns the files that are held back, by the folder of their list. A list that cannot be read has `None`, and a sentence in `faults`.
fn read_held<'a>(texts: &'a Texts, faults: &mut Vec<String>) -> HashMap<&'a str, Option<BTreeSet<String>>> {
    let lists = texts.iter().filter_map(|(file, text)| {
        let folder = file.strip_suffix(HELD_FILE)?;
        let paths = text.as_deref().and_then(|text| parse_held(text).ok());
        if paths.is_none() {
            faults.push(format!("{file} is too large or invalid, so its folder is left out."));
        }
        Some((folder, paths))
    });
    lists.collect()
}

/// Returns the folders above a path, from the top and each with its slash.
fn folders(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    path.match_indices('/').map(|(slash, _)| &path[..=slash])
}

fn steps(path: &str) -> impl Iterator<Item = &str> {
    folders(path).chain([path])
}

impl Rules<'_> {
    /// Returns whether a file or a folder is left out; `None` if the ignore file beside it cannot be used. The folders above it must
    /// have been asked for first.
    fn matches(&mut self, step: &str) -> Option<bool> {
        let (path, is_folder) = (step.trim_end_matches('/'), step.ends_with('/'));
        let folder = folders(path).next_back().unwrap_or_default();
        if !self.entered.contains_key(folder) {
            let is_known = self.enter(folder);
            self.entered.insert(folder.to_owned(), is_known);
        }
        self.entered[folder].then(|| self.ignores.matches(Path::new(path), is_folder))
    }

    /// Adds the ignore file of a folder, and returns whether its patterns are known.
    fn enter(&mut self, folder: &str) -> bool {
        let file = format!("{folder}{}", self.name);
        let added = match self.texts.get(&file) {
            None => Ok(()),
            Some(Some(text)) if text.len() <= FILE_BYTES && !text.contains('\0') => {
                self.ignores.add(Path::new(folder), text)
            }
            Some(_) => Err(Fault::Unusable(format!("is not UTF-8 text of up to {} KiB", FILE_BYTES >> 10))),
        };
        let Err(fault) = added else { return true };
        self.faults.push(match &fault {
            Fault::Pattern(reason) => format!("{file} {reason}."),
            Fault::Unusable(reason) => format!("{file} {reason}, so its folder is left out."),
        });
        matches!(fault, Fault::Pattern(_))
    }
}

// What is found out about the chosen files before any is uploaded.

/// Maximum size of a path that is judged. One that is too long for an object can still be ignored.
const LONGEST: usize = 4096;

/// Returns `verdicts`, one for each of the form's `names`, and sentences on `faults`. The names are below its `folder`.
async fn judge_files(visit: &Visit) -> Result<Value> {
    let folder = visit.form.get("folder");
    check_downloadable(folder)?;
    let names = parse_names(visit)?;
    let texts: Texts = serde_json::from_str(visit.form.get("ignores")).map_err(malformed)?;
    if names.iter().any(|name| folder.len() + name.len() > LONGEST) {
        return Err(invalid("a path in the list of files is too long"));
    }
    compute(move || {
        let (verdicts, faults) = judge(&names, &texts);
        json!({"verdicts": verdicts.iter().map(to_json).collect::<Vec<_>>(), "faults": faults})
    })
    .await
}

/// Returns `states`, one for each path in the form's `names`, or null if the user may not read it.
async fn find_objects(visit: &Visit) -> Result<Value> {
    let (repository, reference) = (visit.repository().clone(), visit.query.parsed::<RefExpression>("ref")?);
    let names = parse_names(visit)?;
    let may_read = |name: &&String| {
        visit.may(Action::ReadObject, Resource::Object(repository.as_str(), reference.base(), name))
    };
    let paths: Vec<_> =
        names.iter().filter(may_read).filter_map(|name| ObjectPath::new(name.as_str()).ok()).collect();
    let mut found = Vec::new();
    if !paths.is_empty() {
        let asked = StatObjects { repository, reference, paths: paths.clone() };
        found = visit.call(Service::stat_objects, asked).await?;
    }
    let states: BTreeMap<_, _> =
        paths.iter().map(ObjectPath::as_str).zip(found.iter().map(name_state)).collect();
    let states: Vec<_> = names.iter().map(|name| states.get(name.as_str())).collect();
    Ok(json!({"states": states}))
}

/// Returns the [state](Staging::parse) of a path. A client that has linked an object can have given it any checksum, or none.
fn name_state(found: &ObjectSummary) -> &str {
    match found.checksum.as_str() {
        _ if found.generation == 0 => "",
        "" | "none" => "*",
        checksum if checksum.bytes().all(|byte| byte.is_ascii_graphic()) => checksum,
        _ => "*",
    }
}

fn parse_names(visit: &Visit) -> Result<Vec<String>> {
    let names: Vec<String> = serde_json::from_str(visit.form.get("names")).map_err(malformed)?;
    if names.len() > limits::PAGE_ITEMS { Err(invalid("the list of files is too long")) } else { Ok(names) }
}

fn malformed(_: serde_json::Error) -> Error {
    invalid("the list of files is not valid")
}

fn to_json(verdict: &Verdict<'_>) -> Value {
    match verdict {
        Verdict::Upload => json!({}),
        Verdict::Ignore(path) => json!({"ignored": path}),
        Verdict::Ask(path) => json!({"asked": path}),
    }
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Ask, Ignore, Upload};
    use super::*;

    fn check(texts: &[(&str, Option<&str>)], expected: &[(&str, Verdict<'_>)]) -> Vec<String> {
        let texts = texts.iter().map(|(path, text)| ((*path).to_owned(), text.map(str::to_owned))).collect();
        let paths: Vec<_> = expected.iter().map(|(path, _)| (*path).to_owned()).collect();
        let (verdicts, faults) = judge(&paths, &texts);
        for ((path, expected), found) in expected.iter().zip(&verdicts) {
            assert_eq!(found, expected, "{path}");
        }
        faults
    }

    #[test]
    fn braidignore_is_obeyed_and_without_one_at_the_top_gitignore_is_asked_about() {
        let texts = [
            ("p/.braidignore", Some(".env\r\n*.log\ncache/\n/top\n")),
            ("p/sub/.braidignore", Some("!kept.log")),
            ("p/cache/.braidignore", Some("!*")),
            ("p/.gitignore", Some(".env\ndata/")),
            ("q/.gitignore", Some(".env\ndata/")),
            ("q/sub/.braidignore", Some(".env")),
        ];
        let expected = [
            ("p/.env", Ignore("p/.env")),
            ("p/sub/a.log", Ignore("p/sub/a.log")),
            ("p/sub/kept.log", Upload),
            ("p/cache/a", Ignore("p/cache/")),
            ("p/sub/cache", Upload),
            ("p/top", Ignore("p/top")),
            ("p/sub/top", Upload),
            ("p/data/a.csv", Upload),
            ("q/data/a.csv", Ask("q/data/")),
            ("q/sub/data/a.csv", Ask("q/sub/data/")),
            ("q/sub/.env", Ignore("q/sub/.env")),
            ("p/.git/HEAD", Ask("p/.git/")),
            ("other/.env", Upload),
        ];
        assert_eq!(check(&texts, &expected), [""; 0]);
    }

    #[test]
    fn own_files_and_those_that_are_held_back_are_left_out() {
        let texts = [
            ("p/.lakefs_ref.yaml", Some("")),
            ("p/in/.lakefs_ref.yaml", None),
            ("lake/FORMAT", Some("braid data folder\nversion 1\n")),
            ("p/FORMAT", Some("other")),
            ("p/.braid-held-back", Some("\"d/.env\"")),
            ("q/.braid-held-back", None),
        ];
        let expected = [
            ("p/.lakefs_ref.yaml", Ignore("p/.lakefs_ref.yaml")),
            ("p/a", Upload),
            ("p/in/a", Ignore("p/in/")),
            ("lake/master.key", Ignore("lake/")),
            ("p/d/.env", Ignore("p/d/.env")),
            ("q/a", Ignore("q/a")),
        ];
        assert!(check(&texts, &expected)[0].starts_with("q/.braid-held-back is"));
    }

    #[test]
    fn a_faulty_ignore_file_is_named_and_lets_nothing_slip() {
        let texts = [("a/.braidignore", None), ("b/.braidignore", Some("[z-a]\nx")), ("c/.gitignore", None)];
        let expected = [("a/x", Ignore("a/x")), ("b/x", Ignore("b/x")), ("b/y", Upload), ("c/x", Ask("c/x"))];
        let faults = check(&texts, &expected);
        assert!(faults[0].starts_with("a/.braidignore is not") && faults[1].contains("line 1"), "{faults:?}");
    }
}
