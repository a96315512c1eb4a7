use braid_types::{Code, Time};
use serde_json::{Value, json};

use super::{LOCATION, Lake};
use crate::iceberg::Metadata;
use crate::testing::{new_table, write};
use crate::{Kind, Stamp};

#[test]
fn a_new_table_numbers_its_fields_and_keeps_to_its_location() {
    let (lake, _) = Lake::new(2);
    let list = json!({"type": "list", "element-id": 9, "element": "int", "element-required": true});
    let fields = json!([{"id": 5, "name": "a", "required": true, "type": list}, {"id": 3, "name": "b", "required": false, "type": "date"}]);
    let spec = json!({"fields": [{"source-id": 3, "field-id": 1234, "name": "b_day", "transform": "day"}]});
    let table = json!(
        lake.create(
            json!({"name": "t", "schema": {"type": "struct", "fields": fields}, "partition-spec": spec})
        )
        .unwrap()
    );
    let (fields, term) = (&table["schemas"][0]["fields"], &table["partition-specs"][0]["fields"][0]);
    let ids = json!([
        fields[0]["id"],
        fields[1]["id"],
        fields[0]["type"]["element-id"],
        term["source-id"],
        term["field-id"]
    ]);
    assert_eq!((ids, &table["last-column-id"]), (json!([1, 2, 3, 2, 1000]), &json!(3)));
    for (key, value) in
        [("location", json!("s3://b/other")), ("properties", json!({"write.data.path": "s3://b/t/../u"}))]
    {
        let mut request = new_table("t", 2);
        request[key] = value;
        assert_eq!(lake.create(request).unwrap_err().code(), Code::InvalidArgument, "{key}");
    }
}

#[test]
fn a_commit_for_another_version_is_outdated() {
    let (lake, empty) = Lake::new(3);
    let table = lake.append(&empty, &["a"]);
    for requirement in [
        json!({"type": "assert-create"}),
        json!({"type": "assert-table-uuid", "uuid": "other"}),
        json!({"type": "assert-ref-snapshot-id", "ref": "main"}),
        json!({"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": 1}),
        json!({"type": "assert-ref-snapshot-id", "ref": "tag", "snapshot-id": 1}),
        json!({"type": "assert-last-assigned-field-id", "last-assigned-field-id": 5}),
        json!({"type": "assert-current-schema-id", "current-schema-id": 5}),
        json!({"type": "assert-last-assigned-partition-id", "last-assigned-partition-id": 5}),
        json!({"type": "assert-default-spec-id", "default-spec-id": 5}),
        json!({"type": "assert-default-sort-order-id", "default-sort-order-id": 5}),
    ] {
        let error = lake.commit(&table, json!({"requirements": [requirement], "updates": []})).unwrap_err();
        assert_eq!(error.code(), Code::PreconditionFailed, "{requirement}");
    }
    for (key, value, code) in [
        ("sequence-number", json!(1), Code::PreconditionFailed),
        ("first-row-id", json!(0), Code::PreconditionFailed),
        ("manifest-list", json!("s3://b/other/list"), Code::InvalidArgument),
    ] {
        let (mut commit, _) = write(&table, None, "append", &["b"], &lake.stamp());
        commit["updates"][0]["snapshot"][key] = value;
        assert_eq!(lake.commit(&table, commit).unwrap_err().code(), code, "{key}");
    }
}

#[test]
fn an_update_that_would_break_the_table_is_refused() {
    let (lake, table) = Lake::new(2);
    let schema = |kind: Value| json!({"type": "struct", "fields": [{"id": 1, "name": "n", "required": false, "type": kind}]});
    let deep = (2..40).fold(
        json!("int"),
        |inner, id| json!({"type": "list", "element-id": id, "element": inner, "element-required": false}),
    );
    for updates in [
        json!([{"action": "set-location", "location": "s3://b/other"}]),
        json!([{"action": "assign-uuid", "uuid": lake.stamp().uuid()}]),
        json!([{"action": "upgrade-format-version", "format-version": 1}]),
        json!([{"action": "upgrade-format-version", "format-version": 4}]),
        json!([{"action": "remove-schemas", "schema-ids": [0]}]),
        json!([{"action": "set-default-spec", "spec-id": -1}]),
        json!([{"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": 1}]),
        json!([{"action": "add-schema", "schema": schema(deep)}]),
        json!([{"action": "add-schema", "schema": schema(json!("variant"))}, {"action": "set-current-schema", "schema-id": -1}]),
    ] {
        assert_eq!(
            lake.commit(&table, json!({"updates": updates})).unwrap_err().code(),
            Code::InvalidArgument,
            "{updates}"
        );
    }
}

#[test]
fn snapshots_expire_only_if_the_table_states_an_age() {
    let (lake, empty) = Lake::new(2);
    let table = ["a", "b", "c"].into_iter().fold(empty, |table, name| lake.append(&table, &[name]));
    let left = |properties: Value| {
        let commit =
            serde_json::from_value(json!({"updates": [{"action": "set-properties", "updates": properties}]}))
                .unwrap();
        let next = table
            .commit("m", &commit, &Stamp::new(Time::from_seconds(1 << 30), &lake.random))
            .unwrap()
            .unwrap();
        next.table().unwrap().manifest_lists().count()
    };
    assert_eq!(left(json!({"other": "1"})), 3);
    assert_eq!(left(json!({"history.expire.max-snapshot-age-ms": "1"})), 1);
    assert_eq!(
        left(json!({"history.expire.max-snapshot-age-ms": "1", "history.expire.min-snapshots-to-keep": "2"})),
        2
    );
}

#[test]
fn an_old_table_is_adopted_with_its_unknown_fields_and_a_newer_format_is_named() {
    let (lake, table) = Lake::new(2);
    let old = json!({
        "format-version": 1, "location": "s3://old/t/", "last-updated-ms": 1, "last-column-id": 7, "current-snapshot-id": -1,
        "schema": new_table("t", 1)["schema"], "partition-spec": [{"source-id": 7, "name": "n", "transform": "identity"}],
        "future": [1], "braid": {"format": 1, "origin": "s3://secret"},
    });
    let adopted =
        Metadata::adopt(Kind::Table, ("m", old.to_string().as_bytes()), LOCATION.to_owned(), &lake.stamp())
            .unwrap();
    assert_eq!(
        (adopted.location(), adopted.table().unwrap().origins().collect()),
        (LOCATION, vec!["s3://old/t"])
    );
    assert_eq!(
        (&json!(adopted)["future"], adopted.table().unwrap().partitioning()),
        (&json!([1]), vec!["n".to_owned()])
    );
    let mut newer = json!(table);
    newer["braid"]["format"] = json!(3);
    assert_eq!(
        Metadata::parse(Kind::Table, newer.to_string().as_bytes()).unwrap_err().code(),
        Code::UnsupportedFormat
    );
}
