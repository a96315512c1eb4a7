//! Listings of directories.

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use braid_metadata::{Batches, FilesRequests, Service};
use braid_types::{Error, Time};
use braid_wire::{FileStatus, GetFileStatus, ListDirectory};
use futures::{StreamExt, TryStreamExt, stream};
use http::header::CONTENT_TYPE;

use super::location::HdfsTarget;
use super::status::{Status, directory};
use super::{Answer, Call};

/// Number of entries in a batch, as in HDFS. A longer listing is streamed.
const BATCH: usize = 1000;

const ALL_START: &str = r#"{"FileStatuses":{"FileStatus":["#;
const ALL_END: &str = "]}}";

/// The first entries of a directory, and the rest.
struct Listing {
    first: Vec<FileStatus>,
    /// `None` if there are no more than a batch.
    rest: Option<Batches<FileStatus>>,
    writer: Writer,
}

struct Writer {
    /// Length of what the paths of the entries begin with.
    prefix: usize,
    user: String,
    is_hadoop: bool,
}

impl Writer {
    /// Writes entries after `text`, with commas between them. A listed file has no name.
    fn write(&self, text: &str, entries: &[FileStatus]) -> Vec<u8> {
        let mut out = Vec::with_capacity(200 * entries.len() + 100);
        out.extend(text.as_bytes());
        for (index, entry) in entries.iter().enumerate() {
            out.extend((index > 0).then_some(b','));
            let name = entry.path.get(self.prefix..).unwrap_or_default();
            // Hadoop would take what precedes a colon for the scheme of a URI.
            let relative = (self.is_hadoop && name.contains(':')).then(|| format!("./{name}"));
            let status = Status::new(entry, relative.as_deref().unwrap_or(name), &self.user);
            serde_json::to_writer(&mut out, &status).expect("a status is JSON");
        }
        out
    }
}

impl Call {
    pub(super) async fn list(&self) -> Answer {
        let Listing { first, rest, writer } = self.listing("").await?;
        let mut start = writer.write(ALL_START, &first);
        let Some(rest) = rest else {
            start.extend(ALL_END.as_bytes());
            return Ok(as_json(start.into()));
        };
        // An error ends the connection, so that no client takes a part for the whole.
        let rest = rest.map_ok(move |entries| writer.write(",", &entries));
        Ok(as_json(Body::from_stream(
            stream::iter([Ok(start)]).chain(rest).chain(stream::iter([Ok(ALL_END.into())])),
        )))
    }

    pub(super) async fn list_batch(&self) -> Answer {
        let Listing { first, writer, .. } =
            self.listing(self.query.text("startafter").unwrap_or_default().trim_start_matches("./")).await?;
        let (batch, rest) = first.split_at(first.len().min(BATCH));
        let mut body =
            writer.write(&format!(r#"{{"DirectoryListing":{{"partialListing":{ALL_START}"#), batch);
        body.extend(format!(r#"{ALL_END},"remainingEntries":{}}}}}"#, rest.len()).as_bytes());
        Ok(as_json(body.into()))
    }

    async fn listing(&self, after: &str) -> Result<Listing, Error> {
        let names = match self.location.place()? {
            HdfsTarget::InRef(GetFileStatus { repository, reference, path, .. }) => {
                let (prefix, request) =
                    (path.prefix().len(), ListDirectory::new(repository, reference, path, after));
                return self.begun(self.service.call(Service::list_directory, request).await?, prefix).await;
            }
            HdfsTarget::Root => {
                self.service
                    .repositories("")
                    .map_ok(|found| directory(found.name.to_string(), found.created_at))
                    .try_collect()
                    .await
            }
            HdfsTarget::Repository(name) => {
                self.service
                    .branches(&name, "")
                    .map_ok(|found| directory(found.name.to_string(), Time::default()))
                    .try_collect()
                    .await
            }
        };
        let mut names: Vec<FileStatus> = names?;
        names.retain(|entry| entry.path.as_str() > after);
        self.begun(stream::iter([Ok(names)]).boxed(), 0).await
    }

    async fn begun(&self, mut batches: Batches<FileStatus>, prefix: usize) -> Result<Listing, Error> {
        let (mut first, writer) =
            (Vec::new(), Writer { prefix, user: self.user().to_owned(), is_hadoop: self.is_hadoop });
        while let Some(entries) = batches.try_next().await? {
            first.extend(entries);
            if first.len() > BATCH {
                return Ok(Listing { first, rest: Some(batches), writer });
            }
        }
        Ok(Listing { first, rest: None, writer })
    }
}

pub(super) fn as_json(body: Body) -> Response {
    ([(CONTENT_TYPE, "application/json")], body).into_response()
}
