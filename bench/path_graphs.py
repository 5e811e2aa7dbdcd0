"""The graphs of paths.py, and the plain loops that its questions are compared with."""

import heapq
import itertools
import random
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple


class Link(NamedTuple):
    """A relationship. What its two numbers mean depends on the graph."""

    start: int
    end: int
    first: Any = None
    second: Any = None


Links = dict[int, list[Link]]


def by_start(links: Iterable[Link]) -> Links:
    lists: Links = defaultdict(list)
    for link in links:
        lists[link.start].append(link)
    return lists


@dataclass
class Graph:
    label: str
    size: int
    kind: str
    keys: tuple[str, str]  # the property names of Link.first and Link.second
    links: list[Link]
    parameters: dict[str, int] = field(default_factory=dict)
    labelled: dict[str, set[int]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.forward = by_start(self.links)
        self.backward = by_start(link._replace(start=link.end, end=link.start) for link in self.links)
        self.both = by_start(itertools.chain(self.links, *self.backward.values()))


def components(rng: random.Random, scale: float) -> Graph:
    """Twenty levels of parts. Each uses a few parts of the next levels, so the ids are in topological order."""
    levels, width = 20, max(8, int(1000 * scale))
    size = levels * width
    links = []
    for part in range(size - width):
        below = range((part // width + 1) * width, min(size, (part // width + 3) * width))
        used = rng.sample(below, rng.randint(2, 8))
        links += [Link(part, other, rng.randint(1, 3), rng.randint(1, 30) / 100) for other in used]
    graph = Graph("Part", size, "USES", ("quantity", "share"), links)
    product = max(range(width), key=lambda part: len(graph.forward[part]))
    inside = sorted(reachable(graph.forward, [product]))
    graph.parameters = {"product": product, "screw": inside[-1], "bolt": inside[-2]}
    graph.labelled = {
        "Product": set(range(width)),
        "Module": set(rng.sample(range(3 * width, 7 * width), min(width, 60))),
        "Recalled": set(rng.sample(range(9 * width, 14 * width), min(width, 40))),
    }
    return graph


def transfers(rng: random.Random, scale: float) -> Graph:
    """Transfers with a minute and an amount. The low ids are the busy accounts."""
    size = int(20_000 * scale)
    pairs = ((int(size * rng.random() ** 3), int(size * rng.random() ** 3)) for _ in range(5 * size))
    links = [Link(a, b, rng.randrange(40_000), rng.randint(1, 10_000)) for a, b in pairs if a != b]
    graph = Graph("Account", size, "SENT", ("minute", "amount"), links)
    far = [account for account, hops in fewest_hops_in_time(graph.forward, 0).items() if hops <= 6]
    graph.parameters = {"suspect": 0, "receiver": far[-1], "dealer": 20}
    return graph


def roads(rng: random.Random, scale: float) -> Graph:
    """A square grid of roads, each with its length and the load that it bears."""
    side = int((50_000 * scale) ** 0.5)
    pairs = [(town, town + 1) for town in range(side * side) if (town + 1) % side]
    pairs += [(town, town + side) for town in range(side * side - side)]
    links = [Link(a, b, rng.randint(2, 40), rng.randint(5, 44)) for a, b in pairs]
    depot = side // 5 * (side + 1)
    parameters = {"depot": depot, "customer": side * side - 1 - depot, "range": 500}
    return Graph("Town", side * side, "ROAD", ("km", "tons"), links, parameters)


def reachable(links: Links, starts: Iterable[int]) -> set[int]:
    """Includes the starts."""
    found = set(starts)
    frontier = found
    while frontier:
        frontier = {link.end for node in frontier for link in links[node]} - found
        found |= frontier
    return found


def behind(links: Links, start: int) -> set[int]:
    return reachable(links, (link.end for link in links[start]))


def propagate(
    links: Links, start: int, value: Any, step: Callable[[Any, Link], Any], merge: Callable[[Any, Any], Any]
) -> dict[int, Any]:
    """The merged value of all paths to each other node of an acyclic graph whose ids are in order."""
    values = {start: value}
    for node in sorted(reachable(links, [start]), key=lambda node: abs(node - start)):
        for link in links[node]:
            here = step(values[node], link)
            values[link.end] = merge(values[link.end], here) if link.end in values else here
    del values[start]
    return values


def least(
    links: Links, start: int, value: int, step: Callable[[int, Link], int | None], goal: int = -1
) -> dict[int, int]:
    """Dijkstra's algorithm. A step that returns None is not taken."""
    settled: dict[int, int] = {}
    queue = [(value, start)]
    while queue and goal not in settled:
        value, node = heapq.heappop(queue)
        if node in settled:
            continue
        settled[node] = value
        for link in links[node]:
            after = None if link.end in settled else step(value, link)
            if after is not None:
                heapq.heappush(queue, (after, link.end))
    return settled


def fewest_hops_in_time(links: Links, start: int) -> dict[int, int]:
    """The fewest transfers with rising minutes that lead to each account, the nearest first."""
    hops: dict[int, int] = {}
    earliest: dict[int, int] = {}
    improved = {start: -1}
    for count in itertools.count(1):
        arrivals, improved = improved, {}
        for account, minute in arrivals.items():
            for link in links[account]:
                if minute < link.first < earliest.get(link.end, link.first + 1):
                    earliest[link.end] = improved[link.end] = link.first
                    hops.setdefault(link.end, count)
        if not improved:
            break
    return hops
