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

use crate::claims::add_user_info;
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

    /// Signs with a field in the header that the library may not know.
    fn sign_with(&self, field: &str, value: Value, claims: &Value) -> String {
        let mut header = json!({"alg": "EdDSA", "kid": self.id});
        header[field] = value;
        let text = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = jsonwebtoken::crypto::sign(text.as_bytes(), &self.private, Algorithm::EdDSA).unwrap();
        format!("{text}.{signature}")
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

    fn with_entries(&self, entries: &[&str]) -> Issuers {
        let configs: Vec<IssuerConfig> = entries
            .iter()
            .map(|options| format!("{}?name=ci&{options}", self.url).parse().unwrap())
            .collect();
        Issuers::new(&configs, &(self.clock.clone() as Arc<dyn Clock>)).unwrap()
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
    assert_eq!((identity.name.as_str(), identity.subject.as_str()), ("ci:ada@example.org", "job"));
    assert_eq!(identity.issuer, provider.url);
    assert_eq!(identity.groups.as_deref().unwrap(), ["/ml", "ops"]);
    for (realm, groups) in [(json!({}), None), (json!({"groups": []}), Some(Vec::new()))] {
        let claims = provider.claims(&json!({"email": "ada@example.org", "realm": realm}));
        assert_eq!(provider.issuers.verify(&key.sign(&claims)).await.unwrap().groups, groups);
    }

    let without_scheme =
        json!({"iss": provider.url.trim_start_matches("http://"), "email": "ada@example.org"});
    let identity = provider.issuers.verify(&key.sign(&provider.claims(&without_scheme))).await.unwrap();
    assert_eq!(identity.issuer, provider.url);
}

#[tokio::test]
async fn requirements_take_booleans_numbers_and_one_of_several_values() {
    let key = Key::new("one");
    let options =
        "require=verified:true&require=id:7&require-one-of=hd:a&require-one-of=hd:b*&require-one-of=role:x";
    let provider = Provider::start(&key, options).await;
    for (name, value, is_admitted) in [
        ("hd", json!("a"), true),
        ("hd", json!(["c", "bc"]), true),
        ("hd", json!("c"), false),
        ("role", Value::Null, false),
        ("verified", json!("true"), true),
        ("verified", json!(false), false),
        ("id", json!(70), false),
    ] {
        let mut claims = provider.claims(&json!({"verified": true, "id": 7, "hd": "a", "role": "x"}));
        claims[name] = value;
        assert_eq!(provider.issuers.verify(&key.sign(&claims)).await.is_ok(), is_admitted, "{claims}");
    }
}

#[tokio::test]
async fn each_entry_of_an_issuer_has_its_own_clients_audiences_and_names() {
    let key = Key::new("one");
    let provider = Provider::start(&key, "").await;
    let issuers = provider.with_entries(&[
        "client-id=web&redirect-uri=https://braid.example/back&username-claim=email",
        "client-id=tv&username-claim=email",
        "audience=a&audience=b&require=kind:person&username-claim=email",
        "audience=b&require=kind:job&username-claim=client&username-claim=sub",
    ]);
    assert_eq!(issuers.names_for_people(), ["ci"]);
    assert_eq!(issuers.for_browsers("").unwrap().client_id().unwrap(), "web");
    assert_eq!(issuers.for_devices("ci").unwrap().client_id().unwrap(), "tv");
    for (changes, said) in [
        (json!({"aud": "web", "azp": "tv", "email": "ada"}), "ci:ada"),
        (json!({"aud": ["web", "app"], "azp": "app", "email": "ada"}), "another client"),
        (json!({"aud": "a", "azp": "app", "kind": "person", "email": "ada"}), "ci:ada"),
        (json!({"aud": "b", "kind": "job", "client": "etl"}), "ci:etl"),
        (json!({"aud": "b", "kind": "job"}), "ci:job"),
        (json!({"aud": "a", "kind": "job"}), "claim 'kind'"),
    ] {
        let verified = issuers.verify(&key.sign(&provider.claims(&changes))).await;
        let answer = verified.map_or_else(|error| error.to_string(), |identity| identity.name);
        assert!(answer.contains(said), "{changes}: {answer}");
    }
}

#[tokio::test]
async fn keys_are_read_at_an_inner_address() {
    let key = Key::new("one");
    let provider = Provider::start(&key, "").await;
    let public = format!("{}/out-of-reach", provider.url);
    let config = format!("{public}?name=ci&audience=braid&keys-url={}/keys", provider.url).parse().unwrap();
    let issuers = Issuers::new(&[config], &(provider.clock.clone() as Arc<dyn Clock>)).unwrap();
    issuers.verify(&key.sign(&provider.claims(&json!({"iss": public})))).await.unwrap();
}

#[test]
fn user_info_adds_only_what_the_token_lacks_and_only_for_its_subject() {
    let token = json!({"sub": "1", "email": "a", "realm": {"name": "x"}});
    let info =
        json!({"sub": "1", "email": "b", "email_verified": true, "realm": {"name": "y", "groups": ["ml"]}});
    let mut claims = token.clone();
    add_user_info(&mut claims, info).unwrap();
    assert_eq!(claims, json!({"sub": "1", "email": "a", "realm": {"name": "x", "groups": ["ml"]}}));
    for other in [json!({"sub": "2"}), json!({}), json!([])] {
        add_user_info(&mut token.clone(), other).unwrap_err();
    }
}

#[test]
fn entries_that_contradict_each_other_are_refused() {
    let clock: Arc<dyn Clock> = Arc::new(ManualClock::at(Time::from_seconds(NOW)));
    for (second, said) in [
        ("https://other.example?name=a&audience=c", "has its name"),
        ("https://idp.example?name=b&audience=c", "same name"),
        ("https://idp.example?name=a&audience=c&groups-claim=groups", "groups-claim"),
    ] {
        let configs: [IssuerConfig; 2] =
            ["https://idp.example?name=a&audience=b", second].map(|text| text.parse().unwrap());
        assert!(Issuers::new(&configs, &clock).err().unwrap().message().contains(said), "{second}");
    }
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
    provider.issuers.verify(&key.sign_with("typ", json!("application/at+JWT"), &claims)).await.unwrap();
    let by_secret =
        jsonwebtoken::encode(&Header::default(), &claims, &EncodingKey::from_secret(&key.public).unwrap())
            .unwrap();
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
        (with(json!({"hasgroups": true})), "left the claim"),
        (with(json!({"events": {"logout": {}}})), "neither an ID token"),
        (key.sign_with("typ", json!("logout+jwt"), &claims), "neither an ID token"),
        (key.sign_with("crit", json!(["future"]), &claims), "'crit'"),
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
        ("https://idp.example?name=a&client-id=b&client-id=c", "twice"),
        ("https://idp.example?name=a&audience=b&keys-url=http://inner.example", "https://"),
        ("https://idp.example?name=a&audience=b&scopes=c", "need client-id"),
        ("https://idp.example?name=a&audience=b&require=sub:*a", "only the end"),
    ];
    for (text, said) in cases {
        assert!(text.parse::<IssuerConfig>().unwrap_err().contains(said), "{text}");
    }
}
