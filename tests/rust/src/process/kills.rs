//! A server that is killed repeatedly while clients write, commit and merge.

use crate::lake::patient;
use crate::tcp_proxy::TcpProxy;
use crate::traffic::Traffic;

use super::server::Server;

const ROUNDS: usize = 6;

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_killed_server_loses_nothing_that_it_acknowledged() {
        let data = tempfile::tempdir().unwrap();
        let (grpc, http) = (TcpProxy::open().await, TcpProxy::open().await);
        let url = http.url();
        let options = ["--public-url", &*url];
        let mut server = Server::start_with(data.path(), &options, &[]).await;
        grpc.set_target(server.grpc);
        http.set_target(server.http);
        let key = server.key().await;
        // The client recovers from a kill by retrying with the same request id.
        let client = patient(&grpc.url(), &key.id, &key.secret);
        let mut traffic = Traffic::prepare(&client).await;
        for writer in ["a", "b", "c"] {
            traffic.write(writer, &client, &client);
        }
        traffic.commit(&client);
        traffic.merge(&client);
        for round in 0..ROUNDS {
            // Commits and merges succeed after each restart, and each kill comes at a different point.
            traffic.more(4 + 6 * round, 1, 1).await;
            server.kill().await;
            server = Server::start_with(data.path(), &options, &[]).await;
            grpc.set_target(server.grpc);
            http.set_target(server.http);
            traffic.check(&client).await;
        }
        traffic.more(2, 1, 1).await;
        traffic.finish(&client).await;
        let (status, printed, _) = server.terminate().await;
        assert!(status.success());
        assert!(!printed.contains("ACCESS_KEY"), "the first key is shown once: {printed}");
    }
}
