//! The rules of a file system over a branch, decided without I/O.
//!
//! A name is a file or a directory, and a directory outlives its entries: whatever removes one leaves the directory's marker.
//!
//! Changes of single entries run beside each other, and so only ever add directories. One that adds a directory *claims* its
//! name, and conflicts with the creation of a file there. Directories are moved and removed with the branch held exclusively.
//! A transaction of objects can be held to the rule for names too, but leaves no markers.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt::Debug;
use std::sync::Arc;

use braid_policy::Action;
use braid_tree::Value;
use braid_types::{
    AttributeEdit, Code, Entry, Error, FilePath, IdentityHasher, ObjectPath, Reason, RenameMode, Result,
    check_metadata,
};

/// A change of files and directories.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FileOperation {
    /// Makes room for a file, which the same transaction links.
    Create {
        /// The file.
        path: FilePath,
        /// Whether it may replace a file.
        overwrite: bool,
        /// Whether missing directories around it are created.
        parents: bool,
    },
    /// Creates a directory and those around it, unless it exists.
    MakeDirectory {
        /// The directory.
        path: FilePath,
        /// Its attributes.
        attributes: BTreeMap<String, String>,
    },
    /// Changes the attributes of a file or a directory.
    Edit {
        /// The file or directory.
        path: FilePath,
        /// The change.
        edit: AttributeEdit,
        /// A key, and whether it must exist or must not.
        expects: Option<(String, bool)>,
    },
    /// Renames a file or a directory.
    Rename {
        /// Its path.
        source: FilePath,
        /// Its new path.
        destination: FilePath,
        /// What to do if that exists.
        mode: RenameMode,
        /// Whether the new parent may be missing, and the old one gets no marker.
        implied_parents: bool,
    },
    /// Deletes a file or a directory, if it exists.
    Delete {
        /// Its path.
        path: FilePath,
        /// Whether a directory may have entries.
        recursive: bool,
    },
}

/// Checks a caller's rights, once it is known what a change affects.
pub trait FileGuard: Debug + Send + Sync {
    /// Refuses an action on an object, or on all objects with a prefix.
    fn check(&self, action: Action, path: &str, is_prefix: bool) -> Result<()>;
}

/// An operation, with what it needs.
#[derive(Debug, Clone)]
pub struct FileChange {
    /// The operation.
    pub operation: FileOperation,
    /// An empty object, for the markers of directories.
    pub marker: Entry,
    /// The caller's rights, unless it has all.
    pub guard: Option<Arc<dyn FileGuard>>,
}

/// What exists among the [keys](FileOperation::keys) and [names](FileOperation::names) of an operation.
pub(crate) struct Existing<'a> {
    pub(crate) object: &'a dyn Fn(&str) -> Option<Value>,
    pub(crate) directories: &'a HashSet<String>,
}

