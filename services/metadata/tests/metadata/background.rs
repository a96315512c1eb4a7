//! The background tasks of a node that serves no gRPC, as a gateway does.

use braid_client::{Client, ClientConfig, MoveDirectory};
use tokio_util::sync::CancellationToken;

use super::support::*;
use braid_metadata::Settings;

/// More objects than a small directory has, so that moving them adds a layer to the branch.
const MANY: usize = 40;

#[tokio::test]
async fn a_node_without_grpc_folds_the_layers_of_a_branch() {
    let (node, client) = Node::with_lake().await;
    for at in 0..MANY {
        node.write(&client, &main_branch(), &format!("a/{at}"), "x").await;
    }
    commit(&client, &main_branch(), "filled").await.unwrap();
    let installation = node.installation.clone();
    node.stop();
    node.stopped().await;

    let metadata = metadata(&installation, Settings::default()).await;
    let (random, clock) = (installation.random.clone(), installation.clock.clone());
    let client = Client::over(metadata.in_process(), &ClientConfig::new(""), random, clock).unwrap();
    let client = client.with_extension(ada());
    let stop = CancellationToken::new();
    let background = tokio::spawn(metadata.run_background_tasks(stop.clone().cancelled_owned()));
    let names = ["a/", "b/"];
    for at in 0..200 {
        let (source, destination) = (prefix(names[at % 2]), prefix(names[(at + 1) % 2]));
        let request = MoveDirectory {
            repository: lake(),
            branch: main_branch(),
            source,
            destination,
            overwrite: false,
        };
        client.move_directory(request).await.unwrap();
    }
    stop.cancel();
    background.await.unwrap();
}
