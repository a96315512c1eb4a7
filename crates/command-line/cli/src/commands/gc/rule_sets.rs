//! The two sets of rules of garbage collection: for commits, and for idle branches.

use braid_client::{
    BranchExpiry, BranchExpiryRule, BranchRetention, Client, GetBranchExpiry, Retention, SetBranchExpiry,
    SwapRetention,
};
use braid_types::{Code, Error, RepositoryName};

use crate::rule_set::{Rule, RuleSet};

/// For how many days commits are kept.
#[derive(Clone)]
pub(super) enum CommitRule {
    /// On branches without a rule of their own.
    Default(u32),
    Branch(BranchRetention),
}

impl Rule for CommitRule {
    fn key(&self) -> &str {
        match self {
            // No branch has this name.
            Self::Default(_) => "",
            Self::Branch(rule) => rule.branch.as_str(),
        }
    }

    fn shown(&self) -> String {
        match self {
            Self::Default(days) => format!("--days {days}"),
            Self::Branch(rule) => format!("--branch {}={}", rule.branch, rule.days),
        }
    }
}

impl Rule for BranchExpiryRule {
    fn key(&self) -> &str {
        &self.pattern
    }

    fn shown(&self) -> String {
        format!("--expire-idle {}={}", self.pattern, self.days)
    }
}

pub(super) struct CommitRules(pub(super) RepositoryName);

impl CommitRules {
    fn retention(&self, rules: Vec<CommitRule>) -> Result<Option<Retention>, Error> {
        let mut default = None;
        let mut branches = Vec::new();
        for rule in rules {
            match rule {
                CommitRule::Default(days) => default = Some(days),
                CommitRule::Branch(rule) => branches.push(rule),
            }
        }
        if default.is_none() && !branches.is_empty() {
            let message =
                format!("'{}' has no rules for commits yet: give --days for the other branches too", self.0);
            return Err(Error::new(Code::SettingNotFound, self.0.as_str(), message));
        }
        Ok(default.map(|default_days| Retention { default_days, branches }))
    }
}

impl RuleSet for CommitRules {
    type Rule = CommitRule;
    type Stored = Option<Retention>;

    fn title(&self) -> String {
        format!("the rules for commits of '{}'", self.0)
    }

    fn rules(stored: &Option<Retention>) -> Vec<CommitRule> {
        let Some(Retention { default_days, branches }) = stored.clone() else { return Vec::new() };
        std::iter::once(CommitRule::Default(default_days))
            .chain(branches.into_iter().map(CommitRule::Branch))
            .collect()
    }

    async fn read(&self, client: &Client) -> Result<Option<Retention>, Error> {
        match client.get_retention(&self.0).await {
            Err(error) if error.code() == Code::SettingNotFound => Ok(None),
            rules => rules.map(Some),
        }
    }

    async fn write(
        &self,
        client: &Client,
        rules: Vec<CommitRule>,
        seen: Option<&Option<Retention>>,
    ) -> Result<Option<Retention>, Error> {
        match (seen, self.retention(rules)?) {
            (Some(seen), wanted) => {
                client
                    .swap_retention(SwapRetention::new(self.0.clone(), seen.clone(), wanted.clone()))
                    .await?;
                Ok(wanted)
            }
            (None, Some(wanted)) => client.set_retention(&self.0, wanted).await.map(Some),
            (None, None) => client.delete_retention(&self.0).await.map(|()| None),
        }
    }
}

pub(super) struct IdleRules(pub(super) RepositoryName);

impl RuleSet for IdleRules {
    type Rule = BranchExpiryRule;
    type Stored = Vec<BranchExpiryRule>;

    fn title(&self) -> String {
        format!("the rules for idle branches of '{}'", self.0)
    }

    fn rules(stored: &Self::Stored) -> Self::Stored {
        stored.clone()
    }

    async fn read(&self, client: &Client) -> Result<Self::Stored, Error> {
        Ok(client.get_branch_expiry(GetBranchExpiry::new(self.0.clone())).await?.rules)
    }

    async fn write(
        &self,
        client: &Client,
        rules: Self::Stored,
        seen: Option<&Self::Stored>,
    ) -> Result<Self::Stored, Error> {
        let mut request = SetBranchExpiry::new(self.0.clone(), rules);
        request.expected = seen.cloned().map(BranchExpiry::new);
        Ok(client.set_branch_expiry(request).await?.rules)
    }
}
