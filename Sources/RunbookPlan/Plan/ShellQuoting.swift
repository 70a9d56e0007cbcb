/// Quoting for sh, bash and zsh.
package enum ShellQuoting {
  /// The word, in single quotes if a shell would interpret any of it.
  package static func word(_ word: String) -> String {
    let isPlain = word.utf8.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"),
        UInt8(ascii: "."), UInt8(ascii: "/"), UInt8(ascii: ":"), UInt8(ascii: "@"),
        UInt8(ascii: "="), UInt8(ascii: ","), UInt8(ascii: "+"):
        true
      default: false
      }
    }
    // zsh replaces `=ls` with the path of `ls`; with MAGIC_EQUAL_SUBST also in `a==ls` and `a=b:=ls`.
    if isPlain, !word.isEmpty, word.first != "=", !word.contains("=="), !word.contains(":=") {
      return word
    }
    return "'" + word.escaping(["'": #"'\''"#]) + "'"
  }
}
