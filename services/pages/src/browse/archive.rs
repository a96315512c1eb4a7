//! Objects and folders as one ZIP file, which is written while it is sent. It holds the data that was listed at its start, or
//! it breaks off. Erased objects are left out, which a page says before and a file in the archive afterwards.

use std::io::{self, Write};
use std::sync::Arc;

use askama::Template;
use axum::body::Body;
use axum::response::IntoResponse;
use braid_gateway::BoundService;
use braid_ignores::Own;
use braid_metadata::{ObjectData, Service};
use braid_policy::Action;
use braid_preview::one_line;
use braid_resources::memory_budget::{Reservation, budget};
use braid_resources::shares::Tenant;
use braid_types::{Code, Error, ObjectPath, RefExpression, RepositoryName, Result, Time};
use braid_wire::{StatObject, StatObjects};
use bytes::Bytes;
use futures::future::try_join_all;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, TryStreamExt};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use parking_lot::Mutex;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use crate::fields::invalid;
use crate::format::{counted, number};
use crate::link::{Link, encoded};
use crate::listing::{Listed, objects_below};
use crate::place::{by_id, parent};
use crate::shown_state::digest_of;
use crate::visit::{Answer, ROWS, Visit, unless};

/// Maximum number of objects. Their names stay in memory until the archive ends.
const OBJECTS: usize = 50_000;

/// Number of bytes that are compressed before other tasks get a turn.
const PIECE_BYTES: usize = 64 << 10;

/// The most objects that are read concurrently, and the most bytes that they have together. A larger object is streamed alone.
const GROUP_OBJECTS: usize = 16;
const GROUP_BYTES: u64 = 4 << 20;

/// The file that names the erased objects.
struct Note {
    name: String,
    text: String,
}

#[derive(Template)]
#[template(path = "archive.html")]
struct ErasedPage<'a> {
    count: String,
    paths: Vec<String>,
    /// Number of erased objects beyond `paths`.
    more: usize,
    note: &'a str,
    /// The selection, encoded; empty for a whole folder.
    items: Vec<&'a str>,
    action: Link,
    back: Link,
}

struct Archive {
    service: BoundService,
    repository: RepositoryName,
    /// Where an object is looked for, in order.
    references: Vec<RefExpression>,
    /// The folder that names are relative to.
    folder: String,
    /// The user whose share of the memory the groups take.
    tenant: Tenant,
}

/// The data of an object.
struct EntryData {
    mtime: Time,
    chunks: BoxStream<'static, Result<Bytes>>,
}

/// Some objects in a row.
struct OpenedGroup {
    /// `None` for the marker of a folder.
    entries: Vec<Option<EntryData>>,
    _memory: Option<Reservation>,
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
    let repository = visit.repository().clone();
    if let Some(path) = selection.iter().find(|path| !place.may_on(Action::ReadObject, path)) {
        return Err(Error::new(
            Code::PermissionDenied,
            path,
            match path.is_empty() {
                true => "you may not read all of this version: select a folder".to_owned(),
                false => format!("you may not read all of '{path}': select less"),
            },
        ));
    }
    let name = Some(folder[parent(&folder).len()..].trim_end_matches('/')).filter(|name| !name.is_empty());
    let disposition =
        format!("attachment; filename*=UTF-8''{}.zip", encoded(name.unwrap_or(repository.as_str())));
    let mut references = vec![by_id(place.commit)];
    if place.branch.is_some() {
        references.insert(0, place.reference.clone());
    }
    let mut objects = list(visit, &references[0], &selection).await?;
    // Each folder is listed from a snapshot of its own. If none has changed by the second time, all were like that at once.
    if place.branch.is_some()
        && selection.len() > 1
        && objects != list(visit, &references[0], &selection).await?
    {
        let message =
            "the selection has changed while it was listed: try again, or download it from a commit";
        return Err(Error::new(Code::PreconditionFailed, "", message));
    }
    objects.retain(|object| object.path != folder);
    let (erased, objects): (Vec<_>, Vec<_>) =
        objects.into_iter().partition(|object| object.tombstone.is_some());
    let note = (!erased.is_empty()).then(|| Note::write(&erased, &objects, &folder));
    if let Some(note) = &note
        && visit.query.get("without") != digest_of(&note.text)
    {
        let page = ErasedPage {
            count: counted(erased.len() as u64, "erased object"),
            paths: erased.iter().take(ROWS).map(|object| one_line(&object.path)).collect(),
            more: erased.len().saturating_sub(ROWS),
            note: &note.name,
            items: visit.form.all("item").collect(),
            action: visit.here_without(&["without"]).with("without", digest_of(&note.text)),
            back: place.path_link(&folder),
        };
        return visit.page("Download as ZIP", &page);
    }
    let tenant = Tenant::new(&visit.service.caller.principal.user, Some(repository.as_str()));
    let archive = Archive { service: visit.service.clone(), repository, references, folder, tenant };
    Ok((
        [(CONTENT_TYPE, "application/zip".to_owned()), (CONTENT_DISPOSITION, disposition)],
        Body::from_stream(archive.write(objects, note)),
    )
        .into_response())
}

