//! The Compose file, and the ports in it, in the units and in the targets. No container runs here.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

use serde_json::{Value, json};

use crate::support::{Shell, assert_says};

trials![
    each_deployment_has_its_own_name_and_volumes,
    ports_stay_with_their_members_and_never_clash,
    new_members_that_may_share_a_machine_get_different_ports,
    an_earlier_container_keeps_its_address_for_metrics,
    the_port_of_prometheus_can_be_edited,
    a_file_of_an_earlier_release_keeps_its_volumes_and_ports,
    no_edit_is_lost,
    an_own_file_is_neither_shadowed_nor_overwritten,
    without_containers_the_targets_follow_the_units,
    a_new_setup_leads_back_to_the_former_volumes,
    a_second_deployment_stays_within_its_ports,
    a_new_port_avoids_prometheus_and_the_end_of_the_range,
    the_data_counts_whatever_text_was_written_with_it,
    a_file_that_an_earlier_release_has_rewritten_counts,
    changes_of_both_files_are_kept,
    wrong_data_is_named_and_changes_nothing,
];

/// What release 79932753 wrote for `EARLIER_MEMBERS`.
const EARLIER_FILE: &str = include_str!("compose-without-project.yaml");
const EARLIER_MEMBERS: &str = "n1=m1:7400 n2=m2:7400";

/// A stored file with a project's name, from after n4 had replaced n1.
const FILE_OF_D564FCCE: &str = include_str!("compose-with-project.yaml");
const MEMBERS_OF_D564FCCE: &str = "n2=m2:7400 n3=m3:7400 n4=m4:7400";
const ENVIRONMENT_OF_D564FCCE: &str = "COMPOSE_PROJECT_NAME=kv-f495f0b6\nDOT_ENV_FILE=present\n";

