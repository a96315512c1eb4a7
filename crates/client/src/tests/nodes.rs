use std::net::SocketAddr;
use std::time::Duration;

use braid_types::{Code, RepositoryName};
use braid_wire::proto;
use futures::TryStreamExt;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use tonic::body::Body;

use super::fake::{Fake, Reply};
use super::routes;
use super::serve::serve;
use crate::{Client, ClientConfig, RetryPolicy};

const CREATE: &str = "RepositoryService/CreateRepository";
const GET: &str = "RepositoryService/GetRepository";
const LOG: &str = "CommitService/Log";

/// Less than a call would wait for a silent node.
const PROMPTLY: Duration = Duration::from_secs(4);

fn lake() -> RepositoryName {
    RepositoryName::new("lake").unwrap()
}

fn repository() -> proto::Repository {
    proto::Repository {
        name: "lake".into(),
        id: "a5".repeat(16),
        storage_namespace: "s3://bucket/x".into(),
        default_branch: "main".into(),
        created_at: Some(prost_types::Timestamp { seconds: 5, nanos: 0 }),
        read_only: false,
    }
}

/// Creates a client of all these nodes, with as many attempts per call as there are nodes.
fn client(fakes: &[&Fake], closed: &[String]) -> Client {
    let endpoints = fakes.iter().map(|fake| format!("http://{}", fake.address));
    let endpoints: Vec<String> = endpoints.chain(closed.iter().cloned()).collect();
    let attempts = endpoints.len().try_into().unwrap();
    let retry = RetryPolicy { attempts, ..fakes[0].config().retry };
    fakes[0].client_with(&ClientConfig { endpoints, retry, ..fakes[0].config() })
}

async fn nobody() -> String {
    format!("http://{}", TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap())
}

/// Makes calls, which the servers refuse, until each of them has had one.
async fn call_until_used(client: &Client, fakes: &[&Fake]) {
    let calls = async {
        for fake in fakes {
            let before = fake.asked().len();
            while fake.asked().len() == before {
                client.get_repository(&lake()).await.unwrap_err();
            }
        }
    };
    timeout(PROMPTLY * 5, calls).await.expect("each node gets calls");
}

/// A port whose connections get no response until they are relayed.
async fn silent() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    (listener, endpoint)
}

/// Relays one connection until the task is aborted.
async fn relay(listener: &TcpListener, server: SocketAddr) -> JoinHandle<()> {
    let (mut near, mut far) = (listener.accept().await.unwrap().0, TcpStream::connect(server).await.unwrap());
    tokio::spawn(async move { _ = copy_bidirectional(&mut near, &mut far).await })
}

async fn is_served_promptly(client: &Client, fake: &Fake) {
    for _ in 0..4 {
        fake.on(GET, Reply::ok(&repository()));
        timeout(PROMPTLY, client.get_repository(&lake())).await.expect("no call waits").unwrap();
    }
}

#[tokio::test]
async fn a_silent_node_holds_no_call_whichever_node_is_first() {
    let (fake, (_listener, silent)) = (Fake::start().await, silent().await);
    let mut config = fake.config();
    config.endpoints.push(silent);
    config.retry.attempts = 1;
    for _ in 0..2 {
        is_served_promptly(&fake.client_with(&config), &fake).await;
        config.endpoints.reverse();
    }
}

#[tokio::test]
async fn a_node_whose_idle_connection_ended_gets_no_call_until_it_answers_again() {
    let (one, two, (listener, endpoint)) = (Fake::start().await, Fake::start().await, silent().await);
    let (client, both) = (client(&[&one], &[endpoint]), [&one, &two]);
    for _ in 0..2 {
        let (link, ()) = tokio::join!(relay(&listener, two.address), call_until_used(&client, &both));
        link.abort();
        // The clock jumps only when no task has work left, so the client has seen the end by then.
        tokio::time::pause();
        for _ in 0..10 {
            sleep(Duration::from_millis(1)).await;
        }
        tokio::time::resume();
        is_served_promptly(&client, &one).await;
    }
}

