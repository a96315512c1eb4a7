//! The evaluator: a matching deny wins, and without a matching allow the answer is no.

use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use crate::action::{Action, Actions};
use crate::condition::Field;
use crate::glob::{Coverage, Glob};
use crate::path_filter::PathFilter;
use crate::ref_facts::{RefFact, RefFacts};
use crate::resource::{Permission, Query, Resource};
use crate::rule::{Rule, Rules};

/// Clients ask for the configuration unprompted, and a token has no right that its maker lacks.
static OF_EVERYONE: LazyLock<Arc<Rules>> = LazyLock::new(|| {
    let rule = Rule::allow(Actions::of(&[Action::ReadConfig, Action::CreateToken]), vec![Glob::under("")]);
    Arc::new(Rules { label: "the rights of every user".to_owned(), rules: vec![rule] })
});

/// What a caller may do. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Rights {
    /// The user's rules, then those of each scope. Each layer must allow.
    layers: Arc<[Layer]>,
    is_full: bool,
    address: Option<IpAddr>,
    /// What the request has found out. Clones share it.
    facts: Option<Arc<RefFacts>>,
    /// The layers that [`Self::and`] has added, oldest first.
    limits: Vec<Limit>,
}

/// Layers of another's rights, with the reason to give for what they refuse.
#[derive(Debug, Clone)]
struct Limit {
    first_layer: usize,
    reason: Arc<str>,
}

type Layer = Arc<[Arc<Rules>]>;

/// A policy or a grant that applies to a permission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Match {
    /// Its name, such as `policy 'x'`.
    pub source: String,
    /// Whether it denies.
    pub is_deny: bool,
    /// Whether it applies to only a part of the resource.
    pub is_partial: bool,
}

fn rules(layer: &Layer) -> impl Iterator<Item = &Rule> {
    layer.iter().flat_map(|source| &source.rules)
}

fn layer(sources: impl IntoIterator<Item = Arc<Rules>>) -> Layer {
    sources.into_iter().chain([Arc::clone(&OF_EVERYONE)]).collect()
}

impl Rights {
    /// Returns the rights of a user with these policies and grants.
    pub fn new(sources: impl IntoIterator<Item = Arc<Rules>>) -> Self {
        let mut rights = Self {
            layers: [layer(sources)].into(),
            is_full: false,
            address: None,
            facts: None,
            limits: Vec::new(),
        };
        rights.is_full = rights.unconditional() == Actions::ALL;
        rights
    }

    /// Returns the right to do everything.
    pub fn full() -> Self {
        let rules = vec![Rule::allow(Actions::ALL, vec![Glob::under("")])];
        Self::new([Arc::new(Rules { label: "full access".to_owned(), rules })])
    }

    /// Returns those of the rights that `scope` allows, too.
    #[must_use]
    pub fn narrowed(&self, scope: Rules) -> Self {
        let layers = self.layers.iter().cloned().chain([layer([Arc::new(scope)])]).collect();
        Self { layers, is_full: false, ..self.clone() }
    }

    /// Returns the permissions that `other` has too. `limit` says why the rest is refused.
    #[must_use]
    pub fn and(&self, other: &Self, limit: &str) -> Self {
        if other.is_full {
            return self.clone();
        }
        let layers = self.layers.iter().chain(other.layers.iter()).cloned().collect();
        let mut limits = self.limits.clone();
        limits.push(Limit { first_layer: self.layers.len(), reason: limit.into() });
        Self { layers, is_full: false, limits, ..self.clone() }
    }

    /// Returns the reason that was given to the [`Self::and`] which took a permission away.
    pub fn limit(&self, permission: &Permission<'_>) -> Option<&str> {
        let was_allowed = |limit: &&Limit| {
            Self { layers: self.layers[..limit.first_layer].into(), ..self.clone() }.allows(permission)
        };
        self.limits.iter().rev().find(was_allowed).map(|limit| &*limit.reason)
    }

    /// Returns the permissions of one request, which can [learn](Self::learn) without changing these.
    #[must_use]
    pub fn for_request(mut self) -> Self {
        if !self.is_full {
            self.facts = Some(Arc::new(self.facts.as_deref().map(RefFacts::fork).unwrap_or_default()));
        }
        self
    }

    /// Makes the permissions of a [request](Self::for_request), and their clones, take a fact into account.
    pub fn learn(&self, fact: RefFact) {
        if let Some(facts) = &self.facts {
            facts.add(fact);
        }
    }

    /// Returns the permissions as they would be if a fact were true.
    #[must_use]
    pub fn assuming(&self, fact: RefFact) -> Self {
        let assumed = self.clone().for_request();
        assumed.learn(fact);
        assumed
    }

    /// Returns prefixes of all refs that conditions single out for more of an action than other refs have.
    pub fn ref_prefixes(&self, action: Action) -> Vec<String> {
        let mut prefixes = Vec::new();
        for rule in self.layers.iter().flat_map(rules).filter(|rule| rule.actions.contains(action)) {
            for condition in rule.conditions.iter().filter(|condition| condition.is_negated == rule.is_deny) {
                if let Field::Ref(patterns) = &condition.field {
                    prefixes.extend(patterns.iter().map(|pattern| pattern.head().to_owned()));
                }
            }
        }
        prefixes.sort_unstable();
        prefixes.dedup_by(|later, earlier| later.starts_with(earlier.as_str()));
        prefixes
    }

