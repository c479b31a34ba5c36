//! Measures the repairs of a night on which very many sagas are overdue, on 0.4521.

use super::child;
use super::data::Bench;

const DATABASE: &str = "sagas";
const CONFIG: &str = r#"
[saga.order]
query = "SELECT id AS saga_id, state, started_at, 40 AS amount, 'EUR' AS currency FROM sales"
running = ["SHIPPING"]
terminal = ["FAILED"]
sla = "30m"
repair = "compensate"
quiet_period = "0s"
messages = "stream"
probes.payment.sql = "SELECT paid > 0 AS durable, paid AS captured FROM sales WHERE id = $1::uuid"
compensate.sql = "UPDATE sales SET state = 'FAILED', paid = 0 WHERE id = $1::uuid"
"#;

pub fn run() {
    let bench = Bench::start(false);
    let config = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&config, CONFIG).unwrap();

    for count in [6_000, 60_000] {
        bench.remove(DATABASE);
        let size = format!("SET bench.rows = {count}");
        bench.create("s", DATABASE, "benches/sql/sagas.sql", &size);
        let last = bench.query(DATABASE, "SELECT max(id::text) FROM sales");

        for (name, line) in [
            ("reconcile --apply", "reconcile order --apply --limit 5"),
            (
                "saga compensate",
                &format!("saga compensate {}", last.trim()),
            ),
        ] {
            let mut program = bench.whizbang(&bench.url(DATABASE));
            program.env("WHIZBANG_CONFIG", config.path());
            program.args(line.split(' '));
            let usage = child::usage_of(program.args(["--yes", "--reason", "bench"])).unwrap();
            println!(
                "{name:<20} {count:>6} sagas {:>6.0} ms of CPU time {:>5.0} MiB",
                usage.cpu_ms, usage.peak_mib
            );
        }
    }
}
