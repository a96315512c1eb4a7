//! The life of the volumes of this machine: the first publish, its repetitions, the return after a restart, and the end.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use braid_client::RenewableCredentials;
use braid_mount::{Mount, MountResources, PreparedMount, Source, unmount_all};
use braid_types::{Error, GrpcStatus, RefExpression};
use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;
use tokio::task::block_in_place;
use tonic::{Code, Status};

use crate::driver::DriverConfig;
use crate::publication::Publication;
use crate::records::{FORMAT, Records, VolumeRecord};

/// A volume that this process has mounted.
struct MountedVolume {
    mount: Mount,
    credentials: RenewableCredentials,
    record: VolumeRecord,
}

/// One call at a time locks it. It is empty while a volume waits for its first mount, or for its return after a restart.
type VolumeSlot = tokio::sync::Mutex<Option<MountedVolume>>;

pub(crate) struct Volumes {
    config: Arc<DriverConfig>,
    resources: Arc<MountResources>,
    records: Records,
    /// The volumes that have a record or a call in progress, by the files of their records.
    slots: Mutex<HashMap<PathBuf, Arc<VolumeSlot>>>,
}

impl Volumes {
    /// Takes over the volumes of an earlier driver. It has no credentials for them, so each returns at its next publish.
    pub(crate) fn recover(
        config: Arc<DriverConfig>,
        resources: Arc<MountResources>,
        records: Records,
    ) -> io::Result<Self> {
        let mut slots = HashMap::new();
        for file in records.list()? {
            // The kubelet owns the folder above the target. Without it, no unpublish will come.
            let is_orphan = |record: &VolumeRecord| {
                record.target.parent().is_some_and(|folder| matches!(folder.try_exists(), Ok(false)))
            };
            if Records::read(&file).is_ok_and(|record| record.as_ref().is_some_and(is_orphan)) {
                records.remove(&file)?;
            } else {
                slots.insert(file, Arc::default());
            }
        }
        if !slots.is_empty() {
            tracing::info!(
                volumes = slots.len(),
                "volumes of an earlier run return when the kubelet next publishes them"
            );
        }
        Ok(Self { config, resources, records, slots: Mutex::new(slots) })
    }

    pub(crate) async fn publish(&self, publication: Publication) -> Result<(), Status> {
        let file = self.records.locate(&publication.target);
        let mut slot = self.claim(&file, self.config.limits.max_mounts as usize)?;
        let published = self.publish_in(&mut slot, &file, &publication).await;
        if let Err(refusal) = &published {
            tracing::warn!(pod = publication.pod, "{}", refusal.message());
        }
        self.release(&file, slot);
        published
    }

    async fn publish_in(
        &self,
        slot: &mut Option<MountedVolume>,
        file: &Path,
        publication: &Publication,
    ) -> Result<(), Status> {
        slot.take_if(|volume| volume.mount.has_ended());
        if let Some(volume) = slot {
            check_same_volume(&volume.record, publication)?;
            // After a failed call, some kubelets try to delete the folder of the running pod. So this cannot fail.
            match &publication.credentials {
                Ok(credentials) => volume.credentials.renew(credentials.clone()),
                Err(refusal) => tracing::warn!(
                    pod = publication.pod,
                    "the volume keeps its credentials: {}",
                    refusal.message()
                ),
            }
            return Ok(());
        }
        // The kubelet takes `Unavailable` to mean that the volume may be mounted, so it keeps the folder and unpublishes it later.
        let record = Records::read(file).map_err(|error| Status::unavailable(error.to_string()))?;
        let volume = match record {
            None => self.mount_first(publication).await?,
            Some(record) => {
                check_same_volume(&record, publication)?;
                let returned = self.mount_again(publication, record).await;
                returned.map_err(|refusal| Status::unavailable(refusal.message()))?
            }
        };
        let VolumeRecord { pod, uri, commit, target, .. } = &volume.record;
        tracing::info!(pod, uri, commit, target = %target.display(), "mounted a volume");
        *slot = Some(volume);
        Ok(())
    }

    /// Resolves the ref, and records the commit before a pod can read it. A failure leaves nothing, because no unpublish follows it.
    async fn mount_first(&self, publication: &Publication) -> Result<MountedVolume, Status> {
        let (prepared, credentials) = self.prepare(publication, publication.reference.clone()).await?;
        let record = VolumeRecord {
            format: FORMAT,
            volume_id: publication.volume_id.clone(),
            target: publication.target.clone(),
            pod: publication.pod.clone(),
            uri: publication.uri.clone(),
            commit: prepared.commit().to_hex(),
        };
        let mount = block_in_place(|| {
            let mounted = self.records.write(&record).and_then(|()| attach(prepared, &record.target));
            mounted.inspect_err(|_| drop(self.remove(&record.target)))
        });
        let mount = mount.map_err(|error| describe_local_failure(publication, &error))?;
        Ok(MountedVolume { mount, credentials, record })
    }

