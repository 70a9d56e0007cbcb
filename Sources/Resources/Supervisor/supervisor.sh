# shellcheck shell=sh
# shellcheck disable=SC2009,SC2015,SC2016,SC2034,SC2046,SC2064,SC2086,SC2094,SC2154,SC3013,SC3028
# The supervisor, which runs on each host. docs/supervisor.md describes its protocol and its terms.
# places.sh and sudo.sh are sent with it.
#
# Rules for this file, which SupervisorProgram sends without indentation and whole-line comments:
# - Blanks and line breaks that the shell does not need are dropped as well, even inside quotes: see
#   `SupervisorProgram.tightened`. So are the quotes of an empty value.
# - In a redirection, `/dev/null` is sent as `$_null`, so code for another shell must set that.
# - POSIX sh for dash, bash and BusyBox ash. The loop forks only where a comment says so.
# - Every name of ours begins with an underscore: the others belong to the runbook's values,
#   which loop and runner keep exported. Nothing of ours is ever exported.
# - Frames use `_sec`, `_k` with a number, and names of up to two letters after the underscore; the others are shortened.
# - Never put a redirection that may fail on a special builtin: dash would exit.
# - Unquoted variables are split on purpose; they hold only numbers and our own words.

# ---- Processes ----------------------------------------------------------------------------------

