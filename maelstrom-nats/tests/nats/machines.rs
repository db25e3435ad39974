//! A replicated service on machines that are network namespaces, under load and through all that happens to one in its life.
//!
//! `.ci/soak machines` runs this in namespaces of its own, so that nothing outlives it and no packet leaves it. Each of `n1`, `n2` and `n3`
//! has a NATS server and a member. The clients and the operator are on the bridge between them.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    env,
    fs::{self, File},
    net::TcpStream,
    os::unix::fs::MetadataExt,
    path::PathBuf,
    process::Command,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use maelstrom::Error;
use maelstrom_check::checker::Verdict;
use maelstrom_nats::Client;
use serde_json::json;
use tokio::{sync::RwLock, time::sleep};

use crate::{
    history::History,
    last_disk::kill_and_wait,
    nodes::{self, Store},
    service::{Service, THREE},
    support::{CONFIGURATION, Program, append_to, empty_directory, until, until_logged, with_passwords},
};

trials![
    soak_a_service_keeps_its_promise,
    soak_the_same_trial_finds_planted_mistakes,
    soak_a_release_is_upgraded_and_rolled_back,
    soak_a_rolling_upgrade_converts_the_data,
    soak_one_surviving_disk_has_every_write,
    soak_many_keys_survive_a_compaction_a_backup_and_a_failover
];

const CLIENTS: u64 = 6;
const KEYS: u64 = 20;
/// The load on a healthy service before each fault.
const CALM: Duration = Duration::from_secs(2);
const SILENCE: Duration = Duration::from_secs(12);

struct Findings {
    verdict: Verdict,
    /// How often the counter was incremented beyond all calls that may have run.
    repetitions: u64,
    /// For each measured fault, the longest time that a client went without a success.
    outages: Vec<Duration>,
}

async fn soak_a_service_keeps_its_promise() {
    let findings = trial("machines", false).await;

    assert_eq!((findings.verdict, findings.repetitions), (Verdict::Valid, 0));
    assert!(findings.outages.iter().all(|outage| *outage < Duration::from_secs(5)));
}

/// The node forgets its registers, and the clients declare an increment read-only, so that its retries have no key.
async fn soak_the_same_trial_finds_planted_mistakes() {
    let findings = trial("machines-planted", true).await;

    assert_eq!(findings.verdict, Verdict::Invalid);
    assert!(findings.repetitions > 0);
}

