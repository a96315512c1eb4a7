//! Commits: history, differences, merges.

use braid_catalog::{
    CommitPaths, CommitTree, DiffRequest, Differences, LogRequest, MergeConflicts, RequestContext, SetMember,
};
use braid_types::{CommitId, Error, RefExpression, RepositoryName};
use braid_wire::proto::commit_service_server::CommitService;
use braid_wire::{self as wire, proto};
use futures::{Stream, StreamExt, TryStreamExt};
use tonic::{Request, Response, Status, async_trait};

use super::Core;
use crate::call_handler::{Answer, span};
use crate::caller::Caller;
use crate::convert;
use crate::list_options::ListOptions;
use crate::stream::{Answers, items_of, size_limited_page};

#[async_trait]
impl CommitService for Core {
    type LogStream = Answers<proto::LogResponse>;
    type DiffStream = Answers<proto::DiffResponse>;
    type DiffBranchStream = Answers<proto::DiffResponse>;
    type ListMergeConflictsStream = Answers<proto::ListMergeConflictsResponse>;
    type ListConflictsStream = Answers<proto::ListMergeConflictsResponse>;

    async fn commit(&self, request: Request<proto::CommitRequest>) -> Answer<proto::Commit> {
        let span = span!("grpc.commit.commit", request.get_ref().repository);
        let answer = |asked: wire::CommitBranch, by: RequestContext| async move {
            let repository = asked.repository.clone();
            let id = self.catalog.commit(&repository, &convert::commit_request(asked, &by), &by).await?;
            self.made(&repository, id).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn commit_paths(&self, request: Request<proto::CommitPathsRequest>) -> Answer<proto::Commit> {
        let span = span!("grpc.commit.commit_paths", request.get_ref().repository);
        let answer = |asked: wire::CommitPaths, by: RequestContext| async move {
            let repository = asked.commit.repository.clone();
            let commit =
                CommitPaths { commit: convert::commit_request(asked.commit, &by), paths: asked.paths };
            let id = self.catalog.commit_paths(&repository, &commit, &by).await?;
            self.made(&repository, id).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn commit_tree(&self, request: Request<proto::CommitTreeRequest>) -> Answer<proto::Commit> {
        let span = span!("grpc.commit.commit_tree", request.get_ref().repository);
        let answer = |asked: wire::CommitTree, by: RequestContext| async move {
            let commit = CommitTree {
                branch: asked.branch,
                tree: asked.metarange_id,
                text: convert::commit_text(&by.principal, asked.message, asked.metadata, asked.date),
            };
            let id = self.catalog.commit_tree(&asked.repository, &commit, &by).await?;
            self.made(&asked.repository, id).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_commit(&self, request: Request<proto::GetCommitRequest>) -> Answer<proto::Commit> {
        let span = span!("grpc.commit.get_commit", request.get_ref().repository);
        let answer = |asked: wire::GetCommit| async move {
            let (id, commit) = self.catalog.commit_at(&asked.repository, &asked.reference).await?;
            Ok(convert::commit(id, &commit))
        };
        self.calls.read(span, request, answer).await
    }

    async fn get_durability(&self, request: Request<proto::GetCommitRequest>) -> Answer<proto::Durability> {
        let span = span!("grpc.commit.get_durability", request.get_ref().repository);
        let answer = |asked: wire::GetCommit| async move {
            let durable = self.catalog.is_durable(&asked.repository, &asked.reference).await?;
            Ok(proto::Durability { durable })
        };
        self.calls.read(span, request, answer).await
    }

    async fn log(&self, request: Request<proto::LogRequest>) -> Result<Response<Self::LogStream>, Status> {
        let span = span!("grpc.commit.log", request.get_ref().repository);
        let open = |asked: wire::Log| async move {
            let limit = asked.limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX);
            let log = LogRequest {
                start: asked.reference,
                first_parent: asked.first_parent,
                since: asked.since,
                after: asked.after,
                stop_at: asked.stop_at,
                paths: asked.paths,
                prefixes: asked.prefixes,
            };
            let history = self.catalog.log(&asked.repository, log).await?;
            let commits = items_of(history, async |mut history| {
                Ok(history.next().await?.map(|(id, commit)| (convert::commit(id, &commit), history)))
            });
            Ok(commits.take(limit))
        };
        self.calls.stream(span, request, open).await
    }

    async fn diff(&self, request: Request<proto::DiffRequest>) -> Result<Response<Self::DiffStream>, Status> {
        let span = span!("grpc.commit.diff", request.get_ref().repository);
        let options = ListOptions::of(&request);
        let open = |asked: wire::Diff| async move {
            let diff = DiffRequest {
                left: asked.left,
                right: asked.right,
                mode: asked.mode,
                query: convert::diff_query(asked.prefix, asked.delimiter, asked.after),
            };
            Ok(items(self.catalog.diff(&asked.repository, &diff).await?, options))
        };
        self.calls.stream(span, request, open).await
    }

    async fn list_diff(&self, request: Request<proto::ListDiffRequest>) -> Answer<proto::ListDiffResponse> {
        let span = span!("grpc.commit.list_diff", request.get_ref().repository);
        let options = ListOptions::of(&request);
        self.calls.read(span, request, |asked| self.page_of_diff(asked, options)).await
    }

    async fn diff_branch(
        &self,
        request: Request<proto::DiffBranchRequest>,
    ) -> Result<Response<Self::DiffBranchStream>, Status> {
        let span = span!("grpc.commit.diff_branch", request.get_ref().repository);
        let options = ListOptions::of(&request);
        let open = |asked: wire::DiffBranch| async move {
            let query = convert::diff_query(asked.prefix, asked.delimiter, asked.after);
            Ok(items(self.catalog.diff_branch(&asked.repository, &asked.branch, &query).await?, options))
        };
        self.calls.stream(span, request, open).await
    }

    async fn merge(&self, request: Request<proto::MergeRequest>) -> Answer<proto::Commit> {
        let span = span!("grpc.commit.merge", request.get_ref().repository);
        let answer = |asked: wire::MergeWithChoices, by: RequestContext| async move {
            let repository = asked.merge.repository.clone();
            let id =
                self.catalog.merge(&repository, &convert::merge_request(asked, &by.principal), &by).await?;
            self.made(&repository, id).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn list_merge_conflicts(
        &self,
        request: Request<proto::ListMergeConflictsRequest>,
    ) -> Result<Response<Self::ListMergeConflictsStream>, Status> {
        let span = span!("grpc.commit.list_merge_conflicts", request.get_ref().repository);
        let open = |asked: wire::ListMergeConflicts| async move {
            let destination = RefExpression::parse(asked.destination.as_str())?;
            let found = self.catalog.ref_conflicts(&asked.repository, &asked.source, &destination).await?;
            Ok(conflicts(found))
        };
        self.calls.stream(span, request, open).await
    }

    async fn list_conflicts(
        &self,
        request: Request<proto::ListConflictsRequest>,
    ) -> Result<Response<Self::ListConflictsStream>, Status> {
        let span = span!("grpc.commit.list_conflicts", conflicting_repository(request.get_ref()));
        let open = |asked: wire::ListConflicts| async move {
            // Nothing is committed, so the committer does not matter.
            let nobody = "";
            let found = match asked {
                wire::ListConflicts::Merge(asked) => {
                    let repository = asked.merge.repository.clone();
                    let merge = convert::merge_request(asked, nobody);
                    self.catalog.merge_conflicts(&repository, &merge).await?
                }
                wire::ListConflicts::CherryPick(asked) => {
                    let repository = asked.pick.repository.clone();
                    let pick = convert::cherry_pick(asked, nobody);
                    self.catalog.cherry_pick_conflicts(&repository, &pick).await?
                }
                wire::ListConflicts::Revert(asked) => {
                    let repository = asked.revert.repository.clone();
                    let pick = convert::revert(asked, nobody);
                    self.catalog.revert_conflicts(&repository, &pick).await?
                }
            };
            Ok(conflicts(found))
        };
        self.calls.stream(span, request, open).await
    }

    async fn revert(&self, request: Request<proto::RevertRequest>) -> Answer<proto::Commit> {
        let span = span!("grpc.commit.revert", request.get_ref().repository);
        let answer = |asked: wire::RevertWithOptions, by: RequestContext| async move {
            let repository = asked.revert.repository.clone();
            let id = self.catalog.revert(&repository, &convert::revert(asked, &by.principal), &by).await?;
            self.made(&repository, id).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn cherry_pick(&self, request: Request<proto::CherryPickRequest>) -> Answer<proto::Commit> {
        let span = span!("grpc.commit.cherry_pick", request.get_ref().repository);
        let answer = |asked: wire::CherryPickWithOptions, by: RequestContext| async move {
            let repository = asked.pick.repository.clone();
            let id = self
                .catalog
                .cherry_pick(&repository, &convert::cherry_pick(asked, &by.principal), &by)
                .await?;
            self.made(&repository, id).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn commit_set(
        &self,
        request: Request<proto::CommitSetRequest>,
    ) -> Answer<proto::CommitSetResponse> {
        let span = span!("grpc.commit.commit_set", first_repository(request.get_ref()));
        let answer = |asked: wire::CommitSet, by: RequestContext| async move {
            let members = asked.members.into_iter().map(|member| convert::set_member(member, &by));
            let members: Vec<SetMember> = members.collect();
            let made = self.catalog.commit_set(&members, &by).await?;
            let mut commits = Vec::with_capacity(made.len());
            for (member, id) in members.iter().zip(made) {
                commits.push(self.made(&member.repository, id).await?);
            }
            Ok(commits)
        };
        let caller = Caller::of(&request);
        Ok(caller.fit(self.calls.write(span, request, answer).await?))
    }
}

impl Core {
    async fn page_of_diff(
        &self,
        asked: wire::ListDiff,
        options: ListOptions,
    ) -> Result<wire::Page<wire::DiffItem>, Error> {
        let (repository, diff, request) = options.diff_request(asked);
        let (catalog, repository, diff) = (&self.catalog, &repository, &diff);
        let read = |request| async move {
            let page = catalog.list_diff(repository, diff, &request).await?;
            convert::page(page, |changed| Ok(options.diff_item(changed)))
        };
        size_limited_page(options.caller, request, read).await
    }

    /// Reads a commit that was just created, and notes its hook files.
    pub(super) async fn made(
        &self,
        repository: &RepositoryName,
        id: CommitId,
    ) -> Result<wire::CommitInfo, Error> {
        let commit =
            self.catalog.created_commit(repository, id).await.map_err(Error::that_may_have_happened)?;
        self.catalog.note_hook_files_in(repository, commit.metarange).await;
        Ok(convert::commit(id, &commit))
    }
}

/// Returns the repository of a set's first member.
fn first_repository(set: &proto::CommitSetRequest) -> &str {
    use proto::commit_set_member::Member;
    let first = set.members.first().and_then(|member| member.member.as_ref());
    first.map_or("", |member| match member {
        Member::Commit(commit) => &commit.repository,
        Member::Merge(merge) => &merge.repository,
        Member::HardReset(reset) => &reset.repository,
        Member::Tag(tag) => &tag.repository,
    })
}

/// Returns the repository of the request whose conflicts are listed.
fn conflicting_repository(list: &proto::ListConflictsRequest) -> &str {
    use proto::list_conflicts_request::Operation;
    list.operation.as_ref().map_or("", |operation| match operation {
        Operation::Merge(merge) => &merge.repository,
        Operation::CherryPick(pick) => &pick.repository,
        Operation::Revert(revert) => &revert.repository,
    })
}

fn conflicts(found: MergeConflicts) -> impl Stream<Item = Result<wire::MergeConflict, Error>> + Send {
    items_of(found, async |mut found| {
        Ok(found.next().await?.map(|conflict| (convert::conflict(conflict), found)))
    })
}

fn items(
    differences: Differences,
    options: ListOptions,
) -> impl Stream<Item = Result<wire::DiffItem, Error>> + Send {
    items_of(differences, async |mut differences| {
        Ok(differences.next().await?.map(|changed| (changed, differences)))
    })
    .map_ok(move |changed| options.diff_item(changed))
}