# _stat PID|self: sets _pid _state _parent _session _start for a process. Fails if it does not exist.
# The command name in /proc/PID/stat may contain anything, even newlines and ")", so the fields start after
# the last ")" in the file. Further lines are read only if the first has too few fields.
_stat() {
  if [ "$_proc" ]; then
    IFS= read -r _text 2>/dev/null <"/proc/$1/stat" || return 1
    _pid=${_text%% *}
    set -- "$1" ${_text##*")"}
    if [ $# -lt 40 ]; then
      _text=''
      while IFS= read -r _more; do _text=$_text$_more; done 2>/dev/null <"/proc/$1/stat"
      set -- "$1" ${_text##*")"}
      [ $# -gt 21 ] || return 1
    fi
    _state=$2 _parent=$3 _session=$5 _start=${21}
  else
    [ "$1" != self ] || set -- "$(exec sh -c 'echo $PPID')"
    set -- "$1" $(ps -o stat=,ppid=,pgid=,lstart= -p "$1" 2>/dev/null)
    [ $# -gt 4 ] || return 1
    _pid=$1 _state=$2 _parent=$3 _session=$4
    shift 4
    _start=$1-${2-}-${3-}-${4-}
  fi
}

# _is_alive PID START: the process with this pid and start time exists and is not a zombie.
_is_alive() {
  _stat "$1" || return 1
  [ "$_start" = "$2" ] || return 1
  case $_state in [ZX]*) return 1 ;; esac
}

# _exists PID.START
_exists() { _is_alive "${1%.*}" "${1#*.}"; }

_read_boot() {
  _boot=''
  read -r _boot 2>/dev/null <"$_boot_file" || [ "$_boot" ] ||
    _boot=$(sysctl -n kern.boottime 2>/dev/null)
  case $_boot in *[!0-9A-Za-z-]* | '') _boot=unknown ;; esac
}

# Asks systemd, then SysV init. The engine does the waiting: a wrapper that stayed would delay the shutdown.
_is_shutting_down() {
  [ "$(systemctl is-system-running)" != stopping ] || return 0
  case $(PATH=$PATH:/sbin runlevel) in *' '[06]) ;; *) false ;; esac
} 2>/dev/null

# _on_exit FUNCTION: sets the EXIT trap, for this process only. bash would also run it in a child that gets a
# signal just after the fork. No `[`: in such a child, bash gets the status of a command wrong.
_on_exit() { trap "case \${BASHPID-} in '${BASHPID-}') $1 ;; esac" EXIT; }

# _on_signals ACTION: for the signals that must not end a wrapper. Its ACTION is _held, normally `:`, which scripts
# don't inherit. But in BusyBox 1.38, `read` loops forever once the shell has caught a signal. So BusyBox ignores
# them instead, and restores them for each script.
_on_signals() { trap "$1" HUP INT TERM PIPE; }

_nap() { sleep "$1" 2>/dev/null || sleep 1; }

_may_retry() { [ $((_tries -= 1)) -ge 0 ]; }

# Hundredths of a second since the boot, into _now.
_read_clock() {
  _now=0
  read -r _now _text 2>/dev/null </proc/uptime
  _now=${_now%.*}${_now#*.}
}

# ---- Ending a script ----------------------------------------------------------------------------
# A script's first process, _leader, started at _born and leads a session. The prologue gives it a tag that
# its descendants inherit: a number in the soft limit on file locks, which Linux does not enforce. Unlike the
# environment, a limit survives `env -i`, and every user can read it.
#
# The process that ends a script, its killer, is a timer or a cancel. It keeps its notes in the names of empty
# files, which fit on a full disk: KEY.kPID.START for itself, CLAIM+NAME+PID.START for each survivor.

# Prints `PID.START PARENT GROUP SESSION TAGGED` for each living process that is not older than the leader. It
# is a string so that another user can run it. A zombie with several threads has only lost its main thread.
_LISTING='_tagged=$(grep -ls "locks  *$((_born * 4194304 + _leader)) " /proc/[0-9]*/limits)
for _file in /proc/[0-9]*; do
  _text= _pid=${_file##*/}
  while IFS= read -r _more; do _text=$_text$_more; done <$_file/stat
  set -- ${_text##*")"}
  case $1${18} in "" | [ZX][01]) continue ;; esac
  case $_tagged in */$_pid/*) _text=1 ;; *) _text=0 ;; esac
  [ ${20} -lt $_born ] || echo $_pid.${20} $2 $3 $4 $_text
done'

# Sets _table to that listing. If /proc shows only our own processes (hidepid), the script's user adds theirs.
_list() {
  _table=$(
    [ "$_proc" ] || { ps -A -o pid=,ppid=,pgid=,pgid=,stat= | grep -v Z; exit; }
    eval "$_LISTING"
    [ -r /proc/1/stat ] || [ ! "$_user" ] || _with_password _sudo "_born=$_born _leader=$_leader;$_LISTING"
  )
} 2>/dev/null

# _find_session: sets _inside to the listed processes of the leader's session, and fails if there are none. If
# the leader's pid now has a different start time, the pid was reused, so the session is gone. A claim that
# was lost and rewritten has the pid 1.
_find_session() {
  _inside=''
  set -- $_table
  while [ $# -gt 4 ]; do
    case $1 in "$_leader.$_born") ;; "$_leader".*) _inside='' && break ;; esac
    [ "$4" != "$_leader" ] || _inside="$_inside $1"
    shift 5
  done
  [ "$_inside" ] && [ "$_leader" != 1 ]
}

# _is_running PID START: the session of this leader has a living member. Forks only if the leader is gone.
_is_running() {
  _leader=$1 _born=$2
  if _stat "$1"; then
    [ "$_start" = "$2" ] || return 1
    case $_state in [ZX]*) ;; *) return 0 ;; esac
  fi
  _list
  _find_session
}

# Sets _members to the script's processes: those that have its tag or were members in the last round, their
# children, and all in their sessions. A session can only be inherited, so one descendant in it proves the
# rest. _groups gets their process groups, as arguments for kill; it keeps a group for as long as that exists,
# because a listing can miss a process that keeps forking and exiting.
_find_members() {
  _list
  _known=$_members$_sessions _members=' ' _sessions=' ' _before=''
  set -- $_groups
  _groups=' '
  for _text; do ! kill -0 "$_text" || _groups="$_groups$_text "; done
  # Every pass but the last adds a process from the table.
  until [ "$_members" = "$_before" ]; do
    _before=$_members
    set -- $_table
    while [ $# -gt 4 ]; do
      _text=$5
      case $_known$_sessions in *" $1 "* | *" s$4 "*) _text=1 ;; esac
      case $_members in *" $1 "*) _text=0 ;; *" $2"[.\ ]*) _text=1 ;; esac
      # The killer itself descends from an action that has restarted sshd.
      if [ "$_text" = 1 ] && [ "$4" != "$_spared" ]; then
        _members="$_members$1 " _sessions="${_sessions}s$4 "
        case $_groups in *" -$3 "*) ;; *) _groups="$_groups-$3 " ;; esac
      fi
      shift 5
    done
  done
}

# Sets _name to the beginning of the command name of _member, as far as it is plain.
_read_name() {
  _name=''
  read -r _name <"/proc/${_member%.*}/comm"
  _name=${_name%%[!A-Za-z0-9._-]*}
}

# _signal NAME…: signals _groups. A group gets a signal at once, so none of its members can fork past it.
# What we may not signal is signalled as its owner, through sudo. Only the script's own user gets the password.
# sudo itself runs as root but exits with its command, so root is not asked just to send it a TERM.
# No `--`: BusyBox refuses it after -s, dash after -0; this form is the one that all take.
_signal() {
  _order="for _text in $*; do kill -\$_text $_groups; done" _owners=''
  for _member in $_members; do
    kill -0 "${_member%.*}" && continue
    _read_name
    for _text in "$_user" $([ "$1$_name" = TERMsudo ] || stat -c %U "/proc/${_member%.*}"); do
      case "$_owners " in *" $_text "*) ;; *) _owners="$_owners $_text" ;; esac
    done
  done
  eval "$_order"
  for _owner in $_owners; do
    (_signal_as_owner)
  done
}

_signal_as_owner() {
  [ "$_owner" = "$_user" ] || _pw='' _user=$_owner
  _su "$_order"
}

# _settle SECONDS [SIGNAL]: waits until no member is left, and fails if one is by then. New groups get SIGNAL.
_settle() {
  _read_clock
  _utmost=$((_now + $1 * 100)) _tries=$(($1 * 10)) _signalled=''
  while [ "$_members" != ' ' ]; do
    [ "$_now" -le "$_utmost" ] && _may_retry || return 1
    [ ! "${2-}" ] || [ "$_groups" = "$_signalled" ] || _signal "$2"
    _signalled=$_groups
    _nap 0.1
    _find_members
    _read_clock
  done
}

# _finish FILE SECONDS: becomes the killer of the script with the claim FILE: sends TERM, and KILL after SECONDS.
# Returns if it is too early to tell. Otherwise exits with 3, or with 0 if the script had ended by itself.
_finish() {
  _load "$1" || return
  _on_signals ''
  LC_ALL=C
  _read_boot
  _stat self
  _spared=$_session
  # The wrapper writes the status and then looks for killers, so at least one of the two sees the other.
  _create "$_key.k$_pid.$_start"
  set -- "$1" "$2" $_identity
  _user=${6#-} _members='' _sessions='' _groups=''
  # What a finished script has left running is a daemon.
  [ ! "$_status" ] && [ "$5" = "$_boot" ] || exit 0
  if ! _is_running "$3" "$4"; then
    # A wrapper is about to write the status, or hidepid hides a sudo that has yet to start the script.
    _exists "$7" && return
    exit 0
  fi
  # With leader and wrapper gone, a session of that number may be a stranger's: then only the tag counts.
  if _is_alive "$3" "$4" || _exists "$7"; then _sessions=" s$3 " _groups=-$3; fi
  _on_exit _kill_groups
  _find_members
  _load "$1"
  if [ "$_status" ]; then
    trap - EXIT
    exit 0
  fi
  # A stopped process acts on TERM only once it continues.
  _signal TERM CONT
  _settle "$2" || _settle 5 KILL
  _note_survivors "$1" "${10-}" "$7"
  # Without a status by now, the wrapper is dead or waits for a leader that has survived. It is replaced.
  _load "$1"
  if [ "$_inside" ] && [ ! "$_status" ] && [ "$1" = "$_key.c" ]; then
    # Until a runner has exited, its pipe would swallow the next exchange.
    _tries=50
    while _exists "$7" && _may_retry && kill -9 "$_pid"; do _nap 0.1; done
    _owns=1 _claimed=1 _unmeasured=1 _exit=- _timed_out=0 _cancelled=0 _output_mark=''
    [ ! -e "$_key.to" ] || _timed_out=1
    _end a 2>&8
  fi
  exit
} 8>&2 2>/dev/null

# The killer's EXIT trap. It also runs when a failed fork makes dash exit, as under a fork bomb.
_kill_groups() {
  kill -9 $_groups 2>/dev/null
  exit 3
}

# _note_survivors FILE FIFOS WRAPPER: sets _inside to the survivors and notes them. Besides the members, these are
# processes that can't be proven to be descendants, and so were not signalled: those in the leader's session,
# and those that still write to the script's FIFOs. The wrapper is none: a shell may keep a command's redirections
# while it waits, and it is listed if it started in the same clock tick as the leader.
_note_survivors() {
  _find_session
  _inside=$_inside${_members% }
  for _member in $_table; do
    _text=/proc/${_member%.*}/fd
    [ "$_text/1" -ef "$2.o" ] || [ "$_text/2" -ef "$2.e" ] || continue
    case $_member in "$3") ;; *.*) _inside="$_inside $_member" ;; esac
  done
  for _member in $_inside; do _note "$1"; done
  _note_strays "${3%.*}" $_table
}

# _note_strays WRAPPER TABLE…: su and sudo may clear the tag, but not the stamp (_stamp). An orphan with only the
# stamp, in the wrapper's control group, comes from this script or from one that ran beside it. So it is named,
# but not signalled, and its note holds no action back. Within the leader's clock tick, the pid tells which is older.
_note_strays() {
  _group=$(cat "/proc/$1/cgroup")
  shift
  while [ $# -gt 4 ]; do
    _member=$1 _file=/proc/${1%.*}
    _has_stamp "$_file" && ! _has_stamp "/proc/$2" && grep -q 'locks  *u' "$_file/limits" &&
      [ $((${1#*.} > _born || ${1%.*} > _leader)) = 1 ] &&
      [ "$(cat "$_file/cgroup")" = "$_group" ] && _note "$_key.s"
    shift 5
  done
}

_note() {
  _read_name
  _create "$1+$_name+$_member"
  _create "left.$_boot"
}

_has_stamp() { read -r _text <"$1/coredump_filter" && [ $((0x$_text & 128)) != 0 ]; }

# Stamps the supervisor and all that descends from it, with the bit that adds private DAX pages to a core dump.
# The supervisor's own processes get a tag that no script has.
_stamp() {
  # shellcheck disable=SC3045
  ulimit -S -w 4194303 || ulimit -S -x 4194303
  _text=0
  _has_stamp /proc/$$ || echo $((0x$_text | 128)) >/proc/$$/coredump_filter
} 2>/dev/null

# _has_living PREFIX FILE…: one of the files is named PREFIX PID.START after a living process; _file is that one.
_has_living() {
  _prefix=$1
  shift
  for _file; do
    # shellcheck disable=SC2295
    _member=${_file##$_prefix}
    _exists "$_member" && return
  done
  false
}

# A killer is at work on a script of _key.
_is_being_ended() { [ -e "$_key.x" ] || [ -e "$_key.to" ] && _has_living '*.k' "$_key".k*; }

# A survivor of one of the run's actions is still running.
_has_survivor() { [ -e "left.$_boot" ] && _has_living '*+' ./*.c+*; }

# Sets _named to `+NAME+PID.START ` for each of the first ten survivors of _key.
_name_survivors() {
  _named=''
  [ -e "left.$_boot" ] || return 0
  set --
  for _file in "$_key".*+*; do
    [ -e "$_file" ] && [ $# -lt 10 ] && set -- "$@" "+${_file#*+}" && _named="$* "
  done
}

# ---- Records ------------------------------------------------------------------------------------
# KEY.w belongs to the wrapper, KEY.c (the claim) to the process that runs the action. Both have two lines.
# 1. Blanks, which the status overwrites in place, so that writing it works on a full disk.
# 2. The identity: pid, start time, boot id, user. A claim adds its wrapper as PID.START, and _streams unless
#    output goes to KEY.o and KEY.e. A final full stop marks the line as complete.

# _create FILE: makes an empty file, or empties one.
_create() { true 2>/dev/null >"$1"; }

# _store FILE TEXT
_store() { printf '%s\n' "$2" 2>/dev/null >"$1"; }

# _set_status STATUS: overwrites the status in the claim of _key.
_set_status() { printf '%-80.80s' "$1" 2>/dev/null 1<>"$_key.c"; }

# _load FILE: reads the two lines into _status and _identity. Fails if the identity is incomplete. A shell
# reads byte by byte, and the status may change meanwhile, so it is read until two reads agree. That happens
# soon, since a status is written only a few times.
_load() {
  _status='' _identity='' _seen=''
  { read -r _status && read -r _identity; } 2>/dev/null <"$1"
  while [ "$_status" != "$_seen" ]; do
    _seen=$_status _status=''
    read -r _status 2>/dev/null <"$1"
  done
  case $_identity in *' .') ;; *) false ;; esac
}

# _find_output KEY: loads the claim like _load, and sets _output_file and _error_file. A name is `-` if the
# action printed nothing there, because later scripts reuse that file.
_find_output() {
  _output_file=$1.o _error_file=$1.e
  _load "$1.c" || return 1
  set -- $_identity
  case $# in
    # The format of a claim written by an earlier version.
    10) _output_file=$6.o _error_file=$6.e ;;
    11) _output_file=$6 _error_file=$7 ;;
  esac
  set -- $_status
  case ${1-} in
    A) _output_file=${3:-$_output_file} _error_file=${4:-$_error_file} ;;
    E)
      [ "$7" != 0 ] || _output_file=-
      [ "$8" != 0 ] || _error_file=-
      ;;
  esac
}

# _measure OUTPUT ERRORS LOG: sizes of these files, into _output_size _error_size _log_size. Forks only
# if one is neither empty nor in _sizes.
_measure() {
  _output_size=0 _error_size=0 _log_size=0 _more=''
  for _file; do
    shift
    [ -s "$_file" ] || continue
    _text=${_sizes#*" $_file:"}
    if [ "$_text" = "$_sizes" ]; then set -- "$@" "$_file"; else _more="$_more ${_text%% *} $_file"; fi
  done
  [ $# = 0 ] || _more="$_more $(stat -c '%s %n' "$@" 2>/dev/null || wc -c "$@" 2>/dev/null)"
  set -- $_more
  while [ $# -gt 1 ]; do
    case $2 in *.o) _output_size=$1 ;; *.e) _error_size=$1 ;; *.l) _log_size=$1 ;; esac
    shift 2
  done
}

# _note_size PID FILE: that process has just appended the last bytes to FILE, so the offset of its standard output is
# the size. Adds it to _sizes, or else forgets them all.
_note_size() {
  [ -s "$2" ] || return 0
  [ "/proc/$1/fd/1" -ef "$2" ] && read -r _more _text 2>/dev/null <"/proc/$1/fdinfo/1" &&
    case $_more$_text in pos:[1-9]*) _sizes=" $2:$_text$_sizes" && return ;; esac
  _sizes=''
}

# _send FILE OFFSET COUNT: prints at most COUNT bytes, then the end marker. dd only seeks the shared offset.
_send() {
  [ "$3" -gt 0 ] || return 0
  {
    [ "$2" = 0 ] || dd bs=1 skip="$2" count=0
    head -c "$3"
  } 2>/dev/null <"$1"
  printf '\n%s.\n' "$_nonce"
}

# ---- Streams of a script ------------------------------------------------------------------------
# Actions and probes write to two FIFOs, and two `cat` processes (copiers) copy them to files. So a script
# can't truncate its own output (`> /dev/stderr` opens the FIFO), and the output ends only when all writers
# have exited (`exec > >(tee LOG)`).
#
# Successive scripts alternate between two pairs of FIFOs; each script is one turn. A copier's arguments name
# its two FIFOs alternately, so it opens the next one once the previous one has no writers and is fully
# copied. One copier thus serves many scripts. But a file that an action has printed to stays with that
# action, and the next script gets a new copier for that stream.
#
# The wrapper holds the current FIFOs open for reading and writing, as 6 and 7. So opening them never blocks,
# and an action gets no SIGPIPE if its copier exits on a full disk: it blocks once the FIFO is full, until a
# status request notices (_unblock). If the wrapper is killed, the copiers exit, because their paths to the
# FIFOs lead through the wrapper's /proc/PID/cwd.

# _open_streams FILES: prepares the output of a script. _pipe names its FIFOs; _printed and _complained are
# the files for its output and errors. Without /proc or FIFOs, _pipe is empty and the script writes directly
# to FILES.o and FILES.e. _streams describes all this for the claim.
_open_streams() {
  _pipe='' _streams='' _mark='' _printed=$1.o _complained=$1.e
  [ "$_proc" ] || return 0
  [ "$_fifos" ] && [ -p "$_fifos.$_turn.o" ] && [ -p "$_fifos.$_turn.e" ] || _make_fifos || return 0
  # A copier's arguments last for only a few more turns than this.
  [ "$_turns" -lt $_lifespan ] || _end_copiers
  [ "$_copier_o$_copier_e" ] || _turns=0
  if [ ! "$_copier_o" ]; then
    _copy o || return 0
    _copier_o=$! _copy_o=$_copy
  fi
  if [ ! "$_copier_e" ]; then
    _copy e || return 0
    _copier_e=$! _copy_e=$_copy
  fi
  _pipe=$_fifos.$_turn _printed=$_copy_o _complained=$_copy_e
  _streams=" $_printed $_complained $_pipe $_copier_o $_copier_e"
}

_make_fifos() {
  _release_fifos
  _count=$((_count + 1)) _fifos=f$_wrapper.$_count _turn=0
  # A script run as another user may reopen them as /dev/stderr. Only we can enter their directory.
  mkfifo -m 622 "$_fifos.0.o" "$_fifos.0.e" "$_fifos.1.o" "$_fifos.1.e" 2>/dev/null && _take_turn && return
  _fifos=''
  false
}

# Opens the FIFOs of _turn, and only then closes those of the last one.
_take_turn() { { command exec 6<>"$_fifos.$_turn.o" 7<>"$_fifos.$_turn.e"; } 2>/dev/null; }

# Stops our copiers and removes the FIFOs. Any remaining reader exits when the last writer does.
_release_fifos() {
  _end_copiers
  _sizes=''
  [ "$_fifos" ] || return 0
  exec 6>&- 7>&-
  rm -f -- "$_fifos".*
  _fifos=''
}

# _copy STREAM: starts a copier to a new file, named in _copy. It outlives loop, link and wrapper. The file
# and the first FIFO are opened before the fork: otherwise a status request could take the copier for dead,
# and a short script could end before it starts. Inherited descriptors are closed, so later FIFOs open as 3 or just above.
# A copier must exit when a write fails, but the cat of BusyBox and of uutils would go on to the next FIFO. There a
# copier serves one script: it runs cat as a child, and opens the next FIFO only if that succeeds.
_copy() {
  _count=$((_count + 1)) _copy=s$_wrapper.$_count.$1
  _text=/proc/${_wrapper%.*}/cwd/$_fifos
  {
    {
      _on_signals ''
      trap - EXIT
      set -- "$_text.$((1 - _turn)).$1" "$_text.$_turn.$1"
      [ $_lifespan != 1 ] || { cat && exec cat 3<"$1" <&3; exit; }
      set -- "$@" "$@" "$@" "$@"
      set -- "$@" "$@" "$@" "$@"
      exec cat - "$@" "$@" "$@" "$@"
    } <&3 3<&- 4<&- 5<&- 6<&- 7<&- &
  } 2>/dev/null >>"$_copy" 3<"$_fifos.$_turn.$1"
}

# The script has ended: the next turn begins.
_turn_streams() {
  [ "$_pipe" ] || return 0
  _turn=$((1 - _turn)) _turns=$((_turns + 1))
  # The state directory may be gone.
  _take_turn || exec 6>&- 7>&-
}

# Waits up to two seconds until the script's output has no writers left and is all in its files. Sets _mark to
# `+` if a process is still writing, or `-` if some output is lost. A copier that waits for the disk has the rest
# of the output, so it gets up to a minute.
_close_streams() {
  [ "$_pipe" ] || return 0
  _tries=0
  until _has_copied "$_copier_o" o && _has_copied "$_copier_e" e; do
    _tries=$((_tries + 1))
    if [ "$_tries" -lt 30 ]; then
      # Both yield the CPU. For a program that does not exist, dash uses vfork, which costs far less than a subshell.
      if [ "$_tries" -lt 10 ]; then ./yield 2>/dev/null; else (:); fi
      continue
    fi
    _read_clock
    [ "$_tries" != 30 ] || _patience=$((_now + 200)) _utmost=$((_now + 6000))
    _stalled='' _children=$(cat /proc/$_copier_o/task/*/children /proc/$_copier_e/task/*/children 2>/dev/null)
    for _copier in $_copier_o $_copier_e $_children; do
      _stat "$_copier" && case $_state in [DT]) _stalled=- ;; esac
    done
    [ ! "$_stalled" ] || [ "$_patience" -gt $((_now + 50)) ] || _patience=$((_now + 50))
    if [ "$_now" -ge "$_patience" ] || [ "$_now" -ge "$_utmost" ]; then
      _mark=${_stalled:-+}
      _drain "$_pipe.o"
      _drain "$_pipe.e"
      _release_fifos
      kill -9 $_children 2>/dev/null
      return 0
    fi
    _nap 0.05
  done
  _note_size "$_copier_o" "$_printed"
  _note_size "$_copier_e" "$_complained"
  [ -e "/proc/$_copier_o/exe" ] && [ -e "/proc/$_copier_e/exe" ] && return
  # A copier has died. Its replacement (_unblock) must not swallow the next script's output.
  _mark=-
  _release_fifos
}

# _drain FIFO: discards what a daemon writes there, for as long as it lives; without a reader it would die of
# SIGPIPE. Descriptor 8 keeps the open from blocking if the last writer has just exited.
_drain() {
  [ -p "$1" ] || return 0
  {
    {
      _on_signals ''
      trap - EXIT
      exec cat <&3 3<&- 4<&- 5<&- 6<&- 7<&- 8<&-
    } &
  } >/dev/null 2>&1 8<>"$1" 3<"$1"
}

# _has_copied PID STREAM: the copier has moved on to this turn's FIFO, or has exited. Its standard input does not
# count: that is the FIFO of its first turn. uutils' cat opens a pipe of its own before the FIFOs.
_has_copied() {
  for _text in 3 5 4 6 7 8 9; do
    [ ! "/proc/$1/fd/$_text" -ef "$_fifos.$_turn.$2" ] || return 0
  done
  [ ! -e "/proc/$1/exe" ]
}

# _end_copier PID
_end_copier() {
  kill -9 "$1" 2>/dev/null
  wait "$1" 2>/dev/null
}

_end_copiers() {
  [ ! "$_copier_o" ] || _end_copier "$_copier_o"
  [ ! "$_copier_e" ] || _end_copier "$_copier_e"
  _copier_o='' _copier_e=''
}

# _unblock KEY: called by the loop for a running action. If a copier has exited on a full disk, discards the
# rest of that stream so that the action can continue.
_unblock() {
  set -- "$1" $_identity
  [ $# -gt 11 ] && [ "$_unblocked" != "$1" ] || return 0
  [ "/proc/${10}/fd/1" -ef "$7" ] && [ "/proc/${11}/fd/1" -ef "$8" ] && return
  # The action may have just ended, and its copiers with it.
  _load "$1.c"
  [ ! "$_status" ] || return 0
  _unblocked=$1
  for _text in "${10} $7 $9.o" "${11} $8 $9.e"; do
    set -- $_text
    [ "/proc/$1/fd/1" -ef "$2" ] || cat "$3" >/dev/null 2>&1 </dev/null 3>&- &
  done
}

# _trim KEY TICKS: keeps the output of a running exchange within the limit, whether or not an engine collects it. Forks
# a trimmer, which looks ten times a second for TICKS times and while the output grows, and otherwise once a second.
# It ends with the action, or when a newer link takes over.
_trim() {
  _key=$1 _tries=$2 _asks=0 _has_given=0
  _check_liveness
  [ "$_wrapper_lives$_status" = 1 ] || return 0
  {
    trap '' HUP
    trap - EXIT
    _running=1 _holed='' _seen_size=''
    while [ "$_running" = 1 ] && _guard; do
      if _may_retry; then _nap 0.1; else _nap 1; fi
      _check_liveness
      _running=$_wrapper_lives$_status
      _find_output "$_key"
      _measure "$_output_file" "$_error_file"
      _punch "$_output_file" "$_output_size"
      _punch "$_error_file" "$_error_size"
      [ "$_seen_size" = "$_output_size.$_error_size" ] || [ ! "$_holed" ] || _tries=20
      _seen_size=$_output_size.$_error_size
    done
  } </dev/null >/dev/null 2>&1 3>&- &
}

# _punch FILE SIZE: frees all but the head and the tail, and notes the start and the end of that hole in FILEh. The head
# has room for a status request that begins at its end.
_punch() {
  _text=$(($2 - _kept))
  [ "$_text" -gt "$_head" ] || return 0
  _holed=1 _hole_start=$_head
  # An earlier link may have had a lower limit.
  [ ! -s "$1h" ] || { read -r _hole_start _hole <"$1h" && [ "$_text" -gt "$_hole" ]; } || return 0
  echo "$((_hole_start < _head ? _hole_start : _head)) $_text" >"$1h"
  fallocate -p -o "$_head" -l $((_text - _head)) "$1"
}

# _portion FILE OFFSET SIZE: sets _text to the number of bytes to send. If those would reach into a hole, as for an
# engine with a higher limit, it is minus the distance to the end of the hole.
_portion() {
  _text=$(($3 - $2)) _hole=0 _hole_start=0
  [ "$_text" -le "$_limit" ] || _text=$_limit
  [ ! -s "$1h" ] || read -r _hole_start _hole <"$1h"
  [ "$2" -ge "${_hole:-0}" ] || [ $(($2 + _text)) -le "$_hole_start" ] || _text=$(($2 - _hole))
}

# ---- The wrapper: runs an exchange ---------------------------------------------------------------
# A wrapper is either the link's runner or a process that the loop forked for one exchange. It reports on
# standard error; descriptor 5 is the runner's pipe from the loop. The items of an exchange form one `&&`
# list, so an item ends the exchange by failing.

# Makes this process a wrapper.
_serve() {
  _on_signals "$_held"
  _on_exit _fail
  _stat self
  _wrapper=$_pid.$_start _is_over=1 _question=0
  _count=0 _turns=0 _fifos='' _copier_o='' _copier_e='' _pipe='' _idle_timer=''
}

# _r KEY FREE USER: in a wrapper, begins an exchange. In the loop, passes the frame to a wrapper: to the
# runner if the engine says that it is FREE.
_r() {
  if [ ! "$_wrapper" ]; then
    _user=$3
    _verify_password
    _give "$1" "$2"
    return 1
  fi
  _key=$1 _user=$3 _owns='' _exit=- _timed_out=0 _cancelled=0 _satisfied='' _claimed=''
  _unmeasured='' _cd='' _in='' _timer='' _input=/dev/null
  _output_file=- _error_file=- _output_mark='' _sizes=''
  _guard
  case $? in
    0) ;;
    1) return 1 ;;
    2)
      _u 'the state directory is gone'
      return
      ;;
  esac
  _is_over=''
  if [ ! "$_prologue" ]; then
    _u 'no space in the state directory'
  elif [ -e "$_key.c" ] || [ -s "$_key.b" ]; then
    _end y
  elif [ -e "$_key.w" ]; then
    _w
  fi
}

# Takes the lock KEY.w; not needed if the action comes first, since the claim then does the same job. If
# another wrapper is running or has finished, this one changes nothing and reports `y`. If several find a dead
# wrapper, the first to create KEY.t… replaces it.
_w() {
  [ ! "$_owns" ] || return 0
  _self="${_wrapper%.*} ${_wrapper#*.} $_boot ${_user:--} ."
  set -C
  _made=0
  { _made=1 && printf '%-240s\n%s\n' '' "$_self" && _made=2; } 2>/dev/null >"$_key.w"
  set +C
  case $_made in
    2) _owns=1 ;;
    1)
      rm -f -- "$_key.w"
      _u
      ;;
    0)
      if [ ! -e "$_key.w" ]; then
        _u
      elif _belongs_to_another; then
        _end y
      elif printf '%-240s\n%s\n' '' "$_self" 2>/dev/null 1<>"$_key.w"; then
        _owns=1
      else
        _u
      fi
      ;;
  esac
}

# KEY.w belongs to another wrapper: one that is running, has finished, or won the race to replace a dead one.
_belongs_to_another() {
  # An incomplete file is either about to be written, or torn because its creator was killed.
  _load "$_key.w" || { sleep 1 && _load "$_key.w"; }
  [ ! "$_status" ] || return 0
  set -- $_identity
  [ "${3-}" != "$_boot" ] || ! _is_alive "$1" "$2" || return 0
  set -C
  _made=0
  _create "$_key.t${1-}.${2-}" || _made=1
  set +C
  [ "$_made" = 1 ]
}

# _why [DEFAULT]: prints the system's reason why no file can be written. Also asks df, because
# dash calls a full disk an I/O error.
_why() {
  LC_ALL=C
  _text=$({ printf '%240s' . >"$_key.tw"; } 2>&1) && _text=${1:-its files could not be written}
  rm -f -- "$_key.tw"
  set -- $(LC_ALL=C df -Pk . 2>/dev/null)
  [ "${11:-64}" -ge 64 ] || _text="the disk is full, ${11} KiB are free in $PWD"
  printf %s "${_text##*: }"
}

# _end VERDICT INDEX REASON: ends the exchange. Writes the status, then announces it on a fresh line. Always
# fails, which ends the `&&` list.
_end() {
  _is_over=1
  if [ "$_output_mark" = '!' ]; then
    _record="$1 0 $_exit $_timed_out $_cancelled 0! 0 0"
  elif [ "$_owns" ]; then
    [ ! -e "$_key.x" ] || _cancelled=1
    case $1$_timed_out$_cancelled.${_code-} in
      [ak]00.129 | [ak]00.137 | [ak]00.143) ! _is_shutting_down || set -- "$1" "${2-}" shutdown ;;
    esac
    if [ "$_unmeasured" ]; then
      _record='- - -'
    else
      _measure "$_output_file" "$_error_file" "$_key.l"
      _record="$_output_size$_output_mark $_error_size $_log_size"
    fi
    _record="$1 ${2:-0} $_exit $_timed_out $_cancelled $_record ${3-}"
    if [ "$_claimed" ]; then
      _set_status "E $_record"
    else
      printf '%-240.240s' "E $_record" 2>/dev/null 1<>"$_key.w"
    fi
    # Without FIFOs, a daemon may still be adding to the files.
    [ "$_unmeasured" ] || [ ! "$_pipe" ] || [ "$_output_size$_error_size$_log_size" = 000 ] ||
      _attach "$_output_file" "$_error_file" "$_key.l"
  else
    _record="$1 ${2:-0} - 0 0 0 0 0 ${3-}"
  fi
  _name_survivors
  printf '\n%s E %s %s\n' "$_nonce" "$_key" "$_named$_record" >&2 2>/dev/null
  false
}

# _attach FILE…: sends the measured files ahead of the end record if they are small, which saves a status request.
# The nonce stands for a newline. The engine ignores a file of the wrong length: `read` drops NUL bytes.
_attach() {
  for _file; do
    [ $((_output_size + _error_size + _log_size)) -le 2048 ] && [ -s "$_file" ] || continue
    _text=''
    while IFS= read -r _more && [ ${#_text} -lt 4096 ]; do _text=$_text$_more$_nonce; done <"$_file"
    printf '\n%s D %s\n' "$_nonce" "$_key ${_file##*.} $_text$_more"
  done
  _text='' _more=''
} >&2 2>/dev/null

# _u [REASON]: ends an exchange that has not started. Without a reason, finds out why a file could not be written.
_u() { _end n 0 "${1-$(_why)}"; }

# The wrapper's EXIT trap. It must not fork, since dash gets here when a fork fails. If the action's exit
# status is already recorded, no end is written, and the engine runs the checks again. So the runner must
# exit, or it would appear to be still running them.
_fail() {
  _stop_idle_timer
  if [ "$_is_over" ]; then
    # The copiers would exit by themselves, but only later.
    kill -9 $_copier_o $_copier_e 2>/dev/null
    return 0
  fi
  _unmeasured=1
  [ ! "$_timer" ] || kill "$_timer" 2>/dev/null
  [ "$_claimed" ] || _u 'no process could be started'
}

# _limit MILLISECONDS FILE MARK: starts a background timer, its pid in _timer. On expiry it creates the file
# MARK and ends the script with the claim FILE.
# A probe's timer sleeps on, and serves the next script with the same limit, which saves starting `sleep`. When it wakes,
# it finds its latest orders in a file, and sleeps for the rest of that script's time.
# The TERM trap is unset around the fork: a new child briefly keeps our handler and would swallow a TERM.
_limit() {
  _timer=''
  [ "$1" != 0 ] || return 0
  _read_clock
  _due=$((${_now#0} + $1 / 10))
  if [ -e "/proc/$_idle_timer/exe" ] && [ "$_timer_kind" = "$1${_pw:+p}$_no" ] && _tell_timer "$_due $2 $3 $_key"; then
    _timer=$_idle_timer _idle_timer=''
    return
  fi
  _stop_idle_timer
  _timer_kind=$1${_pw:+p}$_no _wakes=$_due _count=$((_count + 1)) _orders=o$_wrapper.$_count
  trap - TERM
  _run_timer "$@" &
  _timer=$!
  _on_signals "$_held"
}

_run_timer() {
  exec 5<&- 6>&- 7>&-
  _line='' _sec='' _yo=''
  trap - EXIT
  # The trap uses `$!`, which is set as soon as `sleep` is forked; until then it is the wrapper's last job.
  _before=$!
  # KILL: a child that is not `sleep` yet still has our handler and would swallow a TERM.
  # It waits, because a container's first process may not reap an orphan.
  trap '[ "$!" = "$_before" ] || { kill -9 "$!" && wait "$!"; } 2>/dev/null; exit 0' TERM
  _sleep "$1"
  if read -r _text 2>/dev/null <"$_orders"; then
    [ "$_text" ] || exit 0
    set -- $_text
    _key=$4
    _read_clock
    [ "$1" -lt "$_now" ] || _sleep $((($1 - _now + 2) * 10))
  fi
  trap '' TERM
  _create "$3"
  _tries=30
  while _finish "$2" 10; _may_retry; do
    _nap 1
  done
  exit 3
}

# _sleep MILLISECONDS: in the background, so that a trap can run meanwhile.
_sleep() {
  _text=$((1000 + $1 % 1000))
  sleep "$(($1 / 1000)).${_text#1}" 2>/dev/null &
  wait "$!" || {
    sleep $(($1 / 1000 + 1)) &
    wait "$!"
  }
}

# _tell_timer ORDERS: succeeds if the timer is certain to read them. It is not told in its last second, so that it
# does not read a line that is being overwritten.
_tell_timer() { _has_time 100 && echo "$1" 2>/dev/null 1<>"$_orders" && _has_time 0; }

_has_time() { _read_clock && [ "$_now" -gt 0 ] && [ "$_now" -lt $((_wakes - $1)) ]; }

# After its time, the timer may be gone and its pid a stranger's.
_stop_idle_timer() {
  [ "$_idle_timer" ] && _stat "$_idle_timer" && [ "$_parent" = "${_wrapper%.*}" ] && kill "$_pid" 2>/dev/null
  _idle_timer=''
}

# Stops the timer, and waits for any killer: up to two minutes for a cancel. Succeeds if the timer ended the script.
_unlimit() {
  _timer_code=0 _tries=1200
  [ ! "$_timer" ] || kill "$_timer" 2>/dev/null
  while [ "$_timer" ]; do
    wait "$_timer"
    _timer_code=$?
    [ "$_timer_code" -gt 128 ] && kill -0 "$_timer" 2>/dev/null || break
  done
  while _is_being_ended && _may_retry; do _nap 0.1; done
  [ "$_timer_code" = 3 ]
}

# _has CODE: the script's file was written. Scripts run through sudo need no file.
_has() { [ "$_user" ] || [ -s "t.$_link.$1" ]; }

# _run CLAIM CODE FILES: runs the script that `_t CODE` wrote, in a new session; sets _code to its status.
# `_sec` exports its secrets, `_in` is the command of its `#!` line, `_cd` its directory if not the home,
# `_input` its standard input. `_yo` is the line piped to a shell behind sudo, which can't read our files.
_run() {
  _open_streams "$3"
  _count=$((_count + 1)) _unread=$3.tn$_wrapper.$_count
  set -- "$1" "$2" "${_pipe:-$3}"
  if [ "$_user" ]; then
    _with_password _run_as_user "$1" "$3"
  elif [ "$_sec" ] || [ ! "$_held" ]; then
    (
      _on_signals -
      eval "$_sec"
      _launch "$@" exec
    ) 2>>"$3.e"
  else
    # dash starts a simple command with vfork, which is much cheaper than a subshell.
    _launch "$@"
  fi
  _take_code $?
  # After a cancel, 0 proves nothing: a TERM handler that ends with `exit` returns it too.
  _caught=''
  [ "$_code" != 0 ] || [ ! -e "$_key.x" ] || _code=143 _caught=caught
  _turn_streams
}

# _launch CLAIM CODE FILES [exec]. Standard error is passed as descriptor 9: dash would print "Killed" to it.
_launch() {
  ${4-} $_setsid $_shell -eu "./$_prologue" "$1" "$_wrapper$_streams" "$_boot" \
    "$_umask" "t.$_link.$2" '' "$_in" "$_cd" <"$_input" >>"$3.o" 9>>"$3.e" 5<&- 6>&- 7>&-
}

# The prologue runs in the new session's process and writes the claim just before it becomes the script. The
# claim holds pid, start time, boot id, user, the wrapper's pid and start time, and the streams. KEY.b is
# evidence of the claim in case that is lost (a home on a file server).
# The tag is set again behind sudo, where PAM may have reset the limits. dash calls that limit -w, the others -x.
# -w comes first: BusyBox before 1.31 has it too, and exits with 0 on an unknown option.
# Exit statuses: 95 the start directory is gone; 96 no such interpreter; 97 already claimed; 98 no space to
# write the claim; 99 the claim can't be created.
_PROLOGUE='_claim=$1 _wrapper=$2 _boot=$3 _umask=$4 _code=$PWD/$5 _user=$6 _in=$7 _cd=$8 _ask=${9-} _start= _tag= _null=/dev/null
[ "$_user" ] || exec 2>&9 9>&-
if [ "$_cd" ] && [ ! -x "$_cd/." ]; then
  echo "the directory of the runbook is gone: $_cd" >&2
  exit 95
fi
if [ "$_in" ]; then
  eval "set -- $_in"
  command -v "$1" >/dev/null || exit 96
  case $1 in */*) [ -x "$1" ] || exit 96 ;; esac
fi
if IFS= read -r _start 2>/dev/null <"/proc/$$/stat"; then
  set -- ${_start#*")"}
  _start=${20}
  _tag=$((_start * 4194304 + $$))
  _tag="{ ulimit -S -w $_tag || ulimit -S -x $_tag || :; } 2>/dev/null;"
  eval "$_tag"
else
  set -- $(ps -o lstart= -p "$$")
  _start=${1-}-${2-}-${3-}-${4-}
fi
set -C
_made=0
{
  _made=1 && printf "%-80s\n%s\n" "" "$$ $_start $_boot ${_user:--} $_wrapper ." && _made=2
} 2>/dev/null >"$_claim" || :
set +C
case $_made in
  0) [ ! -e "$_claim" ] || exit 97; exit 99 ;;
  1) exit 98 ;;
esac
case $_claim in *.c) printf x 2>/dev/null >>"${_claim%c}b" || : ;; esac
umask "$_umask"
if [ "$_cd" ]; then
  cd "$_cd" || exit 95
