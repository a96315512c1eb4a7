//! Braid's own API, through its client.

mod changes;
mod reads;

use std::sync::Arc;

use braid_client::{Client, ClientConfig, CreateRepository, Credentials};
use braid_types::{Code, Error, RepositoryName, SystemClock, SystemRandom};

use super::{Endpoint, data};
use crate::call::{Answer, Failure, Request};

/// A client. Clones share its connection.
#[derive(Clone)]
pub(crate) struct Grpc {
    client: Client,
    repository: RepositoryName,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error.code() {
            Code::ObjectNotFound => Self::NotFound(error.to_string()),
            _ => Self::error(error),
        }
    }
}

impl Grpc {
    pub(super) fn new(endpoint: &Endpoint) -> anyhow::Result<Self> {
        let Endpoint { target, key, trust, repository } = endpoint;
        let scheme = if target.tls { "https" } else { "http" };
        let endpoints: Vec<String> =
            target.address.split(',').map(|node| format!("{scheme}://{node}")).collect();
        let credentials = Credentials::new(&key.id, &key.secret)?;
        let mut config =
            ClientConfig { credentials: Some(credentials), ..ClientConfig::new(endpoints.join(",")) };
        config.tls.ca_certificates.clone_from(&trust.pem);
        let client = Client::connect(&config, Arc::new(SystemRandom), Arc::new(SystemClock))?;
        Ok(Self { client, repository: RepositoryName::new(repository.as_str())? })
    }

    pub(super) async fn create_repository(&self, namespace: Option<&str>) -> Result<(), Failure> {
        let request = CreateRepository {
            name: self.repository.clone(),
            storage_namespace: namespace.map(str::to_owned),
            default_branch: None,
        };
        match self.client.create_repository(request).await {
            Err(error) if error.code() != Code::RepositoryExists => Err(error.into()),
            _ => Ok(()),
        }
    }

    pub(super) async fn ask(&self, request: &Request) -> Result<Answer, Failure> {
        match request {
            Request::Empty => {
                self.client.server_info().await?;
                Ok(Answer::default())
            }
            Request::Stat { at, path } => self.stat(at, path).await,
            Request::Locate { at, path } => self.locate(at, path).await,
            Request::List(list) => self.list(list).await,
            Request::ListAll { at, prefix } => self.list_all(at, prefix).await,
            Request::Diff { left, right } => self.diff(left, right).await,
            Request::Log { at, amount } => self.log(at, *amount).await,
            Request::Put { branch, path, bytes, fill }
            | Request::PutPresigned { branch, path, bytes, fill } => {
                self.put(branch, path, data(*bytes, *fill)).await
            }
            Request::Copy { branch, source, paths } => self.copy(branch, source, paths).await,
            Request::Describe { branch, path } => self.describe(branch, path).await,
            Request::Delete { branch, path } => self.delete(branch, path).await,
            Request::Move { branch, from, to } => self.move_object(branch, from, to).await,
            Request::MoveDirectory { branch, from, to } => self.move_directory(branch, from, to).await,
            Request::CreateBranch { name, source } => self.create_branch(name, source).await,
            Request::DeleteBranches { prefix } => self.delete_branches(prefix).await,
            Request::CreateTag { name, source } => self.create_tag(name, source).await,
            Request::DeleteTag { name } => self.delete_tag(name).await,
            Request::Commit { branch } => self.commit(branch).await,
            Request::Merge { source, into } => self.merge(source, into).await,
            Request::Import { branch, from, to } => self.import(branch, from, to).await,
        }
    }
}
