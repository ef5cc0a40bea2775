using System.Text.Json;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Ui;
using Praetor.Api.Http.Ui.Live;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Changes;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Ui;

/// <summary>A catalog of numbered nodes, ten to a rack and five racks to a zone, and the topics of the UI about it.</summary>
internal sealed class Fleet(TestServer server) : IAsyncDisposable
{
    private readonly List<Task<CommandResult>> _writes = [];

    public TestServer Server => server;

    public MeshCalls Mesh { get; } = new("dc1", IntentionDecision.Default("", aclAllows: true));

    public static async Task<Fleet> StartAsync(int nodes)
    {
        var fleet = new Fleet(await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Supported,
            Map = static (routes, _) => ConfigEntryEndpoints.Map(routes),
        }));
        for (int node = 0; node < nodes; node++)
            fleet.Check(node, "", "serfHealth", CheckStatus.Passing, "");
        return fleet;
    }

    public static string AddressOf(int node) => $"10.0.{node / 250}.{(node % 250) + 1}";

    public static Authorizer RightsOf(string rules) =>
        AclPolicyRecord.RightsOf([new() { Id = "p", Name = "p", Rules = rules }], "dc1", false);

    public void Fail(int node) => Check(node, "", "serfHealth", CheckStatus.Critical, "Agent not live or unreachable");

    /// <summary>Adds an instance. It is critical if it has an output.</summary>
    public void Add(int node, string service, string? output = null, params string[] tags)
    {
        Register(node, new ServiceRecord { Id = service, Name = service, Port = 5432, Tags = tags });
        Check(node, service, service, output is null ? CheckStatus.Passing : CheckStatus.Critical, output ?? "");
    }

    public void AddSidecar(int node, string service, string mode = "", params string[] upstreams) => Register(node, new ServiceRecord
    {
        Id = $"{service}-proxy",
        Name = $"{service}-proxy",
        Kind = ServiceKinds.ConnectProxy,
        Proxy = new ServiceProxy
        {
            DestinationServiceName = service,
            DestinationServiceId = service,
            Mode = mode,
            Upstreams = [.. upstreams.Select(static name => new ServiceUpstream { DestinationName = name })],
        },
    });

    public void Check(int node, string service, string id, string status, string output) => Write(new RegisterRequest
    {
        Node = NodeOf(node),
        Checks = [new() { Node = $"n{node}", CheckId = id, Name = "check", ServiceId = service, Status = status, Output = output }],
    });

    public async Task<StateRoot> RootAsync()
    {
        Assert.All(await Task.WhenAll(_writes), static result => Assert.True(result.IsApplied, result.Refusal));
        return server.Runtime.Root;
    }

    /// <summary>Returns the rows of a topic as a reader with these rules gets them; by default one with all rights.</summary>
    public async Task<List<JsonElement>> RowsAsync(LiveTopic topic, string? rules = null)
    {
        var time = new ManualTime();
        Authorizer rights = topic.RightsFor(rules is null ? Authorizer.Everything : RightsOf(rules));
        LiveRows rows = new LiveCache().Get(topic, await RootAsync(), rights, new RecentChanges(server.Runtime, time), time);
        return [.. rows.Rows.Scan([]).Values().Select(static row => JsonDocument.Parse(row.Json).RootElement)];
    }

    public async Task<JsonElement> OverviewAsync(string? rules = null) =>
        (await RowsAsync(new OverviewTopic(Mesh) { Name = "overview" }, rules))[0][1];

    /// <summary>Returns each cause as its text, with the shared output behind a colon.</summary>
    public async Task<string[]> CausesAsync(string? rules = null) => [.. (await OverviewAsync(rules)).GetProperty("causes").EnumerateArray()
        .Select(static cause => $"{cause.GetProperty("text")}: {cause.GetProperty("output")}".TrimEnd(':', ' '))];

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private static NodeRecord NodeOf(int node) => new()
    {
        Name = $"n{node}",
        Address = AddressOf(node),
        Meta = new Dictionary<string, string> { ["rack"] = $"r{node / 10}", ["zone"] = $"z{node / 50}", ["os"] = "linux" },
    };

    private void Register(int node, ServiceRecord service) => Write(new RegisterRequest { Node = NodeOf(node), Service = service });

    private void Write(RegisterRequest request) =>
        _writes.Add(server.Runtime.ProposeAsync(request.Encode(), CancellationToken.None).AsTask());
}
