"""Small histories: a sound one, and one for each kind of violation and each edge of an allowance."""

import unittest

import checker
from allowances import INSTANCES_SETTLE, LONGEST_RECOVERY, LONGEST_RESTART, LONGEST_RETURN, REQUESTS_SETTLE, Fault, Restart, Switch

CLIENT = Restart("c1", False, 100, 105)
SERVER = Restart("s1", True, 200, 205)
SERVER_FAULT = Fault("s1", True, 300, 305, 310)
CUT = Fault("c3", False, 400, 450, 460, ends_sessions=True)
FREEZE = Fault("c4", False, 400, 401, 401)
SWITCH = Switch(400, 405, ("stays",))


def event(op, start, end=None, host="c1", program="writer", **facts):
    end = start + 0.1 if end is None else end
    return {"host": host, "datacenter": "dc1", "program": program, "op": op, "start": start, "end": end, **facts}


def write(start, entry, **facts):
    return event("write", start, entry=entry, **{"accepted": True, **facts})


def hold(start, end, host, lock="lock"):
    return event("hold", start, end, host, lock=lock)


def change(start, state, instance="a", host="c1", **facts):
    return event("change", start, host=host, instance=instance, state=state, **facts)


def answer(start, *instances, end=None):
    return event("watch", start, end, "c2", instances=list(instances))


def failure(end, host, cause, op="read", start=None, **facts):
    return event(op, end - 0.1 if start is None else start, end, host, cause=cause, error="text", **facts)


def violations(events, programs=(), restarts=(CLIENT, SERVER), **steps):
    run = checker.Run(sorted(events, key=lambda one: one["start"]), list(programs), list(restarts), 0, **steps)
    return [found.kind for found in checker.judge(run) if not found.allowance]


class Case(unittest.TestCase):
    def shows(self, kinds, *events):
        """Leaves out that so short a history proves too little."""
        found = violations(events, faults=[SERVER_FAULT, CUT, FREEZE], switches=[SWITCH])
        self.assertEqual(kinds, [kind for kind in found if kind != checker.TOO_LITTLE])


class Writes(Case):
    def test_an_acknowledged_write_must_be_in_later_reads(self):
        self.shows([], write(1, "a"), event("read", 2, entries=["a"]))
        self.shows([checker.LOST_WRITE], write(1, "a"), event("read", 2, entries=["a"]), event("read", 3, host="c2", entries=[]))

    def test_no_restart_excuses_a_lost_write(self):
        self.shows([checker.LOST_WRITE], write(101, "a"), event("read", 102, entries=[]))

    def test_a_read_beside_a_write_may_lack_it(self):
        self.shows([], write(1, "a"), event("read", 1.05, 2, entries=[]))

    def test_a_watcher_may_lag_only_briefly(self):
        self.shows([], write(1, "a"), event("watch", 2, entries=[]))
        self.shows([checker.LOST_WRITE], write(1, "a"), event("watch", 2 + checker.LAG, entries=[]))

    def test_a_write_of_unknown_fate_may_be_stored_or_not(self):
        for entries in ([], ["a"]):
            self.shows([], failure(101, "c1", "connection", "write", entry="a"), event("read", 110, entries=entries))

    def test_a_refused_write_is_not_stored_and_none_twice(self):
        self.shows([checker.FALSE_WRITE], write(1, "a", accepted=False), event("read", 2, entries=["a"]))
        self.shows([checker.FALSE_WRITE], write(1, "a"), event("read", 2, entries=["a", "a"]))


class Locks(Case):
    def test_holders_take_turns(self):
        self.shows([], hold(1, 2, "c1"), hold(2, 3, "c2"), hold(1, 3, "c3", "other"))

    def test_each_holder_beside_another_is_found_also_in_a_restart(self):
        self.shows([checker.SECOND_HOLDER] * 2, hold(100, 105, "c1"), hold(101, 102, "c2"), hold(103, 104, "c3"))

    def test_only_the_restarted_host_may_lose_its_session(self):
        self.shows([], event("renew", 106, lost=True))
        self.shows([checker.LOST_SESSION], event("renew", 106, host="c2", lost=True))
        self.shows([checker.LOST_SESSION], event("renew", 105 + INSTANCES_SETTLE, lost=True))


