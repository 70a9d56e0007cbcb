import Testing

/// One way in which people set up ssh. In all texts `DIR` is the server's directory.
///
/// The host is `db` at 127.0.0.1. The key `DIR/identity` is authorized, and is used unless a set-up names keys.
struct SSHSetup: CustomTestStringConvertible {
  var name: String
  var testDescription: String { name }
  /// Lines of ssh_config and sshd_config, separated by `; `.
  var client = ""
  var server = ""
  /// Shell code. `key NAME [OPTION…]` makes a key, `allow NAME` authorizes it; `$SECRET` is what gets typed.
  var prepare = ""
  var identities: [String] = []
  /// Options from the inventory.
  var options: [String]?
  /// What plain `ssh` is given.
  var destination = "127.0.0.1"
  /// Part of the reason for using OpenSSH; nil if libssh2 must do it.
  var fallback: String?
  /// Part of the session's description, so that an option is known to have had an effect.
  var shows = "HOME="
  var prompts = 0

  private static let agent = "IdentityAgent DIR/agent"
  private static let rsa = "key rsa -t rsa -b 1024; allow rsa; "
  private static let stranger = "IdentityFile DIR/stranger"
  private static let password = "PasswordAuthentication yes"
  private static let pam = "UsePAM yes; KbdInteractiveAuthentication yes"

