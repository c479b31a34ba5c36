//! Chooses the proxy for a webhook.
//!
//! ureq's own choice ignores the URL's scheme, and skips a variable that it can't use. A proxy would
//! then see a secret URL that isn't meant for it, or a post would bypass the only way out.

use ureq::http::Uri;
use ureq::{Proxy, ProxyProtocol};

use crate::error::{Error, Result};
use crate::settings::Env;

pub(super) struct ChosenProxy {
    /// The variable that names it. Its value may contain a password.
    pub variable: &'static str,
    pub proxy: Proxy,
}

/// Returns `None` for a direct connection, and fails if the proxy that applies can't be used.
pub(super) fn choose(url: &Uri, env: &Env) -> Result<Option<ChosenProxy>> {
    const HTTPS: [&str; 2] = ["HTTPS_PROXY", "https_proxy"];
    const HTTP: [&str; 2] = ["HTTP_PROXY", "http_proxy"];
    const ALL: [&str; 2] = ["ALL_PROXY", "all_proxy"];

    if is_exempt(url, env) {
        return Ok(None);
    }

    let variables: &[_] = match url.scheme_str() {
        Some("https") => &[HTTPS, ALL, HTTP],
        _ => &[HTTP, ALL],
    };
    let mut variables = variables.iter().flatten();
    let found = variables.find_map(|&variable| Some((variable, env.var(variable)?)));
    let Some((variable, address)) = found else {
        return Ok(None);
    };

    // A Windows login has the form `DOMAIN\user`.
    let proxy = Proxy::new(&address.trim().replace('\\', "%5C"))
        .map_err(|_| Error::config(format!("{variable} is not the URL of a proxy")))?;
    match proxy.protocol() {
        ProxyProtocol::Http | ProxyProtocol::Https => Ok(Some(ChosenProxy { variable, proxy })),
        _ => Err(Error::config(format!(
            "{variable} names a SOCKS proxy, but only HTTP proxies are supported"
        ))),
    }
}

/// Whether `NO_PROXY` names the URL's host. ureq compares hosts only on behalf of a proxy.
fn is_exempt(url: &Uri, env: &Env) -> bool {
    let hosts = env.var("NO_PROXY").or(env.var("no_proxy"));
    let hosts = hosts.unwrap_or_default().split(',').map(str::trim);
    hosts
        .fold(Proxy::builder(ProxyProtocol::Http), |builder, host| {
            builder.no_proxy(host)
        })
        .build()
        .is_ok_and(|proxy| proxy.is_no_proxy(url))
}