async fn soak_a_release_is_upgraded_and_rolled_back() {
    let mut site = Site::new("machines-release");
    let folder = PathBuf::from(env::var_os("RELEASED").expect("`.ci/soak machines` builds the release"));
    let released = (folder.join("host"), folder.join("node"));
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

async fn soak_a_rolling_upgrade_converts_the_data() {
    let mut site = Site::new("machines-conversion");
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
async fn soak_one_surviving_disk_has_every_write() {
    let mut site = Site::new("machines-last-disk");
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

async fn soak_many_keys_survive_a_compaction_a_backup_and_a_failover() {
    let count: u64 = env::var("STORED_KEYS").map_or(1_000_000, |count| count.parse().unwrap());
    // The load has the registers below `KEYS`.
    let ranges = || (KEYS..KEYS + count).step_by(2_000).map(|first| first..(first + 2_000).min(KEYS + count));

    let mut site = Site::new("machines-keys");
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

async fn trial(name: &str, has_mistakes: bool) -> Findings {
    let mut site = Site::new(name);
    site.service.start_three();
    site.service.init().await;

    let findings = under_load(&mut site, has_mistakes, Site::live).await;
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

struct Load {
    has_mistakes: bool,
    history: History,
    /// What the increments have returned.
    totals: RefCell<BTreeSet<u64>>,
    unknown_increments: Cell<u64>,
    /// When the increments of each client have succeeded.
    successes: RefCell<BTreeMap<u64, Vec<Instant>>>,
    /// Each call holds it for reading, so its writer pauses the load.
    gate: RwLock<()>,
    is_over: Cell<bool>,
}

impl Load {
    fn new(has_mistakes: bool) -> Self {
        Self {
            has_mistakes,
            history: History::new(),
            totals: RefCell::default(),
            unknown_increments: Cell::default(),
            successes: RefCell::default(),
            gate: RwLock::default(),
            is_over: Cell::default(),
        }
    }

    /// Reads a key, changes the value that it has read, and writes another one; then the same with the next key.
    async fn use_registers(&self, number: u64, client: &Client<Store>) {
        let (mut process, mut known) = (number, 0);

        for count in (0..).take_while(|_| !self.is_over.get()) {
            sleep(Duration::from_millis(10)).await;
            let _turn = self.gate.read().await;
            let (key, new, is_forgetful) =
                ((number + count / 3) % KEYS, count * CLIENTS + number, self.has_mistakes);

            let (f, mut value) = match count % 3 {
                0 => ("read", json!([key, null])),
                1 => ("cas", json!([key, [known, new]])),
                _ => ("write", json!([key, new])),
            };
            self.history.push(process, "invoke", f, &value);

            let call = client.call(async move |store| match count % 3 {
                0 => store.read(key).read_only().await,
                1 => store.cas(key, known, new).await.map(|()| None).map_err(Error::from),
                _ if is_forgetful => store.write_forgetfully(key, new).await.map(|()| None),
                _ => store.write(key, new).await.map(|()| None),
            });
            match call.await {
                Ok(read) => {
                    if f == "read" {
                        (known, value) = (read.unwrap_or(0), json!([key, read]));
                    }
                    self.history.push(process, "ok", f, &value);
                }
                Err(error) if error.is_definite() => self.history.push(process, "fail", f, &value),
                // The operation may still happen, so its process never continues.
                Err(_) => {
                    self.history.push(process, "info", f, &value);
                    process += CLIENTS;
                }
            }
        }
    }

    async fn count(&self, number: u64, client: &Client<Store>) {
        let has_mistakes = self.has_mistakes;

        while !self.is_over.get() {
            let _turn = self.gate.read().await;
            let call = client.call(async move |store| {
                if has_mistakes { store.increment().read_only().await } else { store.increment().await }
            });

            match call.await {
                Ok(total) => {
                    assert!(self.totals.borrow_mut().insert(total), "two increments have returned {total}");
                    self.successes.borrow_mut().entry(number).or_default().push(Instant::now());
                }
                Err(error) => self
                    .unknown_increments
                    .set(self.unknown_increments.get() + u64::from(!error.is_definite())),
            }
        }
    }

    /// Waits for more increments than can be under way.
    async fn progress(&self) {
        let goal = self.totals.borrow().len() + 50;
        until("the clients succeed", async || (self.totals.borrow().len() >= goal).then_some(())).await;
    }

    /// Returns the longest time since then in which one client has had no success.
    fn longest_gap(&self, since: Instant) -> Duration {
        let of_client = |times: &Vec<Instant>| {
            let times: Vec<Instant> = [since]
                .into_iter()
                .chain(times.iter().copied().filter(|time| *time > since))
                .chain([Instant::now()])
                .collect();
            times.windows(2).map(|pair| pair[1] - pair[0]).max()
        };
        self.successes.borrow().values().filter_map(of_client).max().unwrap()
    }
}

struct Site {
    service: Service,
    servers: BTreeMap<&'static str, Program>,
}

impl Site {
    fn new(name: &str) -> Self {
        let interfaces = fs::read_to_string("/proc/net/route").unwrap();
        assert!(
            interfaces.lines().count() <= 1,
            "this test needs an empty network namespace: run `.ci/soak machines`"
        );

        ip("link add bridge0 type bridge");
        ip("address add 10.77.0.100/24 dev bridge0");
        ip("link set bridge0 up");
        for machine in ["n1", "n2", "n3", "n4"] {
            ip(&format!("netns add {machine}"));
            ip(&format!("link add to-{machine} type veth peer name eth0 netns {machine}"));
            ip(&format!("link set to-{machine} master bridge0 up"));
            ip(&format!("-n {machine} address add {}/24 dev eth0", address(machine)));
            ip(&format!("-n {machine} link set eth0 up"));
            ip(&format!("-n {machine} link set lo up"));
        }

        let urls = THREE.map(|machine| format!("nats://{}:4222", address(machine))).join(",");
        let mut service = Service::new(&urls, &empty_directory(name));
        service.has_machines = true;

        let mut site = Self { service, servers: BTreeMap::new() };
        for machine in THREE {
            site.start_server(machine);

            // The next start rewrites the configuration, which this server must have read by then.
            while TcpStream::connect((address(machine), 6222)).is_err() {
                assert_eq!(site.servers.get_mut(machine).unwrap().0.try_wait().unwrap(), None);
                std::thread::sleep(Duration::from_millis(10));
            }
        }
        std::thread::sleep(Duration::from_secs(1));
        site
    }

    fn start_server(&mut self, machine: &'static str) {
        let routes = THREE.map(|machine| format!("\"nats://{}:6222\"", address(machine))).join(", ");
        let file = self.service.directory.join("nats.conf");
        fs::write(
            &file,
            format!("{CONFIGURATION}\ncluster {{ name: site, port: 6222, routes: [{routes}] }}"),
        )
        .unwrap();

        let mut command = Command::new("ip");
        command.args(["netns", "exec", machine, "nats-server", "--config"]).arg(file);
        command.stderr(append_to(&self.service.log(&format!("nats-{machine}"))));
        self.servers.insert(machine, Program::start(with_passwords(&mut command)));
    }

    /// Returns the outages that the silent machines have caused.
    async fn live(&mut self, load: &Load) -> Vec<Duration> {
        for _ in 0..3 {
            let leader = self.calm("a leader is killed").await;
            self.service.kill(&leader);

            sleep(CALM).await;
            self.service.start(&leader, "n1,n2,n3");
        }

        let leader = self.calm("a member restarts while another is down").await;
        let follower = crate::service::other_than(&leader);
        self.service.kill(follower);
        self.service.kill(&leader);
        self.service.start(&leader, "n1,n2,n3");
        self.service.until_status("the startup wait ends", |status| status["leader"].is_string()).await;
        self.service.start(follower, "n1,n2,n3");

        self.calm("a NATS server is killed").await;
        self.servers.remove("n2");
        sleep(CALM).await;
        self.start_server("n2");

        let mut outages = Vec::new();
        for is_leader in [true, false, true] {
            let leader = self.calm("a machine falls silent").await;
            let machine = if is_leader { &leader } else { crate::service::other_than(&leader) };
            outages.push(self.silence(machine, load).await);
        }

        self.upgrade(load).await;
        self.replace_n3_by_n4().await;
        self.restore(load).await;
        self.calm("the load ends").await;
        outages
    }

    /// Returns the leader, after some time of health.
    async fn calm(&self, next: &str) -> String {
        self.service.until_healthy().await;
        sleep(CALM).await;

        println!("{next}");
        self.service.until_healthy().await
    }

    /// Off the bridge, a machine keeps its link, and all its packets are dropped.
    async fn silence(&self, machine: &str, load: &Load) -> Duration {
        ip(&format!("link set to-{machine} nomaster"));
        let began = Instant::now();
        sleep(SILENCE).await;

        let outage = load.longest_gap(began);
        println!("  without {machine}, each client succeeds again within {outage:.1?}");
        ip(&format!("link set to-{machine} master bridge0"));
        outage
    }

    async fn upgrade(&mut self, load: &Load) {
        self.calm("each member is upgraded").await;
        self.service.variables.insert(nodes::VARIABLE, "upgraded".to_owned());
        let began = Instant::now();

        for machine in THREE {
            self.restart(machine).await;
        }
        println!("  no client waits longer than {:.1?}", load.longest_gap(began));
    }

    async fn restart(&mut self, machine: &str) {
        self.service.stop(machine).await;
        self.service.start(machine, "n1,n2,n3");
        self.service.until_healthy().await;
    }

    async fn lose_disk(&mut self, machine: &str) {
        if self.service.hosts.contains_key(machine) {
            kill_and_wait(&mut self.service, machine).await;
        }
        fs::remove_dir_all(self.service.directory.join(machine)).unwrap();
    }

    async fn restore_on_empty_disks(&mut self, members: [&str; 3], backup: &str) {
        for machine in members {
            self.lose_disk(machine).await;
        }
        for machine in members {
            self.service.start(machine, &members.join(","));
        }
        self.service.operate(&["restore", backup]).await.unwrap();
    }

    async fn replace_n3_by_n4(&mut self) {
        self.calm("a member is replaced").await;
        self.service.kill("n3");
        self.service.start("n4", "n1,n2,n4");

        self.service.operate(&["add-member", "n4"]).await.unwrap();
        assert_eq!(
            self.service.operate(&["remove-member", "n3"]).await.unwrap(),
            "The members are n1, n2, n4.\n"
        );
    }

    /// A restoration undoes all writes after its backup, so the load pauses for that backup. One history can then span both clusters.
    async fn restore(&mut self, load: &Load) {
        self.calm("a backup is taken under load").await;
        let before = *load.totals.borrow().last().unwrap();
        self.service.operate(&["backup", "busy.backup"]).await.unwrap();

        let text = fs::read_to_string(self.service.directory.join("busy.backup")).unwrap();
        let total = text
            .lines()
            .find_map(|line| line.strip_prefix(r#"["put","total","#)?.strip_suffix(']')?.parse::<u64>().ok());
        assert!(total >= Some(before));

        println!("all disks are lost, and a backup is restored");
        let paused = load.gate.write().await;
        self.service.operate(&["backup", "last.backup"]).await.unwrap();

        self.restore_on_empty_disks(["n1", "n2", "n4"], "last.backup").await;
        drop(paused);

        println!("a member of the old cluster returns");
        self.service.start("n3", "n1,n2,n3");
        until_logged(&self.service.log("n3"), "the service was restored").await;
    }
}

fn address(machine: &str) -> String {
    format!("10.77.0.{}", &machine[1..])
}

fn ip(arguments: &str) {
    assert!(Command::new("ip").args(arguments.split(' ')).status().unwrap().success(), "ip {arguments}");
}
