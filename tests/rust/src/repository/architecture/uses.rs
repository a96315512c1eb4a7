//! Which modules of a crate use which, by a path or by calling a method.
//!
//! A method needs no import, and `impl Context` or `impl Service` can stand in any module. Without a compiler, the receiver's type
//! is known only if it is `self` or is named after its type. Any other call may mean each method with its name and its number
//! of arguments.

use std::collections::BTreeMap;

use syn::parse::{ParseStream, Parser};
use syn::visit::{self, Visit};
use syn::{
    Expr, ExprMethodCall, ImplItem, Item, ItemImpl, ItemMod, ItemUse, Member, Type, UseTree, Visibility,
};

/// The usual names of the values whose methods are spread over many modules, each with its type and what that dereferences to.
const RECEIVERS: [(&str, &[&str]); 3] =
    [("context", &["Context"]), ("catalog", &["Catalog", "Context"]), ("service", &["Service"])];

/// A name that a module uses. Modules are written as `operation/heads/merge`.
pub(super) struct Use {
    pub(super) user: String,
    pub(super) name: String,
    /// One of these defines it.
    pub(super) modules: Vec<String>,
}

struct Method {
    module: String,
    /// Empty for the method of a trait, which needs an import.
    owner: String,
    arguments: usize,
    is_private: bool,
}

struct Call {
    module: String,
    name: String,
    receiver: Receiver,
}

enum Receiver {
    Known(String),
    Unknown { arguments: usize },
}

#[derive(Default)]
struct Finder {
    folders: Vec<String>,
    module: Vec<String>,
    /// The type of `self`.
    owner: String,
    /// The path behind each name that the crate's root exports.
    exports: BTreeMap<String, String>,
    /// Each module with a path that it names, from the crate's root.
    paths: Vec<(String, String)>,
    methods: BTreeMap<String, Vec<Method>>,
    /// The modules that define a struct or an enum of each name.
    types: BTreeMap<String, Vec<String>>,
    calls: Vec<Call>,
}

/// Finds the uses in a crate, given the source of each module. The root is `lib`. Tests may use everything, and are left out.
pub(super) fn uses(sources: &BTreeMap<String, String>, folders: &[String]) -> Vec<Use> {
    let mut finder = Finder { folders: folders.to_vec(), ..Finder::default() };
    for (module, source) in sources {
        finder.module = module.split('/').map(str::to_owned).collect();
        finder.visit_file(&syn::parse_file(source).unwrap());
    }
    let by_path = finder.paths.iter().map(|(user, path)| {
        let export = path.split('/').next().and_then(|name| finder.exports.get(name));
        Use {
            user: user.clone(),
            name: path.replace('/', "::"),
            modules: vec![export.unwrap_or(path).clone()],
        }
    });
    by_path.chain(finder.calls.iter().filter_map(|call| finder.resolve(call))).collect()
}

/// Returns whether a module is `outer`, or inside it.
pub(super) fn is_within(module: &str, outer: &str) -> bool {
    format!("{module}/").starts_with(&format!("{outer}/"))
}

impl Finder {
    fn resolve(&self, call: &Call) -> Option<Use> {
        let mut methods: Vec<&Method> = self.methods.get(&call.name)?.iter().collect();
        methods.retain(|method| !method.is_private || is_within(&call.module, &method.module));
        let types_of =
            |owner: &str| RECEIVERS.iter().map(|(_, types)| *types).find(|types| types[0] == owner);
        match &call.receiver {
            Receiver::Known(owner) => {
                let types = types_of(owner).unwrap_or_default();
                methods.retain(|method| method.owner == *owner || types.contains(&method.owner.as_str()));
            }
            Receiver::Unknown { arguments } => methods.retain(|method| method.arguments == *arguments),
        }
        // A method in the folder of its type is reached only through a path to that type.
        methods.iter().find(|method| self.is_apart_from_its_type(method))?;
        let modules = methods.iter().map(|method| method.module.clone()).collect();
        Some(Use { user: call.module.clone(), name: format!("{}()", call.name), modules })
    }

    fn is_apart_from_its_type(&self, method: &Method) -> bool {
        let homes = self.types.get(&method.owner);
        let folder_of = |module: &str| self.folders.iter().find(|folder| is_within(module, folder));
        homes.is_some_and(|homes| homes.iter().all(|home| folder_of(home) != folder_of(&method.module)))
    }

    fn note_path(&mut self, path: &[String]) {
        let supers = path.iter().take_while(|name| *name == "super").count();
        let from_root = match path.first().map(String::as_str) {
            Some("crate") => path[1..].to_vec(),
            Some("super") => {
                [&self.module[..self.module.len().saturating_sub(supers)], &path[supers..]].concat()
            }
            _ => return,
        };
        self.paths.push((self.module.join("/"), from_root.join("/")));
    }

