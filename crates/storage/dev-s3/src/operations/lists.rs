//! Listings of objects.

use std::collections::BTreeSet;

use braid_s3_server::protocol::{Contents, ListEntry, ListingPage, Names, from_token, page_limit};
use s3s::dto::{
    ListMultipartUploadsInput, ListObjectsInput, ListObjectsOutput, ListObjectsV2Input, ListObjectsV2Output,
};
use s3s::{S3Request, S3Response, S3Result, s3_error};

use super::{Operations, ask, only_ordinary};
use crate::bucket::BucketKind;
use crate::checks::CLASS;
use crate::listing::Length;
use crate::quirks::Quirk;

/// An entry of a listing, with names encoded as in the response.
#[derive(Debug, Clone)]
pub(super) enum Line {
    Object(ListEntry),
    Prefix(String),
}

impl Operations {
    pub(super) async fn list_v1(
        &self,
        request: S3Request<ListObjectsInput>,
    ) -> S3Result<S3Response<ListObjectsOutput>> {
        only_ordinary(&request.input.bucket, "ListObjects; use ListObjectsV2")?;
        self.inner.list_objects(request).await
    }

    pub(super) async fn list_v2(
        &self,
        request: S3Request<ListObjectsV2Input>,
    ) -> S3Result<S3Response<ListObjectsV2Output>> {
        let input = request.input;
        if BucketKind::of(&input.bucket) == BucketKind::Ordinary {
            return self.list_ordinary(input).await;
        }
        check(&input)?;
        let names = Names::asked(input.encoding_type.as_ref())?;
        let length = Length { limit: page_limit(input.max_keys)?, varies: self.settings.read().short_pages };
        let question = format!("{}/{:?}{:?}{names:?}", input.bucket, input.prefix, input.delimiter);
        let page = match &input.continuation_token {
            Some(token) => self.objects.go_on(&from_token(token)?, &question, length)?,
            None => self.objects.begin(question, self.all_lines(&input, names).await?, length),
        };
        let contents = Contents { objects: Vec::new(), storage_class: CLASS };
        let mut lines = ListingPage { contents, next: page.next, ..ListingPage::default() };
        for line in page.lines {
            match line {
                Line::Object(object) => lines.contents.objects.push(object),
                Line::Prefix(prefix) => lines.push_prefix(prefix),
            }
        }
        Ok(lines.into_v2(input, names))
    }

    async fn list_ordinary(
        &self,
        mut input: ListObjectsV2Input,
    ) -> S3Result<S3Response<ListObjectsV2Output>> {
        let ListObjectsV2Input { bucket, prefix, start_after, continuation_token, max_keys, .. } = &mut input;
        if self.has_quirk(bucket, Quirk::ListsBeyondPrefix) && start_after.is_some() && start_after < prefix {
            *prefix = None;
        }
        if self.has_quirk(bucket, Quirk::RepeatsStartAfter) {
            *start_after = start_after.take().map(just_before);
        }
        let ends = self.has_quirk(bucket, Quirk::EndsListingAtPrefix)
            && *max_keys == Some(1)
            && start_after.is_none()
            && continuation_token.is_none()
            && self.stored(bucket, prefix.as_deref().unwrap_or_default()).await.is_ok();
        let mut response = self.inner.list_objects_v2(ask(input)).await?;
        if ends {
            response.output.is_truncated = Some(false);
            response.output.next_continuation_token = None;
        }
        Ok(response)
    }

    async fn all_lines(&self, input: &ListObjectsV2Input, names: Names) -> S3Result<Vec<Line>> {
        if input.max_keys == Some(0) {
            return Ok(Vec::new());
        }
        let mut question = input.clone();
        question.max_keys = None;
        let (mut lines, mut prefixes) = (Vec::new(), self.prefixes_of_uploads(input, names).await?);
        loop {
            let S3Response { output: page, mut extensions, .. } =
                self.inner.list_objects_v2(ask(question.clone())).await?;
            let contents: Contents = extensions.remove().expect("a listing has contents");
            lines.extend(contents.objects.into_iter().map(Line::Object));
            prefixes.extend(
                page.common_prefixes.unwrap_or_default().into_iter().filter_map(|common| common.prefix),
            );
            if page.next_continuation_token.is_none() {
                lines.extend(prefixes.into_iter().map(Line::Prefix));
                return Ok(lines);
            }
            question.continuation_token = page.next_continuation_token;
        }
    }

    /// Returns the directories of uploads in progress, which may contain no objects yet.
    async fn prefixes_of_uploads(
        &self,
        input: &ListObjectsV2Input,
        names: Names,
    ) -> S3Result<BTreeSet<String>> {
        if input.delimiter.is_none() {
            return Ok(BTreeSet::new());
        }
        let (bucket, prefix) = (input.bucket.clone(), input.prefix.clone());
        let question = ListMultipartUploadsInput { bucket, prefix, ..ListMultipartUploadsInput::default() };
        let prefix = input.prefix.as_deref().unwrap_or_default();
        let directory = |key: &str| {
            let (directory, _) = key.strip_prefix(prefix)?.split_once('/')?;
            Some(names.write(format!("{prefix}{directory}/")))
        };
        let uploads = self.all_uploads(&question).await?;
        Ok(uploads.iter().filter_map(|upload| directory(upload.key.as_deref()?)).collect())
    }
}

/// Returns a text that sorts before `key`, and after every likely key before it.
fn just_before(mut key: String) -> String {
    let earlier = key.pop().and_then(|last| char::from_u32(u32::from(last).checked_sub(1)?));
    key.extend(earlier.into_iter().flat_map(|earlier| [earlier, char::MAX]));
    key
}

/// Rejects list parameters that a directory bucket does not support.
fn check(input: &ListObjectsV2Input) -> S3Result<()> {
    check_prefix(input.prefix.as_deref())?;
    if input.delimiter.as_deref().is_some_and(|delimiter| delimiter != "/") {
        return Err(s3_error!(InvalidArgument, "a directory bucket supports only the delimiter \"/\""));
    }
    if input.start_after.is_some() {
        return Err(s3_error!(InvalidArgument, "a directory bucket does not support start-after"));
    }
    Ok(())
}

/// Rejects a prefix that is not a directory.
pub(super) fn check_prefix(prefix: Option<&str>) -> S3Result<()> {
    match prefix {
        Some(prefix) if !prefix.is_empty() && !prefix.ends_with('/') => Err(s3_error!(
            InvalidArgument,
            "the prefix \"{prefix}\" does not end in \"/\", as it must in a directory bucket"
        )),
        _ => Ok(()),
    }
}
