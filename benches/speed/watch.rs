//! The load that the triage screen puts on a large database, and how quickly it answers keys.
//!
//! The load is the share of the time for which the server runs whizbang's statements. It is compared
//! with that of the samples alone. `WHIZBANG_BENCH_BASELINE` names another build to compare with.

use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::{Duration, Instant};

use super::data::Bench;
use super::large;
use super::measure::median;
use super::terminal::{self, stop};

const PERIOD: Duration = Duration::from_secs(90);
const KEY_INTERVAL: Duration = Duration::from_secs(1);
/// A frame with fewer bytes only updates the age of the data.
const MIN_REPAINT_BYTES: usize = 200;

/// Opens and closes the help, which repaints the screen but reads nothing.
const IDLE_KEYS: &str = "? ";
/// Visits the problems and their items.
const BROWSING_KEYS: &str = "ljjjhjljjjhjljjjhjljjjhg";

pub fn run() {
    let bench = Bench::start(false);
    let url = large::fill(&bench, 1_000_000);
    let current = PathBuf::from(env!("CARGO_BIN_EXE_whizbang"));
    let baseline = super::baseline::path();

    let samples_alone = measure_load(&bench, &url, || {
        let mut command = bench.whizbang(&url);
        command
            .args(["watch", "--quick", "-o", "ndjson"])
            .stdout(Stdio::null());
        let child = command.stderr(Stdio::null()).spawn().unwrap();
        thread::sleep(PERIOD);
        stop(child);
    });
    println!(
        "samples alone keep the server busy {:.1}% of the time",
        samples_alone * 100.0
    );
    println!(
        "{:<20} {:>6} {:>7} {:>11} {:>10}",
        "screen", "busy", "ratio", "median key", "worst key"
    );

    let programs = [("this build", Some(current)), ("baseline", baseline)];
    for (name, program) in programs {
        let Some(program) = program else { continue };

        for (activity, keys) in [("idle", IDLE_KEYS), ("browsing", BROWSING_KEYS)] {
            let mut delays = Vec::new();
            let load = measure_load(&bench, &url, || {
                delays = Screen::open(&bench, &program, &url).press_for_a_while(keys);
            });

            // A key that moves nothing is never answered, so only the idle keys are timed.
            let delays = if keys == IDLE_KEYS {
                let worst = *delays.iter().max().unwrap();
                format!(
                    "{:>8.1} ms {:>7.1} ms",
                    millis(median(delays)),
                    millis(worst)
                )
            } else {
                String::new()
            };
            let name = format!("{name}, {activity}");
            println!(
                "{name:<20} {:>5.1}% {:>7.2} {delays}",
                load * 100.0,
                load / samples_alone
            );
        }
    }
}

fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1_000.0
}

/// The share of the time for which the server ran statements while `work` did.
fn measure_load(bench: &Bench, url: &str, work: impl FnOnce()) -> f64 {
    let busy_millis = || {
        let sql = "SELECT active_time FROM pg_stat_database WHERE datname = current_database()";
        let output = bench.psql(url).args(["-At", "-c", sql]).output().unwrap();
        String::from_utf8_lossy(&output.stdout)
            .trim()
            .parse::<f64>()
            .unwrap()
    };

    let before = busy_millis();
    let started_at = Instant::now();
    work();
    let elapsed = started_at.elapsed();

    // A session reports its statistics when it ends.
    thread::sleep(Duration::from_secs(3));
    (busy_millis() - before) / millis(elapsed)
}

struct Screen {
    child: Child,
    keyboard: File,
    repaints: Receiver<Instant>,
}

impl Screen {
    fn open(bench: &Bench, program: &Path, url: &str) -> Self {
        let (child, keyboard) = terminal::spawn(bench, program, url, "watch");
        let mut output = keyboard.try_clone().unwrap();
        let (sender, repaints) = mpsc::channel();
        thread::spawn(move || {
            let mut buffer = [0; 65_536];
            while let Ok(length @ 1..) = output.read(&mut buffer) {
                if length >= MIN_REPAINT_BYTES && sender.send(Instant::now()).is_err() {
                    return;
                }
            }
        });

        repaints.recv().unwrap();
        Self {
            child,
            keyboard,
            repaints,
        }
    }

    /// Presses the keys in turn, and returns how long each took to repaint the screen.
    fn press_for_a_while(mut self, keys: &str) -> Vec<Duration> {
        let started_at = Instant::now();
        let mut delays = Vec::new();

        for key in keys
            .bytes()
            .cycle()
            .take_while(|_| started_at.elapsed() < PERIOD)
        {
            while self.repaints.try_recv().is_ok() {}
            let pressed_at = Instant::now();
            self.keyboard.write_all(&[key]).unwrap();

            let repainted_at = self.repaints.recv_timeout(KEY_INTERVAL);
            delays.push(repainted_at.map_or(KEY_INTERVAL, |at| at.duration_since(pressed_at)));
            thread::sleep(KEY_INTERVAL.saturating_sub(pressed_at.elapsed()));
        }

        stop(self.child);
        delays
    }
}