else
  cd "${HOME:-/}" 2>/dev/null || cd /
fi
unset OLDPWD _claim _wrapper _boot _start _made _umask _cd
if [ "$_user" ]; then
  set -- -n
  [ ! "$_ask" ] || set -- -A -k -p "$_ask"
  exec sudo "$@" -H -u "$_user" -- /bin/sh -c "${_tag}IFS= read -r _l; eval \"\$_l\""
fi
set --
[ ! "$_in" ] || eval "exec $_in \"\$_code\""
. "$_code"'

# _a MILLISECONDS CODE: runs the action. CODE is a number given to `_t`. An uploaded file (KEY.tu, see
# bring.sh) becomes its standard input and is removed when it ends.
_a() {
  [ ! "$_satisfied" ] || return 0
  if [ -e "$_key.x" ]; then
    _u 'cancelled before it started'
    return
  fi
  if _has_survivor; then
    _text=${_file#*+}
    _u "process $_pid (${_text%+*}) of an earlier attempt is still running;"' end it, then resume'
    return
  fi
  if ! _has "$2"; then
    _u
    return
  fi
  [ ! -e "$_key.tu" ] || _input=$_key.tu
  _limit "$1" "$_key.c" "$_key.to"
  _run "$_key.c" "$2" "$_key"
  if [ ! -e "$_key.c" ] && [ -s "$_key.b" ]; then
    printf '%-80s\n%s\n' '' "1 0 $_boot ${_user:--} $_wrapper$_streams ." 2>/dev/null >"$_key.c"
  fi
  # Only the process that made the claim can exit with 0, so there is no need to read the claim then.
  if [ "$_code" = 0 ] && [ -s "$_key.c" ]; then _identity=" $_wrapper "; else _load "$_key.c"; fi
  case $_identity in
    *" $_wrapper "*)
      _claimed=1 _owns=1
      if [ ! "$_user" ] || [ ! -e "$_unread" ]; then
        _exit=$_code
        _set_status "A $_exit"
      fi
      [ "$_input" = /dev/null ] || rm -f -- "$_input"
      _input=/dev/null
      _unlimit && _timed_out=1
      _close_streams
      _keep_output
      case $_exit$_timed_out in
        00) true ;;
        -*)
          _explain_sudo
          _u "$_reason"
          ;;
        *) _end a 0 $_caught ;;
      esac
      return
      ;;
  esac
  _unlimit && _timed_out=1
  _close_streams
  if [ ! -e "$_prologue" ]; then
    # The action removed the state directory, including its own claim and output.
    _claimed=1 _exit=$_code _output_mark='!'
    if [ "$_exit$_timed_out" = 00 ]; then _end i; else _end a; fi
    return
  fi
  if [ "$_code" = 97 ]; then
    _owns=''
    _end y
    return
  fi
  [ "$_code" != 98 ] || rm -f -- "$_key.c"
  _explain_prologue
  _u "$_reason"
}

