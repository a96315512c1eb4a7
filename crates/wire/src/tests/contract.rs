//! The table of requests agrees with `proto/`.

use std::collections::BTreeMap;

use braid_types::{CommitId, Consumer, DeadLetter, GcStatus, PackProgress, RepositoryOptions, WebhookStatus};
use prost::Message;
use prost_types::FileDescriptorSet;

use crate::rpc::{Kind, Properties, Rpc, TimeLimit};
use crate::*;

/// Compiles only if the types of a row convert to and from the messages of its RPC.
#[expect(clippy::extra_unused_type_parameters, reason = "their bounds are the check")]
fn row<Request: Into<M>, Response: TryFrom<A>, M, A, const IS_STREAM: bool>(
    rpc: Rpc<M, A, IS_STREAM>,
) -> (&'static str, Properties) {
    (rpc.path, rpc.properties)
}

macro_rules! rows {
    (@row Stream $rpc:ident $request:ty, $item:ty) => { row::<$request, Vec<$item>, _, _, true>(rpc::$rpc) };
    (@row $limit:ident $rpc:ident $request:ty, $response:ty) => { row::<$request, $response, _, _, false>(rpc::$rpc) };
    ($(
        $(#[$doc:meta])* $rpc:ident: $kind:ident, $limit:ident,
        $method:ident($request:ty) -> $response:ty $(, custom($($custom:ident),+))?;
    )*) => {
        BTreeMap::from([$(rows!(@row $limit $rpc $request, $response)),*])
    };
}

fn table() -> BTreeMap<&'static str, Properties> {
    with_requests!(rows)
}

/// Returns the path of each public RPC, and whether its request has a request id.
fn contract() -> BTreeMap<String, bool> {
    let set = FileDescriptorSet::decode(&*proto::public_descriptors()).unwrap();
    let messages: Vec<_> = set.file.iter().flat_map(|file| &file.message_type).collect();
    let mut found = BTreeMap::new();
    for service in set.file.iter().flat_map(|file| &file.service) {
        for method in &service.method {
            let input = method.input_type().rsplit('.').next().unwrap();
            let message = messages.iter().find(|message| message.name() == input).unwrap();
            let has_request_id = message.field.iter().any(|field| field.name() == "request_id");
            found.insert(format!("/braid.v1.{}/{}", service.name(), method.name()), has_request_id);
        }
    }
    found
}

#[test]
fn every_public_rpc_has_a_row() {
    assert_eq!(Vec::from_iter(table().into_keys()), Vec::from_iter(contract().into_keys()));
}

#[test]
fn exactly_the_mutations_carry_a_request_id() {
    let contract = contract();
    for (path, properties) in table() {
        assert_eq!(properties.kind == Kind::Write, contract[path], "{path}");
    }
}

#[test]
fn no_stream_forbids_the_retries_with_which_clients_open_it() {
    for (path, properties) in table() {
        assert_ne!(properties, Properties { kind: Kind::WriteOnce, time_limit: TimeLimit::Stream }, "{path}");
    }
}

#[test]
fn every_request_that_can_run_a_hook_may_take_15_minutes() {
    let table = table();
    for path in [
        rpc::CREATE_BRANCH.path,
        rpc::DELETE_BRANCH.path,
        rpc::HARD_RESET_BRANCH.path,
        rpc::CREATE_TAG.path,
        rpc::DELETE_TAG.path,
        rpc::COMMIT.path,
        rpc::COMMIT_PATHS.path,
        rpc::COMMIT_TREE.path,
        rpc::COMMIT_SET.path,
        rpc::MERGE.path,
        rpc::MERGE_PULL_REQUEST.path,
        rpc::REVERT.path,
        rpc::ROLLBACK.path,
        rpc::RESTORE_BRANCH.path,
        rpc::CHERRY_PICK.path,
        rpc::PUBLISH.path,
        rpc::PUBLISH_SET.path,
        rpc::TRY_CHECKS.path,
    ] {
        assert_eq!(table[path].time_limit.duration().as_secs(), 900, "{path}");
    }
}

#[test]
fn requests_keep_their_released_names_in_traces_and_the_audit_log() {
    assert_eq!(rpc::ADD_COMMENT.name, "grpc.pull.add_comment");
    assert_eq!(rpc::RENAME_PATH.name, "grpc.file_system.rename_path");
    assert_eq!(rpc::WHO_AM_I.name, "grpc.server.who_am_i");
}
