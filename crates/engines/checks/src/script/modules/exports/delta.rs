//! Reading a Delta log for a script, and writing its export. Actions never become Lua's tables, which would lose their nulls and
//! round their numbers.

use std::collections::BTreeMap;
use std::fmt::Display;

use braid_tables::delta::{Locations, Log, NamedFiles};
use braid_types::erasure;
use futures::executor::block_on;
use mlua::{Error, Function, Lua, LuaString, Result, Table};
use serde_json::{Value, json};

use super::tree::ScriptTree;
use crate::script::child::call_server;
use crate::script::modules::Module;
use crate::script::values::{list, to_lua};

pub(in crate::script::modules) fn formats(module: &Module<'_>) -> Result<()> {
    module.add("delta_client", |lua, (_, secret): (Option<String>, Option<String>)| {
        call_server(lua, "secrets.mask", vec![secret.unwrap_or_default().into()], &[])?;
        let client = Module { lua, table: lua.create_table()? };
        client.add("get_table", |lua, (repository, reference, path): (String, String, String)| {
            get_table(lua, &ScriptTree::new(repository, reference, &path))
        })?;
        Ok(client.table)
    })
}

/// Returns the lines of each version, and the metadata.
fn get_table(lua: &Lua, tree: &ScriptTree) -> Result<(Table, mlua::Value)> {
    let refused = |error| about(tree, error);
    let log = block_on(Log::open(tree, &tree.directory)).map_err(refused)?;
    let log = log.ok_or_else(|| about(tree, "it has no _delta_log/ that the script may list"))?;
    let (versions, mut metadata) = (lua.create_table()?, None);
    for (version, lines) in block_on(log.self_contained()).map_err(refused)? {
        if let Some(line) = lines.iter().rfind(|line| line.starts_with(r#"{"metaData":"#)) {
            metadata = Some(serde_json::from_str::<Value>(line).map_err(Error::runtime)?["metaData"].take());
        }
        versions.raw_set(version, list(lua, lines.into_iter().map(Ok))?)?;
    }
    let metadata = metadata.ok_or_else(|| about(tree, "its log has no metadata"))?;
    let text = |key: &str| metadata[key].as_str().unwrap_or_default();
    let shown = json!({
        "id": text("id"),
        "name": text("name"),
        "description": text("description"),
        "schema_string": text("schemaString"),
        "partition_columns": metadata["partitionColumns"].as_array().cloned().unwrap_or_default(),
        "configuration": metadata["configuration"].as_object().cloned().unwrap_or_default(),
        "created_time": metadata["createdTime"].as_i64().unwrap_or_default(),
    });
    Ok((versions, to_lua(lua, &shown)?))
}

/// Writes a log with physical addresses. `delta_exporter.lua` has the fields of `export`.
pub(super) fn write_log(lua: &Lua, export: &Table) -> Result<()> {
    let tree =
        ScriptTree::new(export.get("repository")?, export.get("commit")?, &export.get::<String>("path")?);
    let versions = export.get::<BTreeMap<u64, Table>>("versions")?;
    let (locations, write) = (locate(&tree, &versions, export)?, export.get::<Function>("write")?);
    // Readers refuse a log without its first version, so none takes an unfinished export for an older table.
    for (number, lines) in versions.values().enumerate().rev() {
        let mut file = String::new();
        for line in lines.sequence_values::<LuaString>() {
            file += &locations.apply(&line?.as_bytes()).map_err(|error| about(&tree, error))?;
            file.push('\n');
        }
        write.call::<()>((format!("{number:020}.json"), lua.create_string(file)?))?;
    }
    Ok(())
}

fn locate(tree: &ScriptTree, versions: &BTreeMap<u64, Table>, export: &Table) -> Result<Locations> {
    let (refused, mut named) = (|error| about(tree, error), NamedFiles::default());
    for line in versions.values().flat_map(Table::sequence_values::<LuaString>) {
        named.note(&line?.as_bytes()).map_err(refused)?;
    }
    let (address_of, transform) =
        (export.get::<Function>("address_of")?, export.get::<Function>("transform")?);
    let mut uris = BTreeMap::new();
    for (name, entry) in block_on(named.find(tree, &tree.directory)).map_err(refused)? {
        // Old versions may name an erased file until the next vacuum. Only their readers fail, and they see why.
        if entry.address.starts_with(erasure::SCHEME) {
            let uri = Locations::uri_of(&format!("{}/{name}", entry.address));
            uris.insert(name, uri);
            continue;
        }
        let address: String = address_of.call((format!("{}{name}", tree.directory), entry.address))?;
        uris.insert(name, transform.call(Locations::uri_of(&address))?);
    }
    Locations::new(uris).map_err(refused)
}

fn about(tree: &ScriptTree, problem: impl Display) -> Error {
    Error::runtime(format!("the Delta table '{}': {problem}", tree.directory))
}
