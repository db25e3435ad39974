//! The way to the direct transport and back, and what a test can't provoke there as it does over NATS.

use std::time::Duration;

use tokio::time::sleep;

use crate::{
    network::{Network, Transport},
    service::{Service, THREE, increment},
    support::{CONFIGURATION, empty_directory, until_logged},
};

trials![
    a_service_moves_from_nats_and_back_with_one_stop_and_start,
    a_request_that_a_stalled_host_has_held_never_runs: direct,
];

async fn a_service_moves_from_nats_and_back_with_one_stop_and_start() {
    for name in [None, Some("shop")] {
        let directory = empty_directory("move");
        let [nats, direct] = [Transport::Nats, Transport::Direct]
            .map(|transport| Network::in_directory(transport, &directory, CONFIGURATION));

        for (network, round) in [&nats, &direct, &nats].into_iter().zip(1..) {
            let mut service = Service::from(network);
            service.variables.extend(name.map(|name| ("MAELSTROM_SERVICE", name.to_owned())));

            service.start_three();
            if round == 1 {
                service.init().await;
            }
            service.until_healthy().await;

            assert_eq!(increment(&service.client().await).await, round);
            for id in THREE {
                service.stop(id).await;
            }
        }
    }
}

/// The member is alone, so that the client has no other way.
async fn a_request_that_a_stalled_host_has_held_never_runs() {
    let network = Network::start(Transport::Direct, "stalled-host");
    let mut service = Service::from(&network);
    service.start("n1", "n1");
    service.operate(&["init"]).await.unwrap();

    let client = service.client().await;
    assert_eq!(increment(&client).await, 1);

    service.hosts["n1"].signal("STOP");
    let held = client.call(async |store| store.increment().timeout(Duration::from_secs(1)).retries(0).await);
    held.await.unwrap_err();

    sleep(Duration::from_secs(21)).await;
    service.hosts["n1"].signal("CONT");
    until_logged(&service.log("n1"), "has stalled").await;

    service.until_healthy().await;
    assert_eq!(increment(&client).await, 2);
}
