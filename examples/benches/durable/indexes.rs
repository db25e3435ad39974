//! Creates articles under declared indexes, and under indexes that the handler keeps in maps of their own.

#![allow(clippy::trivially_copy_pass_by_ref, reason = "an index takes `&K` and `&V`")]

use maelstrom::{DurableMap, index::Indexed, storage::Batch};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{atomic::line, disk, micros, print_rounds, start};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Article {
    slug: String,
    author: u64,
    tags: Vec<String>,
    body: String,
}

impl Article {
    fn slug(_: &u64, article: &Self) -> [String; 1] {
        [article.slug.clone()]
    }

    fn author(_: &u64, article: &Self) -> [u64; 1] {
        [article.author]
    }

    fn tags(_: &u64, article: &Self) -> Vec<String> {
        article.tags.clone()
    }
}

#[derive(Default)]
struct Declared {
    articles: DurableMap<u64, Article>,
}

#[maelstrom::node(atomic, durable(articles(index(Article::slug, Article::author, Article::tags))))]
impl Declared {
    #[rpc]
    fn create(&mut self, id: u64, article: Article) {
        assert!(self.articles.by(Article::slug).first(&article.slug).is_none());

        self.articles.insert(id, article);
    }
}

#[derive(Default)]
struct Handwritten {
    articles: DurableMap<u64, Article>,
    slugs: DurableMap<String, u64>,
    authors: DurableMap<(u64, u64), ()>,
    tags: DurableMap<(String, u64), ()>,
}

#[maelstrom::node(atomic, durable(articles, slugs, authors, tags))]
impl Handwritten {
    #[rpc]
    fn create(&mut self, id: u64, article: Article) {
        assert!(self.slugs.insert(article.slug.clone(), id).is_none());

        self.authors.insert((article.author, id), ());
        self.tags.extend(article.tags.iter().map(|tag| ((tag.clone(), id), ())));
        self.articles.insert(id, article);
    }
}

pub(crate) fn compare(requests: u32) {
    let mut declared = start::<Declared>(disk(0));
    let mut handwritten = start::<Handwritten>(disk(0));
    let mut all_lines = (0..).map(request);

    let has_writes = |writes: &Batch| !writes.is_empty();

    print_rounds("creating an article under three indexes", "the handwritten node", || {
        let lines: Vec<String> = all_lines.by_ref().take(requests as usize).collect();
        (micros(&mut declared, &lines, has_writes), micros(&mut handwritten, &lines, has_writes))
    });
}

fn request(id: u64) -> String {
    let tags = [7, 101, 997].map(|count| format!("tag {}", id % count)).into();
    let slug = format!("title-{}-{id}", id % 613);
    let article = Article { slug, author: id % 1_000, tags, body: "text ".repeat(100) };

    line(json!({"type": "create", "id": id, "article": article}))
}
