//! Writes and reads of objects of 1 KiB.

use braid_client::{Body, Client, CreateRepository, UpdateOptions, UploadOptions};
use braid_types::{BranchName, ObjectPath, RefExpression, RepositoryName, RepositoryOptions};

use crate::data;

const DATA: &[u8] = &[7; 1024];

pub(super) fn repository() -> RepositoryName {
    RepositoryName::new("small").expect("it is a name")
}

/// Creates the repository, with inline objects.
pub(super) async fn create(client: &Client, storage_namespace: Option<String>) -> anyhow::Result<()> {
    client
        .create_repository(CreateRepository { name: repository(), storage_namespace, default_branch: None })
        .await?;
    set_inline_limit(client, 4096).await
}

pub(super) async fn set_inline_limit(client: &Client, bytes: u64) -> anyhow::Result<()> {
    let options = RepositoryOptions { inline_limit: Some(bytes), event_retention_days: None };
    client.update_options(UpdateOptions { repository: repository(), options }).await?;
    Ok(())
}

pub(super) async fn write(client: Client, number: usize) -> anyhow::Result<()> {
    client
        .upload(
            &repository(),
            &BranchName::new("main")?,
            &ObjectPath::new(data::path(number))?,
            &Body::Bytes(DATA.into()),
            &UploadOptions::default(),
        )
        .await?;
    Ok(())
}

pub(super) async fn read(client: Client, number: usize) -> anyhow::Result<()> {
    let mut found = Vec::new();
    client
        .download(
            &repository(),
            &RefExpression::parse("main")?,
            &ObjectPath::new(data::path(number))?,
            &mut found,
            None,
        )
        .await?;
    anyhow::ensure!(found == DATA, "the data is wrong");
    Ok(())
}