#[tokio::test]
async fn a_write_that_reaches_no_node_has_not_happened() {
    let fake = Fake::start().await;
    let endpoints = vec![nobody().await, nobody().await];
    let client = fake.client_with(&ClientConfig { endpoints, ..fake.config() });
    let create = crate::CreateRepository { name: lake(), storage_namespace: None, default_branch: None };
    let error = client.create_repository(create).await.unwrap_err();
    assert_eq!((error.code(), error.may_have_happened()), (Code::Unavailable, false));
    assert!(error.message().starts_with("cannot connect to http://127.0.0.1:"), "{error}");
}

#[tokio::test]
async fn calls_are_spread_over_all_nodes() {
    let (one, two) = (Fake::start().await, Fake::start().await);
    let client = client(&[&one, &two], &[]);
    call_until_used(&client, &[&one, &two]).await;
    let before = (one.asked().len(), two.asked().len());
    for fake in [&one, &two] {
        (0..3).for_each(|_| _ = fake.on(GET, Reply::ok(&repository())));
    }
    for _ in 0..6 {
        client.clone().get_repository(&lake()).await.unwrap();
    }
    assert_eq!((one.asked().len(), two.asked().len()), (before.0 + 3, before.1 + 3));
}

#[tokio::test]
async fn nodes_that_cannot_be_reached_are_gone_around() {
    let (fake, gone) = (Fake::start().await, nobody().await);
    let client = client(&[&fake], &[gone.clone(), gone]);
    for _ in 0..20 {
        fake.on(GET, Reply::ok(&repository()));
        client.get_repository(&lake()).await.unwrap();
    }
    assert_eq!(fake.asked().len(), 20);
}

#[tokio::test]
async fn what_one_node_did_not_answer_the_next_is_asked_under_the_same_request_id() {
    let (one, two) = (Fake::start().await, Fake::start().await);
    let client = client(&[&one, &two], &[]);
    call_until_used(&client, &[&one, &two]).await;
    // Either node may be called first.
    for fake in [&one, &two] {
        fake.on(CREATE, Reply::Lost).on(CREATE, Reply::ok(&repository()));
    }
    let create = crate::CreateRepository { name: lake(), storage_namespace: None, default_branch: None };
    let error = client.create_repository(create.clone()).await.unwrap_err();
    assert_eq!((error.code(), error.may_have_happened()), (Code::Unavailable, true));
    let ids: Vec<String> = [&one, &two]
        .iter()
        .flat_map(|fake| fake.asked_of(CREATE))
        .map(|asked| asked.decode::<proto::CreateRepositoryRequest>().request_id)
        .collect();
    assert_eq!((ids.len(), one.asked_of(CREATE).len()), (2, 1), "each node is asked once");
    assert_eq!(ids[0], ids[1]);
    client.create_repository(create).await.unwrap();
}

#[tokio::test]
async fn streams_are_opened_at_another_node() {
    let (fake, gone) = (Fake::start().await, nobody().await);
    let client = client(&[&fake], &[gone]);
    for _ in 0..2 {
        fake.on(LOG, Reply::Messages(vec![], None));
        let commits: Vec<_> = client.log(routes::log()).try_collect().await.unwrap();
        assert!(commits.is_empty());
    }
}

#[tokio::test]
async fn a_port_that_speaks_something_else_is_named_and_not_asked_again() {
    for (status, expected) in
        [(501, Code::InvalidArgument), (200, Code::InvalidArgument), (502, Code::Unavailable)]
    {
        let answer = move || {
            Ok(http::Response::builder().status(status).body(Body::new("<html>".to_owned())).unwrap())
        };
        let address = serve(move |_| Box::pin(async move { answer() })).await;
        let fake = Fake::start().await;
        let endpoint = format!("http://{address}");
        let client = fake.client_with(&ClientConfig { endpoints: vec![endpoint.clone()], ..fake.config() });
        let error = client.get_repository(&lake()).await.unwrap_err();
        assert_eq!(error.code(), expected, "{error}");
        let is_named = error.message().starts_with(&format!("{endpoint} is not a gRPC port"));
        assert_eq!(is_named, expected == Code::InvalidArgument, "{error}");
    }
}
