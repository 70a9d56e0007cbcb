import Testing

@testable import RunbookCore
@testable import RunbookStore

/// What is made of a server's words, and what is told of its address.
@Suite struct PostgresWordsTests {
  @Test(arguments: [
    "sorry, too many clients already", "the database system is starting up",
    "remaining connection slots are reserved", "server login has been failing, try again later",
  ])
  func whatMayPassIsWaitedFor(_ words: String) {
    #expect(PostgresError(connecting: "connection to server failed: FATAL:  " + words).isTransient)
  }

  @Test(arguments: [
    #"password authentication failed for user "ada""#, #"database "runs" does not exist"#,
    #"no pg_hba.conf entry for host "10.0.0.1", user "ada""#,
  ])
  func whatNoWaitingMendsIsToldAtOnce(_ words: String) {
    let text = "connection to server failed: FATAL:  " + words
    #expect(!PostgresError(connecting: text).isTransient)
    // One of several servers may still come.
    let starting = "; connection to server failed: FATAL:  the database system is starting up"
    #expect(PostgresError(connecting: text + starting).isTransient)
  }

  @Test(arguments: [
    ("postgres://ada:secret@db/runs?sslmode=require", "postgres://ada@db/runs?sslmode=require"),
    (
      "postgres://db/runs?user=a@b&password=se@c&r=et&sslmode=verify-full&sslpassword=secret",
      "postgres://db/runs?user=a@b&sslmode=verify-full"
    ),
    ("postgres://ada:se/c?ret@db/runs?port=1", "postgres://db/runs?port=1"),
    ("postgres://db?password=se@cret", "postgres://db"),
    ("postgres:///runs?host=/run/postgresql", "postgres:///runs?host=/run/postgresql"),
    ("host=db password='se cret'", "host=db"),
    ("postgres://ada:se?cret@db-1,db-2/runs", "postgres://ada@db-1,db-2/runs"),
    ("postgres://ada:x@secret@db/runs", "postgres://ada@db/runs"),
    ("postgres://ada:x/secret@db/runs", "postgres://db/runs"),
    ("postgres://db/runs?password=secret", "postgres://db/runs"),
    ("postgress://ada:secret@db/runs", "postgress://ada@db/runs"),
    ("/var/lib/a@b?c", "/var/lib/a@b?c"),
  ])
  func noPasswordIsShown(_ address: String, _ shown: String) {
    #expect(PostgresAddress.shown(address) == shown)
  }

  @Test func theServersAreKnownBehindAnyPassword() {
    let address = PostgresAddress("postgres://ada:se?cret@db-1:5433,[::1]:5432/runs")
    #expect(address?.hosts == ["db-1", "::1"])
  }
}
