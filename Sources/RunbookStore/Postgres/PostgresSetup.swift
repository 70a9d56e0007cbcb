import RunbookCore
import RunbookEngine

/// Recognizes mistakes in the set-up of a database, and knows the remedy for each.
///
/// libpq has no error codes for a failed connection, so its message is all there is to go by.
enum PostgresSetup {
  /// Reinterprets an error from opening the store. Once the store has worked, the same error is an outage to
  /// wait for, or real damage.
  static func diagnose(opening error: JournalError) -> JournalError {
    switch error {
    case .away(let place, let reason):
      remedy(for: reason).map { .misconfigured(place: place, reason: reason, remedy: $0) } ?? error
    case .damaged(let place, let detail):
      .misconfigured(
        place: place, reason: "the schema `reprise` contains other tables (\(detail))",
        remedy: "move them to another schema, or use another database")
    default: error
    }
  }

  static func mistake(_ reason: String, at place: String) -> JournalError {
    .misconfigured(
      place: place, reason: reason,
      remedy: remedy(for: reason) ?? "test the same address with `psql`")
  }

  private static func remedy(for reason: String) -> String? {
    remedies.first { $0.signs.contains { reason.contains($0) } }?.remedy
  }

  private static let remedies: [(signs: [String], remedy: String)] = [
    (
      [
        "query parameter", " value: \"", "invalid integer value", "invalid port number",
        "could not match",
      ],
      "correct it in the address or in the PG… variable"
    ),
    (
      ["invalid URI"],
      "percent-encode special characters (% is %25, @ is %40, / is %2F), or put the password in ~/.pgpass"
    ),
    (["could not translate host name"], "check the host name, and this machine's DNS"),
    (["definition of service", "service file"], "define the service in ~/.pg_service.conf"),
    (["pg_hba.conf"], "allow this machine and role in the server's pg_hba.conf, and reload it"),
    (["does not support SSL"], "enable `ssl` on the server, or change `sslmode`"),
    (
      ["certificate", "private key file"],
      "check `sslrootcert`, `sslcert` and `sslkey`, and use the host name in the server's certificate"
    ),
    (["channel binding"], "use TLS with SCRAM authentication, or change `channel_binding`"),
    (
      ["password", "authentication failed"],
      "check the role's name, and put its password in ~/.pgpass (mode 0600)"
    ),
    (["not permitted to log in"], "ALTER ROLE … LOGIN"),
    (["CONNECT privilege"], "GRANT CONNECT ON DATABASE … TO the role"),
    (
      ["permission denied for database"],
      "have the database's owner run CREATE SCHEMA reprise AUTHORIZATION the role"
    ),
    (
      ["permission denied for", "must be owner"],
      "use the role that owns the schema `reprise` and its tables, or a member of that role"
    ),
    (["role \"", "no such user"], "check the role's name, or CREATE ROLE … LOGIN"),
    (["database \"", "no such database"], "check the database's name, or CREATE DATABASE"),
    (["encoding"], "use a database with ENCODING 'UTF8'"),
    (["statement pooling"], "set PgBouncer's pool_mode to transaction or session"),
    (["unsupported startup parameter"], "remove it from the address: PgBouncer rejects it"),
    (
      ["invalid response to", "wrong version number", "expected authentication request"],
      "check the port: the service on it is not PostgreSQL"
    ),
    (
      ["read-only"],
      "name the primary, or all servers (postgres://db-1,db-2/…); check default_transaction_read_only"
    ),
  ]
}
