//! The search for a .NET service's connection string.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;
use serde_json::json;

use super::{config_error, env_with_home, error_text, with_profile, write_config};
use crate::error::Result;
use crate::settings::connection_string::ConnectionString;
use crate::settings::{
    ConnectionSearch, DiscoveredConnection, Env, NewProfile, Origin, ParameterOverrides, resolve,
};

/// An entry of `layouts.toml`, which describes the fields.
#[derive(Deserialize)]
struct ServiceLayout {
    files: BTreeMap<String, String>,
    #[serde(default)]
    encodings: BTreeMap<String, String>,
    #[serde(default)]
    variables: BTreeMap<String, String>,
    environment: Option<String>,
    stops: Option<String>,
}

fn write_file(path: &Path, bytes: impl AsRef<[u8]>) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, bytes).unwrap();
}

/// Encodes text as Python does under these names.
fn encode(text: &str, encoding: &str) -> Vec<u8> {
    let marked = format!("\u{feff}{text}");
    let utf16 = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    match encoding {
        "utf-8" => text.into(),
        "utf-8-sig" => marked.into(),
        "utf-16" => utf16(&marked),
        "utf-16-le" => utf16(text),
        "utf-32" => marked
            .chars()
            .flat_map(|c| u32::from(c).to_le_bytes())
            .collect(),
        "latin-1" => text.chars().map(|c| u8::try_from(c).unwrap()).collect(),
        other => panic!("unknown encoding {other}"),
    }
}

fn settings_with(string: &str) -> String {
    json!({"ConnectionStrings": {"orders": string}}).to_string()
}

fn choose(path: &Path, environment: Option<&str>, env: &Env) -> Result<DiscoveredConnection> {
    let search = ConnectionSearch {
        path,
        environment,
        name: None,
        overrides: &ParameterOverrides::default(),
    };
    search.run(env)?.choose()
}

fn new_profile(connection: DiscoveredConnection) -> NewProfile {
    NewProfile {
        name: "p".to_owned(),
        connection,
        overrides: ParameterOverrides::default(),
        user: None,
        password_command: None,
        schema: None,
        environment: None,
    }
}

/// Saves a profile, and returns the database that it leads to.
fn saved_database(connection: DiscoveredConnection, env: &Env) -> String {
    let config = new_profile(connection).render_updated_config(env).unwrap();
    write_file(&config.path, config.text);

    let settings = resolve(&with_profile("p"), env).unwrap();
    std::fs::remove_file(config.path).unwrap();
    settings.target.database.value
}

