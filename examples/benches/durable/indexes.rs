//! Creates articles under declared indexes, and under indexes that the handler keeps in maps of their own.

#![allow(clippy::trivially_copy_pass_by_ref, reason = "an index takes `&K` and `&V`")]

use std::time::Duration;

use maelstrom::{
    DurableMap, Node,
    engine::{Engine, Output},
    index::Indexed,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use test_support::measure::{median, own_cpu};

use crate::{ROUNDS, atomic::line, disk, start};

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

    let mut rounds = Vec::new();
    for _ in 0..ROUNDS {
        let lines: Vec<String> = all_lines.by_ref().take(requests as usize).collect();
        rounds.push((seconds(&mut declared, &lines), seconds(&mut handwritten, &lines)));
    }

    let ratio = median(rounds.iter().map(|(declared, handwritten)| declared / handwritten));
    let micros = median(rounds.iter().map(|(declared, _)| declared * 1e6 / f64::from(requests)));
    println!(
        "creating an article under three indexes: {micros:.2} µs, {ratio:.2} times the handwritten node"
    );
}

fn request(id: u64) -> String {
    let tags = [7, 101, 997].map(|count| format!("tag {}", id % count)).into();
    let slug = format!("title-{}-{id}", id % 613);
    let article = Article { slug, author: id % 1_000, tags, body: "text ".repeat(100) };

    line(json!({"type": "create", "id": id, "article": article}))
}

fn seconds<N: Node>(engine: &mut Engine<N>, lines: &[String]) -> f64 {
    let mut output = Output::default();

    let (time, ()) = own_cpu(|| {
        for line in lines {
            engine.receive_str(Duration::ZERO, line);
            engine.take_output(&mut output);
            assert!(!output.writes.is_empty());
        }
    });
    time.as_secs_f64()
}
