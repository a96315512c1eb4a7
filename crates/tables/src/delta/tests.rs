//! Tables whose trees are in memory.

use std::collections::{BTreeMap, BTreeSet};

use braid_types::{AddressType, Code, SeededRandom, Time};
use futures::FutureExt;

use super::*;

const LOG: &str = "t/_delta_log/";
/// The content of a file whose entry has 1 GiB.
const HUGE: &str = "huge";

/// The content of each path.
#[derive(Debug, Clone, Default, PartialEq)]
struct Tree(BTreeMap<String, String>);

struct Merge<'a>([&'a Tree; 3]);

#[boxed]
impl Trees for Merge<'_> {
    async fn entry(&self, side: Side, path: &str) -> Result<Option<Entry>> {
        Ok(self.0[side as usize].0.get(path).map(|content| Entry {
            address: String::new(),
            address_type: AddressType::Relative,
            size: if content == HUGE { 1 << 30 } else { content.len() as u64 },
            checksum: content.clone(),
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: Time::default(),
        }))
    }

    async fn changes(&self, side: Side, prefix: &str, _: usize) -> Result<Vec<(String, [Option<Entry>; 2])>> {
        let (mut changes, paths) =
            (Vec::new(), self.0.iter().flat_map(|tree| tree.0.keys()).collect::<BTreeSet<_>>());
        for path in paths {
            let entries = [self.entry(Side::Base, path).await?, self.entry(side, path).await?];
            if path.starts_with(prefix) && entries[0] != entries[1] {
                changes.push((path.clone(), entries));
            }
        }
        Ok(changes)
    }

    async fn read(&self, entry: &Entry) -> Result<Bytes> {
        Ok(entry.checksum.clone().into())
    }
}

fn add(name: &str) -> Value {
    json!({"add": {"path": name, "size": 1, "partitionValues": {}, "dataChange": true, "baseRowId": null}})
}

impl Tree {
    fn with_features(features: &[&str]) -> Self {
        Self::default().commit(&[
            json!({"protocol": {"minReaderVersion": 1, "minWriterVersion": 7, "writerFeatures": features}}),
        ])
    }

    fn versions(&self) -> impl Iterator<Item = (u64, &String)> {
        self.0.iter().filter_map(|(path, content)| {
            Some((path.strip_prefix(LOG)?.strip_suffix(".json")?.parse().ok()?, content))
        })
    }

    fn with(&self, path: &str, content: Option<&str>) -> Self {
        let mut tree = self.clone();
        tree.0.remove(path);
        tree.0.extend(content.map(|content| (path.to_owned(), content.to_owned())));
        tree
    }

    fn commit(&self, actions: &[Value]) -> Self {
        let version = self.versions().last().map_or(0, |(version, _)| version + 1);
        self.with_version(version, &actions.iter().map(|action| format!("{action}\n")).collect::<String>())
    }

    fn append(&self, name: &str) -> Self {
        self.commit(&[add(name)]).with(&format!("t/{name}"), Some("rows"))
    }

    fn with_version(&self, version: u64, content: &str) -> Self {
        self.with(&format!("{LOG}{}", file_name(version)), Some(content))
    }

    fn without_version(&self, version: u64) -> Self {
        self.with(&format!("{LOG}{}", file_name(version)), None)
    }

    /// Replays the log, which must add no file that the table has, and remove none that it lacks.
    fn files(&self) -> BTreeSet<String> {
        let mut files = BTreeSet::new();
        for line in self.versions().flat_map(|(_, content)| content.lines()) {
            let action: Value = serde_json::from_str(line).unwrap();
            assert!(action["add"]["path"].as_str().is_none_or(|path| files.insert(path.to_owned())));
            assert!(action["remove"]["path"].as_str().is_none_or(|path| files.remove(path)));
        }
        files
    }
}

