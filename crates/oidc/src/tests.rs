use std::sync::Arc;

use axum::routing::get;
use axum::{Json, Router};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_types::{Clock, Code, ManualClock, Reason, Time};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use parking_lot::Mutex;
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde_json::{Value, json};

use crate::discovery::{KEYS_LIFETIME, PAUSE};
use crate::{IssuerConfig, Issuers};

const NOW: i64 = 1_790_000_000;

struct Key {
    id: &'static str,
    private: EncodingKey,
    public: Vec<u8>,
}

impl Key {
    fn new(id: &'static str) -> Self {
        let der = Ed25519KeyPair::generate_pkcs8(&ring::rand::SystemRandom::new()).unwrap();
        let public = Ed25519KeyPair::from_pkcs8(der.as_ref()).unwrap().public_key().as_ref().to_vec();
        Self { id, private: EncodingKey::from_ed_der(der.as_ref()), public }
    }

    fn set(&self) -> Value {
        let key = json!({"kty": "OKP", "crv": "Ed25519", "kid": self.id, "x": URL_SAFE_NO_PAD.encode(&self.public)});
        json!({"keys": [{"kty": "future"}, key]})
    }

    fn sign(&self, claims: &Value) -> String {
        let header = Header { kid: Some(self.id.to_owned()), ..Header::new(Algorithm::EdDSA) };
        jsonwebtoken::encode(&header, claims, &self.private).unwrap()
    }
}

struct Provider {
    url: String,
    /// The key set, and how often it was asked for.
    keys: Arc<Mutex<(Value, usize)>>,
    clock: Arc<ManualClock>,
    issuers: Issuers,
}

impl Provider {
    async fn start(key: &Key, options: &str) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let (keys, endpoints) =
            (Arc::new(Mutex::new((key.set(), 0))), json!({"issuer": url, "jwks_uri": format!("{url}/keys")}));
        let served = keys.clone();
        let serve_keys = async move || {
            let mut keys = served.lock();
            keys.1 += 1;
            Json(keys.0.clone())
        };
        let router = Router::new()
            .route("/.well-known/openid-configuration", get(Json(endpoints)))
            .route("/keys", get(serve_keys));
        tokio::spawn(axum::serve(listener, router).into_future());
        let clock = Arc::new(ManualClock::at(Time::from_seconds(NOW)));
        let config = format!("{url}?name=ci&audience=braid&{options}").parse().unwrap();
        let issuers = Issuers::new(&[config], &(clock.clone() as Arc<dyn Clock>)).unwrap();
        Self { url, keys, clock, issuers }
    }

    fn claims(&self, changes: &Value) -> Value {
        let mut claims = json!({"iss": self.url, "aud": ["other", "braid"], "sub": "job", "exp": NOW + 3600});
        claims.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        claims
    }
}

#[tokio::test]
async fn a_token_tells_its_user_and_groups() {
    let key = Key::new("one");
    let provider =
        Provider::start(&key, "username-claim=email&groups-claim=realm.groups&require=sub:j*").await;
    let claims = provider.claims(&json!({"email": "ada@example.org", "realm": {"groups": ["/ml", "ops"]}}));
    let identity = provider.issuers.verify(&format!("{}\n", key.sign(&claims))).await.unwrap();
    assert_eq!((&*identity.name, identity.origin), ("ci:ada@example.org", format!("{} job", provider.url)));
    assert_eq!(identity.groups, ["ml", "ops"]);
}

#[tokio::test]
async fn bad_tokens_are_refused_by_their_cause() {
    let key = Key::new("one");
    let provider = Provider::start(&key, "username-claim=email&groups-claim=groups&require=sub:job").await;
    let with = |mut changes: Value| {
        changes.as_object_mut().unwrap().entry("email").or_insert("a@b".into());
        key.sign(&provider.claims(&changes))
    };
    provider.issuers.verify(&with(json!({}))).await.unwrap();
    let claims = provider.claims(&json!({"email": "a@b"}));
    let by_secret =
        jsonwebtoken::encode(&Header::default(), &claims, &EncodingKey::from_secret(&key.public)).unwrap();
    let unsigned = format!("eyJhbGciOiJub25lIn0.{}.", by_secret.split('.').nth(1).unwrap());
    let cases = [
        (by_secret, "public-key"),
        (unsigned, "public-key"),
        (Key::new("one").sign(&claims), "signature is wrong"),
        (Key::new("two").sign(&claims), "does not have the token's key"),
        (with(json!({"iss": "auth"})), "issuer \"auth\" is not among"),
        (with(json!({"aud": "other"})), "audience"),
        (with(json!({"aud": null})), "audience"),
        (with(json!({"exp": NOW - 61})), "expired"),
        (with(json!({"exp": "never"})), "no time of expiry"),
        (with(json!({"nbf": NOW + 61})), "not valid yet"),
        (with(json!({"nbf": "99999999999"})), "not valid yet"),
        (with(json!({"sub": "job2"})), "claim 'sub'"),
        (with(json!({"email": 7})), "claim 'email'"),
        (with(json!({"email_verified": false})), "not verified"),
        (with(json!({"groups": [1]})), "list of names"),
        (with(json!({"_claim_names": {"groups": "elsewhere"}})), "left the claim"),
        ("a.b.c".to_owned(), "not a JWT"),
        (with(json!({"padding": "x".repeat(70_000)})), "not a JWT"),
    ];
    for (token, said) in cases {
        let error = provider.issuers.verify(&token).await.unwrap_err();
        assert!(
            error.message().contains(said) && error.reason() == Some(Reason::TokenRefused),
            "{error} / {said}"
        );
    }
    assert_eq!(provider.keys.lock().1, 1, "unknown keys cause no flood of requests");
}

#[tokio::test]
async fn keys_follow_the_issuer_and_nobody_gets_in_while_they_cannot_be_read() {
    let (old, new) = (Key::new("old"), Key::new("new"));
    let provider = Provider::start(&old, "").await;
    let verify = async |key: &Key| provider.issuers.verify(&key.sign(&provider.claims(&json!({})))).await;
    verify(&old).await.unwrap();
    provider.keys.lock().0 = new.set();
    provider.clock.advance(PAUSE);
    verify(&new).await.unwrap();
    assert_eq!(verify(&old).await.unwrap_err().code(), Code::Unauthenticated);

    provider.keys.lock().0 = json!({"keys": ["x".repeat(2 << 20)]});
    provider.clock.advance(KEYS_LIFETIME);
    let error = verify(&new).await.unwrap_err();
    assert!(error.code() == Code::Unavailable && error.message().contains(&provider.url), "{error}");
}

#[test]
fn wrong_settings_are_named() {
    let cases = [
        ("http://idp.example?name=a&audience=b", "https://"),
        ("idp.example?name=a&audience=b", "not a URL"),
        ("https://idp.example?audience=b", "name=NAME"),
        ("https://idp.example?name=cert&audience=b", "name=NAME"),
        ("https://idp.example?name=a", "audience=AUDIENCE"),
        ("https://idp.example?name=a&client_id=b", "no option 'client_id'"),
        ("https://idp.example?name=a&audience=b&audience=c", "twice"),
        ("https://idp.example?name=a&audience=b&scopes=c", "need client-id"),
        ("https://idp.example?name=a&audience=b&require=sub:*a", "only the end"),
    ];
    for (text, said) in cases {
        assert!(text.parse::<IssuerConfig>().unwrap_err().contains(said), "{text}");
    }
}
