//! What a path of the file system names: `/REPOSITORY/REF/PATH`.

use braid_metadata::{FileAddress, FilesRequests, Service};
use braid_types::{BranchName, Code, Error, FilePath, ObjectPath, RefExpression, RepositoryName};
use braid_wire::{GetFileStatus, StatObject};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::Call;
use super::error::{Exception, is_missing};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'=');

/// A path of the file system, without its first `/`.
pub(super) struct Location(FilePath);

/// What is at a location.
pub(super) enum HdfsTarget {
    /// The directory of all repositories.
    Root,
    /// The directory of a repository's branches.
    Repository(RepositoryName),
    InRef(GetFileStatus),
}

impl Location {
    /// Parses the path of a URL, in which `+` is itself.
    pub(super) fn of_url(path: &str) -> Result<Self, Error> {
        let not_text = |_| Error::new(Code::InvalidPath, path, format!("the path '{path}' is not UTF-8"));
        Self::of_path(&percent_decode_str(path).decode_utf8().map_err(not_text)?)
    }

    /// Parses an absolute path. Empty names are dropped, as Hadoop does.
    pub(super) fn of_path(path: &str) -> Result<Self, Error> {
        if !path.is_empty() && !path.starts_with('/') {
            return Err(Error::new(
                Code::InvalidPath,
                path,
                format!("the path '{path}' does not begin with '/'"),
            ));
        }
        FilePath::new(path.split('/').filter(|name| !name.is_empty()).collect::<Vec<_>>().join("/")).map(Self)
    }

    pub(super) fn to_url(&self) -> String {
        format!("/{}", utf8_percent_encode(self.0.as_str(), ESCAPED))
    }

    pub(super) fn place(&self) -> Result<HdfsTarget, Error> {
        // Nothing exists under a name that no repository or ref can have.
        let missing = |cause: Error| self.error(Code::ObjectNotFound, &format!("does not exist: {cause}"));
        let mut names = self.0.as_str().splitn(3, '/').filter(|name| !name.is_empty());
        let Some(repository) = names.next() else { return Ok(HdfsTarget::Root) };
        let repository = RepositoryName::new(repository).map_err(missing)?;
        let Some(reference) = names.next() else { return Ok(HdfsTarget::Repository(repository)) };
        let reference = RefExpression::parse(reference).map_err(missing)?;
        Ok(HdfsTarget::InRef(GetFileStatus::new(
            repository,
            reference,
            FilePath::new(names.next().unwrap_or_default())?,
        )))
    }

    /// Returns the request for the object of a file.
    pub(super) fn object(&self) -> Result<StatObject, Error> {
        match self.place()? {
            HdfsTarget::InRef(GetFileStatus { repository, reference, path, .. }) if !path.is_root() => {
                Ok(StatObject { repository, reference, path: ObjectPath::existing(path.as_str())? })
            }
            _ => Err(self.error(Code::ObjectNotFound, "is not a file")),
        }
    }

    /// Returns it as a path that can be changed.
    pub(super) fn on_branch(&self) -> Result<FileAddress, Error> {
        let HdfsTarget::InRef(GetFileStatus { repository, reference, path, .. }) = self.place()? else {
            return Err(self.read_only());
        };
        let branch = BranchName::new(reference.text()).ok().filter(|_| reference.is_plain());
        Ok(FileAddress { repository, branch: branch.ok_or_else(|| self.read_only())?, path })
    }

    /// Like `on_branch`, for a name that is to be made. Hadoop's patterns fail on a name with `:`.
    pub(super) fn to_make(&self) -> Result<FileAddress, Error> {
        let at = self.on_branch()?;
        if at.path.as_str().contains(':') {
            Err(self.error(Code::InvalidPath, "has ':' in a name"))
        } else {
            Ok(at)
        }
    }

    /// Returns its path, if it is on the same branch as `other`.
    pub(super) fn beside(&self, other: &FileAddress) -> Result<FilePath, Exception> {
        let at = self.to_make()?;
        if (&at.repository, &at.branch) == (&other.repository, &other.branch) {
            return Ok(at.path);
        }
        Err(Exception::io(format!(
            "'/{}' is not on '/{}/{}': copy or merge between branches",
            self.0, other.repository, other.branch
        )))
    }

    /// Returns a user's trash for this path. It is on the same branch, because nothing can be renamed to another.
    pub(super) fn trash(&self, user: &str) -> Option<String> {
        let FileAddress { repository, branch, .. } = self.on_branch().ok()?;
        Some(format!("/{repository}/{branch}/.Trash/{}", user.replace([':', '/'], "_")))
    }

    /// Returns whether an error says that the ref around this path is missing, which a reader must not take for a missing file.
    /// Hadoop looks for files in `/user` and `/tmp` unasked, so those need not be repositories.
    pub(super) fn is_in_missing_ref(&self, error: &Error) -> bool {
        let Ok(HdfsTarget::InRef(at)) = self.place() else { return false };
        let is_of_hadoop =
            error.code() == Code::RepositoryNotFound && matches!(at.repository.as_str(), "user" | "tmp");
        is_missing(error) && error.code() != Code::ObjectNotFound && !at.path.is_root() && !is_of_hadoop
    }

    fn read_only(&self) -> Error {
        self.error(Code::ReadOnly, "cannot be changed: only what is in /REPOSITORY/BRANCH/ can")
    }

    pub(super) fn error(&self, code: Code, what: &str) -> Error {
        Error::new(code, self.0.as_str(), format!("'/{}' {what}", self.0))
    }
}

impl Call {
    /// Tells a change of a tag or a commit from one of a branch that does not exist.
    pub(super) async fn explain_missing_branch(&self, error: Error) -> Exception {
        let Ok(HdfsTarget::InRef(GetFileStatus { repository, reference, .. })) = self.location.place() else {
            return error.into();
        };
        match self
            .service
            .call(Service::get_file_status, GetFileStatus::new(repository, reference, FilePath::default()))
            .await
        {
            Ok(_) => self.location.read_only().into(),
            Err(_) => error.into(),
        }
    }
}
