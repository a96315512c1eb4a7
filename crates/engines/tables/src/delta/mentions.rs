//! What one file of a log says about data files, whether or not they are still current.

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;
use serde_json::Value;

use super::checkpoint::Checkpoints;
use super::current_files::paths_in_tree;
use super::version::{lines, parse_line};

/// The actions that name a file.
const ON_FILES: [&str; 3] = ["add", "remove", "cdc"];
const SMALLEST: &str = "minValues";

/// An action on a data file, a change data file or a deletion vector. It proves that a version of the table had that file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mention<'a> {
    /// The file's path in the tree.
    pub path: &'a str,
    /// Whether the log has values of its rows there: as statistics, or in the predicate that removed them.
    pub has_values: bool,
    /// Whether the file has partition values.
    pub has_partition: bool,
}

/// Returns whether a path in a log is that of a file with actions: a version, a checkpoint, a sidecar or a version's checksum.
pub fn may_have_actions(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default();
    !name.starts_with('.') && [".json", ".parquet", ".crc"].iter().any(|ending| name.ends_with(ending))
}

/// Calls `each` with the mentions in the file at `path`, which belongs to the log of the table in `directory`.
#[boxed]
pub async fn for_each_mention(
    checkpoints: &dyn Checkpoints,
    directory: &str,
    path: &str,
    address: &str,
    file: Bytes,
    each: &mut (dyn FnMut(Mention<'_>) + Send + '_),
) -> Result<()> {
    let mut take = |action: &Value, has_other_values: bool| {
        let has_values = has_other_values || action["stats"].as_str().is_some_and(has_bounds);
        let has_partition = action["partitionValues"].as_object().is_some_and(|values| !values.is_empty());
        paths_in_tree(directory, action)
            .iter()
            .for_each(|path| each(Mention { path, has_values, has_partition }));
    };
    if path.ends_with(".parquet") || file.starts_with(b"PAR1") {
        // Parsed statistics are not read, but the footer names their columns.
        let has_parsed_bounds = file.windows(SMALLEST.len()).any(|bytes| bytes == SMALLEST.as_bytes());
        let mut take_stored = |name: &str, action: Value| {
            take(&action, name == "add" && has_parsed_bounds);
            Ok(())
        };
        return checkpoints.read_actions(address, file, &ON_FILES[..2], &|_| true, &mut take_stored).await;
    }
    let mut has_predicate = false;
    for line in lines(&file).filter(|line| str::from_utf8(line).is_ok_and(|text| text.contains("commitInfo")))
    {
        has_predicate |= parse_line(line)?.get("commitInfo").is_some_and(names_rows);
    }
    for line in lines(&file) {
        for (name, action) in parse_line(line)? {
            match &*name {
                "allFiles" => action.as_array().into_iter().flatten().for_each(|add| take(add, false)),
                name if ON_FILES.contains(&name) => take(&action, name != "add" && has_predicate),
                _ => {}
            }
        }
    }
    Ok(())
}

fn has_bounds(statistics: &str) -> bool {
    let has_value = |bounds: &Value| {
        bounds.as_object().is_some_and(|bounds| bounds.values().any(|value| !value.is_null()))
    };
    serde_json::from_str::<Value>(statistics)
        .map_or(true, |statistics| has_value(&statistics[SMALLEST]) || has_value(&statistics["maxValues"]))
}

/// Returns whether a commit records a condition on rows, as a deletion, an update and a merge do.
fn names_rows(info: &Value) -> bool {
    let mut parameters = info["operationParameters"].as_object().into_iter().flatten();
    parameters.any(|(key, value)| {
        key.to_lowercase().contains("predicate")
            && !value.is_null()
            && !matches!(value.as_str(), Some("" | "[]"))
    })
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use serde_json::json;

    use super::*;
    use crate::delta::checkpoint::tests::RowReader;

    fn mentions(actions: &[Value]) -> Vec<(String, bool, bool)> {
        let (file, mut found) =
            (actions.iter().map(Value::to_string).collect::<Vec<_>>().join("\n"), Vec::new());
        for_each_mention(&RowReader, "t/", "t/_delta_log/1.json", "", file.into(), &mut |mention| {
            found.push((mention.path.to_owned(), mention.has_values, mention.has_partition));
        })
        .now_or_never()
        .unwrap()
        .unwrap();
        found
    }

    #[test]
    fn statistics_and_predicates_have_values_and_counts_have_none() {
        let add = |path, stats: Value| json!({"add": {"path": path, "stats": stats.to_string()}});
        let commit = |predicate| json!({"commitInfo": {"operationParameters": {"predicate": predicate}}});
        let remove = json!({"remove": {"path": "d=1/c", "partitionValues": {"d": "1"}}});
        let actions = [
            add("a%20b", json!({"numRecords": 1, "minValues": {}})),
            add("b", json!({"maxValues": {"n": 7}})),
            remove.clone(),
            commit("n = 7"),
        ];
        let expected = [("t/a b", false, false), ("t/b", true, false), ("t/d=1/c", true, true)];
        assert_eq!(
            mentions(&actions),
            expected.map(|(path, values, partition)| (path.to_owned(), values, partition))
        );
        assert_eq!(mentions(&[commit("[]"), remove]), [("t/d=1/c".to_owned(), false, true)]);
        assert!(mentions(&[json!({"allFiles": [actions[1]["add"]]})])[0].1);
    }
}
