//! Units: directories that a merge takes whole from one side, because a mixture of two sides' files is a state that neither had.
//!
//! A unit is a table in one of the [`UNIT_FORMATS`], or a directory that the repository's [`UnitPatterns`] name.

use std::collections::BTreeMap;

use braid_types::{Code, Error, PathPattern, Result};

use super::table::DeltaTable;

/// The key of a repository's metadata that names further units, as a JSON array of patterns.
pub const UNITS_KEY: &str = ".braid.merge.units";

/// Maximum number of those patterns.
const MAX_PATTERNS: usize = 64;

/// The pattern of the top of a repository, which no wildcard matches.
const TOP: &str = "/";

/// The formats of tables whose changes Braid cannot combine.
pub(crate) static UNIT_FORMATS: [UnitFormat; 4] = [
    UnitFormat {
        name: "Hudi",
        logs: &[Log { prefix: ".hoodie/", is_version: is_file }],
        may_mirror_delta: false,
    },
    UnitFormat {
        name: "Iceberg",
        logs: &[Log { prefix: "metadata/", is_version: is_iceberg_metadata }],
        may_mirror_delta: true,
    },
    UnitFormat {
        name: "Lance",
        logs: &[Log { prefix: "_versions/", is_version: is_lance_manifest }],
        may_mirror_delta: false,
    },
    UnitFormat {
        name: "Paimon",
        logs: &[
            Log { prefix: "snapshot/snapshot-", is_version: is_number },
            Log { prefix: "schema/schema-", is_version: is_number },
        ],
        may_mirror_delta: false,
    },
];

/// A format of tables.
#[derive(Debug)]
pub(crate) struct UnitFormat {
    pub(crate) name: &'static str,
    /// A table has all of them.
    pub(crate) logs: &'static [Log],
    /// Whether Delta's writers keep such a log beside their own, for other readers. The table is then a Delta table.
    pub(crate) may_mirror_delta: bool,
}

/// The files that say what a table consists of.
#[derive(Debug)]
pub(crate) struct Log {
    /// How their paths begin, within the table's directory.
    pub(crate) prefix: &'static str,
    /// Tells them from other files by the rest of the path.
    is_version: fn(&str) -> bool,
}

impl Log {
    /// Returns whether a path within a table's directory is one of the files.
    pub(crate) fn has(&self, path: &str) -> bool {
        path.strip_prefix(self.prefix).is_some_and(self.is_version)
    }
}

impl UnitFormat {
    /// Returns whether a path within a table's directory is in one of its logs.
    pub(crate) fn has_in_log(&self, path: &str) -> bool {
        self.logs.iter().any(|log| log.has(path))
    }
}

fn is_file(name: &str) -> bool {
    !name.is_empty() && !name.ends_with('/')
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_lance_manifest(name: &str) -> bool {
    name.strip_suffix(".manifest").is_some_and(is_number)
}

/// Returns whether a file is named as a version of an Iceberg table: `v3.metadata.json`, or with a number and
/// a UUID. Both can be compressed.
fn is_iceberg_metadata(file: &str) -> bool {
    let endings = [".gz.metadata.json", ".metadata.json", ".metadata.json.gz"];
    let Some(name) = endings.into_iter().find_map(|ending| file.strip_suffix(ending)) else { return false };
    let is_uuid = |text: &str| text.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
    name.strip_prefix('v').is_some_and(is_number)
        || name.split_once('-').is_some_and(|(number, uuid)| is_number(number) && is_uuid(uuid))
}

/// The directories that a repository names as units.
#[derive(Debug, Clone, Default)]
pub struct UnitPatterns(Vec<PathPattern>);

impl UnitPatterns {
    /// Reads them from a repository's metadata.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if the value is not a short list of patterns that can match a directory.
    pub fn of(metadata: &BTreeMap<String, String>) -> Result<Self> {
        let Some(value) = metadata.get(UNITS_KEY) else { return Ok(Self::default()) };
        let texts: Vec<String> = serde_json::from_str(value).map_err(|_| {
            invalid(&format!("must be a JSON array of patterns, such as [\"**/*.zarr\"], not '{value:.64}'"))
        })?;
        if texts.len() > MAX_PATTERNS {
            return Err(invalid(&format!("has {} patterns, and the limit is {MAX_PATTERNS}", texts.len())));
        }
        texts.iter().map(|text| directory_pattern(text)).collect::<Result<_>>().map(Self)
    }

    /// Returns the directory of the outermost table or unit that a path shows to be one: the path is in its log, or a pattern
    /// names it. A choice of sides takes that directory whole.
    pub fn whole_directory_of<'p>(&self, path: &'p str) -> Option<&'p str> {
        directories_around(path).find(|directory| {
            let inside = &path[directory.len()..];
            self.names(directory)
                || UNIT_FORMATS.iter().any(|format| format.has_in_log(inside))
                || DeltaTable::delta(directory).has_in_log(path)
        })
    }

    /// Returns whether a pattern matches a directory, which ends in `/` or is empty.
    pub(crate) fn names(&self, directory: &str) -> bool {
        self.0.iter().any(|pattern| match directory.strip_suffix('/') {
            Some(name) => pattern.matches(name),
            None => pattern.as_str() == TOP,
        })
    }
}

