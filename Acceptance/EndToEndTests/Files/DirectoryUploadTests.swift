import Glibc
import Testing

@testable import Harness

@Suite("Uploading a directory")
struct DirectoryUploadTests {
  private static let step = #"step put { upload "../new/" to "HERE/live/" }"#
  private static let describe =
    #"describe() { (cd "$1"; find . -exec stat -c '%N %F %a %u:%g' {} + | sort; getfattr -hRPd . ); }"#

  @Test func linksAndOddNamesArriveAndAreUndone() async throws {
    try await Workplace().expect(
      Self.step,
      #"""
      \#(Self.describe)
      contents() { (cd "$1"; find . -exec stat -c '%N %F' {} + | sort; find . -type f -exec sha256sum {} + | sort); }
      mkdir -p new/v2 live/v1; seq 250 | while read -r n; do echo "$n" > "new/v2/$n"; done
      for name in app-a950ca172f2a.js app-1e12347e8df0.js '-a\b' "it's *"; do echo new > "new/$name"; echo old > "live/$name"; done
      head -c 2500000 /dev/urandom > new/large
      ln -s v2/ new/current; ln -s v1 live/current; ln -s /nowhere new/broken; ln -s large new/was; echo file > live/was
      setfattr -n user.origin -v here 'live/-a\b'; before=$(contents live; describe live)
      ends 0 run work; mkdir new/v1; [ "$(contents live)" = "$(contents new)" ]; getfattr -n user.origin 'live/-a\b'
      ends 0 rollback work --yes; [ "$(contents live; describe live)" = "$before" ]; [ ! -e "$kept" ]
      """#)
  }

  @Test(arguments: ["/usr/bin/awk", "busybox awk"]) func smallFilesKeepEveryByte(awk: String)
    async throws
  {
    try await Workplace().expect(
      Self.step,
      #"""
      mkdir -p new/more bin; printf '#!/bin/sh\nexec \#(awk) "$@"\n' > bin/awk; chmod +x bin/awk
      for n in $(seq 0 12); do head -c $((n * 700)) /bin/sh > "new/$n"; seq "$n" > "new/more/$n"; done
      printf '\n\n' > new/lines; printf 'no end' > 'new/a=b'; : > new/z; : > new/more/z
      (PATH=$PWD/bin:$PATH "$reprise" run work); diff -r new live
      """#)
  }

  @Test func onlyWhatDiffersIsPlannedAndSent() async throws {
    try await Workplace().expect(
      Self.step,
      #"""
      mkdir -p new/sub bin; head -c 3000000 /dev/urandom > new/large; echo old > new/sub/conf; cp -a new live
      ends 0 plan work; grep 'up to date' said; ends 0 run work; grep 'put .*unchanged' said
      echo new > new/sub/conf; ln -s large new/link; ends 0 plan work
      grep 'changed: sub/conf' said; grep -e '-old' said; grep '+new' said; grep 'new: link -> large' said
      printf '#!/bin/sh\nstat -L -c %%s /dev/stdin >> %s/sizes; exec /bin/cat "$@"\n' "$PWD" > bin/cat; chmod +x bin/cat
      (PATH=$PWD/bin:$PATH "$reprise" run work); diff -r new live; [ "$(sort -n sizes | tail -n 1)" -lt 1000 ]
      """#)
  }

  @Test func aLinkOnTheHostIsWrittenThroughAndAHardLinkIsRefused() async throws {
    try await Workplace().expect(
      Self.step,
      #"""
      mkdir new live; echo new > new/f; echo old > real; ln -s ../real live/f
      ends 0 run work; has real 'new\n'; [ -L live/f ]; ends 0 plan work; grep 'up to date' said
      ends 0 rollback work --yes; has real 'old\n'
      rm live/f; ln real live/f; ends 1 run work; grep '2 hard links' said; ends 0 rollback work --yes
      has real 'old\n'; [ "$(ls -A live)" = f ]
      """#)
  }

  @Test(arguments: [
    "rm new/link; echo other > new/link",
    "rm new/current; mkdir new/current; echo other > new/current/f",
  ])
  func aFormerLinkDoesNotOverwriteItsTarget(_ change: String) async throws {
    try await Workplace().expect(
      Self.step,
      #"""
      mkdir -p new/v1; echo one > new/v1/f; ln -s v1/f new/link; ln -s v1 new/current; ends 0 run work
      \#(change); ends 1 run work; grep 'which the upload has too' said; has live/v1/f 'one\n'
      """#)
  }

  @Test func aCorrectedUploadIsUndoneWithoutAQuestion() async throws {
    try await Workplace().expect(
      #"step put { upload "../new/" to "HERE/live/" check `grep 2 HERE/live/f` }"#,
      #"""
      mkdir new live; echo 0 > live/f; echo 1 > new/f; ends 1 run work; echo 2 > new/f; ends 0 resume
      ends 0 rollback work --yes; has live/f '0\n'
      """#)
  }

  @Test func aRollbackAsksAboutAnEditedFile() async throws {
    try await Workplace().expect(
      Self.step,
      #"""
      mkdir new live; echo new | tee new/a > new/b; echo old > live/a
      ends 0 run work; echo mine | tee live/a > live/b
      ends 75 rollback work --yes; grep 'live/a was changed' said; grep 'live/b was changed' said
      ends 0 resume --rerun put; has live/a 'old\n'; [ ! -e live/b ]; [ "$(grep -r mine "$kept" | wc -l)" -eq 2 ]
      """#)
  }

  @Test(.enabled(if: getuid() == 0, "needs root"))
  func modeAndOwnerApplyAndCapabilitiesStay() async throws {
    try await Workplace().expect(
      #"step put { upload "../new/" to "HERE/live/" { mode "0750" owner "nobody:nogroup" } }"#,
      #"""
      \#(Self.describe)
      mkdir -p new/sub live; echo same | tee new/a new/sub/b > live/a
      setcap cap_net_bind_service=ep live/a; cp -a live before
      ends 0 run work; [ "$(stat -c %a%U live/a live/sub/b | uniq)" = 750nobody ]; getcap live/a | grep net_bind
      ends 0 plan work; grep 'up to date' said
      ends 0 rollback work --yes; [ "$(describe live)" = "$(describe before)" ]; getcap live/a | grep net_bind
      """#)
  }

  @Test(.enabled(if: Site.canIsolateSudo, "needs root and a mount namespace"))
  func aLongListingReachesAnotherUser() async throws {
    try await Site.withSudo("ada ALL=(ALL) NOPASSWD: ALL", setUp: "true") { site, host in
      try site.shell("mkdir runbooks/new; cd runbooks/new; seq 2000 | xargs touch")
      try site.writeWork(#"step put on all { upload "new/" to "\#(host)/work/live/" as "root" }"#)
      for summary in ["1 host\n", "no file changed\n"] {
        let run = try await site.reprise("run", "work")
        #expect(run.status == 0 && run.text.hasSuffix(summary), "\(run.bothStreams)")
      }
    }
  }
}
