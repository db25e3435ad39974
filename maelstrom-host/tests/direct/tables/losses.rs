//! Tests of an import's warnings before it loses data, and of what an interrupted command leaves behind.

use std::{fmt::Write, fs, process::Stdio};

use futures_util::future::join_all;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;

use super::{HEADER, backup_with, fail, file_with, import, names_in, read, succeed, write};
use crate::{
    service::Service,
    support::{Shell, assert_says, until},
};

trials![
    members_that_the_program_reads_cause_no_warning,
    an_unread_member_is_named_in_each_object,
    unread_members_of_keys_and_plain_values_are_named,
    a_misspelt_member_is_refused,
    an_exported_member_is_named_only_once_it_is_changed,
    lost_rows_are_counted,
    an_export_without_counts_is_imported,
    due_timers_are_counted,
    a_plain_program_gets_a_warning,
    a_terminated_export_leaves_nothing,
    a_refused_export_reads_its_whole_input,
    overlapping_backups_all_end,
];

const HOTEL: &str = "replicated-hotel";
const CATALOG: &str = r#"["part","$durable",["put","",["departures","guests"]]]"#;

async fn members_that_the_program_reads_cause_no_warning() {
    let shell = Shell::new();
    let unknown_null = json!({"payments": [{"kind": "cash", "cents": 1, "code": null}]});
    let guests = [full_guest(), json!({}), json!({"extras": {"any": {"thing": 1}}}), unknown_null];

    write(&shell, "tables/guests.jsonl", &rows(guests));
    write(&shell, "tables/manager.json", &full_guest().to_string());
    write(&shell, "tables/tickets.jsonl", r#"{"key":{"no":1},"value":{"subject":"Lamp"}}"#);
    write(&shell, "tables/clocks.jsonl", &rows([json!(["unix", 1])]));

    let output = succeed(import(&shell, HOTEL).await);
    assert_eq!(warnings(&output), [""; 0]);
    assert!(!output.contains("panic"), "{output}");
}

async fn an_unread_member_is_named_in_each_object() {
    for (object, name, path) in [
        ("", "town", "value.town"),
        ("/payments/0", "fee", "value.payments[].fee"),
        // The other variant reads this name.
        ("/payments/1", "cents", "value.payments[].cents"),
        ("/stay", "weeks", "value.stay.weeks"),
        ("/companions/b\"o,b", "surname", "value.companions.b\"o,b.surname"),
        ("/cards/1", "colour", "value.cards[].colour"),
    ] {
        let mut guest = full_guest();
        guest.pointer_mut(object).unwrap()[name] = json!({"within": [1]});

        let shell = Shell::new();
        write(&shell, "tables/guests.jsonl", &rows([full_guest(), guest.clone(), guest]));

        let expected = format!(
            "tables/guests.jsonl, line 2: the program does not read `{path}` (rows: 2). Check its name, or remove it"
        );
        assert_eq!(warnings(&succeed(import(&shell, HOTEL).await)), [expected]);
    }
}

async fn unread_members_of_keys_and_plain_values_are_named() {
    let shell = Shell::new();
    let companions: Value =
        (0..500).map(|number| (number.to_string(), json!({"tel": "1", "fax": "2"}))).collect();

    write(
        &shell,
        "tables/departures.jsonl",
        &json!({"key": {"no": 1, "wing": 2}, "value": ["unix", u64::MAX]}).to_string(),
    );
    write(&shell, "tables/manager.json", &json!({"companions": companions}).to_string());
    write(&shell, "tables/tickets.jsonl", r#"{"key":{"number":1},"value":{"subject":"Lamp","room":7}}"#);

    let output = succeed(import(&shell, HOTEL).await);
    assert_says(&output, "departures.jsonl, line 1: the program does not read `key.wing`");
    assert_says(&output, "manager.json, line 1: the program does not read `companions.0.fax`");
    assert_says(&output, "manager.json has further fields");
    assert_says(&output, "tickets.jsonl, line 1: the program does not read `value.room`");
    assert_eq!(warnings(&output).len(), 13, "{output}");
}

async fn a_misspelt_member_is_refused() {
    for shell in [Shell::new(), exported(&[json!({"city": "Oslo"})]).await] {
        write(&shell, "tables/guests.jsonl", &rows([json!({"city": "Oslo"}), json!({"City": "Rome"})]));

        assert_says(
            &fail(import(&shell, HOTEL).await),
            "error: tables/guests.jsonl, line 2: the program does not read `value.City`, and finds no `value.city`",
        );
        assert!(!shell.path().join("new.backup").exists());
    }
}

async fn an_exported_member_is_named_only_once_it_is_changed() {
    let shell = exported(&[json!({"name": "Ada", "City": "Oslo"}), json!({"name": "Bob", "fax": 1})]).await;
    assert_eq!(warnings(&import_again(&shell).await), [""; 0]);

    edit(&shell, "tables/guests.jsonl", "Ada", "Eve");
    assert_eq!(warnings(&import_again(&shell).await), [""; 0]);

    edit(&shell, "tables/guests.jsonl", "Oslo", "Rome");
    assert_eq!(
        warnings(&import_again(&shell).await),
        [
            "tables/guests.jsonl, line 1: the program does not read `value.City` (rows: 1). Did you mean `value.city`?"
        ]
    );
}

async fn lost_rows_are_counted() {
    let shell = exported(&vec![json!({}); 3]).await;

    for count in 0..5 {
        write(&shell, "tables/guests.jsonl", &rows(vec![json!({"name": "Ada"}); count]));

        let expected = format!(
            "tables/guests.jsonl has fewer rows than were exported (rows: {count}, exported: 3). The missing entries will be gone"
        );
        assert_eq!(warnings(&import_again(&shell).await), Vec::from_iter((count < 3).then_some(expected)));
    }
}

async fn an_export_without_counts_is_imported() {
    let shell = Shell::new();
    let checksum = crc32fast::hash(b"0\n{\"City\":\"Oslo\"}\n");
    let listed = json!({"field": {"part": "", "name": "guests"}, "shape": "map", "crc32": checksum});
    let records =
        [CATALOG.to_owned(), json!(["part", "$export", ["put", "guests.jsonl", listed]]).to_string()];
    write(&shell, "tables/runtime.records", &file_with(&HEADER.replace("backup", "export"), &records));

    write(&shell, "tables/guests.jsonl", &rows([json!({"City": "Oslo"})]));
    assert_eq!(import_again(&shell).await, "Wrote 2 records to new.backup.\n");

    // The member may be an exported one, so it is not refused.
    edit(&shell, "tables/guests.jsonl", "Oslo", "Rome");
    let output = import_again(&shell).await;
    assert_says(&output, "has no count to compare with");
    assert_says(&output, "Did you mean `value.city`?");

    write(&shell, "tables/guests.jsonl", "");
    assert_says(
        &import_again(&shell).await,
        "warning: tables/guests.jsonl is empty, but the export had rows",
    );
}

async fn due_timers_are_counted() {
    let shell = Shell::new();
    let records = [
        CATALOG,
        r#"["part","$clock",["put","nanos",5000]]"#,
        r#"["put","$map/\"departures\"/{\"number\":0}",["unix",1]]"#,
    ];
    write(&shell, "first.backup", &backup_with(&records.map(str::to_owned)));
    shell.run("export first.backup tables").await;
    assert_eq!(warnings(&import_again(&shell).await), [""; 0]);

    let timers = [
        ("unix", 9_000_000_000_000_000_000_u64),
        ("unix", 1_900_000_000_000),
        ("unix", 1_900_000_000),
        ("running", 5_001),
        ("running", 60),
    ];
    let row = |(number, timer)| json!({"key": {"number": number}, "value": timer}).to_string();
    write(
        &shell,
        "tables/departures.jsonl",
        &timers.iter().enumerate().map(row).collect::<Vec<_>>().join("\n"),
    );

    assert_eq!(
        warnings(&import_again(&shell).await),
        [
            "tables/departures.jsonl, line 3: this timer is already due, and will fire right after `restore` (due: 2 of 5). \
             1900000000 nanoseconds since 1970 mean 1970-01-01T00:00:01Z",
            "tables/departures.jsonl, line 5: this timer is already due, and will fire right after `restore` (due: 1 of 5). \
             60 is no delay, but a point in the service's running time, which has reached 5000 nanoseconds",
        ]
    );
}

async fn a_plain_program_gets_a_warning() {
    let shell = Shell::new();
    write(&shell, "tables/rows.jsonl", &rows([json!(1)]));

    assert_says(&succeed(import(&shell, "rows").await), "is not replicated, and `restore` refuses");
}

async fn a_terminated_export_leaves_nothing() {
    let shell = Shell::new();
    let mut export = shell.command("export - tables").stdin(Stdio::piped()).spawn().unwrap();
    let mut input = export.stdin.take().unwrap();

    let backup = backup_of_guests(&[json!({})]);
    input.write_all(backup.rsplit_once('{').unwrap().0.as_bytes()).await.unwrap();
    let has_rows = |draft: &String| shell.path().join(draft).join("guests.jsonl").exists();
    until("the draft", async || names_in(shell.path()).into_iter().find(has_rows)).await;

    kill_process(Pid::from_raw(export.id().unwrap().try_into().unwrap()).unwrap(), Signal::TERM).unwrap();
    assert_eq!(export.wait().await.unwrap().code(), Some(143));
    assert_eq!(names_in(shell.path()), [""; 0]);
}

async fn a_refused_export_reads_its_whole_input() {
    let shell = exported(&[]).await;
    let mut export =
        shell.command("export - tables").stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

    let backup = backup_of_guests(&[json!({"name": "x".repeat(2 << 20)})]);
    export.stdin.take().unwrap().write_all(backup.as_bytes()).await.unwrap();

    let output = export.wait_with_output().await.unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert_says(&String::from_utf8(output.stderr).unwrap(), "tables exists");
}

/// All concurrent backups finish, even if there are more of them than a member keeps at once.
async fn overlapping_backups_all_end() {
    let service = Service::new(1).await;
    let shell = &service.shell;
    write(shell, "first.backup", &backup_of_guests(&vec![json!({"name": "x".repeat(50_000)}); 60]));

    let host = service.start("n1", HOTEL);
    host.until_logged("started n1").await;
    shell.run("-o operator restore first.backup").await;

    join_all((0..6).map(async |number| {
        shell.run(&format!("-o operator backup {number}.backup")).await;
        assert_eq!(read(shell, &format!("{number}.backup")).matches(r#"$map/\"guests"#).count(), 60);
    }))
    .await;
}

/// Returns a guest whose JSON fields are all read, though the program writes few of them in this way.
fn full_guest() -> Value {
    json!({
        "surname": "Ada",
        "notes": [],
        "remark": {"any": "thing"},
        "visits": 3,
        "level": 2,
        "tel": "123",
        "payments": [{"kind": "cash", "cents": 5}, {"kind": "voucher", "code": "{[\\"}],
        "stay": {"days": 2},
        "companions": {"ann": {"phone": null}, "b\"o,b": {"tel": "4"}},
        "cards": [{"no": 1}, {"number": 2}, {"no": 3}, {"number": 3}],
    })
}

fn rows(values: impl IntoIterator<Item = Value>) -> String {
    let mut text = String::new();

    for (key, value) in values.into_iter().enumerate() {
        writeln!(text, "{}", json!({"key": key, "value": value})).unwrap();
    }
    text
}

fn backup_of_guests(guests: &[Value]) -> String {
    let record = |(key, guest)| json!(["put", format!("$map/\"guests\"/{key}"), guest]).to_string();
    let records: Vec<String> = guests.iter().enumerate().map(record).chain([CATALOG.to_owned()]).collect();

    backup_with(&records)
}

async fn exported(guests: &[Value]) -> Shell {
    let shell = Shell::new();

    write(&shell, "first.backup", &backup_of_guests(guests));
    shell.run("export first.backup tables").await;
    shell
}

fn edit(shell: &Shell, name: &str, old: &str, new: &str) {
    write(shell, name, &read(shell, name).replace(old, new));
}

/// Returns the output of a successful import, and removes its backup.
async fn import_again(shell: &Shell) -> String {
    let output = succeed(import(shell, HOTEL).await);

    fs::remove_file(shell.path().join("new.backup")).unwrap();
    output
}

fn warnings(output: &str) -> Vec<&str> {
    output.lines().filter_map(|line| line.strip_prefix("warning: ")).collect()
}
