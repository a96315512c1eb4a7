//! The Iceberg catalog, where Iceberg's own tests do not look: branches, rights, merges and collections.

mod access;
mod collections;
mod deletes;
mod merges;
mod moving_in;
mod reach;
mod refs;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use braid_objects::PutOptions;
use braid_tables::iceberg::Metadata;
use braid_tables::testing::{new_table, write};
use braid_tables::{Kind, Stamp};
use braid_types::{Clock, SeededRandom};
use serde_json::{Value, json};

use crate::installation::{Installation, create_repository, installation, send};

/// The repository `name`, whose branch `main` has the committed table `db.t` with the file `a`.
struct Lake {
    installed: Installation,
    routes: Router,
    random: SeededRandom,
}

fn key(uri: &str) -> &str {
    &uri["s3://".len()..]
}

impl Lake {
    async fn new() -> Arc<Self> {
        let mut settings = braid_metadata::Settings::default();
        settings.catalog.table_grace = Duration::from_secs(60);
        let installed = Box::pin(installation(settings)).await;
        Box::pin(Self::create_in(installed)).await
    }

    async fn create_in(installed: Installation) -> Arc<Self> {
        let lake = Self { routes: installed.gateway.routes(), installed, random: SeededRandom::new(2) };
        create_repository(&lake.routes, &lake.installed.authorization).await;
        lake.ok("POST main/namespaces", json!({"namespace": ["db"]})).await;
        lake.ok("POST main/namespaces/db/tables", new_table("t", 2)).await;
        lake.append("main", "a").await;
        Arc::new(lake)
    }

    /// Sends `METHOD PATH`. A path that begins with `/` is in the repository's part of the REST API, any other in the catalog's.
    async fn ask(&self, line: &str, body: Value) -> (u16, Value) {
        let (method, path) = line.split_once(' ').unwrap();
        let root = if path.starts_with('/') { "/api/v1/repositories/name" } else { "/iceberg/v1/name/" };
        let body = match body {
            Value::String(text) => text,
            body => body.to_string(),
        };
        let (status, text) = Box::pin(send(
            &self.routes,
            &self.installed.authorization,
            method,
            &format!("{root}{path}"),
            &body,
        ))
        .await;
        (status.as_u16(), serde_json::from_str(&text).unwrap_or(Value::String(text)))
    }

    async fn ok(&self, line: &str, body: Value) -> Value {
        let (status, answer) = self.ask(line, body).await;
        assert!(status < 300, "{line}: {status} {answer}");
        answer
    }

    async fn status(&self, line: &str, body: Value) -> u16 {
        self.ask(line, body).await.0
    }

    async fn load(&self, reference: &str) -> Value {
        self.ok(&format!("GET {reference}/namespaces/db/tables/t"), Value::Null).await
    }

    async fn branch(&self, name: &str) {
        self.ok("POST /branches", json!({"name": name, "source": "main"})).await;
    }

    async fn commit(&self, branch: &str) -> String {
        self.ok(&format!("POST /branches/{branch}/commits"), json!({"message": "m"})).await["id"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    async fn put(&self, uri: &str, content: Vec<u8>) {
        self.installed.objects.put(key(uri), content.into(), PutOptions::default()).await.unwrap();
    }

    async fn get(&self, uri: &str) -> Vec<u8> {
        self.installed.objects.get(key(uri), None).await.unwrap().into()
    }

    /// Returns the table, and the list of its current snapshot.
    async fn table(&self, reference: &str) -> (Metadata, Option<Vec<u8>>) {
        let table =
            Metadata::parse(Kind::Table, self.load(reference).await["metadata"].to_string().as_bytes())
                .unwrap();
        match table.table().unwrap().current_snapshot().map(|snapshot| snapshot.manifest_list.clone()) {
            Some(list) => (table, Some(self.get(&list).await)),
            None => (table, None),
        }
    }

    /// Writes a data file as a client would. Returns the commit for the catalog.
    async fn prepare(&self, branch: &str, operation: &str, name: &str) -> Value {
        let ((table, list), stamp) =
            (self.table(branch).await, Stamp::new(self.installed.clock.now(), &self.random));
        let (commit, files) =
            write(&table, list.as_deref().filter(|_| operation == "append"), operation, &[name], &stamp);
        self.put(&format!("{}/data/{name}", table.location()), b"rows".into()).await;
        for (uri, file) in files {
            self.put(&uri, file).await;
        }
        commit
    }

    async fn stage(&self, branch: &str, operation: &str, name: &str) {
        self.ok(
            &format!("POST {branch}/namespaces/db/tables/t"),
            self.prepare(branch, operation, name).await,
        )
        .await;
    }

    async fn append(&self, branch: &str, name: &str) -> String {
        Box::pin(self.stage(branch, "append", name)).await;
        self.commit(branch).await
    }

    /// Returns the names of the table's data files, each of which must exist.
    async fn files(&self, reference: &str) -> String {
        let mut names = Vec::new();
        for manifest in braid_tables::iceberg::manifests(&self.table(reference).await.1.unwrap()).unwrap() {
            for file in braid_tables::iceberg::data_files(&self.get(&manifest).await).unwrap() {
                self.get(&file).await;
                names.push(file.rsplit('/').next().unwrap().to_owned());
            }
        }
        names.sort();
        names.join(" ")
    }
}
