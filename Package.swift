// swift-tools-version: 6.1
import PackageDescription

// The library modules, from the pure core outwards (docs/architecture.md).
let libraries: [Target.Dependency] = [
  "Runbook", "RunbookSystem", "RunbookStore", "RunbookTransport", "RunbookApp",
]

let package = Package(
  name: "reprise",
  products: [
    .executable(name: "reprise", targets: ["reprise"])
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
  ],
  targets: [
    .systemLibrary(
      name: "CLibSSH2", pkgConfig: "libssh2", providers: [.apt(["libssh2-1-dev"])]),
    .systemLibrary(
      name: "CCrypto", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(
      name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
    .systemLibrary(name: "CSpawn"),
    .target(
      name: "Runbook",
      resources: [
        .embedInCode("Engine/Actions")
      ]),
    .target(
      name: "RunbookSystem",
      dependencies: ["Runbook", "CCrypto", "CSpawn"]),
    .target(name: "RunbookStore", dependencies: ["Runbook", "RunbookSystem", "CSQLite"]),
    .target(
      name: "RunbookTransport",
      dependencies: [
        "Runbook", "RunbookSystem", "CLibSSH2", "CSpawn",
        .product(name: "Logging", package: "swift-log"),
      ],
      resources: [
        .embedInCode("supervisor.sh"), .embedInCode("places.sh"), .embedInCode("sudo.sh"),
        .embedInCode("bring.sh"),
      ]),
    .target(
      name: "RunbookApp",
      dependencies: [
        "Runbook", "RunbookSystem", "RunbookStore", "RunbookTransport",
        .product(name: "Logging", package: "swift-log"),
      ]),
    .target(
      name: "RunbookWeb",
      dependencies: [
        "Runbook", "RunbookSystem", "RunbookStore", "RunbookApp",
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
        "RunbookWeb",
      ]),
    .target(
      name: "RunbookTestSupport",
      dependencies: libraries + ["CSpawn"],
      path: "Tests/RunbookTestSupport"),
    .target(
      name: "GeneratedRuns",
      dependencies: ["Runbook", "RunbookTestSupport"],
      path: "Tests/GeneratedRuns"),
    .executableTarget(
      name: "soak-runs", dependencies: ["GeneratedRuns"], path: "Tests/soak-runs"),
    .target(
      name: "LanguageFuzzing", dependencies: ["Runbook"],
      path: "Benchmarks/LanguageFuzzing"),
    .target(name: "Fuzzing", path: "Benchmarks/Fuzzing"),
    .executableTarget(
      name: "fuzz-language", dependencies: ["Fuzzing", "LanguageFuzzing"],
      path: "Benchmarks/fuzz-language"),
    .target(
      name: "HostFuzzing", dependencies: ["Runbook", "RunbookTestSupport"],
      path: "Benchmarks/HostFuzzing"),
    .executableTarget(
      name: "fuzz-host", dependencies: ["Fuzzing", "HostFuzzing"],
      path: "Benchmarks/fuzz-host"),
    .executableTarget(
      name: "bench-language", dependencies: ["LanguageFuzzing"],
      path: "Benchmarks/bench-language"),
    .executableTarget(
      name: "bench-journal", dependencies: ["Runbook", "RunbookStore"],
      path: "Benchmarks/bench-journal"),
    .executableTarget(
      name: "bench-libraries",
      dependencies: ["RunbookSystem", .product(name: "Subprocess", package: "swift-subprocess")],
      path: "Benchmarks/bench-libraries"),
    .testTarget(
      name: "RunbookCoreTests", dependencies: ["Runbook", "RunbookTestSupport"]),
    .testTarget(
      name: "RunbookLanguageTests",
      dependencies: ["Runbook", "RunbookTestSupport", "LanguageFuzzing"],
      exclude: ["Fixtures"]),
    .testTarget(
      name: "RunbookEngineTests",
      dependencies: ["Runbook", "RunbookTestSupport"]),
    .testTarget(
      name: "RunbookJournalTests",
      dependencies: ["Runbook", "RunbookTestSupport", "JournalTestWriter"],
      exclude: ["Fixtures"]),
    .executableTarget(
      name: "JournalTestWriter", dependencies: ["Runbook", "RunbookTestSupport"],
      path: "Tests/JournalTestWriter"),
    .testTarget(
      name: "RunbookTransportTests",
      dependencies: ["Runbook", "RunbookTestSupport", "HostFuzzing"]),
    .testTarget(
      name: "RunbookReportTests",
      dependencies: ["Runbook", "RunbookTestSupport"]),
    .testTarget(
      name: "SimulationTests",
      dependencies: [
        "Runbook", "RunbookTestSupport", "GeneratedRuns",
      ]),
    .testTarget(
      name: "EndToEndTests",
      dependencies: ["RunbookTestSupport", "GeneratedRuns", "RunbookWeb", "reprise"],
      exclude: ["Fixtures"]),
    .testTarget(
      name: "LabTests", dependencies: ["RunbookTestSupport"]),
    .testTarget(
      name: "ArchitectureTests", dependencies: ["RunbookTestSupport"]),
  ]
)
