//! Finds the calls of a saved schedule that no longer match the node's handlers. A replay with such calls
//! would pass without having tested anything.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::driver_api::declared::Presence;

use super::{DerivedLoad, Replies, handler::Handler, input::Refusal};
use crate::{
    Value,
    harness::{
        schedule::{Schedule, Scheduled},
        workload::Sending,
    },
};

pub(crate) struct CallMismatch {
    pub(crate) text: String,
    /// Whether the mismatch is only that the type refuses this particular value. The load itself sometimes draws such a value.
    pub(crate) is_of_value: bool,
}

impl DerivedLoad {
    /// Describes the calls that fit no version of the node.
    pub(crate) fn mismatches(&self, schedule: &Schedule) -> BTreeSet<String> {
        let mut mismatches = BTreeMap::new();
        let mut understood = BTreeSet::new();

        for step in &schedule.steps {
            let Scheduled::Op { op, .. } = &step.action else { continue };
            if self.skipped.iter().any(|kind| **kind == *op.f) {
                continue;
            }

            let mut sent = op.clone();
            Replies::default().resolve(0, &mut sent);
            Sending::detach(&mut sent);

            let versions = self.handlers().filter(|handler| *handler.kind == *op.f);
            let of_versions: Option<Vec<CallMismatch>> =
                versions.map(|handler| mismatch(handler, &sent.value)).collect();

            match of_versions.map(|mut mismatches| mismatches.pop()) {
                None => _ = understood.insert(&op.f),
                Some(Some(CallMismatch { text, is_of_value })) => {
                    _ = mismatches.insert((&op.f, is_of_value), text);
                }
                // Another load may send anything.
                Some(None) if self.written_loads > 0 => {}
                Some(None) => _ = mismatches.insert((&op.f, false), "has no handler".to_owned()),
            }
        }

        mismatches.retain(|(kind, is_of_value), _| !is_of_value || !understood.contains(kind));
        mismatches.iter().map(|((kind, _), text)| format!("its call `{kind}` {text}")).collect()
    }
}

pub(crate) fn mismatch(handler: &Handler, request: &Value) -> Option<CallMismatch> {
    let declared = handler.message.handled.message.fields;
    let mut fields = if let Value::Object(fields) = request { fields.clone() } else { BTreeMap::new() };

    for (field, parameter) in declared.iter().zip(&handler.parameters) {
        let name = field.name;
        let value = [name].iter().chain(field.aliases).find_map(|name| fields.remove(*name));

        let value = match (value, field.presence) {
            (Some(value), _) => value,
            (None, Presence::Flattened) => request.clone(),
            (None, Presence::Optional) => continue,
            (None, Presence::Required) => Value::Null,
        };
        let Some(refusal) = handler.refusal(parameter, &value) else { continue };

        return Some(if value.is_null() {
            CallMismatch { text: format!("lacks the field `{name}`"), is_of_value: false }
        } else {
            let text = format!("has a field `{name}` that can't be read: {refusal}");
            CallMismatch { text, is_of_value: matches!(refusal, Refusal::Other(_)) }
        });
    }

    let takes_any = declared.iter().any(|field| field.presence == Presence::Flattened);
    let (name, _) = fields.pop_first().filter(|_| !takes_any)?;
    Some(CallMismatch {
        text: format!("has a field `{name}`, which the handler does not take"),
        is_of_value: false,
    })
}
