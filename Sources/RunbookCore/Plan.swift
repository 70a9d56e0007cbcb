// Whoever works with a run also works with its plan.
@_exported import RunbookPlan
