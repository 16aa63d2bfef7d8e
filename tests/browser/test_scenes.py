"""The console's modules with late responses, two tabs and failing storage. Runs under Node."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

SCENES = Path(__file__).with_name("scenes.mjs")


def played(node: str, name: str) -> Any:
    command = [node, "--no-warnings", str(SCENES), name]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def test_what_was_signed_about_one_movement_is_not_shown_with_another(node: str) -> None:
    assert played(node, "stories") == {"late": ["one"], "other": ["other"], "again": ["one"]}


def test_two_tabs_both_switch_to_the_next_key(node: str) -> None:
    assert played(node, "tabs") == [*["kz-kgd/new"] * 4, True]


def test_a_draft_that_cannot_be_stored_blocks_nothing(node: str) -> None:
    told = {"failed": ["the file cannot be read"], "kept": [{"photo": "another"}], "left": 0}
    assert played(node, "drafts") == told


def test_a_search_continues_until_it_finds_a_visible_result(node: str) -> None:
    assert played(node, "search") == [{"subject": "one"}]


def test_a_decision_delayed_in_transit_is_not_refused(node: str) -> None:
    assert played(node, "held") == [True, "signed"]


def test_a_posts_location_is_requested_again_after_a_gateway_outage(node: str) -> None:
    assert played(node, "posts") == [False, True, True]
