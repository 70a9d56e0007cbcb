"""How a command says no."""


class Refusal(Exception):
    """The reason, for the operator; with the call that has shown it, and the answer to that."""

    status: int = 1

    def __init__(self, reason: str, asked: str = "", answer: str = "") -> None:
        super().__init__(reason)
        self.asked, self.answer = asked, answer


class Hopeless(Refusal):
    """Waiting will not change it."""

    status: int = 3


class RefusedInput(Refusal):
    """A run keeps its inputs, so a resume can't help."""


def require(condition: object, message: str, kind: type[Refusal] = Refusal) -> None:
    if not condition:
        raise kind(message)