/// Returns the objects of a selection, sorted.
async fn list(visit: &Visit, reference: &RefExpression, selection: &[String]) -> Result<Vec<Listed>> {
    let (mut objects, mut paths) = (Vec::<Listed>::new(), Vec::new());
    for path in selection {
        if !path.is_empty() && !path.ends_with('/') {
            paths.push(ObjectPath::existing(path)?);
            continue;
        }
        let Some(found) = objects_below(visit, reference, path, OBJECTS - objects.len()).await? else {
            let most = number(OBJECTS as u64);
            return Err(invalid(format!(
                "an archive holds at most {most} objects: select less, or use `braid get`"
            )));
        };
        objects.extend(found);
    }
    if !paths.is_empty() {
        let (repository, reference) = (visit.repository().clone(), reference.clone());
        let asked = StatObjects { repository, reference, paths: paths.clone() };
        let summaries = visit.call(Service::stat_objects, asked).await?;
        for (path, found) in paths.into_iter().zip(summaries) {
            if found.generation == 0 {
                let message = format!("there is no object '{path}' any more");
                return Err(Error::new(Code::ObjectNotFound, path.as_str(), message));
            }
            objects.push(Listed {
                path: path.into(),
                tombstone: found.tombstone(),
                size: found.size,
                checksum: found.checksum,
            });
        }
    }
    objects.sort();
    objects.dedup();
    Ok(objects)
}

impl Note {
    /// Its name is that of none of the `objects` in the `folder`, also where case is ignored.
    fn write(erased: &[Listed], objects: &[Listed], folder: &str) -> Self {
        let is_taken = |name: &str| {
            let mut tops =
                objects.iter().filter_map(|object| object.path.strip_prefix(folder)?.split('/').next());
            tops.any(|top| top.eq_ignore_ascii_case(name))
        };
        let mut name = "ERASED.txt".to_owned();
        while is_taken(&name) {
            name.insert(0, '_');
        }
        let mut text = "This archive leaves out these objects:\n\n".to_owned();
        for error in erased.iter().filter_map(|object| Some(object.tombstone?.error(&object.path))) {
            text.push_str(&one_line(error.message()));
            text.push('\n');
        }
        Self { name, text }
    }
}

impl Archive {
    /// Opens the data that was listed. If the branch has other data by now, its earlier head may still have it.
    async fn open(&self, listed: &Listed) -> Result<ObjectData> {
        for reference in &self.references {
            let (repository, reference) = (self.repository.clone(), reference.clone());
            let asked = StatObject { repository, reference, path: ObjectPath::existing(&listed.path)? };
            let data = unless(Code::ObjectNotFound, self.service.call(Service::read_object, asked).await)?;
            if let Some(data) = data.filter(|data| listed.has_data_of(&data.object)) {
                return Ok(data);
            }
        }
        let message = format!("'{}' has changed during the download", listed.path);
        Err(Error::new(Code::PreconditionFailed, &listed.path, message))
    }

    async fn open_entry(&self, listed: &Listed, into_memory: bool) -> Result<Option<EntryData>> {
        if listed.path.ends_with('/') {
            return Ok(None);
        }
        let (data, path) = (self.open(listed).await?, listed.path.clone());
        let chunks = data.read(None).await.map_err(|error| error.about(&path))?;
        let mut chunks = chunks.map_err(move |error| error.about(&path)).boxed();
        if into_memory {
            let all: Vec<Bytes> = chunks.try_collect().await?;
            chunks = stream::iter(all).map(Ok).boxed();
        }
        Ok(Some(EntryData { mtime: data.object.entry.mtime, chunks }))
    }

    /// Opens the first of some objects, and more if they are small and memory is free. Those are read to their ends, so that no
    /// request waits for a slow browser.
    async fn open_group(&self, objects: &[Listed]) -> Result<OpenedGroup> {
        let group = &objects[..count_grouped(objects)];
        let bytes = group.iter().map(|object| object.size).sum::<u64>();
        let memory = match group.len() > 1 {
            true => self.tenant.scope(async { budget().downloads.try_reserve(bytes) }).await,
            false => None,
        };
        let mut reads = Vec::new();
        for object in if memory.is_some() { group } else { &objects[..1] } {
            reads.push(self.open_entry(object, memory.is_some()));
        }
        let entries = try_join_all(reads).await?;
        Ok(OpenedGroup { entries, _memory: memory })
    }

