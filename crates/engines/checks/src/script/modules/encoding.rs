//! Modules for binary encodings and digests.

use base64::engine::GeneralPurpose;
use base64::engine::general_purpose::{NO_PAD, PAD};
use base64::{Engine, alphabet};
use braid_preview::Element;
use hmac::{Hmac, KeyInit, Mac};
use mlua::{BString, Error, Result, Value};
use sha1::Sha1;
use sha2::{Digest, Sha256};

use super::Module;
use crate::script::footer::{self, Footer};
use crate::script::values::{Text, list};

const Z85: &[u8] = b"0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";

pub(super) fn parquet(module: &Module<'_>) -> Result<()> {
    module.add("get_schema", |lua, file: Value| {
        let schema = match file {
            Value::UserData(footer) => footer.borrow::<Footer>()?.schema.clone(),
            whole => lua.unpack(whole).and_then(|whole: Text| footer::schema(&whole, whole.len())),
        }?;
        let describe = |element: &Element| {
            lua.create_table_from([
                ("name", element.name.as_str()),
                ("type", element.physical.as_deref().unwrap_or("N/A")),
            ])
        };
        list(lua, schema.iter().map(describe))
    })
}

pub(super) fn base64(module: &Module<'_>) -> Result<()> {
    for (prefix, alphabet, padding) in [("", alphabet::STANDARD, PAD), ("url_", alphabet::URL_SAFE, NO_PAD)] {
        let engine = GeneralPurpose::new(&alphabet, padding.with_decode_allow_trailing_bits(true));
        let decoder = engine.clone();
        module.add(&format!("{prefix}encode"), move |_, data: Text| Ok(engine.encode(&*data)))?;
        module.add(&format!("{prefix}decode"), move |_, text: Text| {
            let joined: Vec<u8> = text.iter().copied().filter(|byte| !b"\r\n".contains(byte)).collect();
            decoder.decode(joined).map(BString::from).map_err(Error::runtime)
        })?;
    }
    Ok(())
}

pub(super) fn hex(module: &Module<'_>) -> Result<()> {
    module.add("encode", |_, data: Text| Ok(hex::encode(&*data)))?;
    module.add("decode", |_, text: Text| hex::decode(&*text).map(BString::from).map_err(Error::runtime))
}

/// Delta Lake names a deletion vector by a prefix and a UUID in Z85.
pub(super) fn z85(module: &Module<'_>) -> Result<()> {
    module.add("decode_uuid", |_, text: Text| {
        let invalid = || Error::runtime("the text does not end with a UUID in Z85");
        let (prefix, encoded) = text.split_at(text.len().saturating_sub(20));
        let (groups, []) = encoded.as_chunks::<5>() else { return Err(invalid()) };
        let mut digits = String::new();
        for group in groups {
            let word =
                group.iter().try_fold(0, |word, digit| Some(word * 85 + memchr::memchr(*digit, Z85)? as u64));
            digits += &format!("{:08x}", word.ok_or_else(invalid)? as u32);
        }
        let digits = format!("{digits:0<32}");
        Ok(([0..8, 8..12, 12..16, 16..20, 20..32].map(|part| &digits[part]).join("-"), BString::from(prefix)))
    })
}

pub(super) fn sha256(module: &Module<'_>) -> Result<()> {
    module.add("digest", |_, data: Text| Ok(BString::from(&Sha256::digest(&*data)[..])))
}

pub(super) fn hmac(module: &Module<'_>) -> Result<()> {
    fn sign<M: KeyInit + Mac>(_: &mlua::Lua, (message, key): (Text, Text)) -> Result<BString> {
        let mac = M::new_from_slice(&key).map_err(Error::runtime)?.chain_update(&*message);
        Ok(mac.finalize().into_bytes()[..].into())
    }
    module.add("sign_sha256", sign::<Hmac<Sha256>>)?;
    module.add("sign_sha1", sign::<Hmac<Sha1>>)
}