# Sets _reason to why the prologue made no claim.
_explain_prologue() {
  case $_code in
    95) _reason="the directory of the runbook is gone: ${_cd%%"$_n"*}" ;;
    96) _reason='its interpreter was not found' ;;
    9[89]) _reason=$(_why) ;;
    *)
      _reason="it exited with status $_code before it made its claim"
      case $_code in [12]) _reason=$(_why "$_reason") ;; esac
      ;;
  esac
}

# Reserves the files that the action printed to: stops their copiers, so that no later script writes there.
_keep_output() {
  _output_mark=$_mark
  if [ -s "$_printed" ]; then
    _output_file=$_printed
    [ ! "$_copier_o" ] || _end_copier "$_copier_o"
    _copier_o=''
  fi
  if [ -s "$_complained" ]; then
    _error_file=$_complained
    [ ! "$_copier_e" ] || _end_copier "$_copier_e"
    _copier_e=''
  fi
}

# _take_code STATUS: sets _code. ksh adds 256 to a signal's number.
_take_code() { _code=$(($1 < 256 ? $1 : $1 - 128)); }

# _has_text FILE SAYS: searches its first MiB, with the test that SaidText has written. Leaves _text empty if the file can't
# be read. The subshell is a fork.
_has_text() {
  _text=$(head -c 1048576 "$1" && echo .)
  (LC_ALL=C && set -- "${_text%.}" "$2" && eval "$2")
} 2>/dev/null

