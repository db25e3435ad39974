//! Snapshots of the expansion, in `tests/snapshots`. `UPDATE_EXPECT=1` updates them.

use expect_test::expect_file;
use proc_macro2::TokenStream;
use quote::{ToTokens, quote};

use crate::{model::Block, reader::Reader};

/// Expands an impl, and returns the generated items as formatted code.
fn expand(source: &str) -> String {
    expand_with("", source)
}

/// Like [`expand`], with arguments of the attribute.
fn expand_with(arguments: &str, source: &str) -> String {
    let parse = |text: &str| text.parse::<TokenStream>().expect("the source is Rust");
    let (tokens, errors) =
        crate::expand::block(Block::Node, Reader::Compiler, parse(arguments), parse(source));
    assert!(errors.is_empty(), "{}", errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"));
    let file: syn::File = syn::parse2(tokens).expect("the expansion is Rust");
    let generated = syn::File { items: file.items.into_iter().skip(1).collect(), ..file };
    prettyplease::unparse(&generated)
}

#[test]
fn the_readme_shows_parts_of_the_dispatch() {
    let readme = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../README.md"))
        .expect("it is in a clone");
    let (_, readme) = readme.split_once("## Declare a node").expect("the README has this heading");
    let between = |start: &str, end: &str| {
        let (_, rest) = readme.split_once(start).expect(start);
        rest.split_once(end).expect(end).0
    };
    // The formatter breaks lines, and adds commas there.
    let squeezed = |code: &str| code.replace(|letter: char| letter.is_whitespace() || letter == ',', "");

    let generated = squeezed(&expand(between("#[maelstrom::node]", "fn main")));
    let shown = format!("match incoming {{{}", between("match incoming {", "```"));

    let mut rest = generated.as_str();
    for part in shown.split('…') {
        (_, rest) = rest.split_once(&squeezed(part)).expect(part);
    }
}

#[test]
fn snapshot_of_a_gossiping_node() {
    let source = include_str!("../tests/snapshots/broadcast.in.rs");
    expect_file!["../tests/snapshots/broadcast.out.rs"].assert_eq(&expand(source));
}

#[test]
fn snapshot_of_a_node_with_async_handlers() {
    let source = include_str!("../tests/snapshots/async_handlers.in.rs");
    expect_file!["../tests/snapshots/async_handlers.out.rs"].assert_eq(&expand(source));
}

#[test]
fn snapshot_of_a_node_with_handles() {
    let source = include_str!("../tests/snapshots/handles.in.rs");
    expect_file!["../tests/snapshots/handles.out.rs"].assert_eq(&expand(source));
}

#[test]
fn snapshot_of_a_node_with_durable_fields() {
    let source = include_str!("../tests/snapshots/durable.in.rs");
    let options = r#"not_atomic, durable(sold, items(rename = "stock")), rename_all = "camelCase""#;
    expect_file!["../tests/snapshots/durable.out.rs"].assert_eq(&expand_with(options, source));
}

#[test]
fn snapshot_of_an_atomic_node() {
    let source = include_str!("../tests/snapshots/atomic.in.rs");
    let options =
        "atomic, version = 2, convert(2 = Self::split_names, 1 = to_cents), durable(leases(on_due = expire))";
    expect_file!["../tests/snapshots/atomic.out.rs"].assert_eq(&expand_with(options, source));
}

#[test]
fn snapshot_of_a_node_with_parts() {
    let source = include_str!("../tests/snapshots/parts.in.rs");
    let parts = r#"parts(raft: Raft<Accounts> as "raft.", detector: Detector)"#;
    expect_file!["../tests/snapshots/parts.out.rs"].assert_eq(&expand_with(parts, source));
}

#[test]
fn snapshot_of_a_protocol_and_its_implementation() {
    let source: syn::File = syn::parse_str(include_str!("../tests/snapshots/protocol.in.rs")).unwrap();
    let [declared, implemented] = [0, 1].map(|index| source.items[index].to_token_stream());

    let (mut tokens, errors) =
        crate::expand::block(Block::Protocol, Reader::Compiler, TokenStream::new(), declared);
    let (implementation, further_errors) =
        crate::expand::block(Block::Handlers, Reader::Compiler, TokenStream::new(), implemented);
    assert!(errors.is_empty() && further_errors.is_empty());

    tokens.extend(implementation);
    expect_file!["../tests/snapshots/protocol.out.rs"]
        .assert_eq(&prettyplease::unparse(&syn::parse2(tokens).unwrap()));
}

/// The snapshot has the node's expansion, the module's, and what `link_modules` generates from both.
#[test]
fn snapshot_of_a_node_with_a_module() {
    let source: syn::File = syn::parse_str(include_str!("../tests/snapshots/modules.in.rs")).unwrap();
    let [node, module] = [0, 1].map(|index| source.items[index].to_token_stream());
    let options = quote!(handlers(election));

    let input = quote!({ #options } { #node } { [] #[doc = " Starts an election."] expire(term) });
    let expansions = [
        crate::expand::block(Block::Node, Reader::Compiler, options, node),
        crate::expand::block(Block::Handlers, Reader::Compiler, TokenStream::new(), module),
        crate::expand::link_modules(Reader::Compiler, input).unwrap(),
    ];
    assert!(expansions.iter().all(|(_, errors)| errors.is_empty()));

    let tokens = expansions.into_iter().map(|(tokens, _)| tokens).collect();
    expect_file!["../tests/snapshots/modules.out.rs"]
        .assert_eq(&prettyplease::unparse(&syn::parse2(tokens).unwrap()));
}

#[test]
fn snapshot_of_every_annotation() {
    let source = include_str!("../tests/snapshots/everything.in.rs");
    expect_file!["../tests/snapshots/everything.out.rs"].assert_eq(&expand(source));
}

/// `tests/editor` checks what rust-analyzer makes of this code.
#[test]
fn snapshot_of_what_only_an_editor_gets() {
    let source: syn::File = syn::parse_str(include_str!("../tests/snapshots/editor.in.rs")).unwrap();
    let blocks = [
        (Block::Protocol, ""),
        (Block::Node, "not_atomic, durable(sum(rename = \"total\")), async"),
        (Block::Handlers, ""),
    ];

    let mut items = Vec::new();
    for (item, (kind, options)) in source.items.iter().zip(blocks) {
        let [for_compiler, for_editor] = [Reader::Compiler, Reader::Editor].map(|reader| {
            let (tokens, errors) =
                crate::expand::block(kind, reader, options.parse().unwrap(), item.to_token_stream());
            assert!(errors.is_empty());
            syn::parse2::<syn::File>(tokens).unwrap().items
        });

        let for_compiler: Vec<String> =
            for_compiler.iter().map(|item| item.to_token_stream().to_string()).collect();
        items.extend(
            for_editor.into_iter().filter(|item| !for_compiler.contains(&item.to_token_stream().to_string())),
        );
    }

    expect_file!["../tests/snapshots/editor.out.rs"]
        .assert_eq(&prettyplease::unparse(&syn::File { items, ..source }));
}

/// Returns each prefix of a signature that ends before a space, with its open parentheses closed.
fn cuts(signature: &str) -> impl Iterator<Item = String> {
    signature.match_indices(' ').map(|(end, _)| {
        let begun = &signature[..end];
        let open = begun.matches('(').count() - begun.matches(')').count();
        format!("{begun}{}", ")".repeat(open))
    })
}

#[test]
fn an_unfinished_handler_causes_no_error_and_does_not_affect_the_others() {
    let signature = "#[rpc] pub async fn add < 'm > ( ctx : & Context < Self > , #[field(default)] to : Vec < ( u8 , u8 ) > ) \
                     -> maelstrom :: Result < ( ) > where Self : Sized ";
    let mut checked = 0;

    for cut in cuts(signature).flat_map(|cut| [format!("{cut} {{}}"), cut]) {
        // Skip prefixes that are valid items or don't look like a method: the macro may rightly report errors
        // for them.
        if syn::parse_str::<syn::ImplItem>(&cut).is_ok() || !cut.contains("fn") && !cut.contains('{') {
            continue;
        }

        for next in ["", "fn helper() {}", "pub fn helper() {}", "#[event] fn helper() {}"] {
            let source = format!("impl Register {{ #[message] fn gossip(&mut self) {{}} {cut} {next} }}");

            for reader in [Reader::Compiler, Reader::Editor] {
                let (tokens, errors) =
                    crate::expand::block(Block::Node, reader, TokenStream::new(), source.parse().unwrap());
                assert!(
                    errors.is_empty(),
                    "{source}: {errors:?}",
                    errors = errors.iter().map(ToString::to_string).collect::<Vec<_>>()
                );

                let file = syn::parse2(tokens).unwrap_or_else(|error| panic!("{source}: {error}"));
                let text = prettyplease::unparse(&file);
                for item in ["pub fn gossip(&self", "Node for Register", "UNREADABLE"] {
                    assert!(text.contains(item), "{source}: no `{item}`");
                }
                assert_eq!(text.contains("fn helper() {}"), !next.is_empty(), "{source}");
                assert_eq!(text.contains("pub fn add("), cut.contains("fn add"), "{source}");
                checked += 1;
            }
        }
    }
    assert!(checked > 400, "{checked}");
}

/// These constants could be mistaken for unfinished methods: the parser splits them at their braces, and they
/// contain `fn`.
#[test]
fn constants_stay_as_they_are() {
    for constant in [
        "const F: fn() = { f } as fn();",
        "const G: fn() -> X = if A { f } else { g };",
        "const H: Y<{ 1 }> = Y;",
    ] {
        let constant: TokenStream = constant.parse().unwrap();
        let source = quote!(impl Register { #constant #[message] fn gossip() {} });
        let (tokens, errors) =
            crate::expand::block(Block::Node, Reader::Compiler, TokenStream::new(), source);

        assert!(errors.is_empty());
        assert!(tokens.to_string().contains(&constant.to_string()), "{constant}");
        assert!(!tokens.to_string().contains("UNREADABLE"), "{constant}");
    }
}

#[test]
fn an_inner_attribute_expands_like_an_outer_one() {
    let blocks = [
        (Block::Node, "impl Register", "#[rpc] fn read(&self) {}"),
        (Block::Handlers, "impl Register", "#[rpc] fn read(&self) {}"),
        (Block::Handlers, "impl Readable for Register", "fn read(&self) {}"),
        (Block::Protocol, "trait Readable", "#[rpc] fn read(&self);"),
    ];

    for (kind, header, method) in blocks {
        let inner = format!("{header} {{ #![doc = \"A value.\"] #![allow(unused)] {method} }}");
        let outer = format!("#[doc = \"A value.\"] #[allow(unused)] {header} {{ {method} }}");

        for reader in [Reader::Compiler, Reader::Editor] {
            let [inner, outer] = [&inner, &outer].map(|source| {
                let (tokens, errors) =
                    crate::expand::block(kind, reader, TokenStream::new(), source.parse().unwrap());
                assert!(errors.is_empty(), "{source}");
                prettyplease::unparse(&syn::parse2(tokens).unwrap())
            });
            assert_eq!(inner, outer);
        }
    }
}

/// Editors request completions most often within a body, which is incomplete at that moment.
#[test]
fn an_unfinished_body_is_no_error_of_the_macro() {
    let source = "impl Register { #[rpc] fn write(&mut self, value: u64) { self. } }";
    let (tokens, errors) =
        crate::expand::block(Block::Node, Reader::Compiler, TokenStream::new(), source.parse().unwrap());
    assert!(errors.is_empty());
    assert!(tokens.to_string().contains("{ self . }"));
}
