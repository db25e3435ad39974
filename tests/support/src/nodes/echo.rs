//! A node for the workload `echo`.

use std::{cell::RefCell, future, time::Duration};

use maelstrom::Context;

/// How an [`Echoer`] replies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replies {
    /// With the right text, at once.
    AtOnce,
    /// With the right text, after this time.
    After(Duration),
    /// With the right text at n0, and never at another node.
    OnlyAtFirstNode,
    /// Never: it keeps sleeping for no time.
    NeverButSpins,
    /// With a text that no client has sent.
    WithWrongText,
    /// To its thirteenth request with the text of the twelfth, and to the others rightly.
    OnceWithPreviousText,
    /// From a cache whose key is the length of the text.
    FromCacheByLength,
}

pub struct Echoer {
    replies: Replies,
    /// The texts of all requests so far.
    texts: RefCell<Vec<String>>,
}

#[maelstrom::node]
impl Echoer {
    #[init]
    fn new(replies: Replies) -> Self {
        Self { replies, texts: RefCell::default() }
    }

    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        match self.replies {
            Replies::After(delay) => ctx.sleep(delay).await,
            Replies::OnlyAtFirstNode if ctx.id() != "n0" => future::pending().await,
            Replies::NeverButSpins => loop {
                ctx.sleep(Duration::ZERO).await;
            },
            _ => {}
        }

        self.text_for(echo)
    }
}

impl Echoer {
    fn text_for(&self, echo: String) -> String {
        let mut texts = self.texts.borrow_mut();
        texts.push(echo.clone());

        match self.replies {
            Replies::WithWrongText => format!("{echo}?"),
            Replies::OnceWithPreviousText if texts.len() == 13 => texts[11].clone(),
            Replies::FromCacheByLength => texts.iter().find(|text| text.len() == echo.len()).unwrap().clone(),
            _ => echo,
        }
    }
}
