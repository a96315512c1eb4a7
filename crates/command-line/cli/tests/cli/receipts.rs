//! Saving and verifying the receipts of erasures.

use std::fs;

use braid_cli::Exit;
use braid_types::erasure::SignedReceipt;
use braid_wire::proto;

use super::erasing::{ERASE, ID, reports, starting, summary};
use super::lake::{Lake, Reply};
use super::running::{Ran, braid, ran};

const RECEIPT: &str = include_str!("receipt.json");
const GET_RECEIPT: &str = "ErasureService/GetErasureReceipt";
const VERIFY: &str = "ErasureService/VerifyErasure";

fn parts(texts: &[&str]) -> Reply {
    let parts = texts.iter().map(|&text| proto::ReceiptPart { text: text.into() }).collect();
    Reply::ok(&proto::GetErasureReceiptResponse { parts })
}

async fn verify(lake: &Lake, content: &[u8], options: &[&str]) -> Ran {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, content).unwrap();
    ran(lake, &[&["erase", "verify", file.path().to_str().unwrap()], options].concat()).await
}

#[tokio::test]
async fn a_receipt_is_saved_and_a_file_that_cannot_take_it_stops_the_erasure() {
    let lake = starting("finished").await;
    let folder = tempfile::tempdir().unwrap();
    lake.on(GET_RECEIPT, parts(&[&RECEIPT[..9], &RECEIPT[9..]]));
    for (name, exit, calls) in
        [("missing/r.json", Exit::Refused, 0), ("r.json", Exit::Done, 4), ("r.json", Exit::Refused, 4)]
    {
        let file = folder.path().join(name);
        let erased = ran(&lake, &[ERASE, &["--receipt", file.to_str().unwrap()]].concat()).await;
        assert_eq!((erased.exit, lake.calls()), (exit, calls), "{erased:?}");
    }
    assert_eq!(fs::read_to_string(folder.path().join("r.json")).unwrap(), RECEIPT);
}

#[tokio::test]
async fn a_printed_receipt_cannot_steer_a_terminal() {
    let lake = Lake::start().await;
    lake.on(GET_RECEIPT, parts(&["\"\u{9b}2J", "\u{202e}\"\n"]));
    let printed = braid(&lake, &["erase", "receipt", "lake", ID]).answering("").run().await;
    assert_eq!(printed.stdout, "\"\\u009b2J\\u202e\"\n");
}

#[tokio::test]
async fn a_file_has_one_digest_however_it_was_saved() {
    let windows = format!("\u{feff}{}", RECEIPT.replace('\n', "\r\n"));
    let wide: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let compact = RECEIPT.replace([' ', '\n'], "").replace('é', "\\u00e9");
    for content in [windows.as_bytes(), &wide, compact.as_bytes()] {
        let lake = Lake::start().await;
        lake.on(VERIFY, reports(vec![summary(false)]));
        assert_eq!(verify(&lake, content, &[]).await.exit, Exit::Done);
        let asked: proto::VerifyErasureRequest = lake.asked(VERIFY).remove(0);
        assert_eq!(asked.receipt_digest, SignedReceipt::parse(RECEIPT).unwrap().digest());
        assert_eq!(asked.public_key, "", "the file does not choose the key that is trusted");
    }
}

#[tokio::test]
async fn a_changed_file_fails_without_the_server() {
    let lake = Lake::start().await;
    for (from, to, exit, said) in [
        ("café", "tea", Exit::Faulty, "does not match"),
        (r#""size""#, r#""size": 9, "size""#, Exit::Refused, "'size' is repeated"),
        (r#""signature""#, r#""note": 1, "signature""#, Exit::Refused, "'note' is not signed"),
        ("}", "", Exit::Refused, "not a receipt"),
    ] {
        let checked = verify(&lake, RECEIPT.replace(from, to).as_bytes(), &[]).await;
        assert_eq!(checked.exit, exit);
        assert!(checked.stdout.contains(said) || checked.stderr.contains(said), "{checked:?}");
    }
    assert_eq!(verify(&lake, RECEIPT.as_bytes(), &["--public-key", &ID.repeat(2)]).await.exit, Exit::Faulty);
    assert_eq!(lake.calls(), 0);
}

#[tokio::test]
async fn the_exit_code_tells_faults_from_remaining_content() {
    let finding = |is_fault| proto::ErasureReport {
        finding: Some(proto::ErasureFinding { is_fault, ..Default::default() }),
        ..Default::default()
    };
    let lake = Lake::start().await;
    for (items, exit) in [
        (vec![finding(false), summary(false)], Exit::Done),
        (vec![summary(true)], Exit::Partial),
        (vec![finding(true), summary(true)], Exit::Faulty),
        (vec![finding(false)], Exit::Refused),
    ] {
        lake.on(VERIFY, reports(items));
        assert_eq!(ran(&lake, &["erase", "verify", "lake", ID]).await.exit, exit);
    }
}
