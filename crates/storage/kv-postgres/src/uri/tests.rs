use super::*;

fn parsed(text: &str) -> PostgresUri {
    text.parse().unwrap()
}

#[test]
fn it_reads_what_libpq_reads() {
    let uri = parsed(
        "postgresql://a%20b:p%2Fw@rd@db1,[::1]:6432/my%20lake?schema=s_1&connections=3&sslrootcert=/a%26b",
    );
    assert_eq!((&*uri.user, &*uri.database, uri.connections), ("a b", "my lake", 3));
    assert!(uri.password == Some(Password::Given("p/w@rd".into())));
    assert_eq!(uri.endpoints(), ["db1:5432", "[::1]:6432"]);
    assert_eq!(uri.tls.authorities, Some("/a&b".into()));
    assert_eq!(format!("{uri:?}"), "postgres://a b@db1:5432,[::1]:6432/my lake?schema=s_1");
    assert_eq!(parsed("postgres://braid@db").database, "braid");
    assert_eq!(parsed("postgres://u@/d?host=/run/postgresql"), parsed("postgres://u@%2Frun%2Fpostgresql/d"));
}

#[test]
fn a_server_on_another_machine_is_verified_by_default() {
    for (rest, mode) in [
        ("db/d", SslMode::VerifyFull),
        ("10.0.0.1/d", SslMode::VerifyFull),
        ("localhost/d", SslMode::Prefer),
        ("[::1]/d", SslMode::Prefer),
        ("localhost/d?sslrootcert=ca.pem", SslMode::VerifyFull),
        ("localhost/d?sslrootcert=system", SslMode::VerifyFull),
        ("db/d?sslmode=disable", SslMode::Disable),
        ("%2Frun/d", SslMode::Disable),
    ] {
        let uri = parsed(&format!("postgres://u@{rest}"));
        assert_eq!(uri.ssl_mode(&uri.servers[0]), mode, "{rest}");
    }
}

#[test]
fn an_error_names_the_cause_and_never_the_password() {
    for (rest, cause) in [
        ("db/d", "no user"),
        ("u:secret/d", "no user"),
        ("u:secret@/d", "no host"),
        ("u:a/secret@db/d", "ambiguous"),
        ("u:a@b?secret@db/d", "ambiguous"),
        ("u:secret%ff@db/d", "percent escape"),
        ("u@db:secret/d", "port"),
        ("u@db,,db/d", "host"),
        ("u@db/d?password=secret", "password-file"),
        ("u:secret@db/d?password-file=f", "remove one"),
        ("u@db/d?pool_max_conns=3", "unknown setting 'pool_max_conns'"),
        ("u@db/d?schema=a\"b", "cannot be the schema"),
        ("u@db/d?schema=a&schema=b", "twice"),
        ("u@db/d?sslmode=on", "verify-full"),
        ("u@db/d?sslmode=verify-ca", "sslrootcert=FILE"),
        ("u@db/d?sslmode=require&sslrootcert=system", "needs 'sslmode=verify-full'"),
        ("u@db/d?sslmode=disable&sslrootcert=f", "uses no certificates"),
        ("u@db/d?sslcert=f", "sslkey"),
        ("u@db/d?connections=0", "1 to 256"),
        ("u@db/d?target_session_attrs=standby", "only the primary"),
    ] {
        let error = format!("postgres://{rest}").parse::<PostgresUri>().unwrap_err().to_string();
        assert!(error.contains(cause) && !error.contains("secret"), "{rest}: {error}");
    }
}
