//! Snapshots of the expansion, in `tests/snapshots`. `UPDATE_EXPECT=1` updates them.

use expect_test::expect_file;
use proc_macro2::TokenStream;
use quote::ToTokens;

use crate::model::Block;

/// Expands an impl, and returns the generated items as formatted code.
fn expand(source: &str) -> String {
    expand_with("", source)
}

/// Like [`expand`], with arguments of the attribute.
fn expand_with(arguments: &str, source: &str) -> String {
    let parse = |text: &str| text.parse::<TokenStream>().expect("the source is Rust");
    let (tokens, errors) = crate::expand::block(Block::Node, parse(arguments), parse(source));
    assert!(errors.is_empty(), "{}", errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"));
    let file: syn::File = syn::parse2(tokens).expect("the expansion is Rust");
    let generated = syn::File { items: file.items.into_iter().skip(1).collect(), ..file };
    prettyplease::unparse(&generated)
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
    let options = r#"durable(sold, items(rename = "stock")), rename_all = "camelCase""#;
    expect_file!["../tests/snapshots/durable.out.rs"].assert_eq(&expand_with(options, source));
}

#[test]
fn snapshot_of_an_atomic_node() {
    let source = include_str!("../tests/snapshots/atomic.in.rs");
    let options = "atomic, version = 2, durable(leases(on_due = expire))";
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

    let (mut tokens, errors) = crate::expand::protocol(TokenStream::new(), declared);
    let (implementation, further_errors) =
        crate::expand::block(Block::Handlers, TokenStream::new(), implemented);
    assert!(errors.is_empty() && further_errors.is_empty());

    tokens.extend(implementation);
    expect_file!["../tests/snapshots/protocol.out.rs"]
        .assert_eq(&prettyplease::unparse(&syn::parse2(tokens).unwrap()));
}

#[test]
fn snapshot_of_every_annotation() {
    let source = include_str!("../tests/snapshots/everything.in.rs");
    expect_file!["../tests/snapshots/everything.out.rs"].assert_eq(&expand(source));
}

#[test]
fn an_unfinished_handler_does_not_affect_the_others() {
    for unfinished in [
        "#[rpc]",
        "#[rpc] fn",
        "#[rpc] fn add",
        "#[rpc] fn add(&self, value)",
        "#[rpc] fn add(&self, value: ) {}",
        "#[rpc] fn add(&self, value: u64) ->",
        "#[rpc] fn add(&self, value: u64) -> Result< {}",
        "#[rpc(re)] fn add(&self) {}",
        "#[rpc(reply(value))] fn add(&self)",
    ] {
        let source = format!(
            "impl Register {{
                #[rpc(reply(value))] fn read(&self) -> u64 {{ self.value }}
                {unfinished}
                #[message] fn gossip(&mut self, value: u64) {{ self.value = value; }}
            }}"
        );
        let (tokens, errors) = crate::expand::block(Block::Node, TokenStream::new(), source.parse().unwrap());
        assert!(!errors.is_empty(), "{unfinished}");
        let text = tokens.to_string();
        for item in ["pub fn read (& self", "pub fn gossip (& self", "Node for Register"] {
            assert!(text.contains(item), "{unfinished}: no `{item}`");
        }
    }
}

/// The body is what editors complete most.
#[test]
fn an_unfinished_body_is_no_error_of_the_macro() {
    let source = "impl Register { #[rpc] fn write(&mut self, value: u64) { self. } }";
    let (tokens, errors) = crate::expand::block(Block::Node, TokenStream::new(), source.parse().unwrap());
    assert!(errors.is_empty());
    assert!(tokens.to_string().contains("{ self . }"));
}
