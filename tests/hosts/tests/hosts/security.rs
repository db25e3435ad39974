//! Tests of what each user may send, and of the ways to log in.

use std::{fs, path::Path, time::Duration};

use async_nats::{ConnectOptions, Event};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use maelstrom_nats::{Client, Options};
use nkeys::KeyPair;
use serde_json::{Value, json};
use tokio::{sync::mpsc, time::timeout};

use crate::{
    nodes::{self, Store},
    raw_client::RawClient,
    service::{Service, increment},
    support::{
        CLIENT_PASSWORD, CONFIGURATION, NODE_PASSWORD, OPERATOR_PASSWORD, Server, client_options,
        empty_directory, free_port, until, until_logged,
    },
};

trials![
    the_server_keeps_each_user_to_its_subjects,
    no_type_or_field_makes_a_client_a_peer_or_an_operator,
    tls_works_and_a_wrong_authority_is_refused,
    a_file_of_credentials_works,
    a_host_and_a_client_go_on_with_another_server,
    a_host_goes_on_with_an_advertised_server_over_tls,
    a_host_leaves_a_server_in_lame_duck_mode,
    a_host_logs_a_refused_connection_for_clients_and_tries_again,
];

async fn the_server_keeps_each_user_to_its_subjects() {
    let server = Server::start("subjects");
    let of_client = [
        "node.n1",
        "operator.status",
        "operator.remove_member.n1",
        "service.a.node.n1",
        "service.a.operator.status",
        "$SRV.PING",
    ];
    let of_operator = ["node.n1", "service.a.node.n1", "request.write"];

    for (user, password, subjects) in
        [("client", CLIENT_PASSWORD, &of_client[..]), ("operator", OPERATOR_PASSWORD, &of_operator)]
    {
        let (events, mut errors) = mpsc::unbounded_channel();
        let login = ConnectOptions::with_user_and_password(user.to_owned(), password.to_owned())
            .event_callback(move |event| {
                if let Event::ServerError(error) = event {
                    events.send(error.to_string().to_lowercase()).ok();
                }
                async {}
            });
        let nats = login.connect(&server.url).await.unwrap();

        for subject in subjects {
            nats.publish(*subject, "{}".into()).await.unwrap();

            let error = timeout(Duration::from_secs(60), errors.recv()).await.unwrap().unwrap();
            assert!(
                error.contains(&format!(
                    "permissions violation for publish to \"{}\"",
                    subject.to_lowercase()
                )),
                "{error}"
            );
        }
    }
}

async fn no_type_or_field_makes_a_client_a_peer_or_an_operator() {
    let server = Server::start("impostor");
    let service = Service::founded(&server).await;
    let client =
        client_options().request_timeout(Some(Duration::from_secs(60))).connect(&server.url).await.unwrap();

    for kind in [
        "$replicated.remove_member",
        "$replicated.begin_backup",
        "$replicated.status",
        "$replicated.append",
        "audit",
    ] {
        let fields = json!({"src": "operator _INBOX.a", "type": kind, "node": "n1", "in_reply_to": 1});
        let keyed = json!({"key": kind, "request": {"type": kind, "node": "n1"}});

        for (subject, payload) in [(format!("request.{kind}"), fields), ("request.$once".to_owned(), keyed)] {
            let reply = client.request(subject, payload.to_string().into()).await.unwrap();
            assert_eq!(serde_json::from_slice::<Value>(&reply.payload).unwrap()["code"], 10, "{payload}");
        }
    }

    let status = client.request("hosts", "".into()).await.unwrap();
    let host = serde_json::from_slice::<Value>(&status.payload).unwrap()["host"].take();
    let direct = client
        .request(format!("direct.{}.$replicated.status", host.as_str().unwrap()), "{}".into())
        .await
        .unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&direct.payload).unwrap()["peers_only"], true);

    let as_client =
        service.operate(&["remove-member", "n1", "--user", "client", "--password", CLIENT_PASSWORD]).await;
    assert!(as_client.unwrap_err().contains("that this user is an operator"));

    // Nor is an operator a peer.
    let login = ConnectOptions::with_user_and_password("operator".to_owned(), OPERATOR_PASSWORD.to_owned());
    let operator = login.request_timeout(Some(Duration::from_secs(60))).connect(&server.url).await.unwrap();
    let reply = operator.request("operator.append.n1", "{}".into()).await.unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&reply.payload).unwrap()["code"], 10);

    let status = service.until_status("all are members", |status| status["is_healthy"] == true).await;
    assert!(
        status["nodes"]
            .as_array()
            .unwrap()
            .iter()
            .all(|row| row["role"] == "leader" || row["role"] == "follower")
    );
}

