//! `braid storage`: a check that a storage supports everything a server needs.

use std::io::{ErrorKind, Write};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use braid_cli::{Exit, GlobalOptions, OutputFormat};
use braid_objects::{
    Behaviour, Cloud, ObjectError, ObjectStore, PartPlace, PresignGetOptions, PresignPutOptions, PutOptions,
    Source, StorageUri, Stores, is_directory_bucket, send_presigned,
};
use braid_types::{Random, SystemClock, SystemRandom};
use bytes::Bytes;
use clap::{Args, Subcommand};
use serde::Serialize;

use crate::logging;
use crate::options::S3Options;

/// Works with the storage of a server.
#[derive(Debug, Args)]
pub struct Storage {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check that a storage can be used: credentials, permissions, conditional writes, listings, copies and presigned URLs
    Check(Check),
}

/// Tries everything that a server does with its storage, with small objects under the prefix that are removed again.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid storage check s3://bucket/prefix\n  \
                        braid storage check s3://bucket/prefix --s3-endpoint https://store.example -o json\n\n\
                        The exit code is 0 if all is there, 4 if something is missing, and 1 if the check could not be made.")]
struct Check {
    /// Storage to check: s3://bucket/prefix or az://CONTAINER@ACCOUNT/PREFIX
    #[arg(value_name = "URI", value_parser = crate::azure_options::storage_uri)]
    storage: StorageUri,

    #[command(flatten)]
    s3: S3Options,

    /// Check for servers that have this option, and so need no presigned URLs
    #[arg(long, env = "BRAID_NO_PRESIGN", value_parser = crate::values::switch)]
    no_presign: bool,
}

/// Result of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Finding {
    check: &'static str,
    /// The IAM permissions that it requires.
    permissions: &'static [&'static str],
    ok: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
    /// What the operator should know, although nothing is missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<String>,
    /// Whether the store said that a permission is missing.
    #[serde(skip)]
    is_denied: bool,
}

impl Storage {
    /// Runs the command.
    pub(crate) async fn run(self, options: &GlobalOptions) -> anyhow::Result<ExitCode> {
        logging::start("braid", "error");
        let Action::Check(Check { storage, s3, no_presign }) = self.action;
        let config = s3.storage(&storage).await?;
        braid_objects::check_ca_bundle()?;
        let (clock, random) = (Arc::new(SystemClock), Arc::new(SystemRandom));
        let store = config.stores(None, clock, random).open(&storage)?;
        let findings = check(&*store, single_permission(&storage), !no_presign, &SystemRandom).await;
        let mut output = std::io::stdout();
        for finding in &findings {
            let line = match options.output {
                OutputFormat::Text => line(finding),
                OutputFormat::Json => serde_json::to_string(finding)?,
            };
            match writeln!(output, "{line}") {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => break,
                written => written?,
            }
        }
        let is_fine = findings.iter().all(|finding| finding.ok);
        Ok(if is_fine { Exit::Done } else { Exit::Faulty }.into())
    }
}

fn line(finding: &Finding) -> String {
    match &finding.problem {
        None => format!(
            "ok       {}{}",
            finding.check,
            finding.note.as_ref().map(|note| format!(": {note}")).unwrap_or_default()
        ),
        Some(problem) => {
            let needs = match finding.is_denied && !finding.permissions.is_empty() {
                true => format!(" (needs {})", finding.permissions.join(", ")),
                false => String::new(),
            };
            format!("missing  {}{needs}: {problem}", finding.check)
        }
    }
}

