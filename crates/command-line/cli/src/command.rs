//! The commands.

use clap::{Parser, Subcommand};

use crate::commands::backup::BackupAction;
use crate::commands::{
    admin, apply, attr, audit, blame, branch, cache, can_i, cat, check, checkout, cherry_pick, clone, commit,
    commit_set, completion, consumer, contains, cp, diff, du, dump, erase, find, fsck, gc, get, grant, group,
    import, info, init, job, log, login, ls, merge, merge_base, mount, mv, pack, policy, pr, pull, put,
    reflog, repo, reset, restore, revert, rm, secret, select, show, stat, status, table, tag, token, user,
    warm, watch, webhook, whoami,
};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::GlobalOptions;
use crate::session::Session;
use crate::shorthand::{Remarks, Short};

/// Versioned data lakes: repositories, branches and commits over objects in S3.
#[derive(Debug, Parser)]
#[command(name = "braid", version, propagate_version = true)]
pub struct Cli {
    /// Options that every command takes.
    #[command(flatten)]
    pub options: GlobalOptions,
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
}

/// A command. A binary with additional commands flattens this into its own.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create, list, show, protect and delete repositories
    Repo(repo::Repo),
    /// Create, list, show, reset, roll back, delete and restore branches
    Branch(branch::Branch),
    /// Create, list, show and delete tags
    Tag(tag::Tag),
    /// List and show Iceberg and Delta tables
    Table(table::Table),
    /// Upload a file or a folder
    Put(put::Put),
    /// Download an object or a directory
    Get(get::Get),
    /// Print an object's content
    Cat(cat::Cat),
    /// Show size, checksum and metadata of an object
    Stat(stat::Stat),
    /// Get, set, remove and list attributes
    Attr(attr::Attr),
    /// List objects
    Ls(ls::Ls),
    /// Search objects by path, attributes, size, time and content type
    Find(find::Find),
    /// Show the size of a prefix, or what takes the space of a repository
    Du(du::Du),
    /// Load the metadata of objects into the cache before a job reads them
    Warm(warm::Warm),
    /// Show a commit as a read-only folder
    Mount(mount::Mount),
    /// Remove a mount
    Umount(mount::Umount),
    /// Delete an object or a directory
    Rm(rm::Rm),
    /// Move an object or a directory
    Mv(mv::Mv),
    /// Copy an object or a directory without copying its data
    Cp(cp::Cp),
    /// Upload, delete and copy many objects in one transaction
    Apply(apply::Apply),
    /// Compare two refs, or show the changes of a branch or of a working copy
    Diff(diff::Diff),
    /// Make an existing folder a working copy, and create its repository if there is none
    Init(init::Init),
    /// Create a working copy: a folder that follows a branch, a tag or a commit
    Clone(clone::Clone),
    /// Show the changes in a working copy
    Status(status::Status),
    /// Update a working copy to the latest commit of its branch
    Pull(pull::Pull),
    /// Switch a working copy to another branch, tag or commit
    Checkout(checkout::Checkout),
    /// Show or change which files a working copy has
    Select(select::Select),
    /// Put files of a working copy back as they were committed
    Reset(reset::Reset),
    /// Show or empty the local cache of files that working copies have switched away from
    Cache(cache::Cache),
    /// Commit the changes of a branch or of a working copy
    Commit(commit::Commit),
    /// Import objects from a bucket without copying them
    Import(import::Import),
    /// Commit, merge, reset and tag several branches in one transaction
    CommitSet(commit_set::CommitSet),
    /// Show the commits of a ref, newest first
    Log(log::Log),
    /// Show where branches and tags have been, newest first
    Reflog(reflog::Reflog),
    /// Show a commit and its changes
    Show(show::Show),
    /// Show which commit put each object of a directory there
    Blame(blame::Blame),
    /// List the commits that contain an object's data
    Contains(contains::Contains),
    /// Index the history of a repository now
    Pack(pack::Pack),
    /// Print changes as they happen
    Watch(watch::Watch),
    /// List, move and delete named consumers of changes
    Consumer(consumer::Consumer),
    /// Send changes to HTTP endpoints
    Webhook(webhook::Webhook),
    /// Merge a ref into a branch
    Merge(merge::Merge),
    /// Set required checks and hooks, and show their runs
    Check(check::Check),
    /// Store secrets for hooks and checks, and bind the server's variables to repositories
    Secret(secret::Secret),
    /// Bind the hosts that hooks may reach to repositories
    Host(secret::Host),
    /// Show the common ancestor of two refs
    MergeBase(merge_base::MergeBase),
    /// Create, list, change and merge pull requests
    Pr(pr::Pr),
    /// Create a commit that undoes another one
    Revert(revert::Revert),
    /// Apply the changes of a commit to a branch
    CherryPick(cherry_pick::CherryPick),
    /// Delete the data that no retained commit needs
    Gc(gc::Gc),
    /// Erase the data of objects from all history, with a signed receipt
    Erase(erase::Erase),
    /// List, show and cancel background jobs of all kinds
    Job(job::Job),
    /// Check the stored data of a repository for damage
    Fsck(fsck::Fsck),
    /// Write branches, tags and commits into the repository's storage
    Dump(dump::Dump),
    /// Restore a repository's branches, tags and commits from a dump
    Restore(restore::Restore),
    /// Create, list, suspend and delete users, and manage their access keys
    User(user::User),
    /// Sign in through an OIDC issuer
    Login(login::Login),
    /// End the session of `braid login`
    Logout(login::Logout),
    /// Create short-lived credentials for a job; list and revoke sessions and tokens
    Token(token::Token),
    /// Create, list and delete groups, and change their members
    Group(group::Group),
    /// Create, list, attach and delete policies
    Policy(policy::Policy),
    /// Give a user or a group a role
    Grant(grant::Grant),
    /// Take a role away
    Revoke(grant::Revoke),
    /// List who has which role
    Grants(grant::Grants),
    /// Tell whether an action is allowed, and why
    CanI(can_i::CanI),
    /// Show who changed what, and who was refused
    Audit(audit::Audit),
    /// Work with backups. The binary parses this command itself, and adds `restore`
    #[command(skip)]
    Backup(BackupAction),
    /// Show and change the processes of a cluster
    Admin(admin::Admin),
    /// Print a shell completion script
    Completion(completion::Completion),
    /// Show the authenticated user
    Whoami(whoami::Whoami),
    /// Show the server's version, storage and limits
    Info(info::Info),
    /// A command that only [`complete`](crate::complete) parses
    #[command(skip)]
    Short(Box<Short>),
}

