//! `admin`: the processes of a cluster.

use braid_client::ListNodes;
use clap::{Args, Subcommand};

use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{CoordinatorLine, CoordinatorView, DrainedView, NodeLine, WorkerLine};

/// Arguments of `admin`.
#[derive(Debug, Args)]
pub struct Admin {
    #[command(subcommand)]
    part: Part,
}

#[derive(Debug, Subcommand)]
enum Part {
    /// List the processes of the installation with their versions
    #[command(after_help = "Example:
  braid admin nodes

Each line shows whether the process is running or lost, the command that runs it, its version, its address, its machine and zone, when
it started, and its last sign of life. A node or gateway is lost after 75 seconds of silence, and leaves the list after an hour.")]
    Nodes,
    /// List the workers with their caches, or drain one
    #[command(after_help = "Examples:
  braid admin workers
  braid admin workers drain worker1:8002

Each line shows the state, the address, the zone, whether the worker computes parts of large commits, how much of its cache is used
in memory and on disk, and how many of the files that were asked for were in the cache.")]
    Workers(Workers),
    /// List and change the coordinators
    Coordinator(Coordinator),
}

#[derive(Debug, Args)]
struct Workers {
    #[command(subcommand)]
    action: Option<WorkersAction>,
}

#[derive(Debug, Subcommand)]
enum WorkersAction {
    /// Stop assigning files to a worker, even after it restarts; it still serves requests
    #[command(after_help = "Example:
  braid admin workers drain worker1:8002")]
    Drain {
        /// HOST:PORT of the worker, as `braid admin workers` shows it
        address: String,
    },
    /// Use a drained worker again
    #[command(after_help = "Example:
  braid admin workers undrain worker1:8002")]
    Undrain {
        /// HOST:PORT of the worker, as `braid admin workers` shows it
        address: String,
    },
}

#[derive(Debug, Args)]
struct Coordinator {
    #[command(subcommand)]
    action: CoordinatorAction,
}

#[derive(Debug, Subcommand)]
enum CoordinatorAction {
    /// List the coordinators with their roles and log positions
    #[command(after_help = "Example:
  braid admin coordinator members")]
    Members,
    /// Add a running coordinator to the group, even one that was removed
    #[command(after_help = "Example:
  braid admin coordinator add c4:8003")]
    Add {
        /// HOST:PORT of the coordinator
        address: String,
    },
    /// Remove a coordinator from the group; it does not rejoin by itself
    #[command(after_help = "Example:
  braid admin coordinator remove c3:8003")]
    Remove {
        /// HOST:PORT of the coordinator
        address: String,
    },
    /// Transfer leadership to another coordinator, such as before stopping the leader's machine
    #[command(after_help = "Example:
  braid admin coordinator transfer c2:8003")]
    Transfer {
        /// HOST:PORT of the new leader
        address: String,
    },
}

impl Admin {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.part {
            Part::Nodes => list_nodes(session).await,
            Part::Workers(Workers { action: None }) => list_workers(session).await,
            Part::Workers(Workers { action: Some(WorkersAction::Drain { address }) }) => {
                set_draining(address, true, session).await
            }
            Part::Workers(Workers { action: Some(WorkersAction::Undrain { address }) }) => {
                set_draining(address, false, session).await
            }
            Part::Coordinator(Coordinator { action }) => action.run(session).await,
        }
    }
}

async fn list_nodes(session: Session<'_>) -> Result<Exit, Failure> {
    let found = session.client.list_nodes(ListNodes::default()).await?;
    if let Some(doubt) = found.doubt {
        session
            .console
            .note(format_args!("showing the workers and coordinators known to this node: {doubt}"));
    }
    for node in found.nodes {
        session.console.show_row(&NodeLine::from(node)).await?;
    }
    Ok(Exit::Done)
}

async fn list_workers(session: Session<'_>) -> Result<Exit, Failure> {
    let found = session.client.list_workers().await?;
    if let Some(doubt) = found.doubt {
        session.console.note(format_args!("showing the workers known to this node: {doubt}"));
    } else if found.workers.is_empty() {
        session.console.note("there are no workers");
    }
    for worker in found.workers {
        session.console.show_row(&WorkerLine::from(worker)).await?;
    }
    Ok(Exit::Done)
}

async fn set_draining(address: String, is_draining: bool, session: Session<'_>) -> Result<Exit, Failure> {
    session.client.set_worker_draining(&address, is_draining).await?;
    session.console.report(&DrainedView { address, drained: is_draining }).await?;
    Ok(Exit::Done)
}

impl CoordinatorAction {
    async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let (address, now) = match self {
            Self::Members => return list_coordinators(session).await,
            Self::Add { address } => {
                session.client.add_coordinator(&address).await?;
                (address, "a member")
            }
            Self::Remove { address } => {
                session.client.remove_coordinator(&address).await?;
                (address, "removed")
            }
            Self::Transfer { address } => {
                session.client.transfer_leadership(&address).await?;
                (address, "the leader")
            }
        };
        session.console.report(&CoordinatorView { address, now }).await?;
        Ok(Exit::Done)
    }
}

async fn list_coordinators(session: Session<'_>) -> Result<Exit, Failure> {
    for coordinator in session.client.list_coordinators().await?.coordinators {
        session.console.show_row(&CoordinatorLine::from(coordinator)).await?;
    }
    Ok(Exit::Done)
}
