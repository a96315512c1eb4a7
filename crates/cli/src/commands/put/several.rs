//! Uploading several files and folders into one directory, each under its own name.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use braid_types::{ObjectPath, PathPrefix};

use super::Put;
use super::single::name_of;
use crate::address::directory;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{LocalFile, Meter, Tally, send_all, send_files};

/// The sources, with the paths that they get.
#[derive(Default)]
struct Sources<'a> {
    files: Vec<(ObjectPath, LocalFile)>,
    folders: Vec<(PathPrefix, &'a Path)>,
}

impl Put {
    pub(super) async fn send_several(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        self.refuse_for_several()?;
        let Sources { files, folders } = self.sort_sources()?;
        let target = self.target.read()?;
        if !target.is_written_as_directory() && target.has_object(&session.client).await == Ok(true) {
            return Err(Failure::Usage(format!(
                "'{target}' is an object, and several sources need a directory"
            )));
        }
        self.check_branch(&session.client).await?;
        let selection = self.selection();
        for (prefix, folder) in &folders {
            Box::pin(self.warn_of_git(folder, prefix, session)).await?;
        }
        let bytes = folders.is_empty().then(|| files.iter().map(|(_, file)| file.size).sum());
        let sending = self.sending(&session.client, Meter::start(session.console, bytes));
        if !self.dry_run {
            self.prepare_for_interrupt(session, &sending.log);
        }
        let mut tally = Tally::new("uploaded").dry_run(self.dry_run);
        let sent = async {
            send_files(&sending, files, &mut tally, session.console).await?;
            for (prefix, folder) in &folders {
                send_all(&sending, folder, &selection, prefix, &mut tally, session.console).await?;
            }
            Ok(())
        };
        sent.await.inspect_err(|_: &Failure| tally.break_off(session.console))?;
        self.filters.warn_of_unmatched(session.console);
        tally.finish(session.console).await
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

    /// Looks at all sources, so that a wrong one is refused before anything is uploaded.
    fn sort_sources(&self) -> Result<Sources<'_>, Failure> {
        let (prefix, filter) = (directory(&self.target.path)?, self.filters.filter());
        let (mut sources, mut names) = (Sources::default(), BTreeMap::new());
        for source in &self.sources {
            let (name, shown) = (name_of(source)?, source.display());
            if let Some(other) = names.insert(name, source) {
                return Err(Failure::Usage(format!(
                    "'{}' and '{shown}' would both become '{prefix}{name}'",
                    other.display()
                )));
            }
            let found = fs::metadata(source).map_err(Failure::local(format!("read '{shown}'")))?;
            if found.is_dir() {
                sources.folders.push((PathPrefix::new(format!("{prefix}{name}/"))?, source));
            } else if !found.is_file() {
                return Err(Failure::Unfit(format!("'{shown}' is neither a file nor a folder")));
            } else if filter.accepts(name) {
                let file = LocalFile { path: source.clone(), size: found.len(), follow: true };
                sources.files.push((ObjectPath::new(format!("{prefix}{name}"))?, file));
            }
        }
        Ok(sources)
    }
}
