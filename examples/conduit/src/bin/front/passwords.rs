//! Hashes of passwords, with Argon2id.

use argon2::{Argon2, PasswordHash, PasswordHasher, PasswordVerifier, password_hash};
use conduit::api::Refusal;
use maelstrom::Error;
use tokio::{sync::Semaphore, task::spawn_blocking};

use crate::failure::Failure;

/// Each hash takes 19 MiB and a core.
static RUNNING: Semaphore = Semaphore::const_new(4);

pub(crate) async fn hash(password: String) -> Result<String, Failure> {
    if password.is_empty() {
        return Err(Failure::Refused(Refusal::Blank { field: "password".into() }));
    }

    on_other_thread(move || Ok(Argon2::default().hash_password(password.as_bytes())?.to_string())).await
}

pub(crate) async fn verify(password: String, hash: String) -> Result<(), Failure> {
    on_other_thread(move || {
        Argon2::default().verify_password(password.as_bytes(), &PasswordHash::new(&hash)?)
    })
    .await
}

async fn on_other_thread<T: Send + 'static>(
    work: impl FnOnce() -> password_hash::Result<T> + Send + 'static,
) -> Result<T, Failure> {
    let permit = RUNNING.acquire().await;
    let task = spawn_blocking(|| {
        let _permit = permit;
        work()
    });

    task.await.map_err(Error::crash)?.map_err(|error| match error {
        password_hash::Error::PasswordInvalid => Failure::Refused(Refusal::Unauthorized),
        other => Error::crash(other).into(),
    })
}

#[tokio::test]
async fn only_the_right_password_fits_its_hash() -> Result<(), Failure> {
    let stored = hash("secret".into()).await?;
    assert_ne!(stored, hash("secret".into()).await?);

    let wrong = verify("Secret".into(), stored.clone()).await;
    assert!(matches!(wrong, Err(Failure::Refused(Refusal::Unauthorized))));
    verify("secret".into(), stored).await
}
