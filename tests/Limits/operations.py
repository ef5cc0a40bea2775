"""The operations of openapi.json, with the places of a request that can grow."""

import json
from collections import namedtuple
from pathlib import Path

DOCUMENT = json.loads((Path(__file__).resolve().parents[2] / "api/Manual/openapi.json").read_text())
# Some schemas contain themselves.
MAX_DEPTH = 6

Operation = namedtuple("Operation", "id method path path_names parameters schema is_json")
# The kind is text, list, map or any. The steps lead from the top of the body to the place, and 0 is the first item of a list.
Place = namedtuple("Place", "steps kind schema")


def resolved(node):
    while "$ref" in node:
        _, _, group, name = node["$ref"].split("/")
        node = DOCUMENT["components"][group][name]
    return resolved(node["anyOf"][0]) if "anyOf" in node else node


def type_of(schema):
    kind = resolved(schema).get("type")
    return kind[0] if isinstance(kind, list) else kind


def operations():
    found = []
    for path, item in DOCUMENT["paths"].items():
        names = [parameter["name"] for parameter in item.get("parameters", [])]
        for method, described in item.items():
            if method == "parameters":
                continue
            content = described.get("requestBody", {}).get("content", {})
            schema = next((each["schema"] for each in content.values()), None)
            parameters = [each for each in map(resolved, described.get("parameters", [])) if each["in"] == "query"]
            is_json = schema is not None and type_of(schema) != "string"
            found.append(Operation(described["operationId"], method.upper(), path, names, parameters, schema, is_json))
    return found


def schema_for(schema, example):
    """Of several schemas, the example's discriminator chooses one."""
    schema = resolved(schema)
    if chooser := schema.get("discriminator"):
        return resolved({"$ref": chooser["mapping"][example[chooser["propertyName"]]]})
    return schema


def places_in(schema, steps=()):
    schema = resolved(schema)
    kind = type_of(schema)
    if len(steps) > MAX_DEPTH:
        return
    if kind == "string":
        yield Place(steps, "text", schema)
    elif kind == "array":
        yield Place(steps, "list", schema)
        yield from places_in(schema["items"], (*steps, 0))
    elif "properties" in schema:
        for name, member in schema["properties"].items():
            yield from places_in(member, (*steps, name))
    elif kind == "object" and schema.get("additionalProperties"):
        yield Place(steps, "map", schema)
    elif kind in ("object", None):
        yield Place(steps, "any", schema)