  static let withKeys: [SSHSetup] = [
    .init(name: "one key"),
    .init(
      name: "the inventory's ProxyJump", client: "Host gate; HostName 127.0.0.1",
      options: ["proxyjump=gate"], fallback: "ProxyJump"),
    .init(
      name: "the inventory's option over a block", client: "Host db; SetEnv A=name",
      server: "AcceptEnv A", options: ["setenv=A=inventory"], shows: "A=inventory"),
    .init(
      name: "a master opened by DNS name",
      client: "ControlPath DIR/master-%h; Host db; HostName localhost",
      prepare: "ssh -F config -o StrictHostKeyChecking=accept-new -4fNM db; : >authorized_keys",
      destination: "db", fallback: "ControlMaster"),
    .init(
      name: "the master of a namesake elsewhere",
      client: "Host db; HostName 127.0.0.2; ControlPath DIR/master",
      server: "ListenAddress 127.0.0.2",
      prepare: "ssh -F config -o StrictHostKeyChecking=accept-new -fNM db"),
    .init(
      name: "Debian's stock configuration",
      client: "SendEnv LANG LC_*; HashKnownHosts yes; GSSAPIAuthentication yes",
      server: "AcceptEnv LANG LC_*", shows: "LC_PARITY=sent"),
    .init(
      name: "SetEnv", client: "SetEnv A=\"b c=d\" EMPTY=", server: "AcceptEnv *", shows: "A=b c=d"),
    .init(
      name: "SetEnv over SendEnv", client: "SendEnv LC_*; SetEnv LC_PARITY=set",
      server: "AcceptEnv *", shows: "LC_PARITY=set"),
    .init(name: "SendEnv withdrawn", client: "SendEnv LC_*; SendEnv -LC_*", server: "AcceptEnv *"),
    .init(
      name: "variables that the server rejects", client: "SetEnv A=1 B=2 C=3",
      server: "AcceptEnv B", shows: "B=2"),
    .init(
      name: "ForwardAgent", client: agent + "; ForwardAgent yes", prepare: "ssh-add identity",
      fallback: "forwardagent", shows: "(ED25519)"),
    .init(
      name: "an open ControlMaster is the only way in", client: "ControlPath DIR/master-%h",
      prepare: "ssh -F config -fNM 127.0.0.1; : >authorized_keys", fallback: "ControlMaster"),
    .init(
      name: "a ControlPath without a master",
      client: "ControlMaster auto; ControlPath DIR/master-%p"),
    .init(
      name: "a block for the name",
      client: "Host db; HostName 127.0.0.1; IdentityFile DIR/identity; SetEnv A=name",
      server: "AcceptEnv A", destination: "db", shows: "A=name"),
    .init(
      name: "a block for the address", client: "Host 127.0.0.*; SetEnv A=address",
      server: "AcceptEnv A", shows: "A=address"),
    .init(
      name: "blocks for both",
      client:
        "Host db; Compression yes; Host 127.0.0.1; IdentityFile \"DIR/my key\"; SetEnv A=\"b c\" D=e",
      server: "AcceptEnv *", prepare: "cp identity 'my key'", fallback: "compression",
      shows: "A=b c"),
    .init(
      name: "Include and Match", client: "Include DIR/more", server: "AcceptEnv A",
      prepare: "printf 'Match host 127.*\\nSetEnv A=match\\n' >more", shows: "A=match"),
    .init(
      name: "ProxyJump for the name", client: "Host db; HostName 127.0.0.1; ProxyJump 127.0.0.1",
      destination: "db", fallback: "ProxyJump"),
    .init(
      name: "BindAddress", client: "BindAddress 127.0.0.9", fallback: "bindaddress",
      shows: "from 127.0.0.9"),
    .init(
      name: "RSA beside an unauthorized key", client: "IdentityFile DIR/rsa; " + stranger,
      prepare: rsa + "key stranger", fallback: "RSA"),
    .init(
      name: "RSA in the agent", client: agent + "; " + stranger,
      prepare: rsa + "key stranger; ssh-add rsa", fallback: "RSA"),
    .init(
      name: "RSA as PKCS#8, and a server that takes SHA-1", client: "IdentityFile DIR/rsa",
      server: "PubkeyAcceptedKeyTypes +ssh-rsa",
      prepare: "key rsa -t rsa -b 1024 -m PKCS8; allow rsa; rm rsa.pub", fallback: "RSA"),
    .init(
      name: "IdentitiesOnly hides the agent's RSA key", client: agent + "; IdentitiesOnly yes",
      prepare: rsa + "ssh-add rsa"),
    .init(
      name: "the agent's key before an unauthorized file", client: agent + "; " + stranger,
      server: "MaxAuthTries 1", prepare: "key stranger; ssh-add identity"),
    .init(
      name: "a forbidden key type",
      client: "PubkeyAcceptedKeyTypes ecdsa*; IdentityFile DIR/identity; IdentityFile DIR/ec",
      prepare: "key ec -t ecdsa; allow ec", shows: "publickey ecdsa"),
    .init(name: "-i beside IdentityFile", prepare: "key stranger", identities: ["DIR/stranger"]),
    .init(
      name: "two keys required", client: "IdentityFile DIR/identity; IdentityFile DIR/second",
      server: "AuthenticationMethods publickey,publickey", prepare: "key second; allow second"),
    .init(
      name: "a user certificate", client: stranger, server: "TrustedUserCAKeys DIR/identity.pub",
      prepare: "key stranger; ssh-keygen -s identity -I me -n $(id -un) stranger.pub",
      fallback: "certificate"),
    .init(
      name: "HostKeyAlias", client: "HostKeyAlias alias",
      prepare: "sed -i 's/^[^ ]*/alias/' known_hosts"),
    .init(
      name: "a MAC that libssh2 lacks", client: "MACs umac-128-etm@openssh.com", fallback: "macs"),
    .init(
      name: "a passphrase", prepare: "ssh-keygen -p -N $SECRET -f identity", fallback: "passphrase",
      prompts: 1),
  ]

  static let withPasswords: [SSHSetup] = [false, true].flatMap { isOpenSSH in
    [
      ("a password after a refused key", password, ": >authorized_keys"),
      ("a password only", password + "; PubkeyAuthentication no", ""),
      ("a password through PAM", pam, ": >authorized_keys"),
      (
        "a key and a second factor", pam + "; AuthenticationMethods publickey,keyboard-interactive",
        ""
      ),
    ].map { (name: String, server: String, prepare: String) in
      SSHSetup(
        name: name + (isOpenSSH ? ", OpenSSH" : ""), client: isOpenSSH ? "Compression yes" : "",
        server: server, prepare: prepare, fallback: isOpenSSH ? "compression" : nil, prompts: 1)
    }
  }
}