/// Combines the logs, and merges the data files by path.
fn merge(base: &Tree, ours: &Tree, theirs: &Tree, seed: u64) -> Result<Tree> {
    let (stamp, mut merged) = (Stamp::new(Time::from_seconds(1), &SeededRandom::new(seed)), ours.clone());
    let version = combine(&Merge([base, ours, theirs]), "t/", &stamp).now_or_never().unwrap()?;
    for path in base
        .0
        .keys()
        .chain(theirs.0.keys())
        .filter(|path| !path.starts_with(LOG) && base.0.get(*path) != theirs.0.get(*path))
    {
        merged = merged.with(path, theirs.0.get(path).map(String::as_str));
    }
    merged.0.extend(version.map(|(name, file)| (format!("{LOG}{name}"), String::from_utf8(file).unwrap())));
    Ok(merged)
}

#[test]
fn what_is_not_safe_is_a_conflict_with_its_reason() {
    let base = Tree::with_features(&["appendOnly"]).append("a");
    let (appended, did) = (base.append("b"), |action| base.commit(&[action]));
    let info = |info| did(json!({"commitInfo": info}));
    let transaction = |version| did(json!({"txn": {"appId": "job", "version": version}}));
    for (ours, theirs, reason) in [
        (&appended, &did(json!({"remove": {"path": "a"}})), "version 2 of the source deletes"),
        (&did(json!({"remove": {"path": "a"}})), &appended, "version 2 of the destination deletes"),
        (&appended, &did(json!({"add": {"path": "a", "dataChange": false}})), "rewrites"),
        (&appended, &did(json!({"add": {"path": "a", "dataChange": true, "baseRowId": 1}})), "'baseRowId'"),
        (&appended, &did(json!({"metaData": {}})), "schema"),
        (&appended, &did(json!({"protocol": {}})), "protocol"),
        (&appended, &did(json!({"domainMetadata": {}})), "'domainMetadata'"),
        (&appended, &did(json!(1)), "no action"),
        (&appended, &info(json!({"operation": "MERGE"})), "MERGE"),
        (
            &appended,
            &info(json!({"operation": "WRITE", "operationParameters": {"mode": "Overwrite"}})),
            "no plain append",
        ),
        (&appended, &info(json!({"operation": "WRITE", "isBlindAppend": false})), "no plain append"),
        (&appended, &info(json!({"inCommitTimestamp": 1})), "timestamp"),
        (&transaction(1), &transaction(2), "'job' wrote to both"),
        (&appended, &did(add("s3://elsewhere/c")), "not in the table's directory"),
        (&appended.with("t/c", Some("other rows")), &base.append("c"), "changed or deleted 'c'"),
        (&appended, &Tree::default(), "dropped"),
        (&appended, &base.append("c").append("d").without_version(2), "replaced"),
        (&appended, &base.append("c").without_version(0).without_version(1), "replaced"),
        (&appended, &base.append("c").with_version(0, "{}"), "replaced"),
        (&appended.without_version(0), &base.append("c"), "features are not known"),
        (&appended, &base.with_version(2, HUGE), "bytes of new versions"),
        (&appended, &base.commit(&vec![json!({"txn": {"appId": "job"}}); 101]), "too many transactions"),
    ] {
        let error = merge(&base, ours, theirs, 0).unwrap_err();
        assert!(
            error.code() == Code::MergeConflict && error.message().contains(reason),
            "{error} lacks {reason}"
        );
    }
}

#[test]
fn versions_that_are_too_large_together_are_a_conflict() {
    let (base, stats) = (Tree::with_features(&[]), "1".repeat(crate::FILE_BYTES as usize / 32));
    let theirs = (0..32).fold(base.clone(), |tree, number: u32| {
        let mut action = add(&number.to_string());
        action["add"]["stats"] = stats.as_str().into();
        tree.commit(&[action]).with(&format!("t/{number}"), Some("rows"))
    });
    let error = merge(&base, &base.append("a"), &theirs, 0).unwrap_err();
    assert!(error.code() == Code::MergeConflict && error.message().contains("for one version"), "{error}");
}

