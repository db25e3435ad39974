//! The commands `export` and `import`.

mod archive;
mod hotel;
pub(crate) mod losses;

use std::{
    collections::BTreeSet,
    env, fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Stdio,
};

use maelstrom::{
    storage::{Batch, Snapshot},
    testing::TestNode,
};
use serde_json::{Value, json};
use test_support::releases;

pub(crate) use self::{archive::Archive, hotel::Hotel};
use crate::{
    nodes,
    service::Service,
    support::{Shell, assert_says, http},
};

trials![
    generated_data_returns_byte_for_byte,
    the_backups_of_all_releases_return_whole,
    each_field_has_a_private_file,
    nothing_is_replaced_or_left_half_written,
    a_first_load_is_served_and_a_removed_entry_stays_away,
    an_edit_changes_only_its_own_records,
    data_of_an_earlier_version_returns_unconverted,
    a_new_file_is_refused_before_any_conversion,
    a_backup_whose_order_matters_is_refused,
    a_wrong_row_is_named_by_file_and_line,
    a_file_that_cannot_be_checked_is_refused,
    a_program_that_cannot_check_is_refused,
];

const ARCHIVE: &str = "replicated-archive";
const HEADER: &str = r#"{"format":"maelstrom backup","version":1,"service":"shop","time":"2026-12-30T18:00:00Z","generation":9,"source":"majority"}"#;
const ADA: &str = r#"{"name":"Ada","credit":-1,"weight":1.5}"#;

async fn generated_data_returns_byte_for_byte() {
    for seed in 0..env::var("CASES").map_or(12, |cases| cases.parse().unwrap()) {
        let shell = Shell::new();
        let backup = backup_of(&filled(seed));
        write(&shell, "first.backup", &backup);

        shell.run("export first.backup tables").await;
        succeed(import(&shell, ARCHIVE).await);

        assert_eq!(read(&shell, "new.backup"), backup, "seed {seed}");
        assert_eq!(names_in(shell.path()), ["first.backup", "new.backup", "tables"]);
    }
}

