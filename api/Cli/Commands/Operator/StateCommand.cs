using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Background;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>operator state heal and release (cli 8.17).</summary>
internal sealed class StateCommand(string verb, string description) : OperatorCommand
{
    /// <summary>The longest wait for the comparison after a healing, in looks.</summary>
    private const int MaxIdleLooks = 600;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public override string Usage => $"operator state {verb} [options] NODE";

    /// <inheritdoc/>
    public override string Description => description;

    /// <inheritdoc/>
    public override bool TakesFlagsAnywhere => true;

    public static GroupCommand Group() => new("operator state <subcommand> [options]", """
        Mends a server whose state differs from that of the others. The command doctor names such a server.

            $ consul operator state heal server-2
        """);

    public static StateCommand Heal() => new("heal", """
        Replaces the state of a server by that of the majority, and waits until a comparison finds it equal. The
        server votes throughout. It keeps archives of the old and the new state, for snapshot diff.
        """);

    public static StateCommand Release() => new("release", """
        Lets a server that is set aside answer from its state again, although that differs. This holds until it has
        been found equal, or restarts. Use it only if that server is right, or if no other can lead.
        """);

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.Arguments is not [var node])
            return call.FailWithHelp(this, $"Expected the name or ID of one server, got {call.Arguments.Count} arguments");
        using ConsulClient client = Connect(call);
        ApiQuery query = new ApiQuery($"/v1/operator/state/{verb}").WithOptional("node", node);
        ApiAnswer answer = await client.SendAsync(HttpMethod.Post, query, null, cancellation).ConfigureAwait(false);
        using JsonDocument begun = answer.RequireJson("Error");
        if (verb == "heal")
            return await AwaitHealingAsync(call, client, begun.RootElement.Text("ID"), cancellation).ConfigureAwait(false);
        call.Io.Out.WriteLine($"{node} answers from its own state again.");
        return ExitCode.Success;
    }

    private static async Task<int> AwaitHealingAsync(CliCall call, ConsulClient client, string id, CancellationToken cancellation)
    {
        call.Io.Out.WriteLine("Copying the state of the majority. The server goes on if this command ends.");
        for (int idleLooks = 0; idleLooks < MaxIdleLooks;)
        {
            ApiAnswer answer = await client.GetAsync(new ApiQuery("/v1/operator/state"), cancellation).ConfigureAwait(false);
            using JsonDocument read = answer.RequireJson("Error watching the healing");
            JsonElement server = read.RootElement.Field("Servers").Elements().FirstOrDefault(each => each.Text("ID") == id);
            if (!server.IsSet("Healing"))
            {
                if (Conclude(call, server) is { } code)
                    return code;
                idleLooks++;
            }

            await call.Io.Time.Delay(s_pause, cancellation).ConfigureAwait(false);
        }

        return call.Io.Fail("The server does not answer, or no comparison has taken place. See `praetor doctor`.");
    }

    /// <summary>Returns the exit code; null while the result is open.</summary>
    private static int? Conclude(CliCall call, JsonElement server)
    {
        string node = server.Text("Node");
        if (server.Text("HealError") is { Length: > 0 } error)
            return call.Io.Fail($"Healing {node} has failed: {error}");
        if (server.Text("Status") is "differs" or "undecided")
            return call.Io.Fail($"The state of {node} still differs. If it has restarted meanwhile, repeat this command.");
        if (server.Text("Status") != "equal" || server.IsSet("SetAside"))
            return null;
        call.Io.Out.WriteLine($"{node} is healed: its state equals that of the majority at index {server.Text("Index")}.");
        if (server.Field("Archives").Elements().Select(static path => path.GetString()).ToArray() is [var before, var after])
            call.Io.Out.WriteLine($"To see what was wrong, run on {node}: praetor snapshot diff {before} {after}");
        return ExitCode.Success;
    }
}
