//! The files for systemd and Prometheus that `setup` puts into the folders.

use serde_json::json;

use crate::direct::{
    certificate::{Holder, Role},
    members::{Address, Members},
};

/// The hosts that Prometheus scrapes. It follows the list of members.
pub(super) const TARGETS: &str = "targets.json";
/// As in the unit.
const METRICS_PORT: u16 = 9400;

/// Returns the names and texts of the files that are written only once, so that an operator can edit them.
pub(super) fn editable(Holder { service, role, .. }: &Holder) -> Vec<(String, String)> {
    match role {
        Role::Member => vec![(
            format!("{service}.service"),
            include_str!("../../templates/shop.service").replace("shop", service),
        )],
        Role::Operator => vec![
            ("prometheus.yml".to_owned(), include_str!("../../templates/prometheus.yml").to_owned()),
            ("alerts.yml".to_owned(), include_str!("../../templates/alerts.yml").to_owned()),
        ],
        Role::Client => Vec::new(),
    }
}

pub(super) fn targets(members: &Members) -> String {
    let target = |address: &Address| Address { host: address.host.clone(), port: METRICS_PORT }.to_string();
    format!("{:#}\n", json!([{"targets": members.addresses().map(target).collect::<Vec<_>>()}]))
}
