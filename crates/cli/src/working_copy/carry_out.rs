//! Applying a plan to a folder.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use braid_client::{Client, Download, StreamDownloads, resumed};
use braid_types::{Clock, CommitId, Error, ObjectPath, Random};
use cap_std::ambient_authority;
use cap_std::fs::Dir;
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{Meter, Outcome, Tally, Target, TransferError};
use crate::working_copy::index::Row;
use crate::working_copy::link::Source;
use crate::working_copy::names::{Place, place};
use crate::working_copy::plan::Plan;
use crate::working_copy::remote::named;
use crate::working_copy::scan::has_data;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;

/// Download URLs are requested individually for up to this many files, or a tenth of all files if that is
/// more. Above that, the URLs of the whole directory are streamed.
const ASKED_ONE_BY_ONE: usize = 200;

/// Parameters for applying a plan.
pub(crate) struct PlanExecutor<'a> {
    pub(crate) client: &'a Client,
    pub(crate) folder: &'a Path,
    pub(crate) source: &'a Source,
    /// The commit whose objects are fetched.
    pub(crate) commit: CommitId,
    /// Index rows of the existing files.
    pub(crate) rows: &'a BTreeMap<String, Row>,
    /// Whether local changes may be overwritten.
    pub(crate) is_forced: bool,
    pub(crate) clock: &'a dyn Clock,
    pub(crate) random: &'a dyn Random,
    pub(crate) meter: Meter,
    /// Number of concurrent downloads.
    pub(crate) parallel: usize,
}

impl PlanExecutor<'_> {
    /// Deletes files, then downloads the others. A failure at one path is counted and printed, and does not
    /// stop the rest. Returns the stamps of the new files.
    ///
    /// # Errors
    /// An error that affects all files.
    pub(crate) async fn carry_out(
        &self,
        plan: &Plan,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<BTreeMap<String, Stamp>, Failure> {
        let opened = Dir::open_ambient_dir(self.folder, ambient_authority());
        let folder = opened.map_err(Failure::local(format!("open folder '{}'", self.folder.display())))?;
        for path in &plan.delete {
            if let Err(error) = self.delete(&folder, path).await {
                tally.take(Outcome::of(path, Err(error))?, console).await?;
            }
        }
        let target = Target::existing(self.folder)?;
        let fetched = self.downloads(plan)?.map(|download| async {
            let download = download?;
            let path = self.relative(&download).to_owned();
            let fetched = Box::pin(self.fetch(&target, &path, download)).await;
            Ok::<_, Failure>((path, fetched))
        });
        let mut fetched = fetched.buffer_unordered(self.parallel);
        let mut stamps = BTreeMap::new();
        while let Some((path, fetched)) = fetched.try_next().await? {
            let fetched = fetched.map(|stamp| {
                stamps.insert(path.clone(), stamp);
                stamp.size
            });
            tally.take(Outcome::of(path, fetched)?, console).await?;
        }
        Ok(stamps)
    }

    /// Returns the downloads of all files of the plan.
    fn downloads<'a>(&'a self, plan: &'a Plan) -> Result<BoxStream<'a, Result<Download, Failure>>, Failure> {
        let (repository, reference) = (&self.source.repository, named(&self.commit)?);
        if plan.fetch.len() <= ASKED_ONE_BY_ONE.max(self.rows.len() / 10) {
            let asked = stream::iter(plan.fetch.keys()).map(move |path| {
                let reference = reference.clone();
                async move {
                    let path = ObjectPath::existing(format!("{}{path}", self.source.prefix))?;
                    Ok(self.client.get_download_url(repository, &reference, &path).await?)
                }
            });
            return Ok(asked.buffered(self.parallel).boxed());
        }
        let open = move |after| {
            self.client.stream_downloads(StreamDownloads {
                repository: repository.clone(),
                reference: reference.clone(),
                prefix: self.source.prefix.clone(),
                after,
            })
        };
        let all = resumed(open, |download: &Download| download.object.path.as_str());
        let wanted =
            all.try_filter(|download| std::future::ready(plan.fetch.contains_key(self.relative(download))));
        Ok(wanted.map_err(|error: Error| error.into()).boxed())
    }

    fn relative<'a>(&self, download: &'a Download) -> &'a str {
        let path = download.object.path.as_str();
        path.strip_prefix(self.source.prefix.as_str()).unwrap_or(path)
    }

    /// Downloads a file and sets its modification time to that of its object.
    async fn fetch(&self, target: &Target, path: &str, download: Download) -> Result<Stamp, TransferError> {
        let version = Version::of(&download.object.entry);
        let name = match place(path, version.size) {
            Place::File(name) => name,
            Place::Unfit(reason) => return Err(TransferError::file(reason)),
            Place::Nowhere => return Err(TransferError::file("it is not a file")),
        };
        let mut partial = target.begin(name, self.random).await?;
        let mut writer = partial.writer();
        let (repository, reference) = (&self.source.repository, named(&self.commit)?);
        let progress = Some(self.meter.of_one());
        Box::pin(self.client.get(repository, &reference, download, &mut writer, progress)).await?;
        writer.into_std().await.set_modified(time(version.modified))?;
        self.check_unchanged(path).await?;
        partial.keep().await?;
        Ok(Stamp::of(&fs::symlink_metadata(self.folder.join(path))?))
    }

    async fn delete(&self, folder: &Dir, path: &str) -> Result<(), TransferError> {
        self.check_unchanged(path).await?;
        match folder.remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
        // Remove the folders that became empty.
        let mut above = Path::new(path).parent();
        while let Some(parent) = above.filter(|parent| !parent.as_os_str().is_empty()) {
            if folder.remove_dir(parent).is_err() {
                break;
            }
            above = parent.parent();
        }
        Ok(())
    }

    /// Refuses to replace a file that changed since the folder was scanned.
    async fn check_unchanged(&self, path: &str) -> Result<(), TransferError> {
        let found = match fs::symlink_metadata(self.folder.join(path)) {
            Err(_) => return Ok(()),
            Ok(found) => Stamp::of(&found),
        };
        if self.is_forced {
            return Ok(());
        }
        let is_known = match self.rows.get(path) {
            Some(row) => has_data(self.folder, path, row, &found, self.clock.now()).await,
            None => Ok(false),
        };
        match is_known.map_err(TransferError::File)? {
            true => Ok(()),
            false => Err(TransferError::file("it was changed in the meantime")),
        }
    }
}

fn time(seconds: i64) -> SystemTime {
    let distance = Duration::from_secs(seconds.unsigned_abs());
    let time = if seconds < 0 { UNIX_EPOCH.checked_sub(distance) } else { UNIX_EPOCH.checked_add(distance) };
    time.unwrap_or(UNIX_EPOCH)
}
