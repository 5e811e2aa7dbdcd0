"""Generates a graph with the schema, proportions and main correlations of LDBC's social network.

This is not LDBC's generator. Places, organisations, tags and names come from the test data of SNB Interactive. Friends
share a university or an interest, a forum's members write its replies and likes, and messages take their forum's tags.
3,500 persons correspond to about scale factor 0.3.
"""

import io

import ldbc
import numpy as np
import pyarrow as pa
import pyarrow.csv
from workload import DAY, Array, Lists, Workload, distinct_pairs, moments, repeated, weighted

START, END = 1_262_304_000_000, 1_356_998_400_000  # 2010 to 2012
WALL, ALBUM, GROUP = range(3)
LANGUAGES = np.array(["en", "zh", "es", "ar", "uz", "tk", "de", "pt"], object)


class Network:
    """The data that later steps and the queries' parameters draw on. Entities refer to each other by index."""

    rng: np.random.Generator
    cities: Array
    countries: Array
    place_name: Array
    whole: Array  # the place that each place is part of
    organisation_name: Array
    companies: Lists  # by country
    universities: Lists  # by country
    tag_name: Array
    popularity: Array  # by tag
    # By person
    person: Array  # the id property
    first_name: Array
    address: Array
    browser: Array
    city: Array
    country: Array
    joined: Array
    student: Array
    interests: Lists
    friends: Lists
    # By WORK_AT relationship
    worker: Array
    employer: Array
    # By forum
    forum: Array  # the id property
    moderator: Array
    kind: Array
    opened: Array
    members: Lists
    topics: Lists
    # By message
    message: Array  # the id property
    written: Array
    creator: Array
    parent: Array  # -1 for a post
    # The indexes of the two kinds of message
    posts: Array
    comments: Array
    # By HAS_TAG relationship of a message
    tagged: Array
    topic: Array


def sample(name: str) -> list[Array]:
    """Returns the columns of a file of LDBC's test data, sorted by the first column."""
    text = ldbc.INTERACTIVE.read(f"cypher/test-data/vanilla/{name}_0_0.csv")
    options = pyarrow.csv.ParseOptions(delimiter="|", quote_char=False)
    table = pyarrow.csv.read_csv(io.BytesIO(text.encode()), parse_options=options)
    order = np.argsort(table.column(0).to_numpy(), kind="stable")
    return [column.to_numpy()[order] for column in table.columns]


def generate(out: Workload, persons: int) -> Network:
    g = Network()
    g.rng = np.random.default_rng(1)
    add_static(out, g)
    add_persons(out, g, persons)
    add_forums(out, g)
    add_messages(out, g)
    return g


def later(g: Network, moment: Array) -> Array:
    """Draws a time between each given time and END."""
    return moment + (g.rng.random(len(moment)) * np.maximum(END - moment, DAY)).astype(np.int64)


def add_static(out: Workload, g: Network) -> None:
    place, g.place_name, url, kind = sample("static/place")
    part, g.whole = sample("static/place_isPartOf_place")
    g.cities, g.countries = place[kind == "city"], place[kind == "country"]
    for label in ("City", "Country", "Continent"):
        chosen = kind == label.lower()
        out.nodes(f"Place:{label}", place[chosen], name=g.place_name[chosen], url=url[chosen])
    out.relationships("Place", "IS_PART_OF", "Place", part, g.whole)
    organisation, kind, g.organisation_name, url = sample("static/organisation")
    _, seat = sample("static/organisation_isLocatedIn_place")
    for label in ("Company", "University"):
        chosen = kind == label.lower()
        out.nodes(f"Organisation:{label}", organisation[chosen], name=g.organisation_name[chosen], url=url[chosen])
    out.relationships("Organisation", "IS_LOCATED_IN", "Place", organisation, seat)
    g.companies = Lists(seat[kind == "company"], organisation[kind == "company"], len(place))
    g.universities = Lists(g.whole[seat[kind == "university"]], organisation[kind == "university"], len(place))
    g.universities.sizes = np.minimum(g.universities.sizes, 10)
    tag, g.tag_name, url = sample("static/tag")
    out.nodes("Tag", tag, name=g.tag_name, url=url)
    classes, name, url = sample("static/tagclass")
    out.nodes("TagClass", classes, name=name, url=url)
    _, tag_class = sample("static/tag_hasType_tagclass")
    out.relationships("Tag", "HAS_TYPE", "TagClass", tag, tag_class)
    out.relationships("TagClass", "IS_SUBCLASS_OF", "TagClass", *sample("static/tagclass_isSubclassOf_tagclass"))
    g.popularity = np.bincount(sample("dynamic/person_hasInterest_tag")[1], minlength=len(tag)) + 0.05
    out.table("Country", id=g.countries, name=g.place_name[g.countries])
    out.table("City", id=g.cities, name=g.place_name[g.cities], PartOfCountryId=g.whole[g.cities])
    out.table("Tag", id=tag, name=g.tag_name, TypeTagClassId=tag_class)
    out.table("TagClass", id=classes, name=name)


