using System.Globalization;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>top (http-core 1.8).</summary>
internal sealed class TopCommand : ClientCommand
{
    private static readonly string[] s_titles = ["Address", "Agent", "Accessor", "Route", "Lane", "Req/s", "CPU%", "Requests", "CPU(ms)", "Refused", "State"];
    private static readonly string[] s_fields = ["Address", "Agent", "AccessorID", "Route", "Lane", "RequestsPerSecond", "CPUPercent", "Requests", "CPUMilliseconds", "Refused"];

    private static readonly string[] s_viewFields = ["Count", "Bytes", "Hits", "Resets", "LagMilliseconds"];

    private readonly BoolFlag _local;
    private readonly BoolFlag _views;
    private readonly UintFlag _limit;

    /// <summary>Declares the flags.</summary>
    public TopCommand() : base(ClientFlagGroups.Server)
    {
        _local = Declare(new BoolFlag("local", "Shows the clients of a client agent, and not those of its server."));
        _views = Declare(new BoolFlag("views", "Shows the views of a client agent in place of clients."));
        _limit = Declare(new UintFlag("limit", "Number of rows, at most 1000. The default is 20."));
    }

    /// <inheritdoc/>
    public override string Usage => "top [options]";

    /// <inheritdoc/>
    public override string Description => """
        Shows which clients ask a server for what, the most expensive first, and
        which of them are slowed. Req/s and CPU% are those of the last second.

            $ consul top -limit=5
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.RequireAtMost(0);
        call.NoEffect(_views.Get(call.Flags), " with -views", _limit);
        if (_local.Get(call.Flags) || _views.Get(call.Flags))
            Client.WarnOfDatacenter(call);
        using var client = Connect(call);
        var query = new ApiQuery(_local.Get(call.Flags) || _views.Get(call.Flags) ? "/v1/agent/top" : "/v1/operator/top");
        if (_limit.IsSet(call.Flags))
            query = query.With("limit", _limit.Get(call.Flags).ToString(CultureInfo.InvariantCulture));
        var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error fetching the clients");
        JsonElement top = json.RootElement;
        if (_views.Get(call.Flags))
            return ShowViews(call, top.Field("Views"));
        List<string[]> rows = [s_titles];
        foreach (JsonElement row in top.Field("Rows").Elements())
            rows.Add([.. s_fields.Select(name => row.Field(name).AsText() is { Length: > 0 } text ? text : "-"),
                row.IsSet("Slowed") ? "slowed" : "ok"]);
        string fairness = top.IsSet("Fairness") ? "on" : "off";
        call.Io.Out.WriteLine($"Clients of {top.Text("Node")} in {top.Text("Datacenter")}, fairness is {fairness}");
        call.Io.Out.Write(ColumnTable.Format(rows));
        return ExitCode.Success;
    }

    private static int ShowViews(CliCall call, JsonElement views)
    {
        if (views.ValueKind != JsonValueKind.Object)
            return call.Io.Fail("This agent has no views: it is a server, or views.max_bytes is 0");
        string[] figures = [.. s_viewFields.Select(name => views.Field(name).AsText())];
        call.Io.Out.Write(ColumnTable.Format([["Views", "Bytes", "Hits", "Resets", "Lag(ms)"], figures]));
        return ExitCode.Success;
    }
}
