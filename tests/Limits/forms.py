"""Draws a form of a request: an example, and one place of it that grows."""

import copy
import functools
import json
from collections import namedtuple
from urllib.parse import quote

from examples import BODIES, JOINS, QUERY_VALUES, path_values
from operations import places_in, resolved, schema_for, type_of

# From just below the longest body and head that an agent takes, down to a size that needs no claim.
BODY_BYTES = [8_380_000, 2_000_000, 500_000, 100_000, 16_000, 3_000]
HEAD_BYTES = [1_000_000, 200_000, 15_000, 7_000]
HOLE = "@hole@"
NUMBER = b"{n}"

# The target and the body are bytes with NUMBER in them.
Request = namedtuple("Request", "method target body is_chunked")
# `request_of` takes one of the sizes.
Form = namedtuple("Form", "name sizes request_of")


def compact(value):
    return json.dumps(value, separators=(",", ":"))


@functools.lru_cache(maxsize=8)
def repeated(unit, join, size):
    """Only the first repetition has the number of the request, so that a request needs no new copy of the rest."""
    rest = unit.replace("{n}", "0")
    count = max(size // (len(rest.replace("{i}", "000000")) + len(join)), 1)
    before, found, after = rest.partition("{i}")
    if not found:
        return unit + (join + rest) * (count - 1)
    further = (before + f"{number:06}" + after.replace("{i}", f"{number:06}") for number in range(1, count))
    return join.join([unit.replace("{i}", "0"), *further])


def value_at(example, steps):
    try:
        return functools.reduce(lambda value, step: value[step], steps, example)
    except (KeyError, IndexError, TypeError):
        return None


def with_hole(value, steps):
    if not steps:
        return HOLE
    step, *rest = steps
    if step == 0:
        items = value if isinstance(value, list) and value else [None]
        return [with_hole(items[0], rest), *items[1:]]
    members = value if isinstance(value, dict) else {}
    return {**members, step: with_hole(members.get(step), rest)}


def least_item(dice, schema):
    schema = resolved(schema)
    texts = [name for name, member in schema.get("properties", {}).items() if type_of(member) == "string"]
    items = {"string": ["", "a{i}"], "array": [[], [""]], "integer": [0], "number": [0], "boolean": [True]}
    return dice.choice(items.get(type_of(schema), [{}, dict.fromkeys(texts[:2], "a{i}")]))


def draw_filler(dice, place, given):
    """Returns the JSON before, the unit, what joins units, and the JSON after."""
    if place.kind == "text":
        name = place.steps[-1] if place.steps else ""
        if given and name in JOINS:
            return '"', compact(given)[1:-1], compact(JOINS[name])[1:-1], '"'
        unit = "QUFB" if "contentEncoding" in place.schema else dice.choice(["a", "a", "<", "{i}"])
        return '"' + ("" if unit == "QUFB" else given or ""), unit, "", '"'
    if place.kind == "list":
        item = given[0] if given and dice.random() < 0.7 else least_item(dice, place.schema["items"])
        return "[", compact(item), ",", "".join("," + compact(each) for each in (given or [])[1:]) + "]"
    if place.kind == "map":
        item = next(iter(given.values())) if given else least_item(dice, place.schema["additionalProperties"])
        return "{", '"k{i}":' + compact(item), ",", "}"
    kept = "".join(f"{compact(name)}:{compact(value)}," for name, value in (given or {}).items())
    in_list = "{" + kept + '"x":['
    return dice.choice([(in_list, "{}", ",", "]}"), (in_list, "[0]", ",", "]}"), ("{" + kept, '"k{i}":0', ",", "}")])


def draw_body(dice, operation):
    """Returns the name of the place, and a function from a size to the body."""
    example = copy.deepcopy(dice.choice(BODIES[operation.id]))
    if not operation.is_json:
        unit, join = dice.choice([(example, JOINS[""]), ("a", "")])
        return "body", lambda size: repeated(unit, join, size).ljust(size) if size else example
    places = list(places_in(schema_for(operation.schema, example)))
    # The server is more likely to take what the example has.
    given = [place for place in places if value_at(example, place.steps) is not None]
    likely = given if given and dice.random() < 0.6 else places
    if not likely:
        return "body", lambda _: compact(example)
    kind = dice.choice(sorted({place.kind for place in likely}))
    place = dice.choice([each for each in likely if each.kind == kind])
    before, unit, join, after = draw_filler(dice, place, value_at(example, place.steps))
    frame = compact(with_hole(example, place.steps))

    def body_of(size):
        return frame.replace(f'"{HOLE}"', before + repeated(unit, join, size) + after) if size else compact(example)

    kind_name = f"{example['Kind']} " if isinstance(example, dict) and "Kind" in example else ""
    return f"{kind_name}{'.'.join(map(str, place.steps)) or 'body'} of {unit[:60]}", body_of


def draw_value(dice, parameter):
    schema = resolved(parameter["schema"])
    usual = {"integer": ["1"], "number": ["1"], "boolean": ["true"]}.get(type_of(schema), ["a{n}"])
    return dice.choice(QUERY_VALUES.get(parameter["name"]) or schema.get("enum") or usual)


def encoded(text):
    return quote(text, safe="{}/*").replace("%20", "+")


def draw_target(dice, operation, ids, grows):
    """Returns the name of the place, and a function from a size to the target."""
    values = {name: dice.choice(path_values(operation, name)) for name in operation.path_names}
    # Many parameters of a write exclude each other.
    chance = (2 if operation.schema is None else 0.5) / (len(operation.parameters) + 3)
    chosen = [each for each in operation.parameters if each.get("required") or dice.random() < chance]
    query = {each["name"]: draw_value(dice, each) for each in chosen if each["name"] != "wait"}
    texts = [each for each in operation.parameters if type_of(each["schema"]) in ("string", "array") and "enum" not in each["schema"]]
    # A filter is the one parameter that the server compiles.
    places = [*values, *texts, *(each for each in texts * 6 if each["name"] == "filter")]
    place = dice.choice(places) if grows and places else None
    unit = draw_value(dice, place) if isinstance(place, dict) else None

    def target_of(size):
        path = operation.path
        for name, value in values.items():
            path = path.replace("{" + name + "}", ids.get(value, value) + ("a" * size if name == place else ""))
        pairs = [f"{name}={encoded(ids.get(value, value))}" for name, value in query.items() if not unit or name != place["name"]]
        if unit:
            join = f"&{place['name']}=" if type_of(place["schema"]) == "array" else encoded(JOINS.get(place["name"], ""))
            pairs.append(f"{place['name']}={repeated(encoded(unit), join, size)}")
        return f"{path}?{'&'.join([*pairs, 'wait=1s'] if 'index' in query else pairs)}"

    return place["name"] if unit else place, target_of


def draw_form(dice, operation, ids):
    """In one form of four nothing grows: the example is only repeated."""
    grows = dice.random() < 0.75
    has_body = operation.schema is not None
    grows_body = grows and has_body and dice.random() < 0.9
    body_place, body_of = draw_body(dice, operation) if has_body else (None, lambda _: "")
    head_place, target_of = draw_target(dice, operation, ids, grows and not grows_body)
    is_chunked = has_body and dice.random() < 0.2

    def request_of(size):
        target = target_of(0 if grows_body else size).replace("{i}", "0")
        return Request(operation.method, target.encode(), body_of(size if grows_body else 0).replace("{i}", "0").encode(), is_chunked)

    name = f"{operation.method} {target_of(0)[:110]}{', chunked' if is_chunked else ''}"
    if grows_body:
        return Form(f"{name}, long {body_place}", BODY_BYTES, request_of)
    if head_place:
        return Form(f"{name}, long {head_place}", HEAD_BYTES, request_of)
    return Form(f"{name} {body_of(0)[:100]}", [0], request_of)