# _judge SAYS KIND: sets _answer for the probe that has just ended. Its status counts only if it provably is the
# script's own; otherwise _reason says what failed. KIND is the probe's STAGE and NEGATED.
_judge() {
  _answer=c
  [ "$_late" = 0 ] || return 0
  if [ ! -s "$_asked.q" ]; then
    _explain_prologue
  elif [ ! "$_user" ]; then
    :
  elif [ "$_code" = 1 ] || [ -e "$_unread" ]; then
    _explain_sudo
  elif [ "$_code" = 251 ]; then
    # sudo fails with 1, so the shell behind it reports a probe's 1 as 251 (ItemCoder).
    _code=1
  fi
  if [ "$_reason" ]; then
    _code=126
    return
  fi
  case $_code in 0) _answer=h ;; 1) _answer=d ;; esac
  # A command that has failed, as docker does without its daemon, has not answered. So it opens no `not` or `unless`.
  case $_code:${1:+$2} in 1:?1 | 1:u0) _answer=c ;; esac
  if [ "$1" ] && [ "$_answer" = h ]; then
    _has_text "$_printed" "$1" && return
    _answer=d
    [ "$_text" ] || _reason='its output is unreadable'
    [ "$_mark" != - ] || _reason="its output was lost: $(_why)"
    _measure "$_printed"
    [ "$_output_size" -le 1048576 ] || _reason='`says` searches only the first MiB of its output'
    if [ ! "$_reason" ] && _has_text "$_complained" "$1"; then
      _reason='the text is on standard error: add 2>&1'
      # A no must not let an action run, or a guard pass.
      case $2 in [rc]0) return ;; esac
    fi
  fi
  [ "$_answer" = d ] || return 0
  # Without FIFOs, a full disk fails the script's own writes.
  [ "$_pipe" ] || echo 2>/dev/null >"$_asked.w" || _reason=$(_why)
  # A script may catch the TERM of a cancel and exit with 1.
  [ ! "$_reason" ] && [ ! -e "$_key.x" ] || _answer=c
}

