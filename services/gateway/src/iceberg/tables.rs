//! Tables and views.

use braid_metadata::{
    CommitTables, CreateTable, DropTable, GetTable, LoadedTable, RenameTable, Service, TableSource,
    TablesRequests,
};
use braid_tables::iceberg::{Commit, NewTable, NewView, canonical_uri};
use braid_tables::{Kind, Namespace, TableName};
use braid_types::{Code, Error, Result};
use serde::Deserialize;
use serde_json::{Value, json};

use super::Call;
use super::route::credentials_path;

/// Clients need a region to sign with. The gateway takes any.
const REGION: &str = "us-east-1";

#[derive(Deserialize)]
struct Identifier {
    namespace: Vec<String>,
    name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Registration {
    name: String,
    metadata_location: String,
    overwrite: Option<bool>,
}

#[derive(Deserialize)]
struct Renaming {
    source: Identifier,
    destination: Identifier,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Transaction {
    table_changes: Vec<NamedCommit>,
}

#[derive(Deserialize)]
struct NamedCommit {
    identifier: Identifier,
    #[serde(flatten)]
    commit: Commit,
}

impl Identifier {
    fn parse(self) -> Result<TableName> {
        TableName::new(Namespace::new(self.namespace)?, self.name)
    }
}

impl Call {
    fn named(&self, name: TableName, kind: Kind) -> Result<GetTable> {
        Ok(GetTable { warehouse: self.route.warehouse()?, name, kind: Some(kind) })
    }

    fn render(&self, name: &TableName, LoadedTable { file, metadata, keys }: LoadedTable) -> Result<Value> {
        let mut answer = json!({"metadata": metadata, "config": {}});
        if let Some(keys) = keys {
            let mut config = json!({
                "s3.access-key-id": keys.id,
                "s3.secret-access-key": keys.secret.expose(),
                "s3.session-token": keys.session_token.expose(),
                "s3.session-token-expires-at-ms": (keys.expires.seconds * 1000).to_string(),
                // Without the slash, ClickHouse doubles the table's path.
                "s3.endpoint": format!("{}/", self.origin),
                "s3.path-style-access": "true",
                "s3.region": REGION,
                "client.region": REGION,
            });
            // A prepared table cannot be loaded.
            if file.is_some() {
                config["client.refresh-credentials-endpoint"] =
                    credentials_path(&self.route.warehouse()?, name).into();
            }
            answer["storage-credentials"] =
                keys.locations.iter().map(|prefix| json!({"prefix": prefix, "config": config})).collect();
            answer["config"] = config;
        }
        if let Some(file) = file {
            answer["metadata-location"] = file.into();
        }
        Ok(answer)
    }

    async fn add(&self, name: String, source: TableSource) -> Result<Value> {
        let name = TableName::new(self.route.namespace()?, name)?;
        let request = CreateTable { warehouse: self.route.warehouse()?, name: name.clone(), source };
        self.render(&name, self.service.call(Service::create_table, request).await?)
    }

    pub(super) async fn create(&self, kind: Kind) -> Result<Value> {
        let (name, source) = match kind {
            Kind::Table => {
                self.body::<Box<NewTable>>().map(|table| (table.name.clone(), TableSource::Table(table)))?
            }
            Kind::View => {
                self.body::<Box<NewView>>().map(|view| (view.name.clone(), TableSource::View(view)))?
            }
        };
        self.add(name, source).await
    }

    pub(super) async fn register(&self, kind: Kind) -> Result<Value> {
        let Registration { name, metadata_location, overwrite } = self.body()?;
        if overwrite == Some(true) {
            return Err(Error::new(
                Code::Unimplemented,
                "overwrite",
                "registering does not overwrite: drop the table first",
            ));
        }
        self.add(name, TableSource::File(kind, canonical_uri(&metadata_location).into_owned())).await
    }

    pub(super) async fn load(&self, kind: Kind) -> Result<Value> {
        let name = self.route.table()?;
        self.render(&name, self.service.call(Service::load_table, self.named(name.clone(), kind)?).await?)
    }

    pub(super) async fn credentials(&self) -> Result<Value> {
        Ok(json!({"storage-credentials": self.load(Kind::Table).await?["storage-credentials"]}))
    }

    pub(super) async fn exists(&self, kind: Kind) -> Result<Value> {
        self.service
            .call(Service::get_table, self.named(self.route.table()?, kind)?)
            .await
            .map(|_| Value::Null)
    }

    pub(super) async fn commit(&self, kind: Kind) -> Result<Value> {
        let name = self.route.table()?;
        let request = CommitTables {
            warehouse: self.route.warehouse()?,
            kind,
            commits: vec![(name.clone(), self.body()?)],
        };
        self.render(&name, self.service.call(Service::commit_tables, request).await?.swap_remove(0))
    }

    pub(super) async fn transaction(&self) -> Result<Value> {
        let changes = self.body::<Transaction>()?.table_changes.into_iter();
        let commits =
            changes.map(|change| Ok((change.identifier.parse()?, change.commit))).collect::<Result<_>>()?;
        let request = CommitTables { warehouse: self.route.warehouse()?, kind: Kind::Table, commits };
        self.service.call(Service::commit_tables, request).await.map(|_| Value::Null)
    }

    /// With or without `purgeRequested`, collections delete the files once no commit needs them.
    pub(super) async fn drop_table(&self, kind: Kind) -> Result<Value> {
        self.service
            .call(Service::drop_table, DropTable(self.named(self.route.table()?, kind)?))
            .await
            .map(|()| Value::Null)
    }

    pub(super) async fn rename(&self, kind: Kind) -> Result<Value> {
        let Renaming { source, destination } = self.body()?;
        let request = RenameTable { from: self.named(source.parse()?, kind)?, to: destination.parse()? };
        self.service.call(Service::rename_table, request).await.map(|()| Value::Null)
    }
}
