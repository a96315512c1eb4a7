//! Running the hooks that are due after changes, in the background.

use std::sync::Arc;
use std::time::Duration;

use braid_service::Service;
use braid_types::{Code, RepositoryName, Result};

use crate::checks::due_hooks::find_repositories_with_hooks;
use crate::checks::get_shared_checks;

/// Pause while another process runs a repository's hooks.
const PAUSE: Duration = Duration::from_millis(250);

/// Runs the hooks that are due in a repository, or sees that another process has.
pub(super) fn follow_hooks(service: Arc<Service>, repository: RepositoryName) {
    if get_shared_checks(&service).following.lock().insert(repository.clone(), true).is_some() {
        return;
    }
    tokio::spawn(async move {
        let follow = async {
            while has_more_due(&service, &repository) {
                run_due_hooks(&service, &repository).await;
            }
        };
        service.shutdown.draining.run_until_cancelled(Box::pin(follow)).await;
    });
}

fn has_more_due(service: &Service, repository: &RepositoryName) -> bool {
    let mut following = get_shared_checks(service).following.lock();
    let has_more = following.insert(repository.clone(), false) == Some(true);
    if !has_more {
        following.remove(repository);
    }
    has_more
}

async fn run_due_hooks(service: &Service, repository: &RepositoryName) {
    let checker = get_shared_checks(service).checker(None);
    loop {
        match crate::checks::due_hooks::run_due_hooks(&service.catalog, repository, &checker).await {
            Ok(false) => tokio::time::sleep(PAUSE).await,
            Err(error) if error.code() != Code::RepositoryNotFound => {
                return tracing::warn!(%repository, %error, "cannot run the hooks that are due; the next run tries again");
            }
            _ => return,
        }
    }
}

/// Runs the hooks that a process has left when it stopped.
pub async fn resume_hooks(service: &Service) -> Result<()> {
    let Some(service) =
        get_shared_checks(service).service.upgrade().filter(|_| get_shared_checks(service).runner.is_some())
    else {
        return Ok(());
    };
    for repository in find_repositories_with_hooks(&service.catalog).await? {
        follow_hooks(Arc::clone(&service), repository);
    }
    Ok(())
}
