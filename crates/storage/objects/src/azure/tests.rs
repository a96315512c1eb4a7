//! `azurite` needs Microsoft's emulator, and `make test-azure` runs it. `scripted` has what the emulator cannot show.

mod azurite;
mod scripted;

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Clock, RetryPolicy, SystemRandom};

use crate::{AzureConfig, AzureContainers, AzureCredentials};

const HOST: &str = "braid.blob.core.windows.net";
/// The key that tests/harness/azurite.py gives the account.
const KEY: &str = "YnJhaWQgdGVzdHM=";

fn key() -> AzureCredentials {
    AzureCredentials::Key(KEY.to_owned())
}

/// Opens the account at `url`, with three quick attempts for each request.
fn containers(url: &str, credentials: AzureCredentials, clock: Arc<dyn Clock>) -> AzureContainers {
    let pause = Duration::from_millis(1);
    let config = AzureConfig {
        endpoint_url: Some(url.to_owned()),
        is_unreplicated: true,
        retries: RetryPolicy { attempts: 3, first_delay: pause, longest_delay: pause },
        ..AzureConfig::new(HOST, credentials)
    };
    AzureContainers::new(config, clock, Arc::new(SystemRandom)).unwrap()
}
