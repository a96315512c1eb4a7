//! `check validate`: reads files as the server would.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use braid_checks::{
    ACTION_BYTES, ACTIONS_DIRECTORY, Action, Dialect, RequiredCheck, Rule, Source, is_required_document,
    parse_required, refuse_repeated_names, validate_script,
};
use braid_client::{Client, ListItem, ListObjects};
use braid_types::{Code, ObjectPath, PathPrefix};

use crate::address::RefAddress;
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::text::Count;
use crate::view::FileVerdict;

/// What a valid file is, or why it is invalid.
type Verdict = Result<String, String>;
/// A file's bytes, or why the server would not read them.
type Content = Result<Vec<u8>, String>;

/// Where the `script_path` of an action begins.
enum Root<'a> {
    Folder(PathBuf),
    Ref(&'a Client, &'a RefAddress),
}

struct Validation<'a> {
    console: &'a mut Console,
    invalid: u64,
    /// The names of the actions beside the current file.
    names: Vec<String>,
    /// Those of the current file.
    warnings: Vec<String>,
}

/// Returns an argument that names a ref.
pub(super) fn address(path: &Path) -> Option<&str> {
    path.to_str().filter(|text| text.contains("://"))
}

/// `client` is needed if a path is an [`address`].
pub(super) async fn validate(
    paths: &[PathBuf],
    client: Option<&Client>,
    console: &mut Console,
) -> Result<Exit, Failure> {
    let mut validation = Validation { console, invalid: 0, names: Vec::new(), warnings: Vec::new() };
    for path in paths {
        validation.names.clear();
        match client.zip(address(path)) {
            Some((client, address)) => validation.remote(client, address).await?,
            None => validation.local(path).await?,
        }
    }
    match validation.invalid {
        0 => Ok(Exit::Done),
        invalid => Err(Failure::Unfit(format!("{} cannot be used", Count(invalid, "file")))),
    }
}

impl Validation<'_> {
    async fn local(&mut self, path: &Path) -> Result<(), Failure> {
        let unreadable = |path: &Path| Failure::local(format!("read '{}'", path.display()));
        let is_folder = path.is_dir();
        for file in if is_folder { files_in(path).map_err(unreadable(path))? } else { vec![path.to_owned()] }
        {
            let is_script = file.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("lua"));
            let verdict = match read(&file).map_err(unreadable(&file))? {
                Ok(content) if !is_folder && is_script => {
                    validate_script(&content, Dialect::LakeFs).map(|warnings| {
                        self.warnings = warnings;
                        "a script".to_owned()
                    })
                }
                Ok(content) if !is_folder && is_required_document(&content) => self.required(&content),
                content => self.action(content, &Root::Folder(file.with_file_name(".."))).await?,
            };
            self.show(&file, verdict).await?;
        }
        Ok(())
    }

    async fn remote(&mut self, client: &Client, address: &str) -> Result<(), Failure> {
        let at =
            address.parse::<RefAddress>().map_err(|error| Failure::Usage(format!("'{address}': {error}")))?;
        let paths = actions_at(client, &at).await?;
        if paths.is_empty() {
            self.console.note("the ref has no actions");
        }
        for path in paths {
            let verdict =
                self.action(download(client, &at, path.as_str()).await?, &Root::Ref(client, &at)).await?;
            self.show(&Path::new(address).join(path.as_str()), verdict).await?;
        }
        Ok(())
    }

    async fn show(&mut self, file: &Path, verdict: Verdict) -> Result<(), Failure> {
        self.invalid += u64::from(verdict.is_err());
        self.console.show(&FileVerdict::new(file, verdict, std::mem::take(&mut self.warnings))).await?;
        Ok(())
    }

    async fn action(&mut self, content: Content, root: &Root<'_>) -> Result<Verdict, Failure> {
        let mut action = match content.and_then(|content| self.parse_action(&content)) {
            Ok(action) => action,
            Err(fault) => return Ok(Err(fault)),
        };
        let mut faults = Vec::new();
        for step in &mut action.hooks {
            let (name, script) = match step.hook.source() {
                Some(Source::Text(script)) => {
                    (format!("the script of '{}'", step.id), Some(Ok(script.clone())))
                }
                Some(Source::Path(path)) => (format!("the script '{path}'"), root.script(path).await?),
                None => continue,
            };
            match script.map(|script| validate_script(&script?, Dialect::LakeFs)) {
                Some(Ok(doubts)) => {
                    self.warnings.extend(doubts.iter().map(|doubt| format!("{name}: {doubt}")));
                }
                Some(Err(fault)) => faults.push(format!("{name}: {fault}")),
                None => self
                    .warnings
                    .push(format!("{name} is not checked: it cannot be read from the folder above")),
            }
        }
        let count = Count(action.hooks.len() as u64, "hook");
        Ok(if faults.is_empty() {
            Ok(format!("the action '{}' with {count}", action.name))
        } else {
            Err(faults.join("; "))
        })
    }

    fn parse_action(&mut self, content: &[u8]) -> Result<Action, String> {
        let mut action = Action::parse(content)?;
        refuse_repeated_names("actions", self.names.iter().chain([&action.name]).map(String::as_str))?;
        self.names.push(action.name.clone());
        self.warnings.append(&mut action.warnings);
        Ok(action)
    }

    fn required(&mut self, content: &[u8]) -> Verdict {
        let mut checks = parse_required(content)?;
        self.warnings.extend(checks.iter().flat_map(RequiredCheck::warnings));
        for check in &mut checks {
            if let Rule::Hook(hook) = &mut check.rule
                && let Some(Source::Text(script)) = hook.source()
            {
                validate_script(script, Dialect::Standard)
                    .map_err(|error| format!("the script of '{}': {error}", check.name))?;
            }
        }
        Ok(Count(checks.len() as u64, "required check").to_string())
    }
}

