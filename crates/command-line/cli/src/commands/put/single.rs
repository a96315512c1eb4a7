//! Uploading a single file, or standard input.

use std::io::Seek;
use std::path::Path;

use braid_client::{Body, Client, Object};
use braid_types::erasure::Tombstone;
use braid_types::{Code, Error, ObjectPath, RefExpression};
use tokio::io::AsyncWriteExt;

use super::Put;
use crate::address::BranchTreeAddress;
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{LocalFile, Meter, Outcome, open, send_one, unchanged};

impl Put {
    pub(super) async fn send_stdin(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        self.refuse_for_one_object()?;
        let path = path_of(&self.target.as_typed(&session.client).await?, None)?;
        let body = spooled(session).await?;
        let action = format!("upload to '{path}'");
        self.send_body(session, path, &body, &action).await
    }

    pub(super) async fn send_file(self, session: &mut Session<'_>, size: u64) -> Result<Exit, Failure> {
        self.refuse_for_one_object()?;
        let path = path_of(&self.target.as_typed(&session.client).await?, Some(self.source()))?;
        let action = format!("upload '{}'", self.source().display());
        let file = LocalFile { path: self.source().to_owned(), size, follow: true };
        let opened = open(file).await.map_err(|error| error.into_failure(&action))?;
        self.send_body(session, path, &opened.body(), &action).await
    }

    async fn send_body(
        &self,
        session: &mut Session<'_>,
        path: ObjectPath,
        body: &Body,
        action: &str,
    ) -> Result<Exit, Failure> {
        self.check_branch(&session.client).await?;
        if let Some(skipped) = self.skip(&session.client, &path, body).await? {
            session.console.report(&skipped).await?;
            return Ok(Exit::Done);
        }
        if self.dry_run {
            let sent = Outcome::Done { path: path.to_string(), size: body.size() };
            session.console.show(&sent.planned("upload")).await?;
            return Ok(Exit::Done);
        }
        let meter = Meter::start(session.console, Some(body.size()));
        let sending = self.sending(&session.client, meter);
        let sent = Box::pin(send_one(&sending, path, body, None)).await;
        report(sent.map_err(|error| error.into_failure(action))?, session.console).await
    }

    /// Returns the outcome of a single object that need not be uploaded. Checks before any data is sent.
    ///
    /// # Errors
    /// `precondition_failed` if an object exists and must not, and `data_not_found` if an unchanged one was erased.
    async fn skip(
        &self,
        client: &Client,
        path: &ObjectPath,
        body: &Body,
    ) -> Result<Option<Outcome>, Failure> {
        if !self.changed && !self.if_absent {
            return Ok(None);
        }
        let reference = RefExpression::parse(self.target.reference.as_str())?;
        let entry = match client.stat_object(&self.target.repository, &reference, path).await {
            Ok(object) => object.entry,
            Err(error) if error.code() == Code::ObjectNotFound => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        if self.if_absent {
            let message = format!("an object already exists at '{path}'");
            return Err(Error::new(Code::PreconditionFailed, path.as_str(), message).into());
        }
        let is_same = entry.size == body.size()
            && body.has_checksum(&entry.checksum).await.map_err(Failure::local("read the data to upload"))?;
        Ok(is_same.then(|| unchanged(path, Tombstone::of_address(&entry.address))).transpose()?)
    }

    fn refuse_for_one_object(&self) -> Result<(), Failure> {
        let options = match (self.filters.is_empty(), self.delete) {
            (true, false) => return Ok(()),
            (true, true) => "--delete is",
            (false, _) => "--exclude and --include are",
        };
        let shown = self.source().display();
        Err(Failure::Usage(format!("{options} for folders, and '{shown}' is a single file")))
    }
}

async fn report(object: Object, console: &mut Console) -> Result<Exit, Failure> {
    console.bar.finish_and_clear();
    let done = Outcome::Done { path: object.path.as_str().to_owned(), size: object.entry.size };
    console.report(&done).await?;
    Ok(Exit::Done)
}

/// Spools standard input to a temporary file: an upload needs its size in advance and may have to restart.
async fn spooled(session: &mut Session<'_>) -> Result<Body, Failure> {
    let file = tempfile::tempfile().map_err(Failure::local("create a temporary file"))?;
    let mut spool = tokio::fs::File::from_std(file);
    let copied = tokio::io::copy(&mut session.stdin, &mut spool).await;
    copied.map_err(Failure::local("read standard input"))?;
    spool.flush().await.map_err(Failure::local("write a temporary file"))?;
    let mut file = spool.into_std().await;
    file.rewind().map_err(Failure::local("read a temporary file"))?;
    Body::from_file(file).map_err(Failure::local("read a temporary file"))
}

/// Returns the object path for a single file. A file uploaded into a directory keeps its name.
fn path_of(target: &BranchTreeAddress, source: Option<&Path>) -> Result<ObjectPath, Failure> {
    let path = target.path.as_str();
    if !target.is_written_as_directory() {
        return Ok(ObjectPath::new(path)?);
    }
    let Some(source) = source else {
        return Err(Failure::Usage(format!("standard input has no name: give '{target}' a full path")));
    };
    Ok(ObjectPath::new(format!("{path}{}", name_of(source)?))?)
}

/// Returns the name that a file or a folder keeps in a directory.
pub(super) fn name_of(source: &Path) -> Result<&str, Failure> {
    match source.file_name().map(|name| name.to_str()) {
        Some(Some(name)) => Ok(name),
        Some(None) => Err(Failure::Unfit(format!("the name of '{}' is not UTF-8", source.display()))),
        None => Err(Failure::Usage(format!("'{}' has no file name: give a full path", source.display()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path(target: &str, source: Option<&str>) -> Result<String, Failure> {
        path_of(&target.parse().unwrap(), source.map(Path::new)).map(|path| path.as_str().to_owned())
    }

    #[test]
    fn directories_take_the_name_of_the_file() {
        assert_eq!(path("braid://lake/main/a/b", Some("x/c")).unwrap(), "a/b");
        assert_eq!(path("braid://lake/main/a/", Some("x/c")).unwrap(), "a/c");
        assert_eq!(path("braid://lake/main", Some("c")).unwrap(), "c");
        assert!(matches!(path("braid://lake/main/a/", None), Err(Failure::Usage(_))));
        assert!(matches!(path("braid://lake/main/a/", Some("..")), Err(Failure::Usage(_))));
    }
}
