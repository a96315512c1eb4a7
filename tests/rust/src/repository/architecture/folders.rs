//! Checks of the two largest crates against their tables of folders. A folder may use only those before it, so there is no cycle.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use braid_test_inputs::{file, text};

use super::uses::{is_within, uses};

const MAX_TOP_LEVEL_MODULES: usize = 15;

struct Layout {
    /// In the order of their table.
    folders: Vec<String>,
    /// By module, without tests.
    sources: BTreeMap<String, String>,
}

impl Layout {
    fn read(source: &str) -> Self {
        let page = text("ARCHITECTURE.md");
        let header = format!("| folder of `{source}`");
        let rows = page.lines().skip_while(|line| !line.starts_with(&header)).skip(2);
        let cells = rows.map_while(|row| row.split('|').nth(1));
        let folders = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).map(str::to_owned).collect();
        let source = file(source);
        let mut sources = BTreeMap::new();
        let mut paths = vec![source.clone()];
        while let Some(path) = paths.pop() {
            let module = path.strip_prefix(&source).unwrap().with_extension("");
            if module.ends_with("tests") {
                continue;
            }
            if path.is_dir() {
                paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                sources.insert(module.display().to_string(), fs::read_to_string(path).unwrap());
            }
        }
        Self { folders, sources }
    }

    fn position(&self, module: &str) -> Option<usize> {
        self.folders.iter().position(|folder| is_within(module, folder))
    }

    fn uses_of_later_folders(&self) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        for used in uses(&self.sources, &self.folders) {
            let Some(user) = self.position(&used.user) else { continue };
            let first = used.modules.iter().filter_map(|module| self.position(module)).min();
            if let Some(later) = first.filter(|first| *first > user) {
                found.insert(format!("{} uses {} of {}", used.user, used.name, self.folders[later]));
            }
        }
        found
    }

    fn check(&self, users_of_features: &[&str]) {
        for folder in &self.folders {
            assert!(
                self.sources.contains_key(folder),
                "ARCHITECTURE.md lists '{folder}', which does not exist"
            );
        }
        for (module, source) in &self.sources {
            let has_only_modules = || {
                syn::parse_file(source).unwrap().items.iter().all(|item| matches!(item, syn::Item::Mod(_)))
            };
            let is_listed = module == "lib" || self.position(module).is_some() || has_only_modules();
            assert!(is_listed, "ARCHITECTURE.md has no folder for '{module}'");
        }
        let top_level = self.sources.keys().filter(|module| !module.contains('/') && *module != "lib");
        assert!(top_level.count() <= MAX_TOP_LEVEL_MODULES);
        let after_the_core = self.folders.iter().skip_while(|folder| !is_within(folder, "features"));
        let others: Vec<_> = after_the_core.filter(|folder| !is_within(folder, "features")).collect();
        assert_eq!(others, users_of_features, "the core must come before all features");
        assert_eq!(self.uses_of_later_folders(), BTreeSet::new());
    }
}

#[test]
fn folders_of_the_catalog_form_no_cycle() {
    Layout::read("crates/core/catalog/src").check(&["maintenance"]);
}

#[test]
fn folders_of_the_metadata_service_form_no_cycle() {
    Layout::read("services/metadata/src").check(&["background", "startup", "grpc"]);
}

fn uses_a_feature(body: &str) -> bool {
    let sources = [
        ("lib", "pub use features::gc::Run;".to_owned()),
        ("context", "pub struct Context; pub struct Hints; impl Hints { pub fn mark(&self) {} }".to_owned()),
        ("operation", format!("impl Context {{ fn commit(&self) {{ {body} }} }}")),
        ("features/gc", "impl Context { pub fn mark(&self) {} pub fn sweep(&self) {} }".to_owned()),
    ];
    let layout = Layout {
        folders: ["context", "operation", "features/gc"].map(str::to_owned).into(),
        sources: sources.map(|(module, source)| (module.to_owned(), source)).into(),
    };
    !layout.uses_of_later_folders().is_empty()
}

#[test]
fn a_cycle_is_found_through_paths_method_calls_and_macros() {
    for body in [
        "use crate::features::{gc::Run};",
        "super::features::gc::run()",
        "crate::Run::new()",
        "self.mark()",
        "Self::mark(self)",
        "plan.context.mark()",
        "catalog.mark()",
        "let other = self.clone(); other.sweep()",
        "select! { () = stop => {} _ = wait => { self.mark() } }",
        "try_stream! { let marked = self.mark(); yield marked; }",
    ] {
        assert!(uses_a_feature(body), "{body}");
    }
}

#[test]
fn a_method_of_another_type_is_no_cycle() {
    for body in ["self.hints.mark()", "broom.sweep(floor)", "crate::context::Hints::mark(hints)"] {
        assert!(!uses_a_feature(body), "{body}");
    }
}
