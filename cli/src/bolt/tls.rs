//! A TCP connection with optional TLS.

use std::fmt::Display;
use std::fs;
use std::io::{self, Read, Write};
use std::net::TcpStream;

use openssl::pkey::{PKey, Private};
use openssl::ssl::{HandshakeError, SslConnector, SslMethod, SslStream, SslVerifyMode};
use openssl::x509::{X509, X509VerifyResult};

use super::target::Security;

// Of OpenSSL's x509_vfy.h.
const CERT_HAS_EXPIRED: i32 = 10;
const HOSTNAME_MISMATCH: i32 = 62;
const IP_ADDRESS_MISMATCH: i32 = 64;

/// What the client shows to a server that asks for a certificate.
#[derive(Clone)]
pub struct Identity {
    certificate: X509,
    issuers: Vec<X509>,
    key: PKey<Private>,
}

impl Identity {
    /// Reads PEM files, which may be the same one. Errors are single lines for the user.
    pub fn read(chain_file: &str, key_file: &str) -> Result<Identity, String> {
        let wrong =
            |what: String| format!("{what}; give --client-cert and --client-key PEM files that belong together");
        let read = |what, path| fs::read(path).map_err(|e| wrong(format!("{what} {path} cannot be read: {e}")));
        let mut chain = X509::stack_from_pem(&read("certificate", chain_file)?).unwrap_or_default().into_iter();
        let certificate =
            chain.next().ok_or_else(|| wrong(format!("certificate {chain_file} is not a PEM certificate chain")))?;
        // With an empty passphrase OpenSSL does not ask on the terminal.
        let key = PKey::private_key_from_pem_passphrase(&read("private key", key_file)?, b"")
            .map_err(|_| wrong(format!("private key {key_file} is not a PEM private key without a passphrase")))?;
        if !certificate.public_key().is_ok_and(|public| public.public_eq(&key)) {
            return Err(wrong(format!("private key {key_file} does not belong to certificate {chain_file}")));
        }
        Ok(Identity { certificate, issuers: chain.collect(), key })
    }
}

/// Cause and remedy, if the error is the server's alert about the client's certificate. In TLS 1.3 it comes with the
/// first read, not with the handshake.
pub fn certificate_refusal(error: &impl Display) -> Option<&'static str> {
    let text = error.to_string();
    let is = |alert: &str| text.contains(&format!("alert {alert}"));
    if is("certificate required") {
        return Some("the server requires a client certificate: give --client-cert and --client-key");
    }
    if is("certificate expired") {
        return Some("the client certificate or its authority has expired: give --client-cert a new one");
    }
    let others = ["unknown ca", "decrypt error", "bad certificate", "unsupported certificate", "certificate unknown"];
    others.into_iter().any(is).then_some(
        "the server refused the client certificate: give --client-cert one that is valid for clients now, and signed \
         by an authority in the server's client_ca",
    )
}

fn handshake_failure(error: &HandshakeError<TcpStream>, security: Security) -> String {
    let verdict = match error {
        HandshakeError::Failure(stream) if security == Security::Verified => stream.ssl().verify_result(),
        _ => X509VerifyResult::OK,
    };
    let remedy = match verdict.as_raw() {
        0 => return certificate_refusal(error).map_or_else(|| format!("no TLS connection: {error}"), str::to_owned),
        CERT_HAS_EXPIRED => "renew server_cert on the server",
        HOSTNAME_MISMATCH | IP_ADDRESS_MISMATCH => "give --uri a host that the certificate names",
        _ => "name the certificate's authority in SSL_CERT_FILE",
    };
    format!("no TLS connection: the server's certificate is not trusted: {verdict}; {remedy}")
}

pub enum Stream {
    Plain(TcpStream),
    Tls(SslStream<TcpStream>),
}

impl Stream {
    /// Performs the TLS handshake if needed. A verified certificate must match `host` and be trusted by the system.
    pub fn secure(socket: TcpStream, host: &str, security: Security, own: Option<&Identity>) -> Result<Stream, String> {
        if security == Security::Plain {
            return Ok(Stream::Plain(socket));
        }
        let mut builder = SslConnector::builder(SslMethod::tls_client()).map_err(|e| e.to_string())?;
        if security == Security::SelfSigned {
            builder.set_verify(SslVerifyMode::NONE);
        }
        if let Some(own) = own {
            builder
                .set_certificate(&own.certificate)
                .and_then(|()| builder.set_private_key(&own.key))
                .and_then(|()| own.issuers.iter().try_for_each(|issuer| builder.add_extra_chain_cert(issuer.clone())))
                .map_err(|e| format!("the client certificate cannot be used: {e}"))?;
        }
        let mut setup = builder.build().configure().map_err(|e| e.to_string())?;
        setup.set_verify_hostname(security == Security::Verified);
        setup.connect(host, socket).map(Stream::Tls).map_err(|e| handshake_failure(&e, security))
    }
}

impl Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Stream::Plain(socket) => socket.read(buffer),
            Stream::Tls(tls) => tls.read(buffer),
        }
    }
}

impl Write for Stream {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        match self {
            Stream::Plain(socket) => socket.write(buffer),
            Stream::Tls(tls) => tls.write(buffer),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Stream::Plain(socket) => socket.flush(),
            Stream::Tls(tls) => tls.flush(),
        }
    }
}
