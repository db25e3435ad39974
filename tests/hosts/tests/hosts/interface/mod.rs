//! The names that the references document, and that operators' scripts and other programs rely on.

mod commands;
pub(crate) mod folders;
mod http;
mod subjects;

use libtest_mimic::Trial;

use crate::{nodes, service::Service, stored::sample};

pub(crate) fn trials() -> Vec<Trial> {
    [commands::trials(), folders::trials(), http::trials(), subjects::trials()]
        .into_iter()
        .flatten()
        .collect()
}

/// Returns a service of a key-value store, without hosts.
fn kv_service(network: impl Into<Service>) -> Service {
    let mut service = network.into();

    service.variables.insert(nodes::VARIABLE, "kv".to_owned());
    service
}

/// Returns such a service with data. Its single member stays the leader, also on a busy machine.
async fn restored_member(network: impl Into<Service>) -> Service {
    let mut service = kv_service(network);
    service.start("n1", "n1");

    service.operate(&["restore", sample("084aa5e1", "kv.backup").to_str().unwrap()]).await.unwrap();
    service.until_healthy().await;
    service
}