#[test]
fn an_unknown_protocol_or_feature_is_a_conflict() {
    let protocol = |reader, writer| {
        Tree::default()
            .commit(&[json!({"protocol": {"minReaderVersion": reader, "minWriterVersion": writer}})])
    };
    for (base, reason) in [
        (Tree::with_features(&["rowTracking"]), "rowTracking"),
        (protocol(4, 7), "its protocol has a version"),
        (protocol(3, 8), "its protocol has a version"),
    ] {
        let error = merge(&base, &base.append("a"), &base.append("b"), 0).unwrap_err();
        assert!(error.message().contains(reason), "{error} lacks {reason}");
    }
}

#[test]
fn a_log_with_a_gap_is_a_conflict() {
    let base = Tree::with_features(&[]).append("a");
    let error = merge(&base, &base.append("b"), &base.append("c").without_version(1), 0).unwrap_err();
    assert!(error.message().contains("replaced its log"), "{error}");
}

#[test]
fn a_log_with_too_many_changes_is_a_conflict() {
    let base = Tree::with_features(&[]);
    let mut theirs = base.append("b");
    theirs.0.extend((0..100_000).map(|number| (format!("{LOG}{number}"), String::new())));
    let error = merge(&base, &base.append("a"), &theirs, 0).unwrap_err();
    assert!(error.message().contains("more than 100000 files"), "{error}");
}

#[test]
fn a_log_may_be_cleaned_once_a_merge_or_a_checksum_file_has_its_protocol() {
    let start = Tree::with_features(&[]);
    let merged = merge(&start, &start.append("a"), &start.append("b"), 0).unwrap();
    let checksum = r#"{"protocol": {"minReaderVersion": 1, "minWriterVersion": 2}}"#;
    for base in [merged, start.append("a").append("b").with(&format!("{LOG}{:020}.crc", 2), Some(checksum))] {
        let next =
            merge(&base, &base.append("c").without_version(0), &base.append("d").without_version(0), 1)
                .unwrap();
        assert_eq!(Vec::from_iter(next.files()), ["a", "b", "c", "d"]);
    }
}

#[test]
fn the_transactions_of_the_source_come_along_once() {
    let base = Tree::with_features(&[]);
    let theirs = base.commit(&[json!({"txn": {"appId": "job", "version": 3}})]).append("b");
    let merged = merge(&base, &base.append("a"), &theirs, 0).unwrap();
    assert!(merged.versions().last().unwrap().1.contains(r#"{"txn":{"appId":"job","version":3}}"#));
    assert_eq!(merge(&base, &merged, &theirs, 1).unwrap(), merged);
}

#[test]
fn two_runs_of_one_batch_are_not_both_kept() {
    let base = Tree::with_features(&[]);
    let run = |name: &str| {
        base.commit(&[json!({"txn": {"appId": "job", "version": 1}}), add(name)])
            .with(&format!("t/{name}"), Some("rows"))
    };
    let merged = merge(&base, &base.append("a"), &run("first"), 0).unwrap();
    assert_eq!(merge(&base, &merged, &run("first"), 1).unwrap(), merged);
    assert!(merge(&base, &merged, &run("second"), 1).unwrap_err().message().contains("'job' wrote to both"));
}

proptest::proptest! {
    /// Any three versions stand for every merge, revert and cherry-pick.
    #[test]
    fn logs_merge_as_sets_of_files(steps: [(bool, [u8; 3]); 16]) {
        let mut trees = vec![Tree::with_features(&[])];
        for (index, (is_append, picks)) in (0..).zip(steps) {
            let [base, ours, theirs] = picks.map(|pick| &trees[usize::from(pick) % trees.len()]);
            if is_append {
                trees.push(ours.append(&index.to_string()));
                continue;
            }
            let merged = merge(base, ours, theirs, index).unwrap();
            let expected = &(&ours.files() | &(&theirs.files() - &base.files())) - &(&base.files() - &theirs.files());
            assert_eq!(merged.files(), expected);
            assert!(expected.iter().all(|name| merged.0.contains_key(&format!("t/{name}"))));
            assert!(merged.versions().map(|(version, _)| version).eq(0..merged.versions().count() as u64));
            trees.push(merged);
        }
    }
}
