//! Tests of the rules for starts, restores and plain services. `slips.rs` tests an operator's mistakes beside
//! a running service.

mod former;
mod slips;
mod world;

use std::collections::BTreeSet;

use maelstrom::NodeId;
use maelstrom_admin::{DataCheck, Recovery, Role};
use serde_json::{Value, json};

use self::world::{Build, Unit, World};
use super::{Health, Refusal, Reports, findings::Problem, report::Report};

const SHOP: &str = "shop";

fn ids(role: &str, count: usize) -> Vec<NodeId> {
    (1..=count).map(|number| format!("{role}{number}").into()).collect()
}

fn new_units(world: &mut World, ids: &[NodeId], build: Build) -> Vec<Unit> {
    ids.iter()
        .map(|node| Unit {
            service: SHOP,
            node: node.clone(),
            node_ids: ids.to_vec(),
            disk: world.new_disk(),
            build,
        })
        .collect()
}

/// Starts hosts together. Returns the disks through which a write could succeed, at any time in the next seconds.
fn run(world: &mut World, units: &[Unit]) -> BTreeSet<usize> {
    let mut units = units.to_vec();
    world.rng.shuffle(&mut units);
    for unit in &units {
        world.start(unit);
    }

    let mut serving = BTreeSet::new();
    for _ in 0..80 {
        world.tick();

        let takers = world.of(SHOP).filter(|host| host.takes_requests);
        serving.extend(
            takers
                .filter(|host| host.unit.build == Build::Plain || world.leader_of(host).is_some())
                .map(|host| host.unit.disk),
        );
    }
    serving
}

fn disks(units: &[Unit]) -> BTreeSet<usize> {
    units.iter().map(|unit| unit.disk).collect()
}

/// Runs a test with several timings, and with ids for strangers that are the members' or others.
fn in_each_world(test: impl Fn(&mut World, &str)) {
    for seed in 0..30 {
        println!("seed {seed}");
        test(&mut World::new(seed, false), if seed % 2 == 0 { "n" } else { "m" });
    }
}

#[test]
fn after_a_power_loss_the_majority_serves_and_no_stranger() {
    in_each_world(|world, role| {
        let (size, is_adopted, build) =
            (world.rng.usize(1..4), world.rng.bool(), world.rng.choice([Build::Shop, Build::Plain]).unwrap());
        let members = world.stopped_cluster(SHOP, &ids("n", 3), false, None, true);
        let strangers = match build {
            Build::Plain => new_units(world, &ids(role, size), build),
            _ => world.stopped_cluster(SHOP, &ids(role, size), true, is_adopted.then_some(1), is_adopted),
        };

        assert_eq!(run(world, &[&members[1..], &strangers[..1]].concat()), disks(&members[1..]));
    });
}

#[test]
fn a_replaced_cluster_never_serves_beside_its_successor() {
    in_each_world(|world, role| {
        let old = world.stopped_cluster(SHOP, &ids(role, 3), false, None, true);
        let new = new_units(world, &ids("n", 3), Build::Shop);
        let origin = world.rng.bool().then_some(0);
        run(world, &new);
        assert!(world.bootstrap(SHOP, true, origin));
        assert_eq!(run(world, &[]), disks(&new));

        world.hosts.clear();
        assert_eq!(run(world, &[&old, &new[..1]].concat()), disks(&[]));
        assert_eq!(run(world, &new[1..]), disks(&new));

        world.hosts.clear();
        assert_eq!(run(world, &old), disks(&[]));
        assert!(
            world.refused.iter().all(|(unit, refusal)| old.contains(unit) && *refusal == Refusal::Replaced)
        );
    });
}

#[test]
fn a_cluster_that_was_cut_off_during_its_restoration_gives_way() {
    in_each_world(|world, role| {
        let old = world.stopped_cluster(SHOP, &ids(role, 5), false, None, true);
        let new = world.stopped_cluster(SHOP, &ids("n", 3), true, Some(0), true);
        run(world, &old);
        let cut_off = std::mem::take(&mut world.hosts);
        run(world, &new);

        world.hosts.extend(cut_off);
        run(world, &[]);
        assert_eq!(run(world, &[]), disks(&new));
    });
}

#[test]
fn a_directory_without_an_identity_is_adopted_only_by_its_own_service() {
    in_each_world(|world, role| {
        let members = world.stopped_cluster(SHOP, &ids("n", 3), false, None, false);
        let drill = world.stopped_cluster("drill", &ids(role, 3), true, None, true);
        let stray = [Unit { service: "drill", ..members[0].clone() }];
        let running = if world.rng.bool() { &drill[1..] } else { &[] };
        run(world, running);
        run(world, &stray);

        world.hosts.clear();
        assert_eq!(run(world, &members), disks(&members));

        run(world, &stray);
        assert_eq!(world.refused.pop().unwrap().1, Refusal::OtherService(Some(SHOP.into())));
    });
}

