//! Detects types of requests that succeed once, and then only fail.
//!
//! A search has no share of failed requests, since it tries each order once. This is what "nearly always" means for short traces.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_check::__private::{Outcome, Outcomes, Refusal};

use super::{Exchange, Histories, Tracking};
use crate::{
    harness::reply::answer_of,
    model_check::{
        hashing::FastMap,
        ids::{HistoryId, MessageId},
        messages::Messages,
    },
};

/// For each type of request, the best reply to one that follows a success of that type.
#[derive(Default)]
pub(super) struct Repeats(BTreeMap<String, Outcomes>);

/// A reply, which leads from one history to another.
struct Reply<'o> {
    from: HistoryId,
    to: HistoryId,
    outcome: &'o Outcomes,
}

impl Repeats {
    pub(super) fn add(&mut self, histories: &Histories, messages: &Messages) {
        let outcomes = histories.outcomes(messages);
        let types: BTreeSet<&str> =
            outcomes.keys().map(|exchange| messages.get(exchange.request).function()).collect();

        for name in types {
            let best = self.0.entry(name.to_owned()).or_default();
            if best.is_served() {
                continue;
            }

            let replies = histories.replies_to(name, &outcomes, messages);
            let successes = replies.iter().filter(|reply| reply.outcome.has_success());
            let is_after_success = histories.reachable_from(successes.map(|reply| reply.to).collect());

            for Reply { outcome, .. } in replies.iter().filter(|reply| is_after_success[reply.from.index()]) {
                // The error breaks a tie, so that the order of the table does not show.
                if (outcome.best, &outcome.error) > (best.best, &best.error) {
                    best.clone_from(outcome);
                }
            }
        }
    }

    pub(super) fn warnings(&self) -> impl Iterator<Item = String> {
        let failing = self.0.iter().filter(|(_, best)| best.count > 0 && !best.is_served());

        failing.map(|(name, best)| {
            format!("after one `{name}` had succeeded, no other did in any trace ({})", best.describe_error())
        })
    }
}

impl Histories {
    /// Returns the outcomes of the requests that nodes have answered. An error that the model has too is a refusal.
    fn outcomes(&self, messages: &Messages) -> BTreeMap<&Exchange, Outcomes> {
        let mut outcomes = BTreeMap::new();

        for exchange in &self.exchanges {
            let Some(reply) = exchange.reply else { continue };
            let mut outcome = messages.outcome(Some(reply));
            if outcome.best == Outcome::NoReply {
                continue;
            }

            if !outcome.is_served() && self.is_error_of_model(exchange.request, reply, messages) {
                outcome.best = Outcome::Refused;
            }
            outcomes.insert(exchange, outcome);
        }
        outcomes
    }

    fn is_error_of_model(&self, request: MessageId, reply: MessageId, messages: &Messages) -> bool {
        let Tracking::Linearizations(model) = &self.tracking else { return false };

        let refusal = Refusal::new(messages.get(request).function(), &answer_of(messages.get(reply).body()));
        refusal.is_some_and(|refusal| model.errors.is_of_model(&refusal))
    }

    fn replies_to<'o>(
        &self,
        name: &str,
        outcomes: &'o BTreeMap<&Exchange, Outcomes>,
        messages: &Messages,
    ) -> Vec<Reply<'o>> {
        let mut replies = Vec::new();

        for (&(from, _), (step, exchange)) in &self.after_reply {
            if messages.get(exchange.request).function() == name {
                replies.extend(outcomes.get(exchange).map(|outcome| Reply {
                    from,
                    to: step.history,
                    outcome,
                }));
            }
        }
        replies
    }

    /// Returns for each history whether it is in `pending` or can follow one that is. A history's own operations do not show
    /// this, since it may represent other, equivalent histories.
    fn reachable_from(&self, mut pending: Vec<HistoryId>) -> Vec<bool> {
        let by_requests =
            self.after_addition.iter().chain(&self.after_request).map(|((from, _), to)| (*from, *to));
        let by_replies = self.after_reply.iter().map(|((from, _), (step, _))| (*from, step.history));

        let mut successors: FastMap<HistoryId, Vec<HistoryId>> = FastMap::default();
        for (from, to) in by_requests.chain(by_replies) {
            successors.entry(from).or_default().push(to);
        }

        let mut is_reached = vec![false; self.all.len()];
        while let Some(id) = pending.pop() {
            is_reached[id.index()] = true;
            pending.extend(successors.remove(&id).unwrap_or_default());
        }
        is_reached
    }
}
