//! Slow and dead connections, in real time.

use std::net::SocketAddr;
use std::time::Duration;

use braid_types::{Code, Error};
use futures::StreamExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

use super::fake::{Fake, Reply};
use super::routes::log;
use super::streams::{LOG, batch};
use crate::{Client, ClientConfig, RetryPolicy, Timeouts};

/// Longer than a server may be silent.
const LONG: Duration = Duration::from_secs(6);

/// The number of commits in a response: about 85 KB.
const COMMITS: usize = 1100;

/// Relays one connection. Of the server's bytes, the first `limit` arrive, at 100 kbit/s.
async fn slow_link(server: SocketAddr, limit: u64) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let (mut from_client, mut to_client) = listener.accept().await.unwrap().0.into_split();
        let (from_server, mut to_server) = TcpStream::connect(server).await.unwrap().into_split();
        tokio::spawn(async move { tokio::io::copy(&mut from_client, &mut to_server).await });
        let (mut from_server, mut chunk) = (from_server.take(limit), [0; 1250]);
        while let Ok(length @ 1..) = from_server.read(&mut chunk).await
            && to_client.write_all(&chunk[..length]).await.is_ok()
        {
            sleep(Duration::from_millis(100)).await;
        }
        std::future::pending::<()>().await;
    });
    address
}

fn client(fake: &Fake, address: SocketAddr, idle: Duration) -> Client {
    let (retry, timeouts) =
        (RetryPolicy { attempts: 1, ..fake.config().retry }, Timeouts { idle, ..Timeouts::default() });
    let endpoints = vec![format!("http://{address}")];
    fake.client_with(&ClientConfig { endpoints, retry, timeouts, ..fake.config() })
}

/// Counts the commits of a stream that is read through a slow link.
async fn read_through(limit: u64) -> Result<usize, Error> {
    let fake = Fake::start().await;
    fake.on(LOG, Reply::Messages(vec![batch(&[1; COMMITS])], None));
    let client = client(&fake, slow_link(fake.address, limit).await, LONG * 10);
    let commits: Vec<_> = client.log(log()).collect().await;
    commits.into_iter().try_fold(0, |count, commit| commit.map(|_| count + 1))
}

mod long {
    use super::*;

    #[tokio::test]
    async fn a_stream_goes_on_while_the_answer_to_a_ping_waits_behind_its_data() {
        assert_eq!(read_through(u64::MAX).await.unwrap(), COMMITS);
    }

    #[tokio::test]
    async fn a_server_that_goes_silent_before_or_in_a_response_is_unavailable() {
        for read in <[_; 2]>::from(tokio::join!(read_through(0), read_through(2000))) {
            let error = read.unwrap_err();
            assert_eq!(error.code(), Code::Unavailable, "{error}");
            assert!(error.message().contains("the server has sent nothing for 4s"), "{error}");
        }
    }

    #[tokio::test]
    async fn a_call_may_take_long_on_a_server_that_answers_pings() {
        let fake = Fake::start().await;
        fake.on(LOG, Reply::Silence);
        let error = client(&fake, fake.address, LONG).log(log()).next().await.unwrap().unwrap_err();
        assert_eq!(error.code(), Code::DeadlineExceeded, "{error}");
    }

    #[tokio::test]
    async fn an_idle_connection_stays_open() {
        let fake = Fake::start().await;
        let client = client(&fake, slow_link(fake.address, u64::MAX).await, LONG);
        for pause in [LONG, Duration::ZERO] {
            fake.on(LOG, Reply::Messages(vec![batch(&[1])], None));
            assert!(client.log(log()).all(async |commit| commit.is_ok()).await);
            sleep(pause).await;
        }
    }
}
