//! Uploading several files into one directory, each under its own name.

use std::collections::BTreeMap;
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use braid_client::Client;
use braid_types::{ObjectPath, PathPrefix};

use super::Put;
use super::single::name_of;
use super::sources::Sources;
use crate::address::directory;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{GitIgnored, LocalFile, Meter, Tally, send_files};

impl Put {
    pub(super) async fn send_several(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        self.refuse_for_several()?;
        let Sources { taken, skipped } = self.sort_sources()?;
        let files = self.place_files(taken, &directory(&self.target.path)?)?;
        self.check_branch(&session.client).await?;
        self.check_directory(&session.client).await?;
        let mut tally = Tally::new("uploaded").dry_run(self.dry_run);
        for outcome in skipped {
            tally.take(outcome, session.console).await?;
        }
        if !self.allow_ignored
            && let Some(found) =
                GitIgnored::of_files(&self.sending(&session.client, Meter::hidden()), &files).await?
        {
            found.confirm(self.dry_run, session).await?;
        }
        let bytes = files.iter().map(|(_, file)| file.size).sum();
        let sending = self.sending(&session.client, Meter::start(session.console, Some(bytes)));
        if !self.dry_run {
            self.prepare_for_interrupt(session, &sending.log);
        }
        let sent = send_files(&sending, files, &mut tally, session.console).await;
        sent.inspect_err(|_| tally.break_off(session.console))?;
        self.filters.warn_of_unmatched(session.console);
        tally.finish(session.console).await
    }

    /// Refuses a target that one of the files alone would take for its own name.
    async fn check_directory(&self, client: &Client) -> Result<(), Failure> {
        if self.target.as_typed(client).await?.is_written_as_directory() {
            return Ok(());
        }
        let target = self.target.read()?;
        Err(Failure::Usage(match target.has_object(client).await {
            Ok(true) => format!("'{target}' is an object, and several sources need a directory"),
            _ => format!("several sources need a directory: write '{target}/' with its slash"),
        }))
    }

    fn refuse_for_several(&self) -> Result<(), Failure> {
        let given = [
            ("--if-etag", self.if_etag.is_some()),
            ("--if-generation", self.if_generation.is_some()),
            ("--delete", self.delete),
            ("'-'", self.sources.iter().any(|source| source.as_os_str() == "-")),
        ];
        match given.into_iter().find(|(_, is_given)| *is_given) {
            Some((what, _)) => Err(Failure::Usage(format!(
                "{what} needs a single source, and {} were given",
                self.sources.len()
            ))),
            None => Ok(()),
        }
    }

    /// Returns the selected files with the paths that they get.
    fn place_files(
        &self,
        sources: Vec<(PathBuf, Metadata)>,
        prefix: &PathPrefix,
    ) -> Result<Vec<(ObjectPath, LocalFile)>, Failure> {
        let (filter, mut files, mut names) = (self.filters.filter(), Vec::new(), BTreeMap::new());
        for (source, found) in sources {
            if found.is_dir() {
                match name_of(&source) {
                    Ok(name) if !filter.accepts(name) && !filter.may_include() => continue,
                    _ => return Err(self.refuse_folder(&source)),
                }
            }
            let name = name_of(&source)?;
            if let Some(other) = names.insert(name.to_owned(), source.clone()) {
                return Err(Failure::Usage(format!(
                    "'{}' and '{}' would both become '{prefix}{name}'",
                    other.display(),
                    source.display()
                )));
            }
            if filter.accepts(name) {
                let path = ObjectPath::new(format!("{prefix}{name}"))?;
                files.push((path, LocalFile { path: source, size: found.len(), follow: true }));
            }
        }
        Ok(files)
    }

    /// Alone, a folder loses its name. If it kept it in company, a pattern would put it elsewhere whenever it is the only match.
    fn refuse_folder(&self, folder: &Path) -> Failure {
        let parent = folder.parent().filter(|parent| !parent.as_os_str().is_empty());
        Failure::Usage(format!(
            "'{}' is a folder, which must be the only source, so nothing was uploaded. To keep its name, upload the folder \
             around it: `braid put {} {}`; --exclude and --include choose among its files",
            folder.display(),
            parent.unwrap_or(Path::new(".")).display(),
            self.target
        ))
    }
}
