//! Tests resolving the host, port, database, user and password from a URL and the `PG*` variables.

use super::*;
use crate::settings::Host;

#[test]
fn a_url_is_read_as_libpq_reads_it() {
    for (url, expected) in [
        ("postgres://bob@db:5433/orders", "bob@db:5433/orders"),
        ("postgresql://bob@db:5433/orders", "bob@db:5433/orders"),
        ("  postgres://bob@db/orders\n", "bob@db:5432/orders"),
        ("postgres://bob:pw@db", "bob@db:5432/bob"),
        ("postgres://db/orders", "ann@db:5432/orders"),
        ("postgres://", "ann@localhost:5432/ann"),
        ("postgres:///orders", "ann@localhost:5432/orders"),
        ("postgres://bob@/orders", "bob@localhost:5432/orders"),
        ("postgres://b%40b:p%3Aw@db/or%2Fders", "b@b@db:5432/or/ders"),
        ("postgres://[::1]:5433/x", "ann@[::1]:5433/x"),
        ("postgres://[fe80::1]/x", "ann@[fe80::1]:5432/x"),
        ("postgres://%2Ftmp/x", "ann@/tmp:5432/x"),
        ("postgres://%2Ftmp:5433/x", "ann@/tmp:5433/x"),
        ("postgres:///x?host=/tmp&port=5433", "ann@/tmp:5433/x"),
        ("postgres://bob@/?host=%2Ftmp&dbname=x", "bob@/tmp:5432/x"),
        ("postgres://db?user=bob&dbname=x", "bob@db:5432/x"),
        ("postgres://db/x?user=b@b&password=p@w", "b@b@db:5432/x"),
        ("postgres://db/x?application_name=pwd:a@b", "ann@db:5432/x"),
        ("postgres://db?hostaddr=db", "ann@db:5432/ann"),
        ("postgres://?hostaddr=127.0.0.1", "ann@127.0.0.1:5432/ann"),
        (
            "postgres://db?application_name=x&keepalives=1&connect_timeout=3",
            "ann@db:5432/ann",
        ),
        (
            "postgres://db/x?target_session_attrs=any&channel_binding=prefer",
            "ann@db:5432/x",
        ),
    ] {
        assert_eq!(
            resolve_url(url, &empty_env()).target.to_string(),
            expected,
            "{url}"
        );
    }
}

/// Asserts that each `(url, expected)` fails with that message, names the flag, and doesn't show
/// the password.
#[track_caller]
#[test]
fn a_jdbc_url_has_spaces_where_the_driver_reads_them() {
    let url = "jdbc:postgresql://db/Order+Service?user=Ann Lee&ApplicationName=ann@laptop";

    let target = resolve_url(url, &empty_env()).target;

    assert_eq!(target.database.value, "Order Service");
    assert_eq!(target.user.value, "Ann Lee");
}

#[test]
fn a_name_may_contain_an_equals_sign_or_a_colon() {
    for user in ["CN=ann,OU=ops", "IAM:ann", "compass:ann"] {
        let url = format!("postgresql://db/orders?user={user}");
        assert_eq!(resolve_url(&url, &empty_env()).target.user.value, user);
    }
}

#[test]
fn variables_fill_in_what_the_url_omits() {
    let env = empty_env()
        .with_var("PGHOST", "pghost")
        .with_var("PGPORT", "6000")
        .with_var("PGUSER", "pguser")
        .with_var("PGDATABASE", "pgdatabase")
        .with_var("PGPASSWORD", "pgpassword");

    for (url, expected, origins) in [
        (
            "postgres://",
            "pguser@pghost:6000/pgdatabase",
            ["PGHOST", "PGPORT", "PGUSER", "PGDATABASE", "PGPASSWORD"],
        ),
        (
            "postgres://bob:pw@db:1/x",
            "bob@db:1/x",
            ["--database-url"; 5],
        ),
        (
            "postgres://bob@db",
            "bob@db:6000/pgdatabase",
            [
                "--database-url",
                "PGPORT",
                "--database-url",
                "PGDATABASE",
                "PGPASSWORD",
            ],
        ),
    ] {
        let target = resolve_url(url, &env).target;
        assert_eq!(target.to_string(), expected);

        let actual = [
            target.server.host.origin,
            target.server.port.origin,
            target.user.origin,
            target.database.origin,
            target.server.password.unwrap().origin,
        ];
        assert_eq!(actual.map(|origin| origin.to_string()), origins, "{url}");
    }
}

#[test]
fn the_user_is_never_guessed() {
    let target = resolve(&ConnectionArgs::default(), &empty_env())
        .unwrap()
        .target;
    assert_eq!(target.user.value, "ann");
    assert_eq!(target.user.origin.to_string(), "operating system user");
    assert_eq!(
        target.database.origin.to_string(),
        "default (the user name)"
    );

    let without_os_user = Env::empty();
    assert!(
        config_error(&ConnectionArgs::default(), &without_os_user).contains("no user specified")
    );
}

