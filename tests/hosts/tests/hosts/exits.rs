//! Tests of what makes a host or a gateway exit, and with which status.

use std::{fs, net::TcpListener, process::Command, time::Duration};

use tokio::time::sleep;

use crate::{
    network::{Network, Transport},
    nodes,
    service::Service,
    support::{CLIENT_PASSWORD, Program, Server, after_shell, append_to, until_logged},
};

trials![only_a_failure_that_may_pass_exits_with_75, an_ignored_signal_stays_ignored: both];

fn gateway(service: &Service, address: &str) -> Command {
    let mut gateway = service.operator(&["gateway", "--listen", address]);

    gateway.env("NATS_PASSWORD", CLIENT_PASSWORD).stderr(append_to(&service.log("gateway")));
    gateway
}

async fn assert_status(program: &mut Command, status: i32) {
    assert_eq!(Program::start(program).exit().await.code(), Some(status), "{program:?}");
}

async fn only_a_failure_that_may_pass_exits_with_75() {
    let server = Server::start("statuses");
    let mut service = Service::new(&server.url, &server.directory);
    let host = || service.host("n1", "n1", "n1");

    for (variable, value, status) in [
        ("MAELSTROM_SERVICE", "a.b", 1),
        ("NATS_URL", "[", 1),
        ("NATS_CERT", "/dev/null", 1),
        ("NATS_KEY", "/none", 1),
        ("NATS_CREDS", "/none", 75),
        ("NATS_CREDS", "/dev/null", 75),
        ("NATS_CA", "/none", 75),
    ] {
        assert_status(host().env(variable, value), status).await;
        assert_status(gateway(&service, "127.0.0.1:0").env(variable, value), status).await;
    }

    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    for (address, status) in [(&*taken.local_addr().unwrap().to_string(), 75), ("portless", 2)] {
        assert_status(host().args(["--metrics", address]), status).await;
        assert_status(&mut gateway(&service, address), status).await;
    }

    assert_status(gateway(&service, "127.0.0.1:0").env("NATS_PASSWORD", "wrong"), 1).await;
    assert_status(host().env("MAELSTROM_STARTUP_WAIT", "soon"), 2).await;
    assert_status(&mut service.host("n1", "n2", "n1"), 1).await;

    service.node_program = "/none".into();
    assert_status(&mut service.host("n1", "n1", "n1"), 75).await;
}

async fn an_ignored_signal_stays_ignored(transport: Transport) {
    let network = Network::start(transport, "ignored-signals");
    let mut service = Service::from(&network);
    service.variables.insert(nodes::VARIABLE, "bare".to_owned());

    // Over the direct transport, the gateway is a part of the host.
    let mut programs = vec![("n1", service.host("n1", "n1", "n1"), "started n1")];
    if transport == Transport::Nats {
        programs.push(("gateway", gateway(&service, "127.0.0.1:0"), "listening"));
    }

    for (name, program, ready) in programs {
        let log = service.log(name);
        let mut shell = after_shell("trap '' HUP INT", &program);
        shell.stderr(append_to(&log));

        let mut program = Program::start(&mut shell);
        until_logged(&log, ready).await;
        program.signal("HUP");
        program.signal("INT");

        sleep(Duration::from_secs(2)).await;
        assert_eq!(program.0.try_wait().unwrap(), None, "{}", fs::read_to_string(&log).unwrap());

        program.signal("TERM");
        assert!(program.exit().await.success());
    }
}
