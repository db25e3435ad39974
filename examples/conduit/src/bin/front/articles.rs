//! The routes of articles, comments and tags.

use axum::{
    Json,
    extract::{Path, Query},
    http::StatusCode,
    response::IntoResponse,
};
use conduit::api::{ArticleChanges, Draft, Filter, Id, Window};
use serde::Deserialize;
use serde_json::json;

use crate::{
    Reply, Service,
    extract::{Token, Wrapped},
    failure::Failure,
};

#[derive(Deserialize)]
pub(crate) struct NewComment {
    body: String,
}

pub(crate) async fn list(
    service: Service,
    Token(token): Token,
    Query(filter): Query<Filter>,
    Query(window): Query<Window>,
) -> Reply {
    let page = service.call(async move |node| node.list_articles(Some(&token), filter, window).await).await?;
    Ok(Json(json!(page)))
}

pub(crate) async fn feed(service: Service, Token(token): Token, Query(window): Query<Window>) -> Reply {
    let page = service.call(async move |node| node.feed(&token, window).await).await?;
    Ok(Json(json!(page)))
}

pub(crate) async fn tags(service: Service) -> Reply {
    let tags = service.call(async |node| node.tags().await).await?;
    Ok(Json(json!({"tags": tags})))
}

pub(crate) async fn create(
    service: Service,
    Token(token): Token,
    Json(body): Json<Wrapped<Draft>>,
) -> Result<impl IntoResponse, Failure> {
    let article = service.call(async move |node| node.create_article(&token, body.content).await).await?;
    Ok((StatusCode::CREATED, Json(json!({"article": article}))))
}

pub(crate) async fn get(service: Service, Token(token): Token, Path(slug): Path<String>) -> Reply {
    let article = service.call(async move |node| node.article(Some(&token), &slug).await).await?;
    Ok(Json(json!({"article": article})))
}

pub(crate) async fn update(
    service: Service,
    Token(token): Token,
    Path(slug): Path<String>,
    Json(body): Json<Wrapped<ArticleChanges>>,
) -> Reply {
    let article =
        service.call(async move |node| node.update_article(&token, &slug, body.content).await).await?;
    Ok(Json(json!({"article": article})))
}

pub(crate) async fn delete(service: Service, Token(token): Token, Path(slug): Path<String>) -> Reply {
    service.call(async move |node| node.delete_article(&token, &slug).await).await?;
    Ok(Json(json!({})))
}

pub(crate) async fn favorite<const FAVORITED: bool>(
    service: Service,
    Token(token): Token,
    Path(slug): Path<String>,
) -> Reply {
    let article = service.call(async move |node| node.favorite(&token, &slug, FAVORITED).await).await?;
    Ok(Json(json!({"article": article})))
}

pub(crate) async fn comments(service: Service, Token(token): Token, Path(slug): Path<String>) -> Reply {
    let comments = service.call(async move |node| node.list_comments(Some(&token), &slug).await).await?;
    Ok(Json(json!({"comments": comments})))
}

pub(crate) async fn add_comment(
    service: Service,
    Token(token): Token,
    Path(slug): Path<String>,
    Json(body): Json<Wrapped<NewComment>>,
) -> Reply {
    let text = body.content.body;

    let comment = service.call(async move |node| node.add_comment(&token, &slug, text).await).await?;
    Ok(Json(json!({"comment": comment})))
}

pub(crate) async fn delete_comment(
    service: Service,
    Token(token): Token,
    Path((slug, id)): Path<(String, Id)>,
) -> Reply {
    service.call(async move |node| node.delete_comment(&token, &slug, id).await).await?;
    Ok(Json(json!({})))
}