async fn the_backups_of_all_releases_return_whole() {
    let folders = ["nats", "host"]
        .into_iter()
        .flat_map(|host| releases::with(host).into_iter().map(move |it| releases::data(it).join(host)));
    let files = folders.flat_map(|folder| fs::read_dir(folder).unwrap()).map(|entry| entry.unwrap().path());
    let backups: Vec<PathBuf> = files.filter(|path| path.extension() == Some("backup".as_ref())).collect();
    assert!(backups.len() >= 7, "{backups:?}");

    // The earliest header names no source, and so gets the default.
    let contents = |backup: &str| {
        let lines: Vec<String> =
            backup.lines().map(|line| line.replace(r#","source":"majority""#, "")).collect();
        lines[..lines.len() - 1].to_vec()
    };

    for backup in backups {
        let shell = Shell::new();
        let mut export = shell.command("export - tables");
        export.stdin(fs::File::open(&backup).unwrap()).stdout(Stdio::null());
        assert!(export.status().await.unwrap().success());
        assert_eq!(read(&shell, "tables/values.jsonl"), "{\"key\":1,\"value\":42}\n");

        succeed(import(&shell, "values").await);
        shell.run("restore new.backup --dry-run").await;
        assert_eq!(contents(&read(&shell, "new.backup")), contents(&fs::read_to_string(backup).unwrap()));
    }
}

async fn each_field_has_a_private_file() {
    let shell = exported(&[]).await;
    let files = [
        "%2E%2E%2Fodd.jsonl",
        "ledger.accounts.jsonl",
        "ledger.entries.json",
        "reminders.jsonl",
        "runtime.records",
        "seats.jsonl",
        "stock.jsonl",
        "total.json",
    ];
    assert_eq!(names_in(&shell.path().join("tables")), files);
    assert_eq!(read(&shell, "tables/stock.jsonl"), "{\"key\":\"sample\",\"value\":1}\n");
    assert_eq!(read(&shell, "tables/total.json"), "0\n");

    succeed(import(&shell, ARCHIVE).await);
    let mode = |name: &str| fs::metadata(shell.path().join(name)).unwrap().permissions().mode() & 0o777;
    assert_eq!([mode("tables"), mode("new.backup")], [0o700, 0o600]);
    assert_eq!(files.map(|file| mode(&format!("tables/{file}"))), [0o600; 8]);

    assert_says(&shell.attempt("restore tables/runtime.records --dry-run").await.1, "is not a backup");
}

async fn nothing_is_replaced_or_left_half_written() {
    let shell = exported(&[]).await;
    write(&shell, "new.backup", "mine");
    write(&shell, "damaged.backup", &read(&shell, "first.backup").replace("sample", "simple"));

    assert_says(&fail(shell.attempt("export first.backup tables").await), "tables exists");
    assert_says(&fail(shell.attempt("export damaged.backup other").await), "damaged.backup is damaged");
    assert_says(&fail(import(&shell, ARCHIVE).await), "new.backup exists");

    assert_eq!(read(&shell, "new.backup"), "mine");
    assert_eq!(names_in(shell.path()), ["damaged.backup", "first.backup", "new.backup", "tables"]);
}

async fn a_first_load_is_served_and_a_removed_entry_stays_away() {
    let service = Service::new(1).await;
    let shell = &service.shell;
    let seat = json!({"seat": {"row": 7, "letter": "c"}}).to_string();

    write(shell, "tables/stock.jsonl", "{\"key\": \"t\\u0065a\", \"value\": 3}\r\n");
    write(shell, "tables/seats.jsonl", &format!(r#"{{"value": {ADA}, "key": {{"letter": "c", "row": 7}}}}"#));
    write(shell, "tables/.DS_Store", "\0");
    assert_says(&succeed(import(shell, ARCHIVE).await), "the backup of a new service");
    assert_says(
        &read(shell, "new.backup"),
        r#"["put","$map/\"seats\"/{\"row\":7,\"letter\":\"c\"}",{"name""#,
    );
    assert_says(&read(shell, "new.backup"), r#"["put","$map/\"stock\"/\"tea\"",3]"#);

    let mut host = service.start("n1", ARCHIVE);
    host.until_logged("started n1").await;
    shell.run("-o operator restore new.backup").await;

    for guests in [json!(["Ada"]), json!([])] {
        host.until_healthy().await;
        let list: Value = http(host.http, "POST /list", "{}").await.unwrap().parse().unwrap();
        assert_eq!(list, json!({"type": "list_ok", "stock": [["tea", 3]], "guests": guests}));

        http(host.http, "POST /leave", &seat).await.unwrap();
        host.stop().await;
        host = service.start("n1", ARCHIVE);
    }
}

async fn an_edit_changes_only_its_own_records() {
    let shell = exported(&[r#"["put","note",7]"#, r#"["put","$map/\"raw\"/1",[1, 2]]"#]).await;
    write(&shell, "tables/stock.jsonl", "");
    write(&shell, "tables/ledger.entries.json", " 5\r\n");
    write(&shell, "tables/ledger.accounts.jsonl", r#"[{"key": 18446744073709551617, "value": 0.10}]"#);
    for name in ["tables/raw.jsonl", "tables/runtime.records"] {
        write(&shell, name, &format!("\u{feff}{}", read(&shell, name).replace('\n', "\r\n")));
    }

    let output = succeed(import(&shell, ARCHIVE).await);
    assert_says(&output, "tables/stock.jsonl is changed (rows: 0).");
    assert_says(&output, "unchanged and unchecked: raw.jsonl");

    let [old, new] = ["first.backup", "new.backup"].map(|name| read(&shell, name));
    let [old, new] =
        [&old, &new].map(|text| text.lines().filter(|line| line.starts_with('[')).collect::<BTreeSet<_>>());
    assert_eq!(
        Vec::from_iter(&old - &new),
        [r#"["part","ledger",["put","entries",0]]"#, r#"["put","$map/\"stock\"/\"sample\"",1]"#]
    );
    assert_eq!(
        Vec::from_iter(&new - &old),
        [
            r#"["part","ledger",["put","$map/\"accounts\"/18446744073709551617",0.10]]"#,
            r#"["part","ledger",["put","entries",5]]"#
        ]
    );
}

async fn data_of_an_earlier_version_returns_unconverted() {
    let records = [
        r#"["put","$map/\"seats\"/{\"row\":1,\"letter\":\"a\",\"deck\":null}",{"name":"A","credit":0,"weight":1}]"#,
        r#"["put","$map/\"stock\"/\"tea\"",3]"#,
        r#"["put","euros",5]"#,
        r#"["part","$durable",["put","",["euros","seats","stock"]]]"#,
    ];
    let shell = Shell::new();
    write(&shell, "first.backup", &backup_with(&records.map(str::to_owned)));
    shell.run("export first.backup tables").await;

    assert_says(&succeed(import(&shell, ARCHIVE).await), "unchanged and unchecked: euros.json");
    assert_eq!(read(&shell, "new.backup"), read(&shell, "first.backup"));
}

async fn a_new_file_is_refused_before_any_conversion() {
    let old_data = [
        &[r#"["put","euros",5]"#, r#"["part","$durable",["put","",["euros"]]]"#][..],
        // These were stored through `ctx.storage()`, so no catalog lists them.
        &[r#"["put","euros",5]"#],
        &[r#"["put","$map/\"raw\"/1",5]"#],
        &[r#"["part","ledger",["put","euros",5]]"#],
    ];

    for records in old_data {
        for name in ["total.json", "ledger.entries.json"] {
            let shell = Shell::new();
            let records: Vec<String> = records.iter().map(|record| (*record).to_owned()).collect();
            write(&shell, "first.backup", &backup_with(&records));
            shell.run("export first.backup tables").await;

            write(&shell, &format!("tables/{name}"), "7");
            let output = fail(import(&shell, ARCHIVE).await);
            assert_says(&output, &format!("{name} is new, but the program would first convert"));
        }
    }
}

async fn a_backup_whose_order_matters_is_refused() {
    for last in [r#"["put","total",2]"#, r#"["remove","total"]"#] {
        let records = [r#"["part","$durable",["put","",["total"]]]"#, r#"["put","total",1]"#, last];
        let shell = Shell::new();
        write(&shell, "first.backup", &backup_with(&records.map(str::to_owned)));

        assert_says(&fail(shell.attempt("export first.backup tables").await), last);
        assert_eq!(names_in(shell.path()), ["first.backup"]);
    }
}

async fn a_wrong_row_is_named_by_file_and_line() {
    let seat = |key: &str, guest: &str| format!(r#"{{"key":{key},"value":{guest}}}"#);
    let first = seat(r#"{"row":9,"letter":"c"}"#, ADA);
    let other = r#"{"row":1,"letter":"a"}"#;

    for (file, third_line, cause) in [
        ("seats.jsonl", seat(other, &ADA.replace("1.5", "[]")), "the field `weight"),
        ("seats.jsonl", seat(other, "{}"), "missing field `name`"),
        ("seats.jsonl", seat(r#"{"row":256,"letter":"a"}"#, ADA), "the key: the field `row`"),
        ("seats.jsonl", seat(other, &ADA.replace("Ada", "")), "a guest has a name"),
        ("seats.jsonl", first.clone(), "is repeated from line 1"),
        ("seats.jsonl", seat(r#"{"letter":"c","row":9}"#, ADA), "is repeated from line 1"),
        ("seats.jsonl", seat(other, "{"), "invalid JSON"),
        ("total.json", "-1".to_owned(), "number out of range"),
        ("ledger.entries.json", "\"5\"".to_owned(), "expected u64"),
        ("ledger.accounts.jsonl", seat("1", "null"), "expected f32"),
        ("reminders.jsonl", seat("\"a\"", r#"["soon",1]"#), "unknown variant `soon`"),
    ] {
        let shell = Shell::new();
        let first_line = if file == "seats.jsonl" { &*first } else { "" };
        write(&shell, &format!("tables/{file}"), &format!("{first_line}\n\n{third_line}\n"));

        let output = fail(import(&shell, ARCHIVE).await);
        let error = output.lines().last().unwrap();
        assert_says(error, &format!("error: tables/{file}, line 3: "));
        assert_says(error, cause);
        assert_eq!(names_in(shell.path()), ["tables"]);
    }
}

async fn a_file_that_cannot_be_checked_is_refused() {
    let row = r#"{"key":1,"value":2}"#;

    for (file, text, cause) in [
        ("stok.jsonl", Some(row), "is no field of the program: rename it"),
        (
            "stock.json",
            Some("{}"),
            "is no field of the program: `stock` is a map, so its file is stock.jsonl",
        ),
        (
            "total.jsonl",
            Some(row),
            "is no field of the program: `total` is no map, so its file is total.json",
        ),
        ("total.json", Some(""), "is empty"),
        ("raw.jsonl", Some(row), "is no durable field of the program, so a change to it can't be checked"),
        ("seats.jsonl", None, "is missing"),
        ("runtime.records", Some(row), "is not as `export` wrote it"),
    ] {
        let shell = exported(&[r#"["put","$map/\"raw\"/1",1]"#]).await;
        match text {
            Some(text) => write(&shell, &format!("tables/{file}"), text),
            None => fs::remove_file(shell.path().join("tables").join(file)).unwrap(),
        }

        assert_says(&fail(import(&shell, ARCHIVE).await), &format!("tables/{file} {cause}"));
    }
}

async fn a_program_that_cannot_check_is_refused() {
    let shell = exported(&[]).await;

    // Like a program that is too old, it ignores the request, and exits at the end of its input.
    assert_says(&fail(import(&shell, "witness").await), "was built with a release that is too old");
    assert_says(&fail(import(&shell, "values").await), "name the program of this service");

    assert_says(&fail(shell.attempt("import tables new.backup --program false").await), "has ended before");
    assert_says(&fail(shell.attempt("import tables new.backup --program ./none").await), "starting ./none");
}

fn filled(seed: u64) -> Batch {
    let mut node = TestNode::<Archive>::new("n1", ["n1"]);

    node.request(json!({"type": "$once", "key": "fill-1", "request": {"type": "fill", "seed": seed}}))
        .unwrap();
    node.writes()
}

/// Returns a shell with the export of a new [`Archive`], and of these further records.
async fn exported(records: &[&str]) -> Shell {
    let mut writes = TestNode::<Archive>::new("n1", ["n1"]).writes();
    for record in records {
        writes.push(record.parse().unwrap());
    }

    let shell = Shell::new();
    write(&shell, "first.backup", &backup_of(&writes));
    shell.run("export first.backup tables").await;
    shell
}

fn backup_of(writes: &Batch) -> String {
    let mut data = Snapshot::default();
    data.apply(writes);

    let records: Vec<String> = data.to_batch().records().iter().map(ToString::to_string).collect();
    backup_with(&records)
}

fn backup_with(records: &[String]) -> String {
    file_with(HEADER, records)
}

fn file_with(header: &str, records: &[String]) -> String {
    let text = format!("{header}\n{}\n", records.join("\n"));
    format!(
        "{text}{{\"records\":{},\"crc32\":\"{:08x}\"}}\n",
        records.len(),
        crc32fast::hash(text.as_bytes())
    )
}

/// Imports `tables` into `new.backup`. Returns the exit status, and stdout before stderr.
async fn import(shell: &Shell, node: &str) -> (i32, String) {
    let mut command = shell.command("import tables new.backup --program");
    let output = command.arg(env::current_exe().unwrap()).env(nodes::VARIABLE, node).output().await.unwrap();

    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
fn succeed((status, output): (i32, String)) -> String {
    assert_eq!(status, 0, "{output}");
    output
}

#[track_caller]
fn fail((status, output): (i32, String)) -> String {
    assert_eq!(status, 1, "{output}");
    output
}

fn write(shell: &Shell, name: &str, text: &str) {
    let path = shell.path().join(name);

    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

fn read(shell: &Shell, name: &str) -> String {
    fs::read_to_string(shell.path().join(name)).unwrap()
}

fn names_in(directory: &Path) -> Vec<String> {
    let names =
        fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names.collect::<BTreeSet<_>>().into_iter().collect()
}
