# shellcheck shell=sh disable=SC2154 # inputs arrive as variables
# Fixing patroni.yml. Each function takes a cause that the diagnosis names.

# The configuration on disk without that fault.
corrected() { python_in_image edit-config "$1" "$locale" "$network" "$base/raft"; }
# The lines that this would change, without passwords.
config_change() {
  new=$(corrected "$1") || return
  printf '%s\n' "$new" | { diff -U 0 "$config" - || test "$?" = 1; } | tail -n +3 | sed 's/\(password: *\).*/\1…/'
}
config_is_free_of() {
  wanted=$(corrected "$1") || return 2
  test "$wanted" = "$(cat "$config")"
}
