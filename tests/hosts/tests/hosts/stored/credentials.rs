//! The folders of `setup`, and the authorities that a host remembers. No sample has a private key, so the tests make new ones.

use std::fs;

use maelstrom_host::Client;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, PKCS_ECDSA_P256_SHA256,
};

use super::{SERVICE, members::assert_served, sample};
use crate::{
    curl::until_served,
    interface::folders::{assert_metrics, assert_status},
    shell::Shell,
    support::{empty_directory, free_port, until_logged},
};

const RELEASE: &str = "cd1ec5b1";
pub(super) const AUTHORITY: &str = "authority 0123456789abcdef";
/// The authority that `drop-old-authorities` has dropped in the stored samples.
const DROPPED: &str = "authority 7c237c46f5c4abe4";

trials![
    folders_are_served_and_renewed: direct,
    a_dropped_authority_stays_dropped: direct,
];

#[maelstrom::protocol]
trait Values {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> u64;
}

async fn folders_are_served_and_renewed() {
    let shell = Shell(empty_directory("stored-folders"));
    let [port, http, metrics] = [(); 3].map(|()| free_port());
    write_folders(&shell, AUTHORITY, &format!("n1=127.0.0.1:{port}\n"));

    let _host = shell.start(&format!(
        "run keys/n1 --data data --listen 127.0.0.1:{port} --http 127.0.0.1:{http} --metrics 127.0.0.1:{metrics} \
         --election-timeout 700ms --startup-wait 15s"
    ));
    until_served(metrics, "/metrics", &[]).await;

    fs::copy(sample(RELEASE, "n2.backup"), shell.0.join("backup")).unwrap();
    shell.run("restore backup --dry-run");
    shell.run("--operator keys/operator restore backup");

    assert_served(http).await;
    assert_metrics(metrics).await;
    assert_status(&shell, RELEASE).await;
    shell.run("-o keys/operator backup - --member n1");

    // A renewal takes only the holder from a certificate, so that may have expired.
    for name in ["n1", "client", "operator"] {
        let stored = sample(RELEASE, &format!("setup/{name}.crt"));
        fs::copy(stored, shell.0.join(format!("keys/{name}/identity.pem"))).unwrap();
    }
    shell.run("renew keys");
    assert_status(&shell, RELEASE).await;

    let client = Client::<dyn Values>::connect(shell.0.join("keys/client")).await.unwrap();
    assert_eq!(client.call(async |values| values.read(1).await).await.unwrap(), 42);
}

async fn a_dropped_authority_stays_dropped() {
    let shell = Shell(empty_directory("stored-dropped"));
    write_folders(&shell, DROPPED, &format!("n1=127.0.0.1:{}\n", free_port()));

    fs::create_dir(shell.0.join("data")).unwrap();
    fs::copy(sample("d564fcce", "n1/host.authorities"), shell.0.join("data/host.authorities")).unwrap();

    let mut host = shell.start("run keys/n1 --data data");
    assert_eq!(host.exit().await.code(), Some(1));
    until_logged(&shell.0.join("log"), DROPPED).await;
}

/// Writes version 1 of the folders of `setup`, with new keys.
pub(super) fn write_folders(shell: &Shell, authority: &str, members: &str) {
    let new_key = || KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
    let key = new_key();
    let authority = parameters("authority", authority);
    let trusted = authority.self_signed(&key).unwrap().pem();

    let mut identities = vec![("authority", trusted.clone() + &key.serialize_pem())];
    let issuer = Issuer::new(authority, key);

    for (role, name) in [("member", "n1"), ("client", "client"), ("operator", "operator")] {
        let key = new_key();
        let certificate = parameters(role, name).signed_by(&key, &issuer).unwrap();
        identities.push((name, certificate.pem() + &key.serialize_pem()));
    }

    for (name, identity) in identities {
        let folder = shell.0.join("keys").join(name);
        fs::create_dir_all(&folder).unwrap();

        for (file, text) in
            [("identity.pem", &*identity), ("authorities.pem", &trusted), ("members", members)]
        {
            fs::write(folder.join(file), text).unwrap();
        }
    }
}

fn parameters(role: &str, name: &str) -> CertificateParams {
    use ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};

    let names = Vec::from_iter((role == "member").then(|| "member.maelstrom.invalid".to_owned()));
    let mut parameters = CertificateParams::new(names).unwrap();

    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::OrganizationName, SERVICE);
    parameters.distinguished_name.push(DnType::OrganizationalUnitName, role);
    parameters.distinguished_name.push(DnType::CommonName, name);

    match role {
        "authority" => parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0)),
        "member" => parameters.extended_key_usages = vec![ClientAuth, ServerAuth],
        _ => parameters.extended_key_usages = vec![ClientAuth],
    }
    parameters
}
