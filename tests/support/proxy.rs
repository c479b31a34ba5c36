//! A loopback TCP proxy in front of the server. It counts round trips, and can freeze, stall or cut
//! the connections.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream, ToSocketAddrs};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

use url::Url;

use super::database::TestDatabase;

/// A running proxy. Its threads live until the process exits.
pub struct Proxy {
    state: Arc<Mutex<State>>,
    url: String,
}

#[derive(Default)]
struct State {
    round_trips: usize,
    connections: usize,
    open_streams: Vec<TcpStream>,
    is_frozen: bool,
    is_cut: bool,
    cut_after: Option<usize>,
    freeze_after: Option<usize>,
    /// The connections up to this number pass nothing on, not even a close.
    stalled_count: usize,
    stall_trigger: Option<StallTrigger>,
    drop_commit_response: bool,
    delay_ready_for_query: bool,
}

/// Whether the request that stalls the connections still reaches the server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stall {
    Before,
    After,
}

struct StallTrigger {
    text: &'static str,
    remaining_count: usize,
    when: Stall,
}

impl State {
    /// Stalls the open connections if this is the awaited request. Returns whether to forward it.
    fn stall_if_triggered(&mut self, request: &[u8]) -> bool {
        let Some(trigger) = &mut self.stall_trigger else {
            return true;
        };
        let mut windows = request.windows(trigger.text.len());
        if windows.any(|window| window == trigger.text.as_bytes()) {
            trigger.remaining_count -= 1;
        }

        let Some(trigger) = self.stall_trigger.take_if(|it| it.remaining_count == 0) else {
            return true;
        };
        self.stalled_count = self.connections;
        trigger.when == Stall::After
    }