#[test]
fn the_default_host_is_an_existing_socket_or_else_localhost() {
    let socket_dir = tempfile::tempdir().unwrap();
    let env = empty_env()
        .with_socket_dir("/nonexistent")
        .with_socket_dir(socket_dir.path());
    let host = |env: &Env| {
        resolve(&ConnectionArgs::default(), env)
            .unwrap()
            .target
            .server
            .host
    };
    assert_eq!(host(&env).value, Host::Tcp("localhost".to_owned()));

    std::fs::write(socket_dir.path().join(".s.PGSQL.5432"), "").unwrap();
    assert_eq!(host(&env).value, Host::Socket(socket_dir.path().to_owned()));
    assert_eq!(
        host(&env).origin.to_string(),
        "default (a server socket was found there)"
    );

    // A socket for another port belongs to another server.
    assert_eq!(
        host(&env.clone().with_var("PGPORT", "5433")).value,
        Host::Tcp("localhost".to_owned())
    );
    assert_eq!(
        host(&env.with_var("PGHOST", "db")).value,
        Host::Tcp("db".to_owned())
    );
}

#[test]
fn hostaddr_sets_the_address_of_the_host_and_is_shown() {
    let env = empty_env().with_var("PGHOSTADDR", "10.0.0.1");
    let target = resolve_url("postgres://db/x", &env).target;
    assert_eq!(target.to_string(), "ann@db:5432/x at 10.0.0.1");
    assert_eq!(
        target.notes,
        ["host db from --database-url uses address 10.0.0.1 from PGHOSTADDR"]
    );

    let without_host = resolve_url("postgres://", &env).target;
    assert_eq!(
        without_host.server.host.value,
        Host::Tcp("10.0.0.1".to_owned())
    );

    let tunnel = resolve_url("postgres://db:6543/x?hostaddr=::1", &empty_env()).target;
    assert_eq!(tunnel.to_string(), "ann@db:6543/x at ::1");
    assert!(tunnel.notes.is_empty());

    let message = config_error(&with_url("postgres://db?hostaddr=other"), &empty_env());
    assert!(
        message.contains("hostaddr from --database-url is not an IP address"),
        "{message}"
    );
}

#[test]
fn several_hosts_are_paired_with_ports_addresses_and_passwords_as_in_libpq() {
    let home = tempfile::tempdir().unwrap();
    write_private_file(&home.path().join(".pgpass"), "a:*:*:*:of-a\nb:*:*:*:of-b\n");
    let env = env_with_home(home.path());
    for (url, expected) in [
        ("postgres://a,b/x", "ann@a:5432,b:5432/x"),
        ("postgres://a:1,b:2/x", "ann@a:1,b:2/x"),
        ("postgres://a:1,b/x", "ann@a:1,b:5432/x"),
        ("postgres://a,b/x?port=6000", "ann@a:6000,b:6000/x"),
        ("postgres:///x?host=a,b&port=1,2", "ann@a:1,b:2/x"),
        ("host=a,b port=1,2 dbname=x", "ann@a:1,b:2/x"),
        ("Host=a:1,b;Port=2;Database=x", "ann@a:1,b:2/x"),
        (
            "postgres://a,b/x?hostaddr=10.0.0.1,::1",
            "ann@a:5432,b:5432/x at 10.0.0.1,::1",
        ),
        ("postgres://a,[::1]:7/x", "ann@a:5432,[::1]:7/x"),
    ] {
        assert_eq!(resolve_url(url, &env).target.to_string(), expected, "{url}");
    }

    let target = resolve_url("postgres://a,b,c/x?target_session_attrs=read-write", &env).target;
    let passwords: Vec<_> = target
        .servers()
        .map(|server| Some(server.password.as_ref()?.value.reveal()))
        .collect();
    assert_eq!(passwords, [Some("of-a"), Some("of-b"), None]);

    for (url, expected) in [
        ("postgres://a,b,c/x?port=1,2", "different lengths (3 and 2)"),
        (
            "postgres://a,b/x?hostaddr=::1",
            "different lengths (2 and 1)",
        ),
        (
            "postgres://a/x?target_session_attrs=master",
            "has an invalid value",
        ),
        (
            "postgres://a/x?load_balance_hosts=yes",
            "has an invalid value",
        ),
    ] {
        let message = config_error(&with_url(url), &env);
        assert!(message.contains(expected), "{url}: {message}");
    }
}

