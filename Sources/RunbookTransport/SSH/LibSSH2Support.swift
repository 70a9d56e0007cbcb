import CLibSSH2
import Glibc
import RunbookSystem

/// Decides before connecting whether libssh2 would treat a host as `ssh` does. Finding out by trial costs a
/// failed login, and servers lock out clients that have too many.
///
/// Each function returns what libssh2 lacks, as the end of "libssh2 can't …", or nil.
enum LibSSH2Support {
  /// An option counts as unsupported unless it is listed here, so options of future versions are safe.
  static func gap(in configuration: OpenSSHConfiguration) -> String? {
    if configuration.hasControlMaster { return "use the open ControlMaster" }
    if configuration.isOn("gssapiauthentication"), hasKerberosTicket {
      return "log in with Kerberos (GSSAPI)"
    }
    if let option = configuration.customized.subtracting(implemented).subtracting(irrelevant).min()
    {
      return "apply the option \(option)"
    }
    // Whether these are expanded depends on the version of OpenSSH.
    if configuration.all("setenv").contains(where: { $0.contains("%") || $0.contains("${") }) {
      return "expand the option setenv"
    }
    return algorithms.first { configuration.list($0.option)?.isDisjoint(with: $0.names) == true }
      .map { "use any of the \($0.option) that are allowed" }
  }

  static func gap(in known: KnownHostKeys) -> String? {
    if known.types.contains(where: isSupported) { return nil }
    if !known.authorities.isEmpty {
      return "verify the host against its certificate authority"
    }
    return known.types.min().map {
      "verify the \(HostKey(type: $0, blob: []).shortType) key recorded for the host"
    }
  }

  /// No certificates and no security keys. Not RSA: libssh2 ignores `RequiredRSASize`, and 1.10 only has SHA-1.
  static func isSupported(keyType type: String) -> Bool {
    type == "ssh-ed25519" || type.hasPrefix("ecdsa-sha2-") && !type.contains("-cert-")
  }

  private static let implemented: Set<String> = [
    "batchmode", "ciphers", "connecttimeout", "globalknownhostsfile", "hashknownhosts", "host",
    "hostkeyalgorithms", "hostkeyalias", "hostname", "identitiesonly", "identityagent",
    "identityfile",
    "kbdinteractiveauthentication", "kexalgorithms", "macs", "numberofpasswordprompts",
    "passwordauthentication", "port", "pubkeyacceptedalgorithms", "pubkeyacceptedkeytypes",
    "sendenv", "setenv",
    "stricthostkeychecking", "user", "userknownhostsfile",
  ]

  /// Options that `OpenSSHArguments` overrides, that change nothing for the session, or that matter only with a
  /// ticket, a master, an RSA key or a certificate, each of which is detected separately.
  private static let irrelevant: Set<String> = [
    "addkeystoagent", "casignaturealgorithms", "clearallforwardings", "connectionattempts",
    "controlmaster", "controlpath", "controlpersist", "dynamicforward", "escapechar",
    "exitonforwardfailure", "fingerprinthash", "forkafterauthentication", "forwardx11",
    "forwardx11timeout", "forwardx11trusted", "gssapiauthentication", "gssapidelegatecredentials",
    "gssapikexalgorithms", "localcommand", "localforward", "loglevel", "permitlocalcommand",
    "remotecommand", "remoteforward", "requesttty", "requiredrsasize", "serveralivecountmax",
    "serveraliveinterval", "sessiontype", "stdinnull", "tcpkeepalive", "updatehostkeys",
    "visualhostkey", "xauthlocation",
  ]

  private static let algorithms: [(option: String, names: [String])] = {
    guard let session = LibSSH2.makeSession() else { return [] }
    defer { libssh2_session_free(session) }
    return [
      ("kexalgorithms", LIBSSH2_METHOD_KEX), ("ciphers", LIBSSH2_METHOD_CRYPT_CS),
      ("macs", LIBSSH2_METHOD_MAC_CS), ("hostkeyalgorithms", LIBSSH2_METHOD_HOSTKEY),
    ].map { ($0, LibSSH2.algorithms($1, of: session)) }
  }()

  /// `klist` also finds tickets in the kernel's keyring and in KCM.
  private static let hasKerberosTicket: Bool =
    (try? Program.run("klist", ["-s"], seconds: 2)).map { $0.exitStatus == 0 }
    ?? (environmentVariable("KRB5CCNAME") != nil || SmallFile.exists("/tmp/krb5cc_\(getuid())"))
}