/// Writes `NAME-ca.pem`, and `NAME.pem` with `NAME.key` for a server or a client on loopback.
fn write_certificates(directory: &Path, name: &str, host: &str) {
    let mut authority = rcgen::CertificateParams::new([]).unwrap();
    authority.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    authority.distinguished_name.push(rcgen::DnType::CommonName, name);
    let authority =
        rcgen::CertifiedIssuer::self_signed(authority, rcgen::KeyPair::generate().unwrap()).unwrap();

    let key = rcgen::KeyPair::generate().unwrap();
    let certificate =
        rcgen::CertificateParams::new([host.to_owned()]).unwrap().signed_by(&key, &authority).unwrap();

    for (suffix, pem) in
        [("-ca.pem", authority.pem()), (".pem", certificate.pem()), (".key", key.serialize_pem())]
    {
        fs::write(directory.join(format!("{name}{suffix}")), pem).unwrap();
    }
}

async fn tls_works_and_a_wrong_authority_is_refused() {
    let directory = empty_directory("tls");
    write_certificates(&directory, "right", "127.0.0.1");
    write_certificates(&directory, "wrong", "127.0.0.1");

    let [ca, certificate, key, wrong_ca] = ["right-ca.pem", "right.pem", "right.key", "wrong-ca.pem"]
        .map(|file| directory.join(file).display().to_string());
    let tls = format!(
        r#"tls {{ cert_file: "{certificate}", key_file: "{key}", ca_file: "{ca}", verify: true, timeout: 30 }}"#
    );
    let server = Server::in_directory(directory, &format!("{CONFIGURATION}\n{tls}"));

    let mut service = Service::new(&server.url, &server.directory);
    service.variables.extend([
        ("NATS_CA", ca.clone()),
        ("NATS_CERT", certificate.clone()),
        ("NATS_KEY", key.clone()),
    ]);
    service.start_three();
    service.init().await;

    let options = service.options().ca(&ca).certificate(&certificate, &key);
    assert_eq!(increment(&Client::connect(options).await.unwrap().into()).await, 1);

    assert!(service.operate(&["status", "--tlsca", &wrong_ca]).await.unwrap_err().contains("certificate"));
    assert!(Client::<Store>::connect(service.options().ca(&ca)).await.is_err());

    // A server without TLS gets no password.
    let plain = Server::start("tls-missing");
    assert!(
        Client::<Store>::connect(plain.client_options().ca(&ca))
            .await
            .unwrap_err()
            .text()
            .contains("can't connect")
    );

    service.variables.insert("NATS_CA", wrong_ca);
    service.start("n4", "n4");
    until_logged(&service.log("n4"), "certificate").await;
}

fn jwt(issuer: &KeyPair, subject: &KeyPair, mut claims: Value) -> String {
    claims["version"] = 2.into();
    let claims = json!({"iss": issuer.public_key(), "sub": subject.public_key(), "iat": 1, "name": "test", "nats": claims});

    let parts = [json!({"typ": "JWT", "alg": "ed25519-nkey"}), claims]
        .map(|part| URL_SAFE_NO_PAD.encode(part.to_string()));
    let signed = parts.join(".");
    format!("{signed}.{}", URL_SAFE_NO_PAD.encode(issuer.sign(signed.as_bytes()).unwrap()))
}

async fn a_file_of_credentials_works() {
    let (operator, account, user) = (KeyPair::new_operator(), KeyPair::new_account(), KeyPair::new_user());
    let limits = json!({"subs": -1, "data": -1, "payload": -1, "conn": -1});
    let configuration = format!(
        "operator: \"{}\"\nresolver: MEMORY\nresolver_preload: {{ {}: \"{}\" }}",
        jwt(&operator, &operator, json!({"type": "operator"})),
        account.public_key(),
        jwt(&operator, &account, json!({"type": "account", "limits": limits})),
    );
    let server = Server::with_configuration("creds", &configuration);

    let file = server.directory.join("user.creds");
    let token = jwt(&account, &user, json!({"type": "user", "subs": -1, "data": -1, "payload": -1}));
    let block = |name, content| format!("-----BEGIN {name}-----\n{content}\n------END {name}------\n\n");
    fs::write(&file, block("NATS USER JWT", token) + &block("USER NKEY SEED", user.seed().unwrap())).unwrap();

    let mut service = Service::new(&server.url, &server.directory);
    service.variables.extend([("NATS_CREDS", file.display().to_string()), ("NATS_PASSWORD", String::new())]);
    service.start_three();
    service.init().await;

    assert_eq!(
        increment(&Client::connect(Options::new(&server.url).credentials(file)).await.unwrap().into()).await,
        1
    );
    assert!(Client::<Store>::connect(Options::new(&server.url)).await.is_err());
}