# _end_unanswered STAGE INDEX REASON: ends the exchange at a probe that has no answer in the log.
_end_unanswered() {
  case $_claimed$1 in
    *o) _end o "$2" "$3" ;;
    1*) _end i ;;
    *) _u "$3" ;;
  esac
}

# _q STAGE INDEX MILLISECONDS NEGATED SAYS CODE: runs a probe. STAGE is r, u, c or o. The answer is h (holds),
# d (does not hold) or c (can't tell).
_q() {
  case $_satisfied$1 in 1[uc]) return 0 ;; esac
  if ! _has "$6"; then
    _end_unanswered "$1" "$2" "$(_why)"
    return
  fi
  # The probe may reuse files that the action left empty: record for status requests which are the action's.
  [ ! "$_claimed" ] || _set_status "A $_exit $_output_file $_error_file"
  _asked=$_key.p$_wrapper.$_question
  _question=$((_question + 1))
  _read_clock
  _since=$_now
  _limit "$3" "$_asked.q" "$_asked.t"
  _run "$_asked.q" "$6" "$_asked"
  # The status keeps a later cancel away from what this probe has left running.
  [ ! -s "$_asked.q" ] || printf A 2>/dev/null 1<>"$_asked.q"
  _late=0 _cut=0 _reason=''
  if [ "$_timer" ] && _tell_timer ''; then _idle_timer=$_timer _timer=''; fi
  _unlimit && _late=1
  _close_streams
  _judge "$5" "$1$4"
  [ ! "$_reason" ] || { _sizes='' && _create "$_printed" && _store "$_complained" "$_reason"; }
  case $4$_answer in 1h) _answer=d ;; 1d) _answer=h ;; esac
  _read_clock
  _measure "$_printed" "$_complained"
  [ "$_output_size" -le 65536 ] || _output_size=65536 _cut=1
  [ "$_error_size" -le 4096 ] || _error_size=4096
  # If the log can't be written, a verdict is still valid, but an `output` has lost its value and fails.
  {
    _text="$1 $2 $_answer $_code $_late $_output_size $_error_size $_cut $((_now - _since))0"
    printf '=R %s\n' "$_text" &&
      { [ "$_output_size" = 0 ] || head -c "$_output_size" "$_printed"; } &&
      { [ "$_error_size" = 0 ] || head -c "$_error_size" "$_complained"; } &&
      printf '\n.\n' && _note_size self "$_key.l"
  } 2>/dev/null >>"$_key.l" || _mark=- _sizes=''
  [ "$1$_mark" != o- ] || _answer=c
  if [ "$_mark" = + ]; then
    rm -f -- "$_printed" "$_complained"
  elif [ "$_output_size$_error_size" != 00 ]; then
    # Truncate the files for the next script. Copiers append, so they continue at offset 0.
    _create "$_printed" && _create "$_complained"
  fi
  if [ "$_answer$_mark" = c- ]; then
    _end_unanswered "$1" "$2" "${_reason:-$(_why)}"
    return
  fi
  case $1$_answer in
    r[dc]) _end r "$2" ;;
    uh) _satisfied=1 ;;
    uc) _end u "$2" ;;
    c[dc]) _end k "$2" ;;
    o[dc]) _end o "$2" "$_reason" ;;
  esac
}

