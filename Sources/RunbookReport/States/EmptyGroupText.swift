import RunbookCore

extension RunState {
  /// Why a step started without hosts: its group's hosts are outside this batch, or outside `--limit`.
  package func reasonForNoHosts(_ instance: Instance) -> String {
    if let group = index.step(instance.path)?.group.flatMap(plan.group), group.isOptional ?? false,
      binding.lost?[group.id] == nil, names(in: group.id, at: instance).isEmpty
    {
      return "the optional group \(group.name) is empty"
    }
    let limited = "--limit excludes all of its hosts"
    guard !instance.batch.isEmpty, let id = index.step(instance.path)?.group,
      let group = plan.group(id), group.within != nil
    else { return limited }
    let hosts = selected(by: id, among: binding.hosts.map(\.name), at: instance)
    if hosts.isEmpty { return limited }
    return "no host of \(group.name) (\(Words.list(hosts))) is in this batch"
  }
}
