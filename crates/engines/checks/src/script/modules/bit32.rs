//! The library `bit32` of Lua 5.2.

use mlua::{Error, FromLua, IntoLua, Lua, Result, Value, Variadic};

use super::Module;
use crate::script::values::Whole;

/// A number modulo 2^32.
struct Bits(u32);

impl FromLua for Bits {
    fn from_lua(value: Value, lua: &Lua) -> Result<Self> {
        match value {
            Value::Integer(number) => Ok(Self(number as u32)),
            other => Ok(Self(f64::from_lua(other, lua)?.rem_euclid(2_f64.powi(32)) as u64 as u32)),
        }
    }
}

impl IntoLua for Bits {
    fn into_lua(self, lua: &Lua) -> Result<Value> {
        Whole(self.0.into()).into_lua(lua)
    }
}

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    let and = |all: Variadic<Bits>| all.iter().fold(u32::MAX, |a, b| a & b.0);
    module.add("band", move |_, all| Ok(Bits(and(all))))?;
    module.add("btest", move |_, all| Ok(and(all) != 0))?;
    module.add("bor", |_, all: Variadic<Bits>| Ok(Bits(all.iter().fold(0, |a, b| a | b.0))))?;
    module.add("bxor", |_, all: Variadic<Bits>| Ok(Bits(all.iter().fold(0, |a, b| a ^ b.0))))?;
    module.add("bnot", |_, Bits(bits)| Ok(Bits(!bits)))?;
    module.add("lshift", |_, (Bits(bits), Whole(by))| Ok(shift_right(bits.into(), by.saturating_neg())))?;
    module.add("rshift", |_, (Bits(bits), Whole(by))| Ok(shift_right(bits.into(), by)))?;
    module.add("arshift", |_, (Bits(bits), Whole(by))| Ok(shift_right((bits as i32).into(), by)))?;
    module.add("lrotate", |_, (Bits(bits), Whole(by))| Ok(Bits(bits.rotate_left(by as u32))))?;
    module.add("rrotate", |_, (Bits(bits), Whole(by))| Ok(Bits(bits.rotate_right(by as u32))))?;
    module.add("extract", |_, (Bits(bits), Whole(first), width)| {
        Ok(Bits((bits & mask(first, width)?) >> first))
    })?;
    module.add("replace", |_, (Bits(bits), Bits(new), Whole(first), width)| {
        let mask = mask(first, width)?;
        Ok(Bits((bits & !mask) | ((new << first) & mask)))
    })
}

fn shift_right(bits: i64, by: i64) -> Bits {
    let by = by.clamp(-32, 32);
    Bits(if by < 0 { bits << -by } else { bits >> by } as u32)
}

fn mask(first: i64, width: Option<Whole>) -> Result<u32> {
    let Whole(width) = width.unwrap_or(Whole(1));
    if !(0..32).contains(&first) || !(1..=32 - first).contains(&width) {
        return Err(Error::runtime("the field must be within the bits 0 to 31"));
    }
    Ok((u32::MAX >> (32 - width)) << first)
}