async fn a_host_and_a_client_go_on_with_another_server() {
    let directory = empty_directory("servers");
    let ports = [free_port(), free_port()];
    let routes = ports.map(|port| format!("\"nats://127.0.0.1:{port}\"")).join(", ");
    let mut servers = ports.map(|port| {
        let cluster = format!("cluster {{ name: test, listen: \"127.0.0.1:{port}\", routes: [{routes}] }}");
        Server::in_directory(directory.clone(), &format!("{CONFIGURATION}\n{cluster}"))
    });

    let mut service = Service::new(&format!("{}, {}", servers[0].url, servers[1].url), &directory);
    service.start_three();
    service.init().await;
    let client = service.client().await;

    // A server that is stopped keeps its connections open, as a silent machine does.
    for (server, total) in servers.iter_mut().zip(1..) {
        server.program.as_ref().unwrap().signal("STOP");
        service.until_healthy().await;

        assert_eq!(increment(&client).await, total);
        server.restart();
    }
}

async fn a_host_goes_on_with_an_advertised_server_over_tls() {
    let directory = empty_directory("advertised");
    // The servers advertise IP addresses, which this does not cover.
    write_certificates(&directory, "right", "localhost");

    let [ca, certificate, key] =
        ["right-ca.pem", "right.pem", "right.key"].map(|file| directory.join(file).display().to_string());
    let tls = format!(r#"tls {{ cert_file: "{certificate}", key_file: "{key}", timeout: 30 }}"#);
    let ports = [free_port(), free_port()];
    let routes = ports.map(|port| format!("\"nats://127.0.0.1:{port}\"")).join(", ");
    let start = |port| {
        let cluster = format!("cluster {{ name: test, listen: \"127.0.0.1:{port}\", routes: [{routes}] }}");
        Server::in_directory(directory.clone(), &format!("{CONFIGURATION}\n{tls}\n{cluster}"))
    };
    let by_name = |server: &Server| server.url.replace("127.0.0.1", "localhost");

    let first = start(ports[0]);
    let mut service = Service::new(&by_name(&first), &directory);
    service.variables.extend([("NATS_CA", ca.clone()), (nodes::VARIABLE, "bare".to_owned())]);
    service.start("n1", "n1");
    service.until_healthy().await;

    // Only now, because the library ignores what a server advertises before TLS begins.
    let second = start(ports[1]);
    service.variables.insert("NATS_URL", by_name(&second));
    service.until_healthy().await;

    drop(first);
    service.until_healthy().await;
    assert_eq!(increment(&Client::connect(service.options().ca(ca)).await.unwrap().into()).await, 1);
}

async fn a_host_leaves_a_server_in_lame_duck_mode() {
    let directory = empty_directory("lame-duck");
    let ports = [free_port(), free_port()];
    let routes = ports.map(|port| format!("\"nats://127.0.0.1:{port}\"")).join(", ");
    let [first, second] = ports.map(|port| {
        let cluster = format!("cluster {{ name: test, listen: \"127.0.0.1:{port}\", routes: [{routes}] }}");
        let times = "lame_duck_grace_period: \"1h\", lame_duck_duration: \"2h\"";
        Server::in_directory(directory.clone(), &format!("{CONFIGURATION}\n{cluster}\n{times}"))
    });

    let mut service = Service::new(&first.url, &directory);
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());
    service.start("n1", "n1");
    service.variables.insert("NATS_URL", second.url.clone());
    service.until_healthy().await;

    first.program.as_ref().unwrap().signal("USR2");
    until("it connects again", async || {
        let log = fs::read_to_string(service.log("n1")).unwrap();
        log.split_once("lame duck")?.1.contains("NATS: connected").then_some(())
    })
    .await;

    service.until_healthy().await;
    assert_eq!(increment(&service.client().await).await, 1);
}

async fn a_host_logs_a_refused_connection_for_clients_and_tries_again() {
    let configuration = CONFIGURATION.replace("\"1s\"", "\"1h\"") + "max_connections: 5";
    let server = Server::with_configuration("connections", &configuration);

    let mut others = Vec::new();
    for _ in 0..4 {
        others.push(RawClient::connect(&server, "node", NODE_PASSWORD).await);
    }

    let mut service = Service::new(&server.url, &server.directory);
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());
    service.start("n1", "n1");
    until_logged(&service.log("n1"), "the connection for clients: ").await;

    drop(others);
    service.until_healthy().await;
    assert_eq!(increment(&service.client().await).await, 1);
}
