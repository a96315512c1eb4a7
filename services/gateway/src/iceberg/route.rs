//! The operations of the catalog, and what the path of a request names.

use braid_metadata::Warehouse;
use braid_tables::Kind::{self, Table, View};
use braid_tables::{Namespace, TableName};
use braid_types::{Code, Error, RefExpression, RepositoryName, Result};
use http::Method;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::invalid;

/// Joins the levels of a namespace.
const SEPARATOR: &str = "\x1f";

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Operation {
    Config,
    Token,
    ListNamespaces,
    CreateNamespace,
    LoadNamespace,
    NamespaceExists,
    DropNamespace,
    UpdateProperties,
    List(Kind),
    Create(Kind),
    Register(Kind),
    Load(Kind),
    Exists(Kind),
    Commit(Kind),
    Drop(Kind),
    Rename(Kind),
    Transaction,
    Credentials,
    Metrics,
}

/// The method, the path and the name of each operation, as the protocol has them.
pub(super) const ROUTES: [(&str, &str, &str, Operation); 27] = [
    ("GET", "/config", "getConfig", Operation::Config),
    ("POST", "/oauth/tokens", "getToken", Operation::Token),
    ("GET", "/{prefix}/namespaces", "listNamespaces", Operation::ListNamespaces),
    ("POST", "/{prefix}/namespaces", "createNamespace", Operation::CreateNamespace),
    ("GET", "/{prefix}/namespaces/{namespace}", "loadNamespaceMetadata", Operation::LoadNamespace),
    ("HEAD", "/{prefix}/namespaces/{namespace}", "namespaceExists", Operation::NamespaceExists),
    ("DELETE", "/{prefix}/namespaces/{namespace}", "dropNamespace", Operation::DropNamespace),
    ("POST", "/{prefix}/namespaces/{namespace}/properties", "updateProperties", Operation::UpdateProperties),
    ("GET", "/{prefix}/namespaces/{namespace}/tables", "listTables", Operation::List(Table)),
    ("POST", "/{prefix}/namespaces/{namespace}/tables", "createTable", Operation::Create(Table)),
    ("POST", "/{prefix}/namespaces/{namespace}/register", "registerTable", Operation::Register(Table)),
    ("GET", "/{prefix}/namespaces/{namespace}/tables/{table}", "loadTable", Operation::Load(Table)),
    ("HEAD", "/{prefix}/namespaces/{namespace}/tables/{table}", "tableExists", Operation::Exists(Table)),
    ("POST", "/{prefix}/namespaces/{namespace}/tables/{table}", "updateTable", Operation::Commit(Table)),
    ("DELETE", "/{prefix}/namespaces/{namespace}/tables/{table}", "dropTable", Operation::Drop(Table)),
    (
        "GET",
        "/{prefix}/namespaces/{namespace}/tables/{table}/credentials",
        "loadCredentials",
        Operation::Credentials,
    ),
    ("POST", "/{prefix}/namespaces/{namespace}/tables/{table}/metrics", "reportMetrics", Operation::Metrics),
    ("POST", "/{prefix}/tables/rename", "renameTable", Operation::Rename(Table)),
    ("POST", "/{prefix}/transactions/commit", "commitTransaction", Operation::Transaction),
    ("GET", "/{prefix}/namespaces/{namespace}/views", "listViews", Operation::List(View)),
    ("POST", "/{prefix}/namespaces/{namespace}/views", "createView", Operation::Create(View)),
    ("POST", "/{prefix}/namespaces/{namespace}/register-view", "registerView", Operation::Register(View)),
    ("GET", "/{prefix}/namespaces/{namespace}/views/{view}", "loadView", Operation::Load(View)),
    ("HEAD", "/{prefix}/namespaces/{namespace}/views/{view}", "viewExists", Operation::Exists(View)),
    ("POST", "/{prefix}/namespaces/{namespace}/views/{view}", "replaceView", Operation::Commit(View)),
    ("DELETE", "/{prefix}/namespaces/{namespace}/views/{view}", "dropView", Operation::Drop(View)),
    ("POST", "/{prefix}/views/rename", "renameView", Operation::Rename(View)),
];

