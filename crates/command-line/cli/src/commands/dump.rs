//! `dump`: writing references to files next to the trees.

use braid_client::{DumpEvent, DumpRefs, ListBranches};
use braid_types::RepositoryName;
use clap::Args;
use futures::StreamExt;

use crate::address::RepositoryAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::{Count, Few};
use crate::view::{DumpView, RefsProgressView};

/// The most branches that a warning names.
const NAMED: usize = 10;

/// Arguments of `dump`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid dump lake
  braid dump lake -o json > refs_manifest.json
  braid dump lake -o json | lakectl refs-restore lakefs://lake --manifest -

Writes commits, branches and tags into the repository's storage namespace in lakeFS's format, with a manifest
(_lakefs/refs_manifest.json) that replaces the previous one. Restore it with `braid restore`, or in lakeFS with `lakectl repo
create-bare` over the same namespace and `lakectl refs-restore`. Uncommitted changes are not included. With -o json the output is the
manifest and a few more fields. An interrupted dump leaves the previous manifest in place.")]
pub struct Dump {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Let lakeFS read all commits of more than about 14 million objects, and not only those of branches and tags; each takes
    /// 16 MB for a billion objects
    #[arg(long)]
    all_commits: bool,
}

impl Dump {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let mut events = session
            .client
            .dump_refs(DumpRefs { repository: self.repository.0.clone(), all_commits: self.all_commits });
        let spinner = Spinner::start(session.console);
        while let Some(event) = events.next().await {
            match event? {
                DumpEvent::Progress(progress) => spinner.set_message(&RefsProgressView::dumped(progress)),
                DumpEvent::Done(dumped) => {
                    session.console.bar.finish_and_clear();
                    if dumped.uncommitted > 0 {
                        session.console.note(format_args!(
                            "uncommitted changes of {} are not in the dump: {}",
                            Count(dumped.uncommitted, "branch"),
                            Few(&dumped.uncommitted_branches, dumped.uncommitted),
                        ));
                    }
                    // The dump is written, so a failure of this listing must not keep its manifest back.
                    let unfit = find_unfit_branches(&session, &self.repository.0).await.unwrap_or_default();
                    if !unfit.is_empty() {
                        session.console.warn(&format!(
                            "lakeFS would restore these branches and then refuse their names, so recreate them under others before a \
                             move there: {}",
                            Few(&unfit[..unfit.len().min(NAMED)], unfit.len() as u64)
                        ));
                    }
                    session.console.report(&DumpView::from(dumped)).await?;
                    return Ok(Exit::Done);
                }
            }
        }
        Err(Failure::cut_off("dump"))
    }
}

/// Returns the branches whose names have more than the letters, digits, `_` and `-` that lakeFS allows.
async fn find_unfit_branches(
    session: &Session<'_>,
    repository: &RepositoryName,
) -> Result<Vec<String>, Failure> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    let (mut unfit, mut page_token) = (Vec::new(), None);
    loop {
        let (repository, prefix) = (repository.clone(), String::new());
        let request = ListBranches {
            repository,
            prefix,
            page_size: None,
            page_token,
            after: None,
            include_hidden: true,
        };
        let page = session.client.list_branches(request).await?;
        let names = page.items.iter().map(|branch| branch.name.to_string());
        unfit.extend(names.filter(|name| !name.bytes().all(is_allowed)));
        page_token = page.next_page_token;
        if page_token.is_none() {
            return Ok(unfit);
        }
    }
}
