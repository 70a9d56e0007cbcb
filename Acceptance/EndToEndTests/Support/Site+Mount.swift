import Glibc

extension Site {
  /// In many containers, not even root may mount a tmpfs.
  static let canMount = system("unshare --mount mount -t tmpfs none /tmp 2>/dev/null") == 0
}
