using Grpc.Core;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The streams of Envoys whose proxy is registered, and whose token may write its service. Thread-safe.</summary>
internal sealed class ConnectedEnvoys
{
    private readonly Lock _gate = new();
    private readonly HashSet<ConnectedEnvoy> _all = [];

    /// <summary>Raised for each stream that is to be reported.</summary>
    public event Action<IEnvoyStream>? Added;

    public ConnectedEnvoy[] All()
    {
        lock (_gate)
            return [.. _all];
    }

    public bool Has(string node, string id)
    {
        lock (_gate)
            return _all.Any(each => each.Id == id && each.Node == node);
    }

    public void Add(ConnectedEnvoy envoy)
    {
        lock (_gate)
            _all.Add(envoy);
        Added?.Invoke(envoy);
    }

    /// <summary>Only has it reported: it is sent nothing.</summary>
    public void AddRefused(RefusedEnvoy envoy) => Added?.Invoke(envoy);

    public void Remove(ConnectedEnvoy envoy, string readerToken)
    {
        envoy.End(readerToken);
        lock (_gate)
            _all.Remove(envoy);
    }
}

/// <summary>What is known about one Envoy. Only its feed writes. Thread-safe.</summary>
internal sealed class ConnectedEnvoy(AdsClient client, string node, string service, DateTimeOffset since) : IEnvoyStream
{
    private int _problemChanges;

    public string Id => client.Node.Id;

    public string Node => node;

    /// <summary>The destination of a sidecar, or the name of a gateway.</summary>
    public string Service { get; set; } = service;

    public string Token { get; private set; } = client.Token;

    public string Version => client.Node.Version?.ToString() ?? "";

    public DateTimeOffset Since => since;

    public string MeshSigners => client.MeshSigners;

    public IReadOnlyList<ProxyProblem> Problems
    {
        get;
        set
        {
            field = value;
            Interlocked.Increment(ref _problemChanges);
        }
    } = [];

    /// <summary>Set it before <see cref="Problems"/>, which tells of the change.</summary>
    public ProxyStanding Standing { get; set; } = ProxyStanding.None;

    public string? EndCause { get; private set; }

    public int Revision => client.Revision + Volatile.Read(ref _problemChanges);

    /// <inheritdoc cref="XdsStream.Status"/>
    public IReadOnlyList<XdsStatus> Status() => client.Status();

    /// <summary>Schedules an update of its feed.</summary>
    public void Wake() => client.Wake();

    /// <summary>A refused token cannot report that, but the one that has read the inputs may.</summary>
    public void End(string readerToken)
    {
        bool isDenied = client.EndCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.Aborted;
        if (isDenied && !Caller.IsOfDownPolicy(client.EndCause))
            Problems = [new("its token, or that of its registration, is refused", ProblemKind.Plan) { IsOfToken = true }];
        if (client.EndCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied)
            Token = readerToken;
        EndCause = client.EndCause;
    }
}
