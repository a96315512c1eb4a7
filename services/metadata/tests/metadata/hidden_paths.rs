//! A property: a user without the right to a path learns neither its name nor its content, by any method.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use braid_auth::Principal;
use braid_client::{
    Body, Client, ClientConfig, CreatePullRequest, CreateTag, DeletePrefix, Merge, MergeStrategy,
    MoveDirectory, UploadOptions,
};
use braid_policy::{Grant, Rights};
use braid_types::{Clock, Random, SeededRandom};
use prost::encoding::{string, uint64};
use prost_types::FieldDescriptorProto;
use prost_types::field_descriptor_proto::{Label, Type};

use super::contract::{Contract, send, statement, with_policy};
use super::support::*;
use braid_metadata::{Metadata, Settings};

/// In the names of hidden paths.
pub(super) const NAME: &str = "HIDDENNAME";
/// In the data of hidden paths.
pub(super) const CONTENT: &str = "HIDDENCONTENT";

const BRANCHES: [&str; 3] = ["main", "dev", "side"];
const OPEN: [&str; 4] = ["open/a", "open/b", "open/d/a", "open/e/a"];
const HIDDEN: [&str; 6] = [
    "HIDDENNAME",
    "HIDDENNAME/a",
    "other/HIDDENNAME",
    "z/HIDDENNAME/a",
    "openHIDDENNAME",
    "open.HIDDENNAME/a",
];
/// Hidden by a pattern, between open ones.
const AMONG_OPEN: [&str; 3] = ["open/aHIDDENNAME", "open/d/HIDDENNAME", "open/HIDDENNAME/a"];

pub(super) struct Dice(pub(super) SeededRandom);

impl Dice {
    fn below(&self, count: usize) -> usize {
        usize::from(u16::from_be_bytes((&self.0 as &dyn Random).bytes())) % count
    }

    fn pick<'a>(&self, choices: &[&'a str]) -> &'a str {
        choices[self.below(choices.len())]
    }
}

/// Builds a random history. Returns the id of a pull request.
async fn history(client: &Client, dice: &Dice, hidden: &[&str]) -> String {
    create_lake(client).await;
    let options = braid_types::RepositoryOptions { inline_limit: Some(1000), event_retention_days: None };
    client.update_options(braid_client::UpdateOptions { repository: lake(), options }).await.unwrap();
    let put = async |on, at: &str, step| {
        let data = format!("{} {step}", if at.contains(NAME) { CONTENT } else { "open" });
        client
            .upload(&lake(), &branch(on), &path(at), &Body::Bytes(data.into()), &UploadOptions::default())
            .await
            .unwrap();
    };
    for at in OPEN.iter().chain(hidden) {
        put("main", at, 0).await;
    }
    commit(client, &main_branch(), "first").await.unwrap();
    client
        .create_tag(CreateTag {
            repository: lake(),
            name: "v1".parse().unwrap(),
            reference: reference("main"),
        })
        .await
        .unwrap();
    branch_from(client, "dev", "main").await;
    branch_from(client, "side", "main").await;
    for step in 1..80 {
        let (on, at) =
            (dice.pick(&BRANCHES), if dice.below(3) == 0 { dice.pick(&OPEN) } else { dice.pick(hidden) });
        // What is moved stays hidden.
        let directories = [["HIDDENNAME/", "z/HIDDENNAME/"], ["other/", "z/"]][dice.below(2)];
        let directory = || prefix(dice.pick(&directories));
        let (repository, branch) = (lake(), branch(on));
        match dice.below(12) {
            0 => drop(client.delete_object(&repository, &branch, &path(at)).await),
            1 => drop(client.delete_prefix(DeletePrefix { repository, branch, prefix: directory() }).await),
            2 => drop(
                client
                    .move_directory(MoveDirectory {
                        repository,
                        branch,
                        source: directory(),
                        destination: directory(),
                        overwrite: true,
                    })
                    .await,
            ),
            3..=5 => drop(commit(client, &branch, "more").await),
            6 => {
                let (source, strategy, metadata) =
                    (reference(dice.pick(&BRANCHES)), MergeStrategy::SourceWins, [].into());
                drop(
                    client
                        .merge(Merge {
                            repository,
                            source,
                            destination: branch,
                            strategy,
                            message: None,
                            metadata,
                            squash: false,
                            allow_empty: false,
                            choices: Vec::new(),
                        })
                        .await,
                );
            }
            _ => put(on, at, step).await,
        }
    }
    for on in ["main", "side"] {
        commit(client, &branch(on), "last").await.ok();
    }
    let (title, description) = ("title".to_owned(), String::new());
    let pull = CreatePullRequest {
        repository: lake(),
        title,
        description,
        source: branch("side"),
        destination: main_branch(),
    };
    client.create_pull_request(pull).await.unwrap().id.to_string()
}

/// What requests name.
pub(super) struct Names {
    pub(super) pull: String,
    pub(super) branches: Vec<String>,
    pub(super) refs: Vec<String>,
}

