//! The machines of a trial, and what happens to them.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fs,
    net::{Ipv4Addr, TcpStream},
    process::Command,
    time::{Duration, Instant},
};

use tokio::time::sleep;

use super::load::Load;
use crate::{
    folders::Folders,
    last_disk::kill_and_wait,
    network::Transport,
    nodes,
    service::{Service, THREE, other_than},
    support::{CONFIGURATION, Program, append_to, signal_process, until, until_logged, with_passwords},
};

pub(super) const MACHINES: [&str; 4] = ["n1", "n2", "n3", "n4"];
/// The load on a healthy service before each fault.
const HEALTHY_TIME: Duration = Duration::from_secs(2);
const SILENCE: Duration = Duration::from_secs(12);

pub(super) struct Site {
    transport: Transport,
    pub(super) service: Service,
    servers: BTreeMap<&'static str, Program>,
    /// What has happened, and when it began.
    pub(super) steps: RefCell<Vec<(Instant, String)>>,
}

impl Site {
    pub(super) fn new(transport: Transport, name: &str) -> Self {
        let interfaces = fs::read_to_string("/proc/net/route").unwrap();
        assert!(
            interfaces.lines().count() <= 1,
            "this test needs an empty network namespace: run `.ci/soak machines`"
        );

        ip("link add bridge0 type bridge");
        ip("address add 10.77.0.100/24 dev bridge0");
        ip("link set bridge0 up");
        for machine in MACHINES {
            ip(&format!("netns add {machine}"));
            ip(&format!("link add to-{machine} type veth peer name eth0 netns {machine}"));
            ip(&format!("link set to-{machine} master bridge0 up"));
            ip(&format!("-n {machine} address add {}/24 dev eth0", address(machine)));
            ip(&format!("-n {machine} link set eth0 up"));
            ip(&format!("-n {machine} link set lo up"));
        }

        let directory = transport.empty_directory(name);
        let urls = THREE.map(|machine| format!("nats://{}:4222", address(machine))).join(",");
        let mut service = match transport {
            Transport::Nats => Service::new(&urls, &directory),
            Transport::Direct => Service::direct(Folders::on_machines(&directory, address), &directory),
        };
        service.has_machines = true;

        let mut site = Self { transport, service, servers: BTreeMap::new(), steps: RefCell::default() };
        if transport == Transport::Nats {
            site.start_servers();
        }
        site
    }

