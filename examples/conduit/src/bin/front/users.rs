//! The routes of users and profiles.

use axum::{Json, extract::Path, http::StatusCode, response::IntoResponse};
use conduit::api::{Refusal, UserChanges};
use serde::Deserialize;
use serde_json::json;

use crate::{
    Reply, Service,
    extract::{Token, Wrapped},
    failure::Failure,
    passwords,
};

#[derive(Deserialize)]
pub(crate) struct Registration {
    email: String,
    username: String,
    password: String,
}

#[derive(Deserialize)]
pub(crate) struct Login {
    email: String,
    password: String,
}

#[derive(Deserialize)]
pub(crate) struct Update {
    #[serde(flatten)]
    changes: UserChanges,
    password: Option<String>,
}

pub(crate) async fn register(
    service: Service,
    Json(body): Json<Wrapped<Registration>>,
) -> Result<impl IntoResponse, Failure> {
    let Registration { email, username, password } = body.content;
    let hash = passwords::hash(password).await?;

    let user = service.call(async move |node| node.register(email, username, hash).await).await?;
    Ok((StatusCode::CREATED, Json(json!({"user": user}))))
}

pub(crate) async fn login(service: Service, Json(body): Json<Wrapped<Login>>) -> Reply {
    let Login { email, password } = body.content;
    let asked = email.clone();

    let hash = service.call(async move |node| node.password_hash(&asked).await).await?;
    let hash = hash.ok_or(Failure::Refused(Refusal::Unauthorized))?;
    passwords::verify(password, hash.clone()).await?;

    let user = service.call(async move |node| node.login(&email, &hash).await).await?;
    Ok(Json(json!({"user": user})))
}

pub(crate) async fn current(service: Service, Token(token): Token) -> Reply {
    let user = service.call(async move |node| node.current_user(&token).await).await?;
    Ok(Json(json!({"user": user})))
}

pub(crate) async fn update(
    service: Service,
    Token(token): Token,
    Json(body): Json<Wrapped<Update>>,
) -> Reply {
    let Update { changes, password } = body.content;
    let hash = match password {
        Some(password) => Some(passwords::hash(password).await?),
        None => None,
    };

    let user = service.call(async move |node| node.update_user(&token, changes, hash).await).await?;
    Ok(Json(json!({"user": user})))
}

pub(crate) async fn profile(service: Service, Token(token): Token, Path(name): Path<String>) -> Reply {
    let profile = service.call(async move |node| node.profile(Some(&token), &name).await).await?;
    Ok(Json(json!({"profile": profile})))
}

pub(crate) async fn follow<const FOLLOWING: bool>(
    service: Service,
    Token(token): Token,
    Path(name): Path<String>,
) -> Reply {
    let profile = service.call(async move |node| node.follow(&token, &name, FOLLOWING).await).await?;
    Ok(Json(json!({"profile": profile})))
}
