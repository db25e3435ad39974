//! Property tests of the client's rules, on generated inputs.

use std::{collections::BTreeMap, time::Duration};

use fastrand::Rng;
use maelstrom::{Error, ErrorCode, driver_api::wrapper::FROM_HANDLER};

use super::{
    attempts::{Attempts, GRACE_TIME, MAX_DOUBT_TIME},
    hosts::{KnownHosts, ROUND, SILENT_ROUNDS},
    retries::{LONGEST_WAIT, Purpose, Retries},
};
use crate::transport::host_status::HostStatus;

const START_TIME: Duration = Duration::from_secs(30);

fn status(host: &str, is_replicated: bool, leads: bool) -> HostStatus {
    HostStatus {
        host: host.to_owned(),
        takes_requests: true,
        is_replicated,
        leads,
        has_leader: is_replicated.then_some(true),
        ..HostStatus::default()
    }
}

#[test]
fn an_attempt_is_lost_soon_after_its_way_back_and_never_before() {
    for seed in 0..200 {
        let mut rng = Rng::with_seed(seed);
        let is_replicated = rng.bool();
        let mut attempts = Attempts::default();
        // The name and the session of each host. The first leads.
        let mut hosts = [(0, 0), (1, 0), (2, 0)];
        let mut own_session = 0;
        // The host of each attempt, and the time by which it has to be lost.
        let mut open = BTreeMap::<u64, (String, Option<Duration>)>::new();

        for round in 3..200 {
            let now = ROUND * round;
            let (name, session) = &mut hosts[rng.usize(..3)];
            let mut cut = |host: Option<u32>, delay| {
                for (_, end) in
                    open.values_mut().filter(|(own, _)| host.is_none_or(|host| *own == host.to_string()))
                {
                    end.get_or_insert(now + delay + GRACE_TIME);
                }
            };

            match rng.u8(..40) {
                0 => {
                    own_session += 1;
                    cut(None, Duration::ZERO);
                }
                1 => {
                    *session += 1;
                    cut(Some(*name), Duration::ZERO);
                }
                2 => cut(Some(std::mem::replace(name, round)), ROUND * SILENT_ROUNDS),
                _ => {}
            }

            attempts.note_session(now, Some(own_session));
            for (index, (name, session)) in hosts.into_iter().enumerate() {
                let status = status(&name.to_string(), is_replicated, is_replicated && index == 0);
                attempts.note_status(now, HostStatus { session: Some(session), ..status });
            }

            for (msg_id, error) in attempts.begin_round(now) {
                assert!(open.remove(&msg_id).is_some_and(|(_, end)| end.is_some()), "seed {seed}");
                assert!(!error.is_definite());
            }
            assert!(open.values().all(|(_, end)| end.is_none_or(|end| now < end)), "seed {seed}");

            let host = hosts[rng.usize(..3)].0.to_string();
            attempts.begin(now, round.into(), Some(host.clone()), rng.bool());
            open.insert(round.into(), (host, None));
        }
    }
}

#[test]
fn without_a_connection_only_a_repeatable_attempt_waits_for_a_host() {
    for (is_repeatable, wait) in [(false, GRACE_TIME), (true, MAX_DOUBT_TIME)] {
        let mut attempts = Attempts::default();
        attempts.note_session(Duration::ZERO, Some(1));
        attempts.note_status(Duration::ZERO, status("a", true, true));
        attempts.begin(Duration::ZERO, 1, None, is_repeatable);
        attempts.note_session(Duration::ZERO, None);

        let end = (0..1_000).map(|round| ROUND * round).find(|now| !attempts.begin_round(*now).is_empty());
        assert_eq!(end, Some(wait));
    }
}

#[test]
fn the_service_and_the_best_host_follow_the_hosts_that_take_requests() {
    let mut rng = Rng::with_seed(1);
    let mut hosts = KnownHosts::default();

    for now in (0..500).map(Duration::from_secs) {
        let is_replicated = rng.bool();
        let mut names = ["a", "b", "c"];
        rng.shuffle(&mut names);

        let stray = HostStatus { takes_requests: false, ..status(names[1], rng.bool(), rng.bool()) };
        let mut statuses = vec![status(names[0], is_replicated, is_replicated), stray];
        statuses.extend(is_replicated.then(|| status(names[2], true, false)));
        rng.shuffle(&mut statuses);

        for status in statuses {
            hosts.add(now, status);
        }
        hosts.take_turn();

        assert_eq!(hosts.service.as_ref().map(|service| service.is_replicated), Some(is_replicated));
        assert_eq!(hosts.best(now).map(|status| status.host.as_str()), Some(names[0]));
    }
}