#[test]
fn the_choice_is_that_of_dotnet_or_an_error_says_why_there_is_none() {
    let layouts = include_str!("../../../tests/fixtures/dotnet/layouts.toml");
    let layouts: BTreeMap<String, ServiceLayout> = toml::from_str(layouts).unwrap();
    let answers = include_str!("../../../tests/fixtures/dotnet/answers.json");
    let answers: BTreeMap<String, Option<String>> = serde_json::from_str(answers).unwrap();
    assert!(layouts.keys().eq(answers.keys()));

    let mut mismatches = Vec::new();
    for (name, layout) in layouts {
        let home = tempfile::tempdir().unwrap();
        let service = home.path().join("solution/service");
        std::fs::create_dir_all(&service).unwrap();
        for (file, text) in &layout.files {
            let in_home = file.strip_prefix("~/").map(|file| home.path().join(file));
            let encoding = layout.encodings.get(file).map_or("utf-8", String::as_str);
            write_file(
                &in_home.unwrap_or(service.join(file)),
                encode(text, encoding),
            );
        }
        let variables = layout.variables.iter();
        let env = variables.fold(env_with_home(home.path()), |env, (name, value)| {
            env.with_var(name, value)
        });

        let result = choose(&service, layout.environment.as_deref(), &env)
            .map(|connection| saved_database(connection, &env))
            .map_err(|error| error_text(&error));
        let answer = answers[&name].as_deref().unwrap_or_default();
        let is_right = match (&result, &layout.stops) {
            (Err(error), Some(expected)) => error.contains(expected),
            (Ok(database), None) => ConnectionString::parse(answer, &Origin::Default)
                .is_ok_and(|string| string.get("dbname") == Some(database)),
            _ => false,
        };
        if !is_right {
            mismatches.push(format!("{name}: {result:?}, but .NET has {answer:?}"));
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

#[test]
fn a_solution_is_searched_for_services_but_not_for_tests_or_build_output() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let write = |file: &str, text: &str| write_file(&home.path().join(file), text);

    let service = settings_with("Host=db;Database=orders");
    write("src/Services/Orders/Orders.Api/appsettings.json", &service);
    write("src/Services/Orders/Orders.Api/Api.csproj", "<Project/>");
    write(
        "src/Worker/appsettings.json",
        &settings_with("Server=DB;Port=5432;Database=orders"),
    );

    for dir in [
        "tests/Integration",
        "src/Orders.UnitTests",
        "src/Checks",
        "src/Worker/bin/Debug",
        "src/Services/Orders/Orders.Api/Samples",
    ] {
        let other = settings_with("Host=db;Database=other");
        write(&format!("{dir}/appsettings.json"), &other);
    }
    let test_project = r#"<Project><PackageReference Include="xunit.v3"/></Project>"#;
    write("src/Checks/Checks.csproj", test_project);

    let database =
        |path: &str| saved_database(choose(&home.path().join(path), None, &env).unwrap(), &env);
    assert_eq!(database("."), "orders");
    assert_eq!(database("src/Checks/Checks.csproj"), "other");
}

#[test]
fn strings_for_other_products_are_neither_offered_nor_mentioned() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let settings = json!({"ConnectionStrings": {
        "orders": "Server=db;Database=orders;User Id=app",
        "a": "Server=sql;Database=a;User Id=sa;Password=x;TrustServerCertificate=True",
        "b": "Server=tcp:x.database.windows.net,1433;Database=b;User ID=app",
        "c": r"Server=(localdb)\mssqllocaldb;Database=c;Trusted_Connection=True",
        "d": "Server=my;Port=3306;Database=d;Uid=app;Pwd=x",
        "e": "Server=my;Database=e;Uid=root;Pwd=x",
        "f": "localhost:6379,abortConnect=false",
        "g": "amqp://guest:guest@localhost",
        "h": "host=rabbit;virtualHost=/;username=guest",
        "i": "Endpoint=sb://x.servicebus.windows.net/;SharedAccessKey=y",
        "j": "Data Source=app.db",
        "redis": "#{Redis}#",
    }});
    write_file(&home.path().join("appsettings.json"), settings.to_string());

    let search = ConnectionSearch {
        path: home.path(),
        environment: None,
        name: None,
        overrides: &ParameterOverrides::default(),
    };
    let discovery = search.run(&env).unwrap();
    let connection = discovery.choose().unwrap();
    assert_eq!(connection.name, "orders");
    assert_eq!(discovery.notes(&connection), [""; 0]);
}

#[test]
fn a_remote_host_is_production_whichever_file_names_it() {
    for (file, host, expected) in [
        ("appsettings.json", "db.example", true),
        ("appsettings.Staging.json", "db.example", true),
        ("appsettings.Development.json", "localhost,db.example", true),
        ("appsettings.Production.json", "localhost", true),
        ("appsettings.json", "127.0.0.1", false),
        ("appsettings.Development.json", "localhost", false),
    ] {
        let home = tempfile::tempdir().unwrap();
        let string = format!("Host={host};Database=orders");
        write_file(&home.path().join(file), settings_with(&string));

        let connection = choose(home.path(), None, &env_with_home(home.path())).unwrap();
        assert_eq!(connection.looks_like_production, expected, "{file} {host}");
    }
}

#[test]
fn a_named_env_file_or_mounted_secret_is_read_again_for_each_command() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let path = |name: &str| home.path().join(name);

    let dotenv = "# local\nexport ConnectionStrings__orders=\"Host=db;Database=a b\" # main\nX=1";
    write_file(&path(".env"), dotenv);
    assert_eq!(
        saved_database(choose(&path(".env"), None, &env).unwrap(), &env),
        "a b"
    );

    // Kubernetes links each key to a folder, which it replaces when the Secret changes.
    let key = "secret/ConnectionStrings__orders";
    write_file(&path("secret/..1/key"), "Host=db;Database=old\n");
    write_file(&path("secret/..2/key"), "Host=db;Database=new\n");
    std::os::unix::fs::symlink("..1/key", path(key)).unwrap();
    let found = ["secret", key].map(|name| choose(&path(name), None, &env).unwrap());

    std::fs::remove_file(path(key)).unwrap();
    std::os::unix::fs::symlink("..2/key", path(key)).unwrap();
    for connection in found {
        assert_eq!(connection.name, "orders");
        assert_eq!(saved_database(connection, &env), "new");
    }
}

