//! Logs that name their files by physical addresses.

use super::*;
use crate::delta::{Locations, NamedFiles};

/// Returns the export as a table of its own.
fn export(table: &Commit) -> Result<Commit> {
    let (versions, mut named) = (now(table.log().unwrap().self_contained())?, NamedFiles::default());
    versions.values().flatten().try_for_each(|line| named.note(line.as_bytes()))?;
    let found = now(named.find(table, "t/"))?.into_keys();
    let uris = found.map(|path| (path.clone(), Locations::uri_of(&format!("s3://b/{path}"))));
    let locations = Locations::new(uris.collect())?;
    Ok((0..).zip(versions.values()).fold(Commit::default(), |export, (version, lines)| {
        let file: String =
            lines.iter().map(|line| locations.apply(line.as_bytes()).unwrap() + "\n").collect();
        export.put(&format!("{LOG}{}", file_name(version)), file)
    }))
}

fn paths(export: &Commit) -> Vec<Value> {
    export.state().files.values().map(|file| file.fields()["path"].take()).collect()
}

#[test]
fn an_export_has_the_files_from_before_the_checkpoint() {
    let table = Commit::table().append("a1 a2");
    for (table, version) in [(table.checkpoint(), 1), (table.clean(), 1), (table, 3)] {
        let table = table.rewrite("a1", "b1", true).vacuum();
        let export = export(&table).unwrap();
        assert_eq!(paths(&export), ["s3://b/a0.parquet", "s3://b/a2.parquet", "s3://b/b1.parquet"]);
        assert_eq!((export.version(), export.state().definition), (version, table.state().definition));
    }
}

#[test]
fn an_export_finds_files_over_several_pages() {
    let names = Vec::from_iter((1..2_500).map(|number| format!("a{number}"))).join(" ");
    let paths = paths(&export(&Commit::table().append(&names)).unwrap());
    assert_eq!(paths.iter().filter(|path| path.as_str().unwrap().starts_with("s3://")).count(), 2_500);
}

#[test]
fn an_export_needs_the_deletion_vector_and_changes_nothing_else() {
    let vector = "ab/deletion_vector_00000000-0000-0000-0000-000000000000.bin";
    let mut add = json!({
        "path": "z%20+.parquet",
        "partitionValues": {"day": null},
        "baseRowId": i64::MAX,
        "deletionVector": {"storageType": "u", "pathOrInlineDv": format!("ab{:020}", 0), "offset": 1},
    });
    let table = Commit::table().commit(&[json!({"add": add})]).put("t/z +.parquet", "rows");
    assert!(export(&table).unwrap_err().message().contains(vector));
    add["path"] = "s3://b/z%20%2B.parquet".into();
    add["deletionVector"] =
        json!({"storageType": "p", "pathOrInlineDv": format!("s3://b/{vector}"), "offset": 1});
    let export = export(&table.put(&format!("t/{vector}"), "bits")).unwrap();
    assert_eq!(export.actions(&file_name(2)), [json!({"add": add})]);
}

#[test]
fn an_export_that_would_lose_rows_is_refused() {
    let table = Commit::table().append("a1");
    for (table, cause) in [
        (table.without(|path| path == "t/a0.parquet"), "'t/a0.parquet' is missing"),
        (table.without(|path| path.ends_with("01.json")), "its log lacks"),
        (table.append("s3://elsewhere/a"), "not named by a relative path"),
    ] {
        assert!(export(&table).unwrap_err().message().contains(cause), "{cause}");
    }
    let shared = ["a", "b"].map(|path| (path.to_owned(), "s3://b/one".to_owned()));
    assert!(Locations::new(shared.into()).unwrap_err().message().contains("'a' and 'b'"));
}
