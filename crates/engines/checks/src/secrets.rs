//! The texts that a hook's output must not show.

use std::collections::BTreeSet;

use crate::web::segment;

/// Shorter texts are not masked.
const SHORTEST: usize = 4;
/// Maximum number of secrets that one hook adds, and the size of each.
const MOST: usize = 256;
const SECRET_BYTES: usize = 8 << 10;
/// How much must be kept beyond the end of a text until it is masked, so that a secret which is cut there is still found. It is
/// the longest variable that Linux allows, encoded for a URL.
pub(crate) const OVERHANG_BYTES: usize = 3 * (128 << 10);

/// The values that a hook was given, and the passwords and keys that it has used. Masking any other would confirm a guess at it.
#[derive(Default)]
pub(crate) struct Secrets {
    given: Vec<String>,
    used: BTreeSet<String>,
}

impl Secrets {
    pub(crate) fn of(given: impl IntoIterator<Item = String>) -> Self {
        Self { given: given.into_iter().collect(), used: BTreeSet::new() }
    }

    /// Adds another form of a given value. A hook cannot choose it, so it has no limit.
    pub(crate) fn add_given(&mut self, value: String) {
        self.given.push(value);
    }

    pub(crate) fn add(&mut self, secret: &str) -> Result<(), String> {
        if secret.len() > SECRET_BYTES || self.used.len() == MOST && !self.used.contains(secret) {
            return Err(format!(
                "a hook can use {MOST} passwords and keys, each of up to {SECRET_BYTES} bytes"
            ));
        }
        self.used.insert(secret.to_owned());
        Ok(())
    }

    /// Returns the first bytes of a text with the secrets masked, also where they overlap, are encoded for a URL or JSON, or reach beyond
    /// those bytes. Nothing else may shorten what a hook has produced, unless it keeps [`OVERHANG_BYTES`] more.
    pub(crate) fn mask_start(&self, text: &str, bytes: usize) -> String {
        let text = &text[..text.floor_char_boundary(bytes + OVERHANG_BYTES)];
        let mut is_secret = vec![false; text.len()];
        for secret in self.all() {
            for (start, found) in spellings(secret).iter().flat_map(|spelling| text.match_indices(spelling)) {
                is_secret[start..start + found.len()].fill(true);
            }
        }
        let mut masked = String::new();
        for (at, character) in text[..text.floor_char_boundary(bytes)].char_indices() {
            if !is_secret[at] {
                masked.push(character);
            } else if at == 0 || !is_secret[at - 1] {
                masked += "*******";
            }
        }
        masked
    }

    /// Returns whether an `answer` could quote only a part of a secret that is in the `request`.
    pub(crate) fn may_be_cut_in(&self, request: &str, answer: &str) -> bool {
        self.all().any(|secret| {
            let is_sent = request.contains(&segment(secret))
                || spellings(secret).iter().any(|spelling| request.contains(spelling));
            is_sent && !answer.contains(secret)
        })
    }

    fn all(&self) -> impl Iterator<Item = &String> {
        self.used.iter().chain(&self.given).filter(|secret| secret.len() >= SHORTEST)
    }
}

/// Returns a text as it is, in a URL, in JSON, and in JSON as Go writes it.
fn spellings(text: &str) -> BTreeSet<String> {
    let quoted = serde_json::Value::from(text).to_string();
    let json = &quoted[1..quoted.len() - 1];
    let for_html = json.replace('&', "\\u0026").replace('<', "\\u003c").replace('>', "\\u003e");
    [text.to_owned(), form_urlencoded::byte_serialize(text.as_bytes()).collect(), json.to_owned(), for_html]
        .into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_secret_does_not_uncover_a_part_of_another() {
        let mut secrets = Secrets::of(["a long/key".to_owned()]);
        for secret in ["****", "long", "é"] {
            secrets.add(secret).unwrap();
        }
        let masked = secrets.mask_start("é a long/key, a+long%2Fkey.", 100);
        assert_eq!(masked, "é *******, *******.");
    }

    #[test]
    fn a_secret_is_masked_in_json_too() {
        let secrets = Secrets::of([r#"a"b&c"#.to_owned()]);
        assert_eq!(secrets.mask_start(r#"a\"b&c a\"b\u0026c"#, 100), "******* *******");
    }

    #[test]
    fn no_cut_shows_a_part_of_a_secret_or_confirms_one() {
        let secrets = Secrets::of(["QWERTY".to_owned()]);
        for bytes in 4..=9 {
            assert_eq!(secrets.mask_start("is QWERTY.", bytes), "is *******");
            assert_eq!(secrets.mask_start("is QWERTZ.", bytes), "is QWERTZ."[..bytes]);
        }
    }

    #[test]
    fn a_hook_cannot_fill_the_server_with_secrets() {
        let mut secrets = Secrets::default();
        assert!(secrets.add(&"x".repeat(SECRET_BYTES + 1)).is_err());
        assert_eq!((0..1_000).filter(|number| secrets.add(&number.to_string()).is_ok()).count(), MOST);
        assert!(secrets.add("0").is_ok());
    }
}