#[test]
fn a_service_without_a_string_does_not_get_that_of_another_service() {
    let home = tempfile::tempdir().unwrap();
    let write =
        |file: &str, string: &str| write_file(&home.path().join(file), settings_with(string));
    write("Orders/appsettings.json", "");
    write("Billing/appsettings.json", "Host=db;Database=billing");

    let error = choose(home.path(), None, &env_with_home(home.path())).unwrap_err();
    assert!(error_text(&error).contains("found several connection strings"));

    let renamed = json!({"ConnectionStrings": {"other": ""}}).to_string();
    write_file(&home.path().join("Orders/appsettings.json"), renamed);
    assert!(choose(home.path(), None, &env_with_home(home.path())).is_err());
}

#[test]
fn a_misspelled_environment_does_not_get_the_base_string() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let base = home.path().join("appsettings.json");
    let overlay = home.path().join("appsettings.Production-EU.json");
    write_file(&base, settings_with("Host=localhost;Database=dev"));
    write_file(&overlay, settings_with("Host=db;Database=eu"));

    for environment in ["production", "production-ue"] {
        let error = choose(home.path(), Some(environment), &env).unwrap_err();
        assert!(error_text(&error).contains("Production-EU has"));
        assert!(choose(&base, Some(environment), &env).is_ok());
    }
    assert!(choose(home.path(), Some("development"), &env).is_ok());

    std::fs::rename(overlay, home.path().join("appsettings.Development.json")).unwrap();
    assert!(choose(home.path(), Some("prodution"), &env).is_err());
    assert!(choose(home.path(), Some("production"), &env).is_ok());
}

#[test]
fn an_env_file_belongs_to_the_environment_in_its_name() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());

    for (name, is_production) in [
        (".env.production", true),
        ("prod.env", true),
        (".env.local", false),
    ] {
        let path = home.path().join(name);
        write_file(&path, "ConnectionStrings__orders=Host=localhost;Database=a");

        let connection = choose(&path, None, &env).unwrap();
        assert_eq!(connection.looks_like_production, is_production, "{name}");
        assert_eq!(
            choose(&path, Some("development"), &env).is_err(),
            is_production,
            "{name}"
        );
    }
}

#[test]
fn overrides_from_flags_have_no_password_and_no_relative_path() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let saved_value = |name: &str, value: &str| {
        let overrides = ParameterOverrides::from_flags(&[(name.into(), value.into())], &env);
        Some(overrides.ok()?.iter().next()?.1.to_owned())
    };

    assert_eq!(saved_value("Password", "hunter2"), None);
    assert_eq!(saved_value("pwd", "hunter2"), None);
    assert_eq!(saved_value("Password", "").unwrap(), "");
    assert_eq!(saved_value("sslrootcert", "system").unwrap(), "system");
    assert_eq!(
        Path::new(&saved_value("Root Certificate", "ca.pem").unwrap()),
        env.absolute_path(Path::new("ca.pem"))
    );
}

#[test]
fn under_aspire_the_error_says_where_the_string_is() {
    let home = tempfile::tempdir().unwrap();
    let app_host = r#"<Project Sdk="Aspire.AppHost.Sdk/13.0.0"/>"#;
    write_file(&home.path().join("AppHost/AppHost.csproj"), app_host);

    let error = choose(home.path(), None, &env_with_home(home.path())).unwrap_err();
    assert!(error_text(&error).contains("Aspire dashboard"));
}

#[test]
fn a_relative_certificate_is_found_in_the_services_folder() {
    let home = tempfile::tempdir().unwrap();
    let service = home.path().canonicalize().unwrap().join("service");
    let certificate = service.join("certs/ca.pem");
    write_file(&certificate, "-----BEGIN CERTIFICATE-----");

    let string = r"Host=db;SSL Mode=VerifyFull;Root Certificate=certs\ca.pem";
    write_file(&service.join("appsettings.json"), settings_with(string));

    let from_file = env_with_home(home.path());
    let from_variable = from_file
        .clone()
        .with_var("ConnectionStrings__orders", string);
    for env in [from_file, from_variable] {
        let profile = new_profile(choose(&service, None, &env).unwrap());
        let target = profile.resolve_target(&env).unwrap();
        assert_eq!(target.root_file(), Some(certificate.as_path()));
    }
}

