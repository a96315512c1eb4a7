//! `erase verify`: whether a receipt is genuine, and still true.

use std::path::PathBuf;

use braid_client::{ErasureId, VerifyErasure};
use clap::Args;

use super::{receipt_file, reports};
use crate::address::RepositoryAddress;
use crate::arguments::digits;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::ErasureVerdict;

#[derive(Debug, Args)]
#[command(
    after_help = "A file must have the content of the stored receipt, but may be formatted in another way.

The verdict is that of now: files that were deleted since, and workers that have returned, no longer count.
The exit code is 0 if the receipt holds and the verdict is complete, 3 if it is incomplete or unknown, 4 if there are faults,
and 1 if the check could not be completed.

Examples:
  braid erase verify receipt.json
  braid erase verify lake 7be0c1f25a9d4e8386b1d04c92f7a3e5"
)]
pub(super) struct Verify {
    /// A saved receipt, or - for standard input; with an id, the repository
    #[arg(value_name = "FILE|REPOSITORY")]
    source: PathBuf,
    /// The id of the erasure whose stored receipt is checked
    id: Option<ErasureId>,
    /// The repository of a saved receipt, if it was restored under another name
    #[arg(long = "repo", value_name = "REPOSITORY", conflicts_with = "id")]
    restored_as: Option<RepositoryAddress>,
    /// The key that must have signed the receipt [default: that of the installation]
    #[arg(long, value_name = "KEY", value_parser = digits)]
    public_key: Option<String>,
}

impl Verify {
    pub(super) async fn run(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        let verdict = match self.id {
            Some(id) => self.check(VerifyErasure::new(self.repository()?.0, id), session).await?,
            None => self.check_file(session).await?,
        };
        reports::print(&verdict, session.console).await?;
        Ok(verdict.exit())
    }

    fn repository(&self) -> Result<RepositoryAddress, Failure> {
        let parsed = self.source.to_string_lossy().parse();
        parsed
            .map_err(|error| Failure::Usage(format!("give a file alone, or a repository and an id: {error}")))
    }

    async fn check_file(&self, session: &mut Session<'_>) -> Result<ErasureVerdict, Failure> {
        let name = if self.source.as_os_str() == "-" {
            "standard input".into()
        } else {
            self.source.to_string_lossy()
        };
        if self.repository().is_ok() && !self.source.exists() {
            return Err(Failure::Usage(format!(
                "there is no file '{name}'; after a repository, give the id of an erasure"
            )));
        }
        let receipt = receipt_file::read(&self.source, session).await?;
        if !receipt.is_intact() {
            return Ok(ErasureVerdict::faulty(receipt.id, &name, "its signature does not match its content"));
        }
        if self.public_key.as_ref().is_some_and(|key| !key.eq_ignore_ascii_case(&receipt.public_key)) {
            return Ok(ErasureVerdict::faulty(
                receipt.id,
                &name,
                "it is signed with another key than --public-key",
            ));
        }
        let repository = self.restored_as.as_ref().map_or(&receipt.repository, |address| &address.0);
        let mut request = VerifyErasure::new(repository.clone(), receipt.id);
        request.receipt_digest = Some(receipt.digest());
        self.check(request, session).await
    }

    async fn check(
        &self,
        mut request: VerifyErasure,
        session: &mut Session<'_>,
    ) -> Result<ErasureVerdict, Failure> {
        request.public_key = self.public_key.as_deref().map(str::to_ascii_lowercase);
        let mut verdict = ErasureVerdict::new(request.id);
        reports::read(session.client.verify_erasure(request), session.console, |report| verdict.add(report))
            .await?;
        Ok(verdict)
    }
}
