//! Gives a script the numbers of lakeFS's Lua 5.2, which has only floats and writes `2.0` as `2`.
//!
//! Lua 5.4 has no hook for either, so the source is changed: `"part-" .. n / 5` becomes
//! `"part-" .. OPERAND(n / 5.0)`. Every token stays on its line.

use crate::script::tokens::{Kind, Token, tokens};

const OPERAND: &str = "_braid_operand";

/// Tokens within one pair of brackets that bind more tightly than `..`.
#[derive(Default)]
struct Run {
    first: usize,
    follows_concatenation: bool,
    last: Last,
}

#[derive(Default, Clone, Copy, PartialEq)]
enum Last {
    #[default]
    Operator,
    Literal,
    /// What can be called or indexed.
    Prefix,
}

/// Returns a chunk that takes the function for operands, and returns the script as a function. `source` must compile.
pub(super) fn rewrite(source: &[u8]) -> Vec<u8> {
    let tokens = tokens(source);
    let integers = tokens.iter().filter(|token| is_integer(token));
    let mut insertions: Vec<_> = integers.map(|token| (token.end(), ".0".to_owned())).collect();
    for operand in operands(&tokens) {
        let closing = match operand {
            [] | [Token { kind: Kind::String, .. }] => continue,
            [.., name @ Token { kind: Kind::Name, .. }] => format!(",'{}')", name.text.escape_ascii()),
            _ => ")".to_owned(),
        };
        let last = operand[operand.len() - 1];
        // A statement that begins with a parenthesis must not become a call of the operand.
        let next = tokens.get(tokens.partition_point(|token| token.start <= last.start));
        let separator = if next.is_some_and(|token| token.text == b"(") { ";" } else { "" };
        insertions.extend([(operand[0].start, format!(" {OPERAND}(")), (last.end(), closing + separator)]);
    }
    insertions.sort_by_key(|(at, _)| *at);
    let (mut chunk, mut copied) = (format!("local {OPERAND} = ... return function(...) ").into_bytes(), 0);
    for (at, text) in insertions {
        chunk.extend(&source[copied..at]);
        chunk.extend(text.bytes());
        copied = at;
    }
    [&chunk, &source[copied..], b"\nend"].concat()
}

fn is_integer(token: &Token<'_>) -> bool {
    match token.text {
        [b'0', b'x' | b'X', digits @ ..] => digits.iter().all(u8::is_ascii_hexdigit),
        digits => digits.iter().all(u8::is_ascii_digit),
    }
}

/// Returns the operands of each `..`.
fn operands<'a>(tokens: &'a [Token<'a>]) -> Vec<&'a [Token<'a>]> {
    let (mut operands, mut outer, mut run) = (Vec::new(), Vec::new(), Run::default());
    for (at, token) in tokens.iter().enumerate() {
        let is_concatenation = token.text == b"..";
        let mut end = |run: &mut Run, first| {
            if is_concatenation || run.follows_concatenation {
                operands.push(&tokens[run.first..at]);
            }
            *run = Run { first, follows_concatenation: is_concatenation, last: Last::Operator };
        };
        match (token.kind, token.text) {
            (_, b")" | b"]" | b"}") => {
                end(&mut run, at);
                run = outer.pop().unwrap_or_default();
            }
            (_, b"+" | b"-" | b"*" | b"/" | b"//" | b"%" | b"^" | b"#" | b"not" | b"." | b":") => {
                run.last = Last::Operator;
            }
            (_, b"~") if run.last == Last::Operator => {}
            (Kind::String, _) | (_, b"(" | b"[" | b"{") if run.last == Last::Prefix => {}
            (Kind::Name, _) | (_, b"(") => {
                // After a value, this begins a statement.
                if run.last != Last::Operator {
                    end(&mut run, at);
                }
                run.last = Last::Prefix;
            }
            (Kind::Number | Kind::String | Kind::Constant, _) | (_, b"{") => run.last = Last::Literal,
            (Kind::Symbol, _) => end(&mut run, at + 1),
        }
        if matches!(token.text, b"(" | b"[" | b"{") {
            outer.push(std::mem::replace(&mut run, Run { first: at + 1, ..Run::default() }));
        }
    }
    operands.extend(run.follows_concatenation.then(|| &tokens[run.first..]));
    operands
}
