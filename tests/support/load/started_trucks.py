"""Trucks that have started on a real network, and are ready for its lanes."""

import time

from comity._contracts.corridors.in_force import pilot_corridor
from comity._nodes.demo.lanes import trucks
from comity._nodes.demo.lanes.run import lanes_scenario

GROSS_KG = trucks.TARE_KG + trucks.GOODS_KG


async def plan_truck(cast, scenario, number, plate=""):
    terms, marks = await trucks.declare(cast, scenario, number)
    if plate:
        terms["vehicle"] = marks["plate"] = plate
    mrn = trucks.with_check_digit(f"{time.strftime('%y')}KZBKT{number:09}J")
    terms |= {"manned": True, "tare_g": trucks.TARE_KG * 1000, "carrier": trucks.CARRIER, "receiver": trucks.CARRIER}
    way = pilot_corridor().plan_fields("KZ/BAKHTY", "CNBKT")
    route = [trucks.YARD_PLACES[trucks.YARD], *way["route"], trucks.YARD_PLACES[trucks.TERMINAL]]
    await cast.submit(trucks.KZ_SYSTEM, "escort.plan", mrn, terms | way | {"route": route})
    return trucks.Truck(mrn, marks)


async def started_truck(cast, number, plate=""):
    truck = await plan_truck(cast, lanes_scenario(), number, plate)
    load = {"containers": truck.marks["containers"], "mass_g": GROSS_KG * 1000}
    seals = {"seals": [{"id": each, "class": "H"} for each in truck.marks["seals"]], "photo_sha256": bytes(32)}
    for who, event, payload in (
        (trucks.YARD, "load", load),
        (trucks.YARD, "seal", seals),
        (trucks.KZ_SYSTEM, "start", {}),
    ):
        await cast.submit(who, f"escort.{event}", truck.mrn, payload)
    return truck
