//! The master key, which seals all stored secrets and from which other keys are derived.

use std::fmt;
use std::str::FromStr;

use braid_types::Random;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use zeroize::Zeroizing;

/// 32 random bytes, secret to an installation. They give access to every stored secret.
///
/// During a rotation it holds several keys: the first one signs, and all are accepted.
#[derive(Clone)]
pub struct MasterKey(Vec<Zeroizing<[u8; 32]>>);

/// The keys for one purpose, one from each master key.
#[derive(Clone)]
pub struct DerivedKeys(Vec<[u8; 32]>);

impl DerivedKeys {
    /// Returns the key to sign with.
    pub fn signing(&self) -> &[u8; 32] {
        &self.0[0]
    }

    /// Returns the keys whose signatures are accepted, the signing key first.
    pub fn accepted(&self) -> &[[u8; 32]] {
        &self.0
    }
}

impl From<[u8; 32]> for DerivedKeys {
    fn from(key: [u8; 32]) -> Self {
        Self(vec![key])
    }
}

/// The text is not a master key. The error omits the text, which may be a mistyped key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a master key must be 64 hexadecimal digits; this text has {length} characters or a non-hex one")]
pub struct InvalidMasterKey {
    /// Length of the text, in characters.
    pub length: usize,
}

impl MasterKey {
    /// Generates a random master key.
    pub fn generate(random: &dyn Random) -> Self {
        Self(vec![Zeroizing::new(random.bytes())])
    }

    /// Returns the first key as 64 hexadecimal digits. Store them in a file that other users cannot read.
    pub fn to_hex(&self) -> Zeroizing<String> {
        Zeroizing::new(hex::encode(*self.0[0]))
    }

    /// Derives a separate key for each `purpose`: HMAC-SHA256 under the first master key. It reveals nothing
    /// about the master key or the keys for other purposes.
    pub fn derive(&self, purpose: &str) -> [u8; 32] {
        let mut mac = Hmac::<Sha256>::new_from_slice(&*self.0[0]).expect("HMAC takes a key of any length");
        mac.update(b"braid ");
        mac.update(purpose.as_bytes());
        mac.finalize().into_bytes().into()
    }

    /// [Derives](Self::derive) a key from each master key.
    pub fn derive_all(&self, purpose: &str) -> DerivedKeys {
        DerivedKeys(self.each().map(|key| key.derive(purpose)).collect())
    }

    /// Returns each key as a master key of its own.
    pub(crate) fn each(&self) -> impl ExactSizeIterator<Item = Self> {
        self.0.iter().map(|key| Self(vec![key.clone()]))
    }
}

impl FromStr for MasterKey {
    type Err = InvalidMasterKey;

    /// Parses one or more keys as [`MasterKey::to_hex`] prints them, separated by white space or commas.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = |word: &str| {
            let mut bytes = Zeroizing::new([0; 32]);
            let decoded = hex::decode_to_slice(word, &mut *bytes);
            decoded.map(|()| bytes).map_err(|_| InvalidMasterKey { length: word.chars().count() })
        };
        let words = text.split(|c: char| c.is_whitespace() || c == ',').filter(|word| !word.is_empty());
        let keys: Vec<_> = words.map(parse).collect::<Result<_, _>>()?;
        if keys.is_empty() { Err(InvalidMasterKey { length: 0 }) } else { Ok(Self(keys)) }
    }
}

impl fmt::Debug for MasterKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("MasterKey(…)")
    }
}

#[cfg(test)]
mod tests {
    use braid_types::SeededRandom;

    use super::*;

    #[test]
    fn text_round_trips() {
        let key = MasterKey::generate(&SeededRandom::new(1));
        let parsed: MasterKey = format!("  {}\n", *key.to_hex()).parse().unwrap();
        assert_eq!(parsed.to_hex(), key.to_hex());
        assert!(!format!("{key:?}").contains(&key.to_hex()[..8]));
    }

    #[test]
    fn the_first_of_several_keys_signs() {
        let [one, two] = ["1", "2"].map(|digit| digit.repeat(64));
        let alone = [&one, &two].map(|text| text.parse::<MasterKey>().unwrap().derive("a"));
        for separator in ["\n", "\r\n\r\n", " ", ", "] {
            let both = format!("{one}{separator}{two}\n").parse::<MasterKey>().unwrap().derive_all("a");
            assert_eq!((both.signing(), both.accepted()), (&alone[0], &alone[..]));
        }
        assert_eq!(format!("{one}\nabc").parse::<MasterKey>().unwrap_err().length, 3);
    }

    #[test]
    fn other_texts_are_refused_without_being_repeated() {
        for wrong in ["", "abc", &"0".repeat(63), &"0".repeat(66), &"g".repeat(64)] {
            let error = wrong.parse::<MasterKey>().unwrap_err();
            assert_eq!(error.length, wrong.len());
        }
        assert!(!"feedbeef".parse::<MasterKey>().unwrap_err().to_string().contains("feedbeef"));
    }

    #[test]
    fn purposes_and_master_keys_give_different_keys() {
        let random = SeededRandom::new(2);
        let (one, two) = (MasterKey::generate(&random), MasterKey::generate(&random));
        assert_eq!(one.derive("a"), one.clone().derive("a"));
        assert_ne!(one.derive("a"), one.derive("b"));
        assert_ne!(one.derive("a"), two.derive("a"));
    }
}
