/// The files of `Resources/Actions` that the engine and the rehearsals run outside any action.
package enum HostScripts {
  package static let files: [UInt8] = Resource.files
  package static let inode: [UInt8] = Resource.acl + Resource.inode
  package static let left: [UInt8] = Resource.left
  package static let lock: [UInt8] = Resource.lock
  package static let report: [UInt8] = Resource.report
  package static let survey: [UInt8] = Resource.survey
}
