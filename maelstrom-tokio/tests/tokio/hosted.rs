//! A node within a program that has a runtime of its own.

use std::{fs, path::Path, time::Duration};

use maelstrom::{
    engine::{Engine, EngineOptions},
    host::{Host, HostOptions},
};

use crate::{
    job::{Job, UNIT, Worker},
    refusals::panic_of,
};

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        a_host_starts_and_stops_within_tokio_main,
        an_engine_within_tokio_main_names_the_remedy
    ]
}

#[tokio::main(worker_threads = 1)]
async fn a_host_starts_and_stops_within_tokio_main() {
    let data = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("hosted-{}", std::process::id()));

    for starts in 1..=2 {
        let host = Host::<Worker>::start(HostOptions::new("n0", &data)).unwrap();
        let stored = host.client().call(async |node| {
            let job = Job::Spawned(vec![Job::Sleep(1), Job::BlockingSleep(1), Job::Wake, Job::Store]);
            node.in_handler(job).timeout(500 * UNIT).await?;
            node.stored().timeout(500 * UNIT).await
        });

        assert_eq!(stored.await.unwrap(), starts);
        host.stop().unwrap();
    }
    fs::remove_dir_all(data).unwrap();
}

#[tokio::main(flavor = "current_thread")]
async fn an_engine_within_tokio_main_names_the_remedy() {
    let refusal = panic_of(|| Engine::<Worker>::new((), EngineOptions::new(0)).advance(Duration::ZERO));
    assert!(refusal.contains("`maelstrom::host::Host` (docs/guide/tokio.md)"), "{refusal}");
}
