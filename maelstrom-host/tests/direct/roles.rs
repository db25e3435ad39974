//! Tests of authorisation: each role is refused the operations of other roles.

use std::fs;

use maelstrom::ErrorCode;
use maelstrom_admin::{Operation, PREFIX};
use maelstrom_host::Client;
use serde_json::json;
use tokio::{io::AsyncWriteExt, join, net::TcpListener, select};

use crate::{
    nodes::Counter,
    service::{Service, list},
    support::{assert_says, until},
    wire::{DISCOVERY, LINE, OPERATION, PING, RELAY, REQUEST, STATUS_POLL, Wire},
};

trials![
    each_role_has_only_its_own_purposes_and_frames,
    strangers_are_refused_with_the_reason,
    an_expired_certificate_loses_its_connection_and_gets_no_other,
    a_member_passes_for_no_other_and_for_no_operator,
    a_member_that_is_not_listed_can_only_poll_status,
    a_request_is_never_taken_for_a_peers_or_an_operators_message,
    whatever_is_wrong_at_an_address_is_named_and_gets_no_frame,
];

async fn each_role_has_only_its_own_purposes_and_frames() {
    let (service, _host) = Service::with_one_host(2, "witness").await;

    // The first kind always has a reply.
    let purposes: [(&str, &[&str], &[u8]); 3] = [
        ("lines", &["shop/n2"], &[STATUS_POLL, LINE, RELAY, PING]),
        ("requests", &["shop/n2", "client"], &[DISCOVERY, REQUEST, PING]),
        ("operations", &["operator"], &[STATUS_POLL, OPERATION, PING]),
    ];

    for (purpose, entitled, kinds) in purposes {
        for folder in ["shop/n2", "client", "operator"] {
            if !entitled.contains(&folder) {
                assert_says(&service.connect(folder, purpose).await.unwrap_err(), "` is no ");
                continue;
            }

            for kind in 0..=RELAY + 1 {
                let mut wire = service.connect(folder, purpose).await.unwrap();
                wire.send(kind, 0, "status", "{}").await;

                let is_open = wire.ask(kinds[0], "", "").await.is_some();
                assert_eq!(is_open, kinds.contains(&kind), "{folder}, {purpose}, {kind}");
            }
        }
    }
}

async fn strangers_are_refused_with_the_reason() {
    let (service, host) = Service::with_one_host(2, "witness").await;
    let (shell, members) = (&service.shell, list(&service.ports));

    shell.run(&format!("setup twin --service shop {members}")).await;
    shell.run(&format!("setup bank {members}")).await;

    // Not even a shared authority joins two services.
    let trusted =
        ["shop", "bank"].map(|name| fs::read(service.path(name).join("n1/authorities.pem")).unwrap());
    fs::write(service.path("n1/authorities.pem"), trusted.concat()).unwrap();
    host.until_logged("the new files").await;

    for (name, purpose) in [("n2", "lines"), ("client", "requests"), ("operator", "operations")] {
        let refusal = async |directory: Option<&str>, version| {
            let folder = directory.map(|directory| format!("{directory}/{name}"));
            service.secure(folder.as_deref()).await.greet(version, purpose).await.unwrap_err()
        };

        assert_says(&refusal(None, 1).await, "CertificateRequired");
        assert_says(&refusal(Some("twin"), 1).await, "UnknownCA");
        assert_says(&refusal(Some("bank"), 1).await, "belongs to the service `bank`");
        assert_says(&refusal(Some("shop"), 2).await, "versions 1 and 2");
    }
    host.until_logged("from 127.0.0.1: its certificate is from an unknown authority").await;

    let error = Client::<Counter>::connect(service.path("twin/client")).await.unwrap_err();
    assert_says(error.text(), "unknown authority");
}

async fn an_expired_certificate_loses_its_connection_and_gets_no_other() {
    let (service, host) = Service::with_one_host(1, "witness").await;

    // On a busy machine, it may expire before its first use.
    let mut seconds = 1;
    let (folder, mut wire) = until("a connection", async || {
        seconds *= 3;
        service.shell.run(&format!("issue shop client brief{seconds} --valid-for {seconds}s")).await;

        let folder = format!("shop/brief{seconds}");
        service.connect(&folder, "requests").await.ok().map(|wire| (folder, wire))
    })
    .await;

    wire.until_closed().await;
    host.until_logged("its certificate has expired").await;
    assert_says(&service.connect(&folder, "requests").await.unwrap_err(), "CertificateExpired");

    let error = Client::<Counter>::connect(service.path(&folder)).await.unwrap_err();
    assert_eq!(error.code(), ErrorCode::Abort);
    assert_says(error.text(), "has expired: run `renew`");
}

