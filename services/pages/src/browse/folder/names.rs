//! Names as people compare them: in any case, and however their accents are encoded.

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

/// Returns the form in which a filter looks for a part of a name.
pub(super) fn fold(name: &str) -> String {
    if name.is_ascii() {
        return name.to_ascii_lowercase();
    }
    ComposingNormalizerBorrowed::new_nfc().normalize(name).chars().flat_map(char::to_lowercase).collect()
}

/// Returns what puts names in the order of a dictionary. Case and accents only decide between names that are otherwise equal.
pub(super) fn make_sort_key(name: &str) -> (String, String) {
    let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(name);
    let letters = decomposed.chars().filter(|character| !('\u{300}'..='\u{36f}').contains(character));
    (letters.flat_map(char::to_lowercase).collect(), name.to_owned())
}
