//! Listing, in both versions of the protocol: branches as the directories of a bucket, and paths below them.

use braid_metadata::Service;
use braid_s3_server::protocol::{ListEntry, ListingPage, Names, from_token, page_limit};
use braid_types::{Code, PathPrefix, RefExpression, RepositoryName};
use braid_wire::{GetRepository, ListItemView, ListObjects, ListPage};
use futures::{StreamExt, TryStreamExt};
use http::HeaderMap;
use http::header::USER_AGENT;
use s3s::dto::{ListObjectsInput, ListObjectsOutput, ListObjectsV2Input, ListObjectsV2Output};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::address::{ListAddress, list_address, repository};
use super::error::s3_error;
use super::read::signed;
use crate::bound_service::BoundService;

/// The most keys that a client asks for when it only wants to know whether a directory exists.
const PROBED_KEYS: usize = 2;

/// Parts of the user agents of tools that can mirror a listing: the AWS CLI, rclone, MinIO's `mc`, and s5cmd, which has its SDK's.
const SYNC_TOOLS: [&str; 4] = ["aws-cli/", "rclone/", " mc/", "aws-sdk-go/"];

/// A list request of either version.
struct Query {
    bucket: String,
    prefix: String,
    delimiter: Option<String>,
    after: Option<String>,
    limit: usize,
    is_from_sync_tool: bool,
}

impl Query {
    /// Answers a listing in a ref that does not exist. An engine would take an empty one for an empty table, and a sync tool would
    /// delete its copies. `NoSuchBucket` is the code at which all of them stop.
    ///
    /// But engines look for names such as `_delta_log` at the root of a bucket, and programs probe a ref to see whether it exists.
    fn in_missing_ref(&self) -> S3Result<ListingPage> {
        let (reference, path) = self.prefix.split_once('/').unwrap_or_default();
        if self.limit <= PROBED_KEYS && (path.is_empty() || reference.starts_with(['_', '.'])) {
            return Ok(ListingPage::default());
        }
        Err(refuse!(
            NoSuchBucket,
            "there is no branch, tag or commit \"{reference}\" in repository \"{}\"",
            self.bucket
        ))
    }

    /// Refuses a sync tool's listing of all keys above the refs. It would get only the names of branches, and delete its copies.
    fn check_above_refs(&self) -> S3Result<()> {
        if self.delimiter.is_some() || self.limit <= PROBED_KEYS || !self.is_from_sync_tool {
            return Ok(());
        }
        Err(refuse!(
            NoSuchBucket,
            "a recursive listing must begin with a branch, tag or commit and a slash, such as s3://{}/main/",
            self.bucket
        ))
    }
}

fn is_sync_tool(headers: &HeaderMap) -> bool {
    let agent = headers.get(USER_AGENT).and_then(|agent| agent.to_str().ok()).unwrap_or_default();
    SYNC_TOOLS.iter().any(|tool| agent.contains(tool))
}

impl LakeS3 {
    pub(super) async fn list_v1(
        &self,
        request: S3Request<ListObjectsInput>,
    ) -> S3Result<S3Response<ListObjectsOutput>> {
        let service = self.service(&request);
        let input = request.input;
        let names = Names::asked(input.encoding_type.as_ref())?;
        let query = Query {
            bucket: input.bucket.clone(),
            prefix: input.prefix.clone().unwrap_or_default(),
            delimiter: input.delimiter.clone().filter(|delimiter| !delimiter.is_empty()),
            after: input.marker.clone(),
            limit: page_limit(input.max_keys)?,
            is_from_sync_tool: is_sync_tool(&request.headers),
        };
        let lines = lines(&service, query, input.max_keys, names).await?;
        // The next marker is set even without a delimiter, because branches are always common prefixes.
        Ok(lines.into_v1(input, names))
    }

