//! What guards changes of users, policies and secrets: conditions, warnings, and the foresight of a lock-out.

use braid_auth::Principal;
use braid_client::{
    AddGrant, AddGroupMember, AttachPolicy, CreateGroup, CreatePolicy, CreateToken, CreateUserWithGrants,
    DeletePolicy, DeleteSecret, GetAccess, GetPolicy, Grant, RemoveGrant, RemoveGroupMember, SetSecret,
    Subject, UpdatePolicy, Warnings,
};
use braid_metadata::{AccessRequests, Caller, GetPolicyHolders, OwnLoss, RightsChange, Settings};
use braid_policy::{Document, Rights};
use braid_types::{Code, Reason};

use super::contract::statement;
use super::support::*;

fn document(effect: &str, action: &str) -> String {
    serde_json::json!({"statement": [statement(effect, &[action], "*")]}).to_string()
}

fn user(name: &str) -> Subject {
    Subject::User(name.to_owned())
}

#[tokio::test]
async fn a_policy_is_replaced_or_deleted_only_at_its_revision() {
    let node = Node::start().await;
    let client = node.client();
    let create = || CreatePolicy::new("p", document("allow", "fs:ListTags"));
    let first = client.create_policy(create()).await.unwrap().revision;
    let if_first = || Some(first.clone());
    let update = |action| UpdatePolicy {
        if_revision: if_first(),
        ..UpdatePolicy::new("p", document("allow", action))
    };
    let delete = || DeletePolicy { if_revision: if_first(), ..DeletePolicy::new("p") };
    let stale = Some(Reason::RevisionChanged);

    let second = client.update_policy(update("fs:ReadTag")).await.unwrap();
    assert_eq!(client.update_policy(update("fs:ReadBranch")).await.unwrap_err().reason(), stale);
    assert_eq!(client.delete_policy(delete()).await.unwrap_err().reason(), stale);
    assert_eq!(client.get_policy(GetPolicy::new("p")).await.unwrap(), second);

    client.delete_policy(DeletePolicy { if_revision: Some(second.revision), ..delete() }).await.unwrap();
    client.create_policy(create()).await.unwrap();
    assert_eq!(client.delete_policy(delete()).await.unwrap_err().reason(), stale, "it is another policy");
}

#[tokio::test]
async fn a_user_under_a_former_name_has_another_id() {
    let node = Node::start().await;
    let client = node.client();
    let mut ids = Vec::new();
    for _ in 0..2 {
        client.create_user("bo").await.unwrap();
        ids.push(client.get_access(GetAccess::new(user("bo"), false)).await.unwrap().subject_id);
        client.delete_user("bo").await.unwrap();
    }
    assert_ne!(ids[0], ids[1]);
}

#[tokio::test]
async fn blanks_around_a_path_get_a_warning() {
    let (node, client) = Node::with_lake().await;
    let warnings = Warnings::default();
    let warned = node.client().collecting_warnings(&warnings);
    client.create_user("bo").await.unwrap();
    for (name, path, is_warned_of) in
        [("cy", "images/ ", true), ("di", " images", true), ("ed", "my images/", false)]
    {
        let grant = Grant::new("reader", "lake", "", path);
        let has_warned = || warnings.take().concat().contains("with a blank");
        warned.add_grant(AddGrant::new(user("bo"), grant.clone())).await.unwrap();
        assert_eq!(has_warned(), is_warned_of, "{path}");
        warned.create_user_with_grants(CreateUserWithGrants::new(name, vec![grant.clone()])).await.unwrap();
        assert_eq!(has_warned(), is_warned_of, "{path}");
        warned.create_token(CreateToken::new(grant, None)).await.unwrap();
        assert_eq!(has_warned(), is_warned_of, "{path}");
    }
}