/// What an operation does.
#[derive(Debug)]
pub(crate) enum Effect {
    /// Nothing: there is no such file or directory.
    Missing,
    /// Sets or removes objects.
    Entries { writes: Vec<(String, Option<Value>)>, claims: Vec<String> },
    /// Moves a directory to a name that is free, or that it may replace if that directory is empty.
    MoveDirectory { source: FilePath, target: FilePath, keeps_parent: bool },
    DeleteDirectory {
        path: FilePath,
        recursive: bool,
        /// The writes that remove a file which hides it.
        file_removal: Vec<(String, Option<Value>)>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Kind {
    File(Value),
    Directory,
}

impl FileOperation {
    /// Returns the paths whose kinds decide it.
    pub(crate) fn names(&self) -> Vec<FilePath> {
        match self {
            Self::Create { path, .. }
            | Self::MakeDirectory { path, .. }
            | Self::Edit { path, .. }
            | Self::Delete { path, .. } => vec![path.clone()],
            Self::Rename { source, destination, mode, .. } => {
                let inside =
                    destination.child(source.name()).ok().filter(|_| *mode == RenameMode::IntoDirectory);
                [source.clone(), destination.clone()].into_iter().chain(inside).collect()
            }
        }
    }

    /// Returns the paths of the objects that it may read or write.
    pub(crate) fn keys(&self) -> BTreeSet<String> {
        let mut keys = BTreeSet::new();
        for name in self.names() {
            keys.extend(name.ancestors().map(str::to_owned));
            keys.extend([name.to_string(), name.prefix(), name.parent().prefix()]);
        }
        keys.remove("");
        keys
    }

    /// Takes a file out of the `objects` that spare the search for directories, if one that it hides matters.
    pub(crate) fn look_behind_file(&self, objects: &mut HashSet<String>) {
        if let Self::Delete { path, recursive: true } = self
            && objects.remove(path.as_str())
        {
            objects.insert(path.parent().prefix());
        }
    }

    /// Adds its content to the fingerprint of a request.
    pub(crate) fn identity(&self, hasher: IdentityHasher) -> IdentityHasher {
        let flags = |hasher: IdentityHasher, one: bool, other: bool| {
            hasher.int64(i64::from(one) * 2 + i64::from(other))
        };
        match self {
            Self::Create { path, overwrite, parents } => {
                flags(hasher.strings(&["create", path.as_str()]), *overwrite, *parents)
            }
            Self::MakeDirectory { path, attributes } => {
                hasher.strings(&["mkdir", path.as_str()]).map(attributes)
            }
            Self::Edit { path, edit, expects } => {
                let (key, exists) = expects.clone().unwrap_or_default();
                flags(
                    hasher.strings(&["edit", path.as_str(), &key]).map(&edit.set).strings(&edit.remove),
                    exists,
                    false,
                )
            }
            // Stored results have no `implied_parents` in their identity.
            Self::Rename { source, destination, mode, .. } => {
                hasher.strings(&["rename", source.as_str(), destination.as_str()]).int64(*mode as i64)
            }
            Self::Delete { path, recursive } => {
                flags(hasher.strings(&["delete", path.as_str()]), *recursive, false)
            }
        }
    }
}

impl Existing<'_> {
    /// A file hides a directory of its name, which only other APIs can make.
    fn kind(&self, path: &FilePath) -> Option<Kind> {
        if path.is_root() {
            return Some(Kind::Directory);
        }
        let directory = || self.directories.contains(path.as_str()).then_some(Kind::Directory);
        (self.object)(path.as_str()).map(Kind::File).or_else(directory)
    }

    /// Refuses a new file that would hide something or be hidden. Returns the directories that it adds.
    pub(crate) fn room_for_file(
        &self,
        path: &FilePath,
        overwrite: bool,
        parents: bool,
    ) -> Result<Vec<String>> {
        let claims = self.missing_parents(path, parents)?;
        match self.kind(path) {
            Some(found) if found == Kind::Directory || !overwrite => Err(exists(path, &found)),
            _ => Ok(claims),
        }
    }

    /// Refuses a directory that a file would hide. Returns the directories that it adds, with itself as the last.
    pub(crate) fn room_for_directory(&self, path: &FilePath) -> Result<Vec<String>> {
        let mut claims = self.missing_parents(path, true)?;
        match self.kind(path) {
            Some(Kind::Directory) => return Ok(Vec::new()),
            Some(file) => return Err(exists(path, &file)),
            None => claims.push(path.to_string()),
        }
        Ok(claims)
    }

    /// Returns the directories around a path that do not exist yet.
    fn missing_parents(&self, path: &FilePath, may_create: bool) -> Result<Vec<String>> {
        if let Some(file) = path.ancestors().find(|name| (self.object)(name).is_some()) {
            let message = format!("'{path}' cannot be made: '{file}' is a file");
            return Err(
                Error::new(Code::PreconditionFailed, file, message).with_reason(Reason::ParentNotDirectory)
            );
        }
        let missing: Vec<_> =
            path.ancestors().filter(|name| !self.directories.contains(*name)).map(str::to_owned).collect();
        match missing.last() {
            Some(parent) if !may_create => {
                Err(Error::new(Code::ObjectNotFound, parent, format!("there is no directory '{parent}'")))
            }
            _ => Ok(missing),
        }
    }
}

impl FileChange {
    /// Decides what the operation does.
    pub(crate) fn decide(&self, existing: &Existing<'_>) -> Result<Effect> {
        match &self.operation {
            FileOperation::Create { path, overwrite, parents } => {
                let claims = existing.room_for_file(path, *overwrite, *parents)?;
                Ok(Effect::Entries { writes: Vec::new(), claims })
            }
            FileOperation::MakeDirectory { path, attributes } => {
                self.make_directory(existing, path, attributes)
            }
            FileOperation::Edit { path, edit, expects } => self.edit(existing, path, edit, expects.as_ref()),
            FileOperation::Rename { source, destination, mode, implied_parents } => {
                self.rename(existing, source, destination, *mode, *implied_parents)
            }
            FileOperation::Delete { path, recursive } => self.delete(existing, path, *recursive),
        }
    }

