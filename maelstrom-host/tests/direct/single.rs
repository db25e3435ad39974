//! Tests of a single machine without `setup`, and of the ways in which a host exits.

use std::{fs, net::TcpListener};

use crate::{
    service::Service,
    support::{Shell, free_port, http_with_headers},
};

trials![
    a_node_keeps_its_data_through_stops_and_kills,
    the_directory_of_one_of_three_members_is_refused_unharmed,
    the_exit_status_says_whether_to_start_again,
    a_member_opens_no_http_port_unless_it_is_asked_to,
    a_rebound_name_gets_only_the_health_checks,
];

async fn a_node_keeps_its_data_through_stops_and_kills() {
    let shell = Shell::new();

    for node in ["durable", "replicated"] {
        for start in 1..=3 {
            let host = shell.start(&format!("single {node}"), node);
            host.until_healthy().await;
            assert_eq!(host.add(1).await, start, "{node}");

            if start != 2 {
                host.stop().await;
            }
        }
    }
}

async fn the_directory_of_one_of_three_members_is_refused_unharmed() {
    let (service, [n1, n2, n3]) = Service::replicated().await;
    let single = |data: &str| service.shell.start(&format!("single {data}"), "replicated");

    assert_eq!(n2.add(1).await, 1);
    n2.stop().await;

    for data in ["n2", "n2/data", "shop/n2/data"] {
        single(data).expect_exit(1, "start a member with `run`").await;
    }

    fs::rename(service.path("n2/data"), service.path("apart")).unwrap();
    single("apart").expect_exit(1, "n2, which is one of several members").await;

    let n2 = service.shell.start("run n2 --data apart", "replicated");
    service.until_healthy().await;
    n2.until_healthy().await;

    n3.stop().await;
    assert_eq!((n2.add(1).await, n1.add(1).await), (2, 3));
}

async fn the_exit_status_says_whether_to_start_again() {
    let service = Service::new(1).await;
    let (shell, port) = (&service.shell, service.ports[0]);

    let taken = TcpListener::bind(("127.0.0.1", port)).unwrap();
    let in_use = format!("listening on 127.0.0.1:{port}: I/O error: Address already in use");

    service.start("n1", "durable").expect_exit(75, &in_use).await;
    shell.start_at("single data", "durable", port, free_port()).expect_exit(75, &in_use).await;
    shell.start_at("single data", "durable", free_port(), port).expect_exit(75, &in_use).await;
    drop(taken);

    shell.start("run missing", "durable").expect_exit(75, "missing/identity.pem").await;
    shell.start("run client", "durable").expect_exit(1, "credentials for the role `member`").await;
    shell.start("run n1 --listen 7400", "durable").expect_exit(2, "write it like").await;

    let starting = service.start("n1", "replicated");
    starting.until_logged("listening on http").await;
    starting.stop().await;
}

async fn a_member_opens_no_http_port_unless_it_is_asked_to() {
    let service = Service::new(1).await;
    let host = service.shell.start_without_http("run shop/n1", "durable");

    service.until_healthy().await;
    host.until_logged("add `--http 127.0.0.1:8080`").await;

    assert!(!host.log().contains("listening on http"), "{}", host.log());
    host.stop().await;
}

async fn a_rebound_name_gets_only_the_health_checks() {
    let (shell, port) = (Shell::new(), free_port());
    shell.run(&format!("setup keys --service shop n1=m1.invalid:{port}")).await;

    // A member reaches itself without its name.
    let host = shell.start(&format!("run keys/n1 --listen 127.0.0.1:{port}"), "durable");
    host.until_healthy().await;

    for (name, is_refused) in
        [("rebound.invalid", true), ("m1.invalid", false), ("m1", false), ("10.0.0.1", false)]
    {
        for (port, path, is_private) in [
            (host.http, "/openapi.json", true),
            (host.metrics, "/metrics", true),
            (host.http, "/livez", false),
            (host.metrics, "/livez", false),
        ] {
            let header = format!("host: {name}:{port}\r\n");
            let response = http_with_headers(port, &format!("GET {path}"), &header, "").await;
            let is_forbidden = response.is_err_and(|response| response.starts_with("HTTP/1.0 403 "));

            assert_eq!(is_forbidden, is_refused && is_private, "{name}{path}");
        }
    }
}
