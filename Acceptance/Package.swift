// swift-tools-version: 6.1
import PackageDescription

// Black-box tests of the program that $REPRISE names. They import none of its modules, so no change to it rebuilds them.
let package = Package(
  name: "Acceptance",
  targets: [
    .systemLibrary(name: "CSpawnActions", path: "CSpawnActions"),
    .target(name: "Harness", dependencies: ["CSpawnActions"], path: "Harness"),
    .testTarget(
      name: "EndToEndTests", dependencies: ["Harness"], path: "EndToEndTests", exclude: ["Fixtures"]
    ),
    .testTarget(name: "LabTests", dependencies: ["Harness"], path: "LabTests"),
  ]
)
