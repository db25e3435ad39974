//! Code generation from the model. This phase cannot fail, because the model contains no errors.
//!
//! Generated code uses absolute paths, and none of its names can collide with a name of the user.

mod client;
mod coverage;
mod declared;
mod deserialize;
mod durable;
mod editor;
mod events;
mod fields;
mod gossip;
mod guards;
mod hooks;
mod implementation;
mod invariants;
mod modules;
mod node;
mod parameters;
mod parts;
mod payload;
mod protocol_trait;
mod protocols;
mod reply;
mod unknown_methods;

use proc_macro2::{Group, Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::Attribute;

use self::editor::navigation;
pub(crate) use self::modules::link::expand as link_modules;
use crate::{
    conditions,
    errors::Errors,
    mistakes,
    model::{Arg, Block, Callee, ChosenNames, Model, RelaxedLints},
    parse,
    reader::Reader,
    syntax::Impl,
    types,
};

/// Expands one of the three attributes. Returns the user's item without annotations, followed by the generated items, and the errors.
pub(crate) fn block(
    kind: Block,
    reader: Reader,
    options: TokenStream,
    item: TokenStream,
) -> (TokenStream, Vec<syn::Error>) {
    let mut errors = Errors::default();
    let arguments = parse::arguments(kind, reader, options.clone(), &mut errors);

    let mut tokens = match reader {
        Reader::Compiler => TokenStream::new(),
        Reader::Editor => editor::annotations::expand(kind, &arguments.krate, &options, &item),
    };
    tokens.extend(match kind {
        Block::Node | Block::Handlers => impl_block(arguments, &options, item, &mut errors),
        Block::Protocol => protocol(arguments, item, &mut errors),
    });
    (tokens, errors.into_vec())
}

/// Expands an impl block. `options` are the attribute's arguments as the user wrote them.
fn impl_block(
    mut arguments: parse::Arguments,
    options: &TokenStream,
    item: TokenStream,
    errors: &mut Errors,
) -> TokenStream {
    let mut block = match Impl::parse(item.clone(), arguments.reader) {
        Ok(block) => block,
        Err(error) => {
            errors.add_result(Err(not_an_impl(&item).unwrap_or(error)));
            return item;
        }
    };

    let krate = &arguments.krate;
    let name = if arguments.block == Block::Node { quote!(node) } else { quote!(handlers) };
    if let Some(blocks) = conditions::split(&block, &quote!(#krate::#name), options) {
        // The next expansion reports the errors.
        *errors = Errors::default();
        return blocks;
    }

    parse::annotate_callbacks(&mut block, krate);

    if arguments.block == Block::Handlers && block.header.trait_.is_some() {
        return implemented_protocol(block, arguments, &item, errors);
    }

    arguments.take_derives(&mut block.header.attrs, errors);
    let model = parse::model(&block, arguments, errors);
    let unfinished = guards::unfinished(&block);

    let model = model.map(|model| (Names::new(&model, &item), model));

    // An editor shows the compiler's errors too, and completes only the tokens that stay.
    let mut cleaned = block.clone();
    if let Some((names, model)) = model.as_ref().filter(|(_, model)| model.reader == Reader::Compiler) {
        let advise = |calls: &[_]| unknown_methods::expand(calls, model, names);
        mistakes::explain(&mut cleaned, model, &names.public_event, advise, errors);
    }
    parse::clean(&mut cleaned);
    let mut tokens = cleaned.into_tokens();

    if let Some((names, model)) = model {
        tokens.extend(guards::only_block_of_module(&names));

        // The messages and their dispatch come first, because readers of the expansion look for them first.
        tokens.extend(payload::expand(&model, &names));
        tokens.extend(node::expand(&model, &names));

        tokens.extend(deserialize::expand(&model, &names));
        tokens.extend(match model.block {
            Block::Handlers => modules::block::expand(&model, &names),
            _ if model.has_modules() => modules::link::invocation(&model, &names, options, &block),
            _ => events::expand(&model, &names, &events::ModuleVariants::default()),
        });
        tokens.extend(client::expand(&model, &names));
        tokens.extend(guards::expand(&model, &names));

        if model.reader == Reader::Editor {
            tokens.extend(navigation::events(&model, &names));
            tokens.extend(navigation::options(&model));
        }
    }
    tokens.extend(unfinished);
    tokens
}

/// Expands `#[maelstrom::protocol]` to the trait without its methods, followed by the generated items.
fn protocol(arguments: parse::Arguments, item: TokenStream, errors: &mut Errors) -> TokenStream {
    let Some((declared, mut block, model)) = parse::protocol(&item, arguments, errors) else { return item };
    let names = Names::new(&model, &item);
    parse::clean(&mut block);

    let mut tokens = protocol_trait::expand(&declared, &block, &model, &names);
    tokens.extend(payload::expand(&model, &names));
    tokens.extend(client::expand(&model, &names));
    tokens.extend(guards::unfinished(&block));
    tokens
}

/// Expands `impl Protocol for Node` to an inherent impl with the user's methods, and one of the trait.
fn implemented_protocol(
    mut block: Impl,
    arguments: parse::Arguments,
    item: &TokenStream,
    errors: &mut Errors,
) -> TokenStream {
    let parsed = parse::implementation(&block, arguments, errors);
    let unfinished = guards::unfinished(&block);
    parse::clean(&mut block);

    let mut tokens = match &parsed {
        Some((implementation, model)) if model.reader == Reader::Editor => {
            navigation::trait_impl(&block, implementation, model)
        }
        _ => TokenStream::new(),
    };

    parse::make_inherent(&mut block);
    tokens.extend(block.into_tokens());

    if let Some((implementation, model)) = parsed {
        tokens.extend(implementation::expand(&implementation, &model, &Names::new(&model, item)));
    }
    tokens.extend(unfinished);
    tokens
}

/// Returns the error for an item of another kind, or `None` for an invalid impl.
fn not_an_impl(item: &TokenStream) -> Option<syn::Error> {
    let other: syn::Item = syn::parse2(item.clone()).ok()?;
    let message = "expected the `impl` block with the handlers: `#[maelstrom::node] impl MyNode { … }`";
    (!matches!(other, syn::Item::Impl(_))).then(|| syn::Error::new(Span::call_site(), message))
}

/// The names of generated items, and names that do not conflict with the user's.
struct Names {
    payload: Ident,
    /// The type of the block's events in generated code. In a module, it is a hidden alias.
    event: Ident,
    /// The public name of the event type.
    public_event: Ident,
    client: Ident,
    /// A type for the path of another block of handlers.
    handlers: Ident,
    /// Local variables. Because of their hygiene they do not conflict with parameters of the same name.
    state: Ident,
    node: Ident,
    ctx: Ident,
    message: Ident,
    incoming: Ident,
    reply: Ident,
    serializer: Ident,
    written: Ident,
    hasher: Ident,
    request: Ident,
    dispatch: Ident,
    respond: Ident,
    returned: Ident,
    /// Type parameters of the client, and of the function that serializes a payload.
    recipients: Ident,
    format: Ident,
}

impl Names {
    fn new(model: &Model, block: &TokenStream) -> Self {
        let ChosenNames { payload, event, client, handlers } = &model.chosen_names;
        let generated = |chosen: &Option<Ident>, suffix| {
            chosen
                .clone()
                .unwrap_or_else(|| format_ident!("{}{suffix}", model.name, span = Span::call_site()))
        };
        let local = |name| Ident::new(name, Span::mixed_site());
        let (public_event, handlers) = (generated(event, "Event"), generated(handlers, "Handlers"));

        let mut names = Self {
            payload: generated(payload, "Payload"),
            event: public_event.clone(),
            public_event,
            client: generated(client, "Client"),
            handlers,
            state: local("state"),
            node: local("node"),
            ctx: local("ctx"),
            message: local("message"),
            incoming: local("incoming"),
            reply: local("reply"),
            serializer: local("serializer"),
            written: local("written"),
            hasher: local("hasher"),
            request: local("request"),
            dispatch: local("dispatch"),
            respond: local("respond"),
            returned: local("returned"),
            recipients: unused_name("To", block),
            format: unused_name("S", block),
        };
        if model.block == Block::Handlers {
            names.event = names.module_event();
        }
        names
    }

    /// Returns the name that each of the node's modules has for the struct with its client's methods.
    fn module_client(&self) -> Ident {
        format_ident!("{}Client", self.handlers, span = Span::call_site())
    }

    /// Returns the name of a module's own enum, which it uses unless the node has merged the module's events.
    fn separate_events(&self) -> Ident {
        format_ident!("{}Separate", self.module_event())
    }

    /// Returns the name that each of the node's modules has for the type of its events.
    fn module_event(&self) -> Ident {
        format_ident!("__{}Event", self.handlers, span = Span::call_site())
    }
}

/// Returns a name for a type parameter that does not occur in the user's block.
fn unused_name(name: &str, block: &TokenStream) -> Ident {
    let mut name = Ident::new(name, Span::call_site());
    while types::find_ident(block, |ident| *ident == name).is_some() {
        name = format_ident!("{name}_");
    }
    name
}

/// Returns the `allow` attributes for generated items. These items are public whatever the visibility of the node, which would
/// trigger lints.
fn allow_lints(model: &Model) -> TokenStream {
    let relaxed = relaxed_lints(model);
    quote! {
        #[allow(dead_code, deprecated, private_bounds, private_interfaces, unreachable_pub)]
        #[allow(clippy::all, clippy::pedantic)]
        #relaxed
    }
}

/// Returns an attribute that allows the lints that the user allows, since generated items repeat the user's
/// names and types.
fn relaxed_lints(model: &Model) -> Option<TokenStream> {
    let RelaxedLints { of_block, of_handlers } = &model.relaxed_lints;
    let lints: Vec<_> = of_block.iter().chain(of_handlers).collect();

    (!lints.is_empty()).then(|| quote!(#[allow(#(#lints),*)]))
}

fn doc(text: &str) -> TokenStream {
    let line = format!(" {text}");
    quote!(#[doc = #line])
}

/// Returns the doc comment of a generated type. An editor also shows the comment of the user's block there. For rustdoc, a link to `Self` in that
/// comment would break.
fn type_docs(text: &str, model: &Model) -> TokenStream {
    let about = doc(text);
    let of_block = model.docs.iter().filter(|_| model.reader == Reader::Editor);
    let gap = of_block.clone().next().map(|_| doc(""));

    quote!(#about #gap #(#of_block)*)
}

/// Returns a copy of a doc comment, or `text` if it is empty.
fn docs_or(docs: &[Attribute], text: &str) -> TokenStream {
    if docs.is_empty() { doc(text) } else { unlinted(quote!(#(#docs)*)) }
}

/// Marks a copy of the user's text as the macro's output, which rustdoc does not lint. A link in it may be valid only at the original.
///
/// An `allow` is not an alternative, because it is an error in a crate that forbids the lint.
fn unlinted(copy: TokenStream) -> TokenStream {
    let mark = |mut token: TokenTree| {
        let span = token.span().resolved_at(Span::call_site());
        if let TokenTree::Group(group) = &token {
            token = Group::new(group.delimiter(), unlinted(group.stream())).into();
        }

        // A name, such as `$crate`, has to resolve where the user wrote it.
        if !matches!(token, TokenTree::Ident(_)) {
            token.set_span(span);
        }
        token
    };
    copy.into_iter().map(mark).collect()
}

/// Marks a copy of the user's name for a field or a method as the macro's output. The user's `allow` of its spelling covers only the original.
fn unlinted_name(name: &Ident) -> Ident {
    let mut copy = name.clone();
    copy.set_span(name.span().resolved_at(Span::call_site()));
    copy
}

/// Returns the type of the node's state, which handlers share if an `async` one takes `&self`.
fn state_ty(model: &Model) -> TokenStream {
    if model.is_shared() { quote!(::std::rc::Rc<Self>) } else { quote!(Self) }
}

/// Returns the span for the error that only one of two blocks shares the node: this block's handler that
/// causes the sharing, or else `span`.
fn sharing_span(span: Span, model: &Model) -> Span {
    let handler = model.first_sharing.as_ref().filter(|first| *first != "async");
    model.reader.error_span(handler.map_or(span, Ident::span))
}

/// Generates the clone of the state for an `async` method that takes `&self`.
fn clone_state(callee: &Callee, names: &Names) -> Option<TokenStream> {
    let Names { state, node, .. } = names;
    callee.takes_self().then(|| quote!(let #node = ::std::rc::Rc::clone(#state);))
}

/// Generates the call of a method, awaited if it is `async`. The local context is a reference, or owned. `input` returns
/// the other arguments.
fn call(
    callee: &Callee,
    model: &Model,
    names: &Names,
    owns_context: bool,
    input: impl Fn(usize, Span) -> TokenStream,
) -> TokenStream {
    let Names { state, node, ctx, .. } = names;
    let krate = &model.krate;
    let arguments = callee.args.iter().map(|arg| match arg {
        Arg::Receiver if callee.is_async => quote!(&#node),
        Arg::Receiver => quote!(#state),
        Arg::Handle(span) => {
            let span = Span::call_site().located_at(*span);
            quote_spanned!(span=> &#krate::__private::handle(&#ctx))
        }
        Arg::Context(span, bare) => {
            let (reference, ctx) = (owns_context.then(|| quote_spanned!(*span=> &)), located(ctx, *span));
            let ctx = quote!(#reference #ctx);
            bare.as_ref().map_or_else(|| ctx.clone(), |path| guards::checked_context(&ctx, path, model))
        }
        Arg::Input(index, span) => input(*index, *span),
    });

    // If the method does not return the expected `Result`, rustc reports that at its return type.
    let span = callee.error.map_or_else(Span::call_site, |error| Span::call_site().located_at(error));
    let await_ = callee.is_async.then(|| quote_spanned!(span=> .await));
    let method = &callee.method;
    let call = quote_spanned!(span=> Self::#method(#(#arguments),*) #await_);

    let Some(error) = callee.error else { return call };
    fallible(&call, error, callee, model)
}

/// Generates the conversion of the error of a method's `Result`. rustc shows a mismatch at `span`.
fn fallible(result: &TokenStream, span: Span, callee: &Callee, model: &Model) -> TokenStream {
    let krate = &model.krate;
    let function = if callee.typed_error.is_some() { quote!(typed_fallible) } else { quote!(fallible) };
    let error = quote_spanned!(span=> _);

    // Require `()`, or a value that is hidden behind a type alias would be silently dropped.
    let value = if callee.returns_nothing { quote!(()) } else { quote!(_) };
    quote!(#krate::__private::#function::<#value, #error>(#result))
}

/// Like [`call`], but the generated code propagates the method's error to the enclosing function.
fn try_call(
    callee: &Callee,
    model: &Model,
    names: &Names,
    owns_context: bool,
    input: impl Fn(usize, Span) -> TokenStream,
) -> TokenStream {
    let call = call(callee, model, names, owns_context, input);
    let question_mark = callee.error.map(|_| quote!(?));
    quote!(#call #question_mark)
}

/// Returns the tokens with the given span, as if the user had written them there.
fn relocated(tokens: impl ToTokens, span: Span) -> TokenStream {
    let locate = |mut token: TokenTree| {
        // `$crate` resolves according to its span, so it has to keep it.
        if token.to_string() != "$crate" {
            token.set_span(span);
        }
        token
    };
    tokens.into_token_stream().into_iter().map(locate).collect()
}

/// Returns a local variable with the position of a parameter's type, where rustc then shows a mismatch.
fn located(local: &Ident, span: Span) -> TokenStream {
    let mut local = local.clone();
    local.set_span(local.span().located_at(span));
    quote!(#local)
}
