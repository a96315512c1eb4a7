//! `check validate`: reads files as the server would.

use std::io::Read;
use std::path::{Path, PathBuf};
use std::{fs, io};

use braid_checks::{
    ACTION_BYTES, Action, Hook, RequiredCheck, Rule, Source, check_syntax, is_required_document,
    parse_required, refuse_repeated_names,
};

use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::text::Count;
use crate::view::FileVerdict;

pub(super) async fn validate(paths: &[PathBuf], console: &mut Console) -> Result<Exit, Failure> {
    let mut invalid = 0;
    for path in paths {
        let unreadable = |path: &Path| Failure::local(format!("read '{}'", path.display()));
        let (is_folder, mut names) = (path.is_dir(), Vec::<String>::new());
        for file in if is_folder { files_in(path).map_err(unreadable(path))? } else { vec![path.clone()] } {
            let content = read(&file).map_err(unreadable(&file))?;
            let mut warnings = Vec::new();
            let verdict = match content {
                _ if content.len() as u64 > ACTION_BYTES => {
                    Err(format!("it has more than {ACTION_BYTES} bytes"))
                }
                _ if !is_folder
                    && file.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("lua")) =>
                {
                    check_syntax(&content).map(|()| "a script".to_owned())
                }
                _ if !is_folder && is_required_document(&content) => required(&content, &mut warnings),
                _ => action(&content, &mut names, &mut warnings),
            };
            invalid += u64::from(verdict.is_err());
            console.show(&FileVerdict::new(&file, verdict, warnings)).await?;
        }
    }
    if invalid == 0 {
        Ok(Exit::Done)
    } else {
        Err(Failure::Unfit(format!("{} cannot be used", Count(invalid, "file"))))
    }
}

fn files_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|file| !file.is_dir());
    files.sort();
    if files.is_empty() { Err(io::Error::other("it has no files")) } else { Ok(files) }
}

fn read(file: &Path) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    fs::File::open(file)?.take(ACTION_BYTES + 1).read_to_end(&mut content)?;
    Ok(content)
}

/// `names` are those of the actions beside it.
fn action(content: &[u8], names: &mut Vec<String>, warnings: &mut Vec<String>) -> Result<String, String> {
    let action = Action::parse(content)?;
    refuse_repeated_names("actions", names.iter().chain([&action.name]).map(String::as_str))?;
    names.push(action.name.clone());
    warnings.extend(action.warnings);
    let count = Count(action.hooks.len() as u64, "hook");
    action.hooks.into_iter().try_for_each(|step| script(&step.id, step.hook))?;
    Ok(format!("the action '{}' with {count}", action.name))
}

fn required(content: &[u8], warnings: &mut Vec<String>) -> Result<String, String> {
    let checks = parse_required(content)?;
    warnings.extend(checks.iter().flat_map(RequiredCheck::warnings));
    for check in &checks {
        if let Rule::Hook(hook) = &check.rule {
            script(&check.name, hook.clone())?;
        }
    }
    Ok(Count(checks.len() as u64, "required check").to_string())
}

fn script(name: &str, mut hook: Hook) -> Result<(), String> {
    match hook.source() {
        Some(Source::Text(script)) => {
            check_syntax(script).map_err(|error| format!("the script of '{name}': {error}"))
        }
        _ => Ok(()),
    }
}