async fn each_deployment_has_its_own_name_and_volumes() {
    let mut projects = BTreeSet::new();

    for service in ["shop", "shop", "_Shop", "_"] {
        let shell = Shell::new();
        shell.run(&format!("setup shop --service {service} n1=m1:7400 nœud2=m2:7400")).await;

        let settings = read(&shell, ".env");
        let project = settings.lines().next().unwrap().strip_prefix("COMPOSE_PROJECT_NAME=").unwrap();
        assert!(
            project.starts_with(char::is_alphanumeric) && !project.contains(char::is_uppercase),
            "{project}"
        );
        assert!(projects.insert(project.to_owned()));

        shell.run("set-addresses shop nœud2=m2:7400 n3=m3:7400").await;
        assert_eq!(read(&shell, ".env"), settings);

        let file = read(&shell, "compose.yaml");
        assert_says(&file, r#"["./nœud2:/folder:ro", "nu0153ud2-data:/data"]"#);

        // A volume without a name of its own follows the project, also one that `--project-name` has chosen.
        assert!(file.ends_with("\nvolumes:\n  \"nu0153ud2-data\":\n  \"n3-data\":\n"), "{file}");

        // Compose stops if `.env` is lost, and the file says what it had.
        assert_says(&settings, "\nDOT_ENV_FILE=present\n");
        assert_says(&file, "${DOT_ENV_FILE:?");
        for line in settings.lines() {
            assert_says(&file, &format!("#   {line}\n"));
        }
    }
}

async fn ports_stay_with_their_members_and_never_clash() {
    for (seed, hosts) in
        (0..).zip([&["m{}"][..], &["m1"], &["127.0.0.{}", "localhost", "[::1]"], &["10.0.0.1", "127.0.0.1"]])
    {
        let mut rng = fastrand::Rng::with_seed(seed);
        let shell = Shell::new();

        let address = |number: u16| {
            let host = hosts[usize::from(number) % hosts.len()].replace("{}", &number.to_string());
            (format!("n{number}"), format!("{host}:{}", 7400 + number))
        };
        let mut addresses: Vec<_> = (1..=6).map(address).collect();

        let mut http_ports = BTreeMap::new();
        let mut metrics_ports = BTreeMap::new();

        for step in 0..8 {
            rng.shuffle(&mut addresses);
            let members = &addresses[..rng.usize(2..=5)];

            let list: Vec<_> = members.iter().map(|(id, address)| format!("{id}={address}")).collect();
            let command = if step == 0 { "setup" } else { "set-addresses" };
            shell.run(&format!("{command} shop {}", list.join(" "))).await;

            let file = read(&shell, "compose.yaml");
            let mut listening = BTreeSet::new();
            metrics_ports.retain(|known, _| members.iter().any(|(id, _)| id == known));

            for ((id, address), target) in members.iter().zip(targets(&shell)) {
                let (host, _) = address.rsplit_once(':').unwrap();
                let (http, metrics) = ports(&file, id);

                assert_eq!(http, *http_ports.entry(id.clone()).or_insert(http), "{file}");
                assert_eq!(metrics, *metrics_ports.entry(id.clone()).or_insert(metrics), "{file}");
                assert_eq!(target, format!("{host}:{metrics}"));
                assert!(listening.insert(http), "{file}");

                if file.contains("network_mode: host") {
                    assert!(listening.insert(metrics), "{file}");
                } else {
                    assert_says(container(&file, id), &format!(r#"aliases: ["{host}"]"#));
                }
            }
        }
    }
}

async fn new_members_that_may_share_a_machine_get_different_ports() {
    for (members, expected) in [
        ("n1=10.0.0.1:7401 n2=[fd00::2]:7402", [":9400", ":9401"]),
        ("n1=m1:7401 n2=m2:7402", [":9400", ":9400"]),
        ("n1=10.0.0.1:7400 n2=10.0.0.2:7400", [":9400", ":9400"]),
        ("n1=127.0.0.1:7400 n2=127.0.0.2:7400", [":9400", ":9401"]),
        ("n1=127.0.0.1:8081 n2=127.0.0.1:9400", [":9401", ":9402"]),
    ] {
        let shell = Shell::new();
        shell.run(&format!("setup shop {members}")).await;
        assert!(!shell.run(&format!("set-addresses shop {members}")).await.contains("warning"));

        let file = read(&shell, "compose.yaml");
        for (id, address) in ["n1", "n2"].into_iter().zip(expected) {
            assert_says(container(&file, id), &format!(r#"MAELSTROM_METRICS: "{address}""#));
            assert_says(container(&file, id), &format!("{address}/healthz"));
        }
        assert_eq!(file.contains("127.0.0.1:8081"), !members.contains(":8081"), "{file}");
    }
}

async fn an_earlier_container_keeps_its_address_for_metrics() {
    let shell = earlier_deployment(EARLIER_FILE).await;
    let members = "n1=203.0.113.5:7401 n2=203.0.113.6:7402";

    shell.run(&format!("set-addresses shop {members}")).await;
    shell.run(&format!("set-addresses shop {members} n3=203.0.113.7:7403")).await;

    let file = read(&shell, "compose.yaml");
    assert_eq!(["n1", "n2", "n3"].map(|id| ports(&file, id).1), [9400, 9400, 9401]);
}

async fn the_port_of_prometheus_can_be_edited() {
    for members in ["n1=m1:7400", "n1=127.0.0.1:7400"] {
        let shell = Shell::new();
        shell.run(&format!("setup shop {members}")).await;

        let edited = read(&shell, "compose.yaml").replace("127.0.0.1:9090", "127.0.0.1:9091");
        fs::write(shell.path().join("shop/compose.yaml"), edited).unwrap();
        shell.run(&format!("set-addresses shop {members} n2=m2:7402")).await;

        let file = read(&shell, "compose.yaml");
        assert_says(&file, "127.0.0.1:9091");
        assert_says(&file, "n2-data:/data");
    }
}

async fn a_file_of_an_earlier_release_keeps_its_volumes_and_ports() {
    let shell = earlier_deployment(EARLIER_FILE).await;

    for command in [
        "set-addresses shop n3=m3:7400 n2=m2:7400",
        "issue shop operator second",
        "add-authority shop",
        "renew shop",
        "drop-old-authorities shop",
        "set-addresses shop n3=m3:7400 n2=m2:7400 n1=m1:7400",
    ] {
        assert!(!shell.run(command).await.contains("compose.yaml"));

        let file = read(&shell, "compose.yaml");
        assert_eq!(container(&file, "n2"), container(EARLIER_FILE, "n2"));
        assert_eq!(ports(&file, "n3"), (8083, 9400));

        assert_says(&file, "\n  \"n2-data\":\n");
        assert_says(&file, "./operator/targets.json:/config/targets.json:ro");
        assert!(
            !file.contains("name:") && !file.contains("${") && !shell.path().join("shop/.env").exists(),
            "{file}"
        );
    }
    assert_eq!(container(&read(&shell, "compose.yaml"), "n1"), container(EARLIER_FILE, "n1"));
}

async fn no_edit_is_lost() {
    for (old, new, is_rewritten) in [
        ("image: \"shop\"", "image: \"registry.example/shop:2\"", true),
        ("user: \"0:0\"", "user: \"7:7\"", true),
        ("127.0.0.1:8082:", "127.0.0.1:18082:", true),
        ("\"127.0.0.1:8082:", "\"8082:", false),
        ("\":9400\"", "\"127.0.0.1:9400\"", false),
        ("\nservices:", "\nname: mine\nservices:", false),
        ("\"n2-data:/data\"", "\"/mnt/disk:/data\"", false),
        ("\"n2-data\":\n", "\"n2-data\": { external: true }\n", false),
        ("    restart: unless-stopped\n", "", false),
    ] {
        let edited = EARLIER_FILE.replace(old, new);
        let shell = earlier_deployment(&edited).await;

        let output = shell.run("set-addresses shop n2=m2:7400 n3=m3:7400").await;
        assert_eq!(output.contains("compose.yaml was not rewritten"), !is_rewritten, "{new}: {output}");

        let file = read(&shell, "compose.yaml");
        if is_rewritten {
            assert_says(&file, new);
            assert_says(&file, "n3-data:/data");
        } else {
            assert_eq!(file, edited);
        }
    }
}

async fn an_own_file_is_neither_shadowed_nor_overwritten() {
    for name in
        ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml", "../compose.yaml"]
    {
        let shell = earlier_deployment(EARLIER_FILE).await;
        let path = |name| shell.path().join("shop").join(name);

        fs::write(path(name), "services: {}\n").unwrap();
        let output = shell.run("set-addresses shop n1=m1:7400 n2=m5:7400").await;
        assert_eq!(
            output.contains("Compose may read"),
            !matches!(name, "compose.yaml" | "../compose.yaml"),
            "{output}"
        );
        assert_eq!(read(&shell, name), "services: {}\n");

        fs::remove_file(path("compose.yaml")).unwrap();
        shell.run("set-addresses shop n1=m1:7400").await;
        assert!(!path("compose.yaml").exists());
    }
}

async fn without_containers_the_targets_follow_the_units() {
    let shell = Shell::new();
    shell.run("setup shop n1=m1:7401 n2=m1:7402 n3=m2:7401").await;
    fs::remove_file(shell.path().join("shop/compose.yaml")).unwrap();

    shell.run("set-addresses shop n2=m1:7402 n4=m1:7404 n3=m2:7401").await;
    assert_eq!(targets(&shell), ["m1:9401", "m1:9402", "m2:9400"]);
    assert_says(&read(&shell, "n4/shop.service"), "--metrics [::]:9402");

    let output = shell.run("set-addresses shop n1=m2:7401 n3=m2:7403").await;
    assert_says(&output, "the metrics of n1 on port 9401, but its unit has 9400");
    assert_eq!(targets(&shell), ["m2:9401", "m2:9400"]);
}

async fn a_new_setup_leads_back_to_the_former_volumes() {
    for (line, project) in [
        ("COMPOSE_PROJECT_NAME=shop-3fa85f64", "shop-3fa85f64"),
        ("COMPOSE_PROJECT_NAME=shop-keys\r", "shop-keys"),
        ("export COMPOSE_PROJECT_NAME=\"shop_keys\" # as before\n# COMPOSE_PROJECT_NAME=other", "shop_keys"),
    ] {
        let shell = Shell::new();
        let output = shell.run("setup shop n1=m1:7400").await;

        assert_says(&output, "new, empty volumes");
        assert_says(&output, "COMPOSE_PROJECT_NAME in shop/.env");

        let environment = format!("{}{line}\n", read(&shell, ".env"));
        write(&shell, ".env", &environment);

        let output = shell.run("set-addresses shop n1=m1:7400").await;
        assert_says(&output, &format!("uses the volumes of `{project}`"));
        assert_eq!(read(&shell, ".env"), environment);

        // The comment is all that is left after a loss of `.env`.
        fs::remove_file(shell.path().join("shop/.env")).unwrap();
        assert!(!shell.run("set-addresses shop n1=m1:7400").await.contains("volumes"));
        assert_says(&read(&shell, "compose.yaml"), &format!("#   COMPOSE_PROJECT_NAME={project}\n"));
    }
}

async fn a_second_deployment_stays_within_its_ports() {
    for (seed, host) in (0..).zip(["m{}", "127.0.0.1", "10.0.0.{}"]) {
        let mut rng = fastrand::Rng::with_seed(seed);
        let shell = Shell::new();

        let list = |numbers: &[u16]| {
            let member = |n: &u16| format!("n{n}={}:{}", host.replace("{}", &n.to_string()), 7500 + n);
            numbers.iter().map(member).collect::<Vec<_>>().join(" ")
        };
        shell.run(&format!("setup shop {}", list(&[1, 2, 3]))).await;

        edit_settings(&shell, |settings| {
            for container in settings["containers"].as_array_mut().unwrap() {
                for port in ["http_port", "metrics_port"] {
                    container[port] = json!(container[port].as_u64().unwrap() + 100);
                }
            }
        });

        let mut numbers = [1, 2, 3, 4, 5, 6];
        for _ in 0..8 {
            rng.shuffle(&mut numbers);
            let members = &numbers[..rng.usize(1..=4)];
            shell.run(&format!("set-addresses shop {}", list(members))).await;

            let file = read(&shell, "compose.yaml");
            for (number, target) in members.iter().zip(targets(&shell)) {
                let (http, metrics) = ports(&file, &format!("n{number}"));

                assert!((8181..=8186).contains(&http) && (9500..9600).contains(&metrics), "{file}");
                assert!(target.ends_with(&format!(":{metrics}")), "{target}");
            }
        }
    }
}

async fn a_new_port_avoids_prometheus_and_the_end_of_the_range() {
    for (edited, expected) in [(8091, 8092), (9089, 9091), (9090, 9091), (65535, 65534)] {
        let shell = Shell::new();
        shell.run("setup shop n1=m1:7400").await;

        write(
            &shell,
            "compose.yaml",
            &read(&shell, "compose.yaml").replace(":8081:", &format!(":{edited}:")),
        );
        shell.run("set-addresses shop n1=m1:7400 n2=m2:7400").await;

        let file = read(&shell, "compose.yaml");
        assert_eq!(["n1", "n2"].map(|id| ports(&file, id).0), [edited, expected]);
    }
}

async fn the_data_counts_whatever_text_was_written_with_it() {
    let shell = Shell::new();
    shell.run("setup shop n1=m1:7400").await;

    let file = read(&shell, "compose.yaml");
    let header = file.lines().next().unwrap();
    let mut data: Value = read(&shell, "deployment.json").parse().unwrap();
    data["checksum"] = json!(crc32fast::hash(header.as_bytes()));

    write(&shell, "compose.yaml", header);
    write(&shell, "deployment.json", &data.to_string());

    shell.run("set-addresses shop n1=m1:7400").await;
    assert_eq!(read(&shell, "compose.yaml"), file);
}

async fn a_file_that_an_earlier_release_has_rewritten_counts() {
    for has_outdated_data in [false, true] {
        let shell = Shell::new();
        shell.run("setup shop n3=m3:7400 n2=m2:7400").await;

        write(&shell, "compose.yaml", FILE_OF_D564FCCE);
        write(&shell, ".env", ENVIRONMENT_OF_D564FCCE);
        if !has_outdated_data {
            fs::remove_file(shell.path().join("shop/deployment.json")).unwrap();
        }

        // The second command reads the data of the first.
        for _ in 0..2 {
            assert!(
                !shell.run(&format!("set-addresses shop {MEMBERS_OF_D564FCCE}")).await.contains("warning")
            );
            assert_eq!(read(&shell, "compose.yaml"), FILE_OF_D564FCCE);
        }

        shell.run("set-addresses shop n5=m5:7400 n1=m1:7400").await;
        let file = read(&shell, "compose.yaml");
        assert_eq!(["n1", "n5"].map(|id| ports(&file, id).0), [8081, 8085]);
    }
}

async fn changes_of_both_files_are_kept() {
    let shell = Shell::new();
    shell.run("setup shop n1=m1:7400").await;

    edit_settings(&shell, |settings| settings["image"] = json!("shop:2"));
    write(&shell, "compose.yaml", &read(&shell, "compose.yaml").replace(":8081:", ":8091:"));

    let files = || ["compose.yaml", "deployment.json"].map(|name| read(&shell, name));
    let before = files();

    assert_says(&shell.run("set-addresses shop n1=m1:7400 n2=m2:7400").await, "both it and deployment.json");
    assert_eq!(files(), before);

    fs::remove_file(shell.path().join("shop/deployment.json")).unwrap();
    shell.run("set-addresses shop n1=m1:7400 n2=m2:7400").await;
    assert_eq!(ports(&read(&shell, "compose.yaml"), "n2").0, 8092);
}

async fn wrong_data_is_named_and_changes_nothing() {
    let shell = Shell::new();
    shell.run("setup shop n1=m1:7400 n2=m2:7400").await;

    let data = read(&shell, "deployment.json");
    let files = || ["compose.yaml", "n1/members"].map(|name| read(&shell, name));
    let before = files();

    for (old, new, cause) in [
        ("\"image\"", "\"imgae\"", "unknown field `imgae`"),
        (": 8082,", ": 80820,", "80820"),
        (": 8082,", ": 8081,", "the port 8081 is given twice"),
        (": 9400", ": 0", "can't be 0"),
        ("\"shop\"", "\"\"", "can't be an image"),
        (r#""name": "n1""#, r#""name": "web""#, "choose the volumes"),
        (r#""name": "n1""#, r#""name": "n2""#, "choose the volumes"),
        (r#""id": "n1""#, r#""id": "n3""#, "choose the volumes"),
        ("\"shop-", "\"other-", "choose the volumes"),
        (data.as_str(), "", "EOF"),
    ] {
        write(&shell, "deployment.json", &data.replace(old, new));
        let (status, output) = shell.attempt("set-addresses shop n1=m1:7400").await;

        assert_eq!(status, 1, "{output}");
        assert_says(&output, "shop/deployment.json");
        assert_says(&output, cause);
        assert_eq!(files(), before);
    }
}

async fn earlier_deployment(file: &str) -> Shell {
    let shell = Shell::new();
    shell.run(&format!("setup shop {EARLIER_MEMBERS}")).await;

    fs::remove_file(shell.path().join("shop/.env")).unwrap();
    fs::remove_file(shell.path().join("shop/deployment.json")).unwrap();
    fs::write(shell.path().join("shop/compose.yaml"), file).unwrap();
    shell
}

fn read(shell: &Shell, file: &str) -> String {
    fs::read_to_string(shell.path().join("shop").join(file)).unwrap()
}

fn write(shell: &Shell, file: &str, text: &str) {
    fs::write(shell.path().join("shop").join(file), text).unwrap();
}

fn edit_settings(shell: &Shell, edit: impl FnOnce(&mut Value)) {
    let mut data: Value = read(shell, "deployment.json").parse().unwrap();

    edit(&mut data["compose"]);
    write(shell, "deployment.json", &data.to_string());
}

fn targets(shell: &Shell) -> Vec<String> {
    let groups: Value = read(shell, "operator/targets.json").parse().unwrap();
    serde_json::from_value(groups[0]["targets"].clone()).unwrap()
}

fn container<'f>(file: &'f str, id: &str) -> &'f str {
    file.split_once(&format!("\n  \"{id}\":\n")).unwrap().1.split_once("\n\n").unwrap().0
}

/// Returns a container's published port for HTTP, and the port for metrics, which its health check asks.
fn ports(file: &str, id: &str) -> (u16, u16) {
    let port =
        |text: &str| text.split(|letter: char| !letter.is_ascii_digit()).next().unwrap().parse().unwrap();
    let ports: Vec<u16> = container(file, id).split("127.0.0.1:").skip(1).map(port).collect();

    assert_says(container(file, id), &format!("MAELSTROM_METRICS: \":{}\"", ports[1]));
    (ports[0], ports[1])
}
