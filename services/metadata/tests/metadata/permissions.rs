//! Every method of the contract needs a caller, and exactly the permissions that the manual lists.

use std::collections::BTreeMap;

use braid_types::Code;
use prost::encoding::{string, uint64};
use prost_types::field_descriptor_proto::Type;

use super::contract::{Contract, Method, send, statement, with_policy};
use super::support::*;
use braid_metadata::Settings;

/// Encodes a valid request in which all texts, enums and nested messages are set.
fn sample(contract: &Contract, method: &Method) -> Vec<u8> {
    contract.encode(&method.request, &mut |message, field, encoded| {
        let tag = field.number().unsigned_abs();
        match field.r#type() {
            Type::Enum => uint64::encode(tag, &1, encoded),
            Type::Bool if field.name() == "allow_zero_days" => uint64::encode(tag, &1, encoded),
            Type::String => string::encode(tag, &text(message, field.name()), encoded),
            _ => {}
        }
        // `lookups` cannot be combined with `paths`.
        usize::from(field.r#type() == Type::Message && field.name() != "lookups")
    })
}

fn text(message: &str, field: &str) -> String {
    match field {
        "request_id" => String::new(),
        "id" if message.contains("Import") => "a".repeat(2 * size_of::<braid_types::ImportId>()),
        "id" if message.contains("Erasure") => "a".repeat(2 * size_of::<braid_types::ErasureId>()),
        "commit_id" | "head_commit_id" | "source_commit_id" | "if_commit_id" => "a".repeat(64),
        "id" | "pull_request_id" => "9m4e2mr0ui3e8a215n4g".to_owned(),
        "from" => "earliest".to_owned(),
        "position" => "3ce9a815-1".to_owned(),
        _ if field == "after" || field.ends_with("range_id") => "a".repeat(64),
        _ => "name".to_owned(),
    }
}

#[tokio::test]
async fn only_the_methods_that_sign_in_or_out_take_nobody() {
    let (node, contract, mut open) = (Node::start().await, Contract::new(), Vec::new());
    for method in &contract.methods {
        let (_, error) = send(&node.channel(), method, None, &sample(&contract, method)).await;
        if error.is_none_or(|error| error.message() != "the call has no access key") {
            open.push(method.name.as_str());
        }
    }
    assert_eq!(open, ["ExchangeToken", "StartDeviceLogin", "PollDeviceLogin", "SignOut"]);
}

mod long {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn every_method_is_refused_without_each_of_its_permissions() {
        let (contract, mut table) = (Contract::new(), BTreeMap::<String, Vec<String>>::new());
        for method in &contract.methods {
            let services = metadata(&Installation::new(), Settings::default()).await.in_process();
            let missing = async |statements: &[_]| {
                let (_, error) =
                    send(&services, method, Some(with_policy(statements)), &sample(&contract, method)).await;
                error
                    .filter(|error| error.code() == Code::PermissionDenied)
                    .map(|error| error.subject().to_owned())
            };
            // Every user has these two, unless they are denied.
            let mut needed = Vec::new();
            for action in ["fs:ReadConfig", "braid:CreateToken"] {
                needed.extend(
                    missing(&[statement("deny", &[action], "*")]).await.filter(|found| found == action),
                );
            }
            let mut given = vec![statement("allow", &["fs:ReadConfig"], "*")];
            while let Some(action) = missing(&given).await {
                assert!(!needed.contains(&action), "{}: {action} was given", method.name);
                given.push(statement("allow", &[&action], "*"));
                needed.push(action);
            }
            for action in &needed {
                let all_others = [statement("allow", &["*"], "*"), statement("deny", &[action], "*")];
                assert_eq!(missing(&all_others).await.as_ref(), Some(action), "{}", method.name);
            }
            needed.sort();
            let needed =
                if needed.is_empty() { "none".to_owned() } else { format!("`{}`", needed.join("`, `")) };
            table.entry(needed).or_default().push(method.name.clone());
        }
        let rows: Vec<_> = table
            .iter()
            .map(|(needed, methods)| format!("| {needed} | {} |\n", methods.join(", ")))
            .collect();
        let page = braid_test_inputs::text("docs/reference/permissions.md");
        let rows = rows.concat();
        assert!(page.contains(&rows), "permissions.md lacks these rows:\n{rows}");
    }
}
