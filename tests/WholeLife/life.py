"""The course of a life: a start, rounds of trouble and rest, and a stop."""

import itertools
import random

from clients import Clients
from deeds import WEIGHTS, Deeds
from deployment import Deployment
from Lab.backends import start_backends
from Lab.replicas import demand_equal
from Lab.report import age_seconds, guard, say, spawn, violations
from Lab.shapes import draw
from layout import DATACENTERS
from losses import play_losses
from off_loopback import OffLoopback
from outages import outage, silence_a_callee
from rest import Rest
from sicknesses import Sicknesses
from stock import Stock
from usage import demand_idle


def draw_hosts(options):
    """Returns the hosts of the seed, and prints them."""
    hosts = draw(options.seed, DATACENTERS, options.praetor, options.previous)
    for name, (shape, release) in hosts.items():
        print(f"{name}: {shape}{', the last release' if release.is_previous else ''}", flush=True)
    return hosts


def deeds_of(options) -> list[str]:
    """A life without any plays only its sicknesses."""
    return [name for name in options.deeds or WEIGHTS if name in WEIGHTS]


def live(options):
    start_backends()
    if options.losses:
        play_losses(options.praetor, options.seed)
        return
    world = Deployment(options.praetor, draw_hosts(options))
    trials = [spawn(OffLoopback(options.praetor, version).play) for version in (4, 6) if deeds_of(options)]
    if options.minutes > 0:
        trials.append(spawn(play_losses, options.praetor, options.seed))
    guard(play_deployment, world, options)
    for trial in trials:
        trial.join()
    for program in world.programs:
        program.kill()
    world.judge_logs()
    if violations:
        for agent in world.agents.values():
            agent.host.disk.keep()


def play_deployment(world, options):
    world.start()
    play_rounds(world, options)
    for stopping in [spawn(program.stop) for program in world.programs]:
        stopping.join()


def play_rounds(world, options):
    stock = Stock(world, options.seed)
    rest = Rest(world, stock)
    clients = Clients(world, options.seed)
    deeds = Deeds(world, options.seed, deeds_of(options))
    sicknesses = Sicknesses(world, options.seed, options.deeds)
    dice = random.Random(f"{options.seed} outages")
    stock.start()
    with stock.still:
        rest.converge("started")
    if deeds.names:
        silence_a_callee(world)
    first_rest = None
    for number in itertools.count(1):
        say(f"round {number}")
        seconds_left = sicknesses.play(options.trouble)
        if deeds.names:
            clients.active.set()
            deeds.play(seconds_left)
            clients.pause()
        if number % 2 == 0:
            with outage(world, dice) as survivors, stock.still:
                demand_idle(survivors)
        with stock.still:
            rest.demand()
            usage = demand_idle(world.programs, first_rest)
            demand_equal(world.servers_of("dc1"))
        first_rest = first_rest or usage
        world.judge_logs()
        if age_seconds() >= options.minutes * 60:
            break
    done = dict(deeds.done + sicknesses.done)
    say(f"{number} rounds, {stock.acknowledged} changes of the catalog, {clients.visits.total()} visits, deeds: {done}")
