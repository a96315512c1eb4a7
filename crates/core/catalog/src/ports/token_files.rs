//! The files by which an installation and its copies [find each other](crate::guards::copies).
//!
//! The token's file holds `number (8, big endian) | value (8, big endian) | checksum (8)`. Of the mark, only its existence counts.

use braid_types::Result;
use bytes::Bytes;

use super::owner_file::{OwnerFile, OwnerStore, with_checksum};
use crate::record::tokens::Token;

const MARK: &str =
    "This installation of Braid has a copy. Neither deletes anything until `braid backup take-over`.\n";

/// The files of one owner id.
pub(crate) struct TokenFiles<'a> {
    token: OwnerFile<'a>,
    mark: OwnerFile<'a>,
}

impl<'a> TokenFiles<'a> {
    pub(crate) fn new(store: &'a dyn OwnerStore, location: &'a str, owner: u64) -> Self {
        let folder = format!("_braid/copies/{}/{owner:016x}", store.installation());
        let file = |name| OwnerFile::new(store, location, format!("{folder}/{name}"));
        Self { token: file("token"), mark: file("noticed") }
    }

    /// Returns the token that was written last, with the errors of [`OwnerFile::read`].
    pub(crate) async fn read_token(&self) -> Result<Option<Token>> {
        self.token.read_as(decode).await
    }

    pub(crate) async fn write_token(&self, token: Token) -> Result<()> {
        self.token.write_bytes(encode(token)).await
    }

    pub(crate) async fn is_marked(&self) -> Result<bool> {
        Ok(self.mark.read_as(|_| Some(())).await?.is_some())
    }

    /// Tells every side that there is more than one. Nothing takes that back.
    pub(crate) async fn mark(&self) -> Result<()> {
        if self.is_marked().await? { Ok(()) } else { self.mark.write_bytes(MARK.into()).await }
    }
}

fn encode(token: Token) -> Bytes {
    with_checksum(&[token.number.to_be_bytes(), token.value.to_be_bytes()].concat())
}

fn decode(file: &[u8]) -> Option<Token> {
    let (number, rest) = file.split_first_chunk()?;
    let token =
        Token { number: u64::from_be_bytes(*number), value: u64::from_be_bytes(*rest.first_chunk()?) };
    (encode(token) == file).then_some(token)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_byte_is_damage_and_not_another_token() {
        let token = Token { number: 3, value: 7 };
        let file = encode(token);
        assert_eq!((decode(&file), decode(&[])), (Some(token), None));
        for index in 0..file.len() {
            let mut damaged = file.to_vec();
            damaged[index] ^= 1;
            assert_eq!(decode(&damaged), None, "{index}");
        }
    }
}