impl Command {
    /// Runs the command. In a working copy, it then says what that means for the folder.
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let remarks = match self.is_about_refs() {
            true => Box::pin(Remarks::gather(&mut session)).await,
            false => None,
        };
        let (client, console) = (session.client.clone(), session.console);
        let exit = Box::pin(self.dispatch(Session { console: &mut *console, ..session })).await?;
        if let Some(remarks) = remarks {
            console.flush().await?;
            Box::pin(remarks.print(&client, console)).await;
        }
        Ok(exit)
    }

    fn is_about_refs(&self) -> bool {
        matches!(
            self,
            Self::Branch(_)
                | Self::Tag(_)
                | Self::Diff(_)
                | Self::Log(_)
                | Self::Merge(_)
                | Self::Pr(_)
                | Self::Revert(_)
                | Self::CherryPick(_)
                | Self::Short(_)
        )
    }

    async fn dispatch(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self {
            Self::Repo(command) => command.run(session).await,
            Self::Branch(command) => Box::pin(command.run(session)).await,
            Self::Tag(command) => command.run(session).await,
            Self::Table(command) => Box::pin(command.run(session)).await,
            Self::Put(command) => Box::pin(command.run(session)).await,
            Self::Get(command) => Box::pin(command.run(session)).await,
            Self::Cat(command) => Box::pin(command.run(session)).await,
            Self::Stat(command) => command.run(session).await,
            Self::Ls(command) => command.run(session).await,
            Self::Du(command) => command.run(session).await,
            Self::Blame(command) => command.run(session).await,
            Self::Contains(command) => command.run(session).await,
            Self::Pack(command) => command.run(session).await,
            Self::Find(command) => Box::pin(command.run(session)).await,
            Self::Attr(command) => Box::pin(command.run(session)).await,
            Self::Webhook(command) => Box::pin(command.run(session)).await,
            Self::Consumer(command) => Box::pin(command.run(session)).await,
            Self::Watch(command) => Box::pin(command.run(session)).await,
            Self::Warm(command) => command.run(session).await,
            Self::Mount(command) => Box::pin(command.run(session)).await,
            Self::Umount(command) => command.run(),
            Self::Rm(command) => command.run(session).await,
            Self::Mv(command) => command.run(session).await,
            Self::Cp(command) => Box::pin(command.run(session)).await,
            Self::Apply(command) => Box::pin(command.run(session)).await,
            Self::Diff(command) => command.run(session).await,
            Self::Init(command) => Box::pin(command.run(session)).await,
            Self::Clone(command) => Box::pin(command.run(session)).await,
            Self::Status(command) => Box::pin(command.run(session)).await,
            Self::Pull(command) => Box::pin(command.run(session)).await,
            Self::Select(command) => Box::pin(command.run(session)).await,
            Self::Checkout(command) => Box::pin(command.run(session)).await,
            Self::Reset(command) => Box::pin(command.run(session)).await,
            Self::Cache(command) => command.run(session).await,
            Self::Commit(command) => Box::pin(command.run(session)).await,
            Self::Import(command) => Box::pin(command.run(session)).await,
            Self::CommitSet(command) => Box::pin(command.run(session)).await,
            Self::Log(command) => command.run(session).await,
            Self::Reflog(command) => command.run(session).await,
            Self::Show(command) => command.run(session).await,
            Self::Merge(command) => command.run(session).await,
            Self::MergeBase(command) => command.run(session).await,
            Self::Pr(command) => Box::pin(command.run(session)).await,
            Self::Check(command) => Box::pin(command.run(session)).await,
            Self::Revert(command) => command.run(session).await,
            Self::CherryPick(command) => command.run(session).await,
            Self::Gc(command) => Box::pin(command.run(session)).await,
            Self::Erase(command) => Box::pin(command.run(session)).await,
            Self::Secret(command) => Box::pin(command.run(session)).await,
            Self::Host(command) => Box::pin(command.run(session)).await,
            Self::Job(command) => Box::pin(command.run(session)).await,
            Self::Fsck(command) => command.run(session).await,
            Self::Dump(command) => command.run(session).await,
            Self::Restore(command) => Box::pin(command.run(session)).await,
            Self::User(command) => Box::pin(command.run(session)).await,
            Self::Login(command) => Box::pin(command.run(session)).await,
            Self::Logout(command) => Box::pin(command.run(session)).await,
            Self::Token(command) => Box::pin(command.run(session)).await,
            Self::Group(command) => Box::pin(command.run(session)).await,
            Self::Policy(command) => Box::pin(command.run(session)).await,
            Self::Grant(command) => Box::pin(command.run(session)).await,
            Self::Revoke(command) => Box::pin(command.run(session)).await,
            Self::Grants(command) => Box::pin(command.run(session)).await,
            Self::CanI(command) => Box::pin(command.run(session)).await,
            Self::Audit(command) => Box::pin(command.run(session)).await,
            Self::Backup(action) => Box::pin(action.run(session)).await,
            Self::Admin(command) => command.run(session).await,
            Self::Completion(_) => {
                unreachable!("completion asks nothing of a server and runs without a session")
            }
            Self::Whoami(command) => command.run(session).await,
            Self::Info(command) => command.run(session).await,
            Self::Short(command) => command.run(session).await,
        }
    }
}
