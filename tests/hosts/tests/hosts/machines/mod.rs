//! Tests of a replicated service on machines that are network namespaces, under load and through its whole life cycle.
//!
//! `.ci/soak machines` runs this in namespaces of its own, so that nothing outlives it and no packet leaves it. Each of `n1`, `n2` and `n3`
//! has a member, and over NATS also a server. The clients and the operator are on the bridge between them.

mod load;
mod site;

use std::{
    env,
    fs::File,
    net::{Ipv4Addr, SocketAddr},
    os::unix::fs::MetadataExt,
    path::PathBuf,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use maelstrom_check::checker::Verdict;

use self::{
    load::{CLIENTS, KEYS, Load},
    site::{MACHINES, Site},
};
use crate::{gateway::Gateway, last_disk::kill_and_wait, network::Transport, nodes, service::THREE};

trials![
    soak_a_service_keeps_its_promise: both,
    soak_the_same_trial_finds_planted_mistakes: both,
    soak_a_release_is_upgraded_and_rolled_back: both,
    soak_a_rolling_upgrade_converts_the_data: both,
    soak_one_surviving_disk_has_every_write: both,
    soak_many_keys_survive_a_compaction_a_backup_and_a_failover: both,
];

struct Findings {
    verdict: Verdict,
    /// How often the counter was incremented beyond all calls that may have run.
    repetitions: u64,
    /// For each measured fault, the longest time that a client went without a success.
    outages: Vec<Duration>,
}

async fn soak_a_service_keeps_its_promise(transport: Transport) {
    let findings = trial(transport, "machines", false).await;

    assert_eq!((findings.verdict, findings.repetitions), (Verdict::Valid, 0));
    assert!(findings.outages.iter().all(|outage| *outage < Duration::from_secs(5)));
}

/// The node forgets its registers, and the clients declare an increment read-only, so that its retries have no key.
async fn soak_the_same_trial_finds_planted_mistakes(transport: Transport) {
    let findings = trial(transport, "machines-planted", true).await;

    assert_eq!(findings.verdict, Verdict::Invalid);
    assert!(findings.repetitions > 0);
}

async fn soak_a_release_is_upgraded_and_rolled_back(transport: Transport) {
    let mut site = Site::new(transport, "machines-release");
    let folder = PathBuf::from(env::var_os("RELEASED").expect("`.ci/soak machines` builds the release"));
    let host = if transport == Transport::Nats { "maelstrom-nats" } else { "maelstrom-host" };
    let released = (folder.join(host), folder.join("node"));
    let present = (site.service.host_program.clone(), site.service.node_program.clone());

    (site.service.host_program, site.service.node_program) = released.clone();
    site.service.start_three();
    site.service.init().await;

    let findings = under_load(&mut site, false, async |site, load| {
        let mut outages = Vec::new();

        for (step, programs) in [("upgraded", present), ("rolled back", released)] {
            (site.service.host_program, site.service.node_program) = programs;

            for machine in THREE {
                site.calm(&format!("{machine} is {step}")).await;
                let began = Instant::now();

                site.restart(machine).await;
                outages.push(load.longest_gap(began));
            }
        }
        site.calm("the load ends").await;
        outages
    })
    .await;

    println!("the longest waits were {:.1?}", findings.outages);
    assert_eq!((findings.verdict, findings.repetitions), (Verdict::Valid, 0));
    assert!(findings.outages.iter().all(|outage| *outage < Duration::from_secs(10)));
}

async fn soak_a_rolling_upgrade_converts_the_data(transport: Transport) {
    let mut site = Site::new(transport, "machines-conversion");
    site.service.start_three();
    site.service.init().await;
    site.service.variables.insert(nodes::VARIABLE, "converted".to_owned());

    let is_converted = async |site: &Site| {
        site.service.operate(&["backup", "-"]).await.unwrap().contains(r#"["put","tenths","#)
    };
    let findings = under_load(&mut site, false, async |site, load| {
        load.progress().await;
        let began = Instant::now();

        for machine in THREE {
            site.calm(&format!("{machine} is upgraded")).await;
            assert!(!is_converted(site).await, "{machine} could not have served");
            site.restart(machine).await;
        }

        site.calm("the load ends").await;
        load.progress().await;
        vec![load.longest_gap(began)]
    })
    .await;

    println!("the longest wait was {:.1?}", findings.outages[0]);
    assert_eq!((findings.verdict, findings.repetitions), (Verdict::Valid, 0));
    assert!(findings.outages[0] < Duration::from_secs(10));
    assert!(is_converted(&site).await);
}

/// The load never pauses, and one history spans all three clusters.
async fn soak_one_surviving_disk_has_every_write(transport: Transport) {
    let mut site = Site::new(transport, "machines-last-disk");
    site.service.start_three();
    site.service.init().await;

    let findings = under_load(&mut site, false, async |site, load| {
        for option in ["--directory", "--member"] {
            let leader = site.calm(&format!("two disks are lost, and {option} saves the third")).await;
            let absent = crate::service::other_than(&leader);
            let survivor = THREE.into_iter().find(|id| ![absent, &leader].contains(id)).unwrap();

            // With one member down, each acknowledged write has reached both others.
            site.lose_disk(absent).await;
            load.progress().await;
            if option == "--directory" {
                kill_and_wait(&mut site.service, survivor).await;
            }
            site.lose_disk(&leader).await;

            let file = format!("backup{option}");
            site.service.operate(&["backup", &file, option, survivor]).await.unwrap();
            site.lose_disk(survivor).await;

            site.service.start_three();
            site.service.operate(&["restore", &file]).await.unwrap();
            load.progress().await;
        }
        Vec::new()
    })
    .await;

    assert_eq!((findings.verdict, findings.repetitions), (Verdict::Valid, 0));
}

async fn soak_many_keys_survive_a_compaction_a_backup_and_a_failover(transport: Transport) {
    let count: u64 = env::var("STORED_KEYS").map_or(1_000_000, |count| count.parse().unwrap());
    // The load has the registers below `KEYS`.
    let ranges = || (KEYS..KEYS + count).step_by(2_000).map(|first| first..(first + 2_000).min(KEYS + count));

    let mut site = Site::new(transport, "machines-keys");
    site.service.start_three();
    site.service.init().await;

    let client = site.service.client().await;
    let write_all = async |round| {
        for keys in ranges() {
            client.call(async move |store| store.write_range(keys, round).await).await.unwrap();
        }
    };
    let check_all = async |round| {
        for keys in ranges() {
            let expected = keys.clone().count();
            let found = client.call(async move |store| store.count_range(keys, round).read_only().await);
            assert_eq!(found.await.unwrap(), expected);
        }
    };

    let mut round = 0;
    let findings = under_load(&mut site, false, async |site, load| {
        write_all(round).await;

        site.calm("the keys are overwritten until each member has compacted its file").await;
        let began = Instant::now();
        let files = THREE.map(|id| File::open(site.service.directory.join(id).join("storage.wal")).unwrap());

        // A compaction replaces the file.
        while round == 0 || files.iter().any(|file| file.metadata().unwrap().nlink() > 0) {
            round += 1;
            write_all(round).await;
        }
        let mut outages = vec![load.longest_gap(began)];

        site.calm("a backup is taken").await;
        let began = Instant::now();
        site.service.operate(&["backup", "keys.backup"]).await.unwrap();
        outages.push(load.longest_gap(began));

        let leader = site.calm("the leader is killed").await;
        let began = Instant::now();
        site.service.kill(&leader);
        check_all(round).await;
        outages.push(load.longest_gap(began));

        site.service.start(&leader, "n1,n2,n3");
        site.calm("the load ends").await;
        outages
    })
    .await;

    println!("with {count} keys, the longest waits were {:.1?}", findings.outages);
    assert_eq!((findings.verdict, findings.repetitions), (Verdict::Valid, 0));

    site.restore_on_empty_disks(THREE, "keys.backup").await;
    check_all(round).await;
}

async fn trial(transport: Transport, name: &str, has_mistakes: bool) -> Findings {
    let mut site = Site::new(transport, name);
    site.service.start_three();
    site.service.init().await;

    // Over NATS, the gateway is beside the clients.
    let gateway = if transport == Transport::Nats { Some(Gateway::start(&site.service).await) } else { None };
    let addresses: Vec<SocketAddr> = match &gateway {
        Some(gateway) => vec![(Ipv4Addr::LOCALHOST, gateway.port).into()],
        None => MACHINES.iter().filter_map(|id| site.service.http_address(id)).collect(),
    };

    let findings = under_load(&mut site, has_mistakes, async |site, load| {
        let life = async {
            let outages = site.live(load).await;
            load.is_over.set(true);
            outages
        };
        tokio::join!(life, join_all((0..THREE.len()).map(|number| load.count_by_curl(number, &addresses)))).0
    })
    .await;

    assert_eq!(site.service.client().await.call(async |store| store.version().await).await.unwrap(), 2);
    findings
}

/// Runs the clients for as long as `events`, which returns the outages.
async fn under_load(
    site: &mut Site,
    has_mistakes: bool,
    events: impl AsyncFnOnce(&mut Site, &Load) -> Vec<Duration>,
) -> Findings {
    let load = Load::new(has_mistakes);
    let clients = join_all((0..CLIENTS).map(|_| site.service.client())).await;
    let work = (0..).zip(&clients).map(async |(number, client)| {
        tokio::join!(load.use_registers(number, client), load.count(number, client))
    });

    let life = async {
        let outages = events(site, &load).await;
        load.is_over.set(true);
        outages
    };
    let (_, outages) = tokio::join!(join_all(work), life);

    load.print_longest_calls(&site.steps.borrow());

    let total = clients[0].call(async |store| store.total().await).await.unwrap();
    let (acknowledged, unknown) = (load.totals.borrow().len() as u64, load.unknown_increments.get());
    println!("the counter is {total}, after {acknowledged} acknowledged and {unknown} unknown increments");
    assert!(load.totals.borrow().last() <= Some(&total));

    Findings {
        verdict: load.history.check(&site.service.directory),
        repetitions: total.saturating_sub(acknowledged + unknown),
        outages,
    }
}
