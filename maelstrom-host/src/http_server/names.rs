//! Checks the `Host` header against DNS rebinding, before a server shows its OpenAPI document or its metrics.
//!
//! A web page can let its own name lead to this machine, which is called DNS rebinding. Its GET then looks like that of a program, except
//! for the name in `Host`. So a name has to be one that no stranger can have, or one that the operator has given this server.

use std::{net::Ipv4Addr, sync::Arc};

use hyper::{header::HOST, http::uri::Authority};

use crate::cli::listen_address::ListenAddress;

/// Domain suffixes that don't exist in the public DNS.
const PRIVATE_ENDINGS: [&str; 5] = [".localhost", ".local", ".internal", ".home.arpa", ".svc"];

/// Returns the name of a member's machine in the list of members, which can change while it runs.
pub(crate) type ListedName = Arc<dyn Fn() -> Option<String> + Send + Sync>;

/// The names that the operator has given a server.
pub(crate) struct OwnNames {
    pub(crate) address: ListenAddress,
    pub(crate) listed: Option<ListedName>,
}

impl OwnNames {
    /// Fails with the reason if a request may come from a page with a rebound name.
    pub(crate) fn check<B>(&self, request: &hyper::Request<B>) -> Result<(), &'static str> {
        let is_safe = |host: Authority| is_private(host.host()) || self.contains(host.host());
        let mut hosts = request.headers().get_all(HOST).iter();

        // A browser always sends that header.
        if hosts.all(|host| Authority::try_from(host.as_bytes()).is_ok_and(is_safe)) {
            return Ok(());
        }
        Err(
            "the name in the `Host` header is refused, to prevent DNS rebinding: use an IP address, a name without a dot, or the name that this server listens on",
        )
    }

    fn contains(&self, name: &str) -> bool {
        let is_same = |own: &str| normal_form(own) == normal_form(name);
        let listed = self.listed.as_ref().and_then(|listed| listed());

        matches!(&self.address, ListenAddress::Name(own, _) if is_same(own))
            || listed.as_deref().is_some_and(is_same)
    }
}

/// Whether it is an address, or a name that only the local network can resolve.
fn is_private(name: &str) -> bool {
    let is_address = name.starts_with('[') || name.parse::<Ipv4Addr>().is_ok();
    let normal = normal_form(name);

    is_address || !name.contains('.') || PRIVATE_ENDINGS.iter().any(|ending| normal.ends_with(ending))
}

fn normal_form(name: &str) -> String {
    name.strip_suffix('.').unwrap_or(name).to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passes(hosts: &[&str]) -> bool {
        let names = OwnNames {
            address: "shop.example.org:80".parse().expect("it is an address"),
            listed: Some(Arc::new(|| Some("M1.example.org".to_owned()))),
        };
        let head = hosts.iter().fold(hyper::Request::builder(), |head, host| head.header("Host", *host));

        names.check(&head.body(()).expect("it is valid")).is_ok()
    }

    #[test]
    fn only_a_name_that_no_stranger_can_have_passes() {
        let addresses = ["127.0.0.1", "10.1.2.3", "[::1]", "[::ffff:10.1.2.3]"];
        let private =
            ["localhost", "m1", "shop_n1_1", "m1.internal", "shop-0.shop.default.svc.cluster.local."];
        let own = ["shop.example.org", "m1.example.org", "m1.example.org."];

        let foreign =
            ["rebound.example", "rebound.example.", "example.", "m2.example.org", "x.notlocal", "a b"];
        let disguised =
            ["127.0.0.1.example", "localhost.example", "m1.example.org.example", "a.m1.example.org"];

        for (names, expected) in
            [(&addresses[..], true), (&private, true), (&own, true), (&foreign, false), (&disguised, false)]
        {
            for name in names {
                for host in [(*name).to_owned(), format!("{name}:9400"), name.to_uppercase()] {
                    assert_eq!(passes(&[&host]), expected, "{host}");
                }
            }
        }
    }

    #[test]
    fn a_request_may_lack_the_name_but_not_have_a_foreign_one_beside_it() {
        assert_eq!([passes(&[]), passes(&["m1", "rebound.example"])], [true, false]);
    }
}