#[test]
fn a_stray_member_does_not_disturb_a_plain_service() {
    in_each_world(|world, role| {
        let plain = new_units(world, &ids("n", 3), Build::Plain);
        let stray = if world.rng.bool() {
            new_units(world, &ids(role, 1), Build::Shop)
        } else {
            world.stopped_cluster(SHOP, &ids(role, 1), false, None, false)
        };
        run(world, &plain[1..]);
        run(world, &stray);

        assert!(!world.bootstrap(SHOP, false, None));
        assert!(world.hosts.iter().all(|host| host.takes_requests == plain.contains(&host.unit)));
    });
}

#[test]
fn status_takes_no_side_against_a_plain_service() {
    in_each_world(|world, _| {
        let plain = new_units(world, &ids("n", 1), Build::Plain);
        let stray = if world.rng.bool() {
            new_units(world, &ids("m", 1), Build::Plain)
        } else {
            world.stopped_cluster(SHOP, &ids("m", 3), false, None, false)
        };
        run(world, &plain);

        assert_eq!(run(world, &stray[..1]), disks(&plain));
        assert!(matches!(world.status(SHOP).problems[..], [Problem::TwoServices { .. }]));

        world.stop(&stray[0]);
        assert!(world.status(SHOP).problems.is_empty());
    });
}

#[test]
fn init_takes_every_listed_host_or_says_why_not() {
    for (list, build, reason) in [
        ("n1,n2,n3,west1", Build::Shop, "only in a number at their end"),
        ("n1", Build::Shop, "the host of n1 does not list n2"),
        ("n1,n2,n3", Build::Plain, "n1 is not replicated"),
        ("n1,n2,n3", Build::Locks, "n1 and n2 run the programs of different services"),
    ] {
        let world = &mut World::new(0, false);
        let units = new_units(world, &ids("n", 3), Build::Shop);
        let wrong = Unit {
            node_ids: list.split(',').map(NodeId::from).collect(),
            build,
            disk: world.new_disk(),
            ..units[0].clone()
        };
        run(world, &units[1..]);

        assert_eq!(run(world, std::slice::from_ref(&wrong)), disks(&[]));
        assert!(world.reports(SHOP).first_founder().unwrap_err().text().contains(reason), "{reason}");
        assert!(world.status(SHOP).problems[0].to_string().contains(reason), "{reason}");

        world.stop(&wrong);
        run(world, &units[..1]);
        assert!(world.bootstrap(SHOP, false, None));
        assert_eq!(run(world, &[]), disks(&units));
    }
}

/// Returns the problems and notes of a cluster of three, after a change to the statuses of its leader n1 and of n2.
fn findings(change: impl Fn([&mut maelstrom_admin::Status; 2])) -> (String, String) {
    let world = &mut World::new(0, false);
    for unit in world.stopped_cluster(SHOP, &ids("n", 3), false, None, true) {
        world.start(&unit);
    }
    run(world, &[]);

    let Reports(mut reports) = world.reports(SHOP);
    change(reports.get_disjoint_mut([0, 1]).unwrap().map(|report| report.member.as_mut().unwrap()));

    let reports = Reports(reports);
    let checks =
        Health::to_check(&reports).into_iter().map(|node| (node, DataCheck { is_fit: true, age_s: 0 }));
    let view = super::OperatorView { checks: checks.collect(), ..Default::default() };
    let Health { problems, notes } = Health::of(&reports, Some(&view));
    (problems.iter().map(ToString::to_string).collect(), notes.iter().map(ToString::to_string).collect())
}

#[test]
fn a_member_that_takes_no_part_is_a_problem_with_advice() {
    let waiting =
        |remaining_ms, is_disk_old| Some(Recovery { awaited: vec!["n3".into()], remaining_ms, is_disk_old });

    for (role, recovery, text) in [
        (Role::Recovering, waiting(Some(2_000), false), "n3 for 2 s more: start those members, or wait"),
        (Role::Recovering, waiting(None, true), "n3: start those members, or check the network"),
        (Role::Follower, waiting(None, true), "n2 has an old disk"),
        (Role::Diverged, None, "move its data directory aside"),
        (Role::Other, None, "n2 is running, but takes no part"),
    ] {
        let (problems, _) = findings(|[_, member]| (member.role, member.recovery) = (role, recovery.clone()));
        assert!(problems.contains(text), "{problems}");
    }
}

#[test]
fn a_raised_election_timeout_is_only_a_note() {
    assert_eq!(findings(|[_, member]| member.election_timeout_ms = 700), Default::default());

    let (problems, notes) = findings(|[_, member]| member.election_timeout_ms = 2_800);
    assert!(problems.is_empty() && notes.starts_with("n2 waits 2800 ms"), "{problems} {notes}");
}

