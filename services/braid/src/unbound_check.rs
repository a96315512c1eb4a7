//! What `config check` says of the variables and hosts that the hooks of all repositories get.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use braid_auth::ServerBindings;
use braid_checks::VARIABLE_PREFIX;
use clap::{ArgMatches, Command, FromArgMatches};

use crate::config_file::complete;
use crate::key::Store;

/// How long the key-value store may take to answer.
const PATIENCE: Duration = Duration::from_secs(10);

/// Returns a warning for each unbound one, if roles are required. `server` has the options of the server in `file`. The store is
/// read only if that has variables or hosts.
pub(crate) async fn warnings(root: &Command, file: &Path, server: &ArgMatches) -> Vec<String> {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let variables: Vec<_> = names.filter(|name| name.starts_with(VARIABLE_PREFIX)).collect();
    let hosts = server.try_get_many::<String>("webhook_hosts").ok().flatten().into_iter().flatten();
    let hosts: Vec<_> = hosts.filter(|host| !host.is_empty()).cloned().collect();
    if variables.is_empty() && hosts.is_empty() {
        return Vec::new();
    }
    let requires_roles = server.try_get_one::<bool>("require_roles").is_ok_and(|given| given == Some(&true));
    let stored = tokio::time::timeout(PATIENCE, stored_bindings(root, file)).await;
    match stored.context("it does not answer").and_then(|stored| stored) {
        Ok(Some(bindings)) => bindings.warnings(&variables, &hosts),
        Ok(None) if !requires_roles => Vec::new(),
        Ok(None) => ServerBindings::default().warnings(&variables, &hosts),
        Err(error) => {
            let unless = format!(
                "the store cannot be read ({error:#}), so check with `braid secret list` and `braid host list` that these are bound:"
            );
            vec![format!("{unless} {}", [variables, hosts].concat().join(", "))]
        }
    }
}

async fn stored_bindings(root: &Command, file: &Path) -> anyhow::Result<Option<ServerBindings>> {
    // This tool finds the store and the master key in the file, as a server does.
    let mut line = ["braid", "key", "reseal", "--config"].map(OsString::from).to_vec();
    line.push(file.into());
    let matches = root.clone().try_get_matches_from(complete(line, root)?)?;
    let tool = matches.subcommand().and_then(|(_, key)| key.subcommand());
    let store = Store::from_arg_matches(tool.expect("the line names a tool").1)?;
    if store.kv.is_none() && !store.data.exists() {
        return Ok(None);
    }
    let bootstrap = store.open("config.check")?;
    let kv = bootstrap.connect_kv().await?.kv;
    let bindings = ServerBindings::if_roles_are_required(&*kv).await;
    kv.close().await;
    Ok(bindings?)
}