    /// Returns the name of an entry, which is one of the sorted `objects`.
    fn name_entry(&self, path: &str, objects: &[Listed]) -> String {
        let name = entry_name(path.strip_prefix(&self.folder).unwrap_or(path));
        if path.ends_with('/') {
            return name + "/";
        }
        let folder = format!("{path}/");
        let behind = objects.partition_point(|other| other.path < folder);
        match objects.get(behind).is_some_and(|next| next.path.starts_with(&folder)) {
            true => name + " (object)",
            false => name,
        }
    }

    /// A failure breaks the response off, so that no browser keeps a part as the whole.
    fn write(self, objects: Vec<Listed>, note: Option<Note>) -> impl Stream<Item = Result<Bytes>> {
        let broken = |error: &dyn std::error::Error| {
            Error::new(Code::Internal, "", format!("the archive cannot be written: {error}"))
        };
        async_stream::try_stream! {
            let written = Written::default();
            let mut zip = ZipWriter::new_stream(written.clone()).set_auto_large_file();
            if let Some(Note { name, text }) = note {
                zip.start_file(name, entry_options()).map_err(|error| broken(&error))?;
                zip.write_all(text.as_bytes()).map_err(|error| broken(&error))?;
            }
            let mut done = 0;
            while done < objects.len() {
                let OpenedGroup { entries, _memory } = self.open_group(&objects[done..]).await?;
                for entry in entries {
                    let (name, size) = (self.name_entry(&objects[done].path, &objects), objects[done].size);
                    done += 1;
                    let Some(EntryData { mtime, mut chunks }) = entry else {
                        // `add_directory` would store it.
                        let options = entry_options().unix_permissions(0o755);
                        zip.start_file(name, options).map_err(|error| broken(&error))?;
                        continue;
                    };
                    let options = entry_options()
                        .last_modified_time(date(mtime).unwrap_or_default())
                        .large_file(size >= u32::MAX.into());
                    zip.start_file(name, options).map_err(|error| broken(&error))?;
                    while let Some(chunk) = chunks.try_next().await? {
                        for piece in chunk.chunks(PIECE_BYTES) {
                            zip.write_all(piece).map_err(|error| broken(&error))?;
                            yield written.take();
                            tokio::task::yield_now().await;
                        }
                    }
                }
            }
            zip.finish().map_err(|error| broken(&error))?;
            yield written.take();
        }
    }
}

/// Returns how many of the first objects fit into a group.
fn count_grouped(objects: &[Listed]) -> usize {
    let mut bytes = 0_u64;
    let fits = |object: &&Listed| {
        bytes = bytes.saturating_add(object.size);
        bytes <= GROUP_BYTES
    };
    objects.iter().take(GROUP_OBJECTS).take_while(fits).count()
}

/// An entry's size follows its data, so a reader of a stream, such as Java's, finds the end only of one that is deflated.
fn entry_options() -> SimpleFileOptions {
    SimpleFileOptions::default().compression_method(CompressionMethod::Deflated).compression_level(Some(1))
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

/// Returns a name that stays below the folder into which the archive is unpacked, and replaces no file of Braid's own there.
fn entry_name(path: &str) -> String {
    let name = |name: &str| match name {
        "" => "%2F".to_owned(),
        "." | ".." => name.replace('.', "%2E"),
        _ if Own::of_name(name).is_some() => name.replacen('.', "%2E", 1),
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

    #[test]
    fn the_note_takes_the_name_of_no_object() {
        let listed =
            |path: &str| Listed { path: path.to_owned(), size: 0, checksum: String::new(), tombstone: None };
        let objects = ["in/erased.txt", "in/_ERASED.txt/a", "in/a/__ERASED.txt"].map(listed);
        assert_eq!(Note::write(&[], &objects, "in/").name, "__ERASED.txt");
    }

    #[test]
    fn a_group_ends_at_its_count_or_before_its_bytes() {
        let count = |sizes: &[u64]| {
            let listed =
                |&size: &u64| Listed { path: String::new(), size, checksum: String::new(), tombstone: None };
            count_grouped(&sizes.iter().map(listed).collect::<Vec<_>>())
        };
        assert_eq!(count(&[1; 40]), GROUP_OBJECTS);
        assert_eq!(count(&[GROUP_BYTES - 1, 1, 1]), 2);
        assert_eq!(count(&[1, u64::MAX, 1]), 1);
        assert_eq!(count(&[GROUP_BYTES + 1, 1]), 0);
    }

    #[test]
    fn no_entry_unpacks_as_the_link_of_a_working_copy() {
        assert_eq!(entry_name("a/.lakefs_ref.yaml"), "a/%2Elakefs_ref.yaml");
    }
}
