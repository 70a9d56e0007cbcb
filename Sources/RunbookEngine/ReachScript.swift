import RunbookCore

/// The scripts of `tcp` and `http` checks. They connect from the step's host, with whichever tool it has.
///
/// Exit status 0: holds. 1: refused, or an unexpected answer. 3: cannot tell (no answer, unknown name, a TLS
/// error, or no suitable tool on the host).
enum ReachScript {
  static func tcp(variable: String) -> String {
    """
    target=$\(variable)
    \(split)
    if command -v bash >/dev/null 2>&1; then
      said=$(LC_ALL=C bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$reach_host" "$reach_port" 2>&1) && exit 0
      # Of bash's message, only the cause at the end of its first line.
      said=$(printf '%s\\n' "$said" | head -n 1)
      said="$target: ${said##*: }"
    elif command -v python3 >/dev/null 2>&1; then
      said=$(python3 -c 'import socket, sys
    socket.create_connection((sys.argv[1], int(sys.argv[2])), 30)' \
        "$reach_host" "$reach_port" 2>&1) && exit 0
    elif command -v nc >/dev/null 2>&1; then
      said=$(nc -v -w 30 -z "$reach_host" "$reach_port" 2>&1) && exit 0
      # Some builds of BusyBox have neither -v nor -z.
      case $said in
        *BusyBox*) said=$(nc -w 30 "$reach_host" "$reach_port" 2>&1 </dev/null) && exit 0 ;;
      esac
    else
      echo "can't open a connection: bash, python3 or nc is needed" >&2
      exit 3
    fi
    printf '%s\\n' "$said" | tail -n 1
    case $said in *[Rr]efused*) exit 1 ;; esac
    exit 3
    """
  }

  /// Each tool is told to judge the first answer, to read no configuration file, and to use the same proxy.
  static func http(variable: String, status: Int) -> String {
    """
    target=$\(variable)
    \(proxy)
    if command -v curl >/dev/null 2>&1; then
      said=$(curl -q -g -sS -m 30 -w '\\n%{http_code}' -- "$target" 2>&1) || {
        code=$?
        said=${said%000}
        printf '%s\\n' "$said" | grep . | tail -n 1
        test "$code" != 7 || exit 1
        exit 3
      }
    elif command -v python3 >/dev/null 2>&1; then
      said=$(python3 -c 'import base64, sys, urllib.error, urllib.parse, urllib.request
    class Stay(urllib.request.HTTPRedirectHandler):
        def redirect_request(*_): pass
    url = urllib.parse.urlsplit(sys.argv[1])
    login, _, place = url.netloc.rpartition("@")
    request = urllib.request.Request(url._replace(netloc=place).geturl())
    if login:
        pair = urllib.parse.unquote_to_bytes(login if ":" in login else login + ":")
        request.add_header("Authorization", "Basic " + base64.b64encode(pair).decode())
    try:
        answer = urllib.request.build_opener(Stay).open(request, timeout=30)
    except urllib.error.HTTPError as error:
        answer = error
    except urllib.error.URLError as error:
        print(error.reason)
        sys.exit(7 if isinstance(error.reason, ConnectionRefusedError) else 3)
    sys.stdout.buffer.write(answer.read(1048577) + b"\\n%d" % answer.code)' "$target" 2>&1) || {
        code=$?
        printf '%s\\n' "$said" | tail -n 1
        # Python exits with 1 on any exception.
        test "$code" != 7 || exit 1
        exit 3
      }
    elif command -v wget >/dev/null 2>&1; then
      # The wget of BusyBox lacks these options. It has no body for an error, and the first status is read from its log.
      set --
      if wget --no-config --version >/dev/null 2>&1; then
        set -- --no-config -t 1 --max-redirect=0 --content-on-error --auth-no-challenge
      fi
      said=$({
        heard=$(LC_ALL=C wget "$@" -S -T 30 -O - -- "$target" 2>&1 >&3) && code=0 || code=$?
        found=${heard#*  HTTP/* }
        # It fails for any other status too, but after a 2xx only if the body was cut off.
        case $code:$found in
          0:[1-5][0-9][0-9]* | [1-9]:[3-5][0-9][0-9]*) printf '\\n%s' "${found%%[!0-9]*}" ;;
          *) printf '%s\\n' "$heard" | grep . | tail -n 1; exit 3 ;;
        esac
      } 3>&1) || {
        printf '%s\\n' "$said"
        case $said in *refused*) exit 1 ;; esac
        exit 3
      }
    else
      echo "no HTTP client: curl, python3 or wget is needed" >&2
      exit 3
    fi
    found=${said##*
    }
    said=${said%
    *}
    # First what it comes down to: of an answer one line is shown.
    test "$found" = \(status) || { printf 'status %s\\n%s\\n' "$found" "$said"; exit 1; }
    printf '%s\\n' "$said"
    """
  }

  /// Leaves only the proxy variables that all three tools read, and none for an address of the step's own host: a
  /// proxy would ask its own machine.
  private static let proxy: String = """
    export https_proxy="${https_proxy-${HTTPS_PROXY-}}" no_proxy="${no_proxy-${NO_PROXY-}}"
    unset HTTP_PROXY HTTPS_PROXY NO_PROXY ALL_PROXY all_proxy
    reach_host=${target#*://}
    reach_host=${reach_host%%[/?#]*}
    reach_host=${reach_host##*@}
    case $reach_host in
      '['*) reach_host=${reach_host#?}; reach_host=${reach_host%%]*} ;;
      *) reach_host=${reach_host%:*} ;;
    esac
    case $reach_host in
      localhost | localhost.localdomain | *.localhost | 127.* | 0.0.0.0 | ::1 | "${host-}" | "${host_address-}")
        unset http_proxy https_proxy ;;
    esac
    [ "${https_proxy-}" ] || unset https_proxy
    """

  /// `host:port`, `[address]:port` into `$reach_host` and `$reach_port`.
  private static let split = """
    reach_port=${target##*:}
    reach_host=${target%:*}
    reach_host=${reach_host#[}
    reach_host=${reach_host%]}
    """
}
