//! The list of an installation's processes.
//!
//! The nodes and gateways of a cluster know nothing of each other, so each keeps a row fresh. Workers and coordinators may have no
//! key-value store, and are asked when the list is made.

mod record;

use std::collections::BTreeMap;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{Context, Row, scan_all};
use braid_service::{Caller, Service};
use braid_types::{Result, Time};
use braid_wire::{ClusterNode, ClusterNodes, ListNodes};
use bytes::Bytes;
use tokio::time::sleep;

use self::record::NodeRecord;

/// Time between two signs of life.
const HEARTBEAT: Duration = Duration::from_secs(30);
/// A process that is silent for this long has missed two of them.
const LOST_AFTER: Duration = Duration::from_secs(75);
/// A process that is silent for this long is no longer listed.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(3600);

/// Lists the processes. This one is in the list even if it cannot write its row.
pub(crate) async fn list_nodes(service: &Service, _: &Caller, _: ListNodes) -> Result<ClusterNodes> {
    let mut records = load_records(&service.catalog).await?;
    let now = service.clock.now();
    let own = service.settings.node.as_ref().map(|node| NodeRecord::new(node, now));
    records.extend(own.map(|own| (own.build_key(), own)));
    let show = |record: NodeRecord| {
        let is_lost = is_silent_for(&record, LOST_AFTER, now);
        record.into_node(is_lost)
    };
    let remembered = records.into_values().filter(|record| !is_silent_for(record, FORGOTTEN_AFTER, now));
    let mut listed = ClusterNodes { nodes: remembered.map(show).collect(), doubt: None };
    if let Some(cluster) = &service.cluster {
        let ClusterNodes { nodes, doubt } = cluster.list_nodes(now).await;
        listed.nodes.extend(nodes);
        listed.doubt = doubt;
    }
    Ok(listed)
}

/// Keeps the row of this process fresh, until the future is dropped.
#[boxed]
pub async fn announce_node(service: &Service) {
    let Some(node) = find_shared_node(service) else { return };
    let mut has_tidied = false;
    loop {
        // Only a start adds a row, so removing the old ones then keeps their number bounded.
        match write_record(&service.catalog, node, !has_tidied).await {
            Ok(()) => has_tidied = true,
            Err(error) => tracing::debug!(%error, "other nodes may list this one as lost"),
        }
        sleep(HEARTBEAT).await;
    }
}

/// Takes this process out of the list. After a failure, the others list it as lost.
#[boxed]
pub async fn withdraw_node(service: &Service) {
    let Some(node) = find_shared_node(service) else { return };
    let key = NodeRecord::new(node, service.clock.now()).build_key();
    if let Err(error) = service.catalog.write_rows(vec![(key, None)]).await {
        tracing::debug!(%error, "other nodes will list this one as lost");
    }
}

/// Returns this process if it is a node or a gateway whose store others can share.
fn find_shared_node(service: &Service) -> Option<&ClusterNode> {
    service.settings.node.as_ref().filter(|_| service.settings.peers.is_some())
}

async fn write_record(context: &Context, node: &ClusterNode, removes_forgotten: bool) -> Result<()> {
    let mut rows = Vec::new();
    if removes_forgotten {
        let records = load_records(context).await?.into_iter();
        let forgotten = records.filter(|(_, record)| is_silent_for(record, FORGOTTEN_AFTER, context.now()));
        rows.extend(forgotten.map(|(key, _)| (key, None)));
    }
    let record = NodeRecord::new(node, context.now());
    rows.push((record.build_key(), Some(record.to_row())));
    context.write_rows(rows).await
}

async fn load_records(context: &Context) -> Result<BTreeMap<Bytes, NodeRecord>> {
    let decode = |key: &Bytes, row: &Bytes| Ok((key.clone(), NodeRecord::from_row(row)?));
    Ok(scan_all(&context.snapshot().await?, NodeRecord::build_range(), decode).await?.into_iter().collect())
}

fn is_silent_for(record: &NodeRecord, time: Duration, now: Time) -> bool {
    now.since(record.last_seen_at()) >= time
}