/// Runs every check, even after one fails, unless there is no bucket or the store does not answer.
async fn check(
    store: &dyn ObjectStore,
    single: Option<Permissions>,
    presigns: bool,
    random: &dyn Random,
) -> Vec<Finding> {
    let prefix = format!("_braid/check-{}-", hex::encode(random.bytes::<8>()));
    // Like those of a server, the keys have one length. Some stores sort others wrongly.
    let [key, copy, parts, parts_copy, by_url] = [1, 2, 3, 4, 5].map(|number| format!("{prefix}{number}"));
    let mut findings = Findings { single, found: Vec::new() };
    let reached = store.reach().await;
    let is_unusable = reached.as_ref().is_err_and(|error| !matches!(error, ObjectError::Denied { .. }));
    let is_silent = matches!(reached, Err(ObjectError::Unknown { .. } | ObjectError::Timeout { .. }));
    findings.add("find the bucket", if is_unusable { &[] } else { &["s3:ListBucket"] }, reached);
    if is_silent && let Some(problem) = &mut findings.found[0].problem {
        problem.insert_str(0, "the store cannot be reached: ");
    }
    if is_unusable {
        return findings.found;
    }
    let written = store.put(&key, BODY, PutOptions::default()).await;
    findings.add("write an object", &["s3:PutObject"], written);
    findings.add("read an object", &["s3:GetObject"], read(store, &key).await);
    findings.add(
        "see that an object is absent",
        &["s3:ListBucket"],
        absent(store, &format!("{key}-none")).await,
    );
    let read_and_write = &["s3:GetObject", "s3:PutObject"];
    findings.add("copy an object", read_and_write, copy_whole(store, &key, &copy).await);
    let behaviour = store.probe(&format!("{key}-condition-")).await;
    let honoured = behaviour.clone().and_then(|behaviour| conditions(behaviour, &key));
    findings.add("write only what is absent (If-None-Match)", &["s3:PutObject"], honoured);
    let uploaded = upload(store, &key, &parts).await;
    findings.add(
        "upload in parts",
        &["s3:PutObject", "s3:GetObject", "s3:ListMultipartUploadParts"],
        uploaded,
    );
    findings.add(
        "copy an object that was uploaded in parts",
        read_and_write,
        copy_whole(store, &parts, &parts_copy).await,
    );
    findings.add("abort an upload", &["s3:AbortMultipartUpload"], give_up(store, &parts).await);
    findings.add("list objects", &["s3:ListBucket"], list(store, &prefix, &key).await);
    let behaviour = behaviour.unwrap_or_default();
    if presigns && store.abilities().signs_urls {
        findings.add("sign URLs", &[], use_urls(store, &key, &by_url, behaviour).await);
    }
    findings.note(
        presigns && !store.abilities().signs_urls,
        "these credentials sign no URLs, so Braid's command line and Python package move data only if the servers have --no-presign",
    );
    findings.note(
        presigns && behaviour.needs_checksums,
        "the bucket needs checksums, so lakeFS's clients and browsers upload through the gateway",
    );
    let keys = [key, copy, parts, parts_copy, by_url];
    findings.add("delete objects", &["s3:DeleteObject"], delete(store, &keys).await);
    findings.note(
        behaviour.keeps_versions,
        "the bucket keeps versions, so GC frees no space until a lifecycle rule expires them",
    );
    // A server works without the permissions to erase, so their lack is only noted.
    if let Some(obstacle) = erase(store, &keys).await.unwrap_or_else(|error| Some(error.to_string())) {
        findings.note(true, &format!("`braid erase` would report a remnant: {obstacle}"));
    }
    findings.found
}

type Permissions = &'static [&'static str];

/// Returns the permission or role that covers all operations on a storage, if it has one.
fn single_permission(storage: &StorageUri) -> Option<Permissions> {
    match storage.cloud() {
        Cloud::Azure => Some(&["Storage Blob Data Contributor"]),
        Cloud::S3 => is_directory_bucket(storage.bucket()).then_some(&["s3express:CreateSession"]),
    }
}

struct Findings {
    single: Option<Permissions>,
    found: Vec<Finding>,
}

impl Findings {
    /// Adds a note to the last finding, if it applies.
    fn note(&mut self, applies: bool, note: &str) {
        if let Some(last) = self.found.last_mut().filter(|_| applies) {
            let earlier = last.note.take().map(|earlier| earlier + "; ").unwrap_or_default();
            last.note = Some(earlier + note);
        }
    }

