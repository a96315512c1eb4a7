//! What can be said of a script without running it.

use super::modules;
use super::runtime::{self, Dialect, Settings};
use super::tokens::{Kind, Token, tokens};

/// Maximum number of findings that are told.
const FINDINGS: usize = 20;
const COMPILER_BYTES: usize = 256 << 20;
/// The characters that make a pattern of a text.
const MAGIC: [char; 10] = ['^', '$', '*', '+', '?', '.', '(', '[', '%', '-'];
/// Maximum number of tokens of a call that are looked at.
const CALL_TOKENS: usize = 200;

struct Finding {
    text: String,
    /// Whether it is an error that no condition and no `pcall` guards.
    is_fatal: bool,
}

/// Compiles a script, and returns its warnings. It is an error if it needs what Braid lacks, outside of any block.
pub fn validate_script(script: &[u8], dialect: Dialect) -> Result<Vec<String>, String> {
    runtime::create(Settings { dialect, memory: COMPILER_BYTES, reads_schemas: false })
        .and_then(|lua| runtime::compile(&lua, runtime::NAME, script).map(drop))
        .map_err(|error| runtime::reason(&error, COMPILER_BYTES))?;
    let (faults, warnings): (Vec<_>, _) =
        findings(script, dialect).into_iter().partition(|found| found.is_fatal);
    if faults.is_empty() { Ok(texts(warnings)) } else { Err(texts(faults).join("; ")) }
}

/// Returns a sentence for each part that will fail, or may not mean what its author thinks. Nothing is compiled.
pub fn script_warnings(script: &[u8], dialect: Dialect) -> Vec<String> {
    texts(findings(script, dialect))
}

/// Returns whether a script names the function that reads the schema of a Parquet file.
pub(super) fn reads_schemas(script: &[u8]) -> bool {
    crate::yaml::text(script).is_ok_and(|script| script.contains("get_schema"))
}

fn texts(findings: Vec<Finding>) -> Vec<String> {
    let more =
        (findings.len() > FINDINGS).then(|| format!("{} more are left out", findings.len() - FINDINGS));
    findings.into_iter().take(FINDINGS).map(|found| found.text).chain(more).collect()
}

fn findings(script: &[u8], dialect: Dialect) -> Vec<Finding> {
    let script = crate::yaml::text(script).unwrap_or_default();
    let (tokens, mut findings, mut blocks) = (tokens(script.as_bytes()), Vec::new(), 0_usize);
    for (at, token) in tokens.iter().enumerate() {
        let before = |count| at.checked_sub(count).map_or(&b""[..], |at| tokens[at].text);
        let (after, is_field) = (&tokens[at + 1..], matches!(before(1), b"." | b":"));
        let is_certain = blocks == 0 && !matches!(before(1), b"and" | b"or");
        let mut tell = |text: Option<String>, is_fatal| {
            findings
                .extend(text.map(|text| Finding { text: format!("line {}: {text}", token.line), is_fatal }));
        };
        match token.text {
            b"function" | b"do" | b"if" | b"repeat" => blocks += 1,
            b"end" | b"until" => blocks = blocks.saturating_sub(1),
            b"require" if !is_field => {
                let name = arguments(after).first().and_then(|name| literal(name));
                let missing = name.filter(|name| !modules::exists(name));
                tell(missing.map(|name| format!("Braid has no Lua module '{name:.60}'")), is_certain);
            }
            b"debug" | b"package" if !is_field && after.first().is_some_and(|next| next.text == b".") => {
                tell(Some(format!("Braid has no Lua library '{}'", token.text.escape_ascii())), false);
            }
            b"find" if before(1) == b":" => tell(doubt_of_find(&arguments(after), dialect), false),
            b"find" if is_field && before(2) == b"string" => {
                tell(doubt_of_find(arguments(after).get(1..).unwrap_or_default(), dialect), false);
            }
            _ => {}
        }
    }
    findings
}

/// Returns the arguments of the call whose function comes before these tokens; none if it is no call.
fn arguments<'a>(tokens: &'a [Token<'a>]) -> Vec<&'a [Token<'a>]> {
    let (mut arguments, mut first, mut depth) = (Vec::new(), 1, 0);
    for (at, token) in tokens.iter().enumerate().take(CALL_TOKENS) {
        match (token.text, depth) {
            (_, 0) if token.kind == Kind::String => return vec![&tokens[..1]],
            (b"(", _) | (b"[" | b"{", 1..) => depth += 1,
            (_, 0) => break,
            (b"," | b")", 1) => {
                arguments.push(&tokens[first..at]);
                first = at + 1;
                if token.text == b")" {
                    break;
                }
            }
            (b")" | b"]" | b"}", _) => depth -= 1,
            _ => {}
        }
    }
    arguments
}

fn literal<'a>(argument: &[Token<'a>]) -> Option<&'a str> {
    if let [token] = argument { token.content() } else { None }
}

/// `arguments` begin with what is sought. A call that says whether that is plain means the same in both dialects.
fn doubt_of_find(arguments: &[&[Token<'_>]], dialect: Dialect) -> Option<String> {
    let ([sought] | [sought, _]) = arguments else { return None };
    let sought = match literal(sought) {
        Some(text) if !text.contains(MAGIC) => return None,
        Some(text) => format!("'{text:.60}'"),
        None => "its argument".to_owned(),
    };
    let meaning = match dialect {
        Dialect::LakeFs => "plain text in an action, as lakeFS does",
        Dialect::Standard => "a pattern in a required check, unlike lakeFS",
    };
    Some(format!(
        "string.find takes {sought} as {meaning}: write string.find(s, text, 1, true) for plain text, or string.match for a pattern"
    ))
}
