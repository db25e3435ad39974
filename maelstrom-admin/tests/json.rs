//! Tests of the JSON encoding of the admin protocol. Members, hosts and operators of different releases exchange it, so no
//! text here may change.

#![allow(clippy::unwrap_used)]

use maelstrom::ErrorCode;
use maelstrom_admin::{
    AddMember, BeginBackup, BeginLocalBackup, Bootstrap, CheckData, GetLastEntry, GetStatus, ListMembers,
    LoadBackup, Operation, ReadBackup, RemoveMember, Request, Role, Status,
};
use serde_json::{from_str, from_value, json, to_string};

/// The first fields of a status.
const STATUS_START: &str = concat!(
    r#","role":"leader","term":2,"lag":0,"data_bytes":21,"has_leader":true,"is_fit":true,"cluster":7,"generation":9"#,
    r#","is_restored":false,"awaited_backup":null,"members":{"n1":{"is_voter":true,"lag":0}}"#
);

fn message(name: &str, fields: &str) -> String {
    format!(r#"{{"type":"$replicated.{name}"{fields}}}"#)
}

/// Checks that a request and its reply are read, and then written as they were. Returns the name.
fn round_trip<R: Request>(name: &'static str, request: &str, reply: &str) -> &'static str {
    let request = message(name, request);
    assert!(Operation::read(&from_str(&request).unwrap()).unwrap().is_some());
    assert_eq!(to_string(&from_str::<R>(&request).unwrap().payload()).unwrap(), request);

    let reply = message(&format!("{name}_ok"), reply);
    assert_eq!(to_string(&R::reply_payload(from_str(&reply).unwrap())).unwrap(), reply);
    name
}

#[test]
fn each_request_and_reply_keeps_its_json() {
    let recovery = r#"{"awaited":["n2"],"remaining_ms":900,"is_disk_old":false}"#;
    let program = r#""origin":4,"program":{"name":"Shop","version":1,"types":["buy"],"fields":["stock"]},"data_version":1"#;
    let votes = r#""votes":{"own":6,"voters":[[6]]}"#;
    let status =
        format!(r#"{STATUS_START},"recovery":{recovery},"election_timeout_ms":700,{program},{votes}"#);
    let members = r#","leader":"n1","term":2,"voters":["n1","n2"]"#;
    // A `Value` would round this number.
    let records = r#","records":[["put","wide",18446744073709551617]]"#;
    let chunk = format!(r#","chunk":{{"backup":"8e0c","number":0{records},"is_last":true}}"#);
    let local_backup = concat!(
        r#","backup":5,"chunks":1,"generation":9,"origin":4"#,
        r#","extent":{"term":2,"index":8,"unconfirmed_batches":1,"has_diverged":false}"#
    );

    let names = [
        round_trip::<GetStatus>("status", "", &status),
        round_trip::<CheckData>("check_data", "", r#","is_fit":true,"age_s":0"#),
        round_trip::<Bootstrap>("found", r#","charter":{"generation":9,"backup":"8e0c"}"#, ""),
        round_trip::<ListMembers>("members", "", members),
        round_trip::<AddMember>("add_member", r#","node":"n2""#, members),
        round_trip::<RemoveMember>("remove_member", r#","node":"n3""#, members),
        round_trip::<BeginBackup>("begin_backup", "", r#","backup":5,"chunks":1,"generation":9"#),
        round_trip::<ReadBackup>("read_backup", r#","backup":5,"number":0"#, records),
        round_trip::<LoadBackup>("load_backup", &chunk, ""),
        round_trip::<BeginLocalBackup>("begin_local_backup", "", local_backup),
        round_trip::<GetLastEntry>("last_entry", "", r#","at":{"term":2,"leader":6,"index":8}"#),
    ];
    assert_eq!(names, Operation::NAMES);
}

#[test]
fn a_status_that_says_less_is_not_completed_by_a_guess() {
    assert!(from_str::<Status>(&message("status_ok", STATUS_START)).unwrap_err().is_data());
}

#[test]
fn an_unknown_field_is_ignored() {
    let forwarded = message("members", r#","node":null"#);
    assert!(matches!(Operation::read(&from_str(&forwarded).unwrap()), Ok(Some(Operation::ListMembers(_)))));
}

#[test]
fn roles_keep_their_names_and_a_later_one_is_read() {
    for name in [
        "new",
        "leader",
        "follower",
        "candidate",
        "joining",
        "recovering",
        "diverged",
        "not_a_member",
        "stopped",
    ] {
        assert_eq!(json!(from_value::<Role>(json!(name)).unwrap()), name);
    }
    assert_eq!(from_value::<Role>(json!("witness")).unwrap(), Role::Other);
}

#[test]
fn a_missing_field_is_named() {
    let error = Operation::read(&from_str(&message("add_member", "")).unwrap()).unwrap_err();

    assert_eq!(error.code(), ErrorCode::MalformedRequest);
    assert!(error.text().contains("`node`"), "{error}");
}