#[test]
fn pasted_connection_strings_are_read_in_any_syntax() {
    for string in [
        "\"postgres://bob:p@s#s@db/x\"\n",
        "psql 'postgresql://bob:p%40s%23s@db/x'",
        "“postgresql://bob:p@s#s@db/x”",
        "jdbc:postgresql://db:5432/x?user=bob&password=p%40s%23s\
         &ApplicationName=a+b&reWriteBatchedInserts=true",
        "Host=db;Port=5432;Username=bob;Password=p@s#s;Database=x;SSL Mode=Prefer;\
         Maximum Pool Size=100;",
        "Server = db; User Id = bob; Pwd = \"p@s#s\"; Database = x; Timeout = 5; \
         Search Path = orders",
        "host=db user=bob password='p@s#s' dbname=x",
        "host = db user = bob password = p@s#s dbname = x sslmode=prefer",
    ] {
        let target = resolve_url(string, &empty_env()).target;
        assert_eq!(target.to_string(), "bob@db:5432/x", "{string}");
        assert_eq!(
            target.server.password.unwrap().value.reveal(),
            "p@s#s",
            "{string}"
        );
    }

    for (string, password) in [
        ("Host=db;Password=\"a;b\"\"c\"", "a;b\"c"),
        ("Host=db;Password=a b=c==", "a b=c=="),
        (r"host=db password='a b\'c'", "a b'c"),
        ("host=db password=a;b", "a;b"),
    ] {
        let actual = resolve_url(string, &empty_env())
            .target
            .server
            .password
            .unwrap();
        assert_eq!(actual.value.reveal(), password, "{string}");
    }

    let mode = |string: &str| {
        resolve_url(string, &empty_env())
            .target
            .sslmode
            .value
            .name()
    };
    assert_eq!(
        mode("Host=db;SSL Mode=Require;Trust Server Certificate=true"),
        "require"
    );
    assert_eq!(
        mode("jdbc:postgresql://db/x?ssl=true&sslmode=require"),
        "require"
    );
}

#[test]
fn the_service_file_ranks_between_the_string_and_the_variables() {
    let home = tempfile::tempdir().unwrap();
    let system_dir = home.path().join("etc");
    write_private_file(
        &home.path().join(".pg_service.conf"),
        "[other]\nhost=no\n\n# ours\n[orders]\nhost=db\nport=6000\nuser=bob\npassword=s3cret\n\
         [last]\nhost=no\n",
    );
    write_private_file(
        &system_dir.join("pg_service.conf"),
        "[billing]\nhost=billing\n[orders]\nhost=no\n",
    );

    let env = env_with_home(home.path())
        .with_var("PGSYSCONFDIR", system_dir.as_os_str())
        .with_var("PGPORT", "1");
    let with_service = |name: &str| {
        resolve(
            &ConnectionArgs::default(),
            &env.clone().with_var("PGSERVICE", name),
        )
    };
    let target = with_service("orders").unwrap().target;
    assert_eq!(target.to_string(), "bob@db:6000/bob");
    assert_eq!(
        target.server.host.origin.to_string(),
        "service orders in ~/.pg_service.conf"
    );
    assert_eq!(
        with_service("billing").unwrap().target.to_string(),
        "ann@billing:1/ann"
    );

    for string in [
        "postgres://?service=orders&dbname=x",
        "service=orders dbname=x",
    ] {
        assert_eq!(
            resolve_url(string, &env).target.to_string(),
            "bob@db:6000/x"
        );
    }

    let with_service_file = env
        .clone()
        .with_var("PGSERVICE", "orders")
        .with_var("PGSERVICEFILE", "etc/pg_service.conf");
    assert_eq!(
        resolve_url("postgres:///x", &with_service_file)
            .target
            .to_string(),
        "ann@no:1/x"
    );

    let message = config_error(
        &ConnectionArgs::default(),
        &env.clone().with_var("PGSERVICE", "gone"),
    );
    assert!(
        message.contains("unknown service `gone` (from PGSERVICE)"),
        "{message}"
    );

    for (line, expected) in [
        ("s3cret", "line 2: expected `key=value`"),
        ("s3cret=x", "line 2: unknown libpq parameter"),
        (
            "service=other",
            "line 2: a service cannot refer to another service",
        ),
    ] {
        write_private_file(&home.path().join("bad"), &format!("[bad]\n{line}\n"));
        let message = config_error(&with_url("service=bad servicefile=bad"), &env);
        assert!(message.contains(expected), "{message}");
        assert!(!message.contains("s3cret"), "{message}");
    }
}

