"""Prints a suite's CPU times, Graft's ratio to each peer, and the answers that differ."""

import statistics

from measurement import STOPPED, Result

# These answers are known to differ (see bench/README.md), so they never serve as the reference.
KNOWN_DIFFERENCES = {("duckdb", "BI13"), ("falkordb", "paths-of-4")}


def time_text(result: Result | None) -> str:
    if result is None:
        return "-"
    if result.failure == STOPPED:
        return f">{result.ms:.0f}"
    return "fails" if result.failure else f"{result.ms:.3f}"


def ratio_of(ours: Result | None, theirs: Result | None) -> float | None:
    """If one side was stopped, the ratio is a bound. If both were stopped, or one failed, there is no ratio."""
    if ours and theirs and {ours.failure, theirs.failure} in ({None}, {None, STOPPED}):
        return ours.ms / theirs.ms
    return None


def report(suite: str, queries: list[str], results: dict[str, dict[str, Result]]) -> bool:
    """`results` is by system, then by query. Returns whether Graft answered every query as the reference peer did."""
    peers = [name for name in results if name != "graft"]
    ratios: dict[str, dict[str, float]] = {peer: {} for peer in peers}
    passed = compared = 0
    headings = [f"{name} ms" for name in results] + [f"/ {peer}" for peer in peers]
    print(f"{suite:16}{'rows':>7}" + "".join(f"{heading:>13}" for heading in headings))
    for query in queries:
        row = {name: by_query[query] for name, by_query in results.items() if query in by_query}
        answers = {name: result.answer for name, result in row.items() if not result.failure}
        trusted = (peer for peer in peers if peer in answers and (peer, query) not in KNOWN_DIFFERENCES)
        reference = next(trusted, "graft")
        differing = [name for name in answers if reference in answers and answers[name] != answers[reference]]
        passed += "graft" in answers and "graft" not in differing
        compared += "graft" in answers and reference != "graft"
        notes = [f"{name}: {result.failure}" for name, result in row.items() if result.failure not in (None, STOPPED)]
        notes += [f"{name}'s answer differs from {reference}'s" for name in differing]
        cells = [time_text(row.get(name)) for name in results]
        for peer in peers:
            if ratio := ratio_of(row.get("graft"), row.get(peer)):
                ratios[peer][query] = ratio
            cells.append(f"{ratio:.3f}" if ratio else "-")
        rows = row[reference].rows if reference in row else ""
        print(f"{query:16}{rows:>7}" + "".join(f"{cell:>13}" for cell in cells), "; ".join(notes))
    for peer, found in ratios.items():
        if found:
            worst = max(found, key=found.__getitem__)
            print(
                f"{suite} over {peer}: geometric mean {statistics.geometric_mean(found.values()):.3f}, "
                f"worst {found[worst]:.2f} ({worst}), slower in {sum(r > 1 for r in found.values())} of {len(found)}"
            )
    print(f"{suite}: {passed} of {len(queries)} queries passed; {compared} were compared with a peer\n", flush=True)
    return passed == len(queries)
