import CSQLite

/// A version of SQLite, numbered as `sqlite3_libversion_number` does.
package struct SQLiteVersion: CustomStringConvertible {
  let number: Int32

  package static var current: SQLiteVersion { SQLiteVersion(number: sqlite3_libversion_number()) }

  package var description: String {
    "\(number / 1_000_000).\(number / 1000 % 1000).\(number % 1000)"
  }

  /// 3.51.3 fixed it, with backports to 3.44.6 and 3.50.7: https://sqlite.org/wal.html#walresetbug
  package var hasWALResetBug: Bool {
    switch number {
    case 3_051_003..., 3_050_007..<3_051_000, 3_044_006..<3_045_000: false
    default: true
    }
  }
}
