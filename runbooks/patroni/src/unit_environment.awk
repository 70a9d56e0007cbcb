# Prints the variables that systemd would give a unit, each followed by a unit separator. The input is the output of
# `systemctl show -p Environment`, and the arguments after it are the unit's environment files.
# It is not Python, because these variables say which Python is Patroni's.

# Of a backslash and the character after it, `kept` decides what stays.
function unescaped(text, syntax,    result, at) {
  while ((at = index(text, "\\")) > 0) {
    result = result substr(text, 1, at - 1) kept(substr(text, at + 1, 1), syntax)
    text = substr(text, at + 2)
  }
  return result text
}

function kept(character, syntax) {
  if (syntax == "property") return character == "n" ? "\n" : character == "t" ? "\t" : character == "r" ? "\r" : character
  if (character == "\n") return ""
  return syntax == "plain" || index("\"\\`$", character) ? character : "\\" character
}

# Removes what the last `match` has found from the start of `rest`, and returns it without `quotes` on each side.
function take(quotes,    found) {
  found = substr(rest, RSTART + quotes, RLENGTH - 2 * quotes)
  rest = substr(rest, RSTART + RLENGTH)
  return found
}

function read_property(    word, at) {
  while (match(rest, /"(\\.|[^"\\])*"|[^ "][^ ]*/)) {
    word = substr(rest, RSTART, 1) == "\"" ? unescaped(take(1), "property") : take(0)
    if ((at = index(word, "=")) > 0) variables[substr(word, 1, at - 1)] = substr(word, at + 1)
  }
}

# The syntax is that of EnvironmentFile= in systemd.exec(5).
function read_file(file,    line, name, value) {
  rest = ""
  while (length(rest) < 1048576 && (getline line <file) > 0) {
    sub(/\r$/, "", line)
    rest = rest "\n" line
  }
  close(file)
  while (match(rest, /\n[ \t]*[A-Za-z0-9_]+[ \t]*=[ \t]*/)) {
    name = take(0)
    gsub(/[\n \t=]/, "", name)
    if (match(rest, /^"(\\.|[^"\\])*"/)) value = unescaped(take(1), "quoted")
    else if (match(rest, /^'[^']*'/)) value = take(1)
    else if (match(rest, /^(\\.|[^\n\\])+/)) {
      value = take(0)
      sub(/[ \t]+$/, "", value)
      value = unescaped(value, "plain")
    } else value = ""
    variables[name] = value
  }
}

BEGIN {
  for (count = 1; count < ARGC; count++) files[count] = ARGV[count]
  ARGC = 1
}

sub(/^Environment=/, "") {
  rest = $0
  read_property()
}

END {
  for (number = 1; number < count; number++) read_file(files[number])
  for (name in variables) printf "%s=%s\037", name, variables[name]
}
