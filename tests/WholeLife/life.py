"""The course of a life: a start, rounds of trouble and rest, and a stop."""

import itertools
import random
import traceback

from backends import start_backends
from calls import FAILURES
from clients import Clients
from deeds import Deeds
from deployment import Deployment
from hosts import create_hub
from losses import play_losses
from off_loopback import OffLoopback
from outages import outage, silence_a_callee
from report import Broken, age_seconds, say, spawn, violation, violations
from rest import Rest
from stock import Stock
from usage import demand_idle


def live(options, shapes):
    """Returns true if there was no violation."""
    create_hub()
    start_backends()
    if options.losses:
        spawn(play_losses, options.praetor, options.seed).join()
        return not violations
    world = Deployment(options.praetor, options.previous, shapes)
    trials = [spawn(OffLoopback(options.praetor, version).play) for version in (4, 6)]
    if options.minutes > 0:
        trials.append(spawn(play_losses, options.praetor, options.seed))
    try:
        world.start()
        play_rounds(world, options)
        for stopping in [spawn(program.stop) for program in world.programs]:
            stopping.join()
    except Broken as reason:
        violation(str(reason))
    except FAILURES:
        violation(traceback.format_exc())
    for trial in trials:
        trial.join()
    for program in world.programs:
        program.kill()
    world.judge_logs()
    if violations:
        for agent in world.agents.values():
            agent.host.keep_disk()
    say(f"seed {options.seed}: {len(violations)} violations")
    return not violations


def play_rounds(world, options):
    stock = Stock(world, options.seed)
    rest = Rest(world, stock)
    clients = Clients(world, options.seed)
    deeds = Deeds(world, options.seed, options.deeds)
    dice = random.Random(f"{options.seed} outages")
    stock.start()
    with stock.still:
        rest.converge("started")
    silence_a_callee(world)
    first_rest = None
    for number in itertools.count(1):
        say(f"round {number}")
        clients.active.set()
        deeds.play(options.trouble)
        clients.pause()
        if number % 2 == 0:
            with outage(world, dice) as survivors, stock.still:
                demand_idle(survivors)
        with stock.still:
            rest.demand()
            usage = demand_idle(world.programs, first_rest)
        first_rest = first_rest or usage
        world.judge_logs()
        if age_seconds() >= options.minutes * 60:
            break
    say(f"{number} rounds, {stock.acknowledged} changes of the catalog, {clients.visits.total()} visits, deeds: {dict(deeds.done)}")
