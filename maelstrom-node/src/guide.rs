//! Guides to this crate. Start with [`first_node`].

#[allow(clippy::test_attr_in_doctest)] // It shows how to write a test.
#[doc = include_str!("../docs/guide/first_node.md")]
pub mod first_node {}

#[doc = include_str!("../docs/guide/replies.md")]
pub mod replies {}

#[doc = include_str!("../docs/guide/storage.md")]
pub mod storage {}

#[doc = include_str!("../docs/guide/time.md")]
pub mod time {}

#[doc = include_str!("../docs/guide/async_handlers.md")]
pub mod async_handlers {}

#[doc = include_str!("../docs/guide/parts.md")]
pub mod parts {}

#[doc = include_str!("../docs/guide/wire.md")]
pub mod wire {}

#[doc = include_str!("../docs/guide/logging.md")]
pub mod logging {}

#[doc = include_str!("../docs/guide/service.md")]
pub mod service {}
