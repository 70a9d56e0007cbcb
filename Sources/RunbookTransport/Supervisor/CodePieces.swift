/// The pieces of long scripts that a link's shells keep in variables, so that no code is sent twice.
///
/// Scripts share most of their text: the engine's functions and the runbook's `shell` declarations. A piece ends after
/// a line with a certain hash, so shared text is cut into the same pieces wherever it stands in a script.
struct CodePieces {
  /// Shorter scripts are sent as they are.
  static let shortestScript: Int = 512
  private static let shortestPiece: Int = 256
  private static let linesPerPiece: UInt32 = 32
  /// Bytes that a shell keeps. Beyond that, the variables are used again.
  private static let capacity: Int = 256 << 10

  private var numbers: [[UInt8]: Int] = [:]
  private var size: Int = 0
  private var inLoop: Set<Int> = []
  private var inRunner: Set<Int> = []
  private var inFrame: [Int: [UInt8]] = [:]

  mutating func beginFrame() {
    if size >= Self.capacity { self = Self() }
    inFrame = [:]
  }

  /// A shell word for `code`. It needs the `assignments` before it.
  mutating func word(for code: String) -> [UInt8] {
    guard (Self.shortestScript..<Self.capacity / 2).contains(code.utf8.count) else {
      return ShellWord.quote(code)
    }
    let names = Self.pieces(of: Array(code.utf8)).map { "$_k\(number(of: $0))" }
    return Array("\"\(names.joined())\"".utf8)
  }

  /// Sets the variables of this frame that the loop, or else the runner, lacks.
  func assignments(forRunner: Bool) -> [UInt8] {
    let known = forRunner ? inRunner : inLoop
    return inFrame.filter { !known.contains($0.key) }.sorted { $0.key < $1.key }
      .flatMap { Array("_k\($0.key)=".utf8) + ShellWord.quote($0.value) + [UInt8(ascii: ";")] }
  }

  /// The loop also evaluates what it passes to the runner.
  mutating func markSent(toRunner: Bool) {
    inLoop.formUnion(inFrame.keys)
    if toRunner { inRunner.formUnion(inFrame.keys) }
    inFrame = [:]
  }

  private mutating func number(of piece: [UInt8]) -> Int {
    let number = numbers[piece] ?? numbers.count
    if numbers.updateValue(number, forKey: piece) == nil { size += piece.count }
    inFrame[number] = piece
    return number
  }

  private static func pieces(of code: [UInt8]) -> [[UInt8]] {
    var pieces: [[UInt8]] = []
    var (start, end) = (0, 0)
    var hash: UInt32 = 0
    while end < code.count {
      let byte = code[end]
      end += 1
      hash = (hash ^ UInt32(byte)) &* 16_777_619
      guard byte == UInt8(ascii: "\n") else { continue }
      if (hash >> 16).isMultiple(of: linesPerPiece), end - start >= shortestPiece {
        pieces.append(Array(code[start..<end]))
        start = end
      }
      hash = 0
    }
    return start < end ? pieces + [Array(code[start...])] : pieces
  }
}
