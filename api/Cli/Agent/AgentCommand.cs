using Praetor.Api.Cli.Flags;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Data;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Hosting.Server;
using Praetor.Api.Hosting.Shortages;
using Praetor.Api.Logging;
using Praetor.Api.Move;

namespace Praetor.Api.Cli.Agent;

/// <summary>agent (cli 7): loads the configuration and runs the agent until it is told to stop.</summary>
internal sealed class AgentCommand : CliCommand
{
    private const string ErrorPrefix = "==> ";

    private readonly AgentFlags _flags = new();
    private readonly List<string> _unknownFlags = [];
    private IReadOnlyList<string> _words = [];

    /// <summary>Declares the flags.</summary>
    public AgentCommand()
    {
        DeclareAll(_flags.All);
    }

    /// <inheritdoc/>
    public override string Usage => "agent [options]";

    /// <inheritdoc/>
    public override string Description => """
        Runs an agent until it is interrupted. Every machine of a cluster runs one,
        most of them as clients, a few as servers.

        For a first look, a single agent that keeps everything in memory:

            $ consul agent -dev
        """;

    /// <inheritdoc/>
    public override string? FlagErrorTrailer(string error) => $"{ErrorPrefix}error parsing flags: {error}";

    /// <inheritdoc/>
    public override IReadOnlyList<CliFlag> Overridable => Flags;

    /// <summary>In front of Consul, a flag that only Consul knows is left out with its value (cli 7.5).</summary>
    public override IReadOnlyList<string> Select(IReadOnlyList<string> words, CliIo io)
    {
        _words = words;
        if (io.Environment(ChildPlan.Variable) is null)
            return words;
        List<string> known = [];
        for (int at = 0; at < words.Count; at++)
        {
            string[] parts = words[at].TrimStart('-').Split('=', 2);
            CliFlag? flag = Flags.FirstOrDefault(each => each.Name == parts[0]);
            bool isUnknown = flag is null && words[at] is ['-', _, ..], mayTakeNext = parts.Length == 1 && at + 1 < words.Count;
            if (isUnknown)
                _unknownFlags.Add(parts[0]);
            else
                known.Add(words[at]);
            if (mayTakeNext && flag is { IsBoolean: false })
                known.Add(words[++at]);
            else if (mayTakeNext && isUnknown && !words[at + 1].StartsWith('-'))
                at++;
        }

        return known;
    }

    /// <inheritdoc/>
    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        CommandLineSecrets.Hide();
        // What follows an equals sign may be the secret of a -retry-join that lacks its quotes.
        if (call.Arguments.Count > 0)
            return Fail(call, $"Unexpected extra arguments: [{string.Join(' ', call.Arguments.Select(static argument => argument.Split('=')[0]))}]");
        var input = _flags.ToInput(call.Flags);
        if (call.Io.Environment(ChildPlan.Variable) is { } consul
            && new FrontProcess(consul, _words, input, _unknownFlags) is var front && !front.HasTakenOver())
        {
            // The front serves for as long as Consul does, so it has no start that ends.
            ShortageWatch.EndForThreads();
            ShortageWatch.EndForMemory();
            return front.RunAsync(call.Io);
        }

        if (_unknownFlags.Count > 0)
            return Fail(call, $"error parsing flags: flag provided but not defined: -{_unknownFlags[0]}");
        var load = Load();
        if (load.Config is not { } config)
            return Fail(call, load.Error ?? "");
        if (!LogLevels.TryParse(config.Log.Level, out var level))
            return Fail(call, LogLevels.Refusal(config.Log.Level));
        List<string> warnings = [.. load.Warnings];
        bool isOfConsul;
        try
        {
            var moved = new MoveFiles(config.Keys.Text("data_dir"));
            moved.RefuseOrdinaryStart();
            moved.PrepareOrdinaryStart();
            isOfConsul = ConsulFiles.Protect(config, warnings);
        }
        catch (AgentStartException refused)
        {
            return Fail(call, refused.Message);
        }

        Func<Guid> newId = config.DisableHostNodeId ? Guid.NewGuid : HostIdentity.NodeId;
        if (DevStart.LooksFirst(config))
            newId = () => DevStart.NodeIdOf(config);
        if (NodeIdFile.Resolve(config.NodeId, config.DataDirectory, newId, out var nodeId, isReadOnly: isOfConsul) is { } nodeIdError)
            return Fail(call, nodeIdError);
        return AgentProcess.RunAsync(
            new AgentStart(config with { NodeId = nodeId }, level, warnings, Load, input.Paths), call.Io, cancellation);

        ConfigLoad Load() => ConfigLoader.Load(input, HostFacts.OfThisMachine());
    }

    private static Task<int> Fail(CliCall call, string error) => Task.FromResult(call.Io.Fail(ErrorPrefix + error));
}
