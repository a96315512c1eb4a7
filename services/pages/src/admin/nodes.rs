//! The processes of the installation.

use askama::Template;
use braid_metadata::{AdminRequests, Service};
use braid_wire::{ClusterNode, ListNodes};

use crate::format::When;
use crate::visit::{Answer, Visit};

#[derive(Template)]
#[template(path = "nodes.html")]
struct NodesPage {
    rows: Vec<NodeRow>,
    /// Why the list may be incomplete.
    doubt: Option<String>,
}

struct NodeRow {
    node: ClusterNode,
    state: &'static str,
    started: Option<When>,
    last_seen: Option<When>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let found = visit.call(Service::list_nodes, ListNodes::default()).await?;
    let build_row = |node: ClusterNode| NodeRow {
        state: if node.is_lost { "lost" } else { "running" },
        started: node.started_at.map(|time| visit.when(time)),
        last_seen: node.last_seen_at.map(|time| visit.when(time)),
        node,
    };
    visit.page(
        "Nodes",
        &NodesPage { rows: found.nodes.into_iter().map(build_row).collect(), doubt: found.doubt },
    )
}
