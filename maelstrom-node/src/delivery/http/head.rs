//! Parses the target and the headers of an HTTP request, and checks its origin.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The path at which a server serves the OpenAPI document of its program.
pub const OPENAPI_PATH: &str = "/openapi.json";

/// The headers that tell where a request comes from. A missing one is empty.
#[derive(Debug)]
pub struct Source<'r> {
    /// The header `Host`: the address that the client has requested.
    pub host: &'r str,
    /// The header `Origin`: the address of the page that caused the request.
    pub origin: &'r str,
    /// `Sec-Fetch-Site`: how that page is related to this server.
    pub site: &'r str,
}

impl Source<'_> {
    /// Whether the request comes from a page of this server, which is bound to the address `bind`, or from a
    /// user who typed the address.
    pub fn is_own(&self, bind: IpAddr) -> bool {
        let Self { host, origin, site } = *self;

        // Another name may lead to this address, too: DNS rebinding.
        (!bind.is_loopback() || is_for_loopback(host))
            && (origin.is_empty() || origin.eq_ignore_ascii_case(&format!("http://{host}")))
            && matches!(site, "" | "none" | "same-origin")
    }

    /// Whether this source may send a POST to a server that can have any host name, since a proxy may be in
    /// front of it.
    pub fn may_post(&self) -> bool {
        // A browser names the origin of every POST, also after DNS rebinding.
        let is_program = self.origin.is_empty() && self.site.is_empty();
        // The proxy has no certificate for a rebound name.
        let is_page_of_proxy = self.origin.starts_with("https://") && self.site == "same-origin";

        is_program || is_page_of_proxy || self.is_own(Ipv4Addr::LOCALHOST.into())
    }

    /// Whether this source may send a GET to a server that can have any host name. A browser names no origin
    /// for a typed address, or for a GET from the server's own page.
    pub fn may_get(&self) -> bool {
        self.may_post() || (self.origin.is_empty() && matches!(self.site, "none" | "same-origin"))
    }
}

/// Returns the decoded path, which is empty if it is invalid, and the query.
pub fn split_target(target: &str) -> (String, &str) {
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let path = percent_decoded(path).and_then(|path| String::from_utf8(path).ok());

    (path.unwrap_or_default(), query)
}

/// Returns the key in the values of the header `Idempotency-Key`. Some clients put it in quotes, and some do not.
pub fn idempotency_key(values: &[Vec<u8>]) -> Result<Option<&str>, &'static str> {
    let text = match values {
        [] => return Ok(None),
        [value] => str::from_utf8(value).map_err(|_| "the header `Idempotency-Key` is not UTF-8")?,
        _ => return Err("a request can have only one header `Idempotency-Key`"),
    };

    let unquoted = text.strip_prefix('"').and_then(|text| text.strip_suffix('"'));
    Ok(Some(unquoted.unwrap_or(text)))
}

/// Decodes `%41` to `A`, once.
pub fn percent_decoded(text: &str) -> Option<Vec<u8>> {
    let mut out = Vec::with_capacity(text.len());
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        if byte == b'%' {
            let mut digit =
                || char::from(bytes.next()?).to_digit(16).and_then(|digit| u8::try_from(digit).ok());
            out.push(digit()? * 16 + digit()?);
        } else {
            out.push(byte);
        }
    }
    Some(out)
}

/// Whether the host of a request is a loopback address or `localhost`.
fn is_for_loopback(host: &str) -> bool {
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
    let ip = host.parse::<SocketAddr>().map(|address| address.ip()).or_else(|_| host.parse::<IpAddr>());
    name.eq_ignore_ascii_case("localhost") || ip.is_ok_and(|ip| ip.is_loopback())
}
