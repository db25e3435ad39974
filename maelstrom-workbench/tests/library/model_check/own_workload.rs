//! Model checking a workload of one's own, whose requests look nothing like its operations.

use maelstrom::testing::json;
use maelstrom_workbench::{
    Bounds, Simulation, Value,
    checker::{CheckResult, Options, Verdict},
    history::{History, Kind},
    random::Stream,
    workload::{Generator, GeneratorContext, Op, RequestBody, Workload, fields},
};
use serde::{Deserialize, Serialize};

/// Clients ship crates, and in the end the depot has to know their total weight.
///
/// An operation is `[crates, kg, gate, ticket]`. Its request has another name, a constant, a nested object
/// and a computed field, and lacks the ticket.
struct Shipping {
    reads_requests: bool,
}

fn numbers(shipment: &Value) -> [i64; 4] {
    std::array::from_fn(|index| shipment.as_list().unwrap()[index].as_i64().unwrap())
}

impl Workload for Shipping {
    fn name(&self) -> &'static str {
        "shipping"
    }

    fn generator(&self) -> Box<dyn Generator> {
        Box::new(|random: &mut Stream, _: &GeneratorContext| {
            let ticket = 1_000 + random.below(3);
            Op::new("ship", vec![2 + random.below(2), 50, 7, ticket])
        })
    }

    fn request(&self, op: &Op) -> RequestBody {
        if op.f == "weigh" {
            return RequestBody::new().with("type", "total");
        }

        let [crates, kg, gate, _ticket] = numbers(&op.value);
        RequestBody::new()
            .with("type", "consign")
            .with("api: \"version\" →", "v2 is lost")
            .with("cargo", json!({"crates": crates, "kg": [kg]}))
            .with("gate-name", format!("G{gate}"))
            .with("dry run?", false)
            .with("ünit", "kg")
    }

    fn operation_of(&self, request: &Value) -> Option<Op> {
        if !self.reads_requests {
            return None;
        }

        let cargo = request.get("cargo")?;
        let crates = cargo.get("crates")?.as_i64()?;
        let kg = cargo.get("kg")?.as_list()?.first()?.as_i64()?;
        let gate = request.get("gate-name")?.as_str()?.strip_prefix('G')?.parse().ok()?;
        Some(Op::new("ship", vec![crates, kg, gate, 0]))
    }

    fn response(&self, op: &Op, reply: &Value) -> Result<Value, String> {
        match &*op.f {
            "weigh" => fields(reply, "total_ok", ["kg"]).map(|[kg]| kg.clone()),
            _ => fields(reply, "consign_ok", []).map(|[]| op.value.clone()),
        }
    }

    fn final_op(&self) -> Option<Op> {
        Some(Op::new("weigh", Value::Null).as_final())
    }

    fn check(&self, history: &History, _: &Options) -> CheckResult {
        let mut shipped = 0;

        for operation in history.operations().iter().filter(|operation| operation.kind == Kind::Ok) {
            if operation.f == "ship" {
                let [crates, kg, ..] = numbers(&operation.value);
                shipped += crates * kg;
            } else if operation.value != shipped.into() {
                let explanation = format!("{shipped} kg were shipped, but {} kg weighed", operation.value);
                return CheckResult::new(Verdict::Invalid, [("shipped", shipped.into())])
                    .explain(Some(explanation));
            }
        }
        CheckResult::new(Verdict::Valid, [("shipped", shipped.into())])
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Cargo {
    crates: i64,
    kg: [i64; 1],
}

/// Stores nothing, so a kill loses the total.
#[derive(Debug, Default)]
struct Depot {
    kg: i64,
}

#[maelstrom::node]
impl Depot {
    #[rpc]
    fn consign(&mut self, cargo: Cargo) {
        self.kg += cargo.crates * cargo.kg[0];
    }

    #[rpc(reply(kg))]
    fn total(&self) -> i64 {
        self.kg
    }
}

fn depot() -> Simulation<Depot> {
    Simulation::new(Shipping { reads_requests: false }).nodes(1)
}

/// Returns a trace that loses 9 crates of 11 kg, which the generator never ships.
fn written_trace(gate: &str) -> String {
    let fields = json!({
        "api: \"version\" →": "v2 is lost",
        "cargo": {"crates": 9, "kg": [11]},
        "gate-name": gate,
        "dry run?": false,
        "ünit": "kg",
    });
    format!("c0 → n0: consign {fields}\nn0 is killed, and restarts\nc0 → n0: total")
}

#[test]
fn operations_with_the_same_request_stay_distinct() {
    let result = depot().every_order(Bounds::default().operations(1));

    result.assert_valid();
    // Two numbers of crates, with three tickets each.
    assert!(result.to_string().contains("6 random client scripts"), "{result}");
}

#[test]
fn its_bug_is_found_and_replayed_with_the_generated_operations() {
    let found = depot().every_order(Bounds::default().kills(1)).failure.unwrap();

    let [crates, kg, gate, ticket] = numbers(&found.run.history.operations()[0].value);
    assert_eq!([kg, gate], [50, 7]);
    assert!((1_000..1_003).contains(&ticket));
    assert_eq!(found.reason, format!("{} kg were shipped, but 0 kg weighed", crates * kg));

    let replayed = depot().in_order(&found.steps.join("\n")).failure.unwrap();
    assert_eq!(replayed.steps, found.steps);
    assert_eq!(replayed.run.history, found.run.history);
}

#[test]
fn a_written_request_can_change_the_values_that_are_copied_from_the_operation() {
    let failure = depot().in_order(&written_trace("G7")).failure.unwrap();

    assert_eq!(failure.reason, "99 kg were shipped, but 0 kg weighed");
}

#[test]
fn a_written_request_with_another_computed_value_needs_the_workload_to_read_it() {
    let result = depot().in_order(&written_trace("G8"));
    assert_eq!(result.verdict(), Verdict::Unknown);
    assert!(result.to_string().contains("implement `Workload::operation_of`"), "{result}");

    let reading = Simulation::<Depot>::new(Shipping { reads_requests: true }).nodes(1);
    let failure = reading.in_order(&written_trace("G8")).failure.unwrap();
    assert_eq!(numbers(&failure.run.history.operations()[0].value), [9, 11, 8, 0]);
}
