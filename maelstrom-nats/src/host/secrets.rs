//! Hides the host's NATS password from its node.

use std::{env, process::Command};

/// A node that is itself a client of NATS gets `MAELSTROM_NODE_NATS_PASSWORD` as `NATS_PASSWORD`, and so on.
const PREFIX_FOR_NODE: &str = "MAELSTROM_NODE_NATS_";

/// Removes the host's NATS login from the node's environment, and passes on the node's own NATS settings. Variables that name
/// files stay, since the node could read those files anyway.
pub(crate) fn replace_login(node: &mut Command) {
    // A user without a password is a token.
    node.env_remove("NATS_USER").env_remove("NATS_PASSWORD");

    if let Some(urls) = env::var_os("NATS_URL") {
        let urls: Vec<String> = urls.to_string_lossy().split(',').map(without_login).collect();
        node.env("NATS_URL", urls.join(","));
    }

    for (name, value) in env::vars_os() {
        if let Some(setting) = name.to_str().and_then(|name| name.strip_prefix(PREFIX_FOR_NODE)) {
            node.env(format!("NATS_{setting}"), value);
        }
    }
}

fn without_login(url: &str) -> String {
    let Some((login, address)) = url.rsplit_once('@') else { return url.to_owned() };

    match login.split_once("://") {
        Some((scheme, _)) => format!("{scheme}://{address}"),
        None => address.to_owned(),
    }
}
