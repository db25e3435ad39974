//! Tests that a service refuses the same starts as a bare node.

use serde_json::json;

use super::{
    super::task::with_and_without_task,
    ways::{ACCEPTED, New, Old, REFUSED, WAY, Way},
};
use crate::rig::{Rig, THREE};

fn old_cluster() -> Rig {
    WAY.set(None);
    let mut rig = Rig::new::<Old>(&THREE);

    assert_eq!(rig.call("n0", json!({"type": "fill", "count": 3}))["type"], "fill_ok");
    rig
}

fn upgrade(rig: &mut Rig, way: Way) {
    WAY.set(Some(way));

    for name in THREE {
        rig.start::<New>(name, &THREE);
    }
    rig.run(5_000);
}

#[test]
fn a_start_that_leaves_a_value_unstored_is_refused() {
    with_and_without_task(|| {
        for way in REFUSED {
            let mut rig = old_cluster();
            let before = rig.member::<Old>("n0").stored();
            upgrade(&mut rig, way);

            for name in THREE {
                assert!(rig.status(name).contains("can't start the service"), "{way:?}");
                assert_eq!(rig.member::<New>(name).stored(), before, "{way:?}");
            }

            let failures = std::mem::take(&mut rig.failures);
            assert!(failures[0].contains("a durable value is not stored"), "{way:?}: {failures:?}");
        }
    });
}

#[test]
fn a_start_that_stores_or_drops_all_values_is_accepted() {
    with_and_without_task(|| {
        for way in ACCEPTED {
            let mut rig = old_cluster();
            upgrade(&mut rig, way);

            assert_eq!(rig.call("n0", json!({"type": "fill", "count": 3}))["type"], "fill_ok", "{way:?}");
        }
    });
}