#[test]
fn the_password_file_has_the_lowest_precedence() {
    let home = tempfile::tempdir().unwrap();
    write_private_file(
        &home.path().join(".pgpass"),
        "db:*:*:ann:from-file\nlocalhost:*:*:*:local\n",
    );

    let env = env_with_home(home.path());
    let password = |url: &str, env: &Env| {
        let password = resolve_url(url, env).target.server.password?;
        Some((
            password.value.reveal().to_owned(),
            password.origin.to_string(),
        ))
    };
    let sourced = |password: &str, origin: &str| Some((password.to_owned(), origin.to_owned()));
    assert_eq!(
        password("postgres://db", &env),
        sourced("from-file", "~/.pgpass")
    );
    assert_eq!(password("postgres://bob@db", &env), None);
    assert_eq!(
        password("postgres:///x?host=/tmp", &env),
        sourced("local", "~/.pgpass")
    );
    assert_eq!(
        password("postgres://ann:own@db", &env),
        sourced("own", "--database-url")
    );
    assert_eq!(
        password("postgres://db?password=own", &env),
        sourced("own", "--database-url")
    );

    let with_variable = env.clone().with_var("PGPASSWORD", "variable");
    assert_eq!(
        password("postgres://db", &with_variable),
        sourced("variable", "PGPASSWORD")
    );
    assert_eq!(
        password("postgres://db", &env.clone().with_var("PGPASSWORD", "")),
        sourced("from-file", "~/.pgpass")
    );

    let other = home.path().join("other");
    write_private_file(&other, "*:*:*:*:other");
    assert_eq!(
        password(
            "postgres://db",
            &env.clone().with_var("PGPASSFILE", "other")
        ),
        sourced("other", "~/other")
    );
    assert_eq!(
        password("postgres://db?passfile=other", &env),
        sourced("other", "~/other")
    );

    // A named password file does not fall back to the default one.
    assert_eq!(
        password("postgres://db", &env.with_var("PGPASSFILE", "missing")),
        None
    );
}

#[test]
fn a_password_file_that_others_may_read_is_ignored_with_a_note() {
    let home = tempfile::tempdir().unwrap();
    let path = home.path().join(".pgpass");
    write_private_file(&path, "*:*:*:*:pw");

    for mode in [0o640, 0o604, 0o620] {
        set_mode(&path, mode);
        let target = resolve_url("postgres://db", &env_with_home(home.path())).target;
        assert_eq!(target.server.password, None, "{mode:o}");
        assert_eq!(
            target.notes,
            [
                "the password file ~/.pgpass is ignored because other users can read it; \
                 run `chmod 600 ~/.pgpass`"
            ]
        );
    }
}

#[test]
fn printed_settings_never_contain_the_password() {
    let settings = resolve_url("postgres://ann:s3cret@db/x", &empty_env());
    assert!(
        !format!("{settings:?} {} {:?}", settings.target, settings.describe()).contains("s3cret")
    );

    let password = settings
        .describe()
        .into_iter()
        .find(|row| row.key == "password")
        .unwrap();
    assert_eq!(password.value.as_deref(), Some("***"));
    assert_eq!(password.origin.as_deref(), Some("--database-url"));
}

#[test]
fn strings_that_the_drivers_accept_are_accepted() {
    for (string, expected) in [
        (
            "Host=db;Username=ann;Include Failed Batched Command=true",
            "ann@db:5432/ann any prefer",
        ),
        (
            "Host=[::1]:5433, [::2];Port=6;Username=On Call;Database=my shop",
            "On Call@[::1]:5433,[::2]:6/my shop any prefer",
        ),
        (
            "Host=db;Username=ann;SSL Mode=VerifyFull",
            "ann@db:5432/ann any verify-full system",
        ),
        (
            "Host=a,b;Username=ann;Target Session Attributes=prefer-primary",
            "ann@a:5432,b:5432/ann prefer-primary prefer",
        ),
        (
            "jdbc:postgresql://db/x?user=ann&ssl=false&targetServerType=preferPrimary",
            "ann@db:5432/x prefer-primary prefer",
        ),
        (
            "jdbc:postgresql://db/x?user=ann&ssl=true",
            "ann@db:5432/x any verify-full system",
        ),
    ] {
        let target = resolve_url(string, &empty_env()).target;
        let roots = target
            .root_certificates
            .as_ref()
            .map(|roots| format!(" {}", roots.value))
            .unwrap_or_default();
        assert_eq!(
            format!(
                "{target} {} {}{roots}",
                target.wanted_server.value, target.sslmode.value
            ),
            expected
        );
    }

    let target = resolve_url(
        "Host=db;Username=ann;Search Path=Orders, public,\"My Shop\"",
        &empty_env(),
    )
    .target;
    assert_eq!(target.search_path, ["orders", "public", "My Shop"]);

    // libpq still needs a root certificate.
    assert!(
        config_error(
            &with_url("host=db user=ann sslmode=verify-full"),
            &empty_env()
        )
        .contains("needs a root certificate")
    );
}