impl Root<'_> {
    /// Returns `None` for a script that is not in the folder, since the repository may have it.
    async fn script(&self, path: &str) -> Result<Option<Content>, Failure> {
        match self {
            Self::Ref(client, at) => download(client, at, path).await.map(Some),
            Self::Folder(_) if path.starts_with('/') || path.split('/').any(|name| name == "..") => Ok(None),
            Self::Folder(folder) => Ok(read(&folder.join(path)).ok()),
        }
    }
}

fn files_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|file| !file.is_dir());
    files.sort();
    if files.is_empty() { Err(io::Error::other("it has no files")) } else { Ok(files) }
}

fn too_large() -> Content {
    Err(format!("it has more than {ACTION_BYTES} bytes"))
}

fn read(file: &Path) -> io::Result<Content> {
    let mut content = Vec::new();
    fs::File::open(file)?.take(ACTION_BYTES + 1).read_to_end(&mut content)?;
    Ok(if content.len() as u64 > ACTION_BYTES { too_large() } else { Ok(content) })
}

async fn actions_at(client: &Client, at: &RefAddress) -> Result<Vec<ObjectPath>, braid_types::Error> {
    let (mut paths, mut page_token) = (Vec::new(), None);
    loop {
        let request = ListObjects {
            repository: at.repository.clone(),
            reference: at.reference.clone(),
            prefix: PathPrefix::new(ACTIONS_DIRECTORY)?,
            delimiter: Some("/".to_owned()),
            after: None,
            page_size: None,
            page_token,
        };
        let page = client.list_objects(request).await?;
        paths.extend(page.items.into_iter().filter_map(|item| match item {
            ListItem::Object(object) if object.path.as_str() != ACTIONS_DIRECTORY => Some(object.path),
            _ => None,
        }));
        page_token = page.next_page_token;
        if page_token.is_none() {
            return Ok(paths);
        }
    }
}

async fn download(client: &Client, at: &RefAddress, path: &str) -> Result<Content, Failure> {
    let (path, mut content) = (ObjectPath::existing(path)?, Vec::new());
    match client.stat_object(&at.repository, &at.reference, &path).await {
        Err(error) if error.code() == Code::ObjectNotFound => Ok(Err("it does not exist".to_owned())),
        Err(error) => Err(error.into()),
        Ok(object) if object.entry.size > ACTION_BYTES => Ok(too_large()),
        Ok(_) => {
            client.download(&at.repository, &at.reference, &path, &mut content, None).await?;
            Ok(Ok(content))
        }
    }
}