def add_persons(out: Workload, g: Network, n: int) -> None:
    rng = g.rng
    _, first, last, gender, born, _, address, browser, speaks, _ = (rng.choice(c, n) for c in sample("dynamic/person"))
    g.person = ids = rng.integers(0, 16, n) << 41 | np.arange(n)
    g.first_name, g.address, g.browser, g.city = first, address, browser, rng.choice(g.cities, n)
    g.country, g.joined = g.whole[g.city], START + (rng.random(n) ** 1.5 * (END - START - 60 * DAY)).astype(np.int64)
    out.nodes(
        "Person",
        ids,
        firstName=first,
        lastName=last,
        gender=gender,
        birthday=born + rng.integers(0, 365, n) * DAY,
        creationDate=moments(g.joined),
        locationIP=address,
        browserUsed=browser,
        **{"speaks:string[]": speaks, "email:string[]": [f"p{i}@example.com;p{i}@example.org" for i in ids]},
    )
    out.relationships("Person", "IS_LOCATED_IN", "Place", ids, g.city)

    # Studies, jobs and interests
    university, g.student = g.universities.draw(rng, g.country), rng.random(n) < 0.8
    out.relationships(
        "Person",
        "STUDY_AT",
        "Organisation",
        ids[g.student],
        university[g.student],
        classYear=rng.integers(2000, 2012, g.student.sum()),
    )
    g.worker = repeated(rng.integers(0, 6, n))
    g.worker, g.employer = distinct_pairs(g.worker, g.companies.draw(rng, g.country[g.worker]))
    out.relationships(
        "Person", "WORK_AT", "Organisation", ids[g.worker], g.employer, workFrom=rng.integers(2000, 2013, len(g.worker))
    )
    fan = repeated(rng.geometric(1 / 24, n))
    fan, tag = distinct_pairs(fan, weighted(rng, g.popularity, len(fan)))
    g.interests = Lists(fan, tag, n)
    out.relationships("Person", "HAS_INTEREST", "Tag", ids[fan], tag)

    # Friendships: each person gets a skewed number of stubs, which are paired with the stubs of similar persons.
    wanted, ends = np.minimum(rng.lognormal(-0.6, 1.1, n), 25) * 1.15 * n ** (0.512 - 0.028 * np.log10(n)), []
    for share, likeness in ((0.45, university), (0.45, g.interests.draw(rng, np.arange(n))), (0.1, rng.random(n))):
        stubs, rank = repeated(rng.poisson(wanted * share)), np.argsort(np.argsort(likeness, kind="stable"))
        stubs = stubs[np.argsort(rank[stubs] + rng.laplace(0, 10 + wanted[stubs] / 2))]
        ends.append(stubs[: len(stubs) // 2 * 2].reshape(-1, 2))
    pairs = np.sort(np.concatenate(ends))
    a, b = distinct_pairs(*pairs[pairs[:, 0] != pairs[:, 1]].T)
    since = moments(later(g, np.maximum(g.joined[a], g.joined[b])))
    out.relationships("Person", "KNOWS", "Person", ids[a], ids[b], creationDate=since)
    g.friends = Lists(np.r_[a, b], np.r_[b, a], n)
    out.table("Person", id=ids, firstName=first, lastName=last, creationDate=moments(g.joined), LocationCityId=g.city)
    out.table("Person_hasInterest_Tag", PersonId=ids[fan], TagId=tag)
    out.table(
        "Person_knows_Person", Person1Id=ids[np.r_[a, b]], Person2Id=ids[np.r_[b, a]], creationDate=np.r_[since, since]
    )


def add_forums(out: Workload, g: Network) -> None:
    rng, n = g.rng, len(g.person)

    # Each person moderates one wall, some albums and perhaps groups.
    slot = repeated(np.c_[np.ones(n, int), rng.geometric(1 / 8.5, n) - 1, rng.poisson(0.35, n)].ravel())
    g.moderator, g.kind = slot // 3, slot % 3
    g.opened = np.where(g.kind == WALL, g.joined[g.moderator], later(g, g.joined[g.moderator]))
    g.forum = ids = (g.opened - START) // (70 * DAY) << 36 | np.arange(len(slot))
    title = [
        f"{('Wall', 'Album', 'Group')[k]} {i} of {name}"
        for i, (k, name) in enumerate(zip(g.kind, g.first_name[g.moderator]))
    ]
    out.nodes("Forum", ids, title=title, creationDate=moments(g.opened))
    out.relationships("Forum", "HAS_MODERATOR", "Person", ids, g.person[g.moderator])

    # Members are the moderator's friends, except for most members of groups.
    degree = g.friends.sizes[g.moderator]
    forum = repeated(np.choose(g.kind, [3 * degree, rng.binomial(degree, 0.3), rng.geometric(1 / 120, len(ids))]))
    stranger = (g.kind[forum] == GROUP) & (rng.random(len(forum)) < 0.7)
    forum, member = distinct_pairs(
        forum, np.where(stranger, rng.integers(0, n, len(forum)), g.friends.draw(rng, g.moderator[forum]))
    )
    out.relationships(
        "Forum",
        "HAS_MEMBER",
        "Person",
        ids[forum],
        g.person[member],
        joinDate=moments(later(g, np.maximum(g.opened[forum], g.joined[member]))),
    )
    g.members = Lists(forum, member, len(ids))
    out.table("Forum", id=ids, title=title, creationDate=moments(g.opened), ModeratorPersonId=g.person[g.moderator])
    out.table("Forum_hasMember_Person", ForumId=ids[forum], PersonId=g.person[member])

    # A forum's tags are interests of its moderator.
    forum = repeated(np.where(g.kind == WALL, 2 * g.interests.sizes[g.moderator], 1))
    forum, tag = distinct_pairs(forum, g.interests.draw(rng, g.moderator[forum]))
    out.relationships("Forum", "HAS_TAG", "Tag", ids[forum], tag)
    g.topics = Lists(forum, tag, len(ids))


def add_messages(out: Workload, g: Network) -> None:
    rng, size = g.rng, g.members.sizes
    forum = repeated(rng.poisson(np.choose(g.kind, [0.45 * size, 10, 0.14 * size]) * rng.gamma(2, 0.5, len(size))))
    posts = len(forum)
    creator = np.where(g.kind[forum] == GROUP, g.members.draw(rng, forum), g.moderator[forum])
    at, root, parent = later(g, np.maximum(g.opened[forum], g.joined[creator])), np.arange(posts), np.full(posts, -1)

    # Replies are added level by level, with fewer at each depth.
    level, replies = np.flatnonzero(g.kind[forum] != ALBUM), 4.4
    while len(level):
        to = level[repeated(rng.geometric(1 / (1 + replies), len(level)) - 1)]
        level, replies = len(at) + np.arange(len(to)), min(0.65, replies * 0.65)
        at, root, parent = (
            np.r_[at, at[to] + rng.integers(1000, DAY // 2, len(to))],
            np.r_[root, root[to]],
            np.r_[parent, to],
        )
        creator, forum = np.r_[creator, g.members.draw(rng, forum[to])], np.r_[forum, forum[to]]
    n = len(at)
    g.posts, g.comments = np.arange(posts), posts + np.argsort(root[posts:], kind="stable")  # grouped by thread
    g.message = ids = (at - START) // (70 * DAY) << 36 | np.argsort(np.argsort(root, kind="stable"))

    # Contents, tags and likes
    photo, short = g.kind[forum] == ALBUM, (parent >= 0) & (rng.random(n) < 0.66)
    texts = np.array(
        ["ok", "yes", "thanks", "no way!", "I see"]
        + [
            ("About " + " and ".join(rng.choice(g.tag_name, 20))).replace('"', "")[: 70 + rng.geometric(1 / 35)]
            for _ in range(20000)
        ],
        object,
    )
    text = np.where(short, rng.integers(0, 5, n), rng.integers(5, len(texts), n))
    content = np.where(photo, np.array(None), texts[text])
    length = np.where(photo, 0, np.array([len(t) for t in texts])[text])
    language = np.where(photo, None, LANGUAGES[g.country[g.moderator[forum]] % len(LANGUAGES)])
    country = np.where(rng.random(n) < 0.05, rng.choice(g.countries, n), g.country[creator])
    tagged = repeated(np.where(photo | short, 0, rng.geometric(1 / 4, n)))
    topic = np.where(
        rng.random(len(tagged)) < 0.3, g.topics.draw(rng, forum)[root[tagged]], weighted(rng, g.popularity, len(tagged))
    )
    tagged, topic = distinct_pairs(tagged, topic)
    liked = repeated(np.where(~short & (rng.random(n) < 0.1), rng.binomial(size[forum], 0.5 * rng.random(n) ** 2), 0))
    liker, liked = distinct_pairs(g.members.draw(rng, forum[liked]), liked)

    image = np.array([f"photo{i}.jpg" if p else None for i, p in zip(ids[:posts].tolist(), photo.tolist())], object)
    for label, m, more in (
        ("Post", g.posts, {"imageFile": image, "language": language[:posts]}),
        ("Comment", g.comments, {}),
    ):
        out.nodes(
            f"Message:{label}",
            ids[m],
            creationDate=moments(at[m]),
            locationIP=g.address[creator[m]],
            browserUsed=g.browser[creator[m]],
            content=content[m],
            length=length[m],
            **more,
        )
        out.relationships("Message", "HAS_CREATOR", "Person", ids[m], g.person[creator[m]])
        out.relationships("Message", "IS_LOCATED_IN", "Place", ids[m], country[m])
    out.relationships("Forum", "CONTAINER_OF", "Message", g.forum[forum[:posts]], ids[:posts])
    out.relationships("Message", "REPLY_OF", "Message", ids[g.comments], ids[parent[g.comments]])
    out.relationships("Message", "HAS_TAG", "Tag", ids[tagged], topic)
    out.relationships(
        "Person",
        "LIKES",
        "Message",
        g.person[liker],
        ids[liked],
        creationDate=moments(at[liked] + rng.integers(1000, 7 * DAY, len(liked))),
    )
    out.table(
        "Message",
        MessageId=ids,
        creationDate=moments(at),
        RootPostId=ids[root],
        RootPostLanguage=language,
        content=content,
        length=length,
        CreatorPersonId=g.person[creator],
        ContainerForumId=g.forum[forum],
        ParentMessageId=pa.array(ids[parent], mask=parent < 0),
    )
    out.table("Message_hasTag_Tag", MessageId=ids[tagged], TagId=topic)
    out.table("Person_likes_Message", PersonId=g.person[liker], MessageId=ids[liked])
    g.written, g.creator, g.parent, g.tagged, g.topic = at, creator, parent, tagged, topic