    /// A recursive deletion frees the name, so it also takes a directory that the file hides.
    fn delete(&self, existing: &Existing<'_>, path: &FilePath, recursive: bool) -> Result<Effect> {
        let Some(kind) = existing.kind(path) else { return Ok(Effect::Missing) };
        self.allow(Action::DeleteObject, path, &kind)?;
        let mut file_removal = Vec::new();
        if kind != Kind::Directory {
            file_removal = self.removal(existing, path);
            if !recursive || !existing.directories.contains(path.as_str()) {
                return Ok(written(file_removal));
            }
            self.allow(Action::DeleteObject, path, &Kind::Directory)?;
        }
        Ok(Effect::DeleteDirectory { path: path.clone(), recursive, file_removal })
    }

    fn make_directory(
        &self,
        existing: &Existing<'_>,
        path: &FilePath,
        attributes: &BTreeMap<String, String>,
    ) -> Result<Effect> {
        let claims = existing.room_for_directory(path)?;
        if claims.is_empty() {
            return Ok(written(Vec::new()));
        }
        let key = String::from(ObjectPath::new(path.prefix())?);
        self.check(Action::WriteObject, &key, false)?;
        check_metadata(&key, attributes)?;
        let marker = Value::of(&Entry { metadata: attributes.clone(), ..self.marker.clone() });
        Ok(Effect::Entries { writes: vec![(key, Some(marker))], claims })
    }

    fn edit(
        &self,
        existing: &Existing<'_>,
        path: &FilePath,
        edit: &AttributeEdit,
        expects: Option<&(String, bool)>,
    ) -> Result<Effect> {
        if path.is_root() {
            return Err(Error::new(Code::InvalidArgument, "", "the root of a branch has no attributes"));
        }
        let (key, found) = match existing.kind(path).ok_or_else(|| not_found(path))? {
            Kind::File(value) => (path.to_string(), value),
            Kind::Directory => {
                (path.prefix(), (existing.object)(&path.prefix()).unwrap_or_else(|| Value::of(&self.marker)))
            }
        };
        self.check(Action::WriteObject, &key, false)?;
        let unreadable =
            |error| Error::new(Code::Corrupt, &key, format!("the entry at '{key}' cannot be read: {error}"));
        let mut entry = found.entry().map_err(unreadable)?;
        if let Some((name, exists)) =
            expects.filter(|(name, exists)| entry.metadata.contains_key(name) != *exists)
        {
            let message = format!("'{path}' has {} attribute '{name}'", if *exists { "no" } else { "the" });
            return Err(Error::new(Code::PreconditionFailed, path.as_str(), message));
        }
        edit.check()?;
        edit.apply(&mut entry.metadata);
        check_metadata(&key, &entry.metadata)?;
        let value = Value::with_checksums(&entry, found.checksums());
        Ok(written(if value == found { Vec::new() } else { vec![(key, Some(value))] }))
    }

