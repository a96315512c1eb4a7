//! Proxies for transfers, from environment variables.

use reqwest::{NoProxy, Proxy};

/// Hosts that bypass proxies: this machine, which calls to the service also reach directly.
const DIRECT: &str = "localhost,127.0.0.0/8,::1";

/// Returns the proxies from `HTTP_PROXY`, `HTTPS_PROXY`, `ALL_PROXY` and `NO_PROXY`, in upper or lower case,
/// read through `variable`.
pub(super) fn proxies(variable: impl Fn(&str) -> Option<String>) -> Vec<Proxy> {
    // In a CGI script, HTTP_PROXY comes from a request header.
    if variable("REQUEST_METHOD").is_some() {
        return Vec::new();
    }
    let value = |name: &str| {
        let value = variable(name).or_else(|| variable(&name.to_lowercase()));
        value.filter(|value| !value.is_empty())
    };
    let direct = NoProxy::from_string(&format!("{DIRECT},{}", value("NO_PROXY").unwrap_or_default()));
    let http = value("HTTP_PROXY").or_else(|| value("ALL_PROXY")).map(Proxy::http);
    let https = value("HTTPS_PROXY").or_else(|| value("ALL_PROXY")).map(Proxy::https);
    let valid = [http, https].into_iter().flatten().flatten();
    valid.map(|proxy| proxy.no_proxy(direct.clone())).collect()
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use http::Response;
    use reqwest::{Client, ClientBuilder};
    use tonic::body::Body;

    use super::*;
    use crate::tests::serve::serve;

    /// Starts a server that responds with this status.
    async fn answering(status: u16) -> SocketAddr {
        let answer = move || Ok(Response::builder().status(status).body(Body::empty()).unwrap());
        serve(move |_| Box::pin(async move { answer() })).await
    }

    #[tokio::test]
    async fn this_machine_is_reached_directly_and_others_by_the_proxy() {
        braid_trust::install_crypto_provider();
        let (proxy, store) = (answering(202).await, answering(200).await);
        for name in ["HTTP_PROXY", "http_proxy", "ALL_PROXY"] {
            let variable = |asked: &str| match asked {
                "NO_PROXY" => Some("exempt.invalid".to_owned()),
                _ => (asked == name).then(|| proxy.to_string()),
            };
            let builder = Client::builder().no_proxy().resolve("exempt.invalid", store);
            let builder = proxies(variable).into_iter().fold(builder, ClientBuilder::proxy);
            let client = builder.build().unwrap();
            let status =
                async |url: &str| client.get(url).send().await.ok().map(|answer| answer.status().as_u16());
            assert_eq!(status(&format!("http://{store}/a")).await, Some(200), "{name}");
            assert_eq!(status(&format!("http://localhost:{}/a", store.port())).await, Some(200), "{name}");
            assert_eq!(status("http://store.invalid/a").await, Some(202), "{name}");
            let exempt = format!("http://exempt.invalid:{}/a", store.port());
            assert_eq!(status(&exempt).await, Some(200), "{name}");
        }
        assert!(proxies(|name| Some(name.to_owned())).is_empty(), "not in a CGI script");
    }
}
