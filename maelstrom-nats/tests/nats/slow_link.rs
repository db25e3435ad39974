//! A way to a server on loopback that has a speed and a delay.

use std::time::Duration;

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::mpsc,
    time::{Instant, sleep_until},
};

use crate::support::Server;

/// Both figures hold for each connection and direction.
#[derive(Clone, Copy)]
pub(crate) struct Link {
    pub(crate) bytes_per_s: u32,
    pub(crate) delay: Duration,
}

impl Link {
    /// Returns a URL that leads to the server until the test ends.
    pub(crate) async fn to(self, server: &Server) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("nats://{}", listener.local_addr().unwrap());
        let address = server.url.replace("nats://", "");

        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                let (from_near, to_near) = near.into_split();
                let (from_far, to_far) = TcpStream::connect(&address).await.unwrap().into_split();

                tokio::spawn(self.carry(from_near, to_far));
                tokio::spawn(self.carry(from_far, to_near));
            }
        });
        url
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
