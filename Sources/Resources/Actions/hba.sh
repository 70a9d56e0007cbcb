# What the awk program of edit.sh knows about pg_hba.conf, where the first rule that fits a connection decides it.
#
#   readRule      splits a rule into type, databases, users, address, and its method with the options
#   hasNames      whether the first list has all names of the second or, with isAny, one of them
#   hasAddress    whether the first network holds all of the second
#   requireReach  exits if an earlier rule takes all connections of the edit's rule, and treats them otherwise. For a `reject`
#                 it also exits if an earlier rule admits its own user or database from some of its addresses. The machine
#                 itself does not count, since a ban is seldom meant for that

reprise_define_access_rules() {
  # shellcheck disable=SC2016 # awk's text
  _access_rules='
    function readRule(text, field, size, n, byte, bits, ones) {
      sub(/#.*/, "", text); sub(/\r$/, "", text); sub(/^[ \t]*local[ \t]+[^ \t]+[ \t]+[^ \t]+/, "& all", text)
      if (text ~ /\\|"(all|replication|same[a-z]*)"/) return 0
      gsub(/"/, "", text); gsub(/,[ \t]+/, ",", text)
      size = split(text, field, " "); n = 5
      if (size < 5 || field[1] !~ /^(local|host)/ || field[5] ~ /:/) return 0
      if (field[5] ~ /^[0-9.]+$/) {
        split(field[n++], byte, ".")
        for (bits = ((byte[1] * 256 + byte[2]) * 256 + byte[3]) * 256 + byte[4]; bits; bits = bits * 2 % 4294967296) ones++
        field[4] = field[4] "/" (ones + 0)
      }
      for (field[5] = field[n]; ++n <= size;) field[5] = field[5] " " field[n]
      return 1
    }
    function hasType(wide, narrow) { return wide == narrow || wide == "host" && narrow != "local" }
    function hasNames(wide, narrow, isAny, names, size, n, found) {
      size = split(narrow, names, ",")
      for (n = 1; n <= size; n++) found += index("," wide ",", "," names[n] ",") || index("," wide ",", ",all,") && names[n] !~ /^(replication$|@)/
      return isAny ? found > 0 : found == size
    }
    function network(address, bits, byte, number) {
      split(address, byte, "[./]")
      for (number = ((byte[1] * 256 + byte[2]) * 256 + byte[3]) * 256 + byte[4]; bits++ < 32;) number /= 2
      return int(number)
    }
    function hasAddress(wide, narrow, bits) {
      if (wide == narrow || wide == "all" || wide ~ "^0?::0?/0$" && narrow ~ /:/) return 1
      if (wide !~ "^[0-9.]+/[0-9]+$" || narrow !~ "^[0-9.]+/[0-9]+$") return 0
      bits = substr(wide, index(wide, "/") + 1) + 0
      return bits <= substr(narrow, index(narrow, "/") + 1) + 0 && network(wide, bits) == network(narrow, bits)
    }
    function requireReach(e, all, n, size, rules, own, other, isBan) {
      if (!readRule(line[e], own)) return
      size = split(all, rules, "\n")
      isBan = own[5] == "reject" && (own[2] != "all" || own[3] != "all")
      for (n = 1; n <= size; n++) {
        if (!readRule(rules[n], other) || !hasType(other[1], own[1]) && !hasType(own[1], other[1])) continue
        if (hasType(other[1], own[1]) && hasNames(other[2], own[2]) && hasNames(other[3], own[3]) && hasAddress(other[4], own[4])) {
          if (other[5] != own[5] && (own[5] != "md5" || other[5] != "scram-sha-256")) exit 13
          return
        }
        if (!isBan || other[5] == "reject" || other[4] ~ /^(127[.]|::1[^0-9a-f:]|localhost$|samehost$)/) continue
        if (hasNames(other[2], own[2], 1) && hasNames(other[3], own[3], 1) && (other[2] == "all" && own[2] != "all" || other[3] == "all" && own[3] != "all") && (hasAddress(own[4], other[4]) || hasAddress(other[4], own[4]))) exit 13
      }
    }'
}