    pub(super) async fn list_v2(
        &self,
        request: S3Request<ListObjectsV2Input>,
    ) -> S3Result<S3Response<ListObjectsV2Output>> {
        let service = self.service(&request);
        let input = request.input;
        let names = Names::asked(input.encoding_type.as_ref())?;
        let continued = input.continuation_token.as_deref().map(from_token).transpose()?;
        let query = Query {
            bucket: input.bucket.clone(),
            prefix: input.prefix.clone().unwrap_or_default(),
            delimiter: input.delimiter.clone().filter(|delimiter| !delimiter.is_empty()),
            after: continued.or_else(|| input.start_after.clone()),
            limit: page_limit(input.max_keys)?,
            is_from_sync_tool: is_sync_tool(&request.headers),
        };
        let lines = lines(&service, query, input.max_keys, names).await?;
        Ok(lines.into_v2(input, names))
    }
}

async fn lines(
    service: &BoundService,
    query: Query,
    asked: Option<i32>,
    names: Names,
) -> S3Result<ListingPage> {
    let repository = repository(&query.bucket)?;
    let address = list_address(&query.prefix)?;
    if asked == Some(0) {
        service
            .call(Service::get_repository, GetRepository { repository: repository.clone() })
            .await
            .map_err(|error| s3_error(&error))?;
        return Ok(ListingPage::default());
    }
    match address {
        ListAddress::Refs(prefix) => branches(service, &repository, &prefix, &query, names).await,
        ListAddress::Paths(Some(reference), prefix) => {
            paths(service, &repository, reference, prefix, &query, names).await
        }
        ListAddress::Paths(None, _) => {
            service
                .call(Service::get_repository, GetRepository { repository })
                .await
                .map_err(|error| s3_error(&error))?;
            query.in_missing_ref()
        }
    }
}

/// Lists branches as common prefixes, regardless of the delimiter: a listing of all paths of all branches
/// would be useless.
async fn branches(
    service: &BoundService,
    repository: &RepositoryName,
    prefix: &str,
    query: &Query,
    names: Names,
) -> S3Result<ListingPage> {
    query.check_above_refs()?;
    let after = query.after.clone().unwrap_or_default();
    let later = service.branches(repository, prefix).try_filter_map(|branch| {
        let name = format!("{}/", branch.name);
        std::future::ready(Ok((name > after).then_some(name)))
    });
    let found: Vec<String> =
        later.take(query.limit + 1).try_collect().await.map_err(|error| s3_error(&error))?;
    let mut lines = ListingPage::default();
    if found.len() > query.limit {
        lines.next = found.get(query.limit - 1).cloned();
    }
    found.into_iter().take(query.limit).for_each(|name| lines.push_prefix(names.write(name)));
    Ok(lines)
}

/// Position at which a listing of paths at a ref resumes.
enum Start {
    Everywhere,
    After(PathPrefix),
    Nowhere,
}

async fn paths(
    service: &BoundService,
    repository: &RepositoryName,
    reference: RefExpression,
    prefix: PathPrefix,
    query: &Query,
    names: Names,
) -> S3Result<ListingPage> {
    let root = format!("{}/", reference.text());
    let after = match start(&root, query.after.as_deref())? {
        Start::Everywhere => None,
        Start::After(path) => Some(path),
        Start::Nowhere => return Ok(ListingPage::default()),
    };
    let request = ListObjects {
        repository: repository.clone(),
        reference,
        prefix,
        delimiter: query.delimiter.clone(),
        after,
        page_size: u32::try_from(query.limit).ok(),
        page_token: None,
    };
    let page = match service.for_listing().call(Service::list_objects_in_place, request).await {
        Ok(page) => page,
        Err(error) if is_no_ref(error.code()) => return query.in_missing_ref(),
        Err(error) => return Err(s3_error(&error)),
    };
    listed(&page, &root, names)
}

