import FoundationEssentials
import Glibc

extension OpenSSHConfiguration {
  /// The variables that `ssh` would offer to the server: `SendEnv`, overridden by `SetEnv`.
  var sessionEnvironment: [String: String] {
    let patterns = all("sendenv")
    var variables = ProcessInfo.processInfo.environment.filter { name, _ in
      patterns.contains { fnmatch($0, name, FNM_NOESCAPE) == 0 }
    }
    for setting in all("setenv") {
      guard let equals = setting.firstIndex(of: "=") else { continue }
      variables[String(setting[..<equals])] = String(setting[equals...].dropFirst())
    }
    return variables
  }
}