class Indexes(Case):
    def test_an_index_does_not_go_back_for_one_reader(self):
        self.shows([checker.INDEX_BACK], event("read", 1, index=9), event("read", 101, index=8))
        self.shows([], event("read", 1, index=9), event("read", 2, index=9), event("read", 3, host="c2", index=8))

    def test_an_answer_has_an_index(self):
        self.shows([checker.INDEX_BACK], event("read", 1, index=0))

    def test_a_watch_without_news_waits(self):
        self.shows([], event("watch", 1, 6, index=9, asked=9, wait=5))
        self.shows([checker.NOT_BLOCKING], event("watch", 1, index=9, asked=9, wait=5))


class Instances(Case):
    def test_a_healthy_instance_is_in_each_answer(self):
        self.shows([], change(1, "healthy"), answer(10, "a"))
        self.shows([checker.MISSING_INSTANCE], change(1, "healthy"), answer(10))

    def test_one_that_has_failed_or_gone_is_in_none(self):
        for state in ("failed", "gone"):
            self.shows([checker.DEAD_INSTANCE], change(1, "healthy"), change(10, state), answer(20, "a"))

    def test_nothing_is_certain_around_a_change(self):
        self.shows([], change(1, "healthy"), answer(2), answer(9, end=11), change(10, "gone"), answer(11, "a"))
        self.shows([], change(1, "healthy"), change(101, "gone", cause="connection", error="text"), answer(150), answer(151, "a"))

    def test_only_the_instances_of_the_restarted_host_may_be_missing(self):
        self.shows([], change(1, "healthy"), answer(106))
        self.shows([checker.MISSING_INSTANCE], change(1, "healthy", host="c3"), answer(106))
        self.shows([checker.MISSING_INSTANCE], change(1, "healthy"), answer(106 + INSTANCES_SETTLE))

    def test_a_restarting_server_delays_only_the_changes_of_that_time(self):
        self.shows([], change(201, "healthy"), answer(206))
        self.shows([checker.MISSING_INSTANCE], change(1, "healthy"), answer(201))
        self.shows([checker.MISSING_INSTANCE], change(201, "healthy"), answer(206 + INSTANCES_SETTLE))


class Requests(Case):
    def test_a_request_may_fail_only_while_its_own_agent_restarts(self):
        self.shows([], failure(101, "c1", "connection"))
        for other in (failure(99, "c1", "connection"), failure(101, "c2", "servers"), failure(106 + REQUESTS_SETTLE, "c1", "connection")):
            self.shows([checker.FAILED_REQUEST], other)

    def test_a_long_request_is_judged_by_its_end_unless_it_was_never_answered(self):
        self.shows([checker.FAILED_REQUEST], failure(120, "c1", "servers", start=101))
        self.shows([], failure(120, "c1", "timeout", start=101))

    def test_a_restarting_server_excuses_only_errors_that_other_agents_report(self):
        self.shows([], failure(201, "c2", "servers"))
        for cause in ("connection", "timeout", "answer"):
            self.shows([checker.FAILED_REQUEST], failure(201, "c2", cause))

    def test_a_call_through_the_mesh_needs_the_agent_of_its_target(self):
        self.shows([], failure(101, "c2", "connection", "call", target="c1"))
        self.shows([checker.FAILED_REQUEST], failure(101, "c2", "connection", "call", target="c3"))

    def test_nothing_excuses_a_crashed_program_or_an_admitted_stranger(self):
        self.shows([checker.FAILED_REQUEST], failure(101, "c1", "crash"))
        self.shows([checker.ADMITTED], event("trespass", 101, admitted=True))

    def test_a_restart_has_a_limit(self):
        self.assertIn(checker.SLOW_RESTART, violations([], restarts=[Restart("c1", False, 0, LONGEST_RESTART + 1)]))


