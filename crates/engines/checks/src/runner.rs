//! Running one hook within the operator's limits.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use braid_boxed::boxed;
use braid_resources::shares::{Capacity, Slots};
use serde_json::Value;

use crate::child_memory::ChildMemory;
use crate::event::Event;
use crate::hook::{Hook, Kind, Source};
use crate::host::{Host, within};
use crate::log::Log;
use crate::secrets::Secrets;
use crate::variables::Variables;
use crate::{script, web};

/// The beginning of the names of the server's variables that hooks may use.
pub const VARIABLE_PREFIX: &str = "LAKEFSACTION_";
/// Maximum size of the reason for a failure.
const FAILURE_BYTES: usize = 1000;

/// The operator's limits on hooks.
#[derive(Clone)]
pub struct HookSettings {
    /// The longest time of one hook.
    pub timeout: Duration,
    /// The memory of one script, in bytes.
    pub memory: usize,
    /// Number of scripts that run at once, if the memory budget allows it.
    pub processes: usize,
    /// The server's variables. A hook gets them only through [`Host::variables`].
    pub variables: BTreeMap<String, String>,
    /// The endpoint of a script's S3 client that names none; AWS if `None`.
    pub s3_endpoint: Option<String>,
    /// The same for its Glue client.
    pub glue_endpoint: Option<String>,
    /// The program that [serves a script](crate::serve_script) when it gets [`SCRIPT_ARGUMENT`](crate::SCRIPT_ARGUMENT).
    pub program: Option<PathBuf>,
}

impl Default for HookSettings {
    fn default() -> Self {
        let (variables, s3_endpoint, glue_endpoint, program) = Default::default();
        Self {
            timeout: Duration::from_secs(600),
            memory: 256 << 20,
            processes: 32,
            variables,
            s3_endpoint,
            glue_endpoint,
            program,
        }
    }
}

impl fmt::Debug for HookSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HookSettings").field("variables", &self.variables.keys()).finish_non_exhaustive()
    }
}

/// How a hook has ended. Its secrets and the values of its variables are masked.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outcome {
    /// Why it failed.
    pub failure: Option<String>,
    /// Its output.
    pub log: String,
}

/// Runs the hooks of one process.
#[derive(Debug)]
pub struct Runner {
    settings: HookSettings,
    processes: Slots,
}

/// One run of one hook.
pub(crate) struct Job<'a> {
    pub(crate) settings: &'a HookSettings,
    pub(crate) host: &'a dyn Host,
    pub(crate) event: &'a Event,
    /// The action's name and the hook's id.
    pub(crate) names: [&'a str; 2],
    pub(crate) log: Log,
    pub(crate) secrets: Secrets,
    pub(crate) variables: Variables,
}

impl Runner {
    /// Creates a runner.
    pub fn new(settings: HookSettings) -> Self {
        let capacity = Capacity::of_tasks(settings.processes.min(ChildMemory::max_children()));
        Self { processes: Slots::new(capacity), settings }
    }

    /// Runs a hook, whose action and id are `names`. One that `is_nested` in another does not wait for a process, since that
    /// one holds its place. Dropping the future ends the hook.
    #[boxed]
    pub async fn run(
        &self,
        hook: &Hook,
        names: [&str; 2],
        event: &Event,
        host: &dyn Host,
        is_nested: bool,
    ) -> Outcome {
        let mut job = Job {
            settings: &self.settings,
            host,
            event,
            names,
            log: Log::default(),
            secrets: Secrets::default(),
            variables: Variables::default(),
        };
        let loaded = job.load_variables(hook).await;
        let time = Some(hook.timeout)
            .filter(|time| !time.is_zero())
            .unwrap_or(Duration::MAX)
            .min(self.settings.timeout);
        let ended = match &hook.kind {
            _ if loaded.is_err() => loaded,
            Kind::Webhook(webhook) => within(time, web::call_webhook(&mut job, webhook)).await,
            Kind::Airflow(airflow) => within(time, web::run_dag(&mut job, airflow)).await,
            Kind::Lua { source: Source::Path(path), .. } => Err(format!("the script '{path}' was not read")),
            Kind::Lua { source: Source::Text(text), arguments, dialect } => {
                let _place =
                    if is_nested { None } else { Some(self.processes.take(event.tenant(), 1).await) };
                within(
                    time,
                    Box::pin(script::run(
                        &mut job,
                        text,
                        *dialect,
                        Value::Object(arguments.clone()),
                        time,
                        is_nested,
                    )),
                )
                .await
            }
        };
        let failure = ended.err().map(|failure| job.secrets.mask_start(&failure, FAILURE_BYTES));
        let mut log = job.log.masked(&job.secrets);
        log.extend(failure.iter().map(|failure| format!("Error: {failure}\n")));
        Outcome { failure, log }
    }
}

impl Job<'_> {
    /// Gets the values of the variables that a hook names. As in lakeFS, an unknown name without the prefix is empty.
    async fn load_variables(&mut self, hook: &Hook) -> Result<(), String> {
        let names = hook.variables();
        if names.is_empty() {
            return Ok(());
        }
        self.variables = Variables(self.host.variables(&names).await?);
        self.secrets = Secrets::of(self.variables.0.values().cloned());
        for name in names.iter().filter(|name| !self.variables.0.contains_key(*name)) {
            self.log.line(format_args!(
                "ENV.{name} is empty, because it is no secret of the repository and does not begin with {VARIABLE_PREFIX}"
            ));
        }
        Ok(())
    }
}
