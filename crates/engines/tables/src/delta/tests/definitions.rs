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
}

fn versions(reader: u32, writer: u32) -> Value {
    json!({"protocol": {"minReaderVersion": reader, "minWriterVersion": writer}})
}

#[test]
fn a_constraint_keeps_its_feature_and_does_not_mind_a_compaction() {
    let base = Commit::default().commit(&[versions(1, 2), metadata(&[], &json!({}))]).append("a0");
    let checked = base.commit(&[versions(1, 3), metadata(&[], &json!({"delta.constraints.c": "day > 'a'"}))]);
    let other = base.commit(&[protocol(&["inCommitTimestamp"])]).rewrite("a0", "a1", false);
    for sides in [[&base, &checked, &other], [&base, &other, &checked]] {
        let merged = merge(sides, COMBINE).unwrap();
        let features = json!(["appendOnly", "checkConstraints", "inCommitTimestamp", "invariants"]);
        assert_eq!(
            (&*merged.names(), &merged.state().definition.protocol["writerFeatures"]),
            ("a1", &features)
        );
    }
}

#[test]
fn files_fit_a_widened_column_and_a_mapping_by_name() {
    let typed = |kind: &str, notes: Value| {
        let mut field = column_with("x", "type", json!(kind));
        field["metadata"] = notes;
        [field]
    };
    let base = Commit::table().commit(&[metadata(&typed("short", json!({})), &json!({}))]);
    let steps =
        json!([{"fromType": "short", "toType": "integer"}, {"fromType": "integer", "toType": "long"}]);
    let widened = metadata(&typed("long", json!({"delta.typeChanges": steps})), &json!({}));
    let mapped = |mode| {
        let notes = json!({"delta.columnMapping.id": 2, "delta.columnMapping.physicalName": "x"});
        metadata(&typed("short", notes), &json!({"delta.columnMapping.mode": mode}))
    };
    let appended = base.append("a1");
    for changed in [[protocol(&["typeWidening"]), widened], [protocol(&["columnMapping"]), mapped("name")]] {
        assert_eq!(merge([&base, &base.commit(&changed), &appended], COMBINE).unwrap().names(), "a0 a1");
    }
    assert_refused(
        [&base, &base.commit(&[mapped("id")]), &appended],
        COMBINE,
        "without 'delta.columnMapping.mode'",
    );
}

#[test]
fn each_feature_refuses_only_what_would_break_it() {
    let base = Commit::table();
    let with = |feature, properties| base.commit(&[protocol(&[feature]), metadata(&[], &properties)]);
    let compatible = with("icebergCompatV2", json!({"delta.enableIcebergCompatV2": "true"}));
    let (materialized, vectors) = (
        with("materializePartitionColumns", json!({})),
        with("deletionVectors", json!({"delta.enableDeletionVectors": "true"})),
    );
    for table in [
        &compatible,
        &materialized,
        &with("variantShredding", json!({})),
        &with("checkpointProtection", json!({})),
    ] {
        assert_eq!(
            merge([table, &table.append("a1"), &table.append("a2")], COMBINE).unwrap().names(),
            "a0 a1 a2"
        );
    }
    for (one, other, reason) in [
        (&compatible, &base.append("a1"), "without 'delta.enableIcebergCompatV2'"),
        (&materialized, &base.append("a1"), "without 'materializePartitionColumns'"),
        (&compatible, &vectors, "exclude each other"),
        (&compatible, &base.commit(&[metadata(&[column("x")], &json!({}))]), "the other changed its schema"),
    ] {
        assert_refused([&base, one, other], COMBINE, reason);
        assert_refused([&base, other, one], COMBINE, reason);
    }
}

#[test]
fn a_dropped_feature_stays_dropped_unless_the_source_needs_it() {
    let base = Commit::table().commit(&[protocol(&["deletionVectors"])]);
    let protected = json!({"delta.requireCheckpointProtectionBeforeVersion": "3"});
    let dropped = base.commit(&[protocol(&["checkpointProtection"]), metadata(&[], &protected)]);
    let merged = merge([&base, &dropped, &base.clean().append("a1")], COMBINE).unwrap();
    assert_eq!((merged.state().definition, merged.log().unwrap().first), (dropped.state().definition, 0));
    let mut hiding = file("add", "b1", true);
    hiding["add"]["deletionVector"] = json!({"storageType": "i", "pathOrInlineDv": "x"});
    let enabled = metadata(&[], &json!({"delta.enableDeletionVectors": "true"}));
    for action in [hiding, enabled] {
        assert_refused(
            [&base, &dropped, &base.commit(&[action])],
            COMBINE,
            "dropped the feature 'deletionVectors'",
        );
    }
    assert_refused([&base, &base.append("a1"), &dropped], COMBINE, "the source dropped a feature");
}

#[test]
fn a_reverted_column_does_not_give_its_physical_name_to_another() {
    let define =
        |columns: &[Value]| metadata(columns, &json!({"delta.columnMapping.hasDroppedOrRenamed": "false"}));
    let before = Commit::table().commit(&[define(&[])]);
    let after = before.commit(&[define(&[column("x")])]);
    let reverted = merge([&after, &after, &before], REVERT).unwrap();
    assert!(reverted.state().definition.is_enabled("delta.columnMapping.hasDroppedOrRenamed"));
}
