//! The demo on which the examples of a page run, with the roles and profiles that they name.

use std::fs;

use serde_json::json;

use super::manual::root;
use super::walk::{insert_dead_letter_sql, shell};
use crate::cross_cutting::notify::Webhook;
use crate::demo::Demo;
use crate::support::command::Whizbang;

pub(super) struct Stage {
    demo: Demo,
    webhook: Webhook,
    page: String,
    config: String,
}

impl Stage {
    /// Sets up only what the page uses, because each part takes time.
    pub fn for_page(name: &str) -> Self {
        let mut stage = Self {
            demo: Demo::new(),
            webhook: Webhook::start(),
            page: fs::read_to_string(root().join(name)).unwrap(),
            config: String::new(),
        };
        stage.demo.run(&["demo", "start"]).expect_status(0);

        if stage.page.contains("--notify team") {
            let url = &stage.webhook.url;
            stage.config += &format!("[notify.team]\nurl = '{url}'\nformat = 'slack'\n");
        }
        if stage.page.contains("$ whizbang connect") {
            stage.create_role("oncall");
        }
        if stage.page.contains("--fleet shop") {
            stage.create_fleet();
        }
        stage
    }

    pub fn program(&self) -> Whizbang {
        let program = self.demo.command(&[]).config(&self.config);

        if !self.page.contains("$ whizbang connect") {
            return program.env("WHIZBANG_PROFILE", "demo");
        }
        let string = format!("Host={};Database=shop;Username=postgres", self.socket_dir());
        let settings = json!({"ConnectionStrings": {"orders": string}});
        fs::write(
            program.home().join("appsettings.json"),
            settings.to_string(),
        )
        .unwrap();
        program
    }

    /// Replaces the temporary paths by the usual ones.
    pub fn generalize(&self, output: &str) -> String {
        output
            .replace(self.socket_dir(), "/run/postgresql")
            .replace("~/config/", "~/.config/")
    }

    /// The text of the first post.
    pub fn read_post(&self) -> String {
        let post = self.webhook.take_posts().remove(0);
        let blocks = post["blocks"].as_array().unwrap().iter();
        let lines = blocks.map(|block| block["text"]["text"].as_str().unwrap().trim_matches('`'));
        let text = Vec::from_iter(lines).join("\n");
        self.generalize(&text.replace("&lt;", "<").replace("&gt;", ">"))
    }

    fn socket_dir(&self) -> &str {
        self.demo.0.path().to_str().unwrap()
    }

    fn run_script(&self, script: &str) {
        let program = self.demo.command(&[]).env("PGHOST", self.socket_dir());
        let program = program.env("PGUSER", "postgres").env("PGDATABASE", "shop");
        shell(program, script).run().expect_status(0);
    }

    fn create_role(&self, role: &str) {
        self.run_script(&format!(
            "psql -c 'CREATE ROLE {role} LOGIN'
             whizbang migrate grants --profile demo --role {role} | psql -v ON_ERROR_STOP=1"
        ));
    }

    /// Adds a second service, which has one dead letter of the demo's outage.
    fn create_fleet(&mut self) {
        let outage = "ServiceBusException: The operation did not complete within the allotted \
                      timeout of 00:00:30. (ServiceTimeout)";
        let insert = insert_dead_letter_sql().replace("Network timeout", outage);
        self.run_script(&format!(
            "createdb payments
             export PGDATABASE=payments PGOPTIONS='-c search_path=payments'
             PGOPTIONS= whizbang migrate run --stand-alone --schema payments --reason r --yes
             psql -v ON_ERROR_STOP=1 <<'SQL'\n{insert}\nSQL"
        ));

        self.config += &self.format_profile("orders", "postgres", "shop");
        self.config += &self.format_profile("payments", "postgres", "payments");
        self.config += "[fleet.shop]\nprofiles = ['orders', 'payments']\n";
    }

    fn format_profile(&self, name: &str, role: &str, database: &str) -> String {
        let host = self.socket_dir();
        format!("[profile.{name}]\nurl = 'host={host} user={role} dbname={database}'\n")
    }
}
