//! The certificate authority of a service.

use std::{
    path::Path,
    time::{Duration, SystemTime},
};

use maelstrom::{Error, Result};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData,
};
use tokio_rustls::rustls::pki_types::{CertificateDer, pem::PemObject};
use x509_parser::parse_x509_certificate;

use crate::direct::{
    certificate::{Holder, MEMBER_NAME, Role, first_text},
    folder::{read_text, wrong},
};

const DAY: Duration = Duration::from_hours(24);
/// The validity period of a certificate authority. An authority is replaced when its key has leaked, and never because of its age.
pub(super) const LIFETIME: Duration = DAY.saturating_mul(100 * 365);

pub(super) struct Authority {
    pub(super) service: String,
    /// The authority's certificate, in PEM.
    pub(super) certificate: String,
    /// The authority's name. It is random, so that a certificate from another authority is reported as having
    /// an unknown issuer, and not as forged.
    pub(super) name: String,
    key: KeyPair,
}

impl Authority {
    pub(super) fn create(service: &str) -> Result<Self> {
        let name = format!("authority {:016x}", rand::random::<u64>());
        let key = new_key()?;
        let certificate = own_parameters(service, &name).self_signed(&key).map_err(Error::crash)?.pem();

        Ok(Self { service: service.to_owned(), certificate, name, key })
    }

    /// Reads what [`to_pem`](Self::to_pem) has written.
    pub(super) fn read(path: &Path) -> Result<Self> {
        let text = read_text(path)?;
        let Some(key_start) = text.find("-----BEGIN PRIVATE KEY") else {
            return Err(wrong(path)("it has no key"));
        };
        let (certificate, key) = text.split_at(key_start);

        let key = KeyPair::from_pem(key).map_err(wrong(path))?;
        let der = CertificateDer::from_pem_slice(certificate.as_bytes()).map_err(wrong(path))?;
        let (_, parsed) = parse_x509_certificate(&der).map_err(wrong(path))?;

        let names = first_text(parsed.subject().iter_organization())
            .zip(first_text(parsed.subject().iter_common_name()));
        let is_sound = parsed.is_ca() && parsed.public_key().raw == key.subject_public_key_info();
        let (service, name) = names
            .filter(|_| is_sound)
            .ok_or_else(|| wrong(path)("it is not the identity of an authority"))?;

        Ok(Self { service, certificate: certificate.to_owned(), name, key })
    }

    pub(super) fn to_pem(&self) -> String {
        self.certificate.clone() + &self.key.serialize_pem()
    }

    /// Returns a certificate and its new key, in PEM.
    pub(super) fn issue(
        &self,
        Holder { service, role, name }: &Holder,
        lifetime: Duration,
    ) -> Result<String> {
        let mut parameters = parameters(service, role.name(), name, lifetime);
        parameters.use_authority_key_identifier_extension = true;
        parameters.is_ca = IsCa::ExplicitNoCa;
        parameters.key_usages.push(KeyUsagePurpose::DigitalSignature);
        parameters.extended_key_usages.push(ExtendedKeyUsagePurpose::ClientAuth);

        if *role == Role::Member {
            parameters.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
            parameters
                .subject_alt_names
                .push(rcgen::SanType::DnsName(MEMBER_NAME.try_into().map_err(Error::crash)?));
        }

        let key = new_key()?;
        let issuer = Issuer::new(own_parameters(&self.service, &self.name), &self.key);

        Ok(parameters.signed_by(&key, &issuer).map_err(Error::crash)?.pem() + &key.serialize_pem())
    }
}

fn own_parameters(service: &str, name: &str) -> CertificateParams {
    let mut parameters = parameters(service, "authority", name, LIFETIME);

    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages.push(KeyUsagePurpose::KeyCertSign);
    parameters
}

fn parameters(service: &str, role: &str, name: &str, lifetime: Duration) -> CertificateParams {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::OrganizationName, service);
    subject.push(DnType::OrganizationalUnitName, role);
    subject.push(DnType::CommonName, name);

    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = subject;

    // Another machine's clock may be behind.
    parameters.not_before = (SystemTime::now() - DAY).into();
    parameters.not_after = (SystemTime::now() + lifetime).into();
    parameters
}

/// Generates a P-256 key. With rcgen's default curve, P-384, each handshake takes milliseconds, on the thread that also carries
/// heartbeats.
fn new_key() -> Result<KeyPair> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(Error::crash)
}
