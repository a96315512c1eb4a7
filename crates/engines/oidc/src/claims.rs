//! What the claims of a verified token mean: who it is for, whether it is admitted, and who its user is.

use braid_types::Time;
use serde_json::Value;

use crate::config::IssuerConfig;
use crate::issuer::Identity;
use crate::verify::LEEWAY;

/// Returns a claim by its name, or else by the names of nested objects, joined by dots.
fn claim<'a>(claims: &'a Value, name: &str) -> &'a Value {
    claims.get(name).unwrap_or_else(|| name.split('.').fold(claims, |value, part| &value[part]))
}

fn text<'a>(claims: &'a Value, name: &str) -> Option<&'a str> {
    claim(claims, name).as_str().filter(|text| !text.is_empty())
}

/// Returns the texts of a claim that is one text or a list.
fn texts(value: &Value) -> Option<Vec<&str>> {
    match value {
        Value::Null => Some(Vec::new()),
        Value::Array(items) => items.iter().map(Value::as_str).collect(),
        one => Some(vec![one.as_str()?]),
    }
}

fn is_true(value: &Value) -> bool {
    *value == true || *value == "true"
}

/// Returns whether a claim, or an item of it, is what a requirement asks for.
fn has(value: &Value, wanted: &str) -> bool {
    let fits =
        |text: &str| wanted.strip_suffix('*').map_or(text == wanted, |prefix| text.starts_with(prefix));
    match value {
        Value::String(text) => fits(text),
        Value::Bool(_) | Value::Number(_) => fits(&value.to_string()),
        Value::Array(items) => items.iter().any(|item| has(item, wanted)),
        Value::Null | Value::Object(_) => false,
    }
}

fn has_audience(claims: &Value, audience: &str) -> bool {
    texts(&claims["aud"]).is_some_and(|audiences| audiences.contains(&audience))
}

/// Checks that an ID token is for `client`, and was issued to one of Braid's `own` clients.
pub(crate) fn check_client(claims: &Value, client: &str, own: &[&str]) -> Result<(), String> {
    if !has_audience(claims, client) {
        return Err(format!("the token is not for the audience '{client}'"));
    }
    if !claims["azp"].is_null() && !own.iter().any(|client| claims["azp"] == *client) {
        return Err("the token was issued to another client ('azp'): to accept such tokens, give the issuer an audience".to_owned());
    }
    Ok(())
}

/// Adds to the claims of an ID token those that only the UserInfo endpoint has.
pub(crate) fn add_user_info(claims: &mut Value, mut info: Value) -> Result<(), &'static str> {
    if !info["sub"].is_string() || info["sub"] != claims["sub"] {
        return Err("the UserInfo endpoint answers for another 'sub' than the token's");
    }
    if !claims["email"].is_null() && claims["email"] != info["email"] {
        // That would be about another address.
        info["email_verified"] = Value::Null;
    }
    fill(claims, info);
    Ok(())
}

fn fill(known: &mut Value, more: Value) {
    match (known, more) {
        (Value::Object(known), Value::Object(more)) => {
            for (name, value) in more.into_iter().filter(|(_, value)| !value.is_null()) {
                fill(known.entry(name).or_insert(Value::Null), value);
            }
        }
        (known, more) if known.is_null() => *known = more,
        _ => {}
    }
}

impl IssuerConfig {
    /// Returns the audiences of the tokens that can be traded.
    pub(crate) fn traded_audiences(&self) -> &[String] {
        if self.audiences.is_empty() { self.client_id.as_slice() } else { self.audiences.as_slice() }
    }

    pub(crate) fn is_audience_of(&self, claims: &Value) -> bool {
        self.traded_audiences().iter().any(|audience| has_audience(claims, audience))
    }

    /// Returns whether a claim is absent that these settings name.
    pub(crate) fn lacks_claims(&self, claims: &Value) -> bool {
        let required = self.required.iter().chain(&self.required_one_of).map(|(name, _)| name);
        let mut needed = required.chain(self.username_claims.first()).chain(&self.groups_claim);
        needed.any(|name| claim(claims, name).is_null())
    }

    /// Returns the user, if the claims are as required.
    pub(crate) fn identity(&self, claims: &Value) -> Result<Identity, String> {
        self.check_required(claims)?;
        let subject = text(claims, "sub").ok_or("the token has no text in the claim 'sub'")?;
        let name = if self.username_claims.is_empty() { subject } else { self.username(claims)? };
        let time = |seconds: f64| Time::from_seconds(seconds as i64);
        Ok(Identity {
            name: format!("{}:{name}", self.name),
            issuer: self.url.clone(),
            subject: subject.to_owned(),
            groups: self.groups(claims)?,
            issued: claims["iat"].as_f64().map(time),
            expires: time(claims["exp"].as_f64().unwrap_or_default() + LEEWAY),
        })
    }

    fn check_required(&self, claims: &Value) -> Result<(), String> {
        let is_met = |name: &str, wanted: &str| has(claim(claims, name), wanted);
        let has_one = |name: &str| {
            self.required_one_of.iter().any(|(other, wanted)| other == name && is_met(name, wanted))
        };
        let unmet = self.required.iter().find(|(name, wanted)| !is_met(name, wanted));
        match unmet.or_else(|| self.required_one_of.iter().find(|(name, _)| !has_one(name))) {
            Some((name, _)) => {
                Err(format!("the token's claim '{name}' does not have the value that the server requires"))
            }
            None => Ok(()),
        }
    }

    fn username<'a>(&self, claims: &'a Value) -> Result<&'a str, String> {
        for name in &self.username_claims {
            let Some(username) = text(claims, name) else { continue };
            if name == "email" && claims.get("email_verified").is_some_and(|verified| !is_true(verified)) {
                return Err("the issuer has not verified the email address".to_owned());
            }
            return Ok(username);
        }
        Err(format!("the token has no text in the claim '{}'", self.username_claims.join("' or '")))
    }

    fn groups(&self, claims: &Value) -> Result<Option<Vec<String>>, String> {
        let Some(name) = &self.groups_claim else { return Ok(Some(Vec::new())) };
        // A group that is left out may be one with a deny. Entra has two ways to say that it did so.
        if claims["_claim_names"].get(name).is_some() || (name == "groups" && is_true(&claims["hasgroups"])) {
            return Err(format!(
                "the issuer left the claim '{name}' out of the token, because it is too long: have it send fewer groups"
            ));
        }
        if claim(claims, name).is_null() {
            return Ok(None);
        }
        let groups = texts(claim(claims, name))
            .ok_or_else(|| format!("the token's claim '{name}' is not a list of names"))?;
        Ok(Some(groups.into_iter().map(str::to_owned).collect()))
    }
}
