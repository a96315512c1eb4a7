//! Schemas, properties and features.

use super::*;

fn column_with(name: &str, key: &str, value: Value) -> Value {
    let mut column = column(name);
    column[key] = value;
    column
}

#[test]
fn one_side_may_add_a_column_and_each_its_own_properties() {
    let base = Commit::table();
    let wider = base
        .commit(&[metadata(&[column("x")], &json!({"p": "1"})), protocol(&["timestampNtz"])])
        .append("a1");
    let plain = base.commit(&[metadata(&[], &json!({"q": "1"}))]).append("a2");
    for sides in [[&base, &wider, &plain], [&base, &plain, &wider]] {
        let definition = merge(sides, COMBINE).unwrap().state().definition;
        assert_eq!(definition.metadata["configuration"], json!({"p": "1", "q": "1"}));
        assert_eq!(definition.schema()["fields"][1], column("x"));
        assert_eq!(definition.protocol["writerFeatures"], json!(["timestampNtz"]));
    }
}

#[test]
fn rows_are_not_combined_with_a_definition_that_they_may_break() {
    let base = Commit::table().commit(&[metadata(&[column("x")], &json!({}))]);
    let columns = |columns: &[Value]| metadata(columns, &json!({}));
    let mut other = columns(&[column("x")]);
    other["metaData"]["id"] = "other".into();
    for (action, reason) in [
        (columns(&[]), "do not fit"),
        (columns(&[column_with("x", "type", json!("long"))]), "do not fit"),
        (columns(&[column_with("x", "nullable", json!(false))]), "do not fit"),
        (columns(&[column("x"), column_with("y", "nullable", json!(false))]), "do not fit"),
        (metadata(&[column("x")], &json!({"delta.constraints.c": "x > 0"})), "without 'delta.constraints.c'"),
        (other, "another table"),
        (protocol(&["catalogManaged"]), "'catalogManaged'"),
        (json!({"protocol": {"minReaderVersion": 4, "minWriterVersion": 7}}), "its protocol has a version"),
    ] {
        let (appended, changed) = (base.append("a1"), base.commit(&[action]));
        assert_refused([&base, &appended, &changed], COMBINE, reason);
        assert_refused([&base, &changed, &appended], COMBINE, reason);
    }
}

#[test]
fn a_revert_takes_back_no_column_id_and_no_identity_value() {
    let define = |mark: u32, last_id: &str| {
        let identity = json!({"delta.identity.step": 1, "delta.identity.highWaterMark": mark});
        metadata(
            &[column_with("n", "metadata", identity)],
            &json!({"delta.columnMapping.maxColumnId": last_id}),
        )
    };
    let before = Commit::table().commit(&[define(10, "2")]);
    let write = |name| before.commit(&[define(20, "3"), file("add", name, true)]);
    let after = write("a1");
    let reverted = merge([&after, &after, &before], REVERT).unwrap();
    assert_eq!((&*reverted.names(), reverted.state().definition), ("a0", after.state().definition));
    assert_refused([&before, &after, &write("b1")], COMBINE, "identity column");
}

#[test]
fn an_append_only_table_is_compacted_but_not_reverted() {
    let before = Commit::table().commit(&[metadata(&[], &json!({"delta.appendOnly": "true"}))]);
    let after = before.append("a1");
    assert_refused([&after, &after, &before], REVERT, "delta.appendOnly");
    assert_eq!(
        merge([&before, &after, &before.rewrite("a0", "a2", false)], COMBINE).unwrap().names(),
        "a1 a2"
    );
}

#[test]
fn timestamps_and_row_ids_go_on_from_those_of_the_destination() {
    let properties = json!({"delta.enableInCommitTimestamps": "true"});
    let base = Commit::table()
        .commit(&[protocol(&["inCommitTimestamp", "rowTracking"]), metadata(&[], &properties)]);
    let domain =
        |name, text| json!({"domainMetadata": {"domain": name, "configuration": text, "removed": false}});
    let mark = domain("delta.rowTracking", r#"{"rowIdHighWaterMark":19}"#);
    let write = |name| {
        base.commit(&[
            json!({"commitInfo": {"inCommitTimestamp": 5_000}}),
            file("add", name, true),
            mark.clone(),
        ])
    };
    let merged = merge([&base, &write("a1"), &write("a2").commit(&[domain("own", "x")])], COMBINE).unwrap();
    let actions = merged.actions(&file_name(4));
    assert_eq!(
        [&actions[0]["commitInfo"]["inCommitTimestamp"], &actions[2]["add"]["baseRowId"]],
        [5_001, 20]
    );
    assert_eq!(
        [&actions[1], &actions[3]],
        [&domain("own", "x"), &domain("delta.rowTracking", r#"{"rowIdHighWaterMark":29}"#)]
    );
    assert_refused([&base, &write("a1"), &base.rewrite("a0", "a2", false)], COMBINE, "row tracking");
}
