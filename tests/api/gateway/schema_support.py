"""The description allows unknown members, for the sake of generated clients. Tests allow none."""

import json


def closed(schemas):
    def close(each):
        return (
            {"additionalProperties": False, **each} if each.get("type") == "object" and "properties" in each else each
        )

    return json.loads(json.dumps(schemas), object_hook=close)
