//! Parses the option `convert(1 = function, …)`, which names the migration to each version.

use proc_macro2::Ident;
use quote::ToTokens;
use syn::{
    LitInt, Path, Token,
    parse::{ParseStream, Result},
};

use crate::{errors::Errors, model::Migration};

/// Parses `1 = function`.
pub(super) fn migration(input: ParseStream<'_>) -> Result<Migration> {
    let span = input.span();
    let parse = || -> Result<Migration> {
        let literal: LitInt = input.parse()?;
        input.parse::<Token![=]>()?;

        Ok(Migration { version: literal.base10_parse()?, span, function: input.parse()? })
    };

    let migration = parse().ok().filter(|_| input.is_empty() || input.peek(Token![,]));
    migration.ok_or_else(|| {
        syn::Error::new(
            span,
            "expected a version and the name of the function that produces it: `1 = Self::to_cents`",
        )
    })
}

/// Returns the error for `convert` without a list. `input` is what follows that word.
pub(super) fn missing_list(word: &Ident, input: ParseStream<'_>) -> syn::Error {
    let function = input.parse::<Token![=]>().and_then(|_| input.parse::<Path>());
    let function =
        function.map_or("function".to_owned(), |path| path.to_token_stream().to_string().replace(' ', ""));

    let message = format!(
        "each migration needs the version that it produces: write `convert(1 = {function})` if it migrates version 0 to version 1\n\
         the function takes only the storage, and runs only on data of a lower version\n\
         for several versions, write one function for each: `convert(1 = first, 2 = second)`"
    );
    syn::Error::new(word.span(), message)
}

/// Sorts the migrations by version, and reports those that would never run or that share a version.
pub(super) fn checked(
    mut migrations: Vec<Migration>,
    node_version: u32,
    errors: &mut Errors,
) -> Vec<Migration> {
    migrations.sort_by_key(|migration| migration.version);
    let highest = migrations.last().map_or(0, |migration| migration.version);
    let mut previous = None;

    for &Migration { version, span, .. } in &migrations {
        let message = match version {
            0 => "no migration produces version 0, which is the first: name the version after the migration"
                .to_owned(),
            _ if previous.replace(version) == Some(version) => {
                format!(
                    "version {version} already has a migration: call both functions from one, or use another version"
                )
            }
            _ if version > node_version => {
                format!(
                    "this migration would never run, because the node has version {node_version}: write `version = {highest}`"
                )
            }
            _ => continue,
        };
        errors.add_result(Err(syn::Error::new(span, message)));
    }
    migrations
}
