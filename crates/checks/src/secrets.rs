//! The texts that a hook's output must not show.

use std::collections::BTreeSet;

/// Shorter texts are not masked.
const SHORTEST: usize = 4;
/// Maximum number of secrets that one hook adds, and the size of each.
const MOST: usize = 256;
const SECRET_BYTES: usize = 8 << 10;

/// The passwords and keys that a hook has used.
#[derive(Default)]
pub(crate) struct Secrets(BTreeSet<String>);

impl Secrets {
    pub(crate) fn add(&mut self, secret: &str) -> Result<(), String> {
        if secret.len() > SECRET_BYTES || self.0.len() == MOST && !self.0.contains(secret) {
            return Err(format!(
                "a hook can use {MOST} passwords and keys, each of up to {SECRET_BYTES} bytes"
            ));
        }
        self.0.insert(secret.to_owned());
        Ok(())
    }

    /// Masks these secrets and `others`, also where they overlap or are encoded for a URL.
    pub(crate) fn mask<'a>(&'a self, text: &str, others: impl Iterator<Item = &'a String>) -> String {
        let mut is_secret = vec![false; text.len()];
        for secret in self.0.iter().chain(others).filter(|secret| secret.len() >= SHORTEST) {
            let encoded: String = form_urlencoded::byte_serialize(secret.as_bytes()).collect();
            for (start, found) in text.match_indices(secret).chain(text.match_indices(&encoded)) {
                is_secret[start..start + found.len()].fill(true);
            }
        }
        let mut masked = String::new();
        for (at, character) in text.char_indices() {
            if !is_secret[at] {
                masked.push(character);
            } else if at == 0 || !is_secret[at - 1] {
                masked += "*******";
            }
        }
        masked
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_secret_does_not_uncover_a_part_of_another() {
        let mut secrets = Secrets::default();
        for secret in ["****", "long", "é"] {
            secrets.add(secret).unwrap();
        }
        let masked = secrets.mask("é a long/key, a+long%2Fkey.", ["a long/key".to_owned()].iter());
        assert_eq!(masked, "é *******, *******.");
    }

    #[test]
    fn a_hook_cannot_fill_the_server_with_secrets() {
        let mut secrets = Secrets::default();
        assert!(secrets.add(&"x".repeat(SECRET_BYTES + 1)).is_err());
        assert_eq!((0..1_000).filter(|number| secrets.add(&number.to_string()).is_ok()).count(), MOST);
        assert!(secrets.add("0").is_ok());
    }
}