    fn add<T>(
        &mut self,
        check: &'static str,
        permissions: &'static [&'static str],
        outcome: Result<T, ObjectError>,
    ) {
        let is_denied = matches!(outcome, Err(ObjectError::Denied { .. }));
        let problem = outcome.err().map(|error| error.to_string());
        let permissions = self.single.filter(|_| !permissions.is_empty()).unwrap_or(permissions);
        self.found.push(Finding {
            check,
            permissions,
            ok: problem.is_none(),
            problem,
            note: None,
            is_denied,
        });
    }
}

// The single trials of `braid storage check`.

const BODY: Bytes = Bytes::from_static(b"Written by `braid storage check`; it can be deleted.\n");

/// The size of the parts that a server writes. Some stores treat smaller ones differently.
const PART_BYTES: usize = 16 << 20;

const URL_LIFETIME: Duration = Duration::from_secs(60);

fn expect(is_right: bool, key: &str, reason: &str) -> Result<(), ObjectError> {
    if is_right { Ok(()) } else { Err(ObjectError::Io { key: key.to_owned(), reason: reason.to_owned() }) }
}

async fn read(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    expect(store.get(key, None).await? == BODY, key, "it is not what was written")?;
    expect(
        store.get(key, Some((3..9).into())).await? == BODY[3..9],
        key,
        "a range of it is not what was written",
    )
}

