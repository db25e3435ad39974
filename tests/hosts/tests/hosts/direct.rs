//! Tests of moving a service to the direct transport and back.

use crate::{
    network::{Network, Transport},
    service::{Service, THREE, increment},
    support::{CONFIGURATION, empty_directory},
};

trials![a_service_moves_from_nats_and_back_with_one_stop_and_start,];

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
