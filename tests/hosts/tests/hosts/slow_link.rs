//! A loopback proxy to a server or a host, with limited bandwidth and a delay.

use std::{net::SocketAddr, time::Duration};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::mpsc,
    time::{Instant, sleep_until},
};

/// Both figures hold for each connection and direction.
#[derive(Clone, Copy)]
pub(crate) struct Link {
    pub(crate) bytes_per_s: u32,
    pub(crate) delay: Duration,
}

impl Link {
    /// Returns a URL that leads to a NATS server.
    pub(crate) fn to(self, url: &str) -> String {
        format!("nats://{}", self.to_address(url.trim_start_matches("nats://").parse().unwrap()))
    }

    /// Returns an address that leads to this one until the test ends.
    pub(crate) fn to_address(self, address: SocketAddr) -> SocketAddr {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();

        let entrance = listener.local_addr().unwrap();
        let listener = TcpListener::from_std(listener).unwrap();

        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                let Ok(far) = TcpStream::connect(address).await else { continue };
                let (from_near, to_near) = near.into_split();
                let (from_far, to_far) = far.into_split();

                tokio::spawn(self.carry(from_near, to_far));
                tokio::spawn(self.carry(from_far, to_near));
            }
        });
        entrance
    }

    async fn carry(self, mut source: OwnedReadHalf, mut sink: OwnedWriteHalf) {
        let (sender, mut packets) = mpsc::channel(256);
        sink.as_ref().set_nodelay(true).unwrap();

        tokio::spawn(async move {
            let mut buffer = vec![0; 8 << 10];
            let mut sent = Instant::now();

            while let Ok(bytes @ 1..) = source.read(&mut buffer).await {
                sent = sent.max(Instant::now()) + Duration::from_secs(bytes as u64) / self.bytes_per_s;
                sender.send((sent + self.delay, buffer[..bytes].to_vec())).await.ok();
            }
        });

        while let Some((arrival, packet)) = packets.recv().await {
            sleep_until(arrival).await;
            if sink.write_all(&packet).await.is_err() {
                return;
            }
        }
    }
}
