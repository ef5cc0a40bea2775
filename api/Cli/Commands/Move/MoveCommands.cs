using System.Text.Json;
using Praetor.Api.Cli.Commands.Snapshot;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Move;

/// <summary>The commands of the move from Consul (cli 16), with the flags and the request of each.</summary>
internal static class MoveCommands
{
    /// <summary>The commands.</summary>
    public static IEnumerable<CommandEntry> All =>
    [
        new("move", "Moves a running Consul cluster to Praetor, in place", Group),
        new("move finish", "Finishes the move, and sets Consul's files aside", static () => new Finish()),
        new("move rehearse", "Compares Praetor's answers with Consul's, on real reads", static () => new Rehearse()),
        new("move start", "Forms Praetor's servers, and copies Consul's state", static () => new Start()),
        new("move status", "Shows the phase, the hosts, the obstacles and the next step", static () => new Status()),
        new("move switch", "Switches from Consul to Praetor", static () => new Switch()),
    ];

    private static GroupCommand Group() => new("move <subcommand> [options]", """
        Moves a running Consul cluster to Praetor, in place. First, each host runs
        Praetor in front of its Consul (PRAETOR_MOVE_FROM). Then, at a server:

            $ praetor move start
            $ praetor move rehearse
            $ praetor move switch
            $ praetor move finish

        Until the switch, Consul keeps serving. To see the next step:

            $ praetor move status
        """);

    private sealed class Status : MoveCommand
    {
        private readonly BoolFlag _all;

        public Status() => _all = Declare(new BoolFlag("all", "Lists every host and every obstacle."));

        public override string Usage => "move status [options]";

        public override string Description => """
            Shows the phase, the hosts that need attention, what stops the next step,
            and that step. It needs operator:read.

            The exit code is 2 while there are obstacles, and 1 for an error.
            """;

        protected override string Doing => "reading the status of the move";

        protected override HttpMethod Method => HttpMethod.Get;

        protected override ApiQuery QueryOf(CliCall call) => new(Route);

        protected override string TextOf(CliCall call, JsonElement answer) => MoveText.Of(answer, _all.Get(call.Flags));

        protected override bool IsStopped(JsonElement answer) => MoveText.Count(answer.Field("Obstacles")) > 0;
    }

    private sealed class Start : MoveCommand
    {
        public override string Usage => "move start [options]";

        public override string Description => """
            Forms Praetor's servers, and imports a first snapshot. Consul stays the
            authority. Ask a server of each datacenter, with a management token.

            Repeat it to give the servers another token or a fresh copy. If they have
            lost their leader, it forms them anew.
            """;

        protected override string Doing => "starting the move";

        protected override ApiQuery QueryOf(CliCall call) => QueryOf("start", []);
    }

    private sealed class Rehearse : MoveCommand
    {
        private readonly DurationFlag _duration;
        private readonly ListFlag _giveUp;
        private readonly StringFlag _envoy;

        public Rehearse() => (_duration, _giveUp, _envoy) = (
            Declare(new DurationFlag("duration", "For how long to compare. The default is 1m.", TimeSpan.FromMinutes(1))),
            Declare(GiveUp()), Declare(EnvoyVersion()));

        public override string Usage => "move rehearse [options]";

        public override string Description => """
            Imports a snapshot, compares real reads with it, and predicts how long the
            switch holds writes. Consul keeps serving. It needs a management token.

            The exit code is 2 if the cluster is not ready, and 1 for an error.
            """;

        protected override string Doing => "rehearsing the switch";

        protected override string Mark => "Verdict";

        protected override ApiQuery QueryOf(CliCall call) => QueryOf("rehearse", _giveUp.Get(call.Flags), _envoy.Get(call.Flags))
            .With("duration", GoDuration.Format(GoDuration.FromTimeSpan(_duration.Get(call.Flags))));

        protected override string TextOf(CliCall call, JsonElement answer) => answer.Text("Text").TrimEnd() + "\n";

        protected override bool IsStopped(JsonElement answer) => answer.Text("Verdict") != "ready";
    }

    private sealed class Switch : MoveCommand
    {
        private readonly ListFlag _giveUp;
        private readonly BoolFlag _acceptsLosses;
        private readonly StringFlag _envoy;

        public Switch() =>
            (_giveUp, _acceptsLosses, _envoy) = (Declare(GiveUp()), Declare(ImportText.AcceptLosses()), Declare(EnvoyVersion()));

        public override string Usage => "move switch [options]";

        public override string Description => """
            Switches to Praetor on every host, in all federated datacenters.
            Writes are held meanwhile. If the attempt is aborted, Consul goes on.
            It needs a management token.
            """;

        protected override string Doing => "switching to Praetor";

        protected override ApiQuery QueryOf(CliCall call) =>
            QueryOf("switch", _giveUp.Get(call.Flags), _envoy.Get(call.Flags)).WithFlag("accept-losses", _acceptsLosses.Get(call.Flags));
    }

    private sealed class Finish : MoveCommand
    {
        private readonly ListFlag _giveUp;

        public Finish() => _giveUp = Declare(GiveUp());

        public override string Usage => "move finish [options]";

        public override string Description => """
            Finishes the move after the switch: closes the extra port, and sets Consul's
            files aside. It needs a management token.
            """;

        protected override string Doing => "finishing the move";

        protected override ApiQuery QueryOf(CliCall call) => QueryOf("finish", _giveUp.Get(call.Flags));
    }
}
