import RunbookCore
import RunbookEngine

/// A lock file on a host, as `lock.sh` writes it.
package struct HostLock: Hashable, Sendable {
  /// The run's id and its `endMark`.
  package let holder: String
  package let name: String
  /// The run, its runbook and who started it.
  package let who: String
  /// The account that owns the file, unless that is the one that has logged in.
  package let otherAccount: String?

  private static let files: String = "/var/tmp/reprise-lock-*"

  /// Those that runs with this id hold.
  package static func all(of run: String, on host: HostInquiry) async throws(TransportError)
    -> [HostLock]
  {
    let script = """
      for file in \(files); do
        [ -f "$file" ] && [ ! -L "$file" ] || continue
        { IFS= read -r holder && IFS= read -r name && IFS= read -r who; } 2> /dev/null < "$file" || continue
        case $holder in "$reprise_holder "*[!0-9]*) continue ;; "$reprise_holder "*) ;; *) continue ;; esac
        account=-
        [ -O "$file" ] || account=$(ls -ld -- "$file" | awk '{ print $3 }')
        printf '%s\\n' "$holder" "-$name" "-$who" "$account"
      done
      """
    let probe = Exchange.Probe(
      stage: .require, index: 0, script: Exchange.Script(text: script),
      limit: Limits.checkMilliseconds)
    let reply = try await host.ask(
      Exchange(key: "locks", items: [.probe(probe)], environment: ["reprise_holder": run]))
    guard reply.end.verdict == .complete, let answer = reply.answers.last else {
      throw .unsuitable(
        "its locks can't be listed", remedy: "look at /var/tmp/reprise-lock-* there")
    }
    let lines = String(decoding: answer.text, as: UTF8.self).pieces(between: "\n")
    return stride(from: 0, to: lines.count - 3, by: 4).map { first in
      HostLock(
        holder: lines[first], name: String(lines[first + 1].dropFirst()),
        who: String(lines[first + 2].dropFirst()),
        otherAccount: lines[first + 3] == "-" ? nil : lines[first + 3])
    }
  }

  /// A script that removes this account's locks of these holders, and says which.
  package static func removal(of locks: [HostLock]) -> String {
    """
    for file in \(files); do
      [ -f "$file" ] && [ ! -L "$file" ] && [ -O "$file" ] || continue
      { IFS= read -r holder && IFS= read -r name && IFS= read -r who; } < "$file" || continue
      case $holder in \(locks.map { ShellQuoting.word($0.holder) }.withoutRepeats.joined(separator: " | ")))
        rm -f -- "$file" || exit
        printf 'freed the lock "%s" of %s\\n' "$name" "$who" ;;
      esac
    done
    """
  }
}