/// Returns every other way to name the commit of a branch: its id, a beginning of that, and the present time.
pub(super) async fn other_forms(client: &Client, installation: &Installation, name: &str) -> Vec<String> {
    let id = client.resolve_ref(&lake(), &reference(name)).await.unwrap().commit_id.to_hex();
    let now = installation.clock.now();
    installation.clock.advance(Duration::from_secs(2));
    let compact = now.whole_seconds().to_string().replace(['-', ':'], "");
    vec![
        format!("{name}@{{{now}}}"),
        format!("{name}@..{compact}^0"),
        id[..4].to_owned(),
        format!("{}~0", &id[..12]),
        id,
    ]
}

fn fill(
    dice: &Dice,
    Names { pull, branches, refs }: &Names,
    message: &str,
    field: &FieldDescriptorProto,
    encoded: &mut Vec<u8>,
) -> usize {
    let (tag, is_optional) =
        (field.number().unsigned_abs(), field.oneof_index.is_some() || field.label() == Label::Repeated);
    let is_of_paths = ["Move", "Copy", "Import"].iter().any(|word| message.contains(word));
    if is_optional && dice.below(3) > 0 {
        return 0;
    }
    let text = match (field.r#type(), field.name()) {
        (Type::Message, _) => {
            return usize::from(
                field.type_name().starts_with(".braid") && (is_optional || dice.below(4) > 0),
            );
        }
        (Type::Enum | Type::Bool | Type::Uint32, _) => {
            uint64::encode(tag, &(dice.below(3) as u64), encoded);
            return 0;
        }
        (Type::String, "repository") => "lake",
        (Type::String, "source" | "destination") if is_of_paths => {
            dice.pick(&["open/a", "open/c", "open/d/", "open/f/", "open/", "other/"])
        }
        (Type::String, "branch" | "destination" | "name") => &branches[dice.below(branches.len())],
        (Type::String, "reference" | "source" | "left" | "right" | "stop_at" | "commit" | "refs") => {
            &refs[dice.below(refs.len())]
        }
        (Type::String, "prefix" | "prefixes" | "after") => {
            dice.pick(&["", "", "", "open", "open/", "open/d/", "other/", "H", "z/"])
        }
        (Type::String, "path" | "paths") => dice.pick(&["open/a", "open/d", "open/d/a", "open", "other"]),
        (Type::String, "delimiter") => "/",
        (Type::String, "query") => dice.pick(&["size > 0", "size >= 0"]),
        (Type::String, "from") => dice.pick(&["earliest", "snapshot"]),
        (Type::String, "id") => pull,
        (Type::String, "message" | "title") => "text",
        _ => return 0,
    };
    string::encode(tag, &text.to_owned(), encoded);
    0
}

/// Returns whether a response has a text: as it is, in hex, or in base64 at any offset.
fn reveals(response: &[u8], text: &str) -> bool {
    let base64 = |offset: usize| STANDARD_NO_PAD.encode(&text[offset..offset + 6]);
    let hex = text.bytes().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat();
    let response = String::from_utf8_lossy(response);
    [text.to_owned(), hex, base64(2), base64(3), base64(4)].iter().any(|form| response.contains(form))
}

pub(super) async fn connect(installation: &Installation) -> (Metadata, Client) {
    let metadata = metadata(installation, Settings::default()).await;
    let (random, clock) = (installation.random.clone(), installation.clock.clone());
    let client = Client::over(metadata.in_process(), &ClientConfig::new(""), random, clock).unwrap();
    (metadata, client.with_extension(ada()))
}

/// Builds a history with these hidden paths, and then [calls all methods](call_all).
async fn revealing(
    seed: u64,
    caller: &Principal,
    hidden: &[&str],
    texts: &[&str],
) -> (BTreeSet<String>, usize) {
    let (installation, dice) = (Installation::new(), Dice(SeededRandom::new(seed)));
    let (metadata, client) = connect(&installation).await;
    let pull = Box::pin(history(&client, &dice, hidden)).await;
    let mut refs = ["main", "dev", "side", "main~1", "side~2", "side^", "dev@", "dev$", "v1"]
        .map(str::to_owned)
        .to_vec();
    refs.extend(other_forms(&client, &installation, "side").await);
    // A branch whose name begins the id of another commit.
    let lookalike = refs[refs.len() - 1][..8].to_owned();
    branch_from(&client, &lookalike, "dev").await;
    refs.push(lookalike);
    let names = Names { pull, branches: BRANCHES.map(str::to_owned).into(), refs };
    call_all(&metadata, &dice, &names, caller, texts).await
}