# The last item of every exchange.
_e() {
  if [ "$_satisfied" ]; then _end s; else _end c; fi
}

# ---- The runner ---------------------------------------------------------------------------------
# Children started with `&` ignore SIGINT and SIGQUIT; members of a foreground pipeline don't. So loop and
# runner form one: `_lead | _hatch`. Descriptors 4 and 6 are the link's standard output and error.

_lead() {
  exec 3>&1 >&4 2>&6 4>&- 6>&-
  trap "$_held" PIPE
  _on_exit _survive
  _loop
  _leave
}

# Ends the loop. What is still running has no collector from now on.
_leave() {
  trap - EXIT
  for _exchange in $_given $_forked; do _trim "${_exchange%.*}" 50; done
  exit 0
}

# A shell waits for every member of a pipeline. So the runner is a child of the member and kills it: the link
# then ends with its loop, even while an action is running.
_hatch() {
  _stat self
  _hatched_by=$_pid
  (_runner)
  exit 0
}

_runner() {
  exec 5<&0 </dev/null >&6 2>&6 4>&- 6>&-
  _setsid=setsid
  _serve
  [ "$_parent" != "$_hatched_by" ] || kill -9 "$_hatched_by"
  while _read_frame <&5; do
    eval "$_line"
    _line='' _sec='' _yo='' _pw=''
  done
  exit 0
}

# ---- The loop: frames ---------------------------------------------------------------------------

_reply() { printf '%s\n' "$_nonce $*"; }

# Checks the epoch, for every frame. Each link creates a file in epochs/ named by its epoch; the highest wins.
# Returns 1 if this link is stale, 2 if the state directory was removed (no file can be made there then).
_guard() {
  set -- epochs/*
  for _text; do :; done
  case $_text in
    "epochs/$_epoch") return 0 ;;
    'epochs/*') return 2 ;;
  esac
  _reply S "${_text#epochs/}"
  false
}

# _t NUMBER CODE: stores a script in a file, for later frames of this link. It contains no values. An empty
# file means that the disk was full.
_t() {
  [ ! "$_wrapper" ] || return 0
  _store "t.$_link.$1" "$2" || _create "t.$_link.$1"
}

# _give KEY FREE: passes the frame to the runner, or forks a wrapper if the runner is busy or dead. _forked
# lists those wrappers as KEY.PID, for status requests that arrive before a wrapper has written a file.
_give() {
  if [ "$2" ] && [ "$_has_runner" ]; then
    _given=$1.0
    printf '%s\n' "$_header$_line" 2>/dev/null >&3 && return
    _has_runner=''
  fi
  _bury
  _forking=$1
  if [ "${BASH_VERSION-}" ]; then
    set -m
  elif [ ! "$_knows_env" ]; then
    _knows_env=1
    env --default-signal=INT,QUIT >/dev/null 2>&1 &&
      _setsid='env --default-signal=INT,QUIT setsid'
  fi
  {
    _serve
    eval "$_line"
    exit 0
  } </dev/null >&2 3>&- &
  _forked="$_forked $1.$!" _forking=''
  set +m
}

# Removes wrappers that have exited from `_forked`.
_bury() {
  jobs >/dev/null 2>&1
  _more=''
  for _text in $_forked; do
    kill -0 "${_text#*.}" 2>/dev/null && _more="$_more $_text"
  done
  _forked=$_more
}

# Sets _wrapper_lives and _group_lives for a status request, and _saw_claim if they come from the claim.
_check_liveness() {
  _wrapper_lives=0 _group_lives=- _user='' _saw_claim=''
  if _load "$_key.c"; then
    _saw_claim=1
    set -- $_identity
    if [ "$3" = "$_boot" ]; then
      [ "$4" = - ] || _user=$4
      [ "$_asks" = 0 ] || [ -r /proc/1/stat ] || _verify_password
      [ "$_asks" = 0 ] || ! { _is_running "$1" "$2" || _is_being_ended; } || _group_lives=1
      if _exists "$5"; then
        _wrapper_lives=1
        [ "$_status" ] || _unblock "$_key"
      fi
    fi
  elif _load "$_key.w"; then
    set -- $_identity
    [ "$3" != "$_boot" ] || ! _is_alive "$1" "$2" || _wrapper_lives=1
  else
    # Writing an empty line succeeds only while the runner is alive.
    [ "$_has_given" = 1 ] && echo 2>/dev/null >&3 && _wrapper_lives=1
    for _more in $_forked; do
      [ "${_more%.*}" = "$_key" ] && _stat "${_more#*.}" || continue
      case $_state in [ZX]*) ;; *) _wrapper_lives=1 ;; esac
    done
  fi
  [ "$_asks$_group_lives" != 1- ] || _group_lives=0
}

# _l KEY OFFSETS(output errors log) LIMIT ALIVE RUNNER: answers a status request. RUNNER is 1 if the runner
# got the exchange and the engine has not seen its end. Liveness is checked before the status is read, so an
# exchange that has just finished is never reported as "dead, and no status".
_l() {
  _guard
  [ $? != 1 ] || return 0
  _read_boot
  _key=$1 _output_from=$2 _error_from=$3 _log_from=$4 _limit=$5
  _asks=$6 _has_given=$7
  _check_liveness
  _claim=a
  [ ! -e "$_key.c" ] && [ ! -s "$_key.b" ] || _claim=t
  _find_output "$_key" && _claim=p
  if [ "$_claim$_saw_claim" = p ]; then
    # The action has started since liveness was checked, and must not be reported as "claimed, and dead".
    _check_liveness
    _find_output "$_key"
  fi
  _record=$_status
  if [ ! "$_record" ]; then
    _load "$_key.w"
    _record=$_status
  fi
  # The runner outlives the exchange, but is no longer its wrapper.
  case $_record in
    E*)
      _name_survivors
      _wrapper_lives=0 _record="E $_named${_record#E }"
      ;;
  esac
  _measure "$_output_file" "$_error_file" "$_key.l"
  if [ "$_output_size$_error_size" != 00 ]; then
    # Check again: the bytes may be from a probe that has just reused a file which the action left empty.
    _find_output "$_key"
    [ "$_output_file" != - ] || _output_size=0
    [ "$_error_file" != - ] || _error_size=0
  fi
  _portion "$_output_file" "$_output_from" "$_output_size"
  _output_count=$_text
  _portion "$_error_file" "$_error_from" "$_error_size"
  _error_count=$_text _log_count=$((_log_size - _log_from))
  [ "$_log_count" -le 131072 ] || _log_count=131072
  set -- "$_key" "$_boot" "$_claim" "$_wrapper_lives" "$_group_lives" \
    "$_output_from" "$_error_from" "$_log_from" "$_output_size" "$_error_size" "$_log_size" \
    "$_output_count" "$_error_count" "$_log_count" "$_record"
  _reply L "$*"
  _send "$_output_file" "$_output_from" "$_output_count"
  _send "$_error_file" "$_error_from" "$_error_count"
  _send "$_key.l" "$_log_from" "$_log_count"
  # The link may go silent without closing.
  case $_claim$_wrapper_lives$_trimmed in
    *" $_key "*) ;;
    p1*) _trimmed="$_trimmed$_key " && _trim "$_key" 0 ;;
  esac
}

# _c KEY SECONDS: cancels the running action or probe. KEY.x is created before TERM is sent.
_c() {
  _guard || return 0
  _user=''
  if _load "$1.c" || _load "$1.w"; then
    set -- "$1" "$2" $_identity
    [ "$6" = - ] || _user=$6
  fi
  _verify_password
  {
    _key=$1
    _create "$1.x"
    for _file in "$1".p*.q; do
      _load "$_file" && [ ! "$_status" ] && (_finish "$_file" "$2")
    done
    # Retry, since an action that is about to start has no claim yet.
    _tries=30
    while _finish "$1.c" "$2"; _may_retry; do
      _load "$1.w"
      case $_status in E*) break ;; esac
      _nap 1
    done
  } </dev/null >/dev/null 2>&1 3>&- &
}

# _d KEY…: removes the output of these exchanges; claims and statuses stay.
_d() {
  _guard || return 0
  {
    for _key; do
      _find_output "$_key"
      set -- "$@" "$_output_file" "$_error_file" "$_key.l" "$_key.x" "$_key".[pt]*
      shift
    done
    rm -f -- "$@"
  } </dev/null >/dev/null 2>&1 3>&- &
}

# _h KEY.o|KEY.e COUNT: frees the first COUNT bytes of the stream's file by punching a hole.
_h() {
  _guard || return 0
  _find_output "${1%.?}"
  case $1 in *.o) _file=$_output_file ;; *) _file=$_error_file ;; esac
  fallocate -p -o 0 -l "$2" "$_file" </dev/null >/dev/null 2>&1 3>&- &
}

# _b MARK: removes the run's files. A MARK is left in the file `ended`, to detect an old copy of the journal.
# Without a MARK, the last run to clean up also removes the parent directories that we created.
_b() {
  _guard || return 0
  [ ! "${1-}" ] || _store "${_dir%/*}/ended" "$1"
  # The notes of survivors must stay, to refuse a rollback beside them.
  ! _has_survivor || return 0
  # The copies of directories (directory.sh). A damaged note must not remove anything else.
  read -r _text <code && case $_text in */reprise-c*) rm -rf "$_text" ;; esac
  # Removing many files outlasts the engine, and a rollback may need the name meanwhile.
  _text=$_dir+$$
  mv -- "$_dir" "$_text" || _text=$_dir
  rm -rf -- "$_text"
  rmdir -- "${_dir%/*}"
  set -- "$_base"/*
  [ ! -e "$1" ] || return 0
  # Two links that started at once may each have created part of the path: take the shortest entry.
  _topmost=$_base
  while read -r _text; do
    [ ${#_text} -ge ${#_topmost} ] || _topmost=$_text
  done <"$_base/.made"
  rm -f -- "$_base/.made"
  _text=$_base
  # Test the directory, not rmdir's status: a concurrent clean-up may have removed it first.
  while rmdir -- "$_text"; [ ! -d "$_text" ]; do
    [ "$_text" != "$_topmost" ] || return 0
    _text=${_text%/*}
  done
} </dev/null >/dev/null 2>&1

_p() {
  _guard
  [ $? = 1 ] || _reply P "$1"
}

# The engine is closing the link.
_x() {
  _reply Q
  _leave
}

# The loop's EXIT trap. A failed fork makes dash exit: answer the frame and restart the loop. This works once.
_survive() {
  [ "$_forking" ] || return 0
  _reply X "$_forking no process could be started"
  _forking=''
  _loop
}

_loop() { while _read_frame; do eval "$_line"; done; }

# Sets _line to the next frame. `read` takes a system call for each byte, so a long frame follows a line `#LENGTH`,
# which _header keeps, and is read by a fork of dd. That dd must not read ahead: _bk is `a.b` if it has passed the test.
# A frame is whole if it has its newline.
_read_frame() {
  _header=''
  IFS= read -r _line || return
  case $_line in '#'*) _header=$_line$_n ;; *) return 0 ;; esac
  [ "$_bk" ] || _bk=$(echo ab | { _read_bytes 1; cat; })
  if [ "$_bk" = a.b ]; then
    _line=$(_read_bytes "${_line#?}")
    case $_line in *"$_n.") _line=${_line%??} ;; *) return 1 ;; esac
  else
    IFS= read -r _line
  fi
}

_read_bytes() {
  dd bs="$1" count=1 iflag=fullblock 2>/dev/null
  printf .
}

_unfit() {
  _reply U "$*"
  exit 0
}

# Succeeds if logind kills this session's processes when it ends (KillUserProcesses), so that no action would
# outlive its connection. logind spares root and the users in KillExcludeUsers. Forks only in logind sessions.
_ends_with_session() {
  [ "${REPRISE_CGROUP_FILE-}" ] || [ ! -O / ] || return 1
  _text=''
  while IFS= read -r _more; do
    _text=$_text$_more
  done 2>/dev/null <"${REPRISE_CGROUP_FILE:-/proc/self/cgroup}"
  unset REPRISE_CGROUP_FILE
  case $_text in */session-*.scope*) ;; *) return 1 ;; esac
  _text=$(busctl get-property org.freedesktop.login1 /org/freedesktop/login1 \
    org.freedesktop.login1.Manager KillUserProcesses KillExcludeUsers 2>/dev/null)
  case $_text in
    *"\"$(id -un)\""*) return 1 ;;
    'b true'*) ;;
    *) return 1 ;;
  esac
}

