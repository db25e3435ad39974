//! A crate with one turmoil test, the baseline for the first `cargo test`.

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use serde::{Deserialize, Serialize};
    use turmoil::net::UdpSocket;

    const PORT: u16 = 9000;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Echo {
        echo: String,
    }

    async fn server() -> turmoil::Result {
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
        let mut buffer = [0; 1024];

        loop {
            let (length, client) = socket.recv_from(&mut buffer).await?;
            let request: Echo = serde_json::from_slice(&buffer[..length])?;
            socket.send_to(&serde_json::to_vec(&request)?, client).await?;
        }
    }

    async fn client() -> turmoil::Result {
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
        let request = Echo { echo: "hello".to_owned() };
        socket.send_to(&serde_json::to_vec(&request)?, ("server", PORT)).await?;

        let mut buffer = [0; 1024];
        let (length, _) = socket.recv_from(&mut buffer).await?;
        assert_eq!(serde_json::from_slice::<Echo>(&buffer[..length])?, request);
        Ok(())
    }

    #[test]
    fn the_server_returns_the_text() -> turmoil::Result {
        let mut simulation = turmoil::Builder::new().build();
        simulation.host("server", server);
        simulation.client("client", client());
        simulation.run()
    }
}
