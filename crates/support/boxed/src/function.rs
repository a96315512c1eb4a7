//! The rewriting of one function.

use quote::{format_ident, quote};
use syn::visit::Visit;
use syn::visit_mut::VisitMut;
use syn::{Block, Error, FnArg, Lifetime, Pat, ReceiverKind, ReturnType, Signature, Stmt, Type, parse_quote};

/// Boxes the future of an `async fn`, and leaves any other function as it is.
pub(crate) fn rewrite(signature: &mut Signature, body: Option<&mut Block>) -> syn::Result<()> {
    if signature.asyncness.take().is_none() {
        return Ok(());
    }
    if let Some(parameter) = signature.generics.type_params().next() {
        return Err(Error::new_spanned(parameter, "#[boxed] does not take generic functions"));
    }
    let output: Type = match &signature.output {
        ReturnType::Default => parse_quote!(()),
        ReturnType::Type(_, output) => (**output).clone(),
    };
    name_lifetimes(signature);
    signature.output = parse_quote! {
        -> ::std::pin::Pin<::std::boxed::Box<dyn ::std::future::Future<Output = #output> + ::std::marker::Send + 'boxed>>
    };
    let Some(body) = body else { return Ok(()) };
    let captures: Vec<Stmt> = signature.inputs.iter_mut().enumerate().flat_map(capture).collect();
    // An async block takes its type from its first `return`. Later results are then coerced, as in a function.
    let typed = (!is_opaque(&output)).then(|| {
        quote!(if let ::std::option::Option::Some(never) = ::std::option::Option::None::<#output> { return never; })
    });
    let statements = &body.stmts;
    body.stmts = parse_quote!(::std::boxed::Box::pin(async move { #typed #(#captures)* #(#statements)* }));
    Ok(())
}

/// Makes all that the arguments borrow outlive `'boxed`, with bounds only where a lifetime cannot be replaced.
fn name_lifetimes(signature: &mut Signature) {
    for named in signature.generics.lifetimes_mut() {
        named.bounds.push(parse_quote!('boxed));
    }
    signature.generics.params.insert(0, parse_quote!('boxed));
    for argument in &mut signature.inputs {
        match argument {
            FnArg::Typed(argument) => Elided.visit_type_mut(&mut argument.ty),
            FnArg::Receiver(receiver) => match &mut receiver.kind {
                ReceiverKind::Reference(_, lifetime, _) => name(lifetime),
                ReceiverKind::Typed(_, receiver) => Elided.visit_type_mut(receiver),
                _ => signature.generics.make_where_clause().predicates.push(parse_quote!(Self: 'boxed)),
            },
        }
    }
}

fn name(lifetime: &mut Option<Lifetime>) {
    Elided.visit_lifetime_mut(lifetime.get_or_insert_with(|| parse_quote!('_)));
}

/// Replaces elided lifetimes by `'boxed`.
struct Elided;

impl VisitMut for Elided {
    // What is behind a reference outlives it, and may be invariant, so it keeps its own lifetimes.
    fn visit_type_reference_mut(&mut self, reference: &mut syn::TypeReference) {
        name(&mut reference.lifetime);
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "_" {
            *lifetime = parse_quote!('boxed);
        }
    }

    // In `Fn(&T)` and `fn(&T)`, the lifetime is that of each call.
    fn visit_parenthesized_generic_arguments_mut(&mut self, _: &mut syn::ParenthesizedGenericArguments) {}
    fn visit_type_fn_ptr_mut(&mut self, _: &mut syn::TypeFnPtr) {}
}

/// Returns statements that move a whole argument into the future. An unused guard then lives as long as in an `async fn`.
fn capture((index, argument): (usize, &mut FnArg)) -> Vec<Stmt> {
    let argument = match argument {
        FnArg::Receiver(syn::Receiver { self_token, .. }) => return parse_quote!(let _ = &#self_token;),
        FnArg::Typed(argument) => argument,
    };
    let name = match &*argument.pat {
        Pat::Ident(pattern) => pattern.ident.clone(),
        _ => format_ident!("__argument{index}"),
    };
    match std::mem::replace(&mut *argument.pat, parse_quote!(#name)) {
        pattern @ Pat::Ident(_) => parse_quote!(let #pattern = #name;),
        pattern => parse_quote!(let #name = #name; let #pattern = #name;),
    }
}

/// Returns whether a type contains `impl Trait`, which cannot be written in a body.
fn is_opaque(output: &Type) -> bool {
    struct Search(bool);
    impl Visit<'_> for Search {
        fn visit_type_impl_trait(&mut self, _: &syn::TypeImplTrait) {
            self.0 = true;
        }
    }
    let mut search = Search(false);
    search.visit_type(output);
    search.0
}