    fn cut(&mut self) {
        self.is_cut = true;
        for stream in self.open_streams.drain(..) {
            // It may be closed already.
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

impl Proxy {
    pub fn new(db: &TestDatabase) -> Self {
        Self::for_url(&db.operator_tcp_url())
    }

    /// Like [`Proxy::new`], for another role's URL.
    pub fn for_url(url: &str) -> Self {
        let mut url = Url::parse(url).unwrap();
        let target = (url.host_str().unwrap(), url.port().unwrap_or(5432));
        let target = target.to_socket_addrs().unwrap().next().unwrap();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        url.set_host(Some("127.0.0.1")).unwrap();
        url.set_port(Some(listener.local_addr().unwrap().port()))
            .unwrap();

        // The proxy has to read the protocol messages, so TLS is off.
        url.set_query(Some("sslmode=disable"));
        let state = Arc::new(Mutex::new(State::default()));
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                serve(client, target, &shared);
            }
        });

        Self {
            state,
            url: url.into(),
        }
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the number of round trips after authentication, summed over all connections.
    pub fn round_trips(&self) -> usize {
        self.state().round_trips
    }

    pub fn connections(&self) -> usize {
        self.state().connections
    }

    /// Stops forwarding until [`Proxy::thaw`] is called. Connections stay open.
    pub fn freeze(&self) {
        self.state().is_frozen = true;
    }

    /// Resumes forwarding, starting with the bytes that were held back.
    pub fn thaw(&self) {
        self.state().is_frozen = false;
    }

    /// Freezes the proxy at the first request after this many round trips.
    pub fn freeze_after(&self, round_trips: usize) {
        self.state().freeze_after = Some(round_trips);
    }

    /// Makes the open connections silent for good. New ones work, as after a failover.
    pub fn stall(&self) {
        let mut state = self.state();
        state.stalled_count = state.connections;
    }

    /// Stalls at the `count`th request that contains `text`.
    pub fn stall_at(&self, text: &'static str, count: usize, when: Stall) {
        self.state().stall_trigger = Some(StallTrigger {
            text,
            remaining_count: count,
            when,
        });
    }

    /// Closes all connections, including future ones, as if the server were gone.
    pub fn cut(&self) {
        self.state().cut();
    }

    /// Accepts connections again after [`Proxy::cut`].
    pub fn restore(&self) {
        self.state().is_cut = false;
    }

    /// Closes all connections at the first request after this many round trips.
    pub fn cut_after(&self, round_trips: usize) {
        self.state().cut_after = Some(round_trips);
    }

    /// Forwards the next COMMIT, and then closes that connection instead of forwarding the answer.
    /// New connections still work.
    pub fn drop_next_commit_response(&self) {
        self.state().drop_commit_response = true;
    }

    /// Holds back each ReadyForQuery for a moment, as a busy server does.
    pub fn delay_ready_for_query(&self) {
        self.state().delay_ready_for_query = true;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }
}

/// The length of a ReadyForQuery message in bytes.
const READY_FOR_QUERY_LEN: usize = 6;

/// The state of one connection, shared by both directions.
#[derive(Default)]
struct ConnectionState {
    startup: Startup,
    awaits_response: bool,
    drops_response: bool,
}

/// Detects the end of authentication, which is the server's first ReadyForQuery message.
#[derive(Default)]
struct Startup {
    pending: Vec<u8>,
    is_complete: bool,
}

impl Startup {
    fn read_from_server(&mut self, bytes: &[u8]) {
        if self.is_complete {
            return;
        }

        self.pending.extend_from_slice(bytes);
        while let [kind, a, b, c, d, ..] = self.pending[..] {
            let length = 1 + u32::from_be_bytes([a, b, c, d]) as usize;
            if self.pending.len() < length {
                return;
            }

            self.pending.drain(..length);
            if kind == b'Z' {
                self.is_complete = true;
                return;
            }
        }
    }
}

fn serve(client: TcpStream, target: SocketAddr, state: &Arc<Mutex<State>>) {
    let mut locked = state.lock().unwrap();
    if locked.is_cut {
        return;
    }
    let Ok(server) = TcpStream::connect(target) else {
        return;
    };

    client.set_nodelay(true).unwrap();
    server.set_nodelay(true).unwrap();
    locked.connections += 1;
    let number = locked.connections;
    locked
        .open_streams
        .extend([client.try_clone().unwrap(), server.try_clone().unwrap()]);
    drop(locked);

    let connection = Arc::new(Mutex::new(ConnectionState::default()));
    let client_writer = client.try_clone().unwrap();
    let server_reader = server.try_clone().unwrap();
    let request_state = Arc::clone(state);
    let request_connection = Arc::clone(&connection);
    thread::spawn(move || {
        forward(client, server, number, &request_state, |state, bytes| {
            let mut connection = request_connection.lock().unwrap();
            if state.drop_commit_response && bytes.windows(7).any(|window| window == b"COMMIT\0") {
                state.drop_commit_response = false;
                connection.drops_response = true;
            }

            connection.awaits_response = connection.startup.is_complete;
            if connection.startup.is_complete {
                let round_trips = state.round_trips;
                if state.cut_after.is_some_and(|limit| round_trips >= limit) {
                    state.cut();
                }
                if state.freeze_after.is_some_and(|limit| round_trips >= limit) {
                    state.is_frozen = true;
                }
            }

            state.stall_if_triggered(bytes)
        });
    });

    let state = Arc::clone(state);
    thread::spawn(move || {
        forward(
            server_reader,
            client_writer,
            number,
            &state,
            |state, bytes| {
                let mut connection = connection.lock().unwrap();
                connection.startup.read_from_server(bytes);
                if std::mem::take(&mut connection.awaits_response) {
                    state.round_trips += 1;
                }
                !connection.drops_response
            },
        );
    });
}

/// Copies bytes until either side closes, or until `inspect` returns false.
fn forward(
    mut from: TcpStream,
    mut to: TcpStream,
    connection_number: usize,
    state: &Mutex<State>,
    mut inspect: impl FnMut(&mut State, &[u8]) -> bool,
) {
    let is_stalled = || connection_number <= state.lock().unwrap().stalled_count;
    let mut buffer = [0; 65_536];
    while let Ok(length @ 1..) = from.read(&mut buffer) {
        while state.lock().unwrap().is_frozen {
            thread::sleep(Duration::from_millis(2));
        }

        if is_stalled() {
            break;
        }

        let should_forward = inspect(&mut state.lock().unwrap(), &buffer[..length]);
        let mut answer = &buffer[..length];
        let mut ready = &[][..];
        if state.lock().unwrap().delay_ready_for_query
            && answer.len() > READY_FOR_QUERY_LEN
            && answer[length - READY_FOR_QUERY_LEN] == b'Z'
        {
            (answer, ready) = answer.split_at(length - READY_FOR_QUERY_LEN);
        }

        if !should_forward || to.write_all(answer).is_err() {
            break;
        }

        if !ready.is_empty() {
            thread::sleep(Duration::from_millis(5));
            if to.write_all(ready).is_err() {
                break;
            }
        }
    }

    // `open_streams` keeps a stalled connection open.
    if !is_stalled() {
        let _ = to.shutdown(Shutdown::Both);
        let _ = from.shutdown(Shutdown::Both);
    }
}

#[test]
fn authentication_ends_with_the_first_ready_for_query() {
    let mut startup = Startup::default();
    let bytes = [
        &b"R\0\0\0\x08\0\0\0\0"[..],
        b"S\0\0\0\x06a\0",
        b"Z\0\0\0\x05I",
    ]
    .concat();
    let (first, last) = bytes.split_at(bytes.len() - 4);
    startup.read_from_server(first);
    assert!(!startup.is_complete);

    startup.read_from_server(last);
    assert!(startup.is_complete);
}