#[tokio::test]
async fn the_secrets_of_a_read_only_repository_stay_as_they_are() {
    let (_node, client) = Node::with_lake().await;
    let set = || client.set_secret(SetSecret::new(lake(), "KEY", "value"));
    let first = set().await.unwrap().secrets;
    assert_ne!(set().await.unwrap().secrets[0].revision, first[0].revision);
    client.set_read_only(&lake(), true).await.unwrap();
    assert_eq!(code(set().await), Code::ReadOnly);
    assert_eq!(code(client.delete_secret(DeleteSecret::new(lake(), "KEY")).await), Code::ReadOnly);
}

#[tokio::test]
async fn the_holders_of_a_policy_are_named_only_to_who_may_list_them() {
    let metadata = metadata(&Installation::new(), Settings::default()).await;
    let (service, ada) = (metadata.service(), Caller::new(ada()));
    service.create_policy(&ada, CreatePolicy::new("p", document("allow", "fs:ListTags"))).await.unwrap();
    for name in ["bo", "cy"] {
        service.create_user_with_grants(&ada, CreateUserWithGrants::new(name, Vec::new())).await.unwrap();
    }
    let holders = [Subject::Group("Viewers".to_owned()), user("bo")];
    for holder in holders.clone() {
        service.attach_policy(&ada, AttachPolicy::new(holder, "p")).await.unwrap();
    }
    let rules = Document::parse(&document("allow", "auth:ReadPolicy")).unwrap().rules("own", "di");
    let reader = Caller::new(Principal::in_process("di", Rights::new([rules.into()])));
    for (caller, named) in [(&ada, &holders[..]), (&reader, &[][..])] {
        let found =
            service.get_policy_holders(caller, GetPolicyHolders { name: "p".to_owned() }).await.unwrap();
        assert_eq!((found.groups, found.users, &found.named[..]), (1, 1, named));
    }
}

#[tokio::test]
async fn the_loss_of_own_administration_is_foreseen_and_not_stored() {
    let metadata = metadata(&Installation::new(), Settings::default()).await;
    let (service, ada) = (metadata.service(), Caller::new(ada()));
    let admin = |repository: &str| Grant::new("admin", repository, "", "");
    for (name, repository) in [("bo", ""), ("cy", ""), ("di", "lake")] {
        let asked = CreateUserWithGrants::new(name, vec![admin(repository)]);
        service.create_user_with_grants(&ada, asked).await.unwrap();
    }
    service.create_access_key(&ada, braid_wire::CreateAccessKey { user: "cy".to_owned() }).await.unwrap();
    service.create_policy(&ada, CreatePolicy::new("deny", document("deny", "auth:*"))).await.unwrap();
    service.create_group(&ada, CreateGroup::new("denied", "")).await.unwrap();
    service
        .attach_policy(&ada, AttachPolicy::new(Subject::Group("denied".to_owned()), "deny"))
        .await
        .unwrap();

    let revoke =
        |name, repository| RightsChange::RemoveGrant(RemoveGrant::new(user(name), admin(repository)));
    let whole = || Some(OwnLoss::Installation);
    for (name, change, loss) in [
        ("bo", revoke("bo", ""), whole()),
        ("bo", RightsChange::AttachPolicy(AttachPolicy::new(user("bo"), "deny")), whole()),
        ("bo", RightsChange::AddGroupMember(AddGroupMember::new("denied", "bo")), whole()),
        ("bo", RightsChange::AddGroupMember(AddGroupMember::new("Viewers", "bo")), None),
        ("bo", RightsChange::RemoveGroupMember(RemoveGroupMember::new("absent", "bo")), None),
        ("bo", revoke("di", "lake"), None),
        ("di", revoke("di", "lake"), Some(OwnLoss::Repositories(vec!["lake".to_owned()]))),
    ] {
        let caller = Caller::new(Principal::in_process(name, Rights::full()));
        assert_eq!(service.foresee_own_loss(&caller, change.clone()).await.unwrap(), loss, "{change:?}");
    }
    let access = service.get_access(&ada, GetAccess::new(user("bo"), true)).await.unwrap();
    assert_eq!((access.grants, access.groups.len(), access.policies.len()), (vec![admin("")], 0, 0));
}
