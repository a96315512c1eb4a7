//! Who a caller is, and what is kept for it between requests.

use std::net::IpAddr;
use std::sync::Arc;

use braid_audit::Priority;
use braid_auth::{
    AnswerTicket, Author, Binding, ExternalIdentity, ExternalUser, Freshness, MembershipChange, Principal,
    Proof, SignIn, Upgraded, basic_credentials,
};
use braid_oidc::Identity;
use braid_policy::{Action, BUILT_IN_GROUPS, Resource};
use braid_tls::{ClientCertificate, Peer, RefusedCertificate};
use braid_types::{Code, Error, Reason, Result, Time};
use braid_wire as wire;
use http::HeaderMap;
use http::header::{AUTHORIZATION, HOST, ORIGIN};

use crate::call::{Reply, audit};
use crate::service::Service;
use crate::service::caller::Caller;

// Authentication, for every protocol.

const OPERATION: &str = "auth.authenticate";

#[derive(Debug)]
struct Certificate(Arc<ClientCertificate>);

impl Proof for Certificate {
    fn confirm(&self) -> Result<(), Error> {
        self.0.verify().map(drop).map_err(|error| refused_certificate(&error))
    }
}

fn refused_certificate(error: &RefusedCertificate) -> Error {
    refused(&error.to_string()).with_reason(Reason::CertificateRefused)
}

fn refused(message: &str) -> Error {
    Error::new(Code::Unauthenticated, "authorization", message)
}

