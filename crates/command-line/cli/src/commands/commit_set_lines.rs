//! Input of `commit-set`: one JSON object per line.

use std::collections::BTreeMap;
use std::str::FromStr;

use braid_client::{CommitBranch, CreateTag, HardResetBranch, Merge, MergeStrategy, SetMember};
use braid_types::RepositoryName;
use braid_types::limits::SET_MEMBERS;
use serde::{Deserialize, Deserializer, de};

use super::commit::expected::{CommitName, Digest, Expectation};
use super::conflicts::choice;
use crate::address::{BranchAddress, Named, RefAddress, ReferencePart, TagAddress};
use crate::commands::source::parse_objects;
use crate::failure::Failure;

/// JSON form of a line.
#[derive(Deserialize)]
#[serde(tag = "op", rename_all = "lowercase", deny_unknown_fields)]
enum Written {
    Commit {
        branch: String,
        message: String,
        #[serde(default)]
        metadata: BTreeMap<String, String>,
        #[serde(default)]
        allow_empty: bool,
        #[serde(default, deserialize_with = "given")]
        expect_head: Option<CommitName>,
        #[serde(default, deserialize_with = "given")]
        expect_changes: Option<Digest>,
    },
    Merge {
        source: String,
        into: String,
        strategy: Option<Strategy>,
        #[serde(default)]
        take: Vec<String>,
        message: Option<String>,
        #[serde(default)]
        metadata: BTreeMap<String, String>,
        #[serde(default)]
        squash: bool,
        #[serde(default)]
        allow_empty: bool,
        #[serde(default, deserialize_with = "given")]
        expect_head: Option<CommitName>,
        #[serde(default, deserialize_with = "given")]
        expect_source: Option<CommitName>,
    },
    Tag {
        tag: String,
        #[serde(rename = "ref")]
        reference: String,
    },
    Reset {
        branch: String,
        to: String,
        #[serde(default, deserialize_with = "given")]
        expect_head: Option<CommitName>,
        #[serde(default, deserialize_with = "given")]
        expect_source: Option<CommitName>,
    },
}

/// Reads a part of an expectation. It refuses `null`, which a script writes for a value that it has failed to find.
fn given<'de, D: Deserializer<'de>, T: FromStr<Err = &'static str>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    let text = String::deserialize(deserializer)?;
    text.parse::<T>().map(Some).map_err(|reason| de::Error::custom(format!("'{text}': {reason}")))
}

