//! The server's side of `aws.s3_client` and `aws.glue_client`. The first argument of each call is the list that the client was created with.

use braid_types::erasure::Tombstone;
use braid_types::{Time, inline};
use bytes::Bytes;
use futures::{StreamExt, stream};
use serde_json::{Value, json};

use super::{Arguments, Body, no_body};
use crate::aws::Account;
use crate::glue::{self, Failure};
use crate::runner::Job;
use crate::s3::{Bucket, Listing};
use crate::script::frames::Returned;

const GLUE_OPERATIONS: [&str; 6] =
    ["GetTable", "CreateTable", "UpdateTable", "DeleteTable", "CreateDatabase", "DeleteDatabase"];
const TRIAL: &str = "a trial changes nothing";

pub(super) async fn call(
    job: &mut Job<'_>,
    name: &str,
    arguments: Arguments<'_>,
    body: Bytes,
) -> Result<(Vec<Returned>, Body), String> {
    let [Value::Array(client), arguments @ ..] = arguments.0 else {
        return Err("the client is missing".to_owned());
    };
    let default_endpoint = match name.starts_with("glue") {
        true => job.settings.glue_endpoint.clone(),
        false => job.settings.s3_endpoint.clone(),
    };
    let (account, arguments) = (account(job, Arguments(client), default_endpoint)?, Arguments(arguments));
    if matches!(name, "s3_client" | "glue_client") {
        return Ok((Vec::new(), no_body()));
    }
    if let Some(operation) = name.strip_prefix("glue.") {
        return call_glue(job, &account, operation, arguments.optional(0), body).await;
    }
    if job.event.is_trial && !matches!(name, "get_object" | "list_objects") {
        return Err(TRIAL.to_owned());
    }
    let bucket = Bucket { host: job.host, account, name: arguments.text(0)? };
    let ended = call_bucket(&bucket, name, arguments, body).await;
    ended.map_err(|error| {
        format!("s3://{}/{}: {error}", bucket.name, arguments.optional(1).unwrap_or_default())
    })
}

fn account(
    job: &mut Job<'_>,
    client: Arguments<'_>,
    default_endpoint: Option<String>,
) -> Result<Account, String> {
    let [id, secret, region, endpoint] =
        [0, 1, 2, 3].map(|at| client.optional(at).filter(|text| !text.is_empty()));
    let (secret, endpoint) = (secret.unwrap_or_default(), endpoint.or(default_endpoint));
    job.secrets.add(&secret)?;
    Account::new(&id.unwrap_or_default(), &secret, region.as_deref(), endpoint.as_deref())
}

/// Returns Glue's answer as the body, or nothing if it is an error with the code `expected`.
async fn call_glue(
    job: &Job<'_>,
    account: &Account,
    operation: &str,
    expected: Option<String>,
    input: Bytes,
) -> Result<(Vec<Returned>, Body), String> {
    if !GLUE_OPERATIONS.contains(&operation) {
        return Err("there is no such function".to_owned());
    }
    if job.event.is_trial && glue::is_write(operation) {
        return Err(TRIAL.to_owned());
    }
    match glue::call(job.host, account, operation, input).await {
        Ok(answer) => Ok((vec![Returned::Body], stream::iter([Ok(Bytes::from(answer))]).boxed())),
        Err(Failure::Refused(refusal)) if Some(&refusal.code) == expected.as_ref() => {
            Ok((Vec::new(), no_body()))
        }
        Err(failure) => Err(failure.to_string()),
    }
}

async fn call_bucket(
    bucket: &Bucket<'_>,
    name: &str,
    arguments: Arguments<'_>,
    body: Bytes,
) -> Result<(Vec<Returned>, Body), String> {
    let one = |value: Value| Ok((vec![Returned::Value(value)], no_body()));
    if name == "list_objects" {
        let [prefix, token] = [1, 2].map(|at| arguments.optional(at).unwrap_or_default());
        return one(page(
            &bucket.list(&prefix, &token, arguments.optional(3).as_deref().unwrap_or("/")).await?,
        ));
    }
    let key = arguments.text(1)?;
    check_symlink_targets(&key, &body)?;
    match name {
        "get_object" => {
            let body = bucket.get(&key).await?.map(|response| response.body);
            return Ok((
                vec![Returned::Body, Returned::Value(body.is_some().into())],
                body.unwrap_or_else(no_body),
            ));
        }
        "put_object" => bucket.put(&key, body).await?,
        "delete_object" => bucket.delete(&key).await?,
        "delete_recursive" => bucket.delete_all(&key).await?,
        "begin_upload" => return one(bucket.begin_upload(&key).await?.into()),
        "put_part" => {
            return one(bucket.put_part(&key, &arguments.text(2)?, &arguments.text(3)?, body).await?.into());
        }
        "complete_upload" => {
            let tags: Vec<_> = (3..).map_while(|at| arguments.optional(at)).collect();
            bucket.complete_upload(&key, &arguments.text(2)?, &tags).await?;
        }
        "abort_upload" => bucket.abort_upload(&key, &arguments.text(2)?).await?,
        _ => return Err("there is no such function".to_owned()),
    }
    Ok((Vec::new(), no_body()))
}

/// Scripts for lakeFS take every physical address for one in a bucket.
fn check_symlink_targets(key: &str, body: &[u8]) -> Result<(), String> {
    if key.rsplit('/').next() != Some("symlink.txt") {
        return Ok(());
    }
    for line in body.split(|byte| *byte == b'\n').map(String::from_utf8_lossy) {
        if let Some(Tombstone { time, erasure }) = Tombstone::of_address(&line) {
            return Err(format!(
                "it would name an object whose data was erased on {time} (receipt {erasure})"
            ));
        }
        if line.starts_with(inline::PREFIX) || line == inline::WITHHELD {
            return Err("it would name an inline object, which is in no bucket: \
                use lakefs/catalogexport/symlink_exporter, which copies those"
                .to_owned());
        }
    }
    Ok(())
}

/// Returns a page with lakeFS's fields, and in its descending order.
fn page(listing: &Listing) -> Value {
    let objects = listing.contents.iter().map(|object| {
        let time = Time::parse_rfc3339(&object.last_modified).map(|time| time.whole_seconds().to_string());
        json!({"key": object.key, "type": "object", "etag": object.e_tag, "size": object.size, "last_modified": time})
    });
    let prefixes =
        listing.common_prefixes.iter().map(|common| json!({"key": common.prefix, "type": "prefix"}));
    let mut results: Vec<_> = objects.chain(prefixes).collect();
    results.sort_by(|left, right| right["key"].as_str().cmp(&left["key"].as_str()));
    json!({
        "is_truncated": listing.is_truncated,
        "next_continuation_token": listing.next_continuation_token,
        "results": results,
    })
}