# _hello NONCE SHELL RUN HOST EPOCH ID OWNER ENDED LIMIT: does the handshake, then runs the loop. ID is the id for a
# new directory. OWNER is NUMBER.WORD: engines with two copies of one journal use the same NUMBER, and only
# the first to get here gets the run. ENDED is the mark that the run leaves at its final end; it is empty if
# the engine already knows of that end. LIMIT is `--output-limit`.
_hello() {
  _nonce=$1 _shell=$2 _epoch=$5 _wrapper='' _user='' _sec='' _yo=''
  _forking='' _forked='' _has_runner=1 _knows_env='' _setsid=setsid _unblocked='' _bk='' _sizes=''
  _pw='' _no='' _verified='' _given='' _trimmed=' ' _kept=$9 _head=$(($9 / 2 + 1048576))
  printf '\n%s G\n' "$_nonce"
  _boot_file=${REPRISE_BOOT_ID_FILE:-/proc/sys/kernel/random/boot_id}
  unset REPRISE_BOOT_ID_FILE
  # BusyBox has `let`, and dash has not.
  _held=:
  # shellcheck disable=SC3039
  [ "${BASH_VERSION-}" ] || ! let 1 2>/dev/null || _held=''
  # Does cat go on to its next file after a write error? See _copy.
  _lifespan=120
  case $(cat /proc/uptime /proc/0 2>&1 1</dev/null) in */0*) _lifespan=1 ;; esac
  _proc=1
  [ -r /proc/self/stat ] || _proc=''
  command -v setsid >/dev/null || _unfit setsid
  [ ! "$_proc" ] || _stamp
  ! _ends_with_session || _unfit logind
  _owner=${7-} _text='' _topmost=''
  [ ! "${8-}" ] || ! _find_base "$3/ended" || read -r _text 2>/dev/null <"$_base/$3/ended"
  [ ! "$_text" ] || [ "$_text" != "$8" ] || _unfit ended
  if _find_base "$3/$4/id"; then
    _survey "$_base/$3/$4"
    [ -d "$_base/$3/$4/epochs" ] || mkdir -m 700 -- "$_base/$3/$4/epochs" 2>/dev/null
  else
    _choose_base "$3/$4" || _unfit directory "$_problem"
  fi
  _dir=$_base/$3/$4
  cd "$_dir" 2>/dev/null || _unfit directory "$_dir"
  umask 077
  [ ! "$_topmost" ] || printf '%s\n' "$_topmost" 2>/dev/null >>"$_base/.made"
  if [ "$_owner" ]; then
    set -C
    _store "owner.${_owner%%.*}" "$_owner"
    set +C
    _text=''
    read -r _text 2>/dev/null <"owner.${_owner%%.*}"
    [ "$_text" ] || _unfit directory 'no space left'
    [ "$_text" = "$_owner" ] || _unfit taken
  fi
  _create "epochs/$_epoch" || _unfit directory "$_dir"
  _guard || exit 0
  # The id is written once. A torn id (power loss) is replaced, and the directory then counts as new.
  _id=''
  read -r _id 2>/dev/null <id
  case $_id in
    *.) ;;
    *)
      _id=$6.
      _store id "$_id" || _unfit directory 'no space left'
      ;;
  esac
  # The files of a link stay: its wrappers may need them after another link was made.
  _link=$_epoch.$$ _prologue=run.$_epoch.$$
  _store "$_prologue" "$_PROLOGUE" || _prologue=''
  _read_boot
  _reply H "$_boot ${_id%.} $_free"
  if [ "$_base" != "$_home_base" ]; then
    if _is_volatile; then _text=1; else _text=0; fi
    _reply F "$_text $_base"
  fi
  for _text in *.c; do
    [ "$_text" = '*.c' ] || _reply C "${_text%.c}"
  done
  _reply R
  exec 4>&1 6>&2 2>/dev/null
  _lead | _hatch
  exit 0
}