async fn a_member_passes_for_no_other_and_for_no_operator() {
    let (service, host) = Service::with_one_host(3, "witness").await;
    let line = |src: &str, kind: &str, note: &str| {
        json!({"src": src, "dest": "n1", "body": {"type": kind, "note": note}}).to_string()
    };

    let others = ["n1", "n3", "n22", "", "host", "the host", "operator _INBOX.1.1"];
    let mut forged = others.map(|src| line(src, "any", "forged")).to_vec();

    forged.extend(["\n", "\r"].map(|gap| line("n2", "any", "forged") + gap + &line("n3", "any", "forged")));
    forged.push(line("n3", "any", "forged").replacen('{', r#"{"src":"n2","#, 1));

    for name in Operation::NAMES {
        let plain = line("n2", &format!("{PREFIX}{name}"), "forged");
        forged.extend([
            plain.replace('$', r"\u0024"),
            plain.replace(r#""type""#, r#""type":"any","type""#),
            plain,
        ]);
    }

    let wire = service.connect("shop/n2", "lines").await.unwrap();
    for line in forged.into_iter().chain([line("_INBOX.1.1", "any", "passed on"), line("n2", "any", "own")]) {
        wire.send(LINE, 0, "", &line).await;
    }

    host.until_logged("noted own").await;
    assert_says(&host.log(), "noted passed on");
    assert_says(&host.log(), "a message of n2 was dropped: it claims to be from `n3`");
    assert!(!host.log().contains("noted forged"));
}

async fn a_member_that_is_not_listed_can_only_poll_status() {
    let (service, host) = Service::with_one_host(2, "witness").await;
    let earlier = service.connect("shop/n2", "lines").await.unwrap();

    service.shell.run(&format!("set-addresses shop {}", list(&service.ports[..1]))).await;
    service.distribute(&[&host]).await;
    let refusal = until("a refusal", async || service.connect("shop/n2", "requests").await.err()).await;
    assert_says(&refusal, "do not list the member `n2`");

    for mut wire in [earlier, service.connect("shop/n2", "lines").await.unwrap()] {
        wire.send(LINE, 0, "", r#"{"src":"n2","dest":"n1","body":{"type":"any","note":"unlisted"}}"#).await;
        assert_eq!(wire.ask(STATUS_POLL, "", "").await.unwrap()["node"], "n1");
    }

    let client = service.connect("client", "requests").await.unwrap();
    client.send(REQUEST, 0, "any", r#"{"note":"later"}"#).await;

    host.until_logged("noted later").await;
    assert!(!host.log().contains("noted unlisted"));
}

async fn a_request_is_never_taken_for_a_peers_or_an_operators_message() {
    let (service, [host]) = Service::replicated().await;
    let of_peers = ["hello", "append", "vote", "install", "requests"];
    let fields = r#"{"src":"n1","version":1,"node":"n1","delta":1}"#;
    let not_supported = ErrorCode::NotSupported.number();

    for folder in ["client", "n1"] {
        let mut wire = service.connect(folder, "requests").await.unwrap();

        for name in Operation::NAMES.iter().chain(&of_peers) {
            let kind = format!("{PREFIX}{name}");
            let keyed = format!(r#"["{name}",{fields}]"#);
            let wrapped = json!({"key": format!("in {name}"), "request": {"type": kind}}).to_string();

            assert_eq!(wire.ask(REQUEST, &kind, fields).await.unwrap()["code"], not_supported, "{kind}");
            assert_eq!(wire.ask(REQUEST, &kind, &keyed).await.unwrap()["type"], "error", "{kind}");
            assert_eq!(wire.ask(REQUEST, "$once", &wrapped).await.unwrap()["type"], "error", "{kind}");
        }
        assert_eq!(wire.ask(REQUEST, "init", fields).await.unwrap()["code"], not_supported);
    }

    let mut wire = service.connect("operator", "operations").await.unwrap();
    for name in of_peers.iter().chain(&["add"]) {
        assert_eq!(wire.ask(OPERATION, name, fields).await.unwrap()["code"], not_supported, "{name}");
    }

    assert_eq!(wire.ask(OPERATION, "status", "").await.unwrap()["type"], "$replicated.status_ok");
    assert_eq!(host.add(1).await, 1);
}

async fn whatever_is_wrong_at_an_address_is_named_and_gets_no_frame() {
    let (service, host) = Service::with_one_host(3, "witness").await;
    let port = service.ports[1];
    service.shell.run(&format!("setup twin --service shop {}", list(&service.ports))).await;

    let named = async |cause: &str| {
        let text = format!("can't reach n2 at 127.0.0.1:{port}: {cause}");
        let problem = format!("n1 and this command {text}");
        join!(host.until_logged(&text), service.until_status(1, &problem));
    };
    named("Connection refused").await;

    let listener = TcpListener::bind(("127.0.0.1", port)).await.unwrap();
    let pose = async |folder: &str| loop {
        if let Ok(mut wire) = Wire::accept(&listener, &service.path(folder)).await {
            assert!(wire.next().await.is_err(), "{folder}");
        }
    };

    for (folder, cause) in [
        ("shop/n3", "the member `n3` of `shop` answers there"),
        ("twin/n2", "its certificate is from an unknown authority"),
        ("client", "TLS: invalid peer certificate"),
    ] {
        select! {
            () = named(cause) => {}
            _ = pose(folder) => {}
        }
    }

    let speak_http = async {
        let mut open = Vec::new();

        loop {
            let mut socket = listener.accept().await.unwrap().0;
            socket.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await.ok();
            open.push(socket);
        }
    };
    select! {
        () = named("it does not speak TLS") => {}
        _ = speak_http => {}
    }
}
