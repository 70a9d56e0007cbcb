# Writes a report on a host: the whole file, or only the text between its section's markers.
# Needs files.sh and inode.sh before it.
#
# In:  reprise_report_path      the file; its directory is made where it is missing
#      reprise_report_section   the section's name, or empty: the whole file
#      reprise_report           the text
# Out: the absolute path of the file

# Whether the file can be opened by name: no other user could swap it for a link that root would follow.
reprise_report_is_fixed() { [ -z "$_exposed" ] && ! reprise_is_swappable "$_directory" "$_name"; }

# Updates a file that a rename can't replace, such as a report that several operators share. The private
# directory has the complete text until it is on disk in the file.
reprise_report_overwrite() {
  trap - EXIT
  if ! cat -- "$new" > "../$_name"; then
    echo "$_path may be incomplete: its full text is in $PWD/$_name" >&2
    exit 74
  fi
  reprise_sync "../$_name"
}

reprise_report_write() {
  case $reprise_report_path in
    /*) reprise_walk "$reprise_report_path" ;;
    *) reprise_walk "$PWD/$reprise_report_path" ;;
  esac
  _path=$_real
  # A device or a pipe is written to, not replaced.
  if [ -e "$_real" ] && [ ! -f "$_real" ] && reprise_report_is_fixed; then
    printf '%s\n' "$reprise_report" > "$_real"
    printf '%s\n' "$_real"
    return
  fi
  reprise_no_strangers
  reprise_pin 7 "$_directory" "$(umask)"
  cd -P -- "$_pinned" || exit
  # Hosts that share a filesystem may write the same report at the same time.
  reprise_clear_closed ".reprise-report-$$"
  reprise_enter_closed ".reprise-report-$$"
  reprise_leave_closed_at_exit
  new=./$_name
  # Read from a copy, because another run may write the report meanwhile.
  old=./.reprise-read
  if [ -e "../$_name" ]; then
    reprise_snapshot "$_path"
    reprise_create "$new" "$_flags"
    cp -RP -- "../$_name" "$old"
    reprise_regular "$old"
  else
    : > "$old"
  fi
  if [ -z "$reprise_report_section" ]; then
    printf '%s\n' "$reprise_report" > "$new"
  else
    begin="<!-- reprise: begin $reprise_report_section -->"
    end="<!-- reprise: end $reprise_report_section -->"
    # The line numbers of the section's markers; 0 if missing. head and tail copy the rest of the file,
    # because they keep every byte, even a last line without a newline.
    # shellcheck disable=SC2046 # two numbers
    set -- $(begin=$begin end=$end LC_ALL=C awk '
      { sub(/\r$/, "") }
      $0 == ENVIRON["begin"] && !first { first = NR }
      $0 == ENVIRON["end"] && first && !last { last = NR }
      END { print first + 0, last + 0 }' "$old")
    {
      if [ "$1" -eq 0 ]; then
        cat -- "$old"
        # End the existing text with a newline, then add a blank line.
        if [ -n "$(tail -c 1 -- "$old")" ]; then echo; fi
        if [ -s "$old" ]; then echo; fi
        printf '%s\n' "$begin" "$reprise_report" "$end"
      else
        head -n "$1" -- "$old"
        printf '%s\n' "$reprise_report"
        # Someone removed the end marker. Keep all following text, since it may not belong to the section.
        if [ "$2" -eq 0 ]; then
          printf '%s\n' "$end"
          tail -n +"$(($1 + 1))" -- "$old"
        else
          tail -n +"$2" -- "$old"
        fi
      fi
    } > "$new"
  fi
  if [ -e ./.reprise-old ]; then reprise_copy_metadata ./.reprise-old "$new"; fi
  if [ -n "$_obstacle" ] && reprise_report_is_fixed && { true 1<> "../$_name"; } 2> /dev/null; then
    # Overwriting is not atomic, so writers take turns.
    exec 6<> "../$_name"
    timeout 10 flock 6 2> /dev/null || :
  else
    reprise_require_no_obstacle "$_path"
  fi
  # The rest of the file is someone else's work: a power cut must not leave it empty.
  reprise_sync "$new"
  # Start over if the file has changed meanwhile: another run may have written its own section.
  if [ -n "$reprise_report_section" ] && [ "${reprise_report_turn:=1}" -lt 20 ] &&
    [ "$({ cat -- "../$_name" 2> /dev/null || :; } | reprise_digest)" != "$(reprise_digest < "$old")" ]; then
    reprise_leave_closed
    reprise_report_turn=$((reprise_report_turn + 1))
    reprise_report_path=$_real
    reprise_report_write
    return
  fi
  if [ -n "$_obstacle" ]; then reprise_report_overwrite; else mv -f -- "$new" ..; fi
  reprise_leave_closed
  printf '%s\n' "$_real"
}
