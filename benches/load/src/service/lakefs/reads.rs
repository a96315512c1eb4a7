//! Read requests.

use serde::Deserialize;

use super::LakeFs;
use super::views::{Id, Page, Path, Stats};
use crate::call::{Answer, Failure, List};

/// Maximum number of items per page.
const PAGE: u32 = 1000;

impl LakeFs {
    pub(crate) async fn head(&mut self, branch: &str) -> Result<String, Failure> {
        let commit: Id = self.get(&format!("{}/commits/{branch}", self.repository)).await?;
        Ok(commit.id)
    }

    pub(super) async fn stat(&mut self, at: &str, path: &str, presign: bool) -> Result<Answer, Failure> {
        let found = self.stats(at, path, presign).await?;
        Ok(Answer::object(found.path, found.size_bytes))
    }

    pub(super) async fn stats(&mut self, at: &str, path: &str, presign: bool) -> Result<Stats, Failure> {
        let presign = if presign { "&presign=true" } else { "" };
        self.get(&format!("{}/refs/{at}/objects/stat?path={path}{presign}", self.repository)).await
    }

    pub(super) async fn list(&mut self, list: &List) -> Result<Answer, Failure> {
        let page: Page<Path> = self.get(&self.page_of(list)).await?;
        Ok(Answer::list(page.results.iter().map(|item| item.path.as_str())))
    }

    fn page_of(&self, list: &List) -> String {
        let List { at, prefix, after, amount, directories } = list;
        let delimiter = if *directories { "&delimiter=/" } else { "" };
        let after = if after.is_empty() { String::new() } else { format!("&after={after}") };
        format!("{}/refs/{at}/objects/ls?prefix={prefix}&amount={amount}{after}{delimiter}", self.repository)
    }

    /// Fetches the pages sequentially.
    pub(super) async fn list_all(&mut self, at: &str, prefix: &str) -> Result<Answer, Failure> {
        let target = format!("{}/refs/{at}/objects/ls?prefix={prefix}&amount={PAGE}", self.repository);
        let mut all = Answer::default();
        self.pages(&target, |page: Vec<Path>| {
            let page = Answer::list(page.iter().map(|item| item.path.as_str()));
            all = std::mem::take(&mut all).followed_by(page);
        })
        .await?;
        Ok(all)
    }

    /// Fetches the pages sequentially.
    pub(super) async fn diff(&mut self, left: &str, right: &str) -> Result<Answer, Failure> {
        let target = format!("{}/refs/{left}/diff/{right}?type=two_dot&amount={PAGE}", self.repository);
        let mut changes = 0;
        self.pages(&target, |page: Vec<Path>| changes += page.len()).await?;
        Ok(Answer::items(changes))
    }

    pub(super) async fn log(&mut self, at: &str, amount: u32) -> Result<Answer, Failure> {
        let commits: Page<Id> =
            self.get(&format!("{}/refs/{at}/commits?amount={amount}", self.repository)).await?;
        Ok(Answer::items(commits.results.len()))
    }

    /// Visits each page of a listing whose first page is at `target`.
    pub(super) async fn pages<T: for<'a> Deserialize<'a>>(
        &mut self,
        target: &str,
        mut take: impl FnMut(Vec<T>),
    ) -> Result<(), Failure> {
        let mut next = target.to_owned();
        loop {
            let page: Page<T> = self.get(&next).await?;
            take(page.results);
            if !page.pagination.has_more {
                return Ok(());
            }
            next = format!("{target}&after={}", page.pagination.next_offset);
        }
    }
}
