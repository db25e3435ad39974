//! Tests of what `status` and the metrics report about a node's disk.

use std::{cell::Cell, fs, time::Duration};

use serde_json::Value;

use crate::{
    service::Service,
    support::{Host, assert_says, http, until},
};

trials![
    a_members_files_fit_the_size_that_the_manual_asks_for,
    the_files_of_all_members_fit_that_size_during_a_catch_up,
    a_failing_compaction_shows_until_one_succeeds
];

/// The number of rows. Each row is so small that a member's file is mostly syntax.
const ROWS: u64 = 10_000;

async fn figure(service: &Service, name: &str) -> u64 {
    let status: Value = service.shell.attempt("-o operator status --json").await.1.parse().unwrap();
    status["nodes"][0][name].as_u64().unwrap()
}

async fn metric(host: &Host, name: &str) -> Option<i64> {
    let text = http(host.metrics, "GET /metrics", "").await.unwrap();
    let line = text.lines().find(|line| line.starts_with(&format!("maelstrom_{name}{{")))?;

    line.rsplit(' ').next()?.parse().ok()
}

/// The manual adds 20 MB, which would hide any error at this size.
async fn a_members_files_fit_the_size_that_the_manual_asks_for() {
    let (service, [host]) = Service::replicating("replicated-rows").await;
    let length = |name: &str| fs::metadata(service.path("n1/data").join(name)).map_or(0, |file| file.len());

    let (mut longest_file, mut most_bytes) = (0, 0);
    for write in 0.. {
        assert!(write < 1_000, "the file is not compacted");
        host.add(if write == 0 { ROWS } else { ROWS / 10 }).await;

        let file = length("storage.wal");
        if file < longest_file {
            break;
        }
        longest_file = file;
        most_bytes = most_bytes.max(file + length("storage.wal.new"));
    }

    let stored = figure(&service, "stored_bytes").await;
    assert!((2 * stored..10 * stored).contains(&most_bytes), "{most_bytes} bytes for {stored}");

    assert!(figure(&service, "free_bytes").await > 0);
    for name in ["stored_bytes", "disk_free_bytes", "disk_spare_bytes"] {
        assert!(metric(&host, name).await > Some(0), "{name}");
    }
}

async fn the_files_of_all_members_fit_that_size_during_a_catch_up() {
    let (service, [first, _second, third]) = Service::replicating("replicated-rows").await;
    for _ in 0..3 {
        first.add(3 * ROWS).await;
    }
    third.stop().await;

    let most_bytes = Cell::new(0);
    let measure = async {
        loop {
            for member in ["n1", "n2", "n3"] {
                let length =
                    |name| fs::metadata(service.path(member).join(name)).map_or(0, |file| file.len());
                most_bytes
                    .set(most_bytes.get().max(length("data/storage.wal") + length("data/storage.wal.new")));
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    };

    // Each round writes more than the members keep of their log, so n3 needs a copy of the data.
    let write_round = async || {
        for _ in 0..8 {
            first.add(ROWS).await;
        }
    };
    let catch_up = async {
        write_round().await;
        let third = service.start("n3", "replicated-rows");

        write_round().await;
        service.until_healthy().await;
        write_round().await;
        third
    };

    let _third = tokio::select! {
        third = catch_up => third,
        () = measure => unreachable!("it never ends"),
    };

    let (stored, most_bytes) = (figure(&service, "stored_bytes").await, most_bytes.get());
    assert!((2 * stored..10 * stored).contains(&most_bytes), "{most_bytes} bytes for {stored}");
}

async fn a_failing_compaction_shows_until_one_succeeds() {
    let (service, host) = Service::with_one_host(1, "rows").await;
    let write_until = async |is_failing: bool| {
        until("another state of the compaction", async || {
            host.add(ROWS).await;
            (metric(&host, "compaction_failing").await == Some(is_failing.into())).then_some(())
        })
        .await;
    };

    let copy = service.path("n1/data/storage.wal.new");
    host.add(ROWS).await;
    fs::create_dir(&copy).unwrap();
    write_until(true).await;

    let status = service.until_status(0, "note: n1 can't compact its file").await;
    assert_says(&status, "storage.wal.new");

    fs::remove_dir(&copy).unwrap();
    write_until(false).await;
    assert_eq!(figure(&service, "restarts").await, 0);
}
