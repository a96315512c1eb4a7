//! Arguments that select events.

use braid_client::RefKind;
use braid_types::{Code, EventFilter, PathPrefix, RefExpression, RepositoryName, TagName, WatchFrom};
use clap::Args;

use crate::address::{Address, AddressError, Named, RepositoryAddress};
use crate::failure::Failure;
use crate::session::Session;

#[derive(Debug, Args)]
pub(super) struct Watched {
    /// A repository, or one of its refs with a prefix: braid://repository/ref/prefix
    #[arg(value_parser = address)]
    address: (RepositoryName, EventFilter),
    /// Only this branch or tag; may be repeated
    #[arg(long = "ref", value_name = "NAME", allow_hyphen_values = true, value_parser = name)]
    refs: Vec<Named<TagName>>,
    /// Only objects whose paths begin with it
    #[arg(long, allow_hyphen_values = true, value_parser = |text: &str| PathPrefix::new(text))]
    prefix: Option<PathPrefix>,
    /// Starting point: latest, earliest, snapshot (a listing first), or the position of an event
    #[arg(long, value_name = "START", default_value = "latest")]
    from: WatchFrom,
    /// List a branch's objects whenever it is created or reset
    #[arg(long)]
    list_branches: bool,
}

fn address(text: &str) -> Result<(RepositoryName, EventFilter), AddressError> {
    match text.parse() {
        Err(AddressError::MoreThanRepository { .. }) => {
            let Address::<TagName, PathPrefix> { repository, reference, path } = text.parse()?;
            Ok((
                repository,
                EventFilter { refs: vec![reference.to_string()], prefix: path, list_branches: false },
            ))
        }
        repository => repository.map(|RepositoryAddress(name)| (name, EventFilter::default())),
    }
}

/// Refuses what can name no ref, such as `release-*`. Every branch name is a valid tag name.
fn name(text: &str) -> Result<Named<TagName>, &'static str> {
    text.parse().map_err(|_| "it must be the name or the address of one branch or tag, not a pattern")
}

impl Watched {
    /// Refuses a path in the address that could be the name of a directory. As a prefix, it would match its neighbours too.
    pub(super) fn refuse_bare_name(&self) -> Result<(), Failure> {
        let name = self.address.1.prefix.as_str();
        if name.is_empty() || name.ends_with('/') || self.prefix.is_some() {
            return Ok(());
        }
        Err(Failure::Usage(format!(
            "'{name}' would also match its neighbours: write '{name}/' for that directory, or use --prefix for all paths that begin with it"
        )))
    }

    /// Resolves the arguments. Prints a note for refs that do not exist: they may be mistyped, or be created
    /// later.
    pub(super) async fn resolve(
        self,
        session: &mut Session<'_>,
    ) -> Result<(RepositoryName, EventFilter, WatchFrom), Failure> {
        let (repository, EventFilter { refs, prefix, .. }) = self.address;
        if !prefix.is_empty() && self.prefix.as_ref().is_some_and(|given| *given != prefix) {
            session.console.note(format_args!("--prefix replaces the address's prefix '{prefix}'"));
        }
        let named = Named::all(self.refs, &repository)?;
        let filter = EventFilter {
            refs: refs.into_iter().chain(named.iter().map(ToString::to_string)).collect(),
            prefix: self.prefix.unwrap_or(prefix),
            list_branches: self.list_branches,
        };
        for reference in filter.refs.iter().filter_map(|name| RefExpression::parse(name).ok()) {
            let is_missing = match session.client.resolve_ref(&repository, &reference).await {
                Ok(found) => {
                    found.kind == RefKind::Commit || (found.kind == RefKind::Branch && !reference.is_plain())
                }
                Err(error) => error.code() == Code::RefNotFound,
            };
            if is_missing {
                session.console.note(format_args!("there is no branch or tag '{reference}' now"));
            }
        }
        Ok((repository, filter, self.from))
    }
}
