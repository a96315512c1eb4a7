//! An attribute that makes `async fn` return a boxed future, which shortens builds in two ways.
//!
//! * The body of a plain `async fn` is compiled, and proved `Send`, in every crate that awaits it. A boxed one is
//!   compiled once, in its own crate.
//! * `#[async_trait]` boxes too, but its signatures have bounds between lifetimes. Under those, rustc does not reuse
//!   its proofs of `Send` and `Sync`, and repeats them for each method. Here all arguments share one lifetime.

mod function;

use proc_macro::TokenStream;
use quote::ToTokens;
use syn::{Error, ImplItem, Item, TraitItem, parse_macro_input};

/// Turns `async fn f(&self, key: &Key) -> T` into `fn f<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, T>`.
///
/// On a trait or an `impl` block, it applies to each `async fn` inside. A result that borrows must name its lifetime,
/// and a type that hides one must show it, as in `View<'_>`. Functions that are generic over types are refused, because
/// their callers compile them anyway.
#[proc_macro_attribute]
pub fn boxed(arguments: TokenStream, item: TokenStream) -> TokenStream {
    parse_macro_input!(arguments as syn::parse::Nothing);
    let mut item = parse_macro_input!(item as Item);
    let rewritten = match &mut item {
        Item::Fn(item) if item.sig.asyncness.is_some() => {
            function::rewrite(&mut item.sig, Some(&mut item.block))
        }
        Item::Impl(item) => item.items.iter_mut().try_for_each(|item| match item {
            ImplItem::Fn(method) => function::rewrite(&mut method.sig, Some(&mut method.block)),
            _ => Ok(()),
        }),
        Item::Trait(item) => item.items.iter_mut().try_for_each(|item| match item {
            TraitItem::Fn(method) => function::rewrite(&mut method.sig, method.default.as_mut()),
            _ => Ok(()),
        }),
        other => Err(Error::new_spanned(other, "#[boxed] applies to an async fn, a trait or an impl block")),
    };
    rewritten.map_or_else(Error::into_compile_error, |()| item.into_token_stream()).into()
}
