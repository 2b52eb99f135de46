//! A throw-away certificate authority. Its certificates never expire, since faults move clocks.

use basics::{Context, Result};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose,
};

const FAILED: &str = "failed to make a certificate";

/// A certificate and its key, in PEM.
#[derive(Clone)]
pub struct Identity {
    /// The certificate, and then those of any intermediate authorities.
    pub certificate: String,
    /// The private key.
    pub key: String,
}

impl Identity {
    /// Pairs a certificate with its key.
    pub fn new(certificate: String, key: String) -> Self {
        Identity { certificate, key }
    }
}

/// An authority for one run.
#[derive(Clone)]
pub struct Authority {
    /// Its own certificate and key.
    pub own: Identity,
}

impl Authority {
    /// Makes a new authority.
    ///
    /// # Errors
    /// Fails if the machine has no random numbers.
    pub fn generate() -> Result<Self> {
        let key = KeyPair::generate().or_failed(FAILED)?;
        let certificate = Authority::params().self_signed(&key).or_failed(FAILED)?;
        let own = Identity::new(certificate.pem(), key.serialize_pem());
        Ok(Authority { own })
    }

    /// Restores an authority that [`Authority::generate`] made.
    pub fn restore(own: Identity) -> Self {
        Authority { own }
    }

    /// Issues a certificate for these names and addresses. It serves both ends of a connection,
    /// because nodes are clients of each other. An empty common name is left out.
    ///
    /// # Errors
    /// Fails on a name that is not ASCII.
    pub fn issue(&self, common_name: &str, names: Vec<String>) -> Result<Identity> {
        let mut params = CertificateParams::new(names).or_usage(FAILED)?;
        params.distinguished_name = subject(common_name);
        params.is_ca = IsCa::ExplicitNoCa;
        params.use_authority_key_identifier_extension = true;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        let signer = KeyPair::from_pem(&self.own.key).or_failed(FAILED)?;
        let key = KeyPair::generate().or_failed(FAILED)?;
        let signed = params.signed_by(&key, &Issuer::new(Authority::params(), signer));
        let certificate = signed.or_failed(FAILED)?.pem();
        Ok(Identity::new(certificate, key.serialize_pem()))
    }

    fn params() -> CertificateParams {
        let mut params = CertificateParams::default();
        params.distinguished_name = subject("Whitewater test authority");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params
    }
}

fn subject(common_name: &str) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    // MongoDB takes every certificate of its nodes' organization for a member of the cluster.
    let organization = match common_name {
        "" => "Whitewater clients",
        _ => "Whitewater",
    };
    subject.push(DnType::OrganizationName, organization);
    if !common_name.is_empty() {
        subject.push(DnType::CommonName, common_name);
    }
    subject
}
