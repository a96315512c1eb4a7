//! The module `encoding/yaml`. In lakeFS's dialect, it reads and writes as Go's `yaml.v3` does.

mod read;
mod scalar;
mod write;

use mlua::{Error, Result};

use super::Module;
use crate::script::runtime::follows_lakefs;
use crate::script::values::{Data, Text, to_json, to_lua};

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    if follows_lakefs(module.lua) {
        module.add("unmarshal", |lua, text: Text| {
            read::document(lua, &crate::yaml::text(&text).map_err(Error::runtime)?)
        })?;
        return module.add("marshal", |_, value: mlua::Value| Ok(write::document(&Data::of(&value)?)));
    }
    module.add("unmarshal", |lua, text: Text| {
        to_lua(lua, &crate::yaml::parse_data(&text).map_err(Error::runtime)?)
    })?;
    module.add("marshal", |_, value: mlua::Value| {
        serde_saphyr::to_string(&to_json(&value)?).map_err(Error::runtime)
    })
}
