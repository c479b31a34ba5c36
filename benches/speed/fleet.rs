//! Ten databases at once against one of them alone.
//!
//! Real databases have machines of their own, whereas these share the cores with the program. So
//! they are small, and each is measured both nearby and behind a relay that delays every request as
//! a network does.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

use url::Url;

use super::data::Bench;
use super::measure::in_turn;
use super::tables::verdict;

const DATABASES: usize = 10;
const ROWS: u64 = 2_000;
const TARGET: f64 = 2.0;

pub fn run() {
    let bench = Bench::start(false);
    let first = bench.fill("e", ROWS);
    let mut url = Url::parse(
        &bench
            .tls_url(&first)
            .replace("sslmode=require", "sslmode=disable"),
    )
    .unwrap();
    let server = url.port().unwrap();
    let names: Vec<String> = (0..DATABASES)
        .map(|number| format!("service{number}"))
        .collect();
    for name in &names {
        bench.copy(&first.name, name);
    }

    println!(
        "\nA fleet of {DATABASES} against one of its databases, medians of whole processes in ms"
    );
    println!(
        "{:<10} {:<16} {:>9} {:>9} {:>7}",
        "round trip", "command", "fleet", "one", "ratio"
    );

    for delay in [0, 20].map(Duration::from_millis) {
        url.set_port(Some(relay(server, delay))).unwrap();
        let mut config = tempfile::NamedTempFile::new().unwrap();
        writeln!(config, "[fleet.all]\nprofiles = {names:?}").unwrap();

        for name in &names {
            url.set_path(name);
            writeln!(config, "[profile.{name}]\nurl = '{url}'").unwrap();
        }

        for line in ["overview", "dlq list", "dlq groups", "stream blocked"] {
            let command = |target: [&str; 2]| {
                let mut command = bench.command(env!("CARGO_BIN_EXE_whizbang"));
                command
                    .env("WHIZBANG_CONFIG", config.path())
                    .args(line.split(' '))
                    .args(target);
                command
            };

            let (all, one) = in_turn(
                command(["--fleet", "all"]),
                command(["--profile", &names[0]]),
            )
            .unwrap();
            let ratio = all.div_duration_f64(one);
            let all = all.as_millis();
            let one = one.as_millis();

            println!(
                "{delay:<10?} {line:<16} {all:>9} {one:>9} {ratio:>7.2} {}",
                verdict(ratio <= TARGET)
            );
        }
    }
}

/// Listens on a free port, which it returns, and passes each connection on to the server.
fn relay(server: u16, delay: Duration) -> u16 {
    let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let server = TcpStream::connect(("127.0.0.1", server)).unwrap();
            let from_client = client.try_clone().unwrap();
            let to_server = server.try_clone().unwrap();
            thread::spawn(move || pass_on(from_client, to_server, delay));
            thread::spawn(move || pass_on(server, client, Duration::ZERO));
        }
    });
    port
}

fn pass_on(mut from: TcpStream, mut to: TcpStream, delay: Duration) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = vec![0; 1 << 17];
    while let count @ 1.. = from.read(&mut buffer)? {
        thread::sleep(delay);
        to.write_all(&buffer[..count])?;
    }
    to.shutdown(Shutdown::Write)
}
