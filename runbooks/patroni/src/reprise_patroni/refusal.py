"""How a command says no."""


class Refusal(Exception):
    """The reason, for the operator."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Refusal(message)
