// swift-tools-version: 6.1
import PackageDescription

// The library modules, from the pure core outwards (docs/architecture.md).
let pure: [Target.Dependency] = [
  "RunbookCore", "RunbookLanguage", "RunbookEngine", "RunbookReport", "RunbookRehearsal",
]
let libraries: [Target.Dependency] =
  pure + ["RunbookSystem", "RunbookStore", "RunbookTransport", "RunbookApp"]
// SwiftPM recompiles a target only when a direct dependency changes. Without the libraries, a test would keep the
// old layout of a struct, and crash.
let support: [Target.Dependency] = libraries + ["RunbookTestSupport"]

let package = Package(
  name: "reprise",
  products: [
    .executable(name: "reprise", targets: ["reprise"])
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
  ],
  targets: [
    .systemLibrary(
      name: "CLibSSH2", pkgConfig: "libssh2", providers: [.apt(["libssh2-1-dev"])]),
    .systemLibrary(
      name: "CCrypto", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(
      name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
    .systemLibrary(
      name: "CCommonMark", pkgConfig: "libcmark", providers: [.apt(["libcmark-dev"])]),
    .systemLibrary(name: "CSpawn"),
    .target(name: "RunbookCore", resources: [.embedInCode("Actions/Scripts")]),
    .target(name: "RunbookLanguage", dependencies: ["RunbookCore"]),
    .target(name: "RunbookEngine", dependencies: ["RunbookCore"]),
    .target(name: "RunbookReport", dependencies: ["RunbookCore"]),
    .target(
      name: "RunbookRehearsal", dependencies: ["RunbookCore", "RunbookEngine", "RunbookReport"]),
    .target(
      name: "RunbookSystem",
      dependencies: ["RunbookCore", "RunbookEngine", "CCrypto", "CSpawn"]),
    .target(
      name: "RunbookStore",
      dependencies: ["RunbookCore", "RunbookEngine", "RunbookSystem", "CSQLite"]),
    .target(
      name: "RunbookTransport",
      dependencies: [
        "RunbookCore", "RunbookEngine", "RunbookReport", "RunbookSystem", "CLibSSH2", "CSpawn",
        "CCrypto",
        .product(name: "Logging", package: "swift-log"),
      ],
      resources: [
        .embedInCode("supervisor.sh"), .embedInCode("places.sh"), .embedInCode("sudo.sh"),
        .embedInCode("bring.sh"), .embedInCode("directory.sh"),
      ]),
    .target(
      name: "RunbookApp",
      dependencies: [
        "RunbookCore", "RunbookLanguage", "RunbookEngine", "RunbookReport", "RunbookSystem",
        "RunbookStore", "RunbookTransport",
        .product(name: "Logging", package: "swift-log"),
      ]),
    .target(
      name: "RunbookWeb",
      dependencies: [
        "RunbookCore", "RunbookLanguage", "RunbookEngine", "RunbookReport", "RunbookSystem",
        "RunbookStore", "RunbookApp",
        .product(name: "Hummingbird", package: "hummingbird"),
        .product(name: "Logging", package: "swift-log"),
      ],
      resources: [
        .embedInCode("Pages/page.css"), .embedInCode("Pages/page.js"),
        .embedInCode("API/openapi.yaml"),
      ]),
    .executableTarget(
      name: "reprise",
      dependencies: libraries + [
        .product(name: "ArgumentParser", package: "swift-argument-parser"),
        "RunbookWeb", "CCommonMark",
      ]),
    .target(
      name: "RunbookTestSupport",
      dependencies: libraries + ["CSpawn"],
      path: "Tests/RunbookTestSupport"),
    .target(
      name: "GeneratedRuns",
      dependencies: support,
      path: "Tests/GeneratedRuns"),
    .executableTarget(
      name: "soak-runs", dependencies: support + ["GeneratedRuns"], path: "Tests/soak-runs"),
    .target(
      name: "LanguageFuzzing", dependencies: ["RunbookCore", "RunbookLanguage"],
      path: "Benchmarks/LanguageFuzzing"),
    .target(name: "Fuzzing", path: "Benchmarks/Fuzzing"),
    .executableTarget(
      name: "fuzz-language", dependencies: ["Fuzzing", "LanguageFuzzing"],
      path: "Benchmarks/fuzz-language"),
    .target(
      name: "HostFuzzing", dependencies: support,
      path: "Benchmarks/HostFuzzing"),
    .executableTarget(
      name: "fuzz-host", dependencies: ["Fuzzing", "HostFuzzing"],
      path: "Benchmarks/fuzz-host"),
    .executableTarget(
      name: "bench-language", dependencies: ["RunbookCore", "RunbookLanguage", "LanguageFuzzing"],
      path: "Benchmarks/bench-language"),
    .executableTarget(
      name: "bench-journal", dependencies: ["RunbookCore", "RunbookEngine", "RunbookStore"],
      path: "Benchmarks/bench-journal"),
    .testTarget(
      name: "RunbookCoreTests", dependencies: support),
    .testTarget(
      name: "RunbookLanguageTests",
      dependencies: support + ["LanguageFuzzing"],
      exclude: ["Fixtures"]),
    .testTarget(
      name: "RunbookEngineTests",
      dependencies: support),
    .testTarget(
      name: "RunbookJournalTests",
      dependencies: support + ["JournalTestWriter"],
      exclude: ["Fixtures"]),
    .executableTarget(
      name: "JournalTestWriter", dependencies: support,
      path: "Tests/JournalTestWriter"),
    .testTarget(
      name: "RunbookTransportTests",
      dependencies: support + ["HostFuzzing"]),
    .testTarget(
      name: "RunbookReportTests",
      dependencies: support),
    .testTarget(
      name: "SimulationTests",
      dependencies: support + ["GeneratedRuns"]),
    .testTarget(name: "RunbookAppTests", dependencies: support),
    .testTarget(name: "RunbookWebTests", dependencies: support + ["RunbookWeb"]),
    .testTarget(
      name: "EndToEndTests",
      dependencies: support + ["GeneratedRuns", "reprise"],
      exclude: ["Fixtures"]),
    .testTarget(
      name: "LabTests", dependencies: support),
    .testTarget(
      name: "ArchitectureTests", dependencies: ["RunbookTestSupport"]),
  ]
)
