/// The files of `Scripts` that the engine and the rehearsals run outside any action.
package enum HostScripts {
  package static let files: [UInt8] = PackageResources.files_sh
  package static let inode: [UInt8] = PackageResources.acl_sh + PackageResources.inode_sh
  package static let left: [UInt8] = PackageResources.left_sh
  package static let lock: [UInt8] = PackageResources.lock_sh
  package static let report: [UInt8] = PackageResources.report_sh
  package static let survey: [UInt8] = PackageResources.survey_sh
}
