use std::collections::BTreeMap;

use super::Verdict::{NeedsMd5, Other, Same, Unproven};
use super::*;
use crate::{AddressType, Time};

const DATA: &[u8] = b"123456789";
const DAMAGED: &[u8] = b"123456780";
const MD5: &str = "25f9e794323b453885f5181f1b624d0b";
const OTHER: &str = "d41d8cd98f00b204e9800998ecf8427e";
const PARTS: &str = "900150983cd24fb0d6963f7d28e17f72-2";
const OTHER_PARTS: &str = "d41d8cd98f00b204e9800998ecf8427e-3";

fn own(checksum: &str) -> Recorded {
    Recorded {
        address: "s3://lake/a".into(),
        size: 9,
        checksum: checksum.into(),
        checksum_source: ChecksumSource::Unknown,
        modified: 0,
        is_own: true,
        copied_until: None,
    }
}

fn found(etag: &str, modified: i64) -> ObservedObject {
    ObservedObject { size: 9, etag: etag.into(), has_opaque_etag: false, modified: Some(modified) }
}

fn whole(recorded: &Recorded, found: &ObservedObject, crc: Option<Crc>, bytes: &[u8]) -> Verdict {
    let mut check = WholeCheck::new(recorded, found, crc, false);
    bytes.chunks(2).for_each(|chunk| check.update(chunk));
    check.finish(recorded, found)
}

#[test]
fn headers_tell_whether_data_was_replaced() {
    for (checksum, etag, modified, if_own, if_imported) in [
        (MD5, MD5, 1, Same, Same),
        (PARTS, PARTS, 1, Same, Same),
        (MD5, "5927c5d64d94a5786f90003aa26d0159-1", 1, Same, Same),
        (MD5, OTHER, -1, Other, Other),
        (MD5, PARTS, 0, Unproven, Unproven),
        (MD5, PARTS, 1, NeedsMd5, Other),
        (PARTS, MD5, 0, Other, Other),
        (PARTS, OTHER_PARTS, 0, Other, Other),
        (PARTS, OTHER_PARTS, -1, Other, Unproven),
        ("sha256:abc", MD5, 1, Unproven, Unproven),
        (MD5, "", 1, Unproven, Unproven),
    ] {
        let (imported, found) = (Recorded { is_own: false, ..own(checksum) }, found(etag, modified));
        assert_eq!(
            (own(checksum).judge(&found), imported.judge(&found)),
            (if_own, if_imported),
            "{checksum} {found:?}"
        );
        assert_eq!(own(checksum).judge(&ObservedObject { size: 8, ..found }), Other);
    }
}

#[test]
fn a_replacement_shows_whatever_form_the_etags_of_a_store_have() {
    for (checksum, etag, modified, expected) in [
        ("0x8DC0A1", "0x8DC0A1", 1, Same),
        ("0x8DC0A1", "0x8DC0B2", 1, Other),
        ("0x8DC0A1", "0x8DC0B2", 0, Other),
        ("65f1-9", "65f1a-9", 1, Other),
        ("sha256:abc", "0x8DC0B2", 0, Unproven),
        ("sha256:abc", "0x8DC0B2", 1, Other),
    ] {
        for is_own in [true, false] {
            let verdict = Recorded { is_own, ..own(checksum) }.judge(&found(etag, modified));
            assert_eq!(verdict, expected, "{checksum} {etag} {modified} {is_own}");
        }
    }
    let upload = Recorded { address: format!("s3://lake/{}", upload_address(0)), ..own("0x8DC0A1") };
    assert_eq!([found(MD5, 0), found("other", -1)].map(|found| upload.judge(&found)), [Other; 2]);
}

fn foreign(checksum: &str, store_etag: &str) -> Recorded {
    Recorded {
        checksum_source: ChecksumSource::of(checksum, store_etag.into()),
        is_own: false,
        ..own(checksum)
    }
}

#[test]
fn a_recorded_etag_decides_whatever_its_form_and_the_times() {
    for (checksum, store_etag, other) in [
        ("0x8DC0A1", "0x8DC0A1", MD5),
        (PARTS, PARTS, OTHER_PARTS),
        ("sha256:abc", MD5, OTHER),
        (MD5, PARTS, OTHER_PARTS),
    ] {
        let recorded = foreign(checksum, store_etag);
        for modified in [-1, 0, 1] {
            let verdicts = [store_etag, other].map(|etag| recorded.judge(&found(etag, modified)));
            assert_eq!(verdicts, [Same, Other], "{checksum} {modified}");
        }
        let replica = Recorded { copied_until: Some(0), ..recorded };
        assert_eq!([0, 1].map(|modified| replica.judge(&found(other, modified))), [Unproven, Other]);
    }
}

#[test]
fn the_md5_that_a_link_claims_is_still_checked_and_keys_no_cache() {
    let (linked, found_then) = (foreign(MD5, PARTS), found(PARTS, 0));
    assert!(linked.needs_md5(&found_then, true) && !linked.may_cache(&found_then));
    assert_eq!([DATA, DAMAGED].map(|bytes| whole(&linked, &found_then, None, bytes)), [Same, Other]);
    assert_eq!(foreign(MD5, OTHER).judge(&found(OTHER, 0)), Other);
}

