using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The streams of Envoys whose proxy is registered, and whose token may write its service. Thread-safe.</summary>
internal sealed class ConnectedEnvoys
{
    private readonly Lock _gate = new();
    private readonly HashSet<ConnectedEnvoy> _all = [];

    public event Action<ConnectedEnvoy>? Connected;

    public ConnectedEnvoy[] All()
    {
        lock (_gate)
            return [.. _all];
    }

    public void Add(ConnectedEnvoy envoy)
    {
        lock (_gate)
            _all.Add(envoy);
        Connected?.Invoke(envoy);
    }

    public void Remove(ConnectedEnvoy envoy)
    {
        envoy.End();
        lock (_gate)
            _all.Remove(envoy);
    }
}

/// <summary>What is known about one Envoy. Only its feed writes. Thread-safe.</summary>
internal sealed class ConnectedEnvoy(AdsClient client, string node, string service, DateTimeOffset since) : IEnvoyStream
{
    private int _notes;

    public string Id => client.Node.Id;

    /// <summary>The node on which the proxy is registered.</summary>
    public string Node => node;

    /// <summary>The destination of a sidecar, or the name of a gateway.</summary>
    public string Service { get; set; } = service;

    /// <summary>The token of the stream. Secret.</summary>
    public string Token => client.Token;

    /// <summary>Such as 1.35.2; empty if Envoy has not told it.</summary>
    public string Version => client.Node.Version?.ToString() ?? "";

    public DateTimeOffset Since => since;

    /// <summary>What is missing in its configuration, or not current.</summary>
    public IReadOnlyList<string> Problems
    {
        get;
        set
        {
            field = value;
            Interlocked.Increment(ref _notes);
        }
    } = [];

    /// <summary>Null while the stream is open. Then why the agent has ended it, or empty if Envoy or the network has.</summary>
    public string? EndCause { get; private set; }

    /// <summary>Changes when the problems or the status may have, unless by the exchange of endpoints alone.</summary>
    public int Revision => client.Revision + Volatile.Read(ref _notes);

    /// <inheritdoc cref="XdsStream.Status"/>
    public IReadOnlyList<XdsStatus> Status() => client.Status();

    /// <summary>Has its feed updated.</summary>
    public void Wake() => client.Wake();

    public void End() => EndCause = client.EndCause;
}