/// Returns the top of the repository, and then each directory around a path.
pub(crate) fn directories_around(path: &str) -> impl Iterator<Item = &str> {
    [""].into_iter().chain(path.match_indices('/').map(|(slash, _)| &path[..=slash]))
}

fn directory_pattern(text: &str) -> Result<PathPattern> {
    if text == TOP {
        return PathPattern::new(text);
    }
    let name = text.strip_suffix('/').unwrap_or(text);
    if name.split('/').any(|part| matches!(part, "" | "." | "..")) {
        let rule = "a pattern is a directory's path from the top of the repository, such as 'grids/*.zarr'";
        return Err(invalid(&format!("cannot have '{text:.64}': {rule}")));
    }
    PathPattern::new(name).map_err(|error| invalid(&format!("has a wrong pattern: {error}")))
}

fn invalid(what: &str) -> Error {
    Error::new(Code::InvalidArgument, UNITS_KEY, format!("the list of units, '{UNITS_KEY}', {what}"))
}

/// Refuses a list of units in the metadata of a merge, where it would have no effect.
pub(crate) fn refuse_own_units(metadata: &BTreeMap<String, String>) -> Result<()> {
    match metadata.contains_key(UNITS_KEY) {
        true => Err(invalid("belongs in the repository's metadata, and not in that of a commit")),
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patterns(value: &str) -> Result<UnitPatterns> {
        UnitPatterns::of(&BTreeMap::from([(UNITS_KEY.to_owned(), value.to_owned())]))
    }

    #[test]
    fn tables_are_known_by_the_files_of_their_logs() {
        for (path, directory) in [
            ("a/t/_delta_log/00000000000000000001.json", Some("a/t/")),
            ("_delta_log/_last_checkpoint", Some("")),
            ("metadata/t/_delta_log/1.json", Some("metadata/t/")),
            ("t/.hoodie/metadata/.hoodie/1.deltacommit", Some("t/")),
            ("t/metadata/v12.metadata.json", Some("t/")),
            ("t/metadata/v2.metadata.json.gz", Some("t/")),
            ("t/metadata/00002-8f1b6c2e-4d3a-4b5c-9e7f-0a1b2c3d4e5f.gz.metadata.json", Some("t/")),
            ("t.lance/_versions/18446744073709551614.manifest", Some("t.lance/")),
            ("t/snapshot/snapshot-7", Some("t/")),
            ("images/metadata/cat.metadata.json", None),
            ("images/metadata/2026-12.metadata.json", None),
            ("site/_versions/app.manifest", None),
            ("db/snapshot/snapshot-7.tar", None),
            ("t/_delta_log/", None),
            ("t/.hoodie/", None),
            ("t/my_delta_log/1.json", None),
            ("t/part-1.parquet", None),
        ] {
            assert_eq!(UnitPatterns::default().whole_directory_of(path), directory, "{path}");
        }
    }

    #[test]
    fn a_pattern_names_directories_and_no_wildcard_names_the_top() {
        for (value, path, directory) in [
            (r#"["**/*.zarr"]"#, "a/b.zarr/c.zarr/0", Some("a/b.zarr/")),
            (r#"["x", "**/*.zarr/"]"#, "b.zarr/0", Some("b.zarr/")),
            (r#"["**/*.zarr"]"#, "a/b.zarr", None),
            (r#"["models/*"]"#, "models/a/b/c", Some("models/a/")),
            (r#"["models/*"]"#, "models/README", None),
            (r#"["**"]"#, "README", None),
            (r#"["/"]"#, "a/b", Some("")),
        ] {
            assert_eq!(patterns(value).unwrap().whole_directory_of(path), directory, "{value} {path}");
        }
    }

    #[test]
    fn only_a_short_list_of_patterns_that_can_match_is_taken() {
        let long = serde_json::json!(vec!["a"; MAX_PATTERNS + 1]).to_string();
        for wrong in
            ["", "*.zarr", "[1]", r#"[""]"#, r#"["/a"]"#, r#"["./a"]"#, r#"["a//"]"#, r#"["a\\"]"#, &long]
        {
            assert_eq!(patterns(wrong).unwrap_err().subject(), UNITS_KEY, "{wrong}");
        }
    }
}
