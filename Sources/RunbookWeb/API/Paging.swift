import Hummingbird
import RunbookCore

/// The `limit` and `after` of a request for a list, and the page that answers it.
struct Paging {
  let limit: Int
  /// The `next` of the previous page.
  let after: String?

  private static let defaultLimit: Int = 100

  init(_ visit: Visit) throws {
    let most = Limits.apiPageItems
    guard let limit = visit.query["limit"].map(Int.init) ?? Self.defaultLimit,
      (1...most).contains(limit)
    else { throw HTTPError(.badRequest, message: "`limit` must be an integer from 1 to \(most).") }
    self.limit = limit
    after = visit.query["after"]
  }

  /// For lists whose cursor is the number of items before the page.
  func offset() throws -> Int {
    guard let offset = Int(after ?? "0"), (0...Int(Int32.max)).contains(offset) else {
      throw HTTPError(.badRequest, message: "`after` must be the `next` of an earlier page.")
    }
    return offset
  }

  /// A page of `all`. Only its own elements are turned into items.
  func page<Element>(of all: [Element], item: (Element) throws -> some JSONRecord) throws
    -> Response
  {
    let offset = try offset()
    let items = try all.dropFirst(offset).prefix(limit).map { try item($0).json }
    return Self.page(items, next: offset + limit < all.count ? "\(offset + limit)" : nil)
  }

  /// - Parameter items: JSON texts. Events and previews come as such, from the journal and from `reprise plan`.
  static func page(_ items: [String], next: String?, digest: String? = nil, warning: String? = nil)
    -> Response
  {
    let rest = JSONWriter.text {
      $0.fields(("next", next), ("digest", digest), ("warning", warning))
    }.dropFirst()
    let text = "{\"items\":[\(items.joined(separator: ","))]\(rest == "}" ? "" : ",")\(rest)\n"
    return .content(text, type: "application/json")
  }
}
