//! The tags and texts of users' HTML, in time that is linear in its length.

use std::cell::RefCell;

use html5ever::tokenizer::states::RawKind;
use html5ever::tokenizer::{
    BufferQueue, TagKind, Token, TokenSink, TokenSinkResult, Tokenizer, TokenizerOpts,
};

/// The tokenizer compares each attribute with all before it. So a tag may have only this many, and an unfinished tag or comment
/// only this many words, any of which could be an attribute.
pub(super) const ATTRIBUTES: usize = 64;
pub(super) const WORDS: usize = 8192;
/// The most that the tokenizer gets at once.
const PIECE_BYTES: usize = 1024;

/// Returns the tokenizer's next state if the content of an element is not HTML.
pub(super) fn raw_state(name: &str) -> Option<TokenSinkResult<()>> {
    match name {
        "script" => Some(TokenSinkResult::RawData(RawKind::ScriptData)),
        "textarea" | "title" => Some(TokenSinkResult::RawData(RawKind::Rcdata)),
        "iframe" | "noembed" | "noframes" | "noscript" | "style" | "xmp" => {
            Some(TokenSinkResult::RawData(RawKind::Rawtext))
        }
        "plaintext" => Some(TokenSinkResult::Plaintext),
        _ => None,
    }
}

#[derive(Default)]
struct Collected(RefCell<Vec<Token>>);

impl TokenSink for Collected {
    type Handle = ();

    fn process_token(&self, token: Token, _line: u64) -> TokenSinkResult<()> {
        let state = match &token {
            Token::TagToken(tag) if tag.kind == TagKind::StartTag => raw_state(&tag.name),
            _ => None,
        };
        self.0.borrow_mut().push(token);
        state.unwrap_or(TokenSinkResult::Continue)
    }
}

/// Gives each token, and for a tag its source. Returns `None` as soon as `on_token` does, or a tag is beyond the limits.
pub(super) fn read(html: &str, mut on_token: impl FnMut(Token, &str) -> Option<()>) -> Option<()> {
    let options = TokenizerOpts { discard_bom: false, ..TokenizerOpts::default() };
    let (tokenizer, input) = (Tokenizer::new(Collected::default(), options), BufferQueue::default());
    let (mut tag_start, mut end, mut words) = (None, 0, 0);
    while end < html.len() {
        let rest = &html[end..html.ceil_char_boundary(end + PIECE_BYTES)];
        let piece = rest.split_inclusive(['<', '>']).next()?;
        (end, words) = (end + piece.len(), words + piece.split_ascii_whitespace().count());
        input.push_back(piece.into());
        let _ = tokenizer.feed(&input);
        if end == html.len() {
            tokenizer.end();
        }
        for token in tokenizer.sink.0.take() {
            match token {
                // Attributes without a blank between them are each an error.
                Token::ParseError(_) => words += 1,
                Token::TagToken(tag) if tag.attrs.len() > ATTRIBUTES => return None,
                token => {
                    words = 0;
                    on_token(token, &html[tag_start.take().unwrap_or(end)..end])?;
                }
            }
        }
        tag_start = tag_start.or(piece.ends_with('<').then(|| end - 1));
        if words > WORDS {
            return None;
        }
    }
    Some(())
}