    /// Mounts the recorded commit over the dead mount. Removing that first would show the pod an empty folder.
    async fn mount_again(
        &self,
        publication: &Publication,
        record: VolumeRecord,
    ) -> Result<MountedVolume, Status> {
        let commit =
            RefExpression::parse(&record.commit).map_err(|error| describe_refusal(publication, &error))?;
        let (prepared, credentials) = self.prepare(publication, commit).await?;
        let mount = block_in_place(|| attach(prepared, &record.target));
        let mount = mount.map_err(|error| describe_local_failure(publication, &error))?;
        Ok(MountedVolume { mount, credentials, record })
    }

    async fn prepare(
        &self,
        publication: &Publication,
        reference: RefExpression,
    ) -> Result<(PreparedMount, RenewableCredentials), Status> {
        let refuse = |error| describe_refusal(publication, &error);
        let credentials = RenewableCredentials::new(publication.credentials.clone()?);
        let source = Source {
            client: self.config.connect(credentials.credentials()).map_err(refuse)?,
            repository: publication.repository.clone(),
            reference,
            directory: publication.directory.clone(),
            reader: Some(publication.pod.clone()),
            random: Arc::clone(&self.config.random),
        };
        Ok((PreparedMount::new(source, false, &self.resources).await.map_err(refuse)?, credentials))
    }

    /// Needs no server, and succeeds if nothing is there.
    pub(crate) async fn unpublish(&self, volume_id: &str, target: &Path) -> Result<(), Status> {
        let file = self.records.locate(target);
        let mut slot = self.claim(&file, usize::MAX)?;
        let removed = match Records::read(&file).ok().flatten() {
            Some(record) if record.volume_id != volume_id => Err(Status::not_found(format!(
                "'{}' has another volume than '{volume_id}'",
                target.display()
            ))),
            record => match block_in_place(|| self.remove(target)) {
                Ok(()) => {
                    *slot = None;
                    if let Some(VolumeRecord { pod, uri, .. }) = record {
                        tracing::info!(pod, uri, "unmounted a volume");
                    }
                    Ok(())
                }
                Err(error) => {
                    Err(Status::internal(format!("cannot unmount '{}': {error}", target.display())))
                }
            },
        };
        self.release(&file, slot);
        removed
    }

    /// Removes the mounts, then the folder if it is empty, and the record last.
    fn remove(&self, target: &Path) -> io::Result<()> {
        unmount_all(target)?;
        if let Err(error) = fs::remove_dir(target)
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(error);
        }
        self.records.remove(&self.records.locate(target))
    }

    /// Locks a volume for one call. A new one is refused if there are `max_volumes` already.
    fn claim(
        &self,
        file: &Path,
        max_volumes: usize,
    ) -> Result<OwnedMutexGuard<Option<MountedVolume>>, Status> {
        let mut slots = self.slots.lock();
        if slots.len() >= max_volumes && !slots.contains_key(file) {
            return Err(Status::resource_exhausted(format!(
                "the machine {} has {max_volumes} volumes of Braid, which is its limit: use another machine, or raise the driver's --max-volumes",
                self.config.node
            )));
        }
        let slot = Arc::clone(slots.entry(file.to_owned()).or_default());
        slot.try_lock_owned()
            .map_err(|_| Status::aborted("an earlier call for this volume is still in progress"))
    }

    fn release(&self, file: &Path, slot: OwnedMutexGuard<Option<MountedVolume>>) {
        if slot.is_none() && !file.exists() {
            self.slots.lock().remove(file);
        }
        drop(slot);
    }
}

fn attach(prepared: PreparedMount, target: &Path) -> io::Result<Mount> {
    if let Err(error) = fs::create_dir(target)
        && error.kind() != io::ErrorKind::AlreadyExists
    {
        let hint = "the driver must have the kubelet's folder at the same path as the machine";
        return Err(io::Error::other(format!("cannot create '{}': {error}; {hint}", target.display())));
    }
    prepared.mount_over(target).map_err(|error| io::Error::other(error.message()))
}

fn check_same_volume(record: &VolumeRecord, publication: &Publication) -> Result<(), Status> {
    if (&record.volume_id, &record.uri) == (&publication.volume_id, &publication.uri) {
        return Ok(());
    }
    Err(Status::already_exists(format!("'{}' already has another volume", record.target.display())))
}

/// Returns the server's refusal as the pod's events show it.
fn describe_refusal(Publication { uri, signer, .. }: &Publication, error: &Error) -> Status {
    let code = match error.code().grpc() {
        GrpcStatus::InvalidArgument => Code::InvalidArgument,
        GrpcStatus::NotFound => Code::NotFound,
        GrpcStatus::PermissionDenied => Code::PermissionDenied,
        GrpcStatus::Unauthenticated => Code::Unauthenticated,
        _ => Code::Unavailable,
    };
    Status::new(code, format!("cannot mount '{uri}' with {signer}: {}", error.message()))
}

fn describe_local_failure(publication: &Publication, error: &io::Error) -> Status {
    Status::internal(format!("cannot mount '{}': {error}", publication.uri))
}
