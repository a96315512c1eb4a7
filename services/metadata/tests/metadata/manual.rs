//! Checks of the manual's page on gRPC against the service.

use std::collections::BTreeMap;
use std::process::Command;

use braid_types::Code;
use braid_wire::proto;
use tonic::Request;
use tonic::metadata::MetadataKey;

use super::support::*;

fn page() -> String {
    braid_test_inputs::text("docs/reference/grpc.md")
}

#[test]
fn the_page_has_every_error_code_with_its_status() {
    let mut rows: BTreeMap<i32, (String, Vec<String>)> = BTreeMap::new();
    for &code in Code::ALL {
        let is_retryable = braid_types::Error::new(code, "", "").is_retryable();
        let row =
            rows.entry(code.grpc() as i32).or_insert_with(|| (format!("{:?}", code.grpc()), Vec::new()));
        row.1.push(format!("`{code}`{}", if is_retryable { " (retry)" } else { "" }));
    }
    let page = page();
    for (number, (status, codes)) in rows {
        let row = format!("| {number} {status} | {} |", codes.join(", "));
        assert!(page.lines().any(|line| line == row), "grpc.md lacks the row\n{row}");
    }
}

#[test]
fn the_page_has_every_reason() {
    let page = page();
    for reason in braid_types::Reason::ALL {
        assert!(page.contains(&format!("`{reason}`")), "grpc.md lacks {reason}");
    }
}

/// The example runs in a shell, with a `grpcurl` that prints its arguments. The call is then made with them.
#[tokio::test]
async fn the_example_logs_in_and_lists_objects() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "a", "data").await;
    let page = page();
    let example = page.split("```sh\n").find(|block| block.starts_with("LOGIN=")).unwrap();
    let script = format!("grpcurl() {{ printf '%s\\n' \"$@\"; }}\n{}", example.split("```").next().unwrap());
    let key = [("BRAID_ACCESS_KEY_ID", &*node.key.id), ("BRAID_SECRET_ACCESS_KEY", node.key.secret.expose())];
    let printed = Command::new("sh").args(["-ec", &script]).envs(key).output().unwrap();
    let printed = String::from_utf8(printed.stdout).unwrap();
    let after = |option| printed.lines().skip_while(|word| *word != option).nth(1).unwrap();

    assert_eq!(printed.lines().last(), Some("braid.v1.ObjectService/ListObjects"));
    let mut fields: BTreeMap<String, String> = serde_json::from_str(after("-d")).unwrap();
    let mut request = Request::new(proto::ListObjectsRequest {
        repository: fields.remove("repository").unwrap(),
        reference: fields.remove("reference").unwrap(),
        ..Default::default()
    });
    assert!(fields.is_empty(), "{fields:?}");
    let (name, value) = after("-H").split_once(": ").unwrap();
    request.metadata_mut().insert(MetadataKey::from_bytes(name.as_bytes()).unwrap(), value.parse().unwrap());
    assert_eq!(node.object_service().list_objects(request).await.unwrap().into_inner().items.len(), 1);
}
