//! `log`: history.

use braid_client::Log as LogRequest;
use braid_types::{ObjectPath, PathPrefix, Time};
use clap::Args;
use futures::StreamExt;
use futures::future::try_join_all;

use crate::address::typed::meant_path;
use crate::address::{NamedRef, TreeAddress};
use crate::arguments::time;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::CommitView;

/// Arguments of `log`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid log braid://lake/main -n 10
  braid log braid://lake/main/data/a.csv
  braid log braid://lake/main --since 2026-01-01 --first-parent
  braid log braid://lake/main --path data/a.csv --prefix logs/
  braid log braid://lake/main -- data/a.csv logs
  braid log labels.csv                          in a working copy")]
pub struct Log {
    /// braid://repository/ref; with a path, only the commits that changed that object or directory
    at: TreeAddress,

    /// Maximum number of commits
    #[arg(long, short = 'n', value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,

    /// Follow only the first parent of merge commits
    #[arg(long)]
    first_parent: bool,

    /// Only commits at or after this time, such as 2026-01-31 or 2026-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", value_parser = time)]
    since: Option<Time>,

    /// Last commit to show; its ancestors are left out, and no others
    #[arg(long, value_name = "REF")]
    stop_at: Option<NamedRef>,

    /// Only commits that changed this object, or else this directory (repeatable)
    #[arg(long, value_name = "PATH", value_parser = path, allow_hyphen_values = true)]
    path: Vec<ObjectPath>,

    /// Only commits that changed a path that begins with this (repeatable)
    #[arg(long, value_name = "PREFIX", value_parser = prefix, allow_hyphen_values = true)]
    prefix: Vec<PathPrefix>,

    /// Only commits that changed one of these objects or directories
    #[arg(last = true, value_name = "PATH", value_parser = path)]
    changed: Vec<ObjectPath>,
}

fn path(text: &str) -> Result<ObjectPath, braid_types::Error> {
    ObjectPath::existing(text)
}

fn prefix(text: &str) -> Result<PathPrefix, braid_types::Error> {
    PathPrefix::new(text)
}

impl Log {
    pub(crate) async fn run(mut self, session: Session<'_>) -> Result<Exit, Failure> {
        let stop_at = NamedRef::optional(self.stop_at, &self.at.repository)?;
        if !self.at.path.is_empty() {
            self.changed.push(ObjectPath::existing(self.at.path.as_str())?);
        }
        let paths = self.path.iter().chain(&self.changed).map(ObjectPath::as_str);
        let named: Vec<String> =
            paths.chain(self.prefix.iter().map(PathPrefix::as_str)).map(|path| format!("'{path}'")).collect();
        let places = self
            .path
            .iter()
            .map(|path| Ok(TreeAddress { path: PathPrefix::new(path.as_str())?, ..self.at.clone() }));
        let places: Vec<_> = places.collect::<Result<_, braid_types::Error>>()?;
        let meant = try_join_all(places.chunks(1).map(|place| meant_path(&session.client, place))).await?;
        for (typed, meant) in std::mem::take(&mut self.path).into_iter().zip(meant) {
            match meant.as_str() == typed.as_str() {
                true => self.path.push(typed),
                false => self.prefix.push(meant),
            }
        }
        for path in self.changed {
            // A path of the maximum length cannot be a directory.
            self.prefix.extend(PathPrefix::new(format!("{}/", path.as_str().trim_end_matches('/'))));
            self.path.push(path);
        }
        let request = LogRequest {
            repository: self.at.repository,
            reference: self.at.reference,
            limit: self.limit,
            first_parent: self.first_parent,
            since: self.since,
            stop_at,
            after: None,
            paths: self.path,
            prefixes: self.prefix,
        };
        let mut commits = session.client.log(request);
        let mut is_empty = true;
        while let Some(commit) = commits.next().await {
            session.console.show(&CommitView::from(commit?)).await?;
            is_empty = false;
        }
        if is_empty {
            session.console.note(nothing_found(&named, self.since));
        }
        Ok(Exit::Done)
    }
}

fn nothing_found(paths: &[String], since: Option<Time>) -> String {
    let since = since.map(|time| format!(" since {time}")).unwrap_or_default();
    match paths {
        [] => format!("there is no commit{since}"),
        _ => format!(
            "no commit{since} changed {}; paths begin at the top of the repository",
            paths.join(" or ")
        ),
    }
}