/// Converts a page of the paths at a ref, whose keys begin with `root`.
fn listed(page: &ListPage, root: &str, names: Names) -> S3Result<ListingPage> {
    let next = page.next_after().map_err(|error| s3_error(&error))?.map(|last| [root, &last].concat());
    let (mut lines, mut refusal) = (ListingPage { next, ..ListingPage::default() }, None);
    let visited = page.items.visit(0..page.items.count(), &mut |item| {
        let key = names.write([root, item.name()].concat());
        match item {
            ListItemView::Object(object) => match signed(object.size) {
                Ok(size) => {
                    let (etag, modified) = (object.checksum.to_owned(), object.mtime.seconds);
                    lines.contents.objects.push(ListEntry { key, size, etag, modified });
                }
                Err(error) => refusal = Some(error),
            },
            ListItemView::CommonPrefix(_) => lines.push_prefix(key),
        }
    });
    visited.map_err(|error| s3_error(&error))?;
    refusal.map_or(Ok(lines), Err)
}

fn is_no_ref(code: Code) -> bool {
    matches!(code, Code::RefNotFound | Code::BranchNotFound | Code::TagNotFound | Code::CommitNotFound)
}

/// Returns the position of the first key after `after` among the paths at a ref, whose keys begin with
/// `root`.
fn start(root: &str, after: Option<&str>) -> S3Result<Start> {
    let Some(after) = after.filter(|after| !after.is_empty()) else { return Ok(Start::Everywhere) };
    if let Some(path) = after.strip_prefix(root) {
        if path.is_empty() {
            return Ok(Start::Everywhere);
        }
        return PathPrefix::new(path).map(Start::After).map_err(|error| s3_error(&error));
    }
    Ok(if after < root { Start::Everywhere } else { Start::Nowhere })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_ref_is_an_error_except_for_probes() {
        let is_refused = |prefix: &str, limit, agent: &str| {
            let is_from_sync_tool =
                is_sync_tool(&HeaderMap::from_iter([(USER_AGENT, agent.parse().unwrap())]));
            let (bucket, prefix) = ("lake".to_owned(), prefix.to_owned());
            Query { bucket, prefix, delimiter: None, after: None, limit, is_from_sync_tool }
                .in_missing_ref()
                .is_err()
        };
        assert!(is_refused("gone/sales/", 1000, "Boto3/1") && is_refused("gone/sales/", 1, "Hadoop"));
        assert!(is_refused("gone/", 1000, "aws-cli/2.0") && is_refused("_gone/sales/", 1000, "Hadoop"));
        assert!(is_refused("gone/", 3, "Boto3/1") && !is_refused("gone/", 2, "rclone/v1"));
        assert!(
            !is_refused("_delta_log/", 2, "Hadoop") && !is_refused(".hoodie/hoodie.properties/", 2, "Hadoop")
        );
    }

    #[test]
    fn only_a_sync_tools_recursive_listing_is_refused_above_the_refs() {
        let is_refused = |delimiter: Option<&str>, limit, is_from_sync_tool| {
            let delimiter = delimiter.map(str::to_owned);
            Query {
                bucket: "lake".into(),
                prefix: "job".into(),
                delimiter,
                after: None,
                limit,
                is_from_sync_tool,
            }
            .check_above_refs()
            .is_err()
        };
        assert!(is_refused(None, 1000, true));
        assert!(
            !is_refused(Some("/"), 1000, true)
                && !is_refused(None, 2, true)
                && !is_refused(None, 1000, false)
        );
    }

    #[test]
    fn a_marker_is_a_key_of_any_ref() {
        let at = |after: Option<&str>| match start("main/", after).unwrap() {
            Start::Everywhere => "everywhere".to_owned(),
            Start::After(path) => format!("after {path}"),
            Start::Nowhere => "nowhere".to_owned(),
        };
        assert_eq!(at(None), "everywhere");
        assert_eq!(at(Some("")), "everywhere");
        assert_eq!(at(Some("dev/z")), "everywhere");
        assert_eq!(at(Some("main")), "everywhere");
        assert_eq!(at(Some("main/")), "everywhere");
        assert_eq!(at(Some("main/a/b")), "after a/b");
        assert_eq!(at(Some("main0")), "nowhere");
    }
}
