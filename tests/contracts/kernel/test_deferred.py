"""A contract names its listing and its view, and they behave as if it had imported them."""

from dataclasses import fields, replace

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.deferred import _DeferredListing, deferred_listing, deferred_view
from comity._contracts.kernel.listing import Listing
from comity._contracts.registry.listing import LISTING


def test_a_deferred_listing_has_every_field_of_the_one_that_it_names():
    listing = deferred_listing("registry.listing:LISTING")
    assert isinstance(listing, Listing)
    assert [each.name for each in fields(Listing) if getattr(listing, each.name) != getattr(LISTING, each.name)] == []
    assert not hasattr(listing, "colour")


def test_a_program_can_derive_its_own_listing_from_a_contracts():
    derived = replace(CONTRACTS["registry", 1].listing, routine=("enrol",))
    assert (derived.routine, derived.names, derived.summary) == (("enrol",), LISTING.names, LISTING.summary)


def test_a_name_is_imported_only_on_first_use():
    listing = deferred_listing("absent:LISTING")
    view = deferred_view("absent:view")
    with pytest.raises(ModuleNotFoundError):
        replace(listing)
    with pytest.raises(ModuleNotFoundError):
        view(None)


def test_only_the_versions_in_which_scales_outvote_each_other_add_tasks_to_the_registry():
    listings = {version: contract.listing for (name, version), contract in CONTRACTS.items() if name == "escort"}
    assert [version for version, listing in listings.items() if listing and listing.adds_tasks] == [*range(5, 13)]


def test_asking_for_another_attribute_loads_nothing():
    assert not hasattr(_DeferredListing("no_such_module:LISTING"), "__deepcopy__")
