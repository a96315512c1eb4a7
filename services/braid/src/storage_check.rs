//! `braid storage`: a check that a storage supports everything a server needs.

use std::io::{ErrorKind, Write};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use braid_cli::{Exit, GlobalOptions, OutputFormat};
use braid_objects::{
    ObjectError, ObjectStore, PartPlace, PresignGetOptions, PutOptions, Source, StorageUri, Stores,
    is_directory_bucket,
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
    /// Check that a storage can be used: credentials, permissions and conditional writes
    Check(Check),
}

/// Tries everything that a server does with its storage, with small objects under the prefix that are removed again.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid storage check s3://bucket/prefix\n  \
                        braid storage check s3://bucket/prefix --s3-endpoint https://store.example -o json\n\n\
                        The exit code is 0 if all is there, 4 if something is missing, and 1 if the check could not be made.")]
struct Check {
    /// Storage to check: s3://bucket/prefix
    #[arg(value_name = "URI")]
    storage: StorageUri,

    #[command(flatten)]
    s3: S3Options,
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
    /// Whether the store said that a permission is missing.
    #[serde(skip)]
    is_denied: bool,
}

impl Storage {
    /// Runs the command.
    pub(crate) async fn run(self, options: &GlobalOptions) -> anyhow::Result<ExitCode> {
        logging::start("braid", "error");
        let Action::Check(Check { storage, s3 }) = self.action;
        let config = s3.storage(&storage).await?;
        braid_objects::check_ca_bundle()?;
        let (clock, random) = (Arc::new(SystemClock), Arc::new(SystemRandom));
        let store = config.stores(None, clock, random).open(&storage)?;
        let findings = check(&*store, is_directory_bucket(storage.bucket()), &SystemRandom).await;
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
        None => format!("ok       {}", finding.check),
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
async fn check(store: &dyn ObjectStore, is_directory: bool, random: &dyn Random) -> Vec<Finding> {
    let key = format!("_braid/check-{}", hex::encode(random.bytes::<8>()));
    let (copy, parts) = (format!("{key}-copy"), format!("{key}-parts"));
    let mut findings = Findings { is_directory, found: Vec::new() };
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
    findings.add("list objects", &["s3:ListBucket"], list(store, &key).await);
    findings.add("copy an object", &["s3:GetObject", "s3:PutObject"], store.copy(&key, &copy, None).await);
    findings.add(
        "write only what is absent (If-None-Match)",
        &["s3:PutObject"],
        store.check_conditions(&format!("{key}-condition-")).await,
    );
    let uploaded = upload(store, &parts).await;
    findings.add("upload in parts", &["s3:PutObject", "s3:ListMultipartUploadParts"], uploaded);
    findings.add("abort an upload", &["s3:AbortMultipartUpload"], give_up(store, &parts).await);
    let url = store.presign_get(&key, Duration::from_secs(60), PresignGetOptions::default()).await;
    findings.add("sign URLs", &[], url);
    findings.add("delete objects", &["s3:DeleteObject"], delete(store, &[key, copy, parts]).await);
    findings.found
}

const BODY: Bytes = Bytes::from_static(b"Written by `braid storage check`; it can be deleted.\n");

/// The single permission that covers all operations on a directory bucket.
const SESSION: &[&str] = &["s3express:CreateSession"];

struct Findings {
    is_directory: bool,
    found: Vec<Finding>,
}

impl Findings {
    fn add<T>(
        &mut self,
        check: &'static str,
        permissions: &'static [&'static str],
        outcome: Result<T, ObjectError>,
    ) {
        let is_denied = matches!(outcome, Err(ObjectError::Denied { .. }));
        let problem = outcome.err().map(|error| error.to_string());
        let permissions = if self.is_directory && !permissions.is_empty() { SESSION } else { permissions };
        self.found.push(Finding { check, permissions, ok: problem.is_none(), problem, is_denied });
    }
}

async fn read(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    if store.get(key, None).await? == BODY {
        return Ok(());
    }
    let reason = "it is not what was written".to_owned();
    Err(ObjectError::Damaged { key: key.to_owned(), reason, offset: None })
}

async fn absent(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    match store.head(key).await {
        Ok(_) | Err(ObjectError::NotFound { .. }) => Ok(()),
        Err(error) => Err(error),
    }
}

async fn list(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    let page = store.list(key, None, 1).await?;
    if page.items.iter().any(|item| item.key == key) {
        return Ok(());
    }
    Err(ObjectError::NotFound { key: key.to_owned() })
}

async fn upload(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    let upload = store.start_upload(key, None).await?;
    let place = PartPlace { key, upload: &upload, number: 1 };
    let put = store.put_part(place, Source::from(BODY)).await?;
    store.list_parts(key, &upload, 0, 1).await?;
    store.complete_upload(key, &upload, &[(1, put.etag)]).await.map(|_| ())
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

#[cfg(test)]
mod tests {
    use braid_dev_s3::{DevS3, Options};
    use braid_objects::{
        Buckets, Failure, Faulty, InternalKey, LocalBuckets, LocalStore, Operation, S3Buckets,
    };
    use braid_types::SeededRandom;

    use super::*;

    fn store(folder: &tempfile::TempDir) -> Faulty {
        let local = LocalStore::open(folder.path(), Arc::new(SystemClock)).unwrap();
        let key = InternalKey { access_key_id: "id".to_owned(), secret: "secret".to_owned() };
        Faulty::new(LocalBuckets::new(local, "http://127.0.0.1:1", &key).bucket("braid.local"))
    }

    #[tokio::test]
    async fn a_good_storage_is_left_as_it_was() {
        let folder = tempfile::tempdir().unwrap();
        let store = store(&folder);
        let findings = check(&store, false, &SeededRandom::new(1)).await;
        assert!(findings.iter().all(|finding| finding.ok), "{findings:?}");
        assert_eq!(store.list("", None, 10).await.unwrap().items, []);
    }

    #[tokio::test]
    async fn a_bucket_that_is_not_there_needs_no_permission() {
        let server = DevS3::start(Options::default(), Arc::new(SystemClock), Arc::new(SeededRandom::new(1)));
        let server = server.await.unwrap();
        let buckets = S3Buckets::new(&server.config(), Arc::new(SystemClock), Arc::new(SeededRandom::new(1)));
        for name in ["lake", "ranges--use1-az4--x-s3"] {
            let findings = check(&*buckets.bucket(name), false, &SeededRandom::new(1)).await;
            let [finding] = &findings[..] else { panic!("{findings:?}") };
            assert!(line(finding).starts_with("missing  find the bucket: "), "{}", line(finding));
        }
    }

    #[tokio::test]
    async fn what_fails_is_named_and_its_permission_only_if_it_was_denied() {
        let folder = tempfile::tempdir().unwrap();
        let store = store(&folder);
        store.fail(Operation::Delete, 1, Failure::Unavailable);
        let findings = check(&store, false, &SeededRandom::new(1)).await;
        let missing: Vec<String> = findings.iter().filter(|finding| !finding.ok).map(line).collect();
        assert_eq!(missing.len(), 1, "{missing:?}");
        assert!(missing[0].starts_with("missing  delete objects: "), "{missing:?}");
        let denied = line(&Finding { is_denied: true, ..findings[findings.len() - 1].clone() });
        assert!(denied.starts_with("missing  delete objects (needs s3:DeleteObject): "), "{denied}");
    }
}
