//! Modules for encodings and digests.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit, Mac};
use mlua::{BString, Error, LuaString, Result, Table};
use serde::Serialize;
use serde_json::ser::{PrettyFormatter, Serializer};
use sha1::Sha1;
use sha2::{Digest, Sha256};

use super::Module;
use crate::parquet::{FOOTER_END_BYTES, Schema, footer_bytes};
use crate::script::values::{to_json, to_lua};

pub(super) fn json(module: &Module<'_>) -> Result<()> {
    module.add("unmarshal", |lua, text: LuaString| {
        to_lua(lua, &serde_json::from_slice(&text.as_bytes()).map_err(Error::runtime)?)
    })?;
    module.add("marshal", |_, (value, options): (mlua::Value, Option<Table>)| {
        let option = |name| options.as_ref().map_or(Ok(None), |options| options.get::<Option<String>>(name));
        let (value, prefix, indent) =
            (to_json(&value)?, option("prefix")?.unwrap_or_default(), option("indent")?.unwrap_or_default());
        if prefix.is_empty() && indent.is_empty() {
            return Ok(format!("{value}\n"));
        }
        let mut text = Vec::new();
        let mut pretty =
            Serializer::with_formatter(&mut text, PrettyFormatter::with_indent(indent.as_bytes()));
        value.serialize(&mut pretty).map_err(Error::runtime)?;
        Ok(String::from_utf8_lossy(&text).replace('\n', &format!("\n{prefix}")) + "\n")
    })
}

pub(super) fn yaml(module: &Module<'_>) -> Result<()> {
    module.add("unmarshal", |lua, text: LuaString| {
        to_lua(lua, &crate::yaml::parse_data(&text.as_bytes()).map_err(Error::runtime)?)
    })?;
    module.add("marshal", |_, value: mlua::Value| {
        serde_saphyr::to_string(&to_json(&value)?).map_err(Error::runtime)
    })
}

pub(super) fn parquet(module: &Module<'_>) -> Result<()> {
    module.add("get_schema", |lua, file: LuaString| {
        let file = file.as_bytes();
        let length = footer_bytes(&file, file.len() as u64).map_err(Error::runtime)? as usize;
        let schema = Schema::parse(&file[file.len() - FOOTER_END_BYTES as usize - length..])
            .map_err(Error::runtime)?;
        schema
            .elements()
            .map(|(name, kind)| lua.create_table_from([("name", name), ("type", kind)]))
            .collect::<Result<Vec<_>>>()
    })
}

pub(super) fn base64(module: &Module<'_>) -> Result<()> {
    for (prefix, engine) in [("", STANDARD), ("url_", URL_SAFE_NO_PAD)] {
        let decoder = engine.clone();
        module.add(&format!("{prefix}encode"), move |_, data: BString| Ok(engine.encode(&data)))?;
        module.add(&format!("{prefix}decode"), move |_, text: BString| {
            decoder.decode(&text).map(BString::from).map_err(Error::runtime)
        })?;
    }
    Ok(())
}

pub(super) fn hex(module: &Module<'_>) -> Result<()> {
    module.add("encode", |_, data: BString| Ok(hex::encode(&data)))?;
    module.add("decode", |_, text: BString| hex::decode(&text).map(BString::from).map_err(Error::runtime))
}

pub(super) fn sha256(module: &Module<'_>) -> Result<()> {
    module.add("digest", |_, data: LuaString| Ok(BString::from(&Sha256::digest(data.as_bytes())[..])))
}

pub(super) fn hmac(module: &Module<'_>) -> Result<()> {
    fn sign<M: KeyInit + Mac>(_: &mlua::Lua, (message, key): (BString, BString)) -> Result<BString> {
        Ok(M::new_from_slice(&key).map_err(Error::runtime)?.chain_update(&message).finalize().into_bytes()[..].into())
    }
    module.add("sign_sha256", sign::<Hmac<Sha256>>)?;
    module.add("sign_sha1", sign::<Hmac<Sha1>>)
}
