//! Tests that no key or string in users' data is special to storage, replication, the gateway, backups or exports.

use std::{env, fs};

use maelstrom::{DurableMap, Error, Result};
use maelstrom_host::Client;
use serde::Deserialize;
use serde_json::json;
use test_support::awkward::{Document, RESERVED_KEY, documents};

use crate::{
    nodes,
    service::Service,
    support::{Host, Shell, assert_says, http, http_with_headers},
};

trials![
    documents_survive_replication_backups_and_exports_with_a_restart_after_each,
    documents_survive_a_kill_of_a_single_node,
    a_file_with_the_reserved_key_opens,
    a_line_break_in_a_panic_begins_no_line_of_the_log,
];

const REPLICATED: &str = "replicated-library";

/// The batch that e0a0b1f3 and 17ff5426 store for such a document, although 17ff5426 can't read it again.
const EARLIER_BATCH: &str = r#"[["put","$map/\"documents\"/0",{"$serde_json::private::RawValue":{"$serde_json::private::RawValue":"1"}}]]"#;

#[derive(Default)]
pub(crate) struct Library {
    documents: DurableMap<usize, Document>,
    /// Has each document as a key.
    numbers: DurableMap<Document, usize>,
}

#[maelstrom::node(atomic, durable(documents, numbers))]
impl Library {
    #[rpc(reply(document))]
    fn add(&mut self, document: Document) -> Document {
        self.numbers.insert(document.clone(), self.documents.len());
        self.documents.insert(self.documents.len(), document.clone());
        document
    }

    #[rpc(reply(documents))]
    fn list(&self) -> Vec<Document> {
        self.documents.values().cloned().collect()
    }

    #[rpc]
    fn refuse(document: Document) -> Result<()> {
        Err(Error::abort("as told").with("document", document))
    }

    #[rpc]
    fn explode(text: &str) {
        panic!("{text}");
    }
}

#[derive(Deserialize)]
struct Reply {
    #[serde(default)]
    document: Document,
    #[serde(default)]
    documents: Vec<Document>,
}

async fn documents_survive_replication_backups_and_exports_with_a_restart_after_each() {
    let documents = documents(seed(), 8);
    let (service, mut hosts) = Service::replicating::<3>(REPLICATED).await;
    let shell = &service.shell;

    // The second round repeats the keys, so it gets the stored replies.
    for _ in 0..2 {
        add_all(&hosts, &documents).await;
        stop_all(hosts).await;

        hosts = ["n1", "n2", "n3"].map(|member| service.start(member, REPLICATED));
        service.until_healthy().await;
    }
    for host in &hosts {
        assert_eq!(list(host).await, documents);
    }

    let client = Client::<Library>::connect(service.path("client")).await.unwrap();
    assert_eq!(client.call(async |library| library.list().await).await.unwrap(), documents);

    // An empty member gets the data from the leader.
    let [n1, n2, n3] = hosts;
    n3.stop().await;
    fs::remove_dir_all(service.path("n3/data")).unwrap();
    let n3 = service.start("n3", REPLICATED);
    service.until_healthy().await;

    shell.run("-o operator backup first.backup").await;
    stop_all([n1, n2, n3]).await;
    shell.run("backup offline.backup --directory n3/data").await;

    shell.run("export first.backup tables").await;
    let rows = service.path("tables/documents.jsonl");
    // An edited file is parsed and compacted.
    fs::write(&rows, fs::read_to_string(&rows).unwrap().replace(r#","value":{"#, r#", "value": { "#))
        .unwrap();

    let mut import = shell.command("import tables new.backup --program");
    let output =
        import.arg(env::current_exe().unwrap()).env(nodes::VARIABLE, REPLICATED).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");

    for backup in ["new.backup", "offline.backup"] {
        let restored = Service::new(1).await;
        fs::copy(service.path(backup), restored.path(backup)).unwrap();

        let host = restored.start("n1", REPLICATED);
        host.until_logged("started n1").await;
        restored.shell.run(&format!("-o operator restore {backup}")).await;
        host.stop().await;

        assert_eq!(list(&restored.start("n1", REPLICATED)).await, documents, "{backup}");
    }
}

async fn documents_survive_a_kill_of_a_single_node() {
    let documents = documents(seed() + 1, 8);
    let shell = Shell::new();

    for _ in 0..2 {
        let hosts = [shell.start("single data", "library")];
        add_all(&hosts, &documents).await;
        assert_eq!(list(&hosts[0]).await, documents);
    }
}

async fn a_file_with_the_reserved_key_opens() {
    let shell = Shell::new();
    let checksum = |text: &str| format!("{:08x}", crc32fast::hash(text.as_bytes()));
    let line = |number, batch: &str| {
        let rest = format!("{number} {} {batch}", batch.len());
        format!("{} {rest}\n", checksum(&rest))
    };

    let file = ["maelstrom storage 1\n".to_owned(), line(0, "[]"), line(1, EARLIER_BATCH), line(2, "[]")];
    fs::create_dir(shell.path().join("data")).unwrap();
    fs::write(shell.path().join("data/storage.wal"), file.concat()).unwrap();

    let key = || RESERVED_KEY.to_owned();
    let document = Document::from([(key(), [(key(), "1".to_owned())].into())]);
    assert_eq!(list(&shell.start("single data", "library")).await, [document]);
}

async fn a_line_break_in_a_panic_begins_no_line_of_the_log() {
    for node in ["library", REPLICATED] {
        let shell = Shell::new();
        let host = shell.start("single data", node);
        host.until_healthy().await;

        let request = json!({"text": "first\nsecond\r\nthird"}).to_string();
        assert_says(&http(host.http, "POST /explode", &request).await.unwrap_err(), "500 Internal");
        host.until_logged("panicked while handling").await;

        for line in host.log().lines().filter(|line| line.contains("second") || line.contains("third")) {
            assert_says(line, r"first\nsecond\r\nthird");
        }
    }
}

fn seed() -> u64 {
    env::var("SEED").map_or(0, |seed| seed.parse().unwrap())
}

/// Sends each document through the hosts in turn, under its own idempotency key, and has it returned in an error too.
async fn add_all(hosts: &[Host], documents: &[Document]) {
    for host in hosts {
        host.until_healthy().await;
    }

    for ((number, document), host) in documents.iter().enumerate().zip(hosts.iter().cycle()) {
        let (key, body) = (format!("idempotency-key: key-{number}\r\n"), json!({"document": document}));
        let reply = http_with_headers(host.http, "POST /add", &key, &body.to_string()).await.unwrap();
        assert_eq!(read(&reply).document, *document);

        let response = http(host.http, "POST /refuse", &format!("{body:#}")).await.unwrap_err();
        assert_says(&response, "409 Conflict");
        assert_eq!(read(response.split_once("\r\n\r\n").unwrap().1).document, *document);
    }
}

async fn list(host: &Host) -> Vec<Document> {
    host.until_healthy().await;
    read(&http(host.http, "POST /list", "").await.unwrap()).documents
}

async fn stop_all(hosts: [Host; 3]) {
    futures_util::future::join_all(hosts.map(Host::stop)).await;
}

fn read(reply: &str) -> Reply {
    serde_json::from_str(reply).unwrap()
}
