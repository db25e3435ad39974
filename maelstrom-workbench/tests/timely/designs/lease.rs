//! The first node grants a lease, and waits for longer than its holder uses it.

use std::time::Duration;

use maelstrom::{Context, NodeId};
use maelstrom_workbench::Simulation;

use crate::timely::{protocol::Test, setting::Setting};

#[derive(Clone, Copy, Debug, Default, Hash)]
struct Terms {
    of_holder: Duration,
    of_grantor: Duration,
    /// Whether the holder's term begins when it sends the request, rather than when the grant arrives.
    counts_from_request: bool,
}

#[derive(Debug, Default, Hash)]
struct Tenant {
    terms: Terms,
    requests: u64,
    /// Whether the term of the last request is running.
    is_in_term: bool,
    holds_lease: bool,
    has_granted: bool,
}

#[maelstrom::node]
impl Tenant {
    #[init]
    fn new(terms: Terms) -> Self {
        Self { terms, ..Self::default() }
    }

    #[rpc]
    fn acquire(&mut self, ctx: &Context<Self>) {
        if self.is_in_term {
            return;
        }

        self.requests += 1;
        ctx.peer("n0").request(ctx.id().clone(), self.requests);

        if self.terms.counts_from_request {
            self.begin_term(ctx);
        }
    }

    #[message]
    fn request(&mut self, ctx: &Context<Self>, tenant: NodeId, number: u64) {
        if self.has_granted {
            return;
        }

        self.has_granted = true;
        ctx.peer(tenant).grant(number);
        ctx.after(self.terms.of_grantor, TenantEvent::Expire);
    }

    #[message]
    fn grant(&mut self, ctx: &Context<Self>, number: u64) {
        if !self.terms.counts_from_request {
            self.begin_term(ctx);
        }
        self.holds_lease |= self.is_in_term && number == self.requests;
    }

    #[event]
    fn release(&mut self) {
        self.is_in_term = false;
        self.holds_lease = false;
    }

    #[event]
    fn expire(&mut self) {
        self.has_granted = false;
    }
}

impl Tenant {
    fn begin_term(&mut self, ctx: &Context<Self>) {
        self.is_in_term = true;
        ctx.after(self.terms.of_holder, TenantEvent::Release);
    }
}

/// The grantor has to allow for the time that its grant takes.
pub(super) fn test_from_grant(setting: &Setting) -> Box<dyn Test> {
    let of_grantor = setting.period + setting.max_transit() + setting.margin;
    test(setting, Terms { of_holder: setting.period, of_grantor, counts_from_request: false })
}

/// The holder's term begins before the grantor's, so any delay is safe.
pub(super) fn test_from_request(setting: &Setting) -> Box<dyn Test> {
    let of_grantor = setting.period + setting.margin;
    test(setting, Terms { of_holder: setting.period, of_grantor, counts_from_request: true })
}

fn test(setting: &Setting, terms: Terms) -> Box<dyn Test> {
    let test = Simulation::<Tenant>::without_model()
        .nodes(setting.nodes)
        .config(move |_| terms)
        .always("the lease has one holder", |nodes| {
            nodes.iter().filter(|node| node.holds_lease).count() <= 1
        });

    setting.complete(test, |tenant, _| tenant.acquire())
}
