//! Objects and folders as one ZIP file, which is written while it is sent.

use std::io::{self, Write};
use std::sync::Arc;

use axum::body::Body;
use axum::response::IntoResponse;
use braid_gateway::BoundService;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{Code, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result, Time};
use braid_wire::{GetUsage, ListObjects, StatObject};
use bytes::Bytes;
use futures::{Stream, TryStreamExt};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use parking_lot::Mutex;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use crate::fields::invalid;
use crate::format::number;
use crate::link::encoded;
use crate::place::parent;
use crate::visit::{Answer, Visit};

/// Maximum number of objects. Their names stay in memory until the archive ends.
const OBJECTS: u64 = 50_000;

struct Archive {
    service: BoundService,
    repository: RepositoryName,
    reference: RefExpression,
    /// The folder that names are relative to.
    folder: String,
}

/// What the writer has written since it was last taken.
#[derive(Clone, Default)]
struct Written(Arc<Mutex<Vec<u8>>>);

pub(crate) async fn of_folder(visit: &Visit) -> Answer {
    send(visit, vec![visit.query.get("path").to_owned()]).await
}

pub(crate) async fn of_selection(visit: &Visit) -> Answer {
    send(visit, visit.form.selection()?).await
}

async fn send(visit: &Visit, selection: Vec<String>) -> Answer {
    let (place, folder) = (visit.place().await?, visit.query.get("path").to_owned());
    let (repository, reference) = (visit.repository().clone(), place.reference.clone());
    if let Some(path) = selection.iter().find(|path| !place.may_on(Action::ReadObject, path)) {
        return Err(Error::new(
            Code::PermissionDenied,
            path,
            format!("you may not read all of '{path}': select less"),
        ));
    }
    let name = Some(folder[parent(&folder).len()..].trim_end_matches('/')).filter(|name| !name.is_empty());
    let disposition =
        format!("attachment; filename*=UTF-8''{}.zip", encoded(name.unwrap_or(repository.as_str())));
    let archive = Archive { service: visit.service.clone(), repository, reference, folder };
    let paths = archive.paths(selection).await?;
    Ok((
        [(CONTENT_TYPE, "application/zip".to_owned()), (CONTENT_DISPOSITION, disposition)],
        Body::from_stream(archive.write(paths)),
    )
        .into_response())
}

impl Archive {
    /// Returns the objects of a selection, sorted.
    async fn paths(&self, selection: Vec<String>) -> Result<Vec<String>> {
        let (mut paths, mut count) = (Vec::new(), 0);
        for path in selection {
            if !path.is_empty() && !path.ends_with('/') {
                paths.push(path);
                continue;
            }
            let (repository, reference, prefix) =
                (self.repository.clone(), self.reference.clone(), PathPrefix::new(path)?);
            let usage = GetUsage {
                repository: repository.clone(),
                reference: reference.clone(),
                prefix: prefix.clone(),
            };
            count += self.service.call(Service::get_usage, usage).await?.objects;
            if count > OBJECTS {
                return Err(invalid(format!(
                    "an archive holds at most {} objects: select less, or use `braid get`",
                    number(OBJECTS)
                )));
            }
            let mut list = ListObjects {
                repository,
                reference,
                prefix,
                delimiter: None,
                after: None,
                page_size: None,
                page_token: None,
            };
            loop {
                let page = self.service.call(Service::list_objects_in_place, list.clone()).await?;
                page.items.visit(0..page.items.count(), &mut |item| paths.push(item.name().to_owned()))?;
                let Some(after) = page.next_after()? else { break };
                list.after = Some(PathPrefix::new(after)?);
            }
        }
        paths.retain(|path| *path != self.folder);
        paths.sort();
        paths.dedup();
        Ok(paths)
    }

    /// A failure breaks the response off, so that no browser keeps a part as the whole.
    fn write(self, paths: Vec<String>) -> impl Stream<Item = Result<Bytes>> {
        let broken = |error: &dyn std::error::Error| {
            Error::new(Code::Internal, "", format!("the archive cannot be written: {error}"))
        };
        async_stream::try_stream! {
            let written = Written::default();
            let mut zip = ZipWriter::new_stream(written.clone());
            for path in &paths {
                let mut name = entry_name(path.strip_prefix(&self.folder).unwrap_or(path));
                if path.ends_with('/') {
                    zip.add_directory(name, SimpleFileOptions::default()).map_err(|error| broken(&error))?;
                    continue;
                }
                let folder = format!("{path}/");
                if paths.get(paths.partition_point(|other| *other < folder)).is_some_and(|next| next.starts_with(&folder)) {
                    name.push_str(" (object)");
                }
                let (repository, reference) = (self.repository.clone(), self.reference.clone());
                let asked = StatObject { repository, reference, path: ObjectPath::existing(path)? };
                let data = self.service.call(Service::read_object, asked).await?;
                let options = SimpleFileOptions::default()
                    .compression_method(CompressionMethod::Stored)
                    .last_modified_time(date(data.object.entry.mtime).unwrap_or_default())
                    .large_file(data.object.entry.size >= u32::MAX.into());
                zip.start_file(name, options).map_err(|error| broken(&error))?;
                let mut chunks = data.read(None).await.map_err(|error| error.about(path))?;
                while let Some(chunk) = chunks.try_next().await.map_err(|error| error.about(path))? {
                    zip.write_all(&chunk).map_err(|error| broken(&error))?;
                    yield written.take();
                }
            }
            zip.finish().map_err(|error| broken(&error))?;
            yield written.take();
        }
    }
}

fn date(time: Time) -> Option<DateTime> {
    let text = time.whole_seconds().to_string();
    let part = |at: usize| text.get(at..at + 2)?.parse().ok();
    DateTime::from_date_and_time(
        text.get(..4)?.parse().ok()?,
        part(5)?,
        part(8)?,
        part(11)?,
        part(14)?,
        part(17)?,
    )
    .ok()
}

/// Returns a name that stays below the folder into which the archive is unpacked.
fn entry_name(path: &str) -> String {
    let name = |name: &str| match name {
        "" => "%2F".to_owned(),
        "." | ".." => name.replace('.', "%2E"),
        _ => name.replace('\\', "%5C").replace('\0', "%00"),
    };
    path.strip_suffix('/').unwrap_or(path).split('/').map(name).collect::<Vec<_>>().join("/")
}

impl Written {
    fn take(&self) -> Bytes {
        std::mem::take(&mut *self.0.lock()).into()
    }
}

impl Write for Written {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_leaves_the_folder() {
        assert_eq!(entry_name("/a/../..\\b/./c.d"), "%2F/a/%2E%2E/..%5Cb/%2E/c.d");
    }
}
