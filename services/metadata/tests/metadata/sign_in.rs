//! Sign-in, as far as it needs no answer of an issuer. `tests/clients/access` has the rest.

use std::num::NonZeroU32;

use braid_client::{BindGroup, CreateGroup, GroupBinding, ListGroupBindings, UnbindGroup};
use braid_metadata::{AccessRequests, Caller, LoadSettings, LogIn, Settings};
use braid_types::Reason;

use super::support::*;

fn with_issuers(names: &[&str]) -> Settings {
    let issuer = |name: &&str| {
        let groups = if *name == "ci" { "" } else { "&groups-claim=groups" };
        format!("http://127.0.0.1:1/{name}?name={name}&audience=braid{groups}").parse().unwrap()
    };
    Settings { issuers: names.iter().map(issuer).collect(), ..Settings::default() }
}

#[tokio::test]
async fn bindings_outlast_the_order_and_the_presence_of_their_issuers() {
    let node = Installation::new().start(with_issuers(&["corp", "partner", "ci"])).await;
    let client = node.client();
    client.create_group(CreateGroup::new("ml", "")).await.unwrap();
    let bind = async |issuer: &str| {
        client.bind_group(BindGroup::new("ml", GroupBinding::new(issuer, "/teams/ml"))).await
    };
    bind("partner").await.unwrap();
    for (issuer, said) in [("ci", "groups-claim"), ("other", "corp, partner, ci")] {
        assert!(bind(issuer).await.unwrap_err().message().contains(said), "{issuer}");
    }

    let later = node.installation.start(with_issuers(&["ci", "corp"])).await;
    let client = later.client();
    let listed = async || client.list_group_bindings(ListGroupBindings::new("ml")).await.unwrap().bindings;
    let (by_name, removed) =
        (GroupBinding::new("corp", "ml"), GroupBinding::new("http://127.0.0.1:1/partner", "/teams/ml"));
    assert_eq!(listed().await, [by_name.clone(), removed.clone()]);
    client.unbind_group(UnbindGroup::new("ml", removed)).await.unwrap();
    assert_eq!(listed().await, [by_name]);
}

#[tokio::test]
async fn a_job_with_an_old_key_uses_up_only_its_own_rate() {
    let (installation, load) =
        (Installation::new(), LoadSettings { user_rate: NonZeroU32::new(1), ..LoadSettings::default() });
    let node = installation.start(Settings::default()).await;
    let service = metadata(&installation, Settings { load, ..Settings::default() }).await.service();
    let nobody = Caller::new(service.anonymous(Some([192, 0, 2, 1].into())));
    let log_in = async |id: &str, secret: &str| {
        service.log_in(&nobody, LogIn { id: id.to_owned(), secret: secret.into() }).await
    };
    let mut reasons = Vec::new();
    for _ in 0..50 {
        reasons.push(log_in("AKIAJ00000000000000Q", "old").await.unwrap_err().reason());
    }
    assert!(reasons.contains(&Some(Reason::RateLimited)));
    log_in(&node.key.id, node.key.secret.expose()).await.unwrap();
}
