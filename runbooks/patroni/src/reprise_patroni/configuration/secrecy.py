"""What may be a secret in a member's files. The DCS and the journal have more readers than those."""

from __future__ import annotations

import re
from collections.abc import Iterator

CONTINUATION = re.compile(r"\\\r*\n")
# PostgreSQL drops quotes anywhere in a token, and continues a field after a comma.
FIELD = re.compile(r'(?:"[^"]*"|,\s*|[^\s#])+|#.*')
TOKEN = re.compile(r'(?:"[^"]*"|[^\s,])+')
# The type, the database and the user come first. They may contain "=" too.
LEADING_FIELDS = 3
# These count anywhere, also in a comment.
SECRET_OPTIONS = re.compile("ldapbindpasswd|radiussecret", re.IGNORECASE)
# Any other may be a secret: one of a later version or an extension, or a misspelled one.
PUBLIC_OPTIONS = re.compile(
    "map|client(cert|name)|(include|krb|compat)_realm|upn_username|pam(service|_use_hostname)"
    "|ldap(server|port|scheme|tls|prefix|suffix|basedn|binddn|searchattribute|searchfilter)"
    "|radius(server|port|identifier)s?|scope|validator|delegate_ident_mapping"
)
URL_OPTIONS = ("ldapurl", "issuer")
# Without a login, and without the extensions after the fourth "?", such as x-bindpw.
PUBLIC_URL = re.compile(r"\w+://(?:\[[\w:.%]*\]|:(?=\d)|[^\[:/@?])*(?:/[^?@]*(?:\?[^?]*){0,3})?")
INCLUSION = re.compile(r'^\s*"?include|(?:^|[\s,])@', re.MULTILINE)
SECRET_PARAMETERS = re.compile(r"_command$|\.")


def secret_lines(lines: list[str]) -> set[int]:
    """The positions of the pg_hba lines that belong to a rule or comment which may hold a secret."""
    found: set[int] = set()
    start = 0
    for end, line in enumerate(lines, 1):
        if end == len(lines) or not line.rstrip("\r\n").endswith("\\"):
            if any(map(holds_secret, joined("\n".join(lines[start:end])))):
                found.update(range(start, end))
            start = end
    return found


def joined(text: str) -> list[str]:
    """The lines of a pg_hba.conf, each with its continuations."""
    return CONTINUATION.sub("", text).split("\n")


def holds_secret(line: str) -> bool:
    return bool(SECRET_OPTIONS.search(line.replace('"', ""))) or not all(
        PUBLIC_URL.fullmatch(value) if name in URL_OPTIONS else PUBLIC_OPTIONS.fullmatch(name)
        for name, value in options(line)
    )


def options(line: str) -> Iterator[tuple[str, str]]:
    fields = [field for field in FIELD.findall(line) if field[0] != "#"]
    for token in TOKEN.findall(" ".join(fields[LEADING_FIELDS:])):
        name, equals, value = token.replace('"', "").partition("=")
        if equals and not name.startswith("@"):
            yield name, value


def hba_error(error: str, lines: list[str]) -> str:
    """Without what PostgreSQL quotes, if that may be a secret or come from an included file."""
    if secret_lines(lines) or any(map(INCLUSION.search, lines)):
        return re.split('[":]', error)[0].strip()
    return error


def may_be_secret(parameter: str) -> bool:
    """A shell command may hold a password, and so may the text parameter of an extension."""
    return bool(SECRET_PARAMETERS.search(parameter))


def without_file_contents(message: str) -> str:
    """For what PostgreSQL says about its configuration files, and about the commands in them."""
    return re.sub(r', near token ".*"|(?<=command) ".*"', "", message)