class Switches(Case):
    def test_a_switch_excuses_nothing(self):
        self.shows([checker.FAILED_REQUEST], failure(402, "c1", "servers"))
        self.shows([checker.LOST_SESSION], event("renew", 402, lost=True))

    def test_a_host_that_is_given_up_may_fail_from_the_switch_on(self):
        self.shows([], failure(401, "stays", "servers"), failure(900, "stays", "timeout"))
        self.shows([checker.FAILED_REQUEST], failure(399, "stays", "servers"))

    def test_its_writes_and_its_holds_count_like_all_others(self):
        self.shows([checker.LOST_WRITE], write(401, "a", host="stays"), event("read", 402, entries=[]))
        self.shows([checker.SECOND_HOLDER], hold(399, 403, "stays"), hold(402, 404, "c1"))

    def test_a_query_during_a_switch_is_fast_unless_its_host_has_a_fault(self):
        self.shows([checker.SLOW_DNS], event("resolve", 401, 402))
        self.shows([], event("resolve", 401), event("resolve", 10, 11), event("resolve", 401, 402, "c3"))

    def test_each_datacenter_has_its_own_list_and_instances(self):
        self.shows([], write(1, "a"), change(1, "healthy"), event("watch", 10, datacenter="dc2", entries=[], instances=[]))
        self.shows([checker.LOST_WRITE], write(1, "a", datacenter="dc2"), event("read", 2, host="c2", datacenter="dc2", entries=[]))


class Faults(Case):
    def test_that_of_a_server_lets_requests_fail_everywhere_while_it_lasts(self):
        self.shows([], failure(301, "c1", "servers"), failure(310, "c2", "timeout"))
        for end in (299, 311 + REQUESTS_SETTLE):
            self.shows([checker.FAILED_REQUEST], failure(end, "c1", "servers"))

    def test_that_of_a_client_costs_only_its_own_requests_and_instances(self):
        self.shows([], failure(420, "c3", "servers"), change(1, "healthy", host="c3"), answer(420))
        self.shows([checker.FAILED_REQUEST], failure(420, "c1", "servers"))
        self.shows([checker.MISSING_INSTANCE], change(1, "healthy"), answer(420))

    def test_that_of_a_server_delays_only_the_changes_of_that_time(self):
        self.shows([], change(301, "healthy"), answer(306))
        self.shows([checker.MISSING_INSTANCE], change(1, "healthy"), answer(306))

    def test_only_a_host_that_is_cut_off_may_lose_its_session(self):
        self.shows([], event("renew", 461, host="c3", lost=True))
        for other in (event("renew", 401, host="c4", lost=True), event("renew", 306, lost=True)):
            self.shows([checker.LOST_SESSION], other)

    def test_none_excuses_a_second_holder(self):
        self.shows([checker.SECOND_HOLDER], hold(399, 446, "c3"), hold(445, 447, "c1"))

    def test_a_recovery_has_a_limit(self):
        for fault in (Fault("s1", True, 0, 1, LONGEST_RECOVERY + 2), Fault("c3", False, 0, 1, LONGEST_RETURN + 2)):
            self.assertIn(checker.SLOW_RECOVERY, violations([], faults=[fault]))


class Effort(unittest.TestCase):
    STATES = [change(1, "healthy"), change(1, "failed", "b"), change(1, "gone", "c"), answer(10, "a")]

    def with_writes_at(self, times, states=STATES, **facts):
        return violations([*states, *(write(time, str(time), **facts) for time in times)], [("c1", "writer")])

    def test_a_sound_history_has_no_violation(self):
        self.assertEqual([], self.with_writes_at(range(0, 300, 10)))

    def test_a_program_works_before_during_and_after_the_move(self):
        for times in ([50, *range(100, 300, 10)], range(0, 220, 10), [*range(0, 100, 10), *range(210, 300, 10)]):
            self.assertEqual([checker.TOO_LITTLE], self.with_writes_at(times))

    def test_a_host_that_is_given_up_works_only_before_the_switch(self):
        events = [*self.STATES, *(write(time, str(time), host="stays") for time in range(3))]
        self.assertEqual([], violations(events, [("stays", "writer")], switches=[SWITCH], moved=410))
        self.assertEqual([checker.TOO_LITTLE], violations(self.STATES, [("stays", "writer")], switches=[SWITCH], moved=410))

    def test_refused_writes_prove_nothing(self):
        self.assertIn(checker.TOO_LITTLE, self.with_writes_at(range(0, 300, 10), accepted=False))

    def test_answers_are_compared_with_instances_in_each_state(self):
        self.assertEqual([checker.TOO_LITTLE], self.with_writes_at(range(0, 300, 10), self.STATES[1:]))