#[test]
fn a_follower_that_is_far_behind_is_a_problem() {
    let problems = |lag| findings(|[leader, _]| leader.members.get_mut("n2").unwrap().lag = Some(lag)).0;

    assert_eq!(problems(3), "");
    assert!(problems(5_000).starts_with("n2 has not caught up"));
}

#[test]
fn a_running_majority_without_a_ready_leader_is_told_to_wait() {
    let (problems, _) = findings(|[leader, member]| (leader.has_leader, member.has_leader) = (false, false));
    assert!(problems.starts_with("no leader runs the service yet: wait"), "{problems}");

    let (problems, _) = findings(|[_, member]| member.has_leader = false);
    assert!(problems.starts_with("n2 has not heard from the leader"), "{problems}");
}

#[test]
fn an_older_program_is_no_problem_until_the_data_is_converted() {
    let with_version = |version| findings(|[leader, _]| leader.data_version = version);

    assert_eq!(with_version(0), Default::default());
    assert!(with_version(1).0.contains("n2 can't start the service"));
}

#[test]
fn a_report_that_says_less_than_the_last_release_is_refused_with_advice() {
    let world = &mut World::new(0, false);
    let units = world.stopped_cluster(SHOP, &ids("n", 1), false, None, true);
    run(world, &units);

    let mut whole = json!(world.reports(SHOP).0[0]);
    whole["network"] =
        json!({"links": {}, "certificates": {}, "trust": {"authorities": ["a"], "issuer": "a"}});
    whole["storage"] = json!({"stored_bytes": 1, "compacts_early": true});

    let read = |report: &Value| Report::read(report.to_string().as_bytes());
    assert!(read(&whole).unwrap().is_ok());
    assert!(read(&json!({"type": "error"})).is_none());

    for (object, field) in
        [("", "claim"), ("/network", "trust"), ("/member", "votes"), ("/storage", "compacts_early")]
    {
        let mut report = whole.clone();
        report.pointer_mut(object).unwrap().as_object_mut().unwrap().remove(field).unwrap();

        let error = read(&report).unwrap().unwrap_err();
        let text = error.text();

        assert!(text.starts_with("n1 is of a release that is too old") && text.contains(field), "{text}");
        assert!(text.contains("the changelog names first, or stop the whole service"), "{text}");
    }
}

#[test]
fn a_restore_is_advised_only_if_all_hosts_answer() {
    let world = &mut World::new(0, false);
    let units = world.stopped_cluster(SHOP, &ids("n", 3), false, None, true);
    run(world, &units);

    for seed in 0..2_000 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut reports = world.reports(SHOP);
        let mut lost_disks = 0;
        reports.0.retain(|_| rng.u8(..4) > 0);

        for report in &mut reports.0 {
            let member = report.member.as_mut().unwrap();
            (member.role, member.has_leader) = (Role::Candidate, false);

            match rng.u8(..5) {
                0 => (*member, report.claim) = Default::default(),
                1 => member.members.clear(),
                2 => member.is_fit = Some(false),
                3 => {
                    member.recovery =
                        Some(Recovery { awaited: ids("n", 1), remaining_ms: None, is_disk_old: rng.bool() });
                }
                _ => {}
            }
            lost_disks += usize::from(member.members.is_empty());
        }

        let are_all_unfit =
            reports.0.iter().all(|report| report.member.as_ref().unwrap().is_fit == Some(false));
        let problems = Health::of(&reports, None).problems;
        let is_advised = problems.iter().any(|problem| problem.to_string().contains("restore"));

        assert_eq!(is_advised, reports.0.len() == 3 && (lost_disks >= 2 || are_all_unfit), "{problems:?}");
    }
}

/// The disks 1, 2 and 3 have founded the cluster, and 12 and 13 are new ones that already know the members.
#[test]
fn a_restore_is_advised_once_the_remaining_disks_can_elect_nobody() {
    let world = &mut World::new(0, false);
    let units = world.stopped_cluster(SHOP, &ids("n", 3), false, None, true);
    run(world, &units);

    for (disks, voters, is_lost) in [
        ([1, 12, 3], &[[1, 2, 3]][..], false),
        ([1, 12, 13], &[[1, 2, 3]], true),
        ([1, 12, 3], &[[1, 2, 3], [1, 12, 3]], false),
        ([1, 12, 13], &[[1, 2, 3], [1, 12, 3]], true),
        ([1, 12, 13], &[[1, 12, 3]], false),
    ] {
        let mut reports = world.reports(SHOP);

        for (report, own) in reports.0.iter_mut().zip(disks) {
            let member = report.member.as_mut().unwrap();
            (member.role, member.has_leader) = (Role::Candidate, false);
            member.votes =
                maelstrom_admin::Votes { own, voters: voters.iter().map(|set| (*set).into()).collect() };
        }

        let problem = Health::of(&reports, None).problems[0].to_string();
        assert_eq!(problem.contains("`restore`"), is_lost, "{disks:?} of {voters:?}: {problem}");
    }
}