    fn note_tree(&mut self, before: &[String], tree: &UseTree) {
        let with = |name: &dyn ToString| [before, &[name.to_string()]].concat();
        match tree {
            UseTree::Path(path) => self.note_tree(&with(&path.ident), &path.tree),
            UseTree::Name(name) if self.module == ["lib"] => {
                self.exports.insert(name.ident.to_string(), before.join("/"));
            }
            UseTree::Name(name) => self.note_path(&with(&name.ident)),
            UseTree::Rename(rename) => self.note_path(&with(&rename.ident)),
            UseTree::Group(group) => group.items.iter().for_each(|tree| self.note_tree(before, tree)),
            UseTree::Glob(_) => self.note_path(before),
        }
    }

    fn note_call(&mut self, name: String, receiver: Receiver) {
        self.calls.push(Call { module: self.module.join("/"), name, receiver });
    }

    fn type_of(&self, receiver: &Expr) -> Option<String> {
        let name = match receiver {
            Expr::Path(path) => path.path.get_ident()?,
            Expr::Field(syn::ExprField { member: Member::Named(name), .. }) => name,
            Expr::MethodCall(call) => &call.method,
            _ => return None,
        };
        if name == "self" {
            return Some(self.owner.clone());
        }
        RECEIVERS.iter().find(|(usual, _)| name == usual).map(|(_, types)| types[0].to_owned())
    }

    /// Visits whatever reads as an expression in the input of a macro.
    fn visit_tokens(&mut self, input: ParseStream<'_>) -> syn::Result<()> {
        while !input.is_empty() {
            if input.fork().parse::<Expr>().is_ok() {
                self.visit_expr(&input.parse()?);
                continue;
            }
            if let Some((inside, ..)) = input.cursor().any_group() {
                (|inside: ParseStream<'_>| self.visit_tokens(inside)).parse2(inside.token_stream())?;
            }
            input.step(|cursor| Ok(cursor.token_tree().unwrap()))?;
        }
        Ok(())
    }
}

impl Visit<'_> for Finder {
    fn visit_item_mod(&mut self, item: &ItemMod) {
        if item.ident != "tests" {
            self.module.push(item.ident.to_string());
            visit::visit_item_mod(self, item);
            self.module.pop();
        }
    }

    fn visit_item(&mut self, item: &Item) {
        if let Item::Struct(syn::ItemStruct { ident, .. }) | Item::Enum(syn::ItemEnum { ident, .. }) = item {
            self.types.entry(ident.to_string()).or_default().push(self.module.join("/"));
        }
        visit::visit_item(self, item);
    }

    fn visit_item_use(&mut self, item: &ItemUse) {
        self.note_tree(&[], &item.tree);
    }

    fn visit_item_impl(&mut self, item: &ItemImpl) {
        let owner = match &*item.self_ty {
            Type::Path(path) => path.path.segments.last().unwrap().ident.to_string(),
            _ => String::new(),
        };
        for member in &item.items {
            let ImplItem::Fn(function) = member else { continue };
            self.methods.entry(function.sig.ident.to_string()).or_default().push(Method {
                module: self.module.join("/"),
                owner: if item.trait_.is_none() { owner.clone() } else { String::new() },
                arguments: function.sig.inputs.len().saturating_sub(1),
                is_private: item.trait_.is_none() && matches!(function.vis, Visibility::Inherited),
            });
        }
        let outer = std::mem::replace(&mut self.owner, owner);
        visit::visit_item_impl(self, item);
        self.owner = outer;
    }

    fn visit_trait_item_fn(&mut self, function: &syn::TraitItemFn) {
        self.methods.entry(function.sig.ident.to_string()).or_default().push(Method {
            module: self.module.join("/"),
            owner: String::new(),
            arguments: function.sig.inputs.len().saturating_sub(1),
            is_private: false,
        });
        visit::visit_trait_item_fn(self, function);
    }

    fn visit_path(&mut self, path: &syn::Path) {
        let names: Vec<String> = path.segments.iter().map(|segment| segment.ident.to_string()).collect();
        self.note_path(&names);
        if let [.., owner, name] = &names[..] {
            let owner = if owner == "Self" { &self.owner } else { owner };
            self.note_call(name.clone(), Receiver::Known(owner.clone()));
        }
        visit::visit_path(self, path);
    }

    fn visit_expr_method_call(&mut self, call: &ExprMethodCall) {
        let unknown = Receiver::Unknown { arguments: call.args.len() };
        self.note_call(
            call.method.to_string(),
            self.type_of(&call.receiver).map_or(unknown, Receiver::Known),
        );
        visit::visit_expr_method_call(self, call);
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        // An error only says that some tokens were no expression.
        let _ = call.parse_body_with(|input: ParseStream<'_>| self.visit_tokens(input));
        visit::visit_macro(self, call);
    }
}