/// Calls all methods in a random order. Returns those that revealed one of the texts, and the number that succeeded.
pub(super) async fn call_all(
    metadata: &Metadata,
    dice: &Dice,
    names: &Names,
    caller: &Principal,
    texts: &[&str],
) -> (BTreeSet<String>, usize) {
    let contract = Contract::new();
    let methods: Vec<_> = contract
        .methods
        .iter()
        .filter(|method| !["DeleteBranch", "DeleteRepository", "SetReadOnly"].contains(&&*method.name))
        .collect();
    let (mut found, mut succeeded) = (BTreeSet::new(), BTreeSet::new());
    for _ in 0..methods.len() * 20 {
        let method = methods[dice.below(methods.len())];
        let request = contract.encode(&method.request, &mut |message, field, encoded| {
            fill(dice, names, message, field, encoded)
        });
        let (response, error) = send(&metadata.in_process(), method, Some(caller.clone()), &request).await;
        if texts.iter().any(|text| reveals(&response, text)) {
            println!("{}: {} -> {}", method.name, request.escape_ascii(), response.escape_ascii());
            found.insert(method.name.clone());
        }
        succeeded.extend(error.is_none().then_some(&method.name));
    }
    (found, succeeded.len())
}

pub(super) fn seeds() -> std::ops::Range<u64> {
    0..braid_test_inputs::number("SEEDS", braid_test_inputs::short_or_full(1, 3))
}

fn all_but(actions: &[&str]) -> Principal {
    let allowed = ["fs:*", "pr:*", "branches:Get*", "retention:Get*", "braid:WatchEvents", "braid:Write*"];
    with_policy(&[
        statement("allow", &allowed, "*"),
        statement("deny", actions, "arn:lakefs:fs:::repository/lake/object/*HIDDEN*"),
    ])
}

async fn nothing_is_revealed(caller: &Principal, hidden: &[&str], texts: &[&str]) {
    for seed in seeds() {
        let (found, succeeded) = revealing(seed, caller, hidden, texts).await;
        assert!(
            found.is_empty() && succeeded >= 45,
            "seed {seed}: {succeeded} methods succeeded, and these revealed: {found:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_role_on_a_prefix_reveals_nothing_outside_of_it() {
    let rules = Grant::new("writer", "lake", "", "open/").unwrap().rules("ada");
    nothing_is_revealed(
        &Principal::in_process("ada", Rights::new([Arc::new(rules)])),
        &HIDDEN,
        &[NAME, CONTENT],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_diff_of_an_open_prefix_does_not_warn_of_hidden_paths_by_name() {
    let (_metadata, client) = connect(&Installation::new()).await;
    create_lake(&client).await;
    let options = braid_types::RepositoryOptions { inline_limit: Some(1000), event_retention_days: None };
    client.update_options(braid_client::UpdateOptions { repository: lake(), options }).await.unwrap();
    let (old, body, options) = (path("HIDDENNAME/a"), Body::Bytes("data".into()), UploadOptions::default());
    client.upload(&lake(), &main_branch(), &old, &body, &options).await.unwrap();
    commit(&client, &main_branch(), "first").await.unwrap();
    branch_from(&client, "side", "main").await;
    client.delete_object(&lake(), &branch("side"), &old).await.unwrap();
    let (source, destination) = (prefix("HIDDENNAME/"), prefix("z/HIDDENNAME/"));
    let moved =
        MoveDirectory { repository: lake(), branch: main_branch(), source, destination, overwrite: false };
    client.move_directory(moved).await.unwrap();
    for on in ["main", "side"] {
        commit(&client, &branch(on), "second").await.unwrap();
    }
    let rules = Grant::new("reader", "lake", "", "open/").unwrap().rules("ada");
    for (caller, may_see) in
        [(ada(), true), (Principal::in_process("ada", Rights::new([Arc::new(rules)])), false)]
    {
        let warnings = braid_client::Warnings::default();
        let diff = braid_client::ListDiff {
            repository: lake(),
            left: reference("main"),
            right: reference("side"),
            mode: braid_types::DiffMode::ThreeDot,
            prefix: prefix("open/"),
            delimiter: None,
            after: None,
            page_size: None,
            page_token: None,
        };
        client.with_extension(caller).collecting_warnings(&warnings).list_diff(diff).await.unwrap();
        assert_eq!(warnings.take().concat().contains(NAME), may_see);
    }
}

#[tokio::test(start_paused = true)]
async fn a_denied_pattern_reveals_nothing() {
    nothing_is_revealed(&all_but(&["fs:*"]), &[&HIDDEN[..], &AMONG_OPEN].concat(), &[NAME, CONTENT]).await;
}

#[tokio::test(start_paused = true)]
async fn who_may_only_list_gets_no_inline_content() {
    nothing_is_revealed(&all_but(&["fs:ReadObject"]), &[&HIDDEN[..], &AMONG_OPEN].concat(), &[CONTENT]).await;
}

mod long {
    use super::*;

    braid_test_inputs::full_runs!(
        a_role_on_a_prefix_reveals_nothing_outside_of_it,
        a_denied_pattern_reveals_nothing,
        who_may_only_list_gets_no_inline_content
    );

    #[tokio::test(start_paused = true)]
    async fn the_search_finds_what_a_caller_with_the_right_sees() {
        for (text, least) in [(NAME, 8), (CONTENT, 5)] {
            let (found, _) = revealing(0, &all_but(&["fs:ListTags"]), &HIDDEN, &[text]).await;
            assert!(found.len() >= least, "{text}: {found:?}");
        }
    }
}
