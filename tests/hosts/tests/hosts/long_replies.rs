//! Tests that a reply of any size gets its answer or one error.

use std::{fs, time::Duration};

use maelstrom::{Context, Durable, ErrorCode, Handle};
use serde::{Serialize, Serializer};

use crate::{
    any_client::Client,
    curl::curl,
    gateway::{Gateway, crash, service_of},
    network::{Network, Transport},
    service::{Service, THREE},
};

trials![
    a_single_node_answers_with_one_error: both,
    each_member_answers_with_one_error: both,
    the_host_answers_for_a_node_that_knows_no_limit: both,
];

const TOO_LONG: &str = "the reply was not sent: it is too long, and the limit is 8 MiB";

#[derive(Default)]
pub(crate) struct Archive {
    exports: Durable<u64>,
}

/// A list without an end, which only a writer that stops at its limit gets through.
#[derive(serde::Deserialize)]
pub(crate) struct Endless;

impl Serialize for Endless {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(std::iter::repeat("x".repeat(10_000)))
    }
}

#[maelstrom::node(atomic, durable(exports))]
impl Archive {
    #[rpc(reply(text))]
    fn export(&mut self, bytes: usize) -> String {
        *self.exports += 1;
        "x".repeat(bytes)
    }

    #[rpc(reply(text))]
    async fn export_later(archive: &Handle<Self>, ctx: &Context<Self>, bytes: usize) -> String {
        ctx.sleep(Duration::from_millis(1)).await;
        archive.with(|archive| archive.export(bytes))
    }

    #[rpc(reply(list))]
    fn list(&self) -> Endless {
        Endless
    }

    #[rpc(reply(count))]
    fn exports(&self) -> u64 {
        *self.exports
    }
}

async fn a_single_node_answers_with_one_error(transport: Transport) {
    let network = Network::with_rare_pings(transport, "long-single");
    let mut service = service_of(&network, "bare-archive");
    service.start("n1", "n1");

    let gateway = Gateway::start(&service).await;
    assert_one_error_each(&service, &[gateway.port]).await;
}

async fn each_member_answers_with_one_error(transport: Transport) {
    let network = Network::with_rare_pings(transport, "long-replicated");
    let mut service = service_of(&network, "archive");

    // An unoptimised node on a busy machine takes a second to write 8 MiB.
    service.variables.insert("MAELSTROM_ELECTION_TIMEOUT", "10s".to_owned());
    service.start_three();
    service.init().await;

    // Over NATS, there is one gateway for all members.
    let gateway = Gateway::start(&service).await;
    let ports = THREE.map(|id| service.http_address(id).map_or(gateway.port, |address| address.port()));
    assert_one_error_each(&service, &ports).await;
}

async fn assert_one_error_each(service: &Service, ports: &[u16]) {
    service.until_healthy().await;
    let client = Client::<Archive>::of(service).await;
    let exports = async || client.call(async |archive| archive.exports().await).await.unwrap();

    for bytes in [9 << 20, 65 << 20] {
        let before = exports().await;
        let (fields, key) = (format!(r#"{{"bytes":{bytes}}}"#), format!("-HIdempotency-Key:{bytes}"));

        // The handler runs once for the key, and the later requests get its stored error.
        for port in ports.iter().chain(ports) {
            assert_eq!(curl(*port, "/export", &["--data", &fields, &key]).await, crash());
        }

        let error = client.call(async move |archive| archive.export_later(bytes).await).await.unwrap_err();
        assert!(error.code() == ErrorCode::Crash && error.text().contains(TOO_LONG), "{error}");
        assert_eq!(exports().await, before + 2);
    }

    assert_eq!(curl(ports[0], "/list", &["--data", ""]).await, crash());

    let text = client.call(async |archive| archive.export(500_000).await).await.unwrap();
    assert_eq!(text.len(), 500_000);
}

/// The receiver is named before or after the body.
async fn the_host_answers_for_a_node_that_knows_no_limit(transport: Transport) {
    const NODE: &str = r#"
filler() { head -c 68000000 /dev/zero | tr '\0' x; }
while IFS= read -r line; do
    rest=${line#'{"src":'}
    client=${rest%%,*}
    case $line in
        *'"type":"init"'*) echo '{"src":"n1","dest":"host","body":{"type":"init_ok","in_reply_to":1}}' ;;
        *'"type":"first"'*) printf '{"src":"n1","dest":%s,"body":{"text":"' "$client"; filler; echo '"}}' ;;
        *'"type":"last"'*) printf '{"body": {"dest": "n2", "text": "'; filler; printf '"}, "dest": %s}\n' "$client" ;;
    esac
done
"#;
    let network = Network::with_rare_pings(transport, "long-foreign");
    let mut service = Service::from(&network);
    service.node_program = network.script(NODE);
    service.start("n1", "n1");
    let gateway = Gateway::start(&service).await;

    for path in ["/first", "/last"] {
        let cause = "the reply was not sent: it is longer than 64 MiB. The request may have taken effect";
        let line = format!(r#"{path} has failed: {{"type":"error","code":13,"text":"{cause}"}}"#);

        assert_eq!(gateway.post(path, "").await, crash());
        gateway.until_logged(&service, &line).await;
    }
    assert!(!fs::read_to_string(service.log("n1")).unwrap().contains("restarted"));
}
