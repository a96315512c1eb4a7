//! Namespaces, and the lists of what is in them.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_metadata::{
    DropNamespace, GetNamespace, ListTables, NAMESPACE_LOCATION, Service, TablesRequests, WriteNamespace,
};
use braid_tables::{Kind, Namespace, TableName};
use braid_types::{Code, Error, Result};
use serde::Deserialize;
use serde_json::{Value, json};

use super::route::parse_namespace;
use super::{Call, invalid};

/// The size of a page if the client asks for pages but names none.
const PAGE_ITEMS: usize = 1000;

#[derive(Deserialize)]
struct NewNamespace {
    namespace: Vec<String>,
    properties: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
struct PropertyChanges {
    removals: Option<BTreeSet<String>>,
    updates: Option<BTreeMap<String, String>>,
}

/// Returns the token for the page after these paths.
fn next_token<'a>(
    mut paths: impl ExactSizeIterator<Item = &'a str> + DoubleEndedIterator,
    limit: usize,
) -> Option<String> {
    (paths.len() == limit).then(|| paths.next_back()).flatten().map(|last| URL_SAFE_NO_PAD.encode(last))
}

/// Returns the properties of a namespace that clients get. Trino would ask for each new table below `location`, which the catalog
/// refuses.
fn shown(mut properties: BTreeMap<String, String>) -> BTreeMap<String, String> {
    properties.remove(NAMESPACE_LOCATION);
    properties
}

impl Call {
    fn at(&self, namespace: Namespace) -> Result<GetNamespace> {
        Ok(GetNamespace { warehouse: self.route.warehouse()?, namespace })
    }

    /// A client that sends no page token, not even an empty one, gets everything.
    fn listing(&self, namespace: Namespace, kind: Option<Kind>) -> Result<ListTables> {
        let token = self.query.get("pageToken");
        let after = URL_SAFE_NO_PAD
            .decode(token.map_or("", String::as_str))
            .ok()
            .and_then(|path| String::from_utf8(path).ok());
        let size = self
            .query
            .get("pageSize")
            .map_or(Some(PAGE_ITEMS), |size| size.parse().ok().filter(|size| *size > 0));
        let (after, size) = after.zip(size).ok_or_else(|| invalid("'pageToken' or 'pageSize' is invalid"))?;
        Ok(ListTables {
            at: self.at(namespace)?,
            is_recursive: false,
            kind,
            after,
            limit: token.map_or(usize::MAX, |_| size),
        })
    }

    pub(super) async fn list_namespaces(&self) -> Result<Value> {
        let request =
            self.listing(parse_namespace(self.query.get("parent").map_or("", String::as_str))?, None)?;
        let (limit, found) = (request.limit, self.service.call(Service::list_namespaces, request).await?);
        let token = next_token(found.iter().map(|namespace| namespace.path().as_str()), limit);
        Ok(
            json!({"namespaces": found.iter().map(Namespace::levels).collect::<Vec<_>>(), "next-page-token": token}),
        )
    }

    pub(super) async fn list_tables(&self, kind: Kind) -> Result<Value> {
        let request = self.listing(self.route.namespace()?, Some(kind))?;
        let (limit, found) = (request.limit, self.service.call(Service::list_tables, request).await?);
        let names = found.iter().filter_map(|table| TableName::of_path(&table.path));
        let identifiers: Vec<_> =
            names.map(|name| json!({"namespace": name.namespace().levels(), "name": name.name()})).collect();
        Ok(
            json!({"identifiers": identifiers, "next-page-token": next_token(found.iter().map(|table| table.path.as_str()), limit)}),
        )
    }

    pub(super) async fn create_namespace(&self) -> Result<Value> {
        let NewNamespace { namespace, properties } = self.body()?;
        let set = properties.unwrap_or_default();
        let answer = json!({"namespace": namespace, "properties": shown(set.clone())});
        let request =
            WriteNamespace { at: self.at(Namespace::new(namespace)?)?, set, remove: BTreeSet::new() };
        self.service.call(Service::create_namespace, request).await.map(|()| answer)
    }

    pub(super) async fn load_namespace(&self) -> Result<Value> {
        let namespace = self.route.namespace()?;
        let properties = self.service.call(Service::get_namespace, self.at(namespace.clone())?).await?;
        Ok(json!({"namespace": namespace.levels(), "properties": shown(properties)}))
    }

    pub(super) async fn drop_namespace(&self) -> Result<Value> {
        self.service
            .call(Service::drop_namespace, DropNamespace(self.at(self.route.namespace()?)?))
            .await
            .map(|()| Value::Null)
    }

    pub(super) async fn update_properties(&self) -> Result<Value> {
        let PropertyChanges { removals, updates } = self.body()?;
        let (remove, set) = (removals.unwrap_or_default(), updates.unwrap_or_default());
        if let Some(key) = remove.iter().find(|key| set.contains_key(*key)) {
            return Err(Error::new(
                Code::InvalidArgument,
                "removals",
                format!("'{key}' cannot be both set and removed"),
            ));
        }
        let request = WriteNamespace {
            at: self.at(self.route.namespace()?)?,
            set: set.clone(),
            remove: remove.clone(),
        };
        let removed = self.service.call(Service::update_namespace, request).await?;
        let missing: Vec<_> = remove.iter().filter(|key| removed.binary_search(key).is_err()).collect();
        Ok(json!({"updated": set.keys().collect::<Vec<_>>(), "removed": removed, "missing": missing}))
    }
}
