//! The commands that write folders. No host runs here.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
};

use crate::support::{Shell, assert_says};

trials![
    each_command_names_its_change_and_the_expiry,
    only_a_drop_that_changes_a_folder_succeeds,
    a_damaged_list_of_authorities_is_not_spread,
    an_old_copy_over_the_directory_is_refused,
    all_is_private_and_each_key_is_in_one_file,
    bad_input_is_named_and_changes_nothing,
    a_list_that_may_be_a_slip_gets_a_warning,
    the_rest_of_an_interrupted_command_is_no_folder,
];

async fn all_is_private_and_each_key_is_in_one_file() {
    let shell = Shell::new();

    for command in [
        "setup shop n1=m1:7400 n2=[::1]:7400",
        "issue shop client web",
        "set-addresses shop n1=m1:7400 n2=m2:7400 n3=m3:7400",
        "add-authority shop",
        "renew shop",
        "drop-old-authorities shop",
    ] {
        shell.run(command).await;
        let mut keys = BTreeSet::new();

        for (path, text) in tree(shell.path()) {
            let mode = path.metadata().unwrap().permissions().mode() & 0o777;
            assert_eq!(mode, if path.is_dir() { 0o700 } else { 0o600 }, "{command}: {}", path.display());

            let found: Vec<_> = text.split("BEGIN PRIVATE KEY").skip(1).map(str::to_owned).collect();
            assert_eq!(
                found.len(),
                usize::from(path.ends_with("identity.pem")),
                "{command}: {}",
                path.display()
            );
            assert!(found.into_iter().all(|key| keys.insert(key)), "{command}: {}", path.display());
        }
        assert!(keys.len() >= 5);
    }
}

async fn bad_input_is_named_and_changes_nothing() {
    let shell = Shell::new();
    shell.run("setup shop n1=m1:7400").await;
    shell.run("add-authority shop").await;
    symlink("nowhere", shell.path().join("link")).unwrap();
    let before = tree(shell.path());

    for (command, cause) in [
        ("setup shop n1=m1:7400", "shop exists"),
        ("setup link n1=m1:7400", "link exists"),
        ("setup . n1=m1:7400", ". exists"),
        ("setup new", "ID=MACHINE:PORT"),
        ("setup n1=m1:7400 n2=m2:7400", "can't be the name of a service"),
        ("setup no/parent n1=m1:7400", "creating no/parent"),
        ("setup new n1", "like n1=m1:7400"),
        ("setup new n1=m1", "like n1=m1:7400"),
        ("setup new n1=m1:0", "like n1=m1:7400"),
        ("setup new n1=m1:74000", "like n1=m1:7400"),
        ("setup new n1=0.0.0.0:7400", "like n1=m1:7400"),
        ("setup new n1=10.0.1:7400", "like n1=m1:7400"),
        ("setup new n1=http://m1:7400", "like n1=m1:7400"),
        ("setup new n1=m1:7400 n1=m2:7400", "n1 is listed twice"),
        ("setup new n1=m1:7400 n2=M1:7400", "two members have the address"),
        ("setup new =m1:7400", "can't be the id"),
        ("setup new n1=m1:7400 a/b=m2:7400", "can't be the id"),
        ("setup new authority=m1:7400", "another directory"),
        ("setup new n1=m1:7400 --valid-for 0s", "at least 1s"),
        ("issue shop client n1", "n1 exists"),
        ("issue shop operator authority", "authority exists"),
        ("issue shop client ../outside", "can't be the name of a participant"),
        ("issue shop member n2", "client, operator"),
        ("set-addresses shop n2=m2:7400 client=m3:7400", "client exists"),
        ("renew shop/n1", "authority/identity.pem"),
        ("drop-old-authorities shop", "first run `renew`"),
        ("status", "--operator"),
        ("status -o shop/client", "credentials for the role `operator`"),
    ] {
        let (status, output) = shell.attempt(command).await;

        assert!(matches!(status, 1 | 2), "{command}: {output}");
        assert_says(&output, cause);
        assert_eq!(tree(shell.path()), before, "{command}");
    }
}

async fn a_list_that_may_be_a_slip_gets_a_warning() {
    let shell = Shell::new();
    assert!(!shell.run("setup shop n1=m1:7400 n2=m2:7400").await.contains("warning"));

    for (command, warning) in [
        (
            "setup gossip east=m1:7400 west=m2:7400",
            "east and west can't be members of one replicated service",
        ),
        ("set-addresses shop n1=m1:7401 n2=m2:7400", "n1 listens at m1:7401 only from its next start"),
        ("set-addresses shop n3=m3:7400", "n2 is no longer listed"),
    ] {
        assert_says(&shell.run(command).await, warning);
    }
}

