//! A service whose originals are in `shop`. Its programs use copies beside that, as on machines of their own.

use std::{cell::Cell, fs, path::PathBuf, time::Duration};

use maelstrom_host::Client;
use tokio::{join, time::sleep};

use crate::{
    nodes::Counter,
    support::{Host, Shell, free_port, until},
    wire::Wire,
};

pub(crate) struct Service {
    pub(crate) shell: Shell,
    /// The ports of n1, n2 and so on.
    pub(crate) ports: Vec<u16>,
}

impl Service {
    pub(crate) async fn new(members: usize) -> Self {
        let service = Self { shell: Shell::new(), ports: (0..members).map(|_| free_port()).collect() };

        service.shell.run(&format!("setup shop {}", list(&service.ports))).await;
        service.distribute(&[]).await;
        service
    }

    /// Returns a replicated service that is healthy, and its hosts.
    pub(crate) async fn replicated<const N: usize>() -> (Self, [Host; N]) {
        Self::replicating("replicated").await
    }

    pub(crate) async fn replicating<const N: usize>(node: &str) -> (Self, [Host; N]) {
        let service = Self::new(N).await;
        let hosts = std::array::from_fn(|index| service.start(&format!("n{}", index + 1), node));

        for host in &hosts {
            host.until_logged("started n").await;
        }
        service.shell.run("-o operator init").await;

        for host in &hosts {
            host.until_healthy().await;
        }
        service.until_healthy().await;
        (service, hosts)
    }

    /// Returns a service of which only n1 runs.
    pub(crate) async fn with_one_host(members: usize, node: &str) -> (Self, Host) {
        let service = Self::new(members).await;
        let host = service.start("n1", node);

        host.until_healthy().await;
        (service, host)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.shell.path().join(name)
    }

    pub(crate) fn start(&self, member: &str, node: &str) -> Host {
        self.copy(member, member);
        self.shell.start(&format!("run {member}"), node)
    }

    pub(crate) fn copy(&self, original: &str, target: &str) {
        fs::create_dir_all(self.path(target)).unwrap();

        for file in ["identity.pem", "authorities.pem", "members"] {
            fs::copy(self.path("shop").join(original).join(file), self.path(target).join(file)).unwrap();
        }
    }

    /// Copies the changed folders of n1, n2 and so on. Each is in use before the next one is copied.
    pub(crate) async fn distribute(&self, hosts: &[&Host]) {
        self.copy("client", "client");
        self.copy("operator", "operator");

        for (number, host) in (1..).zip(hosts) {
            let changes = || host.log().matches("the new files in").count();
            let (before, member) = (changes(), format!("n{number}"));

            self.copy(&member, &member);
            until("new files", async || (changes() > before).then_some(())).await;
        }
    }

    /// Returns the output of `status`.
    pub(crate) async fn until_healthy(&self) -> String {
        self.until_status(0, "").await
    }

    pub(crate) async fn until_status(&self, wanted: i32, text: &str) -> String {
        until(&format!("status {wanted} with `{text}`"), async || {
            let (status, output) = self.shell.attempt("-o operator status").await;
            (status == wanted && output.contains(text)).then_some(output)
        })
        .await
    }

    /// Connects to n1 with the certificate in a folder.
    pub(crate) async fn connect(&self, folder: &str, purpose: &str) -> Result<Wire, String> {
        self.secure(Some(folder)).await.greet(1, purpose).await
    }

    pub(crate) async fn secure(&self, folder: Option<&str>) -> Wire {
        Wire::connect(self.ports[0], &self.path("shop/client"), folder.map(|name| self.path(name)).as_deref())
            .await
    }

    /// Does something while a typed client and one of HTTP take turns to increment. Each call has to succeed, and to count once.
    pub(crate) async fn under_load<T>(&self, gateway: &Host, work: impl Future<Output = T>) -> T {
        let client = Client::<Counter>::connect(self.path("client")).await.unwrap();
        let mut total = gateway.add(0).await;
        let is_done = Cell::new(false);

        let load = async {
            while !is_done.get() {
                sleep(Duration::from_millis(100)).await;

                assert_eq!(client.call(async |counter| counter.add(1).await).await.unwrap(), total + 1);
                assert_eq!(gateway.add(1).await, total + 2);
                total += 2;
            }
        };
        let work = Box::pin(async {
            let outcome = work.await;
            is_done.set(true);
            outcome
        });
        join!(load, work).1
    }
}

/// Returns the members as arguments.
pub(crate) fn list(ports: &[u16]) -> String {
    (1..).zip(ports).map(|(number, port)| format!("n{number}=127.0.0.1:{port}")).collect::<Vec<_>>().join(" ")
}
