//! The files for systemd and Prometheus that `setup` puts into the folders.

use maelstrom::NodeId;
use serde_json::json;

use crate::direct::{
    certificate::{Holder, Role},
    members::{Address, Members},
};

/// The hosts that Prometheus scrapes. It follows the list of members.
pub(super) const TARGETS: &str = "targets.json";
/// As in the unit. Further members on one machine get the following ports.
pub(super) const METRICS_PORT: u16 = 9400;

/// Returns the names and texts of the files that are written only once, so that an operator can edit them.
pub(super) fn editable(Holder { service, role, name }: &Holder, members: &Members) -> Vec<(String, String)> {
    match role {
        Role::Member => {
            let port = METRICS_PORT + members.position_on_machine(name);
            let unit = include_str!("../../templates/shop.service")
                .replace(&METRICS_PORT.to_string(), &port.to_string());

            vec![(format!("{service}.service"), unit.replace("shop", service))]
        }
        Role::Operator => vec![
            ("prometheus.yml".to_owned(), include_str!("../../templates/prometheus.yml").to_owned()),
            ("alerts.yml".to_owned(), include_str!("../../templates/alerts.yml").to_owned()),
        ],
        Role::Client => Vec::new(),
    }
}

pub(super) fn targets(members: &Members) -> String {
    let target = |(id, address): &(NodeId, Address)| {
        Address { host: address.host.clone(), port: METRICS_PORT + members.position_on_machine(id) }
            .to_string()
    };
    format!("{:#}\n", json!([{"targets": members.entries().iter().map(target).collect::<Vec<_>>()}]))
}
