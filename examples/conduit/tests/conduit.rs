//! The derived tests of Conduit, and a test of the contents of replies, which derived tests can't check.

use conduit::{
    Conduit,
    api::{Draft, Filter, Refusal, UserChanges, Window},
};
use maelstrom::{CallError, testing::TestNode};
use maelstrom_replicated::Replicated;
use maelstrom_workbench::Simulation;

#[test]
fn the_site_is_sound() {
    Simulation::<Conduit>::derived().find(200).assert_valid();
    Simulation::<Replicated<Conduit>>::derived().find(3).assert_valid();
}

#[test]
fn users_see_and_change_only_what_they_should() -> Result<(), CallError<Refusal>> {
    TestNode::<Conduit>::new("n1", ["n1"]).run(async |node| {
        let ada = node.register("ada@example.org".into(), "ada".into(), "hash".into()).await?.token;
        let bob = node.register("bob@example.org".into(), "bob".into(), "hash".into()).await?.token;

        for (token, title, tag) in
            [(&ada, "A", "tea"), (&ada, "B", "rust"), (&bob, "C", "tea"), (&ada, "D", "tea")]
        {
            let draft = Draft {
                title: title.into(),
                description: String::new(),
                body: "…".into(),
                tag_list: vec![tag.into()],
            };
            node.create_article(token, draft).await?;
        }

        let filter = Filter { tag: Some("tea".into()), author: Some("ada".into()), favorited: None };
        let page = node.list_articles(None, filter, Window::default()).await?;
        assert!(page.articles.iter().map(|article| &article.title).eq(["D", "A"]));

        let refused = node.delete_article(&bob, &page.articles[0].slug).await;
        assert!(matches!(refused, Err(CallError::Handler(Refusal::Forbidden))));

        let second = node.login("ada@example.org", "hash").await?.token;
        node.update_user(&second, UserChanges::default(), Some("new".into())).await?;
        assert!(matches!(node.current_user(&ada).await, Err(CallError::Handler(Refusal::Unauthorized))));
        Ok(())
    })
}
