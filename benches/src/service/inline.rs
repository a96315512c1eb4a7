//! Inline objects compared with objects in the store, at the latencies of S3 Standard and S3 Express and
//! without latency. The node runs in this process.

use braid_client::Client;

use super::express::{EXPRESS, FLOOR, Installation, STANDARD};
use super::fleet::spread;
use super::small_objects::{create, read, set_inline_limit, write};
use crate::figures::Figures;

const CLIENTS: usize = 32;
const OBJECTS: usize = 5_000;

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    for storage in [STANDARD, EXPRESS, FLOOR] {
        let installation = Installation::over(&storage).await?;
        let clients = vec![installation.new_node()?; CLIENTS];
        create(&clients[0], Some(installation.namespace.clone())).await?;
        installation.take_time(true)?;
        let inline = rates(figures, &clients, &format!("inline_{}", storage.name)).await?;
        set_inline_limit(&clients[0], 0).await?;
        let stored = rates(figures, &clients, &format!("stored_{}", storage.name)).await?;
        for (index, work) in ["write", "read"].into_iter().enumerate() {
            figures.ratio(
                &format!("inline_{}_{work}_speedup", storage.name),
                inline[index],
                stored[index],
            )?;
        }
    }
    Ok(())
}

async fn rates(figures: &mut Figures, clients: &[Client], name: &str) -> anyhow::Result<[f64; 2]> {
    let all = || (0..OBJECTS).collect();
    Ok([
        figures.rate(
            &format!("{name}_writes_per_s"),
            OBJECTS,
            spread(clients, all(), write).await?,
            "objects/s",
        )?,
        figures.rate(
            &format!("{name}_reads_per_s"),
            OBJECTS,
            spread(clients, all(), read).await?,
            "objects/s",
        )?,
    ])
}
