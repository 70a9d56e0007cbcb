import FoundationEssentials
import HTTPTypes
import Hummingbird
import NIOCore

extension Response {
  static func content(_ text: String, type: String, status: HTTPResponse.Status = .ok) -> Response {
    Response(
      status: status, headers: [.contentType: type],
      body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
  }

  static func html(_ text: String, status: HTTPResponse.Status = .ok) -> Response {
    content(text, type: "text/html; charset=utf-8", status: status)
  }

  static func text(_ text: String, status: HTTPResponse.Status = .ok) -> Response {
    let ended = text.hasSuffix("\n") ? text : text + "\n"
    return content(ended, type: "text/plain; charset=utf-8", status: status)
  }

  static func json(_ value: some Encodable, status: HTTPResponse.Status = .ok) throws -> Response {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    let text = String(decoding: try encoder.encode(value), as: UTF8.self) + "\n"
    return content(text, type: "application/json", status: status)
  }

  func with(_ header: HTTPField.Name, _ value: String) -> Response {
    var response = self
    response.headers[header] = value
    return response
  }
}