/// The operation of a request, and the parameters in its path.
pub(super) struct Route {
    pub(super) name: &'static str,
    pub(super) operation: Operation,
    /// The repository, the ref, the namespace and the table, as far as it has them.
    parameters: Vec<String>,
}

/// Returns the operations that clients are told of.
pub(super) fn endpoints() -> Vec<String> {
    let prefixed = ROUTES.iter().filter(|(_, path, ..)| path.starts_with("/{prefix}"));
    prefixed.map(|(method, path, ..)| format!("{method} /v1{path}")).collect()
}

pub(super) fn prefix(warehouse: &Warehouse) -> String {
    format!("{}/{}", warehouse.repository, utf8_percent_encode(warehouse.reference.text(), ESCAPED))
}

/// Returns the path at which a table's keys are renewed, relative to the catalog's URI.
pub(super) fn credentials_path(warehouse: &Warehouse, name: &TableName) -> String {
    let namespace = name.namespace().levels().join(SEPARATOR);
    let [namespace, table] = [&namespace, name.name()].map(|part| utf8_percent_encode(part, ESCAPED));
    format!("v1/{}/namespaces/{namespace}/tables/{table}/credentials", prefix(warehouse))
}

pub(super) fn parse_namespace(text: &str) -> Result<Namespace> {
    Namespace::new(text.split(SEPARATOR).filter(|_| !text.is_empty()).map(str::to_owned).collect())
}

/// Returns the parts of a path that stand for the parameters of a template.
fn parameters<'a>(template: &str, path: &'a str) -> Option<Vec<&'a str>> {
    let (mut parts, mut found) = (path.split('/'), Vec::new());
    for expected in template.split('/') {
        let part = parts.next()?;
        match expected {
            "{prefix}" => found.extend([part, parts.next()?]),
            _ if expected.starts_with('{') => found.push(part),
            _ if expected == part => {}
            _ => return None,
        }
    }
    parts.next().is_none().then_some(found)
}

/// DuckDB escapes the slash in a prefix that has other escapes. No repository has one in its name.
fn with_plain_prefix(path: &str) -> String {
    match path.split('/').nth(1) {
        Some(first) if first.contains("%2F") => path.replacen("%2F", "/", 1),
        _ => path.to_owned(),
    }
}

impl Route {
    /// Java's client writes a space as `+`, and all clients escape `+` itself.
    pub(super) fn parse(method: &Method, path: &str) -> Result<Self> {
        let path = &with_plain_prefix(path);
        let mut routes = ROUTES.iter().filter(|(expected, ..)| method == expected);
        let found = routes.find_map(|(_, template, name, operation)| {
            Some((*name, *operation, parameters(template, path)?))
        });
        let unknown = || {
            Error::new(
                Code::Unimplemented,
                "path",
                format!("the catalog has no operation {method} /v1{path:.200}"),
            )
        };
        let (name, operation, parts) = found.ok_or_else(unknown)?;
        let decode = |part: &&str| {
            let text = percent_decode_str(&part.replace('+', " ")).decode_utf8().map(String::from);
            text.map_err(|_| invalid("the path is not UTF-8"))
        };
        Ok(Self { name, operation, parameters: parts.iter().map(decode).collect::<Result<_>>()? })
    }

    fn parameter(&self, index: usize) -> &str {
        self.parameters.get(index).map_or("", String::as_str)
    }

    pub(super) fn warehouse(&self) -> Result<Warehouse> {
        Ok(Warehouse {
            repository: RepositoryName::new(self.parameter(0))?,
            reference: RefExpression::parse(self.parameter(1))?,
        })
    }

    pub(super) fn namespace(&self) -> Result<Namespace> {
        parse_namespace(self.parameter(2))
    }

    pub(super) fn table(&self) -> Result<TableName> {
        TableName::new(self.namespace()?, self.parameter(3).to_owned())
    }
}
