//! Tests of how a host behaves towards a supervisor, a container and the reader of its log.

use std::{
    env,
    ffi::OsStr,
    fs,
    os::unix::{ffi::OsStrExt, fs::MetadataExt},
    process::Stdio,
};

use futures_util::future::join_all;
use serde_json::json;

use crate::{
    nodes,
    service::Service,
    support::{Shell, assert_says, free_port, http, until},
};

trials![
    each_health_check_has_its_own_meaning,
    variables_stand_for_options_and_an_unread_log_stops_nothing,
    a_member_on_loopback_serves_its_metrics_only_there,
    a_variable_without_an_address_only_gets_a_warning,
    no_text_of_a_client_passes_for_a_line_of_the_host,
    only_the_journal_gets_priorities,
    a_damaged_disk_gets_no_advice_about_fields,
];

async fn each_health_check_has_its_own_meaning() {
    let (service, [n1, n2, n3]) = Service::replicated().await;

    let until_passing = async |wanted: [bool; 3]| {
        for port in [n1.http, n1.metrics] {
            let passes = async |path| {
                service.shell.attempt(&format!("probe http://127.0.0.1:{port}/{path}")).await.0 == 0
            };
            let is_wanted =
                async || (join_all(["livez", "healthz", "readyz"].map(passes)).await == wanted).then_some(());

            until(&format!("{wanted:?}"), is_wanted).await;
        }
    };
    until_passing([true, true, true]).await;

    n3.stop().await;
    until_passing([true, true, false]).await;

    n2.stop().await;
    until_passing([true, false, false]).await;

    let _hosts = ["n2", "n3"].map(|member| service.start(member, "replicated"));
    until_passing([true, true, true]).await;
}

async fn a_member_on_loopback_serves_its_metrics_only_there() {
    for all_interfaces in ["", "[::]"] {
        let service = Service::new(1).await;
        let (metrics, log) = (free_port(), service.path("log"));

        let mut command = service.shell.command(&format!("run shop/n1 --metrics {all_interfaces}:{metrics}"));
        command.arg(env::current_exe().unwrap()).env(nodes::VARIABLE, "witness");
        let _host = command.stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap();

        until("health", async || http(metrics, "GET /healthz", "").await.ok()).await;
        let log = until("the start in the log", async || {
            std::fs::read_to_string(&log).ok().filter(|log| log.contains("started n1"))
        })
        .await;

        let bound: Vec<&str> =
            log.lines().filter_map(|line| Some(line.split_once("metrics are at ")?.1)).collect();
        assert_eq!(bound, [format!("http://127.0.0.1:{metrics}/metrics")]);
    }
}

async fn variables_stand_for_options_and_an_unread_log_stops_nothing() {
    let service = Service::new(1).await;
    let [port, metrics] = [free_port(), free_port()];

    let mut command = service.shell.command("run shop/n1");
    command.arg(env::current_exe().unwrap()).env(nodes::VARIABLE, "witness").stderr(Stdio::piped());
    command
        .env("MAELSTROM_HTTP", format!("127.0.0.1:{port}"))
        .env("MAELSTROM_METRICS", format!(":{metrics}"));
    let _host = command.env("MAELSTROM_HOST_DATA", "volume").spawn().unwrap();

    until("health", async || http(port, "GET /healthz", "").await.ok()).await;
    assert!(service.path("volume").is_dir());

    let request = json!({"bytes": 1, "note": "x".repeat(50_000)}).to_string();
    for _ in 0..200 {
        http(port, "POST /text", &request).await.unwrap();
    }
    http(metrics, "GET /healthz", "").await.unwrap();
}

async fn a_variable_without_an_address_only_gets_a_warning() {
    let shell = Shell::new();

    for variable in ["MAELSTROM_HTTP", "MAELSTROM_METRICS"] {
        for value in [&b"1"[..], b"http://m1:80", b"m1:80,m2:80", b"\xff:80"] {
            // The missing credentials end the host before it listens.
            for (flags, status, warnings) in
                [("", 75, 1), (" --http :1 --metrics :2", 75, 0), (" --http 1", 2, 0), (" --metrics 1", 2, 0)]
            {
                let mut command = shell.command(&format!("run missing node{flags}"));
                let output = command.env(variable, OsStr::from_bytes(value)).output().await.unwrap();
                let log = String::from_utf8_lossy(&output.stderr);

                assert_eq!(output.status.code(), Some(status), "{log}");
                assert_eq!(
                    log.matches(&format!("warning: {variable} is ignored")).count(),
                    warnings,
                    "{log}"
                );
            }
        }
    }
}

async fn no_text_of_a_client_passes_for_a_line_of_the_host() {
    const PIECES: [&str; 11] = [
        "\n",
        "\r",
        "\u{1b}[2J",
        "\u{1b}[8m",
        "\u{9b}",
        "\u{85}",
        "\u{2028}",
        "<3>",
        "12:00:00.000000 ",
        "2030-01-01T00:00:00.000Z ",
        "error: forged",
    ];
    let (_service, host) = Service::with_one_host(1, "witness").await;
    let mut rng = fastrand::Rng::with_seed(1);

    let note: String = (0..5_000).map(|_| rng.choice(PIECES).unwrap()).chain(["the end"]).collect();
    http(host.http, "POST /text", &json!({"bytes": 1, "note": note}).to_string()).await.unwrap();
    host.until_logged("the end").await;

    let log = host.log();
    assert_eq!(log.matches("forged").count(), note.matches("forged").count());

    for line in log.split('\n') {
        assert!(!line.contains(|letter: char| letter.is_control() || letter == '\u{2028}'), "{line:?}");
        assert!(!line.contains("forged") || line.split(' ').nth(1) == Some("node:"), "{line:?}");
    }
}

async fn only_the_journal_gets_priorities() {
    let shell = Shell::new();
    let path = shell.path().join("log");

    for is_journal in [true, false] {
        let log = fs::File::create(&path).unwrap();
        let file = log.metadata().unwrap();
        let stream = format!("{}:{}", file.dev(), file.ino() + u64::from(!is_journal));

        shell.command("run missing node").env("JOURNAL_STREAM", stream).stderr(log).status().await.unwrap();

        let log = fs::read_to_string(&path).unwrap();
        assert_says(&log, "Z error: reading missing");
        assert_eq!(log.starts_with("<3>"), is_journal, "{log}");
    }
}

async fn a_damaged_disk_gets_no_advice_about_fields() {
    let shell = Shell::new();
    fs::create_dir(shell.path().join("data")).unwrap();
    fs::write(shell.path().join("data/storage.wal"), "junk\n").unwrap();

    let host = shell.start("single data", "durable");
    host.until_logged("is restarted").await;

    assert_says(&host.log(), "storage.wal is damaged");
    assert!(!host.log().contains("unknown fields"));
}