impl Service {
    /// Authenticates a request by the first that it has of these: its `Authorization` header, the token of its
    /// session cookie, and the certificate of its connection.
    pub fn authenticate<'a>(
        &'a self,
        headers: &'a HeaderMap,
        cookie: Option<&'a str>,
        peer: &'a Peer,
    ) -> Reply<'a, Principal> {
        Box::pin(async move {
            let (address, mut key_id) = (self.client_address(headers, peer), String::new());
            let given = headers.get(AUTHORIZATION).map(|value| value.to_str().unwrap_or_default());
            let bearer = given
                .and_then(|value| value.split_once(' '))
                .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
            let principal = match (bearer.map(|(_, token)| token.trim()), given, cookie, peer.certificate()) {
                (Some(token), ..) => match self.keys.bearer(token).await {
                    Err(_) if self.issuers.is_named_in(token) => self.bearer_of_issuer(token, address).await,
                    principal => principal.map_err(Error::from),
                },
                (_, None, Some(token), _) => self.keys.bearer(token).await.map_err(Error::from),
                (_, Some(given), ..) => match basic_credentials(given) {
                    Some((id, secret)) => {
                        key_id = id;
                        self.keys.authenticate(&key_id, &secret, address).await.map_err(Error::from)
                    }
                    None => Err(refused(
                        "the 'authorization' header has neither an access key ('Basic') nor a token",
                    )),
                },
                (.., Some(certificate)) => Box::pin(self.certified(certificate, headers, address)).await,
                _ => Err(refused("the call has no access key")),
            };
            self.authenticated(principal, &key_id, address)
        })
    }

    /// Returns the caller whose S3 signature with the key `id` was verified.
    pub fn signer<'a>(
        &'a self,
        id: &'a str,
        session_token: Option<&'a str>,
        address: Option<IpAddr>,
    ) -> Reply<'a, Principal> {
        Box::pin(async move {
            self.authenticated(self.keys.signer(id, session_token).await.map_err(Error::from), id, address)
        })
    }

    /// Records a caller that could not be authenticated.
    pub fn audit_failed_sign_in(&self, key_id: &str, address: Option<IpAddr>, error: &Error) {
        let mut caller = self.anonymous(address);
        // Anything else may be a secret in the wrong place.
        if key_id.len() == 20 && (key_id.starts_with("AKIA") || key_id.starts_with("ASIA")) {
            key_id.clone_into(&mut caller.key_id);
        }
        // Only credentials that are the user's own get this refusal.
        if error.reason() == Some(Reason::UserSuspended) {
            error.subject().clone_into(&mut caller.user);
        }
        self.audit_refusal(&caller, OPERATION, &[], error);
    }

    /// Returns a caller that has not signed in.
    pub fn anonymous(&self, address: Option<IpAddr>) -> Principal {
        from(Principal::anonymous(), address)
    }

    /// Returns the address of the client: the last one on a request's way that is not a trusted proxy.
    pub fn client_address(&self, headers: &HeaderMap, peer: &Peer) -> Option<IpAddr> {
        let is_trusted =
            |address: &IpAddr| self.settings.trusted_proxies.iter().any(|proxies| proxies.contains(address));
        let values = headers.get_all("x-forwarded-for").iter().rev();
        let mut earlier = values.flat_map(|value| value.to_str().unwrap_or_default().rsplit(','));
        let mut address = peer.address?;
        while is_trusted(&address)
            && let Some(text) = earlier.next()
        {
            let with_port = || text.trim().parse().map(|socket: std::net::SocketAddr| socket.ip());
            address = text.trim().parse().or_else(|_| with_port()).ok()?.to_canonical();
        }
        Some(address)
    }

    /// Gives an authenticated principal the address of its request, or records in the audit log that `key_id` was refused.
    pub fn authenticated(
        &self,
        principal: Result<Principal, Error>,
        key_id: &str,
        address: Option<IpAddr>,
    ) -> Result<Principal, Error> {
        if let Some(error) = principal.as_ref().err().filter(|error| error.code() == Code::Unauthenticated) {
            self.audit_failed_sign_in(key_id, address, error);
        }
        Ok(from(principal?, address))
    }

    /// Returns the user for whom an issuer vouches, until `expires`.
    pub fn vouched(
        &self,
        identity: Identity,
        expires: Time,
        freshness: Freshness,
        address: Option<IpAddr>,
    ) -> Reply<'_, Principal> {
        Box::pin(async move {
            prepare_issuers(self).await?;
            let Identity { name, issuer, subject, groups, issued, .. } = identity;
            let identity = ExternalIdentity::Token { issuer, subject, groups, issued };
            self.external(ExternalUser { name, identity, expires, proof: None }, freshness, address).await
        })
    }

    /// Returns a user with its permissions as they are now, unless it can no longer sign in.
    pub async fn present_user(&self, user: &str, id: u64) -> Result<Option<Principal>, Error> {
        let keys = &self.keys;
        let found = async {
            let cached = keys.author(&Author { user: user.to_owned(), id, expires: None }).await?;
            keys.refresh(&cached, Freshness::Latest).await
        };
        match found.await.map_err(Error::from) {
            Err(absent) if absent.code() == Code::Unauthenticated => Ok(None),
            found => found.map(Some),
        }
    }

    /// Returns the end of a session that begins now.
    pub fn session_end(&self) -> Time {
        self.clock.now().whole_seconds().plus(self.settings.session_lifetime)
    }

    /// Takes an issuer's token in place of a session, as clients of the Iceberg catalog send it.
    fn bearer_of_issuer<'a>(&'a self, token: &'a str, address: Option<IpAddr>) -> Reply<'a, Principal> {
        Box::pin(async move {
            let identity = self.issuers.verify(token).await?;
            let expires = identity.expires.min(self.session_end());
            self.vouched(identity, expires, Freshness::Cached, address).await
        })
    }

    async fn external(
        &self,
        user: ExternalUser,
        freshness: Freshness,
        address: Option<IpAddr>,
    ) -> Result<Principal, Error> {
        let SignIn { principal, changes } = self.keys.sign_in(user, freshness).await?;
        for change in &changes {
            audit_membership(
                self,
                &from(principal.clone(), address),
                "login.claim_groups",
                &principal.user,
                change,
            );
        }
        Ok(principal)
    }

    async fn certified(
        &self,
        certificate: &Arc<ClientCertificate>,
        headers: &HeaderMap,
        address: Option<IpAddr>,
    ) -> Result<Principal, Error> {
        // A browser presents its certificate also when another site makes it send a request.
        let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
        if text(ORIGIN)
            .is_some_and(|origin| origin.strip_prefix("https://").is_none_or(|host| Some(host) != text(HOST)))
        {
            let message = "a client certificate is not accepted for a request from another site";
            return Err(refused(message).with_reason(Reason::CertificateRefused));
        }
        let holder = certificate.verify().map_err(|error| refused_certificate(&error))?;
        let user = ExternalUser {
            name: format!("cert:{}", holder.name),
            identity: ExternalIdentity::Certificate(holder.identity.clone()),
            // Tokens and the user's own access keys end with this.
            expires: self.session_end().min(holder.expires),
            proof: Some(Arc::new(Certificate(Arc::clone(certificate)))),
        };
        self.external(user, Freshness::Cached, address).await
    }
}

