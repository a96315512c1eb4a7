//! The cases that the Python client must pass too.

use std::fs;
use std::path::{Path, PathBuf};

use braid_client::{Client, ClientConfig, Credentials};
use serde_json::Value;

use crate::io::Environment;
use crate::options::GlobalOptions;
use crate::settings::client_config;
use crate::transfer::{Selection, WalkedEntry, walk};

/// Runs `check` on each case of a kind, with a folder that has its files.
fn for_each_case(kind: &str, check: fn(&Value, &Path)) {
    let all: Value = serde_json::from_str(&braid_test_inputs::text("clients/shared-cases.json")).unwrap();
    for case in all[kind].as_array().unwrap() {
        let folder = tempfile::tempdir().unwrap();
        let case = case.to_string().replace("$FOLDER", folder.path().to_str().unwrap());
        let case: Value = serde_json::from_str(&case).unwrap();
        for (path, content) in case["files"].as_object().into_iter().flatten() {
            let file = folder.path().join(path);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            let bytes = || hex::decode(content["hex"].as_str().unwrap()).unwrap();
            fs::write(file, content.as_str().map_or_else(bytes, Vec::from)).unwrap();
        }
        println!("{}", case["name"]);
        check(&case, folder.path());
    }
}

fn configure(case: &Value, folder: &Path) -> Result<ClientConfig, String> {
    let text = |name: &str| case["arguments"][name].as_str().map(str::to_owned);
    let file = |name: &str| text(name).map(PathBuf::from);
    let options = GlobalOptions {
        config: file("config"),
        endpoint: text("endpoint"),
        access_key_id: text("access_key_id"),
        token_file: file("token_file"),
        client_cert: file("client_cert"),
        client_key: file("client_key"),
        ..GlobalOptions::default()
    };
    let variables = case["variables"].as_object().into_iter().flatten();
    let variables = variables.map(|(name, value)| (name.clone(), value.as_str().unwrap().to_owned()));
    let home = ("XDG_CONFIG_HOME".to_owned(), folder.display().to_string());
    let environment: Environment = variables.chain([home]).collect();
    client_config(&options, &environment).map_err(|failure| failure.to_string())
}

#[tokio::test]
async fn settings_are_found_as_in_all_clients() {
    for_each_case("settings", |case, folder| {
        let config = configure(case, folder);
        if let Some(cause) = case["refused"].as_str() {
            let client = config.and_then(|config| Client::new(&config).map_err(|error| error.to_string()));
            let message = client.err().unwrap();
            return assert!(message.contains(cause) && !message.contains("hush"), "{message}");
        }
        let (config, text) = (config.unwrap(), |field: &str| case[field].as_str());
        let key = text("key").and_then(|key| key.split_once(':'));
        let key = key.map(|(id, secret)| Credentials::new(id, secret).unwrap());
        let token = text("token").map(|token| Credentials::token(token).unwrap());
        let certificate = text("certificate").map(|pem| Credentials::certificate(pem.into(), pem.into()));
        assert_eq!(config.endpoints.join(","), text("endpoints").unwrap_or("http://127.0.0.1:8001"));
        assert_eq!(config.credentials, key.or(token).or(certificate));
        // The certificates of the cases are no real ones.
        assert!(text("certificate").is_some() || Client::new(&config).is_ok());
    });
}

#[test]
fn files_are_ignored_as_in_all_clients() {
    for_each_case("ignores", |case, folder| {
        let paths = |field: &str| {
            Vec::from_iter(case[field].as_array().into_iter().flatten().map(|path| path.as_str().unwrap()))
        };
        for path in [paths("kept"), paths("ignored")].concat() {
            fs::create_dir_all(folder.join(path).parent().unwrap()).unwrap();
            fs::write(folder.join(path), "").unwrap();
        }
        let (mut kept, mut faults) = (Vec::new(), String::new());
        for found in walk(folder, &Selection { ignore_files: true, ..Selection::default() }) {
            match found {
                WalkedEntry::File(path, _) if path.ends_with("ignore") => {}
                WalkedEntry::File(path, _) => kept.push(path),
                WalkedEntry::Skipped { .. } => {}
                WalkedEntry::Unfit { reason, .. } => faults += &reason,
            }
        }
        kept.sort();
        match case["refused"].as_str() {
            Some(cause) => assert!(faults.contains(cause), "{faults}"),
            None => assert!(faults.is_empty() && kept == paths("kept"), "{kept:?} {faults}"),
        }
    });
}