    /// Returns the rights without the scopes of tokens.
    #[must_use]
    pub fn unscoped(&self) -> Self {
        Self { layers: self.layers.iter().take(1).cloned().collect(), limits: Vec::new(), ..self.clone() }
    }

    /// Returns the rights of a request from this address.
    #[must_use]
    pub fn from_address(self, address: Option<IpAddr>) -> Self {
        Self { address, ..self }
    }

    /// Returns the address of the request.
    pub fn address(&self) -> Option<IpAddr> {
        self.address
    }

    /// Returns whether everything is allowed, always.
    pub fn is_full(&self) -> bool {
        self.is_full
    }

    /// Returns whether users, keys, groups and policies can always be managed, and so any right be regained.
    pub fn can_administer(&self) -> bool {
        let actions = self.unconditional();
        Action::ALL
            .iter()
            .filter(|action| action.name().starts_with("auth:"))
            .all(|action| actions.contains(*action))
    }

    /// Returns the actions that are allowed on everything, and denied nowhere.
    fn unconditional(&self) -> Actions {
        let is_unconditional = |action: &&Action| {
            self.layers.iter().all(|layer| {
                let named = || rules(layer).filter(|rule| rule.actions.contains(**action));
                named().any(Rule::is_universal) && !named().any(|rule| rule.is_deny)
            })
        };
        Actions::of(&Action::ALL.iter().filter(is_unconditional).copied().collect::<Vec<_>>())
    }

    /// Returns whether a permission is given.
    pub fn allows(&self, permission: &Permission<'_>) -> bool {
        self.coverage(permission)
            >= if permission.resource.takes_part() { Coverage::Some } else { Coverage::All }
    }

    /// Returns on how much of its resource a permission is given.
    pub fn coverage(&self, permission: &Permission<'_>) -> Coverage {
        if self.is_full {
            return Coverage::All;
        }
        let query = Query::new(permission, self.facts.as_deref());
        let of_layer = |layer| {
            let (mut allowed, mut denied) = (Coverage::None, Coverage::None);
            for rule in rules(layer) {
                let so_far = if rule.is_deny { &mut denied } else { &mut allowed };
                if *so_far != Coverage::All {
                    *so_far = rule.coverage(&query, self.address).max(*so_far);
                }
            }
            allowed.min(denied.inverse())
        };
        self.layers.iter().map(of_layer).min().unwrap_or(Coverage::None)
    }

    /// Returns whether the same objects may certainly be listed and read under two names of refs.
    pub fn reads_alike(&self, repository: &str, names: [&str; 2]) -> bool {
        [Action::ListObjects, Action::ReadObject].into_iter().all(|action| {
            let [one, other] = names.map(|name| self.paths(action, repository, name, ""));
            one.is_within(&other) && other.is_within(&one)
        })
    }

    /// Returns the paths of a ref on which an action is allowed. The answer is valid only below `prefix`.
    pub fn paths(&self, action: Action, repository: &str, reference: &str, prefix: &str) -> PathFilter {
        if self.allows(&action.on(Resource::Prefix(repository, reference, prefix))) {
            return PathFilter::ALL;
        }
        let query =
            Query::new(&action.on(Resource::Prefix(repository, reference, "")), self.facts.as_deref());
        let of_layer = |layer| {
            let patterns = |is_deny| {
                let all = rules(layer).filter(|rule| rule.is_deny == is_deny);
                let all = all.flat_map(|rule| rule.paths(&query, self.address));
                all.filter(|glob| glob.coverage(prefix) != Coverage::None).collect()
            };
            PathFilter::new(patterns(false), patterns(true))
        };
        self.layers.iter().map(of_layer).fold(PathFilter::ALL, |all, one| all.and(&one))
    }

    /// Returns whether something in a directory may be written, while its marker is neither allowed nor expressly denied.
    pub fn writes_only_below(&self, repository: &str, branch: &str, directory: &str) -> bool {
        let marker = Action::WriteObject.on(Resource::Object(repository, branch, directory));
        !self.allows(&marker)
            && self.allows(&Action::WriteObject.on(Resource::Within(repository, branch, directory)))
            && !self.explain(&marker).iter().any(|found| found.is_deny)
    }

    /// Returns the policies and grants that apply to a permission.
    pub fn explain(&self, permission: &Permission<'_>) -> Vec<Match> {
        let (query, mut matches) = (Query::new(permission, self.facts.as_deref()), Vec::new());
        for source in self.layers.iter().flat_map(|layer| layer.iter()) {
            for is_deny in [true, false] {
                let rules = source.rules.iter().filter(|rule| rule.is_deny == is_deny);
                let coverage = rules.map(|rule| rule.coverage(&query, self.address)).max();
                let found = Match {
                    source: source.label.clone(),
                    is_deny,
                    is_partial: coverage < Some(Coverage::All),
                };
                if coverage > Some(Coverage::None) && !matches.contains(&found) {
                    matches.push(found);
                }
            }
        }
        matches
    }

    /// Returns whether these rights certainly include all of `earlier`.
    pub fn include(&self, earlier: &Self) -> bool {
        let includes = |(now, before): (&Layer, &Layer)| {
            let has = |layer, rule: &Rule| rules(layer).any(|other| other == rule);
            now == before
                || (rules(before).all(|rule| rule.is_deny || has(now, rule))
                    && rules(now).all(|rule| !rule.is_deny || has(before, rule)))
        };
        self.is_full
            || (self.layers.len() == earlier.layers.len()
                && self.layers.iter().zip(&*earlier.layers).all(includes))
    }
}