#[test]
fn a_call_keeps_asking_starts_nothing_late_and_is_definite_only_if_all_attempts_are() {
    let mut follow_ups = 0;

    for seed in 0..1_000 {
        let mut rng = Rng::with_seed(seed);
        let mut retries = Retries::new(START_TIME);
        let rarity = rng.u8(3..40);
        let mut open = Vec::new();
        let mut last_sent = Duration::ZERO;
        let mut may_have_happened = false;
        let mut has_handler_refused = false;

        let outcome = (0..400).map(|round| ROUND * round).try_for_each(|now| {
            if retries.due.is_some_and(|due| due <= now) {
                let purpose = retries.begin(now)?;
                assert_eq!(
                    purpose == Purpose::Start,
                    now < START_TIME && !has_handler_refused,
                    "seed {seed}"
                );

                follow_ups += usize::from(purpose == Purpose::FollowUp);
                open.push(purpose);
                last_sent = now;
            }
            assert!(now <= last_sent + LONGEST_WAIT, "seed {seed}");

            if open.is_empty() || rng.u8(..rarity) > 0 {
                return Ok(());
            }
            let error = match rng.u8(..20) {
                0 => Error::temporarily_unavailable("full").with(FROM_HANDLER, true),
                1 | 2 => Error::timeout("lost"),
                _ => Error::temporarily_unavailable("no leader"),
            };

            has_handler_refused |= !error.fields().is_empty();
            may_have_happened |= !error.is_definite();
            retries.fail(now, open.swap_remove(rng.usize(..open.len())), error, false)
        });

        if let Err(error) = outcome {
            assert_eq!(
                error.is_definite(),
                !may_have_happened && !open.contains(&Purpose::Start),
                "seed {seed}"
            );
            assert!(has_handler_refused || error.is_definite(), "seed {seed}");
        }
    }
    assert!(follow_ups > 1_000);
}

#[test]
fn only_the_passing_errors_of_the_service_are_retried() {
    for code in (0..40).map(ErrorCode::from) {
        let may_pass = matches!(code, ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable);
        let error = Error::new(code, "no");

        for (error, is_outage_long, is_retried) in [
            (error.clone(), false, may_pass),
            (error.clone(), true, false),
            (error.with(FROM_HANDLER, true), false, false),
        ] {
            let mut retries = Retries::new(START_TIME);
            let purpose = retries.begin(Duration::ZERO).expect("it is the first");
            let end = retries.fail(ROUND, purpose, error, is_outage_long).err();

            assert_eq!(end.map(|error| error.code()), (!is_retried).then_some(code));
        }
    }
}

#[test]
fn a_silent_single_node_gets_a_request_again_only_if_it_does_not_know_the_key() {
    for silent_attempts in 1..5 {
        let mut retries = Retries::new(START_TIME).at_single_node();
        let next = |retries: &mut Retries| retries.begin(retries.due.expect("the call goes on")).ok();
        assert_eq!(next(&mut retries), Some(Purpose::Start));

        for _ in 0..silent_attempts {
            assert_eq!(next(&mut retries), Some(Purpose::FollowUp));
        }

        let now = retries.due.expect("the call goes on");
        assert!(retries.fail(now, Purpose::FollowUp, Error::not_supported("unknown"), false).is_ok());
        assert_eq!(next(&mut retries), Some(Purpose::Start));
        assert_eq!(next(&mut retries), Some(Purpose::FollowUp));
    }
}

#[test]
fn a_field_has_to_be_known_to_the_leader_or_else_to_every_node() {
    let request = serde_json::from_str(r#"{"type":"add","note":1}"#).unwrap();

    // In a replicated service, the first host leads.
    for (is_replicated, knows_field, passes) in [
        (true, [true, false], true),
        (true, [false, true], false),
        (false, [true, true], true),
        (false, [true, false], false),
        (false, [false, true], false),
    ] {
        let mut attempts = Attempts::default();

        for (host, knows_field) in ["a", "b"].into_iter().zip(knows_field) {
            let name = if knows_field { "note" } else { "other" };
            let fields = [("add".to_owned(), vec![name.to_owned()])].into();
            let plain = status(host, is_replicated, is_replicated && host == "a");

            attempts.note_status(Duration::ZERO, HostStatus { fields, ..plain });
        }
        assert_eq!(attempts.hosts.check_fields(&request).is_ok(), passes, "{is_replicated} {knows_field:?}");
    }
}
