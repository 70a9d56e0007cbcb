// swift-tools-version: 6.1
import PackageDescription

// Our modules and what each imports, from the pure core outwards (docs/architecture.md).
let imports: [String: [String]] = [
  "RunbookPlan": [],
  "RunbookCore": ["RunbookPlan"],
  "RunbookLanguage": ["RunbookPlan"],
  "RunbookEngine": ["RunbookCore"],
  "RunbookReport": ["RunbookCore"],
  "RunbookRehearsal": ["RunbookEngine", "RunbookReport"],
  "RunbookSystem": ["RunbookEngine"],
  "RunbookStore": ["RunbookSystem"],
  "RunbookTransport": ["RunbookSystem", "RunbookReport"],
  "RunbookApp": ["RunbookLanguage", "RunbookStore", "RunbookTransport"],
  "RunbookDrafting": ["RunbookApp"],
  "RunbookWeb": ["RunbookApp"],
  "RunbookTrial": ["RunbookApp", "RunbookRehearsal"],
  "RunbookTestSupport": ["RunbookLanguage", "RunbookRehearsal", "Harness"],
  "GeneratedRuns": ["RunbookTestSupport"],
  "LanguageFuzzing": ["RunbookLanguage"],
  "HostFuzzing": ["RunbookTestSupport", "RunbookTransport"],
]

/// These modules and all below them. SwiftPM recompiles a target only when a direct dependency changes, so with fewer a
/// target could keep the old layout of a struct, and crash.
func modules(_ names: String...) -> [Target.Dependency] {
  func below(_ name: String) -> [String] { [name] + (imports[name] ?? []).flatMap(below) }
  return Set(names.flatMap(below)).sorted().map { .target(name: $0) }
}

func library(_ name: String, _ others: [Target.Dependency] = [], path: String? = nil) -> Target {
  let own = modules(name).filter {
    if case .targetItem(name, _) = $0 { false } else { true }
  }
  return .target(name: name, dependencies: own + others, path: path)
}

func tool(_ path: String, _ dependencies: [Target.Dependency]) -> Target {
  .executableTarget(
    name: String(path.split(separator: "/")[1]), dependencies: dependencies, path: path)
}

// All test targets are linked into one bundle. `make try` keeps one of them, and of that only the files that its suite
// needs.
let onlyTests: String? = Context.environment["REPRISE_TEST_TARGET"]
let leftOut: [String] =
  Context.environment["REPRISE_TESTS_LEFT_OUT"]?.split(separator: ":").map(String.init) ?? []

func test(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
  .testTarget(
    name: name, dependencies: dependencies, exclude: exclude + (name == onlyTests ? leftOut : []),
    // Their time goes into the code that they call, so optimizing them would only slow the build.
    swiftSettings: [.unsafeFlags(["-Onone"], .when(configuration: .release))])
}

let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let swiftSystem: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")

let program: [Target] = [
  .systemLibrary(name: "CLibSSH2", pkgConfig: "libssh2", providers: [.apt(["libssh2-1-dev"])]),
  .systemLibrary(name: "CCrypto", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
  .systemLibrary(name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
  .systemLibrary(name: "CCommonMark", pkgConfig: "libcmark", providers: [.apt(["libcmark-dev"])]),
  .systemLibrary(name: "CYAML", pkgConfig: "yaml-0.1", providers: [.apt(["libyaml-dev"])]),
  .systemLibrary(name: "CSpawn"),
  .target(name: "Resources", exclude: ["Actions", "Supervisor", "Templates", "Web"]),
  library("RunbookPlan", ["Resources"]),
  library("RunbookCore"),
  library("RunbookLanguage"),
  library("RunbookEngine"),
  library("RunbookReport"),
  library("RunbookRehearsal"),
  library("RunbookSystem", ["CCrypto", "CSpawn", swiftSystem]),
  library("RunbookStore", ["CSQLite"]),
  library("RunbookTransport", ["CLibSSH2", "CSpawn", "CCrypto", logging, swiftSystem]),
  library("RunbookApp", ["CSpawn", "CYAML", logging, swiftSystem]),
  library("RunbookDrafting", ["CCommonMark", swiftSystem]),
  library("RunbookWeb", [.product(name: "Hummingbird", package: "hummingbird"), logging]),
  library("RunbookTrial"),
  .executableTarget(
    name: "reprise",
    dependencies: modules("RunbookDrafting", "RunbookWeb", "RunbookTrial") + [
      .product(name: "ArgumentParser", package: "swift-argument-parser"), swiftSystem,
    ]),
]

let tools: [Target] = [
  .systemLibrary(name: "CSpawnActions", path: "Acceptance/CSpawnActions"),
  library("Harness", ["CSpawnActions"], path: "Acceptance/Harness"),
  library("RunbookTestSupport", path: "Tests/RunbookTestSupport"),
  library("GeneratedRuns", path: "Tests/GeneratedRuns"),
  library("Fuzzing", path: "Benchmarks/Fuzzing"),
  library("LanguageFuzzing", path: "Benchmarks/LanguageFuzzing"),
  library("HostFuzzing", path: "Benchmarks/HostFuzzing"),
  tool("Tests/soak-runs", modules("GeneratedRuns")),
  tool("Tests/JournalTestWriter", modules("RunbookTestSupport", "RunbookStore")),
  tool("Benchmarks/fuzz-language", modules("Fuzzing", "LanguageFuzzing")),
  tool("Benchmarks/fuzz-host", modules("Fuzzing", "HostFuzzing")),
  tool("Benchmarks/bench-language", modules("LanguageFuzzing")),
  tool("Benchmarks/bench-journal", modules("RunbookStore")),
]

// The black-box tests are a package of their own, in Acceptance.
let tests: [Target] = [
  test("ArchitectureTests", []),
  test("RunbookCoreTests", modules("RunbookRehearsal")),
  test(
    "RunbookLanguageTests", modules("RunbookTestSupport", "RunbookSystem", "LanguageFuzzing", "fuzz-language"),
    exclude: ["Fixtures"]),
  test("RunbookEngineTests", modules("RunbookTestSupport")),
  test("SimulationTests", modules("GeneratedRuns", "RunbookSystem")),
  test("RunbookReportTests", modules("RunbookTestSupport", "RunbookSystem")),
  test(
    "RunbookJournalTests", modules("RunbookTestSupport", "RunbookApp", "JournalTestWriter"),
    exclude: ["Fixtures"]),
  test("RunbookTransportTests", modules("HostFuzzing", "RunbookStore")),
  test("RunbookAppTests", modules("RunbookTestSupport", "RunbookApp")),
  test("RunbookDraftingTests", modules("RunbookDrafting", "Harness")),
  test("RunbookWebTests", modules("RunbookTestSupport", "RunbookWeb")),
  test("RunbookTrialTests", modules("RunbookTestSupport", "RunbookTrial")),
  test("WholeProgramTests", modules("GeneratedRuns", "RunbookApp")),
]

let package = Package(
  name: "reprise",
  products: [
    .executable(name: "reprise", targets: ["reprise"])
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/apple/swift-system.git", from: "1.8.1"),
    .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
  ],
  targets: program + tools + tests.filter { onlyTests == nil || $0.name == onlyTests },
  cLanguageStandard: .c2x
)
