//! What the chunks of an operation rely on: the digests of their items, and whether other sessions
//! are active.

use std::time::Duration;

use sqlx::postgres::PgConnection;
use sqlx::{Connection, Executor};
use whizbang::testing::instances;
use whizbang::testing::server::{ListenMode, LocalServer, ServerSpec};

use crate::approvals::open_store;
use crate::support::database::TestDatabase;

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn a_digest_covers_the_whole_item(db: TestDatabase) {
    db.execute(
        r#"INSERT INTO whizbang_operator.operations
               (operation_id, action, service, state, actor, os_user, host, reason, tool_version,
                era)
           VALUES ('00000000-0000-4000-8000-000000000001', 'replay', 's', 'running', 'a', 'a', 'a',
                   'r', 'v', 'C')"#,
    )
    .await;

    db.execute(
        r#"INSERT INTO whizbang_operator.items
               (operation_id, ordinal, named, source_table, message_id, dead_letter_id, stream_id,
                result, code, message, before, after, chunk)
           SELECT '00000000-0000-4000-8000-000000000001', row_number() OVER (), named, text, id, id,
                  id, result, text, text, image, image, chunk
           FROM unnest(ARRAY['', E'"quoted" \\ \n\t\x01 ä 💥', 'null']) AS named,
                unnest(ARRAY[NULL, '', E'tab\t "\\"']) AS text,
                unnest(ARRAY[NULL, gen_random_uuid()]) AS id,
                unnest(ARRAY['done', 'pending']) AS result,
                unnest(ARRAY[NULL, 'null', '{}', '{"b": [1.50, "\u00e4\n"], "a": null}']::jsonb[])
                  AS image,
                unnest(ARRAY[NULL, 0, -7]) AS chunk"#,
    )
    .await;

    // The digest as migration 2 defines it. Records written then must still verify after later
    // migrations.
    let matching: i64 = db
        .scalar(
            "SELECT count(*) FROM unnest(ARRAY[NULL, 0, -7]) AS chunk (number)
             WHERE whizbang_operator.items_digest('00000000-0000-4000-8000-000000000001',
               chunk.number) = (
                 SELECT encode(sha256(convert_to(string_agg(
                     encode(sha256(convert_to((to_jsonb(i) - 'chunk')::text, 'UTF8')), 'hex'), ''
                       ORDER BY i.ordinal
                 ), 'UTF8')), 'hex')
                 FROM whizbang_operator.items AS i WHERE i.chunk IS NOT DISTINCT
                   FROM chunk.number)",
        )
        .await;

    assert_eq!(matching, 3);
}

/// Uses a private server, because all active sessions on a server are counted.
#[suite::test(quick)]
async fn active_sessions_are_distinguished_from_idle_ones() {
    let folder = tempfile::tempdir().unwrap();
    let spec = ServerSpec {
        dir: folder.path().to_path_buf(),
        listen: ListenMode::SocketOnly,
        settings: Vec::new(),
        is_durable: false,
    };
    let server = LocalServer::start(&spec).unwrap().stop_when_dropped();
    let mut ours = open_store(&server.url("postgres"));
    let day = Duration::from_secs(86_400);
    let mut others_work = async |lately| {
        ours.read_without_service(async |tx| instances::others_are_active(tx, lately).await)
            .await
            .unwrap()
    };
    assert!(!others_work(day).await, "nobody but us is there");

    let mut other = PgConnection::connect(&server.url("template1"))
        .await
        .unwrap();
    other.execute("SELECT 1").await.unwrap();
    assert!(others_work(day).await);
    assert!(!others_work(Duration::ZERO).await, "it is only connected");
}