/// Lists the objects of the check in pages of one.
async fn list(store: &dyn ObjectStore, prefix: &str, key: &str) -> Result<(), ObjectError> {
    let (mut paged, mut after) = (Vec::new(), None);
    loop {
        let page = store.list(prefix, after.as_deref(), 1).await?;
        paged.extend(page.items.into_iter().map(|object| object.key));
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    expect(paged.first().is_some_and(|first| first == key), key, "it is not listed")?;
    let all = store.list_all(prefix).await?;
    expect(
        all.iter().map(|object| &object.key).eq(&paged),
        key,
        "the pages of a listing are not the whole listing",
    )
}

/// Copies an object on condition of its ETag, and compares the copy.
async fn copy_whole(store: &dyn ObjectStore, from: &str, key: &str) -> Result<(), ObjectError> {
    store.copy(from, key, Some(&store.head(from).await?.etag)).await?;
    expect(store.get(key, None).await? == store.get(from, None).await?, key, "the copy is not its source")
}

fn conditions(behaviour: Behaviour, key: &str) -> Result<(), ObjectError> {
    expect(!behaviour.ignores_conditions, key, "the store ignores or refuses If-None-Match")
}

/// Uploads a part, copies the object `from` into a second one, and reads the result.
async fn upload(store: &dyn ObjectStore, from: &str, key: &str) -> Result<(), ObjectError> {
    let upload = store.start_upload(key, None).await?;
    let uploaded = fill(store, from, PartPlace { key, upload: &upload, number: 1 }).await;
    if uploaded.is_err() {
        #[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
        store.abort_upload(key, &upload).await.ok();
    }
    uploaded
}

async fn fill(store: &dyn ObjectStore, from: &str, part: PartPlace<'_>) -> Result<(), ObjectError> {
    let (key, content) = (part.key, Bytes::from(vec![b'.'; PART_BYTES]));
    let first = store.put_part(part, Source::from(content.clone())).await?;
    let second = store.copy_part(PartPlace { number: 2, ..part }, from, None, None).await?;
    let later = store.list_parts(key, part.upload, 1, 10).await?;
    expect(later.parts.iter().map(|part| part.number).eq([2]), key, "its parts are not listed")?;
    let completed = store.complete_upload(key, part.upload, &[(1, first.etag), (2, second.etag)]).await?;
    expect(store.head(key).await?.etag == completed.etag, key, "its ETag is not that of its upload")?;
    expect(store.get(key, None).await? == [content, BODY].concat(), key, "it is not what was written")
}

/// Reads the object `from` by a URL, and writes `key` by one that must work only once.
async fn use_urls(
    store: &dyn ObjectStore,
    from: &str,
    key: &str,
    behaviour: Behaviour,
) -> Result<(), ObjectError> {
    let get = store.presign_get(from, URL_LIFETIME, PresignGetOptions::default()).await?;
    let content = send_presigned(from, &get, Bytes::new()).await.map_err(|error| {
        let address = get.url.split('?').next().unwrap_or_default();
        let reason =
            format!("its URL {address} does not work from this machine, see --s3-public-url, --azure-public-url or --no-presign: {error}");
        ObjectError::Io { key: from.to_owned(), reason }
    })?;
    expect(content == BODY, from, "its URL gives other content, see --s3-public-url")?;
    if behaviour.needs_checksums {
        return Ok(());
    }
    let options =
        PresignPutOptions { content_length: Some(BODY.len() as u64), if_absent: true, content_type: None };
    let put = store.presign_put(key, URL_LIFETIME, options).await?;
    send_presigned(key, &put, BODY).await?;
    match send_presigned(key, &put, BODY).await {
        Err(ObjectError::AlreadyExists { .. }) => Ok(()),
        Err(error) if store.abilities().urls_only_create && !error.may_have_happened() => Ok(()),
        again => expect(again.map(|_| false)?, key, "its upload URL works a second time"),
    }
}

async fn absent(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    match store.head(key).await {
        Ok(_) | Err(ObjectError::NotFound { .. }) => Ok(()),
        Err(error) => Err(error),
    }
}

#[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
async fn give_up(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    let upload = store.start_upload(key, None).await?;
    store.abort_upload(key, &upload).await
}

#[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
async fn delete(store: &dyn ObjectStore, keys: &[String]) -> Result<(), ObjectError> {
    for key in keys {
        store.delete(key).await?;
    }
    Ok(())
}

/// Erases the keys. Returns the first reason for which content may outlast an erasure in this bucket.
#[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
async fn erase(store: &dyn ObjectStore, keys: &[String]) -> Result<Option<String>, ObjectError> {
    if let Some(left) = store.erase(keys).await?.into_iter().next() {
        return Ok(Some(left.what));
    }
    Ok(match store.retention().await?.replicas {
        Some(replicas) if replicas.is_empty() => None,
        Some(replicas) => {
            let destinations: Vec<_> = replicas.into_iter().map(|replica| replica.destination).collect();
            Some(format!("the bucket is replicated to {}", destinations.join(", ")))
        }
        None => {
            let (first, rest) = store.abilities().replica_advice.split_at(1);
            Some(format!("cannot look for replicas; {}{rest}", first.to_lowercase()))
        }
    })
}

#[cfg(test)]
mod tests {
    use braid_dev_s3::{DevS3, Options, Quirk, Settings};
    use braid_objects::{Buckets, Failure, Faulty, Operation, S3Buckets, S3Config};
    use braid_types::SeededRandom;

    use super::*;

    async fn serve(quirks: &[Quirk]) -> DevS3 {
        let settings = Settings { quirks: quirks.iter().copied().collect(), ..Settings::instant() };
        let options = Options { buckets: vec!["lake".parse().unwrap()], settings, ..Options::default() };
        DevS3::start(options, Arc::new(SystemClock), Arc::new(SeededRandom::new(1))).await.unwrap()
    }

    fn open(config: &S3Config) -> Arc<dyn ObjectStore> {
        S3Buckets::new(config, Arc::new(SystemClock), Arc::new(SeededRandom::new(1))).bucket("lake")
    }

    /// Returns the lines that are more than "ok" and the name of a check.
    async fn remarks(config: &S3Config) -> Vec<String> {
        let findings = check(&*open(config), None, true, &SeededRandom::new(1)).await;
        findings.iter().filter(|finding| !finding.ok || finding.note.is_some()).map(line).collect()
    }

    #[tokio::test]
    async fn a_storage_whose_quirks_the_adapter_hides_is_good_and_left_as_it_was() {
        let quirks = [
            Quirk::CompletesWithoutEtag,
            Quirk::NeedsContentLength,
            Quirk::RepeatsStartAfter,
            Quirk::RefusesMultipartEtags,
            Quirk::IgnoresCopyConditions,
            Quirk::IgnoresCopyDirectives,
            Quirk::MisnamesEndedUploads,
            Quirk::ListsBeyondPrefix,
            Quirk::EndsListingAtPrefix,
            Quirk::ServesEmptyRanges,
        ];
        let server = serve(&quirks).await;
        assert_eq!(remarks(&server.config()).await, [""; 0]);
        assert_eq!(open(&server.config()).list("", None, 10).await.unwrap().items, []);
    }

    #[tokio::test]
    async fn an_obstacle_to_erasing_is_noted_and_fails_no_check() {
        let server = serve(&[]).await;
        let store = Faulty::new(open(&server.config()));
        // This failure changes only reads, so the five deletions before the erasure pass.
        store.fail(Operation::Delete, 5, Failure::FlippedBit);
        store.fail(Operation::Delete, 1, Failure::Unavailable);
        let findings = check(&store, None, true, &SeededRandom::new(1)).await;
        let last = line(findings.last().unwrap());
        assert!(last.starts_with("ok       delete objects: `braid erase` would report"), "{last}");
    }

    #[tokio::test]
    async fn a_public_url_of_another_store_is_named() {
        let (server, other) = (serve(&[]).await, serve(&[]).await);
        let lines = remarks(&S3Config { public_url: Some(other.url()), ..server.config() }).await;
        assert!(matches!(&lines[..], [line] if line.contains("--s3-public-url")), "{lines:?}");
    }

    #[tokio::test]
    async fn a_bucket_that_is_not_there_needs_no_permission() {
        let server = DevS3::start(Options::default(), Arc::new(SystemClock), Arc::new(SeededRandom::new(1)));
        let server = server.await.unwrap();
        let buckets = S3Buckets::new(&server.config(), Arc::new(SystemClock), Arc::new(SeededRandom::new(1)));
        for name in ["lake", "ranges--use1-az4--x-s3"] {
            let findings = check(&*buckets.bucket(name), None, true, &SeededRandom::new(1)).await;
            let [finding] = &findings[..] else { panic!("{findings:?}") };
            assert!(line(finding).starts_with("missing  find the bucket: "), "{}", line(finding));
        }
    }

    #[tokio::test]
    async fn what_fails_is_named_and_its_permission_only_if_it_was_denied() {
        let server = serve(&[]).await;
        let store = Faulty::new(open(&server.config()));
        store.fail(Operation::Delete, 1, Failure::Unavailable);
        let findings = check(&store, None, true, &SeededRandom::new(1)).await;
        let missing: Vec<String> = findings.iter().filter(|finding| !finding.ok).map(line).collect();
        assert_eq!(missing.len(), 1, "{missing:?}");
        assert!(missing[0].starts_with("missing  delete objects: "), "{missing:?}");
        let denied = line(&Finding { is_denied: true, ..findings[findings.len() - 1].clone() });
        assert!(denied.starts_with("missing  delete objects (needs s3:DeleteObject): "), "{denied}");
    }

    mod long {
        use super::*;

        #[tokio::test]
        async fn ignored_conditions_versions_and_object_lock_are_named() {
            for (quirk, expected) in [
                (Quirk::IgnoresConditions, &["missing  write only what is absent", "missing  sign URLs"][..]),
                (Quirk::KeepsVersions, &["ok       delete objects: the bucket keeps versions"]),
                (
                    Quirk::NeedsChecksums,
                    &["ok       sign URLs: the bucket needs checksums", "ok       delete objects: "],
                ),
            ] {
                let server = serve(&[quirk]).await;
                let lines = remarks(&S3Config { checksums: Some(true), ..server.config() }).await;
                assert_eq!(lines.len(), expected.len(), "{lines:?}");
                assert!(lines.iter().zip(expected).all(|(line, start)| line.starts_with(start)), "{lines:?}");
            }
        }
    }
}
