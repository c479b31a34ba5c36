//! Explains why a request to a webhook failed, and whether a retry could succeed.
//!
//! Some errors of ureq and rustls quote the URL or its host, so their text is used only where it
//! can't.

use std::io;

use rustls::CertificateError;
use ureq::http::StatusCode;

use super::TIMEOUT;

/// The failure of one request.
pub(super) struct AttemptFailure {
    pub message: String,
    pub outlook: RetryOutlook,
}

/// Whether the same request could succeed later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RetryOutlook {
    Permanent,
    Transient,
    /// The webhook asked us to wait until this time, in seconds since 1970.
    NotBefore(i64),
}

impl RetryOutlook {
    fn for_status(status: StatusCode) -> Self {
        match status {
            StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS => Self::Transient,
            _ if status.is_server_error() => Self::Transient,
            _ => Self::Permanent,
        }
    }
}

/// How a request gets to the webhook. A proxy is known by the variable that names it.
#[derive(Clone, Copy, Debug)]
pub(super) enum RequestRoute {
    Direct,
    /// With TLS, so that a response can only come from the webhook.
    Tunnel(&'static str),
    /// Without TLS, so that the proxy's refusal looks like the webhook's.
    Proxy(&'static str),
}

impl AttemptFailure {
    fn permanent(message: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            outlook: RetryOutlook::Permanent,
        }
    }

    fn transient(message: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            outlook: RetryOutlook::Transient,
        }
    }

    /// Describes a response that isn't a success. `reason` must already be safe to print.
    pub(super) fn from_response(
        status: StatusCode,
        route: RequestRoute,
        reason: Option<String>,
        retry_after: Option<i64>,
    ) -> Self {
        let sender = match route {
            RequestRoute::Proxy(variable)
                if status == StatusCode::PROXY_AUTHENTICATION_REQUIRED =>
            {
                return Self::from_proxy_status(status, variable);
            }
            RequestRoute::Proxy(variable) => format!("the proxy in {variable} or the webhook"),
            RequestRoute::Direct | RequestRoute::Tunnel(_) => "the webhook".to_owned(),
        };

        let mut message = format!("{sender} answered {}", describe_status(status));
        if status.is_redirection() {
            message += ", but redirects are not followed";
        } else if let Some(reason) = reason {
            message += &format!(": {reason}");
        }

        let outlook = match (RetryOutlook::for_status(status), retry_after) {
            (RetryOutlook::Transient, Some(time)) => RetryOutlook::NotBefore(time),
            (outlook, _) => outlook,
        };
        Self { message, outlook }
    }

    /// Describes a request that got no response from the webhook.
    pub(super) fn from_error(error: &ureq::Error, route: RequestRoute) -> Self {
        if let Some(error) = find_tls_error(error) {
            return Self::permanent(describe_tls_error(error));
        }

        let through = match route {
            RequestRoute::Direct => String::new(),
            RequestRoute::Tunnel(variable) | RequestRoute::Proxy(variable) => {
                if let ureq::Error::ConnectProxyFailed(text) = error {
                    return Self::from_proxy_error(text, variable);
                }
                format!(" through the proxy in {variable}")
            }
        };
        match error {
            ureq::Error::Timeout(_) => Self::transient(format!(
                "there was no answer{through} within {} seconds",
                TIMEOUT.as_secs()
            )),
            ureq::Error::HostNotFound => Self::transient(format!(
                "the connection{through} failed: the host was not found"
            )),
            ureq::Error::Io(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                Self::transient(format!("the connection{through} closed without an answer"))
            }
            ureq::Error::Io(error) => {
                Self::transient(format!("the connection{through} failed: {error}"))
            }
            ureq::Error::Protocol(_) => Self::permanent("the answer was not valid HTTP"),
            ureq::Error::BadUri(_) | ureq::Error::Http(_) => Self::permanent("its URL is invalid"),
            _ => Self::transient(format!("the request{through} failed")),
        }
    }

    /// Describes a proxy's refusal. ureq has its status only in a text that ends like `407/407`.
    fn from_proxy_error(text: &str, variable: &str) -> Self {
        let status = text
            .rsplit_once('/')
            .and_then(|(_, code)| code.parse::<StatusCode>().ok());
        let Some(status) = status else {
            return Self::transient(format!("the proxy in {variable} did not answer"));
        };
        Self::from_proxy_status(status, variable)
    }

    fn from_proxy_status(status: StatusCode, variable: &str) -> Self {
        let mut message = format!(
            "the proxy in {variable} answered {}",
            describe_status(status)
        );
        if status == StatusCode::PROXY_AUTHENTICATION_REQUIRED {
            message += "; check its user name and password";
        }
        Self {
            message,
            outlook: RetryOutlook::for_status(status),
        }
    }
}

fn describe_status(status: StatusCode) -> String {
    match status.canonical_reason() {
        Some(name) => format!("{} {name}", status.as_u16()),
        None => status.as_u16().to_string(),
    }
}

fn find_tls_error(error: &ureq::Error) -> Option<&rustls::Error> {
    match error {
        ureq::Error::Rustls(error) => Some(error),
        ureq::Error::Io(error) => error.get_ref()?.downcast_ref(),
        _ => None,
    }
}

fn describe_tls_error(error: &rustls::Error) -> String {
    match error {
        rustls::Error::InvalidCertificate(error) => {
            format!("its TLS certificate {}", describe_certificate_error(error))
        }
        rustls::Error::InvalidMessage(_) => {
            "the server did not answer with TLS; check the URL's scheme and port".to_owned()
        }
        _ => format!("the TLS handshake failed: {error}"),
    }
}

fn describe_certificate_error(error: &CertificateError) -> String {
    let description = match error {
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => "has expired",
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            "is not valid yet; check this machine's clock"
        }
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
            "is for a different host name"
        }
        CertificateError::UnknownIssuer => {
            "is from an unknown issuer; to trust the issuer, set SSL_CERT_FILE to its certificate"
        }
        // This is what `openssl req -x509` creates by default. rustls has no variant for it.
        CertificateError::Other(cause) if cause.to_string().contains("CaUsedAsEndEntity") => {
            "is self-signed or belongs to a certificate authority"
        }
        _ => return format!("is invalid: {error}"),
    };
    description.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_certificate_problem_is_named_without_the_host() {
        let wrong_name = CertificateError::NotValidForNameContext {
            expected: "secret.example".try_into().unwrap(),
            presented: vec!["other.example".to_owned()],
        };

        for (problem, expected) in [
            (CertificateError::Expired, "has expired"),
            (CertificateError::NotValidYet, "is not valid yet"),
            (CertificateError::UnknownIssuer, "unknown issuer"),
            (CertificateError::Revoked, "Revoked"),
            (wrong_name, "different host name"),
        ] {
            let error = io::Error::new(io::ErrorKind::InvalidData, rustls::Error::from(problem));
            let failure = AttemptFailure::from_error(&error.into(), RequestRoute::Direct);

            assert!(failure.message.contains(expected), "{}", failure.message);
            assert!(!failure.message.contains("secret"), "{}", failure.message);
            assert_eq!(failure.outlook, RetryOutlook::Permanent);
        }
    }

    #[test]
    fn only_timeouts_rate_limits_and_server_errors_are_transient() {
        let outlook = |code| RetryOutlook::for_status(StatusCode::from_u16(code).unwrap());

        for code in [408, 429, 500, 502, 503] {
            assert_eq!(outlook(code), RetryOutlook::Transient, "{code}");
        }
        for code in [302, 400, 401, 404, 407, 410] {
            assert_eq!(outlook(code), RetryOutlook::Permanent, "{code}");
        }
    }
}
