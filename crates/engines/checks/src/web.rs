//! Hooks that are HTTP requests: webhooks, and runs of Airflow's DAGs.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::hook::{Airflow, Webhook};
use crate::host::Request;
use crate::http::{self, Redirects};
use crate::log::KEPT_BYTES;
use crate::runner::Job;

/// Number of those that a failure quotes.
const QUOTED_BYTES: usize = 300;
/// Bounds of the pause between two questions for the state of a DAG's run.
const POLLS: [Duration; 2] = [Duration::from_millis(250), Duration::from_secs(5)];

const SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// Encodes a text as one segment of a URL's path.
pub(crate) fn segment(text: &str) -> String {
    utf8_percent_encode(text, SEGMENT).to_string()
}

pub(crate) async fn call_webhook(job: &mut Job<'_>, webhook: &Webhook) -> Result<(), String> {
    let mut url = webhook.url.split('#').next().unwrap_or_default().to_owned();
    for (name, value) in &webhook.query {
        let separator = if url.contains('?') { '&' } else { '?' };
        let value = job.variables.expand(value);
        url.push(separator);
        url += &form_urlencoded::Serializer::new(String::new()).append_pair(name, &value).finish();
    }
    let mut headers = Vec::new();
    for (name, value) in webhook.headers.iter().filter(|(name, _)| !name.eq_ignore_ascii_case("content-type"))
    {
        headers.push((name.clone(), job.variables.expand(value)));
    }
    let payload = job.event.payload(job.names, job.host.clock().now());
    exchange(job, url, headers, Some(payload), |status| (200..300).contains(&status)).await.map(drop)
}

pub(crate) async fn run_dag(job: &mut Job<'_>, airflow: &Airflow) -> Result<(), String> {
    let runs = format!("{}/api/v1/dags/{}/dagRuns", airflow.url.trim_end_matches('/'), segment(&airflow.dag));
    let login = STANDARD.encode(format!("{}:{}", airflow.user, job.variables.expand(&airflow.password)));
    job.secrets.add_given(login.clone());
    let headers = vec![("Authorization".to_owned(), format!("Basic {login}"))];
    // Airflow refuses an id that the DAG has had before.
    let suffix = match job.host.count_dag_run(&airflow.dag, job.names[1]) {
        1 => String::new(),
        number => format!("_{number}"),
    };
    let run = format!("lakeFS_hook_{}_{}{suffix}", job.names[1], job.event.run);
    let mut configuration = airflow.configuration.clone();
    configuration.insert("lakeFS_event".to_owned(), job.event.payload(job.names, job.host.clock().now()));
    let body = json!({"dag_run_id": run, "conf": configuration});
    exchange(job, runs.clone(), headers.clone(), Some(body), |status| status == 200).await?;
    if !airflow.waits {
        return Ok(());
    }
    let mut pause = POLLS[0];
    loop {
        tokio::time::sleep(pause).await;
        pause = POLLS[1].min(2 * pause);
        let answer =
            exchange(job, format!("{runs}/{}", segment(&run)), headers.clone(), None, |status| status == 200)
                .await?;
        let answer: Value = serde_json::from_str(&answer)
            .map_err(|error| format!("Airflow's answer is not JSON: {error}"))?;
        match answer["state"].as_str() {
            Some("success") => return Ok(()),
            Some("failed") => return Err(format!("the run '{run}' of DAG '{}' has failed", airflow.dag)),
            _ => {}
        }
    }
}

/// Posts JSON, or gets. Returns the text of the response, and logs all but the values of the request's headers.
async fn exchange(
    job: &mut Job<'_>,
    url: String,
    mut headers: Vec<(String, String)>,
    body: Option<Value>,
    is_good: fn(u16) -> bool,
) -> Result<String, String> {
    let (method, body) = body.map_or(("GET", String::new()), |body| ("POST", body.to_string()));
    headers.push(("Content-Type".to_owned(), "application/json".to_owned()));
    let mut request = Request { method: method.to_owned(), url, headers, body: body.clone().into() };
    http::take_login(job, &mut request)?;
    let names: Vec<_> = request.headers.iter().map(|(name, _)| name.as_str()).collect();
    job.log.line(format_args!("Request:\n{method} {}\nHeaders: {}\n{body}", request.url, names.join(", ")));
    let mut response = http::send(job, request, Redirects::RepeatingRequest).await?;
    let status = format!("{} {}", response.status, response.reason);
    job.log.line(format_args!("Response:\n{status}"));
    let text = String::from_utf8_lossy(&response.start_of_body(KEPT_BYTES).await?).into_owned();
    job.log.line(&text);
    match (is_good(response.status), job.secrets.mask_start(&text, QUOTED_BYTES).trim()) {
        (true, _) => Ok(text),
        _ if (301..=303).contains(&response.status) => Err(format!(
            "the endpoint answered {status}, and only 307 and 308 are followed: give the hook the final URL"
        )),
        (false, "") => Err(format!("the endpoint answered {status}")),
        (false, quoted) => Err(format!("the endpoint answered {status}: {quoted}")),
    }
}
