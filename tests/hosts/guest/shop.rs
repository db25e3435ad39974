//! The service that runs in the guest. It is replicated, unless its argument is `bare`.

use std::{env, hint::black_box, time::Duration};

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Result};
use maelstrom_replicated::Replicated;

#[derive(Default)]
struct Shop {
    orders: DurableMap<usize, String>,
    /// The number of `orders`, so that half a transaction shows.
    count: Durable<usize>,
    pages: DurableMap<usize, String>,
    reports: DurableTimers<usize>,
}

#[maelstrom::node(atomic, durable(orders, count, pages, reports(on_due = report)))]
impl Shop {
    #[rpc(reply(count))]
    fn order(&mut self) -> usize {
        *self.count += 1;
        self.orders.insert(*self.count, "tea".repeat(*self.count % 1_000));
        *self.count
    }

    /// Places an order, and also overwrites one page of a map of some megabytes, so that compactions are frequent and have many steps.
    #[rpc(reply(count))]
    fn order_page(&mut self) -> usize {
        self.pages.insert(*self.count % 40, format!("{:8}", *self.count).repeat(12_000));
        self.order()
    }

    #[rpc(reply(count))]
    fn count(&self) -> usize {
        assert_eq!(self.orders.len(), *self.count);
        *self.count
    }

    #[rpc]
    fn report_later(&mut self, ctx: &Context<Self>, megabytes: usize) {
        self.reports.after(ctx, megabytes, Duration::from_secs(1));
    }

    #[event]
    fn report(&mut self, megabytes: usize) {
        black_box(vec![vec![1_u8; 1 << 20]; megabytes]);
    }
}

fn main() -> Result<()> {
    if env::args().any(|argument| argument == "bare") {
        maelstrom::run::<Shop>()
    } else {
        maelstrom::run::<Replicated<Shop>>()
    }
}