async fn the_rest_of_an_interrupted_command_is_no_folder() {
    let shell = Shell::new();
    let folder = shell.path().join("shop/n2");

    shell.run("setup shop n1=m1:7400 n2=m2:7400").await;
    fs::rename(&folder, folder.with_file_name(".draftAb3xYz")).unwrap();

    shell.run("set-addresses shop n1=m1:7400 n2=m2:7400").await;
    assert!(folder.join("identity.pem").exists());
}

async fn each_command_names_its_change_and_the_expiry() {
    let shell = Shell::new();

    for (command, change, expiry, is_short) in [
        ("setup shop n1=m1:7400", "Created shop", "(client, n1, operator) expire at 2", false),
        ("set-addresses shop n1=m1:7400 n2=m2:7400", "list n1=m1:7400 n2=m2:7400", "(n2) expire at 2", false),
        ("issue shop client web --valid-for 6m", "Created shop/web", "(web) expire at 2", true),
        ("add-authority shop", "Added `authority ", "the first expires at 2", true),
        ("renew shop --valid-for 6months", "a new key", "(client, n1, n2, operator, web) expire at 2", false),
        ("drop-old-authorities shop", "Dropped `authority ", "the first expires at 2", false),
    ] {
        let output = shell.run(command).await;

        assert_says(&output, change);
        assert_says(&output, expiry);
        assert_eq!(output.contains("`m` means minutes"), is_short, "{output}");
    }
}

async fn only_a_drop_that_changes_a_folder_succeeds() {
    let shell = Shell::new();
    for command in [
        "setup shop n1=m1:7400 n2=m2:7400",
        "set-addresses shop n1=m1:7400",
        "add-authority shop",
        "renew shop",
    ] {
        shell.run(command).await;
    }

    let file = shell.path().join("shop/n1/authorities.pem");
    let both = fs::read(&file).unwrap();
    assert_says(&shell.run("drop-old-authorities shop").await, "n2 is no longer listed");

    // As after an interruption.
    fs::write(&file, both).unwrap();
    shell.run("drop-old-authorities shop").await;

    let (status, output) = shell.attempt("drop-old-authorities shop").await;
    assert_eq!(status, 1);
    assert_says(&output, "nothing was dropped");
}

async fn a_damaged_list_of_authorities_is_not_spread() {
    let shell = Shell::new();
    shell.run("setup shop n1=m1:7400").await;
    shell.run("setup other n1=m1:7400").await;
    let foreign = fs::read(shell.path().join("other/n1/authorities.pem")).unwrap();

    for damaged in [&[][..], &foreign[..100], &foreign] {
        fs::write(shell.path().join("shop/authority/authorities.pem"), damaged).unwrap();
        let before = tree(shell.path());

        for command in ["set-addresses shop n1=m2:7400", "add-authority shop", "issue shop client web"] {
            assert_says(&shell.attempt(command).await.1, "error: shop/authority/authorities.pem");
            assert_eq!(tree(shell.path()), before, "{command}");
        }
    }
}

async fn an_old_copy_over_the_directory_is_refused() {
    let shell = Shell::new();
    let put_back = |copy: &BTreeMap<PathBuf, String>| {
        for (path, text) in copy.iter().filter(|(path, _)| path.is_file()) {
            fs::write(path, text).unwrap();
        }
    };

    shell.run("setup shop n1=m1:7400").await;
    let mut copies = Vec::new();

    for _ in 0..2 {
        for command in ["add-authority shop", "renew shop", "drop-old-authorities shop"] {
            copies.push(tree(shell.path()));
            shell.run(command).await;
        }
    }
    let latest = tree(shell.path());

    for copy in &copies {
        put_back(copy);
        let before = tree(shell.path());

        for command in ["renew shop", "add-authority shop", "issue shop client web"] {
            let (status, output) = shell.attempt(command).await;

            assert_eq!(status, 1, "{command}: {output}");
            assert_says(&output, "an old copy of the keys");
            assert_says(&output, "keep their volumes only if");
            assert_eq!(tree(shell.path()), before, "{command}");
        }
    }

    // The last copy is also what a drop leaves that was interrupted after its record.
    shell.run("drop-old-authorities shop").await;
    assert_eq!(tree(shell.path()), latest);
    shell.run("renew shop").await;
}

/// Returns all that is below a directory, with the text of each file.
fn tree(directory: &Path) -> BTreeMap<PathBuf, String> {
    let mut all = BTreeMap::new();

    for path in fs::read_dir(directory).into_iter().flatten().map(|entry| entry.unwrap().path()) {
        all.extend(tree(&path));
        all.insert(path.clone(), fs::read_to_string(path).unwrap_or_default());
    }
    all
}
