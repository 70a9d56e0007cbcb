/// Translates the store's statements into PostgreSQL's dialect.
enum PostgresSQL {
  /// `?` becomes `$1`, `$2`, …; type names are mapped and reserved words quoted.
  static func translated(_ sql: String) -> String {
    var result = ""
    var word = ""
    var values = 0
    for character in sql + " " {
      if character.isLetter || character == "_" {
        word.append(character)
        continue
      }
      result += words[word] ?? word
      word = ""
      if character == "?" {
        values += 1
        result += "$\(values)"
      } else {
        result.append(character)
      }
    }
    return result
  }

  private static let words = [
    "INTEGER": "BIGINT", "BLOB": "BYTEA", "AUTOINCREMENT": "", "offset": "\"offset\"",
  ]

  /// The statements of a step of `Schema`.
  static func statements(_ step: String) -> [String] {
    step.split(separator: "\n").filter { !$0.drop { $0 == " " }.hasPrefix("--") }
      .joined(separator: "\n")
      .replacing(") STRICT, WITHOUT ROWID", with: ")").replacing(") STRICT", with: ")")
      .replacing("INTEGER PRIMARY KEY REFERENCES", with: "BIGINT PRIMARY KEY REFERENCES")
      .replacing("INTEGER PRIMARY KEY", with: "BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY")
      .split(separator: ";").map(String.init).filter { $0.contains { !$0.isWhitespace } }
  }

  /// Leases expire by the database's clock, which all machines share.
  static let now = "CAST(extract(epoch FROM clock_timestamp()) * 1000 AS BIGINT)"

  /// The columns that only PostgreSQL adds to version 1: a run's owner, and when its lease expires.
  static let leases = "ALTER TABLE head ADD COLUMN owner TEXT, ADD COLUMN lease_until BIGINT"

  /// What only PostgreSQL adds to version 3.
  static let leaseIndex: String = "CREATE INDEX head_by_owner ON head (owner) WHERE owner IS NOT NULL"
}
