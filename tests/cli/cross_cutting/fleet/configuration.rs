//! Mistakes in the definition or the use of a fleet.

use crate::support::command::Whizbang;
use crate::support::screens::Screens;

#[suite::test]
fn help_and_the_check_of_the_configuration_work_for_a_broken_fleet() {
    let config = "[fleet.shop]\nprofiles = []\n[fleet.bank]\nprofiles = []\n";
    let run = |line: &str| {
        Whizbang::without_database()
            .config(config)
            .args(line.split(' '))
            .run()
    };

    let alone = run("config check");
    let in_fleet = run("config check --fleet shop").expect_status(78);
    assert!(alone.stdout.contains("bank") && in_fleet.stdout.contains("bank"));

    run("help dlq list --fleet shop").expect_status(0);
}

#[suite::test]
fn mistakes_are_found_before_any_database_is_queried() {
    let mut screens = Screens::new();
    for (profiles, line, status) in [
        ("['a']", "--fleet shp", 78),
        ("['a', 'b']", "--fleet shop", 78),
        ("['a', 'a']", "--fleet shop", 78),
        ("[]", "--fleet shop", 78),
        ("'a'", "--fleet shop", 78),
        ("['a']", "--profile a dlq list --fleet shop", 2),
        ("['a']", "watch --fleet shop", 2),
        ("['a']", "dlq import f --fleet shop", 2),
        ("['a']", "dlq import f --fleet shop --dry-run", 2),
        ("['a']", "reconcile checkout --fleet shop", 2),
        ("['a']", "runbook night.toml --fleet shop", 2),
    ] {
        let config =
            format!("[profile.a]\nurl_command = 'false'\n[fleet.shop]\nprofiles = {profiles}\n");
        let output = Whizbang::without_database()
            .config(&config)
            .args(line.split(' '))
            .run()
            .expect_status(status);

        screens.add_text("config.toml", format!("profiles = {profiles}"));
        screens.add(&output);
    }
}
