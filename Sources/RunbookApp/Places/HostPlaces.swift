import RunbookCore
import RunbookSystem
import RunbookTransport

/// Resolves the names of a run's hosts, once.
package enum HostPlaces {
  /// For a run that begins, or its preview.
  package static func resolve(_ binding: Binding, _ access: HostAccess) async throws(CommandError)
    -> Binding
  {
    let containers = await ContainerPlaces.remote(try ContainerPlaces.local(binding), access)
    return await MachinePlaces.resolve(containers, access)
  }

  /// What this machine can tell without contacting a host.
  package static func local(_ binding: Binding, _ access: HostAccess) async throws(CommandError)
    -> Binding
  {
    await MachinePlaces.resolve(try ContainerPlaces.local(binding), access)
  }

  /// For an edit of a run. Only a host whose row says something new is resolved again.
  ///
  /// - Parameter runsPrograms: if false, such a host gets no place.
  static func resolve(_ binding: Binding, after earlier: Binding, runsPrograms: Bool)
    throws(CommandError) -> Binding
  {
    let containers =
      runsPrograms
      ? try ContainerPlaces.local(binding, after: earlier.hosts)
      : ContainerPlaces.kept(binding, after: earlier.hosts)
    return MachinePlaces.resolve(containers, after: earlier.hosts, runsPrograms: runsPrograms)
  }
}