    fn rename(
        &self,
        existing: &Existing<'_>,
        source: &FilePath,
        destination: &FilePath,
        mode: RenameMode,
        implied_parents: bool,
    ) -> Result<Effect> {
        let claims = existing.missing_parents(destination, true)?;
        let kind = existing.kind(source).ok_or_else(|| not_found(source))?;
        let is_into = mode == RenameMode::IntoDirectory;
        let target = match existing.kind(destination) {
            Some(Kind::Directory) if is_into => destination.child(source.name())?,
            _ => destination.clone(),
        };
        if source.is_root() || target.as_str().starts_with(&source.prefix()) {
            let message = format!("'{source}/' cannot be moved into itself, to '{target}'");
            return Err(Error::new(Code::IntoItself, source.as_str(), message));
        }
        self.allow(Action::ReadObject, source, &kind)?;
        self.allow(Action::DeleteObject, source, &kind)?;
        self.allow(Action::WriteObject, &target, &kind)?;
        match existing.kind(&target) {
            None => drop(existing.missing_parents(&target, implied_parents)?),
            Some(_) if is_into && target == *source => return Ok(written(Vec::new())),
            Some(found) if !is_into && (found == Kind::Directory) != (kind == Kind::Directory) => {
                let message =
                    format!("'{source}' cannot replace '{target}': only one of them is a directory");
                return Err(Error::new(Code::PreconditionFailed, target.as_str(), message)
                    .with_reason(Reason::KindMismatch));
            }
            Some(found) if mode != RenameMode::Replace || target == *source => {
                return Err(exists(&target, &found));
            }
            Some(_) => {}
        }
        let Kind::File(value) = kind else {
            let keeps_parent = !implied_parents && target.parent() != source.parent();
            return Ok(Effect::MoveDirectory { source: source.clone(), target, keeps_parent });
        };
        let put = (ObjectPath::new(target.as_str())?.into(), Some(value));
        let removal =
            if implied_parents { vec![(source.to_string(), None)] } else { self.removal(existing, source) };
        Ok(Effect::Entries { writes: [vec![put], removal].concat(), claims })
    }

    /// Returns the writes that remove a file. Its directory gets a marker even beside other entries, which may be removed at the same time.
    fn removal(&self, existing: &Existing<'_>, path: &FilePath) -> Vec<(String, Option<Value>)> {
        let parent =
            Some(path.parent().prefix()).filter(|key| !key.is_empty() && (existing.object)(key).is_none());
        parent
            .map(|key| (key, Some(Value::of(&self.marker))))
            .into_iter()
            .chain([(path.to_string(), None)])
            .collect()
    }

    fn allow(&self, action: Action, path: &FilePath, kind: &Kind) -> Result<()> {
        match kind {
            Kind::File(_) => self.check(action, path.as_str(), false),
            Kind::Directory => self.check(action, &path.prefix(), true),
        }
    }

    fn check(&self, action: Action, path: &str, is_prefix: bool) -> Result<()> {
        self.guard.as_ref().map_or(Ok(()), |guard| guard.check(action, path, is_prefix))
    }
}

fn written(writes: Vec<(String, Option<Value>)>) -> Effect {
    Effect::Entries { writes, claims: Vec::new() }
}

fn exists(path: &FilePath, kind: &Kind) -> Error {
    let what = if *kind == Kind::Directory { "directory" } else { "file" };
    Error::new(Code::DestinationExists, path.as_str(), format!("the {what} '{path}' exists"))
}

pub(crate) fn not_found(path: &FilePath) -> Error {
    Error::new(Code::ObjectNotFound, path.as_str(), format!("there is no file or directory '{path}'"))
}
