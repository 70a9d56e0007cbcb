import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

@Suite struct StateTableTests {
  private struct Entry: Identifiable, Equatable, Sendable {
    var id: Int
    var count = 0
  }

  @Test func agreesWithADictionaryAndLeavesItsCopiesAlone() {
    var source = Choices(seed: 35)
    var table = StateTable<Entry>()
    var model: [Int: Entry] = [:]
    var copies: [(table: StateTable<Entry>, model: [Int: Entry])] = []
    for round in 0..<2000 {
      let id = Int.random(in: 0..<300, using: &source)
      if Bool.random(using: &source) {
        table.insert(Entry(id: id, count: round))
        model[id] = Entry(id: id, count: round)
      } else {
        let isKnown = table.update(id) { $0.count += 1 }
        #expect(isKnown == (model[id] != nil))
        model[id]?.count += 1
      }
      if round % 199 == 0 { copies.append((table, model)) }
    }
    for (table, model) in copies + [(table, model)] {
      #expect(Dictionary(uniqueKeysWithValues: table.map { ($0.key, $0.value) }) == model)
      #expect(Set(table.keys) == Set(model.keys) && table.count == model.count)
      #expect((0..<300).allSatisfy { table[$0] == model[$0] })
    }
  }

  @Test func keepsIDsApartWhoseHashesCollide() {
    struct Clash: Identifiable, Hashable, Sendable {
      var number: Int
      var id: Self { self }
      func hash(into hasher: inout Hasher) { hasher.combine(number % 2) }
    }
    let table = StateTable((0..<10).map(Clash.init) + [Clash(number: 3)])
    #expect(table.keys.map(\.number) == Array(0..<10))
    #expect((0..<12).map { table[Clash(number: $0)]?.number } == Array(0..<10) + [nil, nil])
  }

  @Test func equalityIgnoresOrder() {
    let entries = (0..<100).map { Entry(id: $0) }
    #expect(StateTable(entries) == StateTable(entries.reversed()))
    #expect(StateTable(entries) != StateTable(entries.dropLast()))
    #expect(StateTable(entries) != StateTable(entries + [Entry(id: 70, count: 1)]))
  }

  @Test func aDetailThatIsResetLeavesNoTrace() {
    var task = TaskState(TaskID("a"))
    task.confirmedBy = "ada"
    task.outputsSet.insert("leader")
    task.confirmedBy = nil
    #expect(task.outputsSet == ["leader"])
    task.outputsSet = []
    #expect(task == TaskState(TaskID("a")))
  }
}
