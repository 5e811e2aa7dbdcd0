"""What an undo of selected commits has to do, worked out from whole states of the graph and without the history."""

ENDS = "the ends"  # the fact that every existing entity has; empty for a node


def facts_of(run):
    """Maps each element id to the entity's facts. One node stands for all ballast, which only changes together."""
    facts = {}
    for row in run(
        "MATCH (n) WHERE NOT n:Ballast OR n.first "
        "RETURN elementId(n) AS id, [] AS ends, labels(n) AS labels, properties(n) AS has UNION ALL MATCH (a)-[r]->(b) "
        "RETURN elementId(r) AS id, [elementId(a), elementId(b)] AS ends, [type(r)] AS labels, properties(r) AS has"
    ):
        facts[row["id"]] = {ENDS: row["ends"], **row["has"], **{f":{label}": True for label in row["labels"]}}
    return facts


def updated_facts(before, after):
    both = before.keys() & after.keys()
    return {(id, key) for id in both for key in before[id] | after[id] if before[id].get(key) != after[id].get(key)}


def reversible_part(now, before, after, kept):
    """Returns the entities as the undo of one commit would leave them, and whether a change has to stay. `kept` has the
    facts that later commits have updated, as far as those commits stay."""
    result, has_conflict = {}, False
    for id in before.keys() & after.keys():
        changed = {key for key in before[id] | after[id] if before[id].get(key) != after[id].get(key)}
        intact = {
            key for key in changed if id in now and now[id].get(key) == after[id].get(key) and (id, key) not in kept
        }
        has_conflict |= intact != changed
        if intact:
            merged = now[id] | {key: before[id].get(key) for key in intact}
            result[id] = {key: value for key, value in merged.items() if value is not None}
    for id in before.keys() - after.keys():
        if id not in now and all(end in now or end not in after for end in before[id][ENDS]):
            result[id] = before[id]
        else:
            has_conflict = True
    created = (after.keys() - before.keys()) & now.keys()
    untouched = {id for id in created if now[id] == after[id] and all((id, key) not in kept for key in now[id])}
    needed = {end for id in now.keys() - untouched for end in now[id][ENDS]}
    return result | dict.fromkeys(untouched - needed), has_conflict or untouched - needed != created


class UndoModel:
    def __init__(self, facts):
        self.facts = facts
        self.commits = {}  # the graph before and after each commit

    def commit(self, tx, facts):
        if facts != self.facts:
            self.commits[tx] = self.facts, facts
        self.facts = facts

    def undo(self, selected, splits):
        """Returns the graph after the undo, and the outcome of each commit that has something to undo, newest first."""
        now, outcomes, kept = self.facts, {}, set()
        for tx in sorted(self.commits, reverse=True):
            part, has_conflict = reversible_part(now, *self.commits[tx], kept)
            if tx not in selected:
                kept |= updated_facts(*self.commits[tx])
            elif has_conflict and not (splits and part):
                outcomes[tx] = "skip"
                kept |= updated_facts(*self.commits[tx])
            elif part:
                outcomes[tx] = "split" if has_conflict else "undo"
                now = {id: facts for id, facts in (now | part).items() if facts is not None}
        return now, outcomes
