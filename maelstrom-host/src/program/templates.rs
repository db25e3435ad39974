//! The files for systemd and Prometheus that `setup` puts into the folders.

use maelstrom::NodeId;
use serde_json::json;

use super::ports::{FIRST_METRICS_PORT, Ports};
use crate::direct::{
    certificate::{Holder, Role},
    members::{Address, Members},
};

/// The hosts that Prometheus scrapes. It follows the list of members.
pub(super) const TARGETS: &str = "targets.json";

/// Returns the names and texts of the files that are written only once, so that an operator can edit them.
pub(super) fn editable(
    Holder { service, role, name }: &Holder,
    metrics_ports: &Ports,
) -> Vec<(String, String)> {
    match role {
        Role::Member => {
            let port = metrics_ports[&NodeId::from(name.as_str())];
            let unit = include_str!("../../templates/shop.service")
                .replace(&FIRST_METRICS_PORT.to_string(), &port.to_string());

            vec![(unit_file(service), unit.replace("shop", service))]
        }
        Role::Operator => vec![
            ("prometheus.yml".to_owned(), include_str!("../../templates/prometheus.yml").to_owned()),
            ("alerts.yml".to_owned(), include_str!("../../templates/alerts.yml").to_owned()),
        ],
        Role::Client => Vec::new(),
    }
}

pub(super) fn unit_file(service: &str) -> String {
    format!("{service}.service")
}

/// Returns the port in the option `--metrics` of a unit, which an operator may have edited.
pub(super) fn metrics_port_of(unit: &str) -> Option<u16> {
    let settings = unit.lines().filter(|line| !line.trim_start().starts_with('#'));
    let mut words = settings.flat_map(|line| line.split([' ', '='])).skip_while(|word| *word != "--metrics");

    words.nth(1)?.rsplit_once(':')?.1.parse().ok()
}

pub(super) fn targets(members: &Members, metrics_ports: &Ports) -> String {
    let target = |(id, address): &(NodeId, Address)| {
        Address { host: address.host.clone(), port: metrics_ports[id] }.to_string()
    };
    format!("{:#}\n", json!([{"targets": members.entries().iter().map(target).collect::<Vec<_>>()}]))
}
