using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Intentions;

/// <summary>intention match (mesh 13).</summary>
internal sealed class IntentionMatchCommand : ClientCommand
{
    private readonly BoolFlag _destination;
    private readonly BoolFlag _source;

    /// <summary>Declares the flags.</summary>
    public IntentionMatchCommand() : base(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
    {
        _destination = Declare(new BoolFlag("destination", "Lists the intentions for calls to the service. This is the default."));
        _source = Declare(new BoolFlag("source", "Lists the intentions for calls that the service makes."));
    }

    /// <inheritdoc/>
    public override string Usage => "intention match [options] SRC|DST";

    /// <inheritdoc/>
    public override string Description => """
        Lists the intentions that apply to a service. The first one that names both services decides.

            $ consul intention match db

        Those for calls that web makes:

            $ consul intention match -source web
        """;

    /// <inheritdoc/>
    public override int FlagErrorCode => ExitCode.Special;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        bool isBySource = _source.Get(call.Flags);
        if (call.Arguments is not [var name])
            return call.Io.Fail("Error: command requires exactly one argument: src or dst");
        if (isBySource && _destination.Get(call.Flags))
            return call.Io.Fail("Error: only one of -source or -destination may be specified");
        using ConsulClient client = Connect(call);
        ApiQuery query = new ApiQuery($"{IntentionCommands.Path}/match").With("by", isBySource ? "source" : "destination").With("name", name).WithFlag("stale", Client.IsStale(call.Flags));
        ApiAnswer answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error matching the connection");
        foreach (JsonElement intention in json.RootElement.Field(name).Elements())
            call.Io.Out.WriteLine(CliOutput.Plain(IntentionCommands.TextOf(intention)));
        return ExitCode.Success;
    }
}
