//! lakeFS's encrypted secrets: 8 bytes of salt for scrypt, a nonce of 24, and a secretbox of NaCl.

use poly1305::Poly1305;
use poly1305::universal_hash::KeyInit;
use salsa20::XSalsa20;
use salsa20::cipher::{KeyIvInit, StreamCipher};
use subtle::ConstantTimeEq;

/// Returns the secret; `None` if the secret key is wrong, or the bytes are damaged.
pub(crate) fn open(sealed: &[u8], secret_key: &str) -> Option<String> {
    let (salt, rest) = sealed.split_first_chunk::<8>()?;
    let (nonce, rest) = rest.split_first_chunk::<24>()?;
    let (tag, encrypted) = rest.split_first_chunk::<16>()?;
    let (mut key, mut tag_key, mut secret) = ([0; 32], [0; 32], encrypted.to_vec());
    scrypt::scrypt(secret_key.as_bytes(), salt, &scrypt::Params::new(9, 8, 1).ok()?, &mut key).ok()?;
    let mut cipher = XSalsa20::new(&key.into(), &(*nonce).into());
    cipher.apply_keystream(&mut tag_key);
    cipher.apply_keystream(&mut secret);
    let is_authentic = Poly1305::new(&tag_key.into()).compute_unpadded(encrypted)[..].ct_eq(tag);
    String::from_utf8(secret).ok().filter(|_| is_authentic.into())
}

#[cfg(test)]
mod tests {
    use super::open;

    #[test]
    fn it_opens_what_lakefs_has_sealed_and_nothing_else() {
        let sealed = "10eb7814ae6d9e76e427a23257d928df9ddb19748884a083a7094a9d2654d03ff396ee82a738ecf963266f880694c52262645fcfbd63d3";
        let mut sealed = hex::decode(sealed).unwrap();
        assert_eq!(open(&sealed, "referee").as_deref(), Some("referee"));
        assert_eq!((open(&sealed, "other"), open(&sealed[..40], "referee")), (None, None));
        sealed[50] ^= 1;
        assert_eq!(open(&sealed, "referee"), None);
    }
}