#[test]
fn a_profile_overrides_or_removes_parameters_under_any_of_their_names() {
    let home = tempfile::tempdir().unwrap();
    let string = "Host=db;Database=a;Check Certificate Revocation=true;Channel Binding=Require";
    let env = env_with_home(home.path()).with_var("DB", string);
    let write_profile = |parameters: &str| {
        let profile = "[profile.p]\nurl_from = { env = 'DB' }";
        write_config(
            home.path(),
            &format!("{profile}\nparameters = {{ {parameters} }}"),
        );
    };

    write_profile("");
    assert!(config_error(&with_profile("p"), &env).contains("the profile's `parameters`"));
    write_profile("CheckCertificateRevocation = '', Hots = 'x'");
    assert!(config_error(&with_profile("p"), &env).contains("`Hots` can't be set"));

    write_profile("CheckCertificateRevocation = '', channel_binding = '', Server = 'tunnel'");
    let target = resolve(&with_profile("p"), &env).unwrap().target;
    assert_eq!(target.to_string(), "ann@tunnel:5432/a");
}

#[test]
fn a_string_in_another_setting_is_used_if_there_is_no_other() {
    let home = tempfile::tempdir().unwrap();
    let service = home.path().join("Orders");
    let write_setting = |file: &str, value: &str| {
        let settings = json!({
            "ConnectionStrings": {"cache": "localhost:6379"},
            "Logging": {"Level": "Warning"},
            "Database": {"Main": value},
        });
        write_file(&service.join(file), settings.to_string());
    };
    let env = env_with_home(home.path()).with_var("DATABASE_URL", "postgres://db/unrelated");
    let chosen = |env: &Env| saved_database(choose(&service, None, env).unwrap(), env);

    write_setting("appsettings.json", "");
    write_setting(
        "appsettings.Development.json",
        "Host=localhost;Database=dev",
    );
    let error = choose(&service, None, &env).unwrap_err();
    assert!(error_text(&error).contains("is empty"), "{error}");

    write_setting("appsettings.json", "Host=db;Database=base");
    assert_eq!(chosen(&env), "base");
    let connection = choose(&service, None, &env).unwrap();
    assert_eq!(connection.profile_name(), "orders");

    let overridden = env.clone().with_var("Database__Main", "Host=db;Database=v");
    assert_eq!(chosen(&overridden), "v");

    write_setting("appsettings.Production.json", "");
    let error = choose(&service, None, &env).unwrap_err();
    assert!(
        error_text(&error).contains("`Database__Main=..`"),
        "{error}"
    );

    write_file(
        &service.join("appsettings.Production.json"),
        settings_with("Host=db;Database=declared"),
    );
    assert_eq!(chosen(&env), "declared");

    for (key, database) in [
        ("database:main", "base"),
        ("Database__Main", "base"),
        ("ConnectionStrings:orders", "declared"),
    ] {
        let search = ConnectionSearch {
            path: &service,
            environment: None,
            name: Some(key),
            overrides: &ParameterOverrides::default(),
        };
        let connection = search.run(&env).unwrap().choose().unwrap();
        assert_eq!(saved_database(connection, &env), database);
    }
}

#[test]
fn the_advice_for_an_aspire_service_can_be_followed() {
    let home = tempfile::tempdir().unwrap();
    let env = env_with_home(home.path());
    let service = home.path().join("Chat");
    let project = r#"<Project><ProjectReference Include="../Chat.ServiceDefaults"/></Project>"#;
    write_file(&service.join("Chat.csproj"), project);

    let error = error_text(&choose(&service, None, &env).unwrap_err());
    assert!(
        error.contains("Aspire dashboard into a .env file"),
        "{error}"
    );

    let file = service.join(".env");
    for key in ["ConnectionStrings__chat-db", "ConnectionStrings:chat-db"] {
        write_file(&file, format!("{key}=Host=localhost;Database=chat"));
        let connection = choose(&file, None, &env).unwrap();
        assert_eq!(saved_database(connection, &env), "chat");
    }
}