    fn start_servers(&mut self) {
        for machine in THREE {
            self.start_server(machine);

            // The next start rewrites the configuration, which this server must have read by then.
            while TcpStream::connect((address(machine), 6222)).is_err() {
                assert_eq!(self.servers.get_mut(machine).unwrap().0.try_wait().unwrap(), None);
                std::thread::sleep(Duration::from_millis(10));
            }
        }
        std::thread::sleep(Duration::from_secs(1));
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

    /// Returns the outages that the silent and the frozen machines have caused.
    pub(super) async fn live(&mut self, load: &Load) -> Vec<Duration> {
        for _ in 0..3 {
            let leader = self.calm("a leader is killed").await;
            self.service.kill(&leader);

            sleep(HEALTHY_TIME).await;
            self.service.start(&leader, "n1,n2,n3");
        }

        let leader = self.calm("a member restarts while another is down").await;
        let follower = other_than(&leader);
        self.service.kill(follower);
        self.service.kill(&leader);
        self.service.start(&leader, "n1,n2,n3");
        self.service.until_status("the startup wait ends", |status| status["leader"].is_string()).await;
        self.service.start(follower, "n1,n2,n3");

        if self.transport == Transport::Nats {
            self.calm("a NATS server is killed").await;
            self.servers.remove("n2");
            sleep(HEALTHY_TIME).await;
            self.start_server("n2");
        }

        let mut outages = Vec::new();
        for is_leader in [true, false, true] {
            let leader = self.calm("a machine falls silent").await;
            let machine = if is_leader { &leader } else { other_than(&leader) };
            outages.push(self.silence(machine, load).await);
        }

        for is_leader in [true, false] {
            let leader = self.calm(if is_leader { "the leader freezes" } else { "a follower freezes" }).await;
            let machine = if is_leader { &leader } else { other_than(&leader) };
            outages.push(self.freeze(machine, load).await);
        }

        let leader = self.calm("no member hears the leader").await;
        drop_packets(|from, _| from == leader, load).await;
        let leader = self.calm("the leader hears no member").await;
        drop_packets(|_, to| to == leader, load).await;
        let leader = self.calm("one follower does not hear the leader").await;
        drop_packets(|from, to| from == leader && to == other_than(&leader), load).await;

        if self.transport == Transport::Direct {
            outages.push(self.renew_certificates(load).await);
        }

        self.upgrade(load).await;
        self.replace_n3_by_n4().await;
        self.restore(load).await;
        self.calm("the load ends").await;
        outages
    }

    /// Returns the leader, after some time of health.
    pub(super) async fn calm(&self, next: &str) -> String {
        self.service.until_healthy().await;
        sleep(HEALTHY_TIME).await;

        self.begin(next);
        self.service.until_healthy().await
    }

    fn begin(&self, step: &str) {
        println!("{step}");
        self.steps.borrow_mut().push((Instant::now(), step.to_owned()));
    }

    /// Suspends the machine's processes, while its kernel still accepts connections and data.
    async fn freeze(&self, machine: &str, load: &Load) -> Duration {
        let host = &self.service.hosts[machine];
        let node = host.child();
        let signal = |name| {
            signal_process(&node, name);
            for program in self.servers.get(machine).into_iter().chain([host]) {
                program.signal(name);
            }
        };

        signal("STOP");
        let outage = load.longest_gap_within(SILENCE).await;

        signal("CONT");
        outage
    }

    /// Returns the outage. Once the old authority is dropped, only renewed certificates work.
    async fn renew_certificates(&self, load: &Load) -> Duration {
        let uses = |id| fs::read_to_string(self.service.log(id)).unwrap().matches("the new files in").count();
        self.calm("the certificates are renewed, and then their authority").await;
        let began = Instant::now();

        for command in ["renew", "add-authority", "renew", "drop-old-authorities"] {
            let expected = THREE.map(|id| uses(id) + 1);
            self.service.change_folders(command, &[]);

            until("the hosts use the new files", async || (THREE.map(uses) == expected).then_some(())).await;
            sleep(HEALTHY_TIME).await;
            self.service.until_healthy().await;
        }
        load.longest_gap(began)
    }

    /// Off the bridge, a machine keeps its link, and all its packets are dropped.
    async fn silence(&self, machine: &str, load: &Load) -> Duration {
        ip(&format!("link set to-{machine} nomaster"));
        let outage = load.longest_gap_within(SILENCE).await;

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

    pub(super) async fn restart(&mut self, machine: &str) {
        self.service.stop(machine).await;
        self.service.start(machine, "n1,n2,n3");
        self.service.until_healthy().await;
    }

    pub(super) async fn lose_disk(&mut self, machine: &str) {
        if self.service.hosts.contains_key(machine) {
            kill_and_wait(&mut self.service, machine).await;
        }
        fs::remove_dir_all(self.service.directory.join(machine)).unwrap();
    }

    pub(super) async fn restore_on_empty_disks(&mut self, members: [&str; 3], backup: &str) {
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
        self.service.set_addresses("n1,n2,n3,n4");

        self.service.operate(&["add-member", "n4"]).await.unwrap();
        assert_eq!(
            self.service.operate(&["remove-member", "n3"]).await.unwrap(),
            "The members are n1, n2, n4.\n"
        );
        self.service.set_addresses("n1,n2,n4");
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

        self.begin("all disks are lost, and a backup is restored");
        let paused = load.gate.write().await;
        self.service.operate(&["backup", "last.backup"]).await.unwrap();

        self.restore_on_empty_disks(["n1", "n2", "n4"], "last.backup").await;
        drop(paused);

        self.begin("a member of the old cluster returns");
        self.service.start("n3", "n1,n2,n3");
        until_logged(&self.service.log("n3"), "the service was restored").await;
    }
}

/// For some time, drops the packets from some members to others. The clients reach all machines, and have to succeed meanwhile.
async fn drop_packets(is_dropped: impl Fn(&str, &str) -> bool, load: &Load) {
    let pairs = THREE.into_iter().flat_map(|from| THREE.map(|to| (from, to)));
    let pairs: Vec<_> = pairs.filter(|(from, to)| from != to && is_dropped(from, to)).collect();

    // No interface has this address, and the sender gets no error.
    for (from, to) in &pairs {
        ip(&format!("-n {from} neighbour replace {} dev eth0 lladdr 02:00:00:00:00:01", address(to)));
    }
    load.longest_gap_within(SILENCE).await;
    load.progress().await;

    for (from, to) in &pairs {
        ip(&format!("-n {from} neighbour delete {} dev eth0", address(to)));
    }
}

fn address(machine: &str) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, machine[1..].parse().unwrap())
}

fn ip(arguments: &str) {
    assert!(Command::new("ip").args(arguments.split(' ')).status().unwrap().success(), "ip {arguments}");
}