fn from(mut principal: Principal, address: Option<IpAddr>) -> Principal {
    principal.rights = principal.rights.from_address(address);
    principal
}

// Preparing the store for issuers, and recording what their claims change.

/// Records the first issuer, and binds the claims that an older version has let into groups. It takes effect once for an
/// installation. A server calls it at its start; whatever depends on it calls it again.
pub fn prepare_issuers(service: &Service) -> Reply<'_, ()> {
    Box::pin(async move {
        let Some(first) = service.issuers.first_url() else { return Ok(()) };
        let prepare = move || async move {
            report_upgrade(service, &service.keys.prepare_issuers(first).await?);
            Ok::<(), Error>(())
        };
        service.issuers_prepared.get_or_try_init(prepare).await?;
        Ok(())
    })
}

/// Records that a user has joined or left a group by its claims.
pub fn audit_membership(
    service: &Service,
    by: &Principal,
    operation: &str,
    user: &str,
    change: &MembershipChange,
) {
    let (action, detail) = match change.claims.first() {
        Some(claim) => (Action::AddGroupMember, format!("user '{user}', by the claim '{claim}'")),
        None => (Action::RemoveGroupMember, format!("user '{user}', who has no bound claim")),
    };
    let mut record = audit::record(by, operation, &[action.on(Resource::Group(&change.group))]);
    record.detail = detail;
    service.audit.add(audit::add_result(record, None), Priority::High);
}

fn report_upgrade(service: &Service, upgraded: &Upgraded) {
    for (group, binding) in &upgraded.bindings {
        let shown = show_binding(service, binding);
        let (group, issuer, claim) = (group.as_str(), shown.issuer.as_str(), shown.claim.as_str());
        if BUILT_IN_GROUPS.iter().any(|(name, _)| *name == group) {
            tracing::warn!(
                group,
                issuer,
                claim,
                "a built-in group has members by a claim, and is now bound to it; `braid group unbind` ends that"
            );
        } else {
            tracing::info!(group, issuer, claim, "a group has members by a claim, and is now bound to it");
        }
        let needed = [Action::AddGroupMember.on(Resource::Group(group))];
        let mut record = audit::record(&Principal::anonymous(), "access.bind_group", &needed);
        record.detail = format!("{}, by the upgrade", describe_binding(&shown));
        service.audit.add(audit::add_result(record, None), Priority::High);
    }
    for users in &upgraded.duplicates {
        tracing::warn!(
            ?users,
            "one identity has several users; its next sign-in keeps the one that it names, so delete the others"
        );
    }
}

/// Converts a binding for callers, who see the name of its issuer if that is configured.
pub fn show_binding(service: &Service, binding: &Binding) -> wire::GroupBinding {
    let issuer =
        service.issuers.find(&binding.issuer).map_or(binding.issuer.as_str(), braid_oidc::Issuer::name);
    wire::GroupBinding::new(issuer, binding.claim.as_str())
}

/// Returns a binding in words, such as `claim 'admins' of okta`.
pub fn describe_binding(binding: &wire::GroupBinding) -> String {
    format!("claim '{}' of {}", binding.claim, binding.issuer)
}

// The answers to a browser's forms, which are shown after a redirect. They need no permission and no audit record, because a
// caller gets back only what the server has already told that caller.

impl Service {
    /// Keeps an answer for an hour.
    pub async fn keep_answer(&self, caller: &Caller, answer: &[u8]) -> Result<AnswerTicket> {
        Ok(self.keys.keep_answer(&caller.principal.user, answer).await?)
    }

    /// Returns an answer that was kept for this caller, unless it has expired.
    pub async fn load_answer(&self, caller: &Caller, ticket: AnswerTicket) -> Result<Option<Vec<u8>>> {
        Ok(self.keys.load_answer(&caller.principal.user, ticket).await?)
    }

    /// Deletes an answer before it expires.
    pub async fn forget_answer(&self, caller: &Caller, ticket: AnswerTicket) -> Result<()> {
        Ok(self.keys.forget_answer(&caller.principal.user, ticket).await?)
    }
}
