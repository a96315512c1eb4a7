//! `attr`: attributes of objects, directories, branches and commits.

use std::collections::BTreeMap;
use std::fmt;

use braid_client::{Client, EditAttributes, EditRefAttributes, GetRefAttributes, ListItem, ListObjects};
use braid_types::{Attribute, AttributeEdit, BranchName, Code, Error, ObjectPath};
use clap::{Args, Subcommand};
use serde::Serialize;

use crate::address::TreeAddress;
use crate::arguments::{Pair, map, not_blank, pair};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Plain;

/// Get, set, remove and list attributes
#[derive(Debug, Args)]
pub struct Attr {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Print the value of an attribute
    #[command(after_help = "Example:
  braid attr get braid://lake/main/cat.png label")]
    Get {
        /// An object, a directory with its final slash, a branch or a commit
        address: TreeAddress,
        /// The attribute's name
        name: String,
    },
    /// Set attributes, and leave the others
    #[command(after_help = "Examples:
  braid attr set braid://lake/main/cat.png label=cat score.number=0.93 seen.time=2026-01-31
  braid attr set braid://lake/main/cat.png state=done --if state:open
  braid attr set braid://lake/main/images/ 'owners.json=[1, 2]'
  braid attr set braid://lake/main purpose=production    # the branch
  braid attr set braid://lake/main@ tests=passed         # its last commit

Attributes of objects and directories are staged and committed as other changes are.")]
    Set {
        /// An object, a directory with its final slash, a branch or a commit
        address: TreeAddress,
        /// NAME=TEXT, NAME.number=…, NAME.time=… or NAME.json=…
        #[arg(required = true, value_name = "NAME=VALUE", value_parser = pair)]
        pairs: Vec<Pair>,
        /// Only if the object matches this query, as for `braid find`
        #[arg(long = "if", value_name = "QUERY", value_parser = not_blank, allow_hyphen_values = true)]
        condition: Option<String>,
    },
    /// Remove attributes
    #[command(after_help = "Example:
  braid attr rm braid://lake/main/cat.png score 'tag.*'")]
    Rm {
        /// An object, a directory with its final slash, a branch or a commit
        address: TreeAddress,
        /// Their names; a final * stands for any text
        #[arg(required = true)]
        names: Vec<String>,
        /// Only if the object matches this query, as for `braid find`
        #[arg(long = "if", value_name = "QUERY", value_parser = not_blank, allow_hyphen_values = true)]
        condition: Option<String>,
    },
    /// List attributes
    #[command(after_help = "Example:
  braid attr ls braid://lake/v1.0/cat.png")]
    Ls {
        /// An object, a directory with its final slash, a branch or a commit
        address: TreeAddress,
    },
}

type Attributes = BTreeMap<String, String>;

#[derive(Serialize)]
struct AttributeLine {
    name: String,
    #[serde(rename = "type")]
    kind: &'static str,
    value: String,
}

impl fmt::Display for AttributeLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<6}  {} = {}", self.kind, Plain(&self.name), Plain(&self.value))
    }
}

/// The value alone. A pipe or a file gets it as it is.
#[derive(Serialize)]
#[serde(transparent)]
struct ValueLine {
    line: AttributeLine,
    #[serde(skip)]
    is_for_terminal: bool,
}

impl fmt::Display for ValueLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_for_terminal { Plain(&self.line.value).fmt(f) } else { f.write_str(&self.line.value) }
    }
}

impl Attr {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let Session { client, console, .. } = session;
        let (address, edit, condition) = match self.action {
            Action::Get { address, name } => {
                let found = lines(read(&client, &address).await?)
                    .find(|line| line.name == Attribute::of(&name, "").name);
                let missing = || {
                    Error::new(Code::SettingNotFound, &name, format!("{address} has no attribute '{name}'"))
                };
                let value = ValueLine { line: found.ok_or_else(missing)?, is_for_terminal: console.by_line };
                console.show(&value).await?;
                return Ok(Exit::Done);
            }
            Action::Ls { address } => {
                for line in lines(read(&client, &address).await?) {
                    console.show(&line).await?;
                }
                return Ok(Exit::Done);
            }
            Action::Set { address, pairs, condition } => {
                (address, AttributeEdit { set: map(pairs), remove: Vec::new() }, condition)
            }
            Action::Rm { address, names, condition } => {
                (address, AttributeEdit { set: Attributes::new(), remove: names }, condition)
            }
        };
        for line in lines(write(&client, address, edit, condition).await?) {
            console.report(&line).await?;
        }
        Ok(Exit::Done)
    }
}

fn lines(attributes: Attributes) -> impl Iterator<Item = AttributeLine> {
    attributes.into_iter().map(|(key, value)| {
        let Attribute { name, kind, .. } = Attribute::of(&key, &value);
        AttributeLine { name: name.into(), kind: kind.name(), value }
    })
}

async fn read(client: &Client, address: &TreeAddress) -> Result<Attributes, Error> {
    let TreeAddress { repository, reference, path } = address.clone();
    if path.is_empty() {
        return Ok(client.get_ref_attributes(GetRefAttributes { repository, reference }).await?.entries);
    }
    if !path.as_str().ends_with('/') {
        return Ok(client
            .stat_object(&repository, &reference, &ObjectPath::existing(path.as_str())?)
            .await?
            .entry
            .metadata);
    }
    let first = ListObjects {
        repository,
        reference,
        prefix: path.clone(),
        delimiter: None,
        after: None,
        page_size: Some(1),
        page_token: None,
    };
    match client.list_objects(first).await?.items.pop() {
        Some(ListItem::Object(marker)) if marker.path.as_str() == path.as_str() => Ok(marker.entry.metadata),
        Some(_) => Ok(Attributes::new()),
        None => {
            Err(Error::new(Code::ObjectNotFound, path.as_str(), format!("there is no directory {address}")))
        }
    }
}

async fn write(
    client: &Client,
    address: TreeAddress,
    edit: AttributeEdit,
    if_matches: Option<String>,
) -> Result<Attributes, Failure> {
    if address.path.as_str().ends_with('/')
        && read(client, &address).await?.is_empty()
        && edit.set.is_empty()
        && if_matches.is_none()
    {
        return Ok(Attributes::new());
    }
    let TreeAddress { repository, reference, path } = address;
    if path.is_empty() {
        if if_matches.is_some() {
            return Err(Failure::Usage("--if needs an object or a directory".into()));
        }
        return Ok(client
            .edit_ref_attributes(EditRefAttributes { repository, reference, edit })
            .await?
            .entries);
    }
    let branch = BranchName::new(reference.text()).map_err(|_| {
        Failure::Usage(format!("objects can be changed only on a branch, not at '{reference}'"))
    })?;
    let path = ObjectPath::existing(path.as_str())?;
    Ok(client
        .edit_attributes(EditAttributes { repository, branch, path, edit, if_matches })
        .await?
        .entry
        .metadata)
}