impl Written {
    fn expectation(&self) -> Expectation {
        match self {
            Self::Commit { expect_head, expect_changes, .. } => {
                Expectation { head: expect_head.clone(), source: None, changes: expect_changes.clone() }
            }
            Self::Merge { expect_head, expect_source, .. }
            | Self::Reset { expect_head, expect_source, .. } => {
                Expectation { head: expect_head.clone(), source: expect_source.clone(), changes: None }
            }
            Self::Tag { .. } => Expectation::default(),
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Strategy {
    SourceWins,
    DestWins,
}

impl From<Strategy> for MergeStrategy {
    fn from(strategy: Strategy) -> Self {
        match strategy {
            Strategy::SourceWins => Self::SourceWins,
            Strategy::DestWins => Self::DestinationWins,
        }
    }
}

/// Parses the JSON objects in `text` into members, each with what it expects.
///
/// # Errors
/// Names the first invalid line by its number.
pub(super) fn parse(text: &str) -> Result<Vec<(SetMember, Expectation)>, Failure> {
    let members = parse_objects(text, |line: Written| {
        let expectation = line.expectation();
        read(line).map(|member| (member, expectation))
    })?;
    if members.is_empty() || members.len() > SET_MEMBERS {
        let message = format!("expected 1 to {SET_MEMBERS} lines, found {}", members.len());
        return Err(Failure::Usage(message));
    }
    Ok(members)
}

fn read(line: Written) -> Result<SetMember, String> {
    match line {
        Written::Commit { branch, message, metadata, allow_empty, .. } => {
            let BranchAddress { repository, reference: branch, .. } = branch_address(&branch)?;
            let date = None;
            Ok(SetMember::Commit(CommitBranch { repository, branch, message, metadata, allow_empty, date }))
        }
        Written::Merge { source, into, strategy, take, message, metadata, squash, allow_empty, .. } => {
            let RefAddress { repository, reference: source, .. } =
                source.parse().map_err(|error| format!("'{source}': {error}"))?;
            let destination = named(&into, &repository)?;
            let strategy = strategy.map(Into::into).unwrap_or_default();
            let choices = take.iter().map(|text| choice(text).map_err(|error| format!("'{text}': {error}")));
            let choices = choices.collect::<Result<Vec<_>, _>>()?;
            Ok(SetMember::Merge(Merge {
                repository,
                source,
                destination,
                strategy,
                choices,
                message,
                metadata,
                squash,
                allow_empty,
            }))
        }
        Written::Tag { tag, reference } => {
            let TagAddress { repository, reference: name, .. } =
                tag.parse().map_err(|error| format!("'{tag}': {error}"))?;
            let reference = named(&reference, &repository)?;
            Ok(SetMember::Tag(CreateTag { repository, name, reference }))
        }
        Written::Reset { branch, to, .. } => {
            let BranchAddress { repository, reference: branch, .. } = branch_address(&branch)?;
            let reference = named(&to, &repository)?;
            Ok(SetMember::HardReset(HardResetBranch { repository, branch, reference }))
        }
    }
}

fn branch_address(text: &str) -> Result<BranchAddress, String> {
    text.parse().map_err(|error| format!("'{text}': {error}"))
}

fn named<R: ReferencePart>(text: &str, repository: &RepositoryName) -> Result<R, String> {
    let named: Named<R> = text.parse().map_err(|error| format!("'{text}': {error}"))?;
    named.within(repository).map_err(|failure| failure.to_string())
}

#[cfg(test)]
mod tests {
    use braid_types::{BranchName, RefExpression, TagName};

    use super::*;

    #[test]
    fn lines_say_what_to_do_in_order() {
        let text = r#"
            {"op": "commit", "branch": "braid://lake/dev", "message": "m", "metadata": {"k": "v"}}

            {"op": "merge", "source": "braid://lake/dev~1", "into": "main", "strategy": "dest-wins", "squash": true}
            {"op": "merge", "source": "braid://lake/dev", "into": "main", "take": ["theirs:a/"]}
            {"op": "tag", "tag": "braid://lake/v1", "ref": "main"}
            {"op": "reset", "branch": "braid://other/stable", "to": "main@"}"#;
        let (lake, other) = (RepositoryName::new("lake").unwrap(), RepositoryName::new("other").unwrap());
        let (branch, named) =
            (|name: &str| BranchName::new(name).unwrap(), |text: &str| RefExpression::parse(text).unwrap());
        let merge = Merge {
            repository: lake.clone(),
            source: named("dev~1"),
            destination: branch("main"),
            strategy: MergeStrategy::DestinationWins,
            message: None,
            metadata: BTreeMap::new(),
            squash: true,
            allow_empty: false,
            choices: Vec::new(),
        };
        let expected = [
            SetMember::Commit(CommitBranch {
                repository: lake.clone(),
                branch: branch("dev"),
                message: "m".into(),
                metadata: [("k".to_owned(), "v".to_owned())].into(),
                allow_empty: false,
                date: None,
            }),
            SetMember::Merge(merge.clone()),
            SetMember::Merge(Merge {
                source: named("dev"),
                strategy: MergeStrategy::Refuse,
                squash: false,
                choices: vec![choice("theirs:a/").unwrap()],
                ..merge
            }),
            SetMember::Tag(CreateTag {
                repository: lake,
                name: TagName::new("v1").unwrap(),
                reference: named("main"),
            }),
            SetMember::HardReset(HardResetBranch {
                repository: other,
                branch: branch("stable"),
                reference: named("main@"),
            }),
        ];
        assert_eq!(parse(text).unwrap(), expected.map(|member| (member, Expectation::default())));
    }

    #[test]
    fn a_line_that_makes_no_sense_is_named() {
        let good = r#"{"op": "reset", "branch": "braid://lake/main", "to": "v1"}"#;
        let refusal = |text: &str| parse(text).unwrap_err().to_string();
        for (bad, named) in [
            ("{", "line 2: the JSON object is incomplete"),
            (r#"{"op": "move"}"#, "line 2: unknown variant `move`"),
            (r#"{"op": "commit", "branch": "braid://lake/main"}"#, "line 2: missing field `message`"),
            (r#"{"op": "reset", "branch": "braid://lake/main/a", "to": "v1"}"#, "no path is allowed here"),
            (
                r#"{"op": "tag", "tag": "braid://lake/v1", "ref": "braid://pond/main"}"#,
                "in repository 'pond'",
            ),
            (r#"{"op": "merge", "source": "dev", "into": "main"}"#, "line 2: 'dev': an address looks like"),
            (
                r#"{"op": "merge", "source": "braid://lake/dev", "into": "main", "strategy": "mine"}"#,
                "unknown variant `mine`",
            ),
            (
                r#"{"op": "reset", "branch": "braid://lake/a", "to": "b", "expect_head": "a"}"#,
                "must be a commit id",
            ),
            (
                r#"{"op": "reset", "branch": "braid://lake/a", "to": "b", "expect_head": null}"#,
                "expected a string",
            ),
            (
                r#"{"op": "tag", "tag": "braid://lake/a", "ref": "b", "expect_head": "1234567"}"#,
                "unknown field",
            ),
        ] {
            let said = refusal(&format!("{good}\n{bad}"));
            assert!(said.contains(named), "{named}: {said}");
        }
        assert!(refusal("").contains("1 to 1000 lines, found 0"));
        assert!(refusal(&format!("{good}\n").repeat(1001)).contains("found 1001"));
    }
}
