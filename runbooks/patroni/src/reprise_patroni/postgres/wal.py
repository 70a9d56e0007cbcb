"""Positions in the WAL."""

SEGMENT_BYTES = 16 << 20


def lsn(text: str) -> int:
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)
