//! The kinds of hooks, and their properties.

use std::time::Duration;

use serde_json::{Map, Value};

use crate::script::Dialect;
use crate::yaml::Fields;

/// A hook's time unless it says otherwise.
const TIMEOUT: Duration = Duration::from_secs(60);

/// What a hook does, and how long it may take.
#[derive(Debug, Clone, PartialEq)]
pub struct Hook {
    pub(crate) kind: Kind,
    pub(crate) timeout: Duration,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Kind {
    Webhook(Webhook),
    Airflow(Airflow),
    Lua { source: Source, arguments: Map<String, Value>, dialect: Dialect },
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Webhook {
    pub(crate) url: String,
    pub(crate) query: Vec<(String, String)>,
    pub(crate) headers: Vec<(String, String)>,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Airflow {
    pub(crate) url: String,
    pub(crate) dag: String,
    pub(crate) user: String,
    pub(crate) password: String,
    pub(crate) configuration: Map<String, Value>,
    pub(crate) waits: bool,
}

/// Where a Lua script is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// In the hook.
    Text(Vec<u8>),
    /// In an object, which must be read before the hook runs.
    Path(String),
}

impl Hook {
    /// Returns `None` for an unknown type.
    pub(crate) fn parse(
        kind: &str,
        properties: &mut Fields,
        dialect: Dialect,
    ) -> Result<Option<Self>, String> {
        let kind = match kind {
            "webhook" => Kind::Webhook(Webhook {
                url: properties.required("url")?,
                query: pairs(properties, "query_params")?,
                headers: pairs(properties, "headers")?,
            }),
            "airflow" => Kind::Airflow(Airflow {
                url: properties.required("url")?,
                dag: properties.required("dag_id")?,
                user: properties.required("username")?,
                password: properties.required("password")?,
                configuration: properties.data("dag_conf")?,
                waits: properties.switch("wait_for_dag")?,
            }),
            "lua" => {
                let (text, path) = (properties.text("script")?, properties.text("script_path")?);
                let source = text.map(|text| Source::Text(text.into_bytes())).or(path.map(Source::Path));
                let source = source.ok_or("'script' or 'script_path' is missing")?;
                Kind::Lua { source, arguments: properties.data("args")?, dialect }
            }
            _ => return Ok(None),
        };
        let parse = |text: String| {
            let time = braid_types::parse_duration(&text);
            time.ok_or_else(|| format!("'timeout: {text}' is not a time with a unit, such as 30s or 1m30s"))
        };
        Ok(Some(Self { kind, timeout: properties.text("timeout")?.map_or(Ok(TIMEOUT), parse)? }))
    }

    /// Returns whether it runs a Lua script.
    pub fn is_script(&self) -> bool {
        matches!(self.kind, Kind::Lua { .. })
    }

    /// Returns the URL that a webhook or an Airflow hook calls.
    pub fn url(&self) -> Option<&str> {
        match &self.kind {
            Kind::Webhook(Webhook { url, .. }) | Kind::Airflow(Airflow { url, .. }) => Some(url),
            Kind::Lua { .. } => None,
        }
    }

    /// Returns the script of a Lua hook.
    pub fn source(&mut self) -> Option<&mut Source> {
        match &mut self.kind {
            Kind::Lua { source, .. } => Some(source),
            _ => None,
        }
    }
}

fn pairs(properties: &mut Fields, key: &str) -> Result<Vec<(String, String)>, String> {
    let mut pairs = Vec::new();
    for (name, values) in properties.mapping(key)? {
        for value in values.into_list() {
            pairs.push((name.clone(), value.into_text(&name)?));
        }
    }
    Ok(pairs)
}
