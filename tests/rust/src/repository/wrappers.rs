//! No wrapper of a port inherits a default in place of what the wrapped implementation does.
//!
//! A *wrapper* is an implementation of a public trait in which most methods call a method of the same name on something else. It must
//! define each method that any implementation defines, even if only to say why the default is right for it.

use std::collections::BTreeSet;

use braid_test_inputs::file;
use syn::visit::{self, Visit};
use syn::{
    Expr, ExprMethodCall, ImplItem, ImplItemFn, ItemImpl, ItemMod, ItemTrait, TraitItem, Type, Visibility,
};

type Names = BTreeSet<String>;

/// The files, folders and modules of tests, whose doubles may leave out what they like.
const OF_TESTS: [&str; 2] = ["tests", "testing"];

/// These traits are public for the features, but are no ports: one change may build on another and still differ from it.
const CHANGES: [&str; 2] = ["HeadUpdate", "StructuralChange"];

struct Port {
    name: String,
    methods: Names,
}

struct Implementation {
    port: String,
    owner: String,
    methods: Names,
    is_wrapper: bool,
}

#[derive(Default)]
struct Finder {
    ports: Vec<Port>,
    implementations: Vec<Implementation>,
}

impl Finder {
    /// Returns each method that a wrapper must define and does not, as `Port::method for Wrapper`.
    fn list_inherited(&self) -> Vec<String> {
        let mut inherited = Vec::new();
        for port in &self.ports {
            // Traits of different crates can share a name.
            let is_of_port =
                |one: &&Implementation| one.port == port.name && one.methods.is_subset(&port.methods);
            let all = || self.implementations.iter().filter(is_of_port);
            let defined: Names = all().flat_map(|one| one.methods.clone()).collect();
            for wrapper in all().filter(|one| one.is_wrapper) {
                let missing = defined.difference(&wrapper.methods);
                inherited
                    .extend(missing.map(|method| format!("{}::{method} for {}", port.name, wrapper.owner)));
            }
        }
        inherited
    }
}

impl Visit<'_> for Finder {
    fn visit_item_mod(&mut self, module: &ItemMod) {
        if !OF_TESTS.iter().any(|name| module.ident == name) {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_trait(&mut self, item: &ItemTrait) {
        let methods = item.items.iter().filter_map(|item| match item {
            TraitItem::Fn(method) => Some(method.sig.ident.to_string()),
            _ => None,
        });
        if matches!(item.vis, Visibility::Public(_)) && !CHANGES.iter().any(|name| item.ident == name) {
            self.ports.push(Port { name: item.ident.to_string(), methods: methods.collect() });
        }
    }

    fn visit_item_impl(&mut self, item: &ItemImpl) {
        let (Some((port, _)), Type::Path(owner)) = (&item.trait_, &*item.self_ty) else { return };
        let methods = item.items.iter().filter_map(|item| match item {
            ImplItem::Fn(method) => Some(method),
            _ => None,
        });
        let methods: Vec<_> = methods.collect();
        self.implementations.push(Implementation {
            port: port.segments.last().unwrap().ident.to_string(),
            owner: owner.path.segments.last().unwrap().ident.to_string(),
            methods: methods.iter().map(|method| method.sig.ident.to_string()).collect(),
            is_wrapper: 2 * methods.iter().filter(|method| passes_on(method)).count() > methods.len(),
        });
    }
}

/// The names of the methods that some code calls on anything but `self`.
#[derive(Default)]
struct Calls(Names);

impl Visit<'_> for Calls {
    fn visit_expr_method_call(&mut self, call: &ExprMethodCall) {
        if !matches!(&*call.receiver, Expr::Path(receiver) if receiver.path.is_ident("self")) {
            self.0.insert(call.method.to_string());
        }
        visit::visit_expr_method_call(self, call);
    }
}

fn passes_on(method: &ImplItemFn) -> bool {
    let mut calls = Calls::default();
    calls.visit_block(&method.block);
    calls.0.contains(&method.sig.ident.to_string())
}

#[test]
fn no_wrapper_inherits_a_default() {
    let (mut finder, mut paths) = (Finder::default(), vec![file("crates"), file("services")]);
    let mut sources = Vec::new();
    while let Some(path) = paths.pop() {
        if OF_TESTS.iter().any(|name| path.file_stem().unwrap() == *name) {
            continue;
        }
        if path.is_dir() {
            paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            sources.push(std::fs::read_to_string(&path).unwrap());
        }
    }
    // Parsing all files would take several seconds.
    let (defining, others): (Vec<_>, Vec<_>) =
        sources.iter().partition(|source| source.contains("pub trait "));
    defining.iter().for_each(|source| finder.visit_file(&syn::parse_file(source).unwrap()));
    let ports: Vec<_> = finder.ports.iter().map(|port| port.name.clone()).collect();
    let is_head =
        |line: &str| line.trim_start().starts_with("impl") && ports.iter().any(|name| line.contains(name));
    for source in others.iter().filter(|source| source.lines().any(is_head)) {
        finder.visit_file(&syn::parse_file(source).unwrap());
    }
    for known in ["Counted", "Prefixed", "Guarded", "Spread", "Overlay", "OrderedStore"] {
        assert!(finder.implementations.iter().any(|one| one.owner == known && one.is_wrapper), "{known}");
    }
    assert_eq!(finder.list_inherited(), [""; 0], "pass these on, or define them and say why not");
}

#[test]
fn a_missing_delegation_is_found() {
    let source = "
        pub trait Store { fn get(&self); fn list(&self) {} fn show(&self) {} }
        impl Store for Cloud { fn get(&self) {} fn list(&self) {} }
        impl Store for Memory { fn get(&self) {} }
        impl Store for Counted { fn get(&self) { self.inner.get() } }";
    let mut finder = Finder::default();
    finder.visit_file(&syn::parse_file(source).unwrap());
    assert_eq!(finder.list_inherited(), ["Store::list for Counted"]);
}
