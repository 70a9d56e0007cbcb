/// The documented limits. Each is a maximum, unless its name begins with `least`.
///
/// `make limits` writes docs/limits.md from these values.
package enum Limits {}