#[test]
fn an_opaque_etag_is_not_taken_for_an_md5() {
    let opaque = |etag| ObservedObject { has_opaque_etag: true, ..found(etag, 1) };
    assert_eq!(whole(&own(OTHER), &opaque(OTHER), None, DATA), Same);
    assert_eq!(whole(&own(MD5), &opaque(OTHER), None, DATA), Same);
    assert_eq!(whole(&own(MD5), &opaque(OTHER), None, DAMAGED), Other);
    assert_eq!(
        whole(&own(OTHER), &found(OTHER_PARTS, 0), None, DATA),
        Same,
        "an ETag without its part count"
    );
    let express =
        Recorded { address: "s3://lake--use1-az4--x-s3/a".into(), copied_until: Some(1), ..own(OTHER) };
    assert_eq!(whole(&express, &found(MD5, 1), None, DATA), Unproven);
}

#[test]
fn each_crc_finds_a_changed_byte() {
    for (crc64, crc32c, crc32) in
        [(Some("rosUhgp5mIg="), None, None), (None, Some("4waSgw=="), None), (None, None, Some("y/Q5Jg=="))]
    {
        let judge =
            |bytes| whole(&own(PARTS), &found(PARTS, 0), Crc::from_headers(crc64, crc32c, crc32), bytes);
        assert_eq!([DATA, DAMAGED].map(judge), [Same, Other]);
    }
    assert!(Crc::from_headers(None, None, Some("y/Q5Jg==-2")).is_none());
}

#[test]
fn the_md5_decides_unless_the_etag_and_the_checksum_of_the_store_do() {
    for etag in [MD5, PARTS] {
        assert_eq!(
            [DATA, DAMAGED].map(|bytes| whole(&own(MD5), &found(etag, 1), None, bytes)),
            [Same, Other]
        );
    }
    let crc = Crc::from_headers(Some("rosUhgp5mIg="), None, None);
    assert_eq!(whole(&own(OTHER), &found(PARTS, 1), crc, DATA), Other, "the CRC is that of the replacement");
    assert!(!WholeCheck::new(&own(MD5), &found(MD5, 0), None, true).has_checksum());
}

#[test]
fn unproven_data_is_cached_only_if_it_is_as_old_as_its_entry() {
    let responses = [found(MD5, 1), found(PARTS, 0), found(PARTS, 1), found(OTHER, 0)];
    assert_eq!(responses.map(|found| own(MD5).may_cache(&found)), [true, true, false, false]);
}

#[test]
fn another_etag_is_accepted_only_for_objects_that_a_known_copy_wrote() {
    let entry = Entry {
        address: "a".into(),
        address_type: AddressType::Relative,
        size: 9,
        checksum: PARTS.into(),
        checksum_source: ChecksumSource::Unknown,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime: Time::from_seconds(10),
    };
    let (none, set) =
        (BTreeMap::new(), BTreeMap::from([(COPIED_AT_KEY.to_owned(), Time::from_seconds(50).to_string())]));
    for (created, metadata, restored, expected) in [
        (10, &none, None, [Other, Other]),
        (10, &set, None, [Unproven, Other]),
        (11, &none, None, [Unproven, Other]),
        (10, &none, Some(49), [Other, Other]),
        (10, &none, Some(50), [Unproven, Other]),
        (10, &set, Some(49), [Unproven, Other]),
        (10, &set, Some(100_000), [Unproven, Unproven]),
    ] {
        let history = StorageHistory::new(Time::from_seconds(created), metadata);
        let recorded = history.recorded(&entry, "s3://lake", |_| restored.map(Time::from_seconds));
        assert_eq!([50, 100_000].map(|written| recorded.judge(&found(OTHER_PARTS, written))), expected);
    }
}

#[test]
fn a_directory_bucket_must_have_the_recorded_etag_whatever_its_form() {
    for (suffix, is_own) in [("x-s3", true), ("x-s3", false), ("xa-s3", true), ("xa-s3", false)] {
        let recorded = |checksum| Recorded {
            address: format!("s3://lake--use1-az4--{suffix}/a"),
            is_own,
            ..own(checksum)
        };
        let judge = |checksum| whole(&recorded(checksum), &found("0f41", 0), None, DATA);
        assert_eq!(["0f41", "0f42", OTHER, MD5].map(judge), [Same, Other, Other, Same]);
    }
}

/// The address of an upload that Braid began in this second.
fn upload_address(second: u8) -> String {
    format!(
        "data/{}/{}",
        crate::xid::encode([7; 12]),
        crate::xid::encode([0, 0, 0, second, 1, 2, 3, 4, 5, 0, 0, 0])
    )
}

#[test]
fn an_upload_that_is_replaced_in_its_own_second_is_not_taken_for_one_of_lakefs() {
    let at = |address: &str| Recorded { address: format!("s3://lake/{address}"), ..own(MD5) };
    for replaced in
        [found(PARTS, 0), found(PARTS, -1), ObservedObject { has_opaque_etag: true, ..found(OTHER, 0) }]
    {
        assert_eq!(at(&upload_address(0)).judge(&replaced), NeedsMd5);
        assert_eq!(at("data/gp0n1l7d77pn0cke6jjg/cg6p50nd77pn0cke6jk0").judge(&replaced), Unproven);
    }
}

#[test]
fn a_copy_of_an_entry_from_a_dump_is_known_by_its_address() {
    // The last is an upload that a client has given an old time.
    for (uploaded, mtime, expected) in [(9, 20, Unproven), (10, 20, NeedsMd5), (10, 1, NeedsMd5)] {
        let entry = Entry {
            address: upload_address(uploaded),
            address_type: AddressType::Relative,
            size: 9,
            checksum: MD5.into(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: Time::from_seconds(mtime),
        };
        let history = StorageHistory::new(Time::from_seconds(10), &BTreeMap::new());
        assert_eq!(history.recorded(&entry, "s3://lake", |_| None).judge(&found(PARTS, 15)), expected);
    }
}
