/// Tells commands from sentences and from output, by their words.
enum CommandWords {
  /// Whether the line starts with a well-known program or with syntax that only a shell has.
  static func isKnown(_ line: String) -> Bool {
    guard let words = words(ofCommand: line) else { return false }
    let first: String = words[0]
    let name: String = first.split(separator: "/").last.map(String.init) ?? ""
    return programs.contains(first) || ["./", "../", "~/"].contains(where: first.hasPrefix)
      || first.has("bin/") || name.hasSuffix(".sh") || first.hasSuffix("ctl")
      || first.hasPrefix("pg_")
        && words.contains { $0.hasPrefix("-") }
      || words.count > 1 && first.has("=") && programs.contains(words[1])
  }

  /// Whether it is a command even where nothing marks it as one.
  static func isLikely(_ line: String) -> Bool {
    isKnown(line)
      || isPossible(line) && !line.words[0].has("=")
        && line.words.dropFirst().contains { word in
          word.hasPrefix("-") && word.utf8.drop { $0 == 0x2D }.first?.isLetter == true
        }
  }

  /// Whether it can be a command, as in a block that is marked as shell code.
  static func isPossible(_ line: String) -> Bool {
    guard let words = words(ofCommand: line) else { return false }
    let first: String = words[0]
    if isKnown(line) || isAssignment(first) { return true }
    guard let start = first.first,
      start.isLowercase && start.isASCII || "/$({[._\"<".contains(start)
    else { return false }
    if Prose.verbs.contains(first), !line.has(anyOf: "-/$=._'\"<") { return false }
    // Output comes in columns.
    return !TypedShell.outer(CommandList.trimmed(line)).has("   ") || line.hasSuffix("\\")
  }

  static func isAssignment(_ word: String) -> Bool {
    word.identifiers.first.map { word.hasPrefix($0 + "=") && $0.first?.isNumber == false } ?? false
  }

  /// Nil for a sentence, a label such as `error:`, or an empty line.
  private static func words(ofCommand line: String) -> [String]? {
    let code: String = QuotedCode(line).withoutComment.code
    let words: [String] = code.words
    guard let first = words.first, isAssignment(first) || !":,".contains(first.last ?? " "),
      words.dropFirst().first != "="
    else { return nil }
    if ["echo", "printf", "logger", "wall"].contains(first) { return words }
    let outer: [String] = TypedShell.outer(code).words
    let hasSyntax: Bool =
      code.has(anyOf: "|;$=") || outer.contains { $0.hasPrefix("-") && $0.count > 1 }
    let common: Int =
      Set(outer).intersection(sentenceWords).count
      + (hasSyntax ? 0 : Set(outer.dropFirst()).intersection(connectives).count)
    let endsAsSentence: Bool =
      words.count > 2 && ".:!?".contains(code.last ?? " ")
      && outer.dropFirst().allSatisfy { $0.dropLast().allSatisfy(\.isLetter) && $0.count > 1 }
    // A placeholder may be a phrase.
    if code.has("<") && code.has(">") { return words }
    return common > (hasSyntax ? 2 : 0) || endsAsSentence ? nil : words
  }

  private static let sentenceWords: Set<String> = Set(
    """
    the this that these those is are was were been you your we should must sure please it its of
    again have has not les une est dans vous
    """.words)

  /// Words of sentences that commands with options or shell syntax have too.
  private static let connectives: Set<String> = Set(
    "after and before both but can each every if necessary needed or remaining then until what when which will"
      .words)

  private static let programs: Set<String> = Set(
    """
    ansible ansible-playbook apk apt apt-get awk aws az bash blkid bundle cat cd ceph certbot chef-client
    chgrp chmod chown chronyc chroot consul cp crontab curl cut date dd df diff dig dmesg dnf docker
    docker-compose dpkg du echo env eval exit export fdisk find flux for free fsck gcloud git gpg grep gsutil
    gunzip gzip haproxy head helm hostname htop id if ip iptables java jq kill killall knife kubeadm less ln
    logout logrotate ls lsblk lsof lvextend make mariadb mkdir mkfs mongo mongodump mongosh mount mv mysql
    mysqladmin mysqldump nano nc netstat nft nginx nodetool nomad npm nslookup oc openssl perl pg_basebackup
    pg_dump pg_isready pg_restore pgbackrest pgrep ping pip pip3 pkill podman printf ps psql puppet python
    python3 reboot redis-cli resize2fs rm rmdir rpm rsync salt scp sed service set sh shutdown sleep sort
    source ss ssh ssh-keygen stat su sudo swapoff swapon sync tail tar tcpdump tee terraform test timeout
    top touch truncate ufw umount uname unset unzip uptime useradd userdel usermod vault vi vim watch wc wget
    while xargs yum zfs zpool
    """.words)
}
