import Glibc
import RunbookCore
import RunbookEngine

extension LocalFileReading {
  /// When the file, the link to it, or anything in the directory last changed. Unlike the modification time, `mv` and
  /// `cp -p` can't carry this over.
  package func lastChange(of source: String) async -> Timestamp {
    let path: String = UploadedDirectory.path(named: source)
    let entries = (try? await self.source(at: source))?.listing?.entries ?? []
    let times = ([path] + entries.map { path + $0.path }).map { name -> Int in
      var (link, target) = (stat(), stat())
      _ = (lstat(name, &link), name == path ? stat(name, &target) : 0)
      return [link.st_ctim, target.st_ctim].map { $0.tv_sec * 1000 + $0.tv_nsec / 1_000_000 }.max()
        ?? 0
    }
    return Timestamp(milliseconds: times.max() ?? 0)
  }
}
