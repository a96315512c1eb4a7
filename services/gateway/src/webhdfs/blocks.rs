//! The blocks of a file, by which jobs split it and place their tasks.

use braid_metadata::{CacheHost, Service};
use serde_json::{Value, json};

use super::status::BLOCK_BYTES;
use super::{Answer, Call, json_response};

/// Most blocks in a response: 16 TiB, more than an object of S3 holds.
const MAX_BLOCKS: usize = 1 << 17;

const NO_RACK: &str = "default-rack";

/// A host that has a block, with its port and its rack.
type Host = (String, u16, String);

impl Call {
    /// Answers in the form of Hadoop 3.3 if `is_located`.
    pub(super) async fn blocks(&self, is_located: bool) -> Answer {
        let data = self.service.call(Service::read_object, self.location.object()?).await?;
        let (size, offset) = (data.object.entry.size, self.query.number("offset")?.unwrap_or(0));
        let end = size.min(offset.saturating_add(self.query.number("length")?.unwrap_or(u64::MAX).max(1)));
        let starts = (offset / BLOCK_BYTES..end.div_ceil(BLOCK_BYTES))
            .filter(|_| offset < size)
            .map(|index| index * BLOCK_BYTES);
        let blocks = starts.take(MAX_BLOCKS).map(|start| {
            let host = |CacheHost { host, port, zone, .. }| {
                (host, port, format!("/{}", zone.as_deref().unwrap_or(NO_RACK)))
            };
            let mut hosts: Vec<_> = data.block_hosts(start, self.zone()).into_iter().map(host).collect();
            if hosts.is_empty() {
                // Hadoop's own word for a block that is equally far from all.
                hosts.push(("localhost".to_owned(), 9866, format!("/{NO_RACK}")));
            }
            (if is_located { located } else { location })(start, BLOCK_BYTES.min(size - start), &hosts)
        });
        let blocks: Vec<_> = blocks.collect();
        Ok(json_response(&match is_located {
            true => json!({"LocatedBlocks": {
                "fileLength": size, "isUnderConstruction": false, "isLastBlockComplete": true, "locatedBlocks": blocks,
            }}),
            false => json!({"BlockLocations": {"BlockLocation": blocks}}),
        }))
    }
}

fn location(offset: u64, length: u64, hosts: &[Host]) -> Value {
    let each = |text: fn(&Host) -> String| hosts.iter().map(text).collect::<Vec<_>>();
    json!({
        "offset": offset, "length": length, "corrupt": false, "cachedHosts": [],
        "hosts": each(|(host, ..)| host.clone()),
        "names": each(|(host, port, _)| format!("{host}:{port}")),
        "topologyPaths": each(|(host, port, rack)| format!("{rack}/{host}:{port}")),
        "storageTypes": each(|_| "DISK".to_owned()),
    })
}

fn located(offset: u64, length: u64, hosts: &[Host]) -> Value {
    let node = |(host, port, rack): &Host| json!({"ipAddr": host, "hostName": host, "xferPort": port, "infoPort": port, "ipcPort": port, "networkLocation": rack});
    json!({
        "startOffset": offset, "isCorrupt": false, "locations": hosts.iter().map(node).collect::<Vec<_>>(),
        "block": {"blockPoolId": "braid", "blockId": offset / BLOCK_BYTES, "numBytes": length, "generationStamp": 1},
    })
}
